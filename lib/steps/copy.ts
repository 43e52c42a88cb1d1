import { statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findProcesses, killProcess } from '../host/programs/processes';
import { failureText, type RunOptions, run, runOk } from '../host/programs/run';
import { bytesText } from '../host/storage/directory';
import { lacksAttributes, type Mount, mountOf, readMounts } from '../host/storage/mounts';
import { onStorage, pathBehindLinks } from '../host/storage/storage';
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
import { storageLimitMs } from '../xcat/manifest';
import type { StepIo } from './step';

type CopyIo = Pick<StepIo, 'progress' | 'stop'>;

const smallMs = 30_000;
/** A copy takes the time it takes; the administrator sees it move and can stop it. */
const copyMs = 7 * 24 * 3600 * 1000;

/** Kept everywhere: owners by number, modes, hard links, holes. */
const rsyncFlags = ['-aHS', '--numeric-ids', '--delete'];
/**
 * ACLs and extended attributes. The SELinux label is no property of the data but of where it lies, and shared storage may not be able to
 * keep one.
 */
const attributeFlags = ['-AX', '--filter=-x security.selinux'];

/**
 * How rsync copies to or from a place on the shared directory. Each image of a compute node has programs with capabilities, on which it would
 * fail where none can be kept.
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

/** For a plan: what a copy of this tree does with the mounts in it. */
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

/** Where the copies of a node grow until they are complete. Another node's are no beginning of them: files of one size and time differ. */
export function incomingDirectory(directory: string, node: string): string {
  return join(recordsDirectory(directory), 'incoming', node);
}

/**
 * Ends copies that a set-up which was killed has left running: they would write old data over new. They are known by the
 * place where only copies of ours grow. @throws Failure `copy-stays` when one does not die.
 */
export async function killOrphanCopies(directory: string): Promise<void> {
  const place = incomingDirectory(directory, '');
  const orphans = () => findProcesses((words) => words.startsWith('rsync ') && words.includes(place));
  for (const pid of orphans()) killProcess(pid);
  if (await waitUntil(() => orphans().length === 0, Deadline.in(smallMs))) return;
  throw new Failure('copy-stays', `rsync from an earlier run cannot be killed (process ${orphans().join(', ')})`);
}

/** Copies a local directory or file below an incoming place; one that this node does not have becomes an empty one. @throws as mirrorTree. */
export async function copyTree(path: string, place: string, copying: CopyIo, checksum: boolean): Promise<void> {
  if (isFile(path)) return copyFile(path, await targetIn(place, dirname(path)), basename(path), copying);
  const target = await targetIn(place, path);
  if (isDirectory(path)) await mirrorTree(path, target, copying, checksum);
}

/** rsync's exit codes when some files could not be copied, and when some have vanished. */
const incomplete = 23;
const vanished = 24;

/** With `isLast`, files that could not be copied are an error: no copy follows. */
interface Pass {
  readonly checksum?: boolean;
  readonly isLast?: boolean;
}

/** Copies most of a local directory while others still write to it, so that little is left to do. @throws Failure `command-failed`. */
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

/** Copies a single file to a name in a directory, with everything kept. @throws Failure `command-failed`. */
export async function copyFile(from: string, directory: string, name: string, copying: CopyIo): Promise<void> {
  const flags = flagsBetween(from, directory).filter((flag) => flag !== '--delete');
  await runOk('rsync', [...flags, '--checksum', from, join(directory, name)], copyOptions(copying));
}

/** One of the two is on the shared directory. */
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

/** What has rsync show how far it is. */
const progressFlags = ['--info=progress2', '--no-inc-recursive'];

function copyOptions({ progress, stop }: CopyIo): RunOptions {
  const onOutput = (piece: string) => {
    const text = copyProgress(piece);
    if (text !== undefined) progress(text);
  };
  return { timeoutMs: copyMs, onOutput, stop };
}

/**
 * Makes one directory the same as another one, with everything kept, and verifies that nothing differs: by size and time of
 * each file, or with `checksum` by reading all of both. Continues what a killed copy left there.
 * `keepIn`: the name of a directory in `to` where what is replaced or deleted there goes.
 * @throws Failure `command-failed`, `command-timeout`; Error when the copy differs.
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

/** Makes the directories above a path's place on the shared directory, with the modes of the local ones. */
export async function makeParents(path: string, directory: string): Promise<void> {
  for (const parent of parentsOf(path).reverse()) {
    const mode = (statSync(parent, { throwIfNoEntry: false })?.mode ?? 0o755) & 0o7777;
    await runOk('mkdir', ['-p', '-m', mode.toString(8), join(directory, parent)], { timeoutMs: smallMs });
  }
}

/** Takes them away again, those that are empty. */
export async function removeEmptyParents(path: string, directory: string): Promise<void> {
  for (const parent of parentsOf(path)) await run('rmdir', [join(directory, parent)], { timeoutMs: smallMs });
}

/** Takes an incoming place away, when all that grew there has been moved. */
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

/** Renames a tree within the shared directory. The caller has made sure that nothing is in the way. @throws Failure as runOk. */
export async function moveTree(from: string, to: string): Promise<void> {
  await runOk('mkdir', ['-p', dirname(to)], { timeoutMs: smallMs });
  await runOk('mv', ['--no-target-directory', from, to], { timeoutMs: smallMs });
}

/** Whether something is at a place on the shared directory. @throws Failure `storage-*`. */
export async function existsOnStorage(directory: string, place: string): Promise<boolean> {
  const { kinds } = await onStorage(directory, { op: 'kinds', paths: [place] }, Deadline.in(smallMs), storageLimitMs);
  return kinds[0] !== 'absent';
}

/** Waits until all that was written to the shared directory's file system is on the storage. @throws Failure as runOk. */
export async function flushStorage(directory: string): Promise<void> {
  await runOk('sync', ['--file-system', directory], { timeoutMs: 600_000 });
}

/** Removes a file of ours on the shared directory, or a directory of such; one that is not there is already removed. @throws Failure as runOk. */
export async function removeRecord(path: string): Promise<void> {
  await runOk('rm', ['-rf', path], { timeoutMs: smallMs });
}
