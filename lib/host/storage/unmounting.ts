import { Deadline, waitUntil } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { processesUsing } from '../programs/process-search';
import {
  allProcesses,
  ancestors,
  anyThreadIs,
  cpuAndIo,
  isInBackground,
  isInteractiveShell,
  isSuspended,
  programName,
} from '../programs/processes';
import { type CommandResult, failureText, run } from '../programs/run';
import { signalProcesses } from '../programs/signals';
import { stallTimeoutMs } from '../stall';
import { diskHolders, isInOurNamespace, type OverlaySearch } from './disk-holders';
import { isSingleNodeFileSystem, type Mount, mountAt, readMounts } from './mounts';
import { type NsRoute, namespaceMounts, nonHostNamespaces, nsenterCommand } from './namespaces';
import { sharedStorage } from './storage';
import { hasStorageStalled, rememberStuckChild } from './stuck-child';
import { childrenOf, isMountVisible, mountText, mountTree, outermostMounts } from './submounts';

// Unmounting what others have mounted in the shared data, and what other mount namespaces have of it.
//
// After `mount --rbind /dev ROOT/dev`, ROOT/dev is a peer of /dev, and unmounting ROOT/dev/pts would unmount the host's /dev/pts too. So a
// tree of mounts is made private first. That also keeps the unmount from reaching the copies in the mount namespaces of services, where
// they would keep the shared file system mounted unseen: those are unmounted one by one.

/** Receives messages for the administrator. */
export type LogFunction = (text: string) => void;

/** What all unmounts of a stop have in common. `home` is the shared file system. */
export type Job = { readonly home: Mount; readonly deadline: Deadline; readonly say: LogFunction };

/** How long a step may take once the storage is known to hang, ms. */
export const hungLimitMs = 5000;
/** How long a process may take to end after SIGTERM, apart from the time for which it waits for the storage, ms. */
const endingMs = 3000;
/** How long a process or the storage has to stand still to count as waiting, and not as busy, ms. */
const blockedMs = 1000;
/** How long an ended process has to stay away, ms. It lies between the usual delays of supervisors, 5 s and 10 s. */
export const respawnWaitMs = 7000;
/** Acts on the path as given, without looking at a file system that may hang, and without helper programs. */
export const plainly = ['--no-canonicalize', '--internal-only', '--no-mtab'];

let hasWaitedInVain = false;
/** Until when a supervisor is expected to restart a process that this action has ended, and that may have mounted the disk. */
let restarts = Deadline.in(0);

/** Whether a supervisor may yet restart such a process, and mount the disk for it again. */
export function mayRespawn(): boolean {
  return !restarts.passed();
}

/** The limit of a step that may be blocked on the storage. It outlasts a pause, and leaves time for the steps after it. */
function patience(deadline: Deadline): Deadline {
  const stepLimitMs = hasWaitedInVain || hasStorageStalled() ? hungLimitMs : Math.max(hungLimitMs, stallTimeoutMs());
  return deadline.within(
    Math.min(stepLimitMs, Math.max(deadline.remaining() / 2, deadline.remaining() - 3 * hungLimitMs)),
  );
}

/** Waits for something that the storage may hold up. */
export async function waitOnStorage(isOver: () => boolean | Promise<boolean>, deadline: Deadline): Promise<void> {
  if (!(await waitUntil(isOver, patience(deadline)))) hasWaitedInVain = true;
}

/** Runs mount or umount, in the namespace at the end of `route`. */
export async function runMountCommand(
  words: readonly string[],
  deadline: Deadline,
  route: NsRoute = [],
): Promise<CommandResult> {
  const result = await run(...nsenterCommand(route, words), {
    deadline: patience(deadline),
    timeoutMs: deadline.remaining(),
  });
  hasWaitedInVain ||= result.timedOut;
  return result;
}

/** Unmounts these mounts, and their copies. Failures are only logged: the caller looks at what is left. */
export async function unmountAll(mounts: readonly Mount[], job: Job): Promise<void> {
  const { home, say } = job;
  for (const top of outermostMounts(mounts)) {
    say(`unmounting ${mountText(top)}: it is mounted in the shared data`);
    if (isSingleNodeFileSystem(home)) await endProcessesUsing(top.mountPoint, job);
  }
  if (await unmountIn([], readMounts(), mounts, job)) await unmountInNamespaces(mounts, job);
}

/** Unmounts these mounts of a namespace with all that is mounted in them. Returns false if an unmount hangs. */
export async function unmountIn(
  route: NsRoute,
  before: readonly Mount[],
  tops: readonly Mount[],
  job: Job,
): Promise<boolean> {
  const left = new Set(tops.flatMap((top) => mountTree(before, top)).map(({ id }) => id));
  while (left.size > 0 && !job.deadline.passed()) {
    const mounts = await namespaceMounts(route);
    const [top] = outermostMounts(mounts.filter((mount) => left.has(mount.id) && isMountVisible(mounts, mount)));
    if (!top) break;
    for (const { id } of mountTree(mounts, top)) left.delete(id);
    if (!(await unmountTree(route, mounts, top, job))) return false;
  }
  return true;
}

/** Unmounts `top` with all that is mounted in it. A failure is only logged. Returns false if a command hangs. */
async function unmountTree(route: NsRoute, mounts: readonly Mount[], top: Mount, job: Job): Promise<boolean> {
  const { home, deadline, say } = job;
  const path = `.${top.mountPoint}`;
  const tree = mountTree(mounts, top);
  const usesDisk = mayUseDisk(tree, home);

  if (tree.length > 1) {
    const isolation = await makePrivate(path, deadline, route);
    if (isolation.code !== 0) {
      recordFailedUnmount(top, isolation, say);
      return !isolation.timedOut;
    }
  }

  // The submounts go one by one: --recursive would need the mount table, which a program with the host's root cannot see.
  if (usesDisk && !(await unmountIn(route, mounts, childrenOf(mounts, top), job))) return false;

  const result = await runMountCommand(['umount', ...plainly, ...(usesDisk ? [] : ['--lazy']), path], deadline, route);
  if (result.code !== 0) recordFailedUnmount(top, result, say);
  return !result.timedOut;
}

function recordFailedUnmount({ mountPoint }: Mount, result: CommandResult, say: LogFunction): void {
  say(`${mountPoint} stays mounted: ${failureText(result)}`);
  if (result.survivor !== undefined) rememberStuckChild(mountPoint, result.survivor);
}

/** Whether a lazy unmount of these mounts could hide that the disk is still in use when the other node mounts it. */
function mayUseDisk(tree: readonly Mount[], home: Mount): boolean {
  const uses = ({ device, source, type }: Mount) =>
    device === home.device || loopBackingFile(source) !== undefined || type === 'overlay';
  return isSingleNodeFileSystem(home) && tree.some(uses);
}

/** Unmounts the copies of these mounts in the namespaces that have the host's root, unlike containers. Failures are only logged. */
export async function unmountInNamespaces(originals: readonly Mount[], job: Job): Promise<void> {
  const isCopy = (mount: Mount) =>
    originals.some(({ mountPoint, device }) => mountPoint === mount.mountPoint && device === mount.device);
  for (const { route, mounts } of await nonHostNamespaces()) {
    if (mountAt(mounts, '/')?.device === mountAt(readMounts(), '/')?.device)
      await unmountIn(route, mounts, mounts.filter(isCopy), job);
  }
}

/** Keeps an unmount of anything in this tree from spreading to the mounts that it was bound from. */
export function makePrivate(mountPoint: string, deadline: Deadline, route?: NsRoute): Promise<CommandResult> {
  return runMountCommand(['mount', ...plainly, '--make-rprivate', mountPoint], deadline, route);
}

/** The file behind a loop device; undefined for any other device. */
export function loopBackingFile(device: string): string | undefined {
  const [, loop] = /^\/dev\/(loop\d+)$/.exec(device) ?? [];
  return loop === undefined ? undefined : readLocalFile(`/sys/block/${loop}/loop/backing_file`)?.trim();
}

export function endProcessesUsing(path: string, { home, deadline }: Omit<Job, 'say'>): Promise<void> {
  // The bind mount of an attached path shows only a part of the disk.
  const wholeDisk = { ...home, root: '/' };
  return endProcesses(() => processesUsing([path]), `it still uses ${path}`, { home: wholeDisk, deadline });
}

/** Ends processes with SIGTERM and then SIGKILL. Spares init, our ancestors and the cluster's daemons. */
export async function endProcesses(
  find: () => number[],
  reason: string,
  { home, deadline }: Omit<Job, 'say'>,
  search: OverlaySearch = { paths: [], overlays: new Set() },
): Promise<void> {
  const spared = [1, ...ancestors()];
  const isOfCluster = (pid: number) =>
    /^(pacemaker|corosync|sbd$)/.test(programName(pid)) && isInOurNamespace('user', pid);
  const left = () => [...new Set(find())].filter((pid) => !spared.includes(pid) && !isOfCluster(pid));
  const found = left();
  if (found.length === 0) return;
  const mayMountAgain = await mayHaveMounted(found, home, search);
  askToEnd(left(), reason);
  const isBlocked = blockedProcessWatch();
  let grace = deadline.within(endingMs);
  const isGraceOver = async () => {
    const pids = left();
    if (pids.some(isBlocked) && (await hasPaused(home, deadline))) grace = deadline.within(endingMs);
    return pids.length === 0 || grace.passed();
  };
  await waitOnStorage(isGraceOver, deadline);
  const areKilled = () => {
    const pids = left();
    signalProcesses(pids, 'SIGKILL', reason);
    return pids.length === 0;
  };
  await waitOnStorage(areKilled, deadline);
  if (mayMountAgain) restarts = Deadline.in(respawnWaitMs);
}

/** Whether one of these processes may have made a mount that outlasts the host's unmount. An overlay of the host may be anybody's. */
async function mayHaveMounted(processes: readonly number[], disk: Mount, search: OverlaySearch): Promise<boolean> {
  const holders = isSingleNodeFileSystem(disk) ? await diskHolders(disk, search) : [];
  return holders.some(({ pids }) => pids.length === 0 || pids.some((pid) => processes.includes(pid)));
}

/**
 * An interactive shell ignores SIGTERM, but exits in order on SIGHUP. It passes that on to its jobs, so it gets none if one of them is to
 * keep running. A suspended process handles neither signal until it continues.
 */
function askToEnd(pids: readonly number[], reason: string): void {
  const otherJobs = allProcesses().filter((pid) => !pids.includes(pid) && isInBackground(pid));
  const withOtherJobs = otherJobs.flatMap((pid) => ancestors(pid));
  const shells = pids.filter((pid) => isInteractiveShell(pid) && !withOtherJobs.includes(pid));
  signalProcesses(pids, 'SIGTERM', reason);
  signalProcesses(shells, 'SIGHUP', reason);
  signalProcesses(pids.filter(isSuspended), 'SIGCONT', reason);
}

/** Returns a function to call repeatedly, which tells whether a process waits for I/O and has made no progress for `blockedMs`. */
function blockedProcessWatch(): (pid: number) => boolean {
  const lastProgress = new Map<number, { readonly work: number; readonly quiet: Deadline }>();
  return (pid) => {
    const work = cpuAndIo(pid);
    const last = lastProgress.get(pid);
    if (last?.work === work) return last.quiet.passed() && anyThreadIs(pid, 'D');
    lastProgress.set(pid, { work, quiet: Deadline.in(blockedMs) });
    return false;
  };
}

/** Writes to the storage, and waits for that. Returns whether it was late: a blocked process may wait for other storage. */
async function hasPaused({ mountPoint }: Mount, deadline: Deadline): Promise<boolean> {
  // After the host's unmount, a pause cannot be ruled out.
  if (mountPoint === '') return true;
  const storage = sharedStorage(mountPoint, patience(deadline));
  const promptly = Deadline.in(blockedMs);
  // A frozen file system blocks the first request, and a paused device the second.
  const write = storage.run(['touch', '-a', '--no-create', mountPoint]).then(() => storage.run(['sync', mountPoint]));
  return !(await succeeds(write)) || promptly.passed();
}

export function processNamesText(pids: readonly number[]): string {
  return pids.map((pid) => `${programName(pid)} (${pid})`).join(', ');
}
