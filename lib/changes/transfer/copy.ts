import { readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { findProcesses } from '../../host/programs/process-search';
import { type run, runOk } from '../../host/programs/run';
import { signalProcesses } from '../../host/programs/signals';
import { type FileTree, reachablePath, runInTree } from '../../host/storage/local-tree';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { commitStamps, hasStamps, listChanges } from './changed-files';
import { fileOperationMs, isFile } from './file-operations';
import {
  type CopyIo,
  type CopyJob,
  copyMs,
  copyOptions,
  firstChange,
  incompleteCode,
  progressFlags,
  requireCopied,
  rsyncCopyFlags,
  runCopy,
  runCopyOk,
  treeArguments,
  verifyCopy,
} from './rsync';

// Copies a tree that is in use: in passes while it still changes, and once more when nothing writes to it.

const orphanExitMs = 30_000;
/** After a pass as short as this, little can be left to copy. */
const shortPassMs = 5000;

/**
 * Kills the rsync processes left by a killed run, which would overwrite new data with old. They are recognized by the `place` in their
 * arguments. @throws Failure `copy-stays` if one survives.
 */
export async function killOrphanCopies(place: string): Promise<void> {
  const orphans = () => findProcesses((words) => words.startsWith('rsync ') && words.includes(` ${place}/`), place);
  signalProcesses(orphans(), 'SIGKILL', `an interrupted run is still copying to ${place}`);
  if (await waitUntil(() => orphans().length === 0, Deadline.in(orphanExitMs))) return;
  throw new Failure('copy-stays', `rsync from an earlier run cannot be killed (process ${orphans().join(', ')})`);
}

/**
 * Copies directories while they are in use, and repeats that for as long as it leaves much less for `finishCopy` to do. Resumes an
 * interrupted copy. @throws Failure `command-failed`; system errors.
 */
export async function preCopy(copies: readonly CopyJob[], { progress, stop }: CopyIo): Promise<void> {
  const trees = copies.filter(({ from }) => isDirectory(from));
  const flush = (paths: string[]) => runOk('sync', ['--file-system', ...paths], { timeoutMs: copyMs, stop });
  for (let beforeMs = Number.POSITIVE_INFINITY; trees.length > 0;) {
    const began = performance.now();
    // A write to a mapped file changes its times only if the page is not dirty yet.
    await flush(trees.map(({ from }) => from));
    for (const tree of trees) {
      const io = { progress: (text: string) => progress(`copying ${tree.from}: ${text}`), stop };
      await refreshChanged(tree, io, false);
      requireCopied(await runCopy([...progressFlags, ...mirrorArguments(tree)], copyOptions(io)), false);
    }
    await flush(trees.map(({ to }) => to));
    const tookMs = performance.now() - began;
    if (tookMs < shortPassMs || tookMs > beforeMs / 2) return;
    beforeMs = tookMs;
  }
}

interface LastPass {
  /** Compares all files by content. */
  readonly checksum?: boolean | undefined;
  /** The caller deals with later changes to the original, so they are no error. */
  readonly mayChange?: boolean;
}

/**
 * Makes the copy exact, once nothing writes to the original. The caller must call
 * `dropStamps` before the copy is used. @throws Failure `command-failed`; Error if the copy differs; system errors.
 */
export async function finishCopy(copy: CopyJob, io: CopyIo, { checksum, mayChange }: LastPass = {}): Promise<void> {
  const { from, to } = copy;
  await runOk('mkdir', ['-p', dirname(to)], { timeoutMs: fileOperationMs });
  if (isFile(from)) {
    await runCopyOk([...rsyncCopyFlags([from, dirname(to)]), '--checksum', from, to], copyOptions(io));
    return;
  }
  if (!hasStamps(to)) await preCopy([copy], io);
  await refreshChanged(copy, { ...io, progress: (text) => io.progress(`copying ${from}: ${text}`) }, true);
  const args = [...(checksum ? ['--checksum'] : []), ...mirrorArguments(copy)];
  // A pass that finds nothing to change has verified the copy.
  if ((await firstChange(args, io)) && !mayChange) await verifyCopy(from, args, io);
}

/** Updates the files of a copy whose originals have changed, whatever their size and time. Adding and deleting is left to the caller. */
async function refreshChanged(copy: CopyJob, io: CopyIo, isLast: boolean): Promise<void> {
  const { from, to } = copy;
  await killOrphanCopies(to);
  await runOk('mkdir', ['-p', '-m', '0700', to], { timeoutMs: fileOperationMs });
  const names = await listChanges(from, to, isLast, io.stop);
  if (statSync(names).size > 0 && readdirSync(to).length > 0) {
    const selection = ['--from0', `--files-from=${names}`, '--ignore-missing-args', '--existing'];
    const args = [...progressFlags, ...selection, '--checksum', '--force', ...treeArguments(copy)];
    const result = await runCopy(args, copyOptions(io));
    requireCopied(result, isLast);
    if (result.code === incompleteCode) return;
  }
  commitStamps(to);
}

function mirrorArguments(copy: CopyJob): string[] {
  return ['--delete', ...treeArguments(copy)];
}

/**
 * Copies entries of a tree, directories without their content. The names are latin1, with a leading slash. A tree that is a single file is
 * written in place, since `to` may be mounted. @throws Failure `command-failed`.
 */
export async function copyEntries(from: FileTree, names: readonly string[], to: string): Promise<void> {
  if (names.length === 0) return;
  const selection = isFile(reachablePath(from))
    ? ['--inplace', '--no-sparse', from.path, to]
    : ['--from0', '--files-from=-', '--ignore-missing-args', `${from.path}/`, `${to}/`];
  const list = Buffer.from(names.join('\0'), 'latin1');
  const args = [...rsyncCopyFlags([from.path, to]), '--checksum', '--modify-window=-1', ...selection];
  const start: typeof run = (program, words, options) =>
    runInTree(from, program, words, { ...options, input: Readable.from([list]) });
  requireCopied(await runCopy(args, { timeoutMs: copyMs }, start), true);
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}
