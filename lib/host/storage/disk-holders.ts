import { join, relative } from 'node:path';
import { attempt } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { processesUsing, programName } from '../programs/processes';
import { isSingleNodeFileSystem, type Mount, mountOf, ownFileSystem, pathBehindLinks, readMounts } from './mounts';
import { type Namespace, otherNamespaces, procLink, threadOf } from './namespaces';
import { childrenOf, isCovered, parentOf } from './submounts';

// Which other mount namespaces would keep a disk mounted after the host has unmounted it.
//
// The kernel cannot be asked in time, because the Filesystem resource unmounts the disk after our last stop. So every mount of the disk
// counts, unless the unmount is certain to reach it. conformance/disk-release has the kernel judge that rule on random layouts.

export interface Holder extends Namespace {
  /** The mounts that have to go, each with all that is mounted in it. */
  readonly kept: readonly Mount[];
  /** The processes that work in them. */
  users(): number[];
  /** Some may be impossible to unmount: the kernel locks those that a user namespace has inherited, and no path leads to a covered one. */
  readonly isLocked: boolean;
}

/** The mount that a directory lies on, if it is of a shared disk that only one node may mount. */
export function exclusiveDisk(directory: string): Mount | undefined {
  const path = pathBehindLinks(readMounts(), directory);
  const home = mountOf(readMounts(), path);
  return home && isSingleNodeFileSystem(home) && !ownFileSystem(readMounts(), path) ? home : undefined;
}

export async function diskHolders(disk: Mount): Promise<Holder[]> {
  const namespaces = await otherNamespaces();
  const ours = readMounts();
  const all = [...ours, ...namespaces.flatMap(({ mounts }) => mounts)];
  const isOfDisk = ({ device, root }: Mount) =>
    device === disk.device && (disk.root === '/' || isBelow(root, [disk.root]));
  const receives = (mount: Mount | undefined, group: string): boolean =>
    mount?.peerGroup === group ||
    mount?.master === group ||
    (mount?.master !== undefined &&
      receives(
        all.find(({ peerGroup }) => peerGroup === mount.master),
        group,
      ));

  return namespaces.flatMap((namespace) => {
    const { mounts: theirs, pids, route } = namespace;
    // An unmount passes from its parent mount to that one's peers and slaves. It takes what is mounted at the same directory there, unless
    // something stays mounted in it.
    const leftOf = (copy: Mount, unmounted: readonly Mount[]): Mount[] => {
      const original = unmounted.find((mount) => {
        const group = parentOf(ours, mount)?.peerGroup;
        return group && receives(parentOf(theirs, copy), group) && placeOf(theirs, copy) === placeOf(ours, mount);
      });
      return original ? childrenOf(theirs, copy).flatMap((child) => leftOf(child, childrenOf(ours, original))) : [copy];
    };
    const kept = theirs.filter(isOfDisk).flatMap((copy) => leftOf(copy, ours.filter(isOfDisk)));
    if (kept.length === 0) return [];
    const users = () => processesUsing(kept.map(({ mountPoint }) => mountPoint)).filter((pid) => pids.includes(pid));
    const isLocked = kept.some((mount) => isCovered(theirs, mount)) || !isInOurUserNamespace(threadOf(route));
    return { ...namespace, kept, users, isLocked };
  });
}

/** The directory of its parent's file system that a mount is on. */
function placeOf(mounts: readonly Mount[], mount: Mount): string | undefined {
  const parent = parentOf(mounts, mount);
  return parent && join(parent.root, relative(parent.mountPoint, mount.mountPoint));
}

export function isInOurUserNamespace(process: number | string | undefined): boolean {
  return process !== undefined && procLink(`${process}/ns/user`) === procLink('self/ns/user');
}

/** Names the processes that may be ended when the disk of a directory leaves this node, because their mounts of it cannot be unmounted. */
export async function endangeredProcesses(directory: string): Promise<string[]> {
  const disk = exclusiveDisk(directory);
  const holders = disk ? await diskHolders(disk) : [];
  // The services of the management node have sandboxes too, and are stopped first.
  const isService = (pid: number) =>
    /:\/system\.slice\/.*\.service$/m.test(attempt(() => readLocalFile(`/proc/${pid}/cgroup`)) ?? '');
  const pids = holders.flatMap((one) => (one.isLocked ? one.pids : one.users().filter((pid) => !isService(pid))));
  return [...new Set(pids)].map((pid) => `${printable(programName(pid))} (${pid})`);
}
