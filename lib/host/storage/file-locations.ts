import { closeSync, openSync } from 'node:fs';
import { join, relative } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { isBelow } from '../files/paths';
import { allProcesses, procLink, procText } from '../programs/processes';
import { isNetworkMount, type Mount, mountOf, parseMounts, readMounts } from './mounts';
import { isMountVisible } from './submounts';

// A path does not identify a file: a container has its own /var/lib/mysql, and may have ours under another name. So paths are translated
// through the mount tables in /proc. Unlike stat(2), that sends no request to a file system that may hang.

/** Where a file really is, in whichever mount namespace it is seen. */
export interface FileLocation {
  /** major:minor of the file system. */
  readonly device: string;
  /** The path from the root of that file system. */
  readonly path: string;
}

/** Whether a file is one of these directories, or lies in one. */
export function isWithin(file: FileLocation | undefined, directories: readonly FileLocation[]): boolean {
  return directories.some(({ device, path }) => file?.device === device && contains(path, file.path));
}

/** What this host shows at a directory and below it. */
export function visibleLocations(directory: string): FileLocation[] {
  const home = visibleMount(readMounts(), directory);
  const below = readMounts().filter(({ mountPoint }) => mountPoint.startsWith(`${directory}/`));
  const locations = below.map((mount) => locationIn(mount, mount.mountPoint));
  return home ? [locationIn(home, directory), ...locations] : locations;
}

/** All that this host has at a path: what it shows there, and what mounts cover, such as the local data under the shared data. */
export function hostLocations(path: string): FileLocation[] {
  return mountsAbove(readMounts(), path).map((mount) => locationIn(mount, path));
}

/** What a process would find at a path. Symbolic links are not followed. */
export function pathLocation(pid: number, path: string): FileLocation | undefined {
  const fullPath = join(rootOf(pid), path.slice(1));
  const mount = visibleMount(mountsSeenAbove(pid, fullPath), fullPath);
  return mount && locationIn(mount, fullPath);
}

/** Where a link in /proc/PID leads, such as `cwd` or `fd/3`. Undefined if the process is gone, or the link is not to a file. */
export function linkLocation(pid: number, link: string): FileLocation | undefined {
  const path = procLink(`${pid}/${link}`);
  if (!path?.startsWith('/')) return undefined;
  const theirs = mountsSeenAbove(pid, path);
  // The process may have opened the file before it left our namespace, or before another mount covered it.
  const candidates = [...theirs, ...mountsAbove(readMounts(), path)];
  const id = mountIdOfLink(pid, link, candidates);
  const mount = candidates.find((one) => one.id === id) ?? visibleMount(theirs, path);
  return mount && locationIn(mount, path);
}

/** Whether every path means the same to a process as it does to us. */
export function hasOurView(pid: number): boolean {
  return namespaceOf(pid) === namespaceOf('self') && rootOf(pid) === '/';
}

/** The flag of open(2) that only refers to a file, without opening it in its file system. Node has no constant for it. */
const O_PATH = 0o10000000;

/** Asks the kernel which mount a link leads to. Undefined if that might involve a server, which may not answer. */
function mountIdOfLink(pid: number, link: string, candidates: readonly Mount[]): string | undefined {
  if (link.startsWith('fd/')) return mountIdOfDescriptor(pid, link.slice('fd/'.length));
  if (candidates.some((mount) => isNetworkMount(mount) || mount.type.startsWith('fuse'))) return undefined;
  const descriptor = tryCall(() => openSync(`/proc/${pid}/${link}`, O_PATH));
  if (descriptor === undefined) return undefined;
  const id = mountIdOfDescriptor('self', descriptor);
  closeSync(descriptor);
  return id;
}

function mountIdOfDescriptor(pid: number | 'self', descriptor: number | string): string | undefined {
  return /^mnt_id:\s+(\d+)/m.exec(procText(`${pid}/fdinfo/${descriptor}`))?.[1];
}

/** The mounts at and above a path in the namespace of a process. The path begins at that namespace's root, as links in /proc do. */
function mountsSeenAbove(pid: number, path: string): Mount[] {
  const namespace = namespaceOf(pid);
  if (namespace === namespaceOf('self')) return mountsAbove(readMounts(), path);
  if (rootOf(pid) === '/') return mountsAbove(mountTableOf(pid), path);
  // The table of a process in a chroot lists only what is mounted in there.
  const outsider = allProcesses().find((other) => namespaceOf(other) === namespace && rootOf(other) === '/');
  const listed = mountsAbove(mountTableOf(outsider ?? pid), path);
  // The rest of its namespace began as a copy of ours.
  return listed.length > 0 ? listed : mountsAbove(readMounts(), path);
}

function mountTableOf(pid: number): Mount[] {
  const root = rootOf(pid);
  const mounts = parseMounts(procText(`${pid}/mountinfo`));
  return mounts.map((mount) => ({ ...mount, mountPoint: join(root, mount.mountPoint.slice(1)) }));
}

function namespaceOf(pid: number | 'self'): string | undefined {
  return procLink(`${pid}/ns/mnt`);
}

function rootOf(pid: number): string {
  return procLink(`${pid}/root`) ?? '/';
}

function mountsAbove(mounts: readonly Mount[], path: string): Mount[] {
  return mounts.filter(({ mountPoint }) => contains(mountPoint, path));
}

function visibleMount(mounts: readonly Mount[], path: string): Mount | undefined {
  const visible = mountsAbove(mounts, path).filter((mount) => isMountVisible(mounts, mount));
  return mountOf(visible, path);
}

export function locationIn({ device, root, mountPoint }: Mount, path: string): FileLocation {
  return { device, path: join(root, relative(mountPoint, path)) };
}

function contains(directory: string, path: string): boolean {
  return directory === '/' || isBelow(path, [directory]);
}
