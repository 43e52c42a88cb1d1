import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { ancestors, killProcess, processesUsing, programName } from '../programs/processes';
import { type CommandResult, failureText, run } from '../programs/run';
import {
  isSingleNodeFileSystem,
  type Mount,
  mountAt,
  mountOf,
  ownFileSystem,
  pathBehindLinks,
  readMounts,
} from './mounts';
import { inNamespace, mountsKeeping, type Namespace, otherNamespaces } from './namespaces';
import { rememberStuckChild } from './stuck-child';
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
  if (found.length > 0) await unmountCopies(found, home, deadline, say);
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
  return umount([mayUseDisk(tree, home) ? '--recursive' : '--lazy', mountPoint], deadline);
}

/** Whether a lazy unmount of these mounts could hide that the disk is still in use when the other node mounts it. */
function mayUseDisk(tree: readonly Mount[], home: Mount): boolean {
  const uses = ({ device, source, type }: Mount) =>
    device === home.device || imageOf(source) !== undefined || type === 'overlay';
  return isSingleNodeFileSystem(home) && tree.some(uses);
}

/** Unmounts the copies that other mount namespaces have of these mounts. Failures are only logged. */
export async function unmountCopies(
  originals: readonly Mount[],
  home: Mount,
  deadline: Deadline,
  say: Say,
): Promise<void> {
  const isCopy = (mount: Mount) =>
    originals.some(({ mountPoint, device }) => mountPoint === mount.mountPoint && device === mount.device);
  await unmountElsewhere((mounts) => mounts.filter(isCopy), home, deadline, say);
}

/**
 * Makes sure that no other mount namespace keeps the directory's file system mounted once this node has unmounted it. Does nothing for a
 * file system that two nodes may have mounted. @throws Failure `path-busy`.
 */
export async function freeDisk(directory: string, deadline: Deadline, say: Say): Promise<void> {
  const path = pathBehindLinks(readMounts(), directory);
  const home = mountOf(readMounts(), path);
  if (!home || !isSingleNodeFileSystem(home) || ownFileSystem(readMounts(), path)) return;
  const find = (mounts: readonly Mount[]) => mountsKeeping(path, home, readMounts(), mounts);
  const holders = () =>
    otherNamespaces().flatMap(({ pids, mounts }) => {
      const kept = outermost(find(mounts())).map(({ mountPoint }) => mountPoint);
      return kept.length === 0 ? [] : `${kept.join(', ')} for ${processNamesText(pids.slice(0, 1))}`;
    });
  if (holders().length === 0) return;
  await unmountElsewhere(find, home, deadline, say);
  // The namespace may be about to end, as that of a container which the cluster is stopping too.
  if (await waitUntil(() => holders().length === 0, deadline, 500)) return;
  const text = `${home.source} stays mounted in another mount namespace, so no other node may mount it`;
  throw new Failure('path-busy', `${text}: ${holders().join('; ')}`);
}

/** Unmounts what `find` selects from the mounts of each other namespace. */
async function unmountElsewhere(
  find: (mounts: readonly Mount[]) => Mount[],
  home: Mount,
  deadline: Deadline,
  say: Say,
): Promise<void> {
  for (const namespace of otherNamespaces()) {
    const tried = new Set<string>();
    const next = () => {
      const mounts = namespace.mounts();
      const reachable = (mount: Mount) => mountAt(mounts, mount.mountPoint) === mount && !isCovered(mounts, mount);
      return outermost(find(mounts).filter(reachable)).find(({ id }) => !tried.has(id));
    };
    for (let top = next(); top !== undefined && !deadline.passed(); top = next()) {
      tried.add(top.id);
      const result = await unmountCopy(namespace, top, home, deadline, say);
      if (result === undefined || result.code === 0) continue;
      say(
        `${top.mountPoint} stays mounted for ${processNamesText(namespace.pids.slice(0, 1))}: ${failureText(result)}`,
      );
      if (result.timedOut) return;
    }
  }
}

/** Returns undefined if the namespace has ended, or must not be entered. */
async function unmountCopy(
  { pids, mounts, entrance }: Namespace,
  { mountPoint }: Mount,
  home: Mount,
  deadline: Deadline,
  say: Say,
): Promise<CommandResult | undefined> {
  if (entrance() === undefined) return undefined;
  const tree = mounts().filter((mount) => isBelow(mount.mountPoint, [mountPoint]));
  const usesDisk = mayUseDisk(tree, home);
  if (usesDisk) await endProcessesUsing(mountPoint, deadline, say, pids);
  const pid = entrance();
  if (pid === undefined) return undefined;
  const isolated = await makePrivate(mountPoint, deadline, pid);
  return isolated.code === 0 ? umount([usesDisk ? '--recursive' : '--lazy', mountPoint], deadline, pid) : isolated;
}

/** Keeps an unmount of anything in this tree from spreading to the mounts that it was bound from. */
export function makePrivate(mountPoint: string, deadline: Deadline, namespace?: number): Promise<CommandResult> {
  const words = [...plainly, '--make-rprivate', mountPoint];
  return run(...inNamespace(namespace, 'mount', words), { deadline, timeoutMs: commandLimitMs });
}

function umount(words: readonly string[], deadline: Deadline, namespace?: number): Promise<CommandResult> {
  return run(...inNamespace(namespace, 'umount', [...plainly, ...words]), { deadline, timeoutMs: commandLimitMs });
}

/** The file behind a loop device; undefined for any other device. */
export function imageOf(device: string): string | undefined {
  const [, loop] = /^\/dev\/(loop\d+)$/.exec(device) ?? [];
  return loop === undefined ? undefined : readLocalFile(`/sys/block/${loop}/loop/backing_file`)?.trim();
}

/** Ends the processes that use a path with SIGTERM and then SIGKILL, as the Filesystem agent does. Our own ancestors are spared. */
export async function endProcessesUsing(
  path: string,
  deadline: Deadline,
  say: Say,
  among?: readonly number[],
): Promise<void> {
  const spared = ancestors();
  const users = () => processesUsing([path]).filter((pid) => !spared.includes(pid) && (among?.includes(pid) ?? true));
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
