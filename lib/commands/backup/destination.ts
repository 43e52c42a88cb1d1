import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, statSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ensureDirSync, removeSync } from 'fs-extra';
import { Refusal } from '../../changes/runner/refusal';
import { flushStorage } from '../../changes/transfer/file-operations';
import { minFreeBytes } from '../../changes/transfer/space';
import { syncDirectory } from '../../host/files/atomic-file';
import { isBelow } from '../../host/files/paths';
import { fstabMountPoints } from '../../host/storage/boot-mounts';
import { locationIn } from '../../host/storage/file-locations';
import { type Mount, mountAt, mountOf, readMounts } from '../../host/storage/mounts';
import { errorText, tryCall } from '../../ocf/failure';
import { inMemoryProblem } from '../settings/nightly-backup';
import {
  type BackupIndex,
  covers,
  hasImages,
  listBackups,
  listUnusableBackups,
  omittedPaths,
  readIndex,
} from './format';

// The directory that holds the backups. A backup is written under a hidden name and renamed when it is complete.

/** Returns how a destination overlaps with the shared directory. Both paths must be free of symbolic links. */
export function sharedDirOverlap(
  destination: string,
  directory: string,
  mounts: readonly Mount[],
): 'inside' | 'same-file-system' | undefined {
  const [own, shared] = [destination, directory].map((path) => {
    const mount = mountOf(mounts, path);
    return mount && locationIn(mount, path);
  });
  if (!shared || own?.device !== shared.device) return undefined;
  return shared.path === '/' || isBelow(own.path, [shared.path]) ? 'inside' : 'same-file-system';
}

/** Follows the links in the part of a path that exists. */
function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

/** Warns if the destination is on the shared file system. @throws Refusal if it is inside the shared directory. */
export function checkDestination(destination: string, directory: string, warn: (text: string) => void): void {
  const overlap = sharedDirOverlap(realPath(destination), realPath(directory), readMounts());
  const advice = 'give a directory on other storage';
  if (overlap === 'inside')
    throw new Refusal([`${destination} is in the shared directory ${directory}, and would be lost with it: ${advice}`]);
  if (overlap) warn(`${destination} is on the same file system as ${directory}, and may be lost with it: ${advice}`);
}

/** A backup by hand may be on its way to another machine. @throws Refusal for the timer. */
export function checkPersistence(destination: string, isNightly: boolean, warn: (text: string) => void): void {
  const problem = inMemoryProblem(realPath(destination));
  if (problem && isNightly) throw new Refusal([problem]);
  if (problem) warn(`${problem.evidence}: copy this backup elsewhere`);
}

/** @throws Error if fstab has a file system for the destination that is not mounted: the backup would fill the disk below it. */
export function requireMounted(destination: string): void {
  const mounts = readMounts();
  const place = realPath(destination);
  const missing = fstabMountPoints()
    .filter((path) => !mountAt(mounts, path))
    .map(realPath)
    .find((path) => isBelow(place, [path]) && !mountAt(mounts, path));
  if (missing !== undefined) throw new Error(`no backup was made: ${missing} is in /etc/fstab, but is not mounted`);
}

/** A backup leaves a tenth of a file system free, but needs no more than this on a large one. */
const largestReserve = 5 * 2 ** 30;

/** The free bytes in a directory, and how many of them are its file system's reserve. Throws system errors. */
export async function roomIn(directory: string): Promise<{ free: number; reserve: number }> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return {
    // Some network file systems report no size.
    free: blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize,
    reserve: Math.max(minFreeBytes, Math.min((blocks * bsize) / 10, largestReserve)),
  };
}

/** The prefix of an incomplete backup. It includes the data set's id, because other pairs may use the same destination. */
function partialPrefix(set: string): string {
  return `.xcatha-partial-${set}-`;
}

/** Makes the directory for a new backup, and removes what killed runs have left. @throws Refusal. */
export function beginBackup(destination: string, set: string): string {
  const partial = join(destination, `${partialPrefix(set)}${crypto.randomUUID().slice(0, 8)}`);
  try {
    ensureDirSync(destination, 0o700);
    for (const name of readdirSync(destination).filter((one) => one.startsWith(partialPrefix(set))))
      discardPartialBackup(join(destination, name));
    mkdirSync(partial, { mode: 0o700 });
  } catch (error) {
    throw new Refusal([`cannot write to ${destination}: ${errorText(error)}`]);
  }
  if ((statSync(partial).mode & 0o077) === 0) return partial;
  discardPartialBackup(partial);
  throw new Refusal([`${destination} ignores file modes, so other users could read the keys: give another directory`]);
}

/** Deletes an incomplete backup. Errors are ignored, since the next backup tries again. */
export function discardPartialBackup(partial: string): void {
  tryCall(() => removeSync(partial));
}

/** Flushes a backup to disk and renames it to its final name. @throws Failure as runOk; system errors. */
export async function finishBackup(partial: string, path: string): Promise<void> {
  await flushStorage(partial);
  renameSync(partial, path);
  syncDirectory(dirname(path));
}

/**
 * Deletes all but `keep` good backups of the same kind as `newest`, which is a good one, and the unusable ones that are older than all
 * that stay. What `newest` had no room for is not lost by that: see `lastCopies`. Throws system errors.
 */
export function deleteOldBackups(newest: string, keep: number): void {
  const older = othersOfKind(newest, listBackups);
  const oldestKept = older.slice(0, keep - 1).at(-1) ?? newest;
  const unusable = othersOfKind(newest, listUnusableBackups).filter((path) => path < oldestKept);
  const needed = lastCopies(newest, older);
  const surplus = older.slice(keep - 1).filter((path) => !needed.includes(path));
  for (const path of [...surplus, ...unusable]) {
    // Rename it first, so that a partly deleted backup never has a valid name.
    const aside = join(dirname(path), `${partialPrefix(readIndex(path).set)}${basename(path)}`);
    renameSync(path, aside);
    removeSync(aside);
  }
}

/** The newest complete backup, the newest with images, and for each path that `newest` had no room for, the newest that has it. */
function lastCopies(newest: string, older: readonly string[]): (string | undefined)[] {
  const newestThat = (test: (index: BackupIndex) => boolean) =>
    [newest, ...older].find((path) => test(readIndex(path)));
  return [
    newestThat((index) => hasImages(index) && omittedPaths(index, 'too-large').length === 0),
    newestThat(hasImages),
    ...omittedPaths(readIndex(newest), 'too-large').map((path) => newestThat((index) => covers(index, path))),
  ];
}

/** A kind is one data set's backups by the timer, or by the command with or without /install. So none displaces those of another job. */
function othersOfKind(backup: string, list: (directory: string) => string[]): string[] {
  const kindOf = ({ set, trees, isNightly }: BackupIndex) =>
    `${set} ${trees['install.tar'] !== undefined} ${isNightly}`;
  const kind = kindOf(readIndex(backup));
  return list(dirname(backup)).filter((path) => path !== backup && tryCall(() => kindOf(readIndex(path))) === kind);
}
