import { closeSync, existsSync, openSync } from 'node:fs';
import { attachWithLateChanges, mergeLateChanges } from '../../features/shares/late-changes';
import { writersOf } from '../../host/programs/writers';
import { type Attachment, attachmentState } from '../../host/storage/attachment';
import { Deadline, waitUntil } from '../../ocf/deadline';
import type { SetupContext, StepIo } from '../../steps/step';
import { servedPaths } from '../../xcat/layout';

// Cron jobs and administrators write to /install and /tftpboot at any time, and the set-up cannot stop them. Their writes reach the first
// node's own directories twice more: between the last pass and the step "links", and between "deactivate" and the first start.

type Work = Pick<StepIo, 'warn'> & { readonly context: SetupContext };

function followed({ attachments, options }: SetupContext): Attachment[] {
  if (options.restore) return [];
  return attachments.filter(({ path }) => servedPaths.includes(path) && existsSync(path));
}

/** Whether a path may change during its last pass. A process that stays in it would go on writing to the original. */
export async function mayChangeLate(path: string, context: SetupContext): Promise<boolean> {
  const isUnused = () => writersOf([path]).every(({ program }) => program.includes('tftpd'));
  return followed(context).some((one) => one.path === path) && waitUntil(isUnused, Deadline.in(1000));
}

/** The runs that have copied the changes since the last pass. One that continues a killed run may find the paths attached already. */
const upToDate = new WeakSet<SetupContext>();

/** Runs `attach`, and copies what has changed since the last pass began at `copiedAt` (ms). */
export async function attachFollowing(
  { context, warn }: Work,
  copiedAt: number | undefined,
  attach: () => Promise<unknown>,
): Promise<void> {
  const local = copiedAt === undefined ? [] : followed(context).filter((one) => attachmentState(one) !== 'attached');
  await attachWithLateChanges(local, { directory: context.directory, since: copiedAt ?? 0, warn }, attach);
  if (local.length === followed(context).length) upToDate.add(context);
}

/** Open descriptors still lead to the node's own directories once the cluster has covered them. */
const uncovered = new WeakMap<SetupContext, { since: number; originals: (readonly [Attachment, number])[] }>();

/** Runs `detach`, and prepares `collectLateFiles`. */
export async function detachFollowing(
  context: SetupContext,
  copiedAt: number | undefined,
  detach: () => Promise<unknown>,
): Promise<void> {
  const since = upToDate.has(context) ? Date.now() : (copiedAt ?? Date.now());
  await detach();
  uncovered.set(context, { since, originals: followed(context).map((one) => [one, openSync(one.path, 'r')]) });
}

/** Copies the files that were added while the paths were detached, if the cluster has attached them on this node. */
export async function collectLateFiles({ context, warn }: Work): Promise<void> {
  const { since = 0, originals = [] } = uncovered.get(context) ?? {};
  uncovered.delete(context);
  for (const [attachment, descriptor] of originals) {
    if (attachmentState(attachment) === 'attached')
      await mergeLateChanges(attachment, descriptor, { directory: context.directory, since, warn }, 'outdated');
    closeSync(descriptor);
  }
}
