import { undoNameEdits } from '../host/names/name-service';
import { takeOverUnits } from '../host/programs/owned-units';
import { remembersLike } from '../host/run-state';
import { type Attachment, detach } from '../host/storage/attachment';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { dropRoleLines } from '../role-state/hosts-entries';
import { restoreOwnRootKeys } from '../role-state/root-keys';
import { removeFlushHook } from './flush-hook';
import { tidyNfs } from './nfs/stop';
import { restoreOwnTimeConfig } from './ntp/time-config';
import { roleOwnedUnits } from './selection';

const limitMs = 20_000;

/**
 * Puts back what a crash of the management node has left on this node's own disk, as the stops of the agents would have done it:
 * names and keys, the links to the shared directory, name resolution; and takes the units for the cluster, as the set-up did until
 * this boot. Of the shared directory nothing is touched. Where an agent has been at work since the boot, nothing was left by a crash.
 * Returns what could not be put back.
 */
export async function tidyAfterCrash(attachments: readonly Attachment[], log: Log): Promise<string[]> {
  // The report of a release outlasts a clean stop (pendingwrites.ts).
  if (remembersLike('', 'xcatha-reported')) return [];
  const deadline = Deadline.in(limitMs);
  const works = [
    dropRoleLines,
    removeFlushHook,
    () => restoreOwnRootKeys(log),
    () => restoreOwnTimeConfig(deadline, log),
    ...[...attachments].reverse().map((attachment) => () => detach(attachment, deadline, log.warning)),
    undoNameEdits,
    () =>
      tidyNfs(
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
