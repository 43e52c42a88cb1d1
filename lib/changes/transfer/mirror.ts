import { requireOutput } from '../../host/programs/run';
import { type TreeSize, treeSize } from '../../host/storage/directory';
import { type FileTree, runInTree } from '../../host/storage/local-tree';
import { Deadline } from '../../ocf/deadline';
import {
  type CopyIo,
  type CopyJob,
  copyMs,
  copyOptions,
  progressFlags,
  requireCopied,
  runCopyOk,
  treeArguments,
  untouchedRules,
  verifyCopy,
} from './rsync';

// Copies a tree onto its older version, in place.

/** A copy onto a directory that has older content. */
export interface MirrorJob extends CopyJob {
  /** Mount points in `to` that are left alone, each with a leading slash. */
  readonly untouched: readonly string[];
}

/**
 * Makes `to` an exact copy of `from` in one pass. Resumes an interrupted copy. `keepIn` names a directory in `to` that receives the files
 * that are replaced or deleted. @throws Failure `command-failed`, `command-timeout`; Error if the copy differs.
 */
export async function mirrorTree(mirror: MirrorJob, keepIn: string, io: CopyIo): Promise<void> {
  const args = ['--backup', `--backup-dir=${keepIn}`, ...inPlaceArguments(mirror)];
  await runCopyOk([...progressFlags, '--delete-before', ...args], copyOptions(io));
  // `to` is visible meanwhile, and what a job has added there stays.
  await verifyCopy(mirror.from, ['--omit-dir-times', ...args], io);
}

/** Asks rsync how much `mirrorTree` would write into `tree`. @throws Failure `command-failed`. */
export async function mirrorSize(mirror: MirrorJob, tree: FileTree): Promise<TreeSize> {
  const result = await runInTree(tree, 'rsync', ['--dry-run', '--stats', ...inPlaceArguments(mirror)], {
    timeoutMs: copyMs,
  });
  requireCopied(requireOutput(result), false);
  const figure = (pattern: RegExp) => Number(pattern.exec(result.stdout.replaceAll(',', ''))?.[1] ?? 0);
  const inodes =
    figure(/files transferred: (\d+)/) + figure(/created files: (\d+)/) - figure(/created files: .*reg: (\d+)/);
  // rsync counts the holes of sparse files, but not the rest of each last block.
  const { bytes } = await treeSize(mirror.from, Deadline.in(copyMs));
  return { bytes: Math.min(bytes, figure(/transferred file size: (\d+)/) + inodes * 4096), inodes };
}

function inPlaceArguments(mirror: MirrorJob): string[] {
  const rules = ['exclude /*.xcatha-before*', ...mirror.untouched.flatMap(untouchedRules)];
  return [...rules.map((rule) => `--filter=${rule}`), ...treeArguments(mirror)];
}
