import { closeSync, constants, lstatSync, openSync, readdirSync, type Stats, statSync, unlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { findPaths } from '../../host/files/find';
import { isBelow, linkTarget } from '../../host/files/paths';
import { run, runOk } from '../../host/programs/run';
import type { Attachment } from '../../host/storage/attachment';
import { recordsDirectory } from '../../xcat/layout';

const limits = { timeoutMs: 3600_000 };

interface Merge {
  /** The shared directory. */
  readonly directory: string;
  /** When the copy was last made exact (ms). */
  readonly since: number;
  readonly warn: (text: string) => void;
}

/**
 * Runs `attach`, which covers local paths with their copies, and then copies what has changed in the originals. A program that opens a file
 * only for a moment, such as a cron job, cannot be found and stopped beforehand. @throws Failure as runOk; system errors.
 */
export async function attachWithLateChanges(
  attachments: readonly Attachment[],
  merge: Merge,
  attach: () => Promise<unknown>,
): Promise<void> {
  // An open descriptor still leads to the original when a mount covers it.
  const originals = attachments.map((one) => [one, openSync(one.path, 'r')] as const);
  try {
    await attach();
    for (const [attachment, descriptor] of originals) await mergeLateChanges(attachment, descriptor, merge, 'current');
  } finally {
    for (const [, descriptor] of originals) closeSync(descriptor);
  }
}

/** Copies the changes of a covered original, which is open as `descriptor`. Where both sides have changed, its version is kept aside. */
export async function mergeLateChanges(
  { path, source }: Attachment,
  descriptor: number,
  { directory, since, warn }: Merge,
  state: 'current' | 'outdated',
): Promise<void> {
  const original = `/proc/${process.pid}/fd/${descriptor}`;
  const keepIn = join(recordsDirectory(directory), 'kept', `shares-${new Date().toISOString().replace(/[:.]/g, '-')}`);
  for (const file of await copyLateChanges(original, source, since, state)) {
    const aside = join(keepIn, path, relative(original, file));
    await runOk('mkdir', ['-p', dirname(aside)], limits);
    await copy(file, aside, file === original);
    warn(`a file in ${path} was changed both before and after the switch: its other version is kept as ${aside}`);
  }
}

/**
 * Copies what has changed in `original` since `copiedAt` (ms). Returns its files that are left out because `target` has a later change. An
 * `outdated` original only adds files. Nothing is ever removed. @throws Failure as runOk; system errors.
 */
export async function copyLateChanges(
  original: string,
  target: string,
  copiedAt: number,
  state: 'current' | 'outdated' = 'current',
): Promise<string[]> {
  const conflicts: string[] = [];
  for (const from of await changedPaths(original, copiedAt)) {
    if (isBelow(from, conflicts)) continue;
    const name = relative(original, from);
    const to = join(target, name);
    const [before, after] = [from, to].map((path) =>
      (name === '' ? statSync : lstatSync)(path, { throwIfNoEntry: false }),
    );
    if (!before) continue;
    if (!after) await copy(from, to, name === '');
    else if (await isContained(from, before, to, after)) continue;
    else if (state === 'current' && supersedes(before, after, copiedAt)) {
      // cp would write through the link.
      if (after.isSymbolicLink()) unlinkSync(to);
      await copy(from, to, name === '');
    } else conflicts.push(from);
  }
  return conflicts;
}

/** What has changed in a file or directory since `time` (ms), without other file systems. */
async function changedPaths(original: string, time: number): Promise<string[]> {
  // File times come from a coarser clock.
  const seconds = Math.floor(time / 1000) - 1;
  const top = statSync(original);
  if (!top.isDirectory()) return top.ctimeMs > seconds * 1000 ? [original] : [];
  // find returns from a deep tree by "..". That leads into the mount that covers the original, so it starts one level below.
  const entries = readdirSync(original).map((name) => join(original, name));
  const isLocal = (entry: string) => {
    const status = lstatSync(entry, { throwIfNoEntry: false });
    return !status?.isDirectory() || status.dev === top.dev;
  };
  return findPaths(entries.filter(isLocal), { tests: ['-xdev', '-newerct', `@${seconds}`] });
}

/** The top of a tree may be named by a link in /proc. */
function copy(from: string, to: string, isTop: boolean): Promise<unknown> {
  return runOk('cp', ['--archive', ...(isTop ? ['-H'] : []), '--no-target-directory', from, to], limits);
}

/** Whether the original may replace the copy. A file that was moved into place has an old modification time. */
function supersedes(before: Stats, after: Stats, copiedAt: number): boolean {
  if (before.isDirectory() || after.isDirectory()) return false;
  return before.mtimeMs >= after.mtimeMs || (after.mtimeMs < copiedAt && before.ctimeMs > after.ctimeMs);
}

/** Whether the copy contains the whole original: it is identical, or has since been appended to. Directories' entries do not count. */
async function isContained(original: string, before: Stats, copy: string, after: Stats): Promise<boolean> {
  if (((before.mode ^ after.mode) & constants.S_IFMT) !== 0) return false;
  if (!before.isFile()) return linkTarget(original) === linkTarget(copy);
  if (after.size > before.size && after.mtimeMs <= before.mtimeMs) return false;
  const hasOtherAccess = (['mode', 'uid', 'gid'] as const).some((key) => before[key] !== after[key]);
  if (hasOtherAccess && after.size === before.size && before.ctimeMs > after.ctimeMs) return false;
  return (await run('cmp', ['--quiet', `--bytes=${before.size}`, original, copy], limits)).code === 0;
}
