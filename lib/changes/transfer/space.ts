import { existsSync, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { entryExists } from '../../host/files/paths';
import { bytesText, freeSpace, type TreeSize, treeSize } from '../../host/storage/directory';
import { reachablePath, runWithLocalTree } from '../../host/storage/local-tree';
import { originalPath, type SharedPath } from '../../host/storage/shared-path';
import { Deadline } from '../../ocf/deadline';
import type { SetupContext } from '../runner/step';
import { walkTimeoutMs } from './changed-files';
import { inPlaceCopies, isUpdatedInPlace, stagingPath } from './local-copy';
import { mirrorSize } from './mirror';
import { incomingDirectory } from './staging';

/** Space that must remain free after the copy, since the data starts growing at once. */
export const minFreeBytes = 64 * 1024 * 1024;

const zeroSize: TreeSize = { bytes: 0, inodes: 0 };

/** The size of the data to copy. Where a link has replaced a path, its local original is beside it. */
export async function localSize(attachments: readonly SharedPath[]): Promise<TreeSize> {
  return totalSize(attachments.map(({ path }) => (entryExists(path) ? path : originalPath(path))));
}

/** A path that cannot be measured counts as empty. */
export async function totalSize(paths: readonly string[]): Promise<TreeSize> {
  const deadline = Deadline.in(walkTimeoutMs);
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
export function outageEstimateText(otherSeconds: number, size = zeroSize, checksum = false): string {
  const seconds = otherSeconds + size.inodes / filesPerSecond + (checksum ? size.bytes / bytesPerSecond : 0);
  return seconds < 90 ? `about ${Math.max(1, Math.round(seconds / 5)) * 5} s` : `about ${Math.round(seconds / 60)} min`;
}

export async function spaceProblem(
  { directory, node, expectedSpace }: SetupContext,
  size: TreeSize,
): Promise<string | undefined> {
  const free = expectedSpace ?? (await freeSpace(directory, Deadline.in(walkTimeoutMs)));
  const there = await totalSize([incomingDirectory(directory, node)]);
  const needed = size.bytes + Math.ceil(size.bytes / 20) + minFreeBytes - there.bytes;
  if (free.bytes < needed) {
    return `${directory} has ${bytesText(free.bytes)} free, xCAT's data needs ${bytesText(needed)}: free some space or use a larger file system`;
  }
  if (free.inodes !== undefined && free.inodes < size.inodes - there.inodes) {
    return `${directory} has room for ${free.inodes} files, xCAT's data has ${size.inodes}: free some space or use a larger file system`;
  }
  return undefined;
}

/** What is still to be written to a file system, and what that has free. */
interface Demand extends TreeSize {
  readonly place: string;
  readonly device: number;
  readonly free: TreeSize;
  readonly advice: string;
}

/** Says why this node's disks cannot take the shared data of these paths beside their old content, which is kept. */
export async function localSpaceProblem(toCopy: readonly SharedPath[]): Promise<string | undefined> {
  const needed = new Map<number, TreeSize>();
  for (const attachment of toCopy) {
    const demands = isUpdatedInPlace(attachment) ? await inPlaceDemands(attachment) : [await stagingDemand(attachment)];
    for (const { place, device, free, advice, ...more } of demands) {
      const before = needed.get(device) ?? zeroSize;
      const bytes = before.bytes + more.bytes;
      const inodes = before.inodes + more.inodes;
      needed.set(device, { bytes, inodes });
      const withReserve = bytes + (isUpdatedInPlace(attachment) ? Math.min(bytes / 20, minFreeBytes) : minFreeBytes);
      if (free.bytes < withReserve)
        return `${place} has ${bytesText(free.bytes)} free, xCAT's data needs ${bytesText(withReserve)}${advice}`;
      if (free.inodes < inodes)
        return `${place} has room for ${free.inodes} files, xCAT's data needs ${inodes}${advice}`;
    }
  }
  return undefined;
}

async function stagingDemand({ path, source }: SharedPath): Promise<Demand> {
  // The first copy, or a run that was killed, has copied a part of it.
  const there = await totalSize([stagingPath(path)]);
  const all = await treeSize(source, Deadline.in(walkTimeoutMs));
  const rest = { bytes: Math.max(0, all.bytes - there.bytes), inodes: Math.max(0, all.inodes - there.inodes) };
  return { ...rest, ...diskAt(dirname(path)), place: dirname(path), advice: ': free some space' };
}

function inPlaceDemands(attachment: SharedPath): Promise<Demand[]> {
  const advice =
    ' beside the old files, which are kept: enlarge it, or delete old files there while this node is passive';
  return runWithLocalTree(attachment, async (tree) => {
    const demands: Demand[] = [];
    for (const copy of inPlaceCopies(attachment, tree)) {
      const disk = diskAt(reachablePath({ ...tree, path: copy.to }));
      demands.push({
        ...(await mirrorSize(copy, tree)),
        ...disk,
        place: `the local file system for ${copy.to}`,
        advice,
      });
    }
    return demands;
  });
}

function diskAt(path: string): Pick<Demand, 'device' | 'free'> {
  if (!existsSync(path)) return diskAt(dirname(path));
  const { bavail, bsize, files, ffree } = statfsSync(path);
  // Some file systems have no fixed number of inodes.
  return {
    device: statSync(path).dev,
    free: { bytes: bavail * bsize, inodes: files > 0 ? ffree : Number.POSITIVE_INFINITY },
  };
}
