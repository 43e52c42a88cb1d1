import { type Attachment, asidePath } from '../host/storage/attachment';
import { bytesText, freeSpace, type TreeSize, treeSize } from '../host/storage/directory';
import { Deadline } from '../ocf/deadline';
import { incomingDirectory } from './copy';
import type { SetupContext } from './step';

/** Long enough to visit every file. */
export const walkMs = 24 * 3600 * 1000;

/** Space that must remain free after the copy, since the data starts growing at once. */
export const reserveBytes = 64 * 1024 * 1024;

export const zeroSize: TreeSize = { bytes: 0, inodes: 0 };

/** The size of the data to copy. Where a link has replaced a path, its local original is beside it. */
export async function localSize(attachments: readonly Attachment[]): Promise<TreeSize> {
  const deadline = Deadline.in(walkMs);
  let { bytes, inodes } = zeroSize;
  for (const { path } of attachments) {
    const aside = () => treeSize(asidePath(path), deadline);
    const size = await treeSize(path, deadline)
      .catch(aside)
      .catch(() => zeroSize);
    bytes += size.bytes;
    inodes += size.inodes;
  }
  return { bytes, inodes };
}

/** From this size on, a path of the site is copied ahead and compared by size and time, like /install. */
const largeBytes = 256 * 1024 * 1024;

export async function largePaths(paths: readonly string[]): Promise<string[]> {
  const sizes = await Promise.all(paths.map((path) => treeSize(path, Deadline.in(walkMs)).catch(() => zeroSize)));
  return paths.filter((_path, index) => (sizes[index]?.bytes ?? 0) >= largeBytes);
}

export async function spaceProblem(
  { directory, node, expectedSpace }: SetupContext,
  size: TreeSize,
): Promise<string | undefined> {
  const deadline = Deadline.in(walkMs);
  const free = expectedSpace ?? (await freeSpace(directory, deadline));
  const there = await treeSize(incomingDirectory(directory, node), deadline).catch(() => zeroSize);
  const needed = size.bytes + Math.ceil(size.bytes / 20) + reserveBytes - there.bytes;
  if (free.bytes < needed) {
    return `${directory} has ${bytesText(free.bytes)} free, xCAT's data needs ${bytesText(needed)}: free some space or use a larger file system`;
  }
  if (free.inodes !== undefined && free.inodes < size.inodes - there.inodes) {
    return `${directory} has room for ${free.inodes} files, xCAT's data has ${size.inodes}: free some space or use a larger file system`;
  }
  return undefined;
}
