import { isBelow } from '../files/paths';
import { loggerUnits } from '../programs/loggers';
import { processesUsing } from '../programs/process-search';
import { allProcesses } from '../programs/processes';
import { processUnit } from '../programs/writers';
import { diskHolders, isPartOf, isStoppedFirst } from './disk-holders';
import { isSingleNodeFileSystem, type Mount, readMounts } from './mounts';
import { loopBackingFile } from './unmounting';

// The processes that keep the shared storage from being unmounted, and that nothing in the cluster stops.

/** Returns a function that lists them as they are now. It sends no request to the storage. */
export async function diskUserSearch(disk: Mount): Promise<() => number[]> {
  const isSingleNode = isSingleNodeFileSystem(disk);
  // The attached paths of other storage are unmounted lazily, which disturbs nobody.
  const places = isSingleNode ? hostMountPoints(disk) : [disk.mountPoint];
  const holders = isSingleNode ? await diskHolders(disk, { paths: [], overlays: new Set() }) : [];
  return () => {
    // The services are left out before the search, because they may have a file open for each compute node.
    const candidates = allProcesses().filter((pid) => !isClusterProcess(pid));
    const inHolders = holders.flatMap((holder) => holder.users()).filter((pid) => candidates.includes(pid));
    return [...new Set([...processesUsing(places, candidates), ...inHolders])];
  };
}

/** Where the host has mounted the disk, a part of it, or an image on it. */
function hostMountPoints(disk: Mount): string[] {
  const mounts = readMounts();
  const ofDisk = mounts.filter((mount) => isPartOf(mount, disk)).map(({ mountPoint }) => mountPoint);
  const images = mounts.filter(({ source }) => isBelow(loopBackingFile(source), ofDisk));
  return [...ofDisk, ...images.map(({ mountPoint }) => mountPoint)];
}

/** Whether a process belongs to an agent, to a unit that the cluster stops or pauses, or to one of xcatha's own. */
export function isClusterProcess(pid: number): boolean {
  const unit = processUnit(pid);
  // That unit has the sessions of administrators.
  if (unit === undefined || unit.startsWith('xcatha-ssh@')) return false;
  return unit === 'pacemaker' || unit.startsWith('xcatha-') || loggerUnits.includes(unit) || isStoppedFirst(pid);
}
