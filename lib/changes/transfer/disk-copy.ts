import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type FileSystemRequest, mountArguments } from '../../cluster/configuration/storage';
import { installFile } from '../../host/files/atomic-file';
import { tryParseJson } from '../../host/files/json';
import { entryExists } from '../../host/files/paths';
import { runOk } from '../../host/programs/run';
import { runFiles } from '../../host/run-state';
import { mountAt, readMounts } from '../../host/storage/mounts';
import { tryCall } from '../../ocf/failure';
import { type OwnerRecord, ownerRecordPath } from '../../resources/shared-data/owner';
import { reserveDirectory } from '../../resources/shared-data/reserve';
import { recordsDirectory } from '../../xcat/layout';
import type { SetupContext } from '../runner/step';
import { dropStamps } from './changed-files';
import { finishCopy, killOrphanCopies, preCopy } from './copy';
import { flushStorage } from './file-operations';
import { type CopyIo, copyMs, copyOptions, runCopyOk, treeArguments } from './rsync';

// Copies the shared directory to another disk. The copy is staged there, so that no start can use it before it is complete.

const { newDiskMount, oldDiskMount } = runFiles;

export const stagingName = (set: string): string => `.xcatha-incoming-${set}`;
const stagedCopy = (set: string): string => join(newDiskMount, stagingName(set), 'data');
/** Where a data set that was on the new disk is collected before it gets its final name. */
const earlierData = (set: string): string => `${stagedCopy(set)}.earlier`;

export function hasDiskMounts(): boolean {
  return [oldDiskMount, newDiskMount].some(isMounted);
}

function isMounted(mountPoint: string): boolean {
  return mountAt(readMounts(), mountPoint) !== undefined;
}

/** `extra` are further mount options. @throws Failure as runOk. */
export async function mountDisk(
  filesystem: FileSystemRequest,
  extra: string[] = [],
  at: string = newDiskMount,
): Promise<void> {
  const options = [filesystem.options ?? 'defaults', ...extra].join();
  mkdirSync(at, { recursive: true, mode: 0o700 });
  await runOk('mount', mountArguments({ ...filesystem, options }, at), { timeoutMs: copyMs });
}

/** Also ends the copying of a killed run. @throws Failure as runOk, killOrphanCopies. */
export async function unmountDisks(timeoutMs = copyMs): Promise<void> {
  await killOrphanCopies(newDiskMount);
  for (const mountPoint of [oldDiskMount, newDiskMount].filter(isMounted))
    await runOk('umount', [mountPoint], { timeoutMs });
}

/**
 * Copies the shared directory to the mounted new disk while it is in use. A copy that is unfinished or was never served is
 * continued, and any other data set is set aside. @throws as preCopy, mountDisk.
 */
export async function preCopyDisk(wanted: FileSystemRequest, { directory, set }: SetupContext, io: CopyIo) {
  const staged = stagedCopy(set);
  if (dataSetOnNewDisk(set) !== undefined) await setDataAside(set);
  const placed = placedEntries(directory);
  if (placed.length > 0) moveEntries(placed, newDiskMount, staged);
  // A crash may have lost data that the stamps vouch for.
  dropStamps(staged);
  await preCopy([{ from: directory, to: staged }], io);
  // An unmount takes the longer the more is cached. This one shortens the last, which is part of the outage.
  await unmountDisks();
  await mountDisk(wanted);
  await preCopy([{ from: directory, to: staged }], io);
}

/**
 * The directory with the records of a data set on the mounted new disk that may have been served, also of one that a killed run has begun
 * to set aside.
 */
export function dataSetOnNewDisk(set: string): string | undefined {
  const places = ownerIn(newDiskMount)?.isUnservedCopy ? [] : [newDiskMount, earlierData(set)];
  return places.find((place) => entryExists(recordsDirectory(place)));
}

function ownerIn(directory: string): OwnerRecord | undefined {
  return tryParseJson(tryCall(() => readFileSync(ownerRecordPath(directory), 'utf8'))) as OwnerRecord | undefined;
}

/** Lets the next run continue the copy, if this one ends before the new disk is registered. */
async function markAsUnserved(copy: string): Promise<void> {
  const record = ownerIn(copy);
  if (record?.state !== 'released') return;
  await installFile(ownerRecordPath(copy), JSON.stringify({ ...record, isUnservedCopy: true }));
}

/** What takes room on the mounted new disk now, and will be reused or freed by the copy. */
export function reclaimablePaths({ directory, set }: SetupContext): string[] {
  const dataSet = dataSetOnNewDisk(set);
  const others = dataSet
    ? [reserveDirectory(dataSet)]
    : placedEntries(directory).map((name) => join(newDiskMount, name));
  return [stagedCopy(set), ...others];
}

/** What an earlier run has already moved to the top of the new disk. */
function placedEntries(directory: string): string[] {
  return entriesOf(directory).filter((name) => entryExists(join(newDiskMount, name)));
}

/** No counter can prove that nobody needs a data set, so it is kept whole. */
async function setDataAside(set: string): Promise<void> {
  const earlier = earlierData(set);
  const names = entriesOf(newDiskMount).filter((name) => name !== stagingName(set));
  moveEntries(names, newDiskMount, earlier);
  rmSync(reserveDirectory(earlier), { recursive: true, force: true });
  renameSync(earlier, join(newDiskMount, `before-copy.${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`));
  await flushStorage(newDiskMount);
}

/** Completes the copy from the old disk, which no node may be using, and puts it in place. @throws as finishCopy, mountDisk. */
export async function finishDiskCopy(old: FileSystemRequest, { set, options }: SetupContext, io: CopyIo) {
  const staged = stagedCopy(set);
  await mountDisk(old, ['ro'], oldDiskMount);
  // Nothing writes to the original, so a second pass would find nothing.
  await finishCopy({ from: oldDiskMount, to: staged }, io, { checksum: options.checksum, mayChange: true });
  // The copy of the reserve is sparse. The next start makes a real one.
  rmSync(reserveDirectory(staged), { recursive: true, force: true });
  await markAsUnserved(staged);
  await runCopyOk(['--filter=exclude *', ...treeArguments({ from: staged, to: newDiskMount })], copyOptions(io));
  moveEntries(entriesOf(staged).reverse(), staged, newDiskMount);
  rmSync(dirname(staged), { recursive: true });
  await flushStorage(newDiskMount);
}

/** The entries at the top of a disk. `.xcatha`, without which nothing starts on the others, sorts before them. */
export function entriesOf(directory: string): string[] {
  return readdirSync(directory)
    .filter((name) => name !== 'lost+found')
    .sort();
}

function moveEntries(names: readonly string[], from: string, to: string): void {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  for (const name of names) renameSync(join(from, name), join(to, name));
}
