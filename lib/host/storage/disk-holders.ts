import { existsSync } from 'node:fs';
import { isAbsolute, join, normalize, relative } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { decodeOctalEscapes, isBelow } from '../files/paths';
import { usedPaths } from '../programs/process-search';
import { allProcesses, mappedFiles, procLink, programName } from '../programs/processes';
import { dropInNames } from '../programs/unit-definition';
import { processUnit } from '../programs/writers';
import { isSingleNodeFileSystem, localOnlyFs, type Mount, mountOf, readMounts, resolveSymlinks } from './mounts';
import { type Namespace, nonHostNamespaces, routeProcPath } from './namespaces';
import { childrenOf, isCovered, parentMount } from './submounts';

// Which mounts would keep a disk in use after the host has unmounted it: those in other mount namespaces, and overlays with a layer on it.
//
// While the host has the disk mounted, the kernel cannot be asked. So every mount of the disk counts, unless the host's unmount is certain to
// reach it. conformance/disk-release has the kernel judge that rule on random layouts.

export interface Holder extends Namespace {
  /** The mounts that have to go, each with all that is mounted in it. */
  readonly kept: readonly Mount[];
  /** The processes that work in them. */
  users(): number[];
  /** Some may be impossible to unmount: the kernel locks those that a user namespace has inherited, and no path leads to a covered one. */
  readonly isLocked: boolean;
}

/** The mount that a directory lies on, if it is of a shared disk that only one node may mount. */
export function singleNodeMount(directory: string): Mount | undefined {
  const path = resolveSymlinks(readMounts(), directory);
  const home = mountOf(readMounts(), path);
  return home && isSingleNodeFileSystem(home) && !localOnlyFs(readMounts(), path) ? home : undefined;
}

/** Whether a mount shows what the disk's mount does, or a part of that. */
export function isPartOf({ device, root }: Mount, disk: Mount): boolean {
  return device === disk.device && (disk.root === '/' || isBelow(root, [disk.root]));
}

/** An overlay has only the names that its layers had when it was mounted, and the mounts behind those may be gone. */
export interface OverlaySearch {
  /** Where the disk has been mounted or attached. */
  readonly paths: readonly string[];
  /** The overlays that have a layer on the disk. Each search adds those that it finds, for the later ones. */
  readonly overlays: Set<string>;
}

export async function diskHolders(disk: Mount, { paths, overlays }: OverlaySearch): Promise<Holder[]> {
  const namespaces = await nonHostNamespaces();
  const ours = readMounts();
  const all = [...ours, ...namespaces.flatMap(({ mounts }) => mounts)];
  const isOfDisk = (mount: Mount) => isPartOf(mount, disk);
  const isHeldOverlay = ({ device, overlay }: Mount) => overlays.has(`${device} ${overlay}`);
  for (const { mounts } of [{ mounts: ours }, ...namespaces]) {
    for (const { device, overlay } of mounts) {
      if (overlay === undefined) continue;
      const places = [...ours, ...mounts].filter((one) => isOfDisk(one) || isHeldOverlay(one));
      const names = [...paths, ...places.map(({ mountPoint }) => mountPoint)];
      if (layersOf(overlay).some((layer) => isBelow(normalize(layer), names))) overlays.add(`${device} ${overlay}`);
    }
  }
  const masterOf = ({ master }: Mount) => (master ? all.find(({ peerGroup }) => peerGroup === master) : undefined);
  const receives = (mount: Mount | undefined, group: string): boolean =>
    mount !== undefined && (mount.peerGroup === group || mount.master === group || receives(masterOf(mount), group));

  const host: Namespace = { route: [], pids: [], pins: [], mounts: ours };
  return [host, ...namespaces].flatMap((namespace) => {
    const { mounts: theirs, pids, route } = namespace;
    // An unmount passes from its parent mount to that one's peers and slaves. It takes what is mounted at the same directory there, unless
    // something stays mounted in it.
    const leftOf = (copy: Mount, unmounted: readonly Mount[]): Mount[] => {
      const original = unmounted.find((mount) => {
        const group = parentMount(ours, mount)?.peerGroup;
        return group && receives(parentMount(theirs, copy), group) && placeOf(theirs, copy) === placeOf(ours, mount);
      });
      return original ? childrenOf(theirs, copy).flatMap((child) => leftOf(child, childrenOf(ours, original))) : [copy];
    };
    const copies = namespace === host ? [] : theirs.filter(isOfDisk);
    const kept = [...copies.flatMap((copy) => leftOf(copy, ours.filter(isOfDisk))), ...theirs.filter(isHeldOverlay)];
    if (kept.length === 0) return [];
    const points = kept.map(({ mountPoint }) => mountPoint);
    const users = () => {
      const members =
        namespace === host ? allProcesses().filter((pid) => isInOurNamespace('mnt', pid)) : [...new Set(pids)];
      return members.filter((pid) => [...usedPaths(pid), ...mappedFiles(pid)].some((path) => isBelow(path, points)));
    };
    const isLocked = kept.some((mount) => isCovered(theirs, mount)) || !isInOurNamespace('user', routeProcPath(route));
    return { ...namespace, kept, users, isLocked };
  });
}

/** The directory of its parent's file system that a mount is on. */
function placeOf(mounts: readonly Mount[], mount: Mount): string | undefined {
  const parent = parentMount(mounts, mount);
  return parent && join(parent.root, relative(parent.mountPoint, mount.mountPoint));
}

/** The directories in the options of an overlay, each also with its links resolved. */
function layersOf(options: string): string[] {
  const lists = options.match(/(?<=(?:lower|upper|data)dir\+?=)[^,]*/g) ?? [];
  const layers = lists.flatMap((list) => decodeOctalEscapes(list).split(':')).filter(isAbsolute);
  return layers.flatMap((layer) => [layer, tryCall(() => resolveSymlinks(readMounts(), layer)) ?? layer]);
}

export function isInOurNamespace(namespace: 'mnt' | 'user', process: number | string | undefined): boolean {
  return process !== undefined && procLink(`${process}/ns/${namespace}`) === procLink(`self/ns/${namespace}`);
}

/** Names the processes that may be ended when the disk of a directory leaves this node, because their mounts of it cannot be unmounted. */
export async function processesToBeKilled(directory: string): Promise<string[]> {
  const disk = singleNodeMount(directory);
  const holders = disk ? await diskHolders(disk, { paths: [], overlays: new Set() }) : [];
  const pids = new Set(holders.flatMap(({ isLocked, pids, users }) => [...(isLocked ? pids : []), ...users()]));
  return [...pids].filter((pid) => !isStoppedFirst(pid)).map((pid) => `${printable(programName(pid))} (${pid})`);
}

/** Whether a process is of a service that the cluster stops. Our agents and Pacemaker each give those a drop-in. */
export function isStoppedFirst(pid: number): boolean {
  const directory = `/run/systemd/system/${processUnit(pid)}.service.d`;
  return [dropInNames.runtime, '50-pacemaker.conf'].some((name) => existsSync(join(directory, name)));
}
