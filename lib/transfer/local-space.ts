import { existsSync, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Attachment } from '../host/storage/attachment';
import { bytesText, type TreeSize, treeSize } from '../host/storage/directory';
import { reachablePath, withLocalTree } from '../host/storage/local-tree';
import { Deadline } from '../ocf/deadline';
import { mirrorSize } from './copy';
import { inPlaceCopies, isUpdatedInPlace, stagingPath } from './local-copy';
import { reserveBytes, totalSize, walkMs, zeroSize } from './space';

/** What is still to be written to a file system, and what that has free. */
interface Demand extends TreeSize {
  readonly place: string;
  readonly device: number;
  readonly free: TreeSize;
  readonly advice: string;
}

/** Says why this node's disks cannot take the shared data of these paths beside their old content, which is kept. */
export async function localSpaceProblem(toCopy: readonly Attachment[]): Promise<string | undefined> {
  const needed = new Map<number, TreeSize>();
  for (const attachment of toCopy) {
    const demands = isUpdatedInPlace(attachment) ? await inPlaceDemands(attachment) : [await stagingDemand(attachment)];
    for (const { place, device, free, advice, ...more } of demands) {
      const before = needed.get(device) ?? zeroSize;
      const [bytes, inodes] = [before.bytes + more.bytes, before.inodes + more.inodes];
      needed.set(device, { bytes, inodes });
      const withReserve = bytes + (isUpdatedInPlace(attachment) ? Math.min(bytes / 20, reserveBytes) : reserveBytes);
      if (free.bytes < withReserve)
        return `${place} has ${bytesText(free.bytes)} free, xCAT's data needs ${bytesText(withReserve)}${advice}`;
      if (free.inodes < inodes)
        return `${place} has room for ${free.inodes} files, xCAT's data needs ${inodes}${advice}`;
    }
  }
  return undefined;
}

async function stagingDemand({ path, source }: Attachment): Promise<Demand> {
  // The first copy, or a run that was killed, has copied a part of it.
  const there = await totalSize([stagingPath(path)]);
  const all = await treeSize(source, Deadline.in(walkMs));
  const rest = { bytes: Math.max(0, all.bytes - there.bytes), inodes: Math.max(0, all.inodes - there.inodes) };
  return { ...rest, ...diskAt(dirname(path)), place: dirname(path), advice: ': free some space' };
}

function inPlaceDemands(attachment: Attachment): Promise<Demand[]> {
  const advice =
    ' beside the old files, which are kept: enlarge it, or delete old files there while this node is passive';
  return withLocalTree(attachment, async (tree) => {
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
