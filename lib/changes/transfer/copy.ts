import { readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { parentDirs } from '../../host/files/paths';
import { findProcesses } from '../../host/programs/process-search';
import { type CommandResult, failureText, type RunOptions, run, runOk } from '../../host/programs/run';
import { signalProcesses } from '../../host/programs/signals';
import { bytesText, type TreeSize, treeSize } from '../../host/storage/directory';
import { type FileTree, reachablePath, runInTree } from '../../host/storage/local-tree';
import { lacksAclSupport, type Mount, mountOf, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import type { SharedPath } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import {
  escapeGlob,
  mountsBelow,
  mountText,
  outermostMounts,
  pseudoMountSubpaths,
  pseudoMountsBelow,
} from '../../host/storage/submounts';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { recordsDirectory } from '../../xcat/layout';
import type { StepIo, StepRun } from '../runner/step';
import { commitListing, dropListing, hasListing, listChanges } from './changed-files';

type CopyIo = Pick<StepIo, 'progress' | 'stop'>;

/** A directory or file, and the place where its copy is staged. */
export interface CopyJob {
  readonly from: string;
  readonly to: string;
}

const smallMs = 30_000;
/** In effect no timeout: the administrator sees the progress of a copy and can interrupt it. */
const copyMs = 7 * 24 * 3600 * 1000;
/** After a pass as short as this, little can be left to copy. */
const shortPassMs = 5000;

/** Preserved on every file system: numeric owners, modes, hard links and sparse files. */
const rsyncFlags = ['-aHS', '--numeric-ids'];
/**
 * Preserves ACLs and extended attributes, except the SELinux label: that depends on a file's location, and shared storage may not support
 * it. Any -x rule replaces rsync's own rule for system.*, where NFSv4 shows an ACL that no other file system accepts.
 */
const attributeFlags = ['-AX', '--filter=-x security.selinux', '--filter=-x system.*'];

/**
 * Returns the rsync flags for copying to or from `place` in the shared directory. Extended attributes are skipped where the file system
 * lacks them, because rsync would fail on the file capabilities in compute node images.
 */
export function rsyncCopyFlags(place: string, mounts = readMounts()): string[] {
  return lacksAclSupport(mountOf(mounts, place)?.type) ? rsyncFlags : [...rsyncFlags, ...attributeFlags];
}

/**
 * Filter rules for what is mounted in the two trees. The content of a pseudo file system is not copied. Nothing is written or deleted in
 * one that is mounted in the target: it may be this host's /dev.
 */
export function mountFilters(from: string, to: string, mounts: readonly Mount[] = readMounts()): string[] {
  const rules = [
    ...pseudoMountSubpaths(to, mounts).flatMap(untouchedRules),
    ...pseudoMountSubpaths(from, mounts).map((path) => `hide ${escapeGlob(path)}/*`),
  ];
  return rules.map((rule) => `--filter=${rule}`);
}

/** The rules by which rsync neither writes nor deletes at a path in its target. */
function untouchedRules(path: string): string[] {
  // rsync honours backslashes only in a pattern that has a wildcard.
  const exactly = (name: string) => (/[*?[]/.test(name) ? escapeGlob(name) : name);
  return [`exclude ${exactly(path)}`, ...parentDirs(path).map((parent) => `protect ${exactly(parent)}`)];
}

/** Returns the lines of a plan that say what a copy does with the mounts inside `tree`. */
export function mountPlanLines(tree: string, mounts: readonly Mount[] = readMounts()): string[] {
  const top = resolveSymlinks(mounts, tree);
  const pseudo = pseudoMountsBelow(top, mounts);
  const copied = outermostMounts(mountsBelow(mounts, top)).filter((mount) => !pseudo.includes(mount));
  return [
    ...pseudo.map(skippedMountText),
    ...copied.map((mount) => `copy the content of ${mountText(mount)} too: unmount it first if that is not wanted`),
  ];
}

/** rsync's source and target, for a plan. */
export function rsyncPaths(from: string, to: string): string {
  return isFile(from) ? `${from} ${to}` : `${from}/ ${to}/`;
}

export function skippedMountText(mount: Mount): string {
  return `skip ${mountText(mount)}: a pseudo file system is mounted there`;
}

/**
 * Returns the staging directory for a node's incomplete copies. Each node has its own, because another node's files may differ despite
 * equal size and time.
 */
export function incomingDirectory(directory: string, node: string): string {
  return join(recordsDirectory(directory), 'incoming', node);
}

/** The copy of a local path in a node's staging directory. */
export function incomingCopy(path: string, directory: string, node: string): CopyJob {
  return { from: path, to: join(incomingDirectory(directory, node), path) };
}

/**
 * Kills the rsync processes left by a killed run, which would overwrite new data with old. They are recognized by the `place` in their
 * arguments. @throws Failure `copy-stays` if one survives.
 */
export async function killOrphanCopies(place: string): Promise<void> {
  const orphans = () => findProcesses((words) => words.startsWith('rsync ') && words.includes(` ${place}/`), place);
  signalProcesses(orphans(), 'SIGKILL', `an interrupted run is still copying to ${place}`);
  if (await waitUntil(() => orphans().length === 0, Deadline.in(smallMs))) return;
  throw new Failure('copy-stays', `rsync from an earlier run cannot be killed (process ${orphans().join(', ')})`);
}

/**
 * Copies directories while they are in use, and repeats that for as long as it leaves much less for `finishCopy` to do. Resumes an
 * interrupted copy. @throws Failure `command-failed`; system errors.
 */
export async function preCopy(copies: readonly CopyJob[], { progress, stop }: CopyIo): Promise<void> {
  const trees = copies.filter(({ from }) => isDirectory(from));
  const flush = (paths: string[]) => runOk('sync', ['--file-system', ...paths], { timeoutMs: copyMs, stop });
  for (let beforeMs = Number.POSITIVE_INFINITY; trees.length > 0; ) {
    const began = performance.now();
    // A write to a mapped file changes its times only if the page is not dirty yet.
    await flush(trees.map(({ from }) => from));
    for (const tree of trees) {
      const io = { progress: (text: string) => progress(`copying ${tree.from}: ${text}`), stop };
      await refreshChanged(tree, io, false);
      requireCopied(await run('rsync', [...progressFlags, ...mirrorArguments(tree)], copyOptions(io)), false);
    }
    await flush(trees.map(({ to }) => to));
    const tookMs = performance.now() - began;
    if (tookMs < shortPassMs || tookMs > beforeMs / 2) return;
    beforeMs = tookMs;
  }
}

/** Makes the first copy of local paths, in this node's staging directory. @throws as preCopy. */
export function preCopyToStaging(local: readonly SharedPath[], work: StepRun): Promise<void> {
  const copies = local.map(({ path }) => incomingCopy(path, work.context.directory, work.context.node));
  return preCopy(copies, work);
}

interface LastPass {
  /** Compares all files by content. */
  readonly checksum?: boolean | undefined;
  /** The caller deals with later changes to the original, so they are no error. */
  readonly mayChange?: boolean;
}

/**
 * Makes the copy exact, once nothing writes to the original. The caller must call
 * `dropListing` before the copy is used. @throws Failure `command-failed`; Error if the copy differs; system errors.
 */
export async function finishCopy(copy: CopyJob, io: CopyIo, { checksum, mayChange }: LastPass = {}): Promise<void> {
  const { from, to } = copy;
  await runOk('mkdir', ['-p', dirname(to)], { timeoutMs: smallMs });
  if (isFile(from)) {
    await runOk('rsync', [...flagsBetween(from, dirname(to)), '--checksum', from, to], copyOptions(io));
    return;
  }
  if (!hasListing(to)) await preCopy([copy], io);
  await refreshChanged(copy, { ...io, progress: (text) => io.progress(`copying ${from}: ${text}`) }, true);
  const args = [...(checksum ? ['--checksum'] : []), ...mirrorArguments(copy)];
  // A pass that finds nothing to change has verified the copy.
  if ((await firstChange(args, io)) && !mayChange) await verify(from, args, io);
}

/** Updates the files of a copy whose originals have changed, whatever their size and time. Adding and deleting is left to the caller. */
async function refreshChanged(copy: CopyJob, io: CopyIo, isLast: boolean): Promise<void> {
  const { from, to } = copy;
  await killOrphanCopies(to);
  await runOk('mkdir', ['-p', '-m', '0700', to], { timeoutMs: smallMs });
  const names = await listChanges(from, to, isLast, io.stop);
  if (statSync(names).size > 0 && readdirSync(to).length > 0) {
    const selection = ['--from0', `--files-from=${names}`, '--ignore-missing-args', '--existing'];
    const args = [...progressFlags, ...selection, '--checksum', '--force', ...treeArguments(copy)];
    const result = await run('rsync', args, copyOptions(io));
    requireCopied(result, isLast);
    if (result.code === incomplete) return;
  }
  commitListing(to);
}

/** rsync's exit codes when some files could not be copied, and when some have vanished. */
const incomplete = 23;
const vanished = 24;

/** Files that could not be copied are an error only if no further pass follows. */
function requireCopied(result: CommandResult, isLast: boolean): void {
  if (![0, vanished, ...(isLast ? [] : [incomplete])].includes(result.code ?? -1))
    throw new Failure('command-failed', failureText(result));
}

function treeArguments({ from, to }: CopyJob): string[] {
  return [...flagsBetween(from, to), ...mountFilters(from, to), `${from}/`, `${to}/`];
}

function mirrorArguments(copy: CopyJob): string[] {
  return ['--delete', ...treeArguments(copy)];
}

/** Runs rsync, and returns its report of the first change, or an empty string if it made none. */
async function firstChange(args: readonly string[], { stop }: CopyIo): Promise<string> {
  let first = '';
  const onOutput = (piece: string) => {
    first ||= piece.trim().split('\n')[0] ?? '';
  };
  requireCopied(await run('rsync', ['--itemize-changes', ...args], { timeoutMs: copyMs, stop, onOutput }), true);
  return first;
}

async function verify(from: string, args: readonly string[], io: CopyIo): Promise<void> {
  io.progress(`verifying the copy of ${from}`);
  const different = await firstChange(['--dry-run', ...args], io);
  if (different) throw new Error(`the copy of ${from} differs (${different}): is something still writing to it?`);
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
  const input = Readable.from([Buffer.from(names.join('\0'), 'latin1')]);
  const args = [...flagsBetween(from.path, to), '--checksum', '--modify-window=-1', ...selection];
  requireCopied(await runInTree(from, 'rsync', args, { input, timeoutMs: copyMs }), true);
}

/** Returns the rsync flags that both file systems support. Either path may be the one in the shared directory. */
function flagsBetween(from: string, to: string): string[] {
  return rsyncCopyFlags(from).length < rsyncCopyFlags(to).length ? rsyncCopyFlags(from) : rsyncCopyFlags(to);
}

export function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** The flags that make rsync report its overall progress. */
const progressFlags = ['--info=progress2', '--no-inc-recursive'];

function copyOptions({ progress, stop }: CopyIo): RunOptions {
  const onOutput = (piece: string) => {
    const text = copyProgress(piece);
    if (text !== undefined) progress(text);
  };
  return { timeoutMs: copyMs, onOutput, stop };
}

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
  await runOk('rsync', [...progressFlags, '--delete-before', ...args], copyOptions(io));
  // `to` is visible meanwhile, and what a job has added there stays.
  await verify(mirror.from, ['--omit-dir-times', ...args], io);
}

/** Asks rsync how much `mirrorTree` would write into `tree`. @throws Failure `command-failed`. */
export async function mirrorSize(mirror: MirrorJob, tree: FileTree): Promise<TreeSize> {
  const result = await runInTree(tree, 'rsync', ['--dry-run', '--stats', ...inPlaceArguments(mirror)], {
    timeoutMs: copyMs,
  });
  requireCopied(result, false);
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

/** Progress from the last line of rsync's `--info=progress2` in a piece of its output: amount, speed, remaining time. */
export function copyProgress(piece: string): string | undefined {
  const lines = [...piece.matchAll(/([\d,]+)\s+(\d+)%\s+(\S+\/s)\s+(\d+:\d\d:\d\d)/g)];
  const [, bytes = '', percent, speed, left] = lines.at(-1) ?? [];
  if (percent === undefined) return undefined;
  return `${percent} %, ${bytesText(Number(bytes.replaceAll(',', '')))}, ${speed}, ${left} left`;
}

/** Creates the parent directories of `path` below `directory`, with the modes of the local ones. */
export async function makeParents(path: string, directory: string): Promise<void> {
  for (const parent of parentDirs(path)) {
    const mode = (statSync(parent, { throwIfNoEntry: false })?.mode ?? 0o755) & 0o7777;
    await runOk('mkdir', ['-p', '-m', mode.toString(8), join(directory, parent)], { timeoutMs: smallMs });
  }
}

/** Removes the parent directories of `path` below `directory`, if they are empty. */
export async function removeEmptyParents(path: string, directory: string): Promise<void> {
  for (const parent of parentDirs(path).toReversed())
    await run('rmdir', [join(directory, parent)], { timeoutMs: smallMs });
}

/** Removes a staging directory after its copies have been moved into place. */
export async function removeStagingDirectory(paths: readonly string[], place: string): Promise<void> {
  for (const path of paths) {
    dropListing(join(place, path));
    await removeEmptyParents(path, place);
  }
  for (const empty of [place, dirname(place)]) await run('rmdir', [empty], { timeoutMs: smallMs });
}

/** Renames a tree within the shared directory. The caller must ensure that `to` does not exist. @throws Failure as runOk. */
export async function moveTree(from: string, to: string): Promise<void> {
  await runOk('mkdir', ['-p', dirname(to)], { timeoutMs: smallMs });
  await runOk('mv', ['--no-target-directory', from, to], { timeoutMs: smallMs });
}

/** Whether `place` exists in the shared directory. @throws Failure `storage-*`. */
export async function existsOnStorage(directory: string, place: string): Promise<boolean> {
  const kinds = await sharedStorage(directory, Deadline.in(smallMs)).kinds([place]);
  return kinds[0] !== 'absent';
}

/** Flushes the shared directory's file system to the storage. @throws Failure as runOk. */
export async function flushStorage(directory: string): Promise<void> {
  await runOk('sync', ['--file-system', directory], { timeoutMs: 600_000 });
}

/** Removes one of xcatha's own files or directories from the shared directory, if it exists. @throws Failure as runOk. */
export async function removeFromStorage(path: string): Promise<void> {
  await runOk('rm', ['-rf', path], { timeoutMs: smallMs });
}
