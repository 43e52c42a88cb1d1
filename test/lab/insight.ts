import { lstatSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';

// Inspects a node through /proc on the host. Nothing here runs a program in the node or touches storage, which may hang.

/** Whether a machine has an IPv4 address, whatever its link does. */
export function hasAddress(init: number, address: string): boolean {
  const pattern = new RegExp(`-- ${address.replaceAll('.', '\\.')}\\n\\s+/32 host LOCAL`);
  return pattern.test(read(`/proc/${init}/net/fib_trie`));
}

/** Whether one of these paths of a node leads to its /shared: by a bind mount, or by a link that was made since it has booted. */
export function isAttached(init: number, paths: readonly string[]): boolean {
  const points = mountsOfShared(init).map(({ point }) => point);
  return paths.some((path) => points.includes(path) || isFreshLink(init, path));
}

/** Links from before the boot do not count: xcatha removes them before any service starts. */
function isFreshLink(init: number, path: string): boolean {
  const root = `/proc/${init}/root`;
  try {
    const booted = statSync(`${root}/run/host/container-manager`).mtimeMs;
    return readlinkSync(`${root}${path}`).startsWith('/shared/') && lstatSync(`${root}${path}`).ctimeMs > booted;
  } catch {
    return false; // it is no link, or the node has just gone
  }
}

/** The programs of a node that have files of /shared open to write in them. */
export function writersOfShared(init: number): string[] {
  const mounts = new Set(mountsOfShared(init).map(({ id }) => id));
  // Most descriptors are not files, which takes one system call to find out instead of three.
  const isFile = (fd: string) => /^\/(?!dev\/|proc\/|sys\/)/.test(linkTarget(fd) ?? '');
  const writes = (process: string) =>
    listed(`${process}/fd`).some(
      (fd) => isFile(`${process}/fd/${fd}`) && isForWriting(`${process}/fdinfo/${fd}`, mounts),
    );
  return processesOf(init)
    .filter(writes)
    .map((process) => read(`${process}/comm`).trim());
}

function isForWriting(fdinfo: string, mounts: ReadonlySet<string>): boolean {
  const text = read(fdinfo);
  const [, flags = '0'] = /^flags:\t(\d+)/m.exec(text) ?? [];
  const [, mount = ''] = /^mnt_id:\t(\d+)/m.exec(text) ?? [];
  return (Number.parseInt(flags, 8) & 3) !== 0 && mounts.has(mount);
}

/** The programs of a node that somebody has stopped (SIGSTOP). */
export function suspendedPrograms(init: number): string[] {
  return processesOf(init)
    .filter((process) => /^State:\tT/m.test(read(`${process}/status`)))
    .map((process) => read(`${process}/comm`).trim());
}

/** The titles (argv[0]) of a node's processes. */
export function processTitles(init: number): string[] {
  return processesOf(init).map((process) => read(`${process}/cmdline`).split('\0')[0] ?? '');
}

/** The process directories in a node's own /proc, which avoids searching the host's. */
function processesOf(init: number): string[] {
  const proc = `/proc/${init}/root/proc`;
  return listed(proc)
    .filter((name) => /^\d+$/.test(name))
    .map((name) => `${proc}/${name}`);
}

/** The mounts of a node that show its /shared, or a part of it. */
function mountsOfShared(init: number): { readonly id: string; readonly point: string }[] {
  const mounts = read(`/proc/${init}/mountinfo`)
    .split('\n')
    .map((line) => line.split(' '))
    .map(([id = '', , device = '', from = '', point = '']) => ({ id, device, from, point }));
  const shared = mounts.find(({ point }) => point === '/shared');
  return mounts.filter(({ device, from }) => shared?.device === device && `${from}/`.startsWith(`${shared.from}/`));
}

/** Reads a file in /proc, tolerating that the process has exited. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function listed(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}
