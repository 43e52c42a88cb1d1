import { existsSync, renameSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { syncDirectory } from '../host/files/atomic-file';
import { freeName } from '../host/files/paths';
import { type Attachment, hasOwnFileSystem, ownDiskSize } from '../host/storage/attachment';
import { bytesText, freeSpace, treeSize } from '../host/storage/directory';
import { mountOf, readMounts } from '../host/storage/mounts';
import { Deadline } from '../ocf/deadline';
import { dropListing } from './changed-files';
import type { Copy } from './copy';
import { reserveBytes, walkMs, zeroSize } from './space';

// Brings shared data back to this node's own disk, for a removal and the retirement of a share.

/** Where a path's copy is staged until it is complete, and where the old local directory is kept afterwards. */
export const stagingPath = (path: string) => `${path}.xcatha-incoming`;
export const formerPath = (path: string) => `${path}.xcatha-before`;

export function stagedCopy({ path, source }: Attachment): Copy {
  return { from: source, to: stagingPath(path) };
}

/**
 * Returns the directory that keeps the replaced files of a separate file system. It is the same for a resumed run, and differs between data
 * sets.
 */
export function replacedFilesDirectory(path: string, set: string): string {
  return `${basename(formerPath(path))}-${set.slice(0, 8)}`;
}

/** Swaps the copy into place with two renames, and returns where the old content went. If a run was killed between them, `path` is missing. */
export function swapIntoPlace(path: string): string | undefined {
  dropListing(stagingPath(path));
  const former = existsSync(path) && existsSync(stagingPath(path)) ? freeName(formerPath(path)) : undefined;
  if (former !== undefined) renameSync(path, former);
  if (!existsSync(path)) renameSync(stagingPath(path), path);
  syncDirectory(dirname(path));
  return former;
}

export async function localSpaceProblem(toCopy: readonly Attachment[]): Promise<string | undefined> {
  const deadline = Deadline.in(walkMs);
  /** What is still to be written to each file system. */
  const needed = new Map<string | undefined, number>();
  for (const { path, source } of toCopy.filter((one) => !hasOwnFileSystem(one))) {
    const disk = mountOf(readMounts(), dirname(path))?.device;
    // A run that was killed has copied a part of it.
    const there = await treeSize(stagingPath(path), deadline).catch(() => zeroSize);
    const rest = Math.max(0, (await treeSize(source, deadline)).bytes - there.bytes);
    const sum = (needed.get(disk) ?? reserveBytes) + rest;
    needed.set(disk, sum);
    const { bytes } = await freeSpace(dirname(path), deadline);
    if (bytes < sum) {
      return `${dirname(path)} has ${bytesText(bytes)} free, xCAT's data needs ${bytesText(sum)}: free some space`;
    }
  }
  for (const { path, source } of toCopy.filter((one) => hasOwnFileSystem(one))) {
    const size = ownDiskSize(path);
    if (size === undefined) continue;
    const { bytes } = await treeSize(source, deadline);
    if (bytes > size) {
      return `the local file system for ${path} holds ${bytesText(size)}, the data needs ${bytesText(bytes)}: enlarge it`;
    }
  }
  return undefined;
}
