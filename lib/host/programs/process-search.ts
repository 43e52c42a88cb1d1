import { tryCall } from '../../ocf/failure';
import { isBelow } from '../files/paths';
import {
  hasOurView,
  hostLocations,
  isWithin,
  linkLocation,
  pathLocation,
  visibleLocations,
} from '../storage/file-locations';
import { readMounts, resolveSymlinks } from '../storage/mounts';
import { allProcesses, commandLine, mappedFileDevices, openFiles, procLink, procText } from './processes';

// Finding our processes outside a unit. /proc also lists those of containers, which can have the same names and paths.

/**
 * Returns the processes whose command line satisfies `matches`, and that have this host's `directory`. Only those of our own user (root)
 * count, because anybody can fake a command line.
 */
export function findProcesses(matches: (commandLine: string) => boolean, directory = '/'): number[] {
  const named = allProcesses().filter((pid) => pid !== process.pid && matches(commandLine(pid)));
  return named.filter((pid) => isOfOurUser(pid) && hasOurDirectory(pid, directory));
}

/** Compares the real UID, because /proc/PID can be owned by root for another user's process (proc(5)). */
function isOfOurUser(pid: number): boolean {
  return /^Uid:\s+(\d+)/m.exec(procText(`${pid}/status`))?.[1] === String(process.getuid?.());
}

/** Whether a path leads a process to this host's directory, as it does in a sandboxed unit. That may be the local or the shared one. */
export function hasOurDirectory(pid: number, directory: string): boolean {
  if (hasOurView(pid)) return true;
  const leadsTo = (theirs: string, ours: string) => {
    const found = pathLocation(pid, theirs);
    return hostLocations(ours).some(({ device, path }) => found?.device === device && found.path === path);
  };
  const target = withoutSymlinks(directory);
  if (leadsTo(directory, target)) return true;
  // If the directory is a symbolic link, the process must see both the same link and the same target as we do.
  return target !== directory && leadsTo(directory, directory) && leadsTo(target, target);
}

/** Whether a process works in one of this host's directories, local or shared, by whatever name it knows it. */
export function hasCwdIn(pid: number, directories: readonly string[]): boolean {
  const paths = directories.flatMap((directory) => [directory, withoutSymlinks(directory)]);
  if (hasOurView(pid) && isBelow(procLink(`${pid}/cwd`), paths)) return true;
  const locations = paths.flatMap((path) => [...hostLocations(path), ...visibleLocations(path)]);
  return isWithin(linkLocation(pid, 'cwd'), locations);
}

/** Whether a link in /proc/PID, such as `fd/3`, leads to the file that this host has under the same name, local or shared. */
export function isHostFile(pid: number, link: string): boolean {
  if (hasOurView(pid)) return true;
  const path = procLink(`${pid}/${link}`);
  return path !== undefined && isWithin(linkLocation(pid, link), hostLocations(path));
}

/**
 * Returns the processes that keep these directories of the host busy. The name has to match as well as the file: a bind mount of /dev is not
 * busy because of those who use /dev itself.
 */
export function processesUsing(directories: readonly string[], among = allProcesses()): number[] {
  const locations = directories.flatMap(visibleLocations);
  const devices = locations.map(({ device }) => device);
  const hasLink = (pid: number) =>
    fileLinks(pid).some(
      ({ link, target }) => isBelow(target, directories) && isWithin(linkLocation(pid, link), locations),
    );
  const hasMapping = (pid: number) =>
    mappedFileDevices(pid).some(({ path, device }) => isBelow(path, directories) && devices.includes(device));
  return among.filter((pid) => hasLink(pid) || hasMapping(pid));
}

/** The working directory, root, executable and open files of a process, as its own mount namespace names them. */
export function usedPaths(pid: number): string[] {
  return fileLinks(pid).map(({ target }) => target);
}

function fileLinks(pid: number): { readonly link: string; readonly target: string }[] {
  return [
    ...['cwd', 'root', 'exe'].map((link) => ({ link, target: procLink(`${pid}/${link}`) ?? '' })),
    ...openFiles(pid).map(({ fd, target }) => ({ link: `fd/${fd}`, target })),
  ];
}

function withoutSymlinks(path: string): string {
  return tryCall(() => resolveSymlinks(readMounts(), path)) ?? path;
}
