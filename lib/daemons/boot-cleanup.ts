import { undoNameEdits } from '../host/names/name-service';
import { takeOverUnits } from '../host/programs/owned-units';
import { remembersWithPrefix } from '../host/run-state';
import { type Attachment, detach } from '../host/storage/attachment';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import { type Log, noLog } from '../ocf/log';
import { savedCib } from '../pacemaker/access';
import { dropRoleLines } from '../role-state/hosts-entries';
import { restoreOwnRootKeys } from '../role-state/root-keys';
import { removeFlushHook } from '../services/flush-hook';
import { cleanUpNfsAtBoot } from '../services/nfs/stop';
import { restoreOwnTimeConfig } from '../services/ntp/time-config';
import { roleOwnedUnits } from '../services/selection';
import { configuredSettings } from '../site/facts/settings';
import { Journal } from '../site/journal';

/** What xcatha-tidy.service runs at boot, before anything that could work on xCAT's data. Returns the exit code. */
export async function runBootCleanup(say: (line: string) => void): Promise<number> {
  // What a set-up has begun is its own to go on with, or to take back.
  if (Journal.read()?.unfinished) return 0;
  const settings = configuredSettings(await savedCib());
  if (!settings) return 0;
  const { attach, attachments } = settings;
  const problems = await cleanUpAfterCrash(
    attachments.map((attachment) => ({ ...attachment, by: attach })),
    { ...noLog, warning: say },
  );
  for (const problem of problems) say(`not restored: ${problem}`);
  return problems.length === 0 ? 0 : 1;
}

const limitMs = 20_000;

/**
 * Puts back what a crash of the management node has left on this node's own disk, as the stops of the agents would have done it:
 * names and keys, the links to the shared directory, name resolution; and takes the units for the cluster, as the set-up did until
 * this boot. Of the shared directory nothing is touched. Where an agent has been at work since the boot, nothing was left by a crash.
 * Returns what could not be put back.
 */
export async function cleanUpAfterCrash(attachments: readonly Attachment[], log: Log): Promise<string[]> {
  // The report of a release outlasts a clean stop (pendingwrites.ts).
  if (remembersWithPrefix('', 'xcatha-reported')) return [];
  const deadline = Deadline.in(limitMs);
  const works = [
    dropRoleLines,
    removeFlushHook,
    () => restoreOwnRootKeys(log),
    () => restoreOwnTimeConfig(deadline, log),
    ...[...attachments].reverse().map((attachment) => () => detach(attachment, deadline, log.warning)),
    undoNameEdits,
    () =>
      cleanUpNfsAtBoot(
        attachments.flatMap(({ path, source }) => [path, source]),
        deadline,
      ),
    // As soon as this node takes over, it is too late for a reload of systemd.
    () => takeOverUnits(roleOwnedUnits(), deadline),
  ];
  const problems: string[] = [];
  for (const work of works) await work().catch((error: unknown) => problems.push(messageOf(error)));
  return problems;
}
