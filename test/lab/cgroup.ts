import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A cgroup hierarchy that systemd uses, and this process's place in it. */
interface Hierarchy {
  readonly mountPoint: string;
  readonly own: string;
}

/**
 * The hierarchies that systemd uses here: the unified one and, on a machine that still has the old ones too, `name=systemd`.
 * Each machine gets a group of its own in each; without, all of them would take the same group for their root.
 */
function hierarchies(): Hierarchy[] {
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
  const own = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n');
  const find = (mount: RegExp, controller: string): Hierarchy[] => {
    const mountPoint = mounts.find((line) => mount.test(line))?.split(' ')[4];
    const path = own.map((line) => line.split(':')).find((fields) => fields[1] === controller)?.[2];
    return mountPoint === undefined || path === undefined ? [] : [{ mountPoint, own: path }];
  };
  return [...find(/ - cgroup2 /, ''), ...find(/ - cgroup .*name=systemd/, 'name=systemd')];
}

/** Runs a function that spawns a process, so that the process starts in the named control group. */
export function startIn<Result>(group: string, start: () => Result): Result {
  const all = hierarchies();
  const enter = (path: string) => writeFileSync(join(path, 'cgroup.procs'), String(process.pid));
  // This is synchronous, so no other code runs while this process is in that group.
  try {
    for (const { mountPoint } of all) {
      mkdirSync(join(mountPoint, group), { recursive: true });
      enter(join(mountPoint, group));
    }
    return start();
  } finally {
    for (const { mountPoint, own } of all) enter(join(mountPoint, own));
  }
}

/** The processes in a control group itself. */
export function processesIn(group: string): number[] {
  return readGroupFile(group, 'cgroup.procs').split('\n').filter(Boolean).map(Number);
}

/** For how long a group has had processes that could run, but none that did. 0 without the group, or without pressure accounting. */
export function stalledMicroseconds(group: string): number {
  return Number(/^full .* total=(\d+)/m.exec(readGroupFile(group, 'cpu.pressure'))?.[1] ?? 0);
}

let firstMountPoint: string | undefined;

function readGroupFile(group: string, file: string): string {
  firstMountPoint ??= hierarchies()[0]?.mountPoint;
  try {
    return readFileSync(`${firstMountPoint}/${group}/${file}`, 'utf8');
  } catch {
    return ''; // there is no such group
  }
}

/** Removes a control group and those below it. False while the kernel still counts a process in one of them. */
export function removeGroup(group: string): boolean {
  try {
    for (const { mountPoint } of hierarchies()) removeBelow(join(mountPoint, group));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return false;
    throw error;
  }
}

function removeBelow(path: string): void {
  if (!existsSync(path)) return;
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeBelow(join(path, entry.name));
  }
  rmdirSync(path);
}
