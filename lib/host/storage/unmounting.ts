import { readlinkSync } from 'node:fs';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { attempt } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { allProcesses, ancestors, killProcess, processesUsing, programName } from '../programs/processes';
import { type CommandResult, failureText, run } from '../programs/run';
import { isSingleNodeFileSystem, type Mount, parseMounts, readMounts } from './mounts';
import { rememberStuckChild } from './storage';
import { isCovered, mountText, outermost } from './submounts';

// Unmounting what others have mounted in the shared data.
//
// After `mount --rbind /dev ROOT/dev`, ROOT/dev is a peer of /dev, and unmounting ROOT/dev/pts would unmount the host's /dev/pts too. So a
// tree of mounts is made private first. That also keeps the unmount from reaching the copies in the mount namespaces of services, where
// they would keep the shared file system mounted unseen: those are unmounted one by one.

/** Receives messages for the administrator. */
export type Say = (text: string) => void;

const commandLimitMs = 5000;
/** How long processes that use a path may take to end, ms: once after SIGTERM, once after SIGKILL. */
const endingMs = 3000;
/** Acts on the path as given, without looking at a file system that may hang, and without helper programs. */
const plainly = ['--no-canonicalize', '--internal-only', '--no-mtab'];

/**
 * Unmounts all that `find` returns, until it returns nothing or nothing more can be done. `home` is the shared file system. Failures are
 * only logged: the caller looks at what is left.
 */
export async function unmountAll(find: () => Mount[], home: Mount, deadline: Deadline, say: Say): Promise<void> {
  const found = find();
  const tried = new Set<string>();
  const next = () => outermost(find()).find(({ id }) => !tried.has(id));
  for (let top = next(); top !== undefined && !deadline.passed(); top = next()) {
    tried.add(top.id);
    say(`unmounting ${mountText(top)}: it is mounted in the shared data`);
    const result = await unmountTree(top, home, deadline, say);
    if (result.code !== 0) say(`${top.mountPoint} stays mounted: ${failureText(result)}`);
    if (result.survivor === undefined) continue;
    rememberStuckChild(top.mountPoint, result.survivor);
    return;
  }
  if (found.length > 0) await unmountCopies(found, deadline, say);
}

async function unmountTree(top: Mount, home: Mount, deadline: Deadline, say: Say): Promise<CommandResult> {
  const { mountPoint } = top;
  const tree = readMounts().filter((mount) => isBelow(mount.mountPoint, [mountPoint]));
  if (tree.length > 1) {
    const result = await makePrivate(mountPoint, deadline);
    if (result.code !== 0) return result;
  }
  if (!isSingleNodeFileSystem(home)) return umount(['--lazy', mountPoint], deadline);
  await endProcessesUsing(mountPoint, deadline, say);
  // A lazy unmount would hide that the disk is still in use when the other node mounts it.
  const mayUseDisk = ({ device, source, type }: Mount) =>
    device === home.device || imageOf(source) !== undefined || type === 'overlay';
  return umount([tree.some(mayUseDisk) ? '--recursive' : '--lazy', mountPoint], deadline);
}

/** Unmounts the copies that other mount namespaces have of these mounts. */
export async function unmountCopies(originals: readonly Mount[], deadline: Deadline, say: Say): Promise<void> {
  const isCopy = (mount: Mount) =>
    originals.some(({ mountPoint, device }) => mountPoint === mount.mountPoint && device === mount.device);
  for (const pid of otherNamespaces()) {
    const inside = [`--namespace=${pid}`];
    const copies = () => {
      const mounts = parseMounts(attempt(() => readLocalFile(`/proc/${pid}/mountinfo`)) ?? '');
      return mounts.filter((mount) => isCopy(mount) && !isCovered(mounts, mount));
    };
    const tried = new Set<string>();
    const next = () => outermost(copies()).find(({ id }) => !tried.has(id));
    for (let top = next(); top !== undefined && !deadline.passed(); top = next()) {
      tried.add(top.id);
      const isolated = await makePrivate(top.mountPoint, deadline, inside);
      const result = isolated.code === 0 ? await umount([...inside, '--lazy', top.mountPoint], deadline) : isolated;
      if (result.code !== 0)
        say(`${top.mountPoint} stays mounted for ${processNamesText([pid])}: ${failureText(result)}`);
      if (result.timedOut) return;
    }
  }
}

/** Returns one process for each other mount namespace that root has created. Namespaces inside a user namespace are ignored. */
function otherNamespaces(): number[] {
  const link = (pid: number, name: string) => attempt(() => readlinkSync(`/proc/${pid}/${name}`));
  const users = link(process.pid, 'ns/user');
  // A process in a chroot sees only a part of its namespace.
  const candidates = allProcesses().filter((pid) => link(pid, 'ns/user') === users && link(pid, 'root') === '/');
  const byNamespace = new Map(candidates.map((pid) => [link(pid, 'ns/mnt'), pid]));
  for (const namespace of [link(process.pid, 'ns/mnt'), undefined]) byNamespace.delete(namespace);
  return [...byNamespace.values()];
}

/** Keeps an unmount of anything in this tree from spreading to the mounts that it was bound from. */
export function makePrivate(
  mountPoint: string,
  deadline: Deadline,
  options: readonly string[] = [],
): Promise<CommandResult> {
  return run('mount', [...plainly, ...options, '--make-rprivate', mountPoint], { deadline, timeoutMs: commandLimitMs });
}

function umount(words: readonly string[], deadline: Deadline): Promise<CommandResult> {
  return run('umount', [...plainly, ...words], { deadline, timeoutMs: commandLimitMs });
}

/** The file behind a loop device; undefined for any other device. */
export function imageOf(device: string): string | undefined {
  const [, loop] = /^\/dev\/(loop\d+)$/.exec(device) ?? [];
  return loop === undefined ? undefined : readLocalFile(`/sys/block/${loop}/loop/backing_file`)?.trim();
}

/** Ends the processes that use a path with SIGTERM and then SIGKILL, as the Filesystem agent does. Our own ancestors are spared. */
export async function endProcessesUsing(path: string, deadline: Deadline, say: Say): Promise<void> {
  const spared = ancestors();
  const users = () => processesUsing([path]).filter((pid) => !spared.includes(pid));
  const found = users();
  if (found.length > 0) say(`ending processes that still use ${path}: ${processNamesText(found)}`);
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    for (const pid of users()) killProcess(pid, signal);
    if (await waitUntil(() => users().length === 0, deadline.within(endingMs))) return;
  }
}

export function processNamesText(pids: readonly number[]): string {
  return pids.map((pid) => `${programName(pid)} (${pid})`).join(', ');
}
