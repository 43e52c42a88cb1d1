import { tryCall } from '../../ocf/failure';
import { listDir, readLocalFile } from '../files/local-file';
import { allProcesses, openFiles, procLink } from '../programs/processes';
import { run } from '../programs/run';
import { type Mount, parseMounts, readMounts } from './mounts';

// The other mount namespaces of this host: those of sandboxed services, of containers and of `unshare`. Each has copies of the host's
// mounts, and a disk stays mounted as long as one copy does.

/** The namespace files to enter one after the other; none for the host. A file after the first is mounted in the namespace before it. */
export type NsRoute = readonly string[];

export interface Namespace {
  readonly route: NsRoute;
  /** The processes that keep it alive: by a thread in it, or by an open file. */
  readonly pids: number[];
  /** The bind mounts of its namespace file, which keep it alive too. */
  readonly pins: { readonly route: NsRoute; readonly mountPoint: string }[];
  mounts: readonly Mount[];
}

export async function nonHostNamespaces(): Promise<Namespace[]> {
  const namespaces = new Map<string, Namespace>();
  const ours = procLink('self/ns/mnt');
  const note = (id: string | undefined, route: NsRoute) => {
    if (!id || !/^mnt:\[\d+\]$/.test(id) || id === ours) return undefined;
    if (!namespaces.has(id)) namespaces.set(id, { route, pids: [], pins: [], mounts: [] });
    return namespaces.get(id);
  };
  const notePins = (route: NsRoute, mounts: readonly Mount[], pids: readonly number[]) => {
    for (const { root, mountPoint } of mounts) {
      const pinned = note(root, [...route, `.${mountPoint}`]);
      pinned?.pins.push({ route, mountPoint });
      pinned?.pids.push(...pids.filter((pid) => openFiles(pid).some(({ target }) => target === mountPoint)));
    }
  };
  for (const pid of allProcesses()) {
    const threads = tryCall(() => listDir(`/proc/${pid}/task`)) ?? [];
    for (const file of threads.map((thread) => `${pid}/task/${thread}/ns/mnt`))
      note(procLink(file), [`/proc/${file}`])?.pids.push(pid);
  }
  for (const pid of allProcesses())
    for (const { fd, target } of openFiles(pid)) note(target, [`/proc/${pid}/fd/${fd}`])?.pids.push(pid);
  notePins([], readMounts(), allProcesses());
  // This also visits the namespaces that it adds.
  for (const namespace of namespaces.values()) {
    namespace.mounts = await namespaceMounts(namespace.route);
    notePins(namespace.route, namespace.mounts, namespace.pids);
  }
  return [...namespaces.values()];
}

/** The thread, as a path in /proc, by which a route enters its namespace; undefined if that has no process. */
export function routeProcPath(route: NsRoute): string | undefined {
  return /^\/proc\/(.*)\/ns\/mnt$/.exec(route.at(-1) ?? '/proc/self/ns/mnt')?.[1];
}

/** The mount table lists only what is below the root of its process. */
const printAllMounts = 'opendir P, "/proc/self" and chroot "." and chdir P and open M, "mountinfo" or die; print <M>';

/** The mounts of a namespace at this moment; none once it has ended. */
export async function namespaceMounts(route: NsRoute): Promise<readonly Mount[]> {
  if (route.length === 0) return readMounts();
  const thread = routeProcPath(route);
  const seen = (thread && tryCall(() => readLocalFile(`/proc/${thread}/mountinfo`))) || '';
  if (seen !== '' && procLink(`${thread}/root`) === '/') return parseMounts(seen);
  const { code, stdout } = await run(...nsenterCommand(route, ['perl', '-e', printAllMounts]));
  return parseMounts(code === 0 && stdout !== '' ? stdout : seen);
}

/**
 * The command that runs a program in a namespace, whose root is then the working directory: /a there is `./a`. The program keeps the host's
 * root, so nothing is run that a user or a container has put there. `--namespace` of mount and umount would need util-linux 2.33.
 */
export function nsenterCommand(route: NsRoute, words: readonly string[]): [string, string[]] {
  const [program = '', ...args] = [...route.flatMap((file) => ['nsenter', `--mount=${file}`, '--root=/']), ...words];
  return [program, args];
}

/** The command that runs a program in the mount namespace of one of our own processes, with the root that it has there. */
export function inNamespace(pid: number | undefined, program: string, args: readonly string[]): [string, string[]] {
  return pid === undefined ? [program, [...args]] : ['nsenter', ['--mount', `--target=${pid}`, program, ...args]];
}
