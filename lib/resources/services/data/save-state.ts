import { hostsFile } from '../../../host/names/hosts-file';
import { run, runOk } from '../../../host/programs/run';
import { startTrigger } from '../../../host/programs/units';
import { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { openSavedState } from '../../saved-state/saved-state';
import { flushSharedData } from '../../shared-data/flush';
import type { ServiceName } from '../catalogue';
import { unsharedBindConfig } from '../dns/named';
import { toServiceNames } from '../selection';
import { readStartedState, type StartedState, startedState } from '../started-services';
import { restoreClusterHostLines, restoreVirtualNames } from './cluster-names';
import { saveStateFiles } from './saved-files';

/** Calls `saveChanges` whenever a file has changed that belongs to the saved state. */
export const savePathUnit = 'xcatha-carry.path';
const saveLimitMs = 100_000;
/** After this long without a change, a script has probably finished writing /etc/hosts, ms. */
const quietMs = 1000;

/** Starts the trigger. A file that site.bindconf names gets a transient one: a drop-in would need a reload of systemd. Never throws. */
export async function watchForChanges(site: SiteTable, deadline: Deadline): Promise<void> {
  await startTrigger(savePathUnit, deadline);
  for (const file of unsharedBindConfig(site)) {
    const properties = [`PathChanged=${file}`, `PartOf=${savePathUnit}`].map((one) => `--path-property=${one}`);
    const command = ['systemctl', 'start', 'xcatha-carry.service'];
    await run('systemd-run', ['--unit=xcatha-carry-bindconf', '--collect', ...properties, ...command], {
      deadline,
      timeoutMs: 5000,
    });
  }
}

/** Saves files of the saved state that have changed, for the next node. Run by xcatha-carry.service. Returns the exit code. */
export async function saveChanges(): Promise<number> {
  const deadline = Deadline.in(saveLimitMs);
  const known = restoredResource();
  const savedState = known && (await openSavedState(known.node, deadline));
  if (!known || !savedState) return 0;
  // The monitor of xcat-vip reports a name that stays missing.
  await succeeds(restoreVirtualNames(quietMs, deadline.within(saveLimitMs / 2)));
  await saveStateFiles('changed', { site: known.site, services: serviceNamesHere(), savedState });
  return 0;
}

/**
 * Flushes everything that an xCAT command has written, so that it survives a power cut. The command waits for this (flush-hook.ts). Reports
 * a failure through `say`, and returns the exit code. An xcatd that was started under an earlier release names no `command`.
 */
export async function flushAfterCommand(say: (line: string) => void, command?: string): Promise<number> {
  try {
    await flushSharedData();
    // During a start or stop, the agent saves the local files.
    const resource = restoredResource();
    if (!resource) return 0;
    const savedState = await openSavedState(resource.node, Deadline.in(saveLimitMs));
    if (!savedState) throw new Error('this node no longer owns the shared data');
    if (command === 'makehosts') await restoreClusterHostLines(savedState.deadline);
    await succeeds(restoreVirtualNames(0, savedState.deadline));
    await saveStateFiles('command', { site: resource.site, services: serviceNamesHere(), savedState });
    // This node needs its own entries when it boots again.
    await runOk('sync', [hostsFile], { deadline: savedState.deadline, timeoutMs: saveLimitMs });
    return 0;
  } catch (error) {
    say(errorText(error));
    return 1;
  }
}

/** The resource that has restored the saved state on this node. */
function restoredResource(): StartedState | undefined {
  const own = startedState.resources().find((resource) => startedState.recall(resource)?.hostsRestored);
  return own === undefined ? undefined : readStartedState(own);
}

function serviceNamesHere(): ServiceName[] {
  return startedState.all().flatMap(({ services, idle = [] }) => [...toServiceNames(services), ...idle]);
}
