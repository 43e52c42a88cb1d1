import { isThere } from '../host/files/paths';
import { type Attachment, asidePath } from '../host/storage/attachment';
import { bytesText, freeSpace, type TreeSize, treeSize } from '../host/storage/directory';
import { Deadline } from '../ocf/deadline';
import type { SetupContext } from '../runner/step';
import { incomingDirectory } from './copy';

/** Long enough to visit every file. */
export const walkMs = 24 * 3600 * 1000;

/** Space that must remain free after the copy, since the data starts growing at once. */
export const reserveBytes = 64 * 1024 * 1024;

export const zeroSize: TreeSize = { bytes: 0, inodes: 0 };

/** The size of the data to copy. Where a link has replaced a path, its local original is beside it. */
export async function localSize(attachments: readonly Attachment[]): Promise<TreeSize> {
  return totalSize(attachments.map(({ path }) => (isThere(path) ? path : asidePath(path))));
}

/** A path that cannot be measured counts as empty. */
export async function totalSize(paths: readonly string[]): Promise<TreeSize> {
  const deadline = Deadline.in(walkMs);
  let { bytes, inodes } = zeroSize;
  for (const path of paths) {
    const size = await treeSize(path, deadline).catch(() => zeroSize);
    bytes += size.bytes;
    inodes += size.inodes;
  }
  return { bytes, inodes };
}

export function sizeText({ bytes, inodes }: TreeSize): string {
  return `${bytesText(bytes)} in ${inodes} files`;
}

/** Cautious rates for a last pass, which looks at every file, and with --checksum reads it. */
const filesPerSecond = 10_000;
const bytesPerSecond = 100 * 1024 * 1024;

/** Estimates for a plan how long a stop lasts that takes `otherSeconds` besides the last pass over data of this size. */
export function outageText(otherSeconds: number, size = zeroSize, checksum = false): string {
  const seconds = otherSeconds + size.inodes / filesPerSecond + (checksum ? size.bytes / bytesPerSecond : 0);
  return seconds < 90 ? `about ${Math.max(1, Math.round(seconds / 5)) * 5} s` : `about ${Math.round(seconds / 60)} min`;
}

export async function spaceProblem(
  { directory, node, expectedSpace }: SetupContext,
  size: TreeSize,
): Promise<string | undefined> {
  const free = expectedSpace ?? (await freeSpace(directory, Deadline.in(walkMs)));
  const there = await totalSize([incomingDirectory(directory, node)]);
  const needed = size.bytes + Math.ceil(size.bytes / 20) + reserveBytes - there.bytes;
  if (free.bytes < needed) {
    return `${directory} has ${bytesText(free.bytes)} free, xCAT's data needs ${bytesText(needed)}: free some space or use a larger file system`;
  }
  if (free.inodes !== undefined && free.inodes < size.inodes - there.inodes) {
    return `${directory} has room for ${free.inodes} files, xCAT's data has ${size.inodes}: free some space or use a larger file system`;
  }
  return undefined;
}
