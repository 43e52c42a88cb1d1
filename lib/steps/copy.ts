import { statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findProcesses, killProcess } from '../host/programs/processes';
import { failureText, type RunOptions, run, runOk } from '../host/programs/run';
import { bytesText } from '../host/storage/directory';
import { lacksAttributes, type Mount, mountOf, readMounts } from '../host/storage/mounts';
import { pathBehindLinks, sharedStorage } from '../host/storage/storage';
import {
  literalPattern,
  mountsBelow,
  mountText,
  outermost,
  pseudoMountsBelow,
  pseudoPathsIn,
} from '../host/storage/submounts';
import { Deadline, waitUntil } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { recordsDirectory } from '../xcat/layout';
import type { StepIo } from './step';

type CopyIo = Pick<StepIo, 'progress' | 'stop'>;

const smallMs = 30_000;
/** In effect no timeout: the administrator sees the progress of a copy and can interrupt it. */
const copyMs = 7 * 24 * 3600 * 1000;

/** Preserved on every file system: numeric owners, modes, hard links and sparse files. */
const rsyncFlags = ['-aHS', '--numeric-ids', '--delete'];
/**
 * Preserves ACLs and extended attributes, except the SELinux label: that depends on a file's location, and shared storage may not support
 * it.
 */
const attributeFlags = ['-AX', '--filter=-x security.selinux'];

/**
 * Returns the rsync flags for copying to or from `place` in the shared directory. Extended attributes are skipped where the file system
 * lacks them, because rsync would fail on the file capabilities in compute node images.
 */
export function rsyncFlagsFor(place: string, mounts = readMounts()): string[] {
  return lacksAttributes(mountOf(mounts, place)?.type) ? rsyncFlags : [...rsyncFlags, ...attributeFlags];
}

/**
 * Filter rules for what is mounted in the two trees. The content of a pseudo file system is not copied. Nothing is written or deleted in
 * one that is mounted in the target: it may be this host's /dev.
 */
export function mountFilters(from: string, to: string, mounts: readonly Mount[] = readMounts()): string[] {
  // rsync honours backslashes only in a pattern that has a wildcard.
  const exactly = (path: string) => (/[*?[]/.test(path) ? literalPattern(path) : path);
  const rules = [
    ...pseudoPathsIn(to, mounts).flatMap((path) => [
      `exclude ${exactly(path)}`,
      ...parentsOf(path).map((parent) => `protect ${exactly(parent)}`),
    ]),
    ...pseudoPathsIn(from, mounts).map((path) => `hide ${literalPattern(path)}/*`),
  ];
  return rules.map((rule) => `--filter=${rule}`);
}

/** Returns the lines of a plan that say what a copy does with the mounts inside `tree`. */
export function mountsPlan(tree: string, mounts: readonly Mount[] = readMounts()): string[] {
  const top = pathBehindLinks(mounts, tree);
  const pseudo = pseudoMountsBelow(top, mounts);
  const copied = outermost(mountsBelow(mounts, top)).filter((mount) => !pseudo.includes(mount));
  return [
    ...pseudo.map(leftOutText),
    ...copied.map((mount) => `copy the content of ${mountText(mount)} too: unmount it first if that is not wanted`),
  ];
}

export function leftOutText(mount: Mount): string {
  return `skip ${mountText(mount)}: a pseudo file system is mounted there`;
}

/**
 * Returns the staging directory for a node's incomplete copies. Each node has its own, because another node's files may differ despite
 * equal size and time.
 */
export function incomingDirectory(directory: string, node: string): string {
  return join(recordsDirectory(directory), 'incoming', node);
}

/**
 * Kills the rsync processes left by a killed set-up, which would overwrite new data with old. They are recognized by the staging directory
 * in their arguments. @throws Failure `copy-stays` if one survives.
 */
export async function killOrphanCopies(directory: string): Promise<void> {
  const place = incomingDirectory(directory, '');
  const orphans = () => findProcesses((words) => words.startsWith('rsync ') && words.includes(place));
  for (const pid of orphans()) killProcess(pid);
  if (await waitUntil(() => orphans().length === 0, Deadline.in(smallMs))) return;
  throw new Failure('copy-stays', `rsync from an earlier run cannot be killed (process ${orphans().join(', ')})`);
}

/**
 * Copies a local directory or file into the staging directory `place`. A missing path becomes an empty directory. @throws as mirrorTree.
 */
export async function copyTree(path: string, place: string, copying: CopyIo, checksum: boolean): Promise<void> {
  if (isFile(path)) return copyFile(path, await targetIn(place, dirname(path)), basename(path), copying);
  const target = await targetIn(place, path);
  if (isDirectory(path)) await mirrorTree(path, target, copying, checksum);
}

/** rsync's exit codes when some files could not be copied, and when some have vanished. */
const incomplete = 23;
const vanished = 24;

/** With `isLast`, no further pass follows, so files that could not be copied are an error. */
interface Pass {
  readonly checksum?: boolean;
  readonly isLast?: boolean;
}

/** Pre-copies a local directory while it is still in use, to shorten the final copy. @throws Failure `command-failed`. */
export async function preCopy(
  path: string,
  place: string,
  copying: CopyIo,
  { checksum, isLast }: Pass = {},
): Promise<void> {
  if (!isDirectory(path)) return isLast ? copyTree(path, place, copying, true) : undefined;
  const target = await targetIn(place, path);
  const flags = [...rsyncFlagsFor(target), ...mountFilters(path, target), ...(checksum ? ['--checksum'] : [])];
  const result = await run('rsync', [...flags, ...progressFlags, `${path}/`, `${target}/`], copyOptions(copying));
  if (![0, vanished, ...(isLast ? [] : [incomplete])].includes(result.code ?? -1))
    throw new Failure('command-failed', failureText(result));
}

/** Copies a single file to `directory`/`name`, preserving its attributes. @throws Failure `command-failed`. */
export async function copyFile(from: string, directory: string, name: string, copying: CopyIo): Promise<void> {
  const flags = flagsBetween(from, directory).filter((flag) => flag !== '--delete');
  await runOk('rsync', [...flags, '--checksum', from, join(directory, name)], copyOptions(copying));
}

/** Returns the rsync flags that both file systems support. Either path may be the one in the shared directory. */
function flagsBetween(from: string, to: string): string[] {
  return rsyncFlagsFor(from).length < rsyncFlagsFor(to).length ? rsyncFlagsFor(from) : rsyncFlagsFor(to);
}

export function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

async function targetIn(place: string, path: string): Promise<string> {
  const target = join(place, path);
  await runOk('mkdir', ['-p', '-m', '0700', dirname(dirname(place))], { timeoutMs: smallMs });
  await runOk('mkdir', ['-p', target], { timeoutMs: smallMs });
  return target;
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

/**
 * Makes `to` an exact copy of `from` and verifies it, by size and modification time or, with `checksum`, by content. Resumes an interrupted
 * copy. `keepIn` names a directory in `to` that receives the files that are replaced or deleted.
 * @throws Failure `command-failed`, `command-timeout`; Error if the copy differs.
 */
export async function mirrorTree(
  from: string,
  to: string,
  copying: CopyIo & { readonly keepIn?: string },
  checksum = false,
): Promise<void> {
  const { progress, stop, keepIn } = copying;
  const trees = [`${from}/`, `${to}/`];
  const kept = keepIn === undefined ? [] : ['--backup', `--backup-dir=${keepIn}`, '--exclude=/*.xcatha-before*'];
  const flags = [...flagsBetween(from, to), ...kept, ...mountFilters(from, to), ...(checksum ? ['--checksum'] : [])];
  await runOk('rsync', [...flags, ...progressFlags, ...trees], copyOptions(copying));
  progress('verifying');
  const compare = await runOk('rsync', [...flags, '--dry-run', '--itemize-changes', ...trees], {
    timeoutMs: copyMs,
    stop,
  });
  const different = compare.stdout.trim().split('\n')[0];
  if (different) throw new Error(`the copy of ${from} differs (${different}): is something still writing to it?`);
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
  for (const parent of parentsOf(path).reverse()) {
    const mode = (statSync(parent, { throwIfNoEntry: false })?.mode ?? 0o755) & 0o7777;
    await runOk('mkdir', ['-p', '-m', mode.toString(8), join(directory, parent)], { timeoutMs: smallMs });
  }
}

/** Removes the parent directories of `path` below `directory`, if they are empty. */
export async function removeEmptyParents(path: string, directory: string): Promise<void> {
  for (const parent of parentsOf(path)) await run('rmdir', [join(directory, parent)], { timeoutMs: smallMs });
}

/** Removes a staging directory after its copies have been moved into place. */
export async function removeIncoming(paths: readonly string[], place: string): Promise<void> {
  for (const path of paths) await removeEmptyParents(path, place);
  for (const empty of [place, dirname(place)]) await run('rmdir', [empty], { timeoutMs: smallMs });
}

/** The directories above a path, the nearest first, without the root: /root for /root/.xcat. */
export function parentsOf(path: string): string[] {
  const parents: string[] = [];
  for (let parent = dirname(path); parent !== '/'; parent = dirname(parent)) parents.push(parent);
  return parents;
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
export async function removeRecord(path: string): Promise<void> {
  await runOk('rm', ['-rf', path], { timeoutMs: smallMs });
}
