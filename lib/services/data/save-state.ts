import { withLockOrTimeout } from '../../host/lock';
import { hostsFile } from '../../host/names/hosts-file';
import { run, runOk } from '../../host/programs/run';
import { startTrigger } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { finishedHostsText, hasNewLines, recordNodes } from '../../role-state/hosts-entries';
import { openRoleState, type RoleState } from '../../role-state/role-state';
import { savePendingRootKeys, saveRootKeys } from '../../role-state/root-keys';
import { saveHostsEntries } from '../../role-state/saved-hosts';
import { saveSite } from '../../role-state/saved-site';
import { flushSharedData } from '../../shared-data/flush';
import { definedNodes, readSite, type SiteTable } from '../../xcat/client';
import type { ServiceName } from '../catalogue';
import { reloadConserverIfChanged, saveConsoleServer } from '../consoles';
import { unsharedBindConfig } from '../dns/named';
import { saveTimeConfig } from '../ntp/time-config';
import { type Running, recallRunning, running } from '../running';
import { serviceNamesOf } from '../selection';
import { saveServiceFiles } from './record';

/** Calls `saveChanges` whenever a file has changed that belongs to the role state. */
export const saveTrigger = 'xcatha-carry.path';
const saveLimitMs = 100_000;
/** Without it, a process that has read an older text could save it last. */
const savingLock = '/run/xcatha-saving.lock';
/** How long a stop waits for xCAT's list of nodes, ms. */
const nodesLimitMs = 5000;

/** Starts the trigger. A file that site.bindconf names gets a transient one: a drop-in would need a reload of systemd. Never throws. */
export async function watchForChanges(site: SiteTable, deadline: Deadline): Promise<void> {
  await startTrigger(saveTrigger, deadline);
  for (const file of unsharedBindConfig(site)) {
    const properties = [`PathChanged=${file}`, `PartOf=${saveTrigger}`].map((one) => `--path-property=${one}`);
    const command = ['systemctl', 'start', 'xcatha-carry.service'];
    await run('systemd-run', ['--unit=xcatha-carry-bindconf', '--collect', ...properties, ...command], {
      deadline,
      timeoutMs: 5000,
    });
  }
}

/** Saves files of the role state that have changed, for the next node. Run by xcatha-carry.service. Returns the exit code. */
export async function saveChanges(): Promise<number> {
  const deadline = Deadline.in(saveLimitMs);
  const known = restoredResource();
  const roleState = known && (await openRoleState(known.node, deadline));
  if (!known || !roleState) return 0;
  await saveHostsFile(known.site, roleState).finally(() => saveOtherChanges(known.site, roleState));
  return 0;
}

async function saveOtherChanges({ master }: SiteTable, roleState: RoleState): Promise<void> {
  const { deadline } = roleState;
  const site = await readSite(deadline).catch(() => undefined);
  if (site) await saveSite({ ...site, master }, roleState);
  await saveConfigurationFiles(roleState);
  if (serviceNamesHere().includes('ntp')) await saveTimeConfig(roleState);
  await saveConsoleServer(roleState);
  reloadConserverIfChanged();
  await recordNodes(await definedNodes(deadline));
  // The keys come last, because xcatconfig writes a new key before it authorizes it.
  await saveRootKeys(roleState);
  await savePendingRootKeys(roleState);
}

/**
 * Flushes everything that an xCAT command has written, so that it survives a power cut. The command waits for this (flush-hook.ts). Reports
 * a failure through `say`, and returns the exit code.
 */
export async function saveCommandResult(say: (line: string) => void): Promise<number> {
  try {
    await flushSharedData();
    // During a start or stop, the agent saves the local files.
    const known = restoredResource();
    if (!known) return 0;
    const roleState = await openRoleState(known.node, Deadline.in(saveLimitMs));
    if (!roleState) throw new Error('this node no longer owns the shared data');
    await saveHostsFile(known.site, roleState).finally(() => saveConfigurationFiles(roleState));
    // This node needs its own entries when it boots again.
    await runOk('sync', [hostsFile], { deadline: roleState.deadline, timeoutMs: saveLimitMs });
    return 0;
  } catch (error) {
    say(messageOf(error));
    return 1;
  }
}

/** The resource that has restored the role state on this node. */
function restoredResource(): Running | undefined {
  const own = running.resources().find((resource) => running.recall(resource)?.hostsRestored);
  return own === undefined ? undefined : recallRunning(own);
}

function serviceNamesHere(): ServiceName[] {
  return running.all().flatMap(({ services, idle = [] }) => [...serviceNamesOf(services), ...idle]);
}

function saveHostsFile(site: SiteTable, roleState: RoleState): Promise<unknown> {
  const { deadline } = roleState;
  return withLockOrTimeout(savingLock, deadline, async () =>
    saveHostsEntries(site, roleState, await finishedHostsText(deadline)),
  );
}

function saveConfigurationFiles(roleState: RoleState): Promise<void> {
  return withLockOrTimeout(savingLock, roleState.deadline, () => saveServiceFiles(serviceNamesHere(), roleState));
}

/** Saves the role state for the next node while xcatd still runs. The stop goes on where that fails. */
export async function saveBeforeStop(site: SiteTable, roleState: RoleState | undefined, log: Log): Promise<void> {
  try {
    if (!roleState) throw new Error('the shared directory does not respond, or this node no longer owns it');
    await saveHostsEntries(site, roleState).finally(async () => {
      await saveRootKeys(roleState);
      await saveConsoleServer(roleState);
    });
    if (hasNewLines()) await recordNodes(await definedNodes(roleState.deadline.within(nodesLimitMs)));
  } catch (error) {
    log.warning(`the state of the management node was not saved for the next node: ${messageOf(error)}`);
  }
}
