import { uptimeSeconds } from '../../../host/clock';
import { isAlive, processStartTime } from '../../../host/programs/processes';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { sharedPathState } from '../../../host/storage/shared-path';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { clusterState } from '../../../pacemaker/crm-mon';
import { pacemakerRuns } from '../../../pacemaker/installation';
import { xcatdMainPids } from '../../../xcat/activity';
import { updateHostsBeforeCommand } from '../data/save-state';
import { isNetworkService } from '../selection';
import { type StartedState, startedState } from '../started-services';

const networkResource = 'xcat-network';
/** How long a command waits for xcat-network, ms. Its start attaches the files first, and may then wait minutes for NFS. */
const networkWaitMs = 30_000;

/**
 * makedns and makedhcp wait for this (flush-hook.ts). xcat-network starts independently of xcatd, and on a busy node Pacemaker may start it
 * last. Until then, these commands would write to this host's own files, and their results would be lost. Returns why the command must not
 * run, if so.
 */
export async function prepareForCommand(say: (line: string) => void): Promise<string | undefined> {
  if (networkStates().length > 0 || (await isNetworkWanted())) {
    await waitUntil(() => !isNetworkComing(), Deadline.in(networkWaitMs), 200);
    if (!networkStates().some(hasSharedFiles))
      return `${networkResource} has not started on this host, so the result would be lost; xcatha-setup status shows its state`;
  }
  await updateHostsBeforeCommand(say);
  return undefined;
}

/** The states of the resources that run the network services on this node, or are starting them. */
function networkStates(): StartedState[] {
  return startedState.resources().flatMap((resource) => {
    const state = startedState.recall(resource);
    if (!state) return [];
    const names = state.asked?.names ?? state.services.map(({ name }) => name);
    return resource === networkResource || names.some((name) => isNetworkService({ name })) ? [state] : [];
  });
}

/** Whether Pacemaker is to run xcat-network. Without an answer, nothing shows that it was stopped on purpose. */
async function isNetworkWanted(): Promise<boolean> {
  if (!pacemakerRuns()) return false;
  return clusterState(['--inactive']).then(
    ({ resources }) => resources.some(({ id, disabled, managed }) => id === networkResource && managed && !disabled),
    () => true,
  );
}

/** Whether the resource with the network services is starting, or is likely to start. */
function isNetworkComing(): boolean {
  const states = networkStates();
  // One that has not begun so long after xcatd has failed, or has stopped for a restart or a move.
  return states.length === 0 ? xcatdMainPids().some(hasJustStarted) : states.some(isPreparingServices);
}

/** Whether the start has got as far as attaching the files of DNS and DHCP. */
function hasSharedFiles(state: StartedState): boolean {
  const { attachedDirectories } = state;
  if (!isPreparingServices(state)) return true;
  return attachedDirectories.length > 0 && attachedDirectories.every((one) => sharedPathState(one) === 'attached');
}

function hasJustStarted(pid: number): boolean {
  return uptimeSeconds() - (processStartTime(pid) ?? 0) < networkWaitMs / 1000;
}

/** A start that has found a configuration missing has attached the files, and is about to run these commands itself. */
function isPreparingServices(state: StartedState): boolean {
  const { starter, pendingConfig = [] } = state;
  return starter !== undefined && isAlive(starter) && pendingConfig.length === 0 && !runsDnsAndDhcp(state);
}

/** The rest of the start, such as that of NFS, does not concern these commands. */
function runsDnsAndDhcp({ asked, services }: StartedState): boolean {
  const isRunning = (name: string): boolean =>
    services.some((one) => one.name === name && one.units.some((unit) => unitProcesses(unit).length > 0));
  return asked?.names.filter((name) => name === 'named' || name === 'dhcpd').every(isRunning) ?? false;
}
