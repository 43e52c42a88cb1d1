import { type Deadline, raceTimeout, waitUntil } from '../../ocf/deadline';
import { announceWait } from '../action-waits';
import { runChild } from '../programs/child';
import { anyThreadIs, identityOf, isAlive, killProcess, type ProcessIdentity } from '../programs/processes';
import { hostLoadText, type RunningAction, runningStartOrStop } from '../stall';
import { type Mount, readMounts } from './mounts';
import { leaseSeconds } from './nfs-statistics';
import { clearChildStall, recordChildStall } from './stuck-child';

// Why a request to the storage is late, and how a start or a stop waits for it. No monitor of depth 0 loads this while all is well.

/** What holds a child up. `host`: it lacks a processor, or was stalled together with this process. */
export type DelayCause = 'lease' | 'storage' | 'host';

export interface SlowRequest {
  readonly directory: string;
  /** The files that it works on, for the log. */
  readonly subject: string;
  /** Set on NFSv4. */
  readonly mount: Mount | undefined;
  /** Its own time limit, and when that ends. */
  readonly ms: number;
  readonly limit: Deadline;
  /** The deadline of the caller. */
  readonly deadline: Deadline;
}

/** Waits for a late child as long as the running action should. Returns what holds it up, which means nothing if it has ended. */
export async function awaitSlowChild(request: SlowRequest, pid: number, exited: Promise<unknown>): Promise<DelayCause> {
  const { directory, mount, ms, deadline } = request;
  if (mount && (await awaitLease(request, mount, exited))) return 'lease';
  const child = identityOf(pid);
  recordChildStall(directory, pid, ms / 1000);
  if (child && !(await awaitChild(directory, child, deadline)) && (await staysAsleep(pid, exited))) return 'storage';
  clearChildStall(pid);
  // The exit of a child that /proc shows as ended may not have been reported yet.
  if (!identityOf(pid)) await raceTimeout(exited, pauseMs, undefined);
  return 'host';
}

/** Being late does not show that a child is blocked. It must also be seen asleep, several times in a row. */
async function staysAsleep(pid: number, exited: Promise<unknown>): Promise<boolean> {
  for (let looks = 0, asleep = 0; looks < 10; looks++) {
    if ((await raceTimeout(exited, 100, 'late')) !== 'late') return false;
    asleep = anyThreadIs(pid, 'R') ? 0 : asleep + 1;
    if (asleep === 3) return true;
  }
  return false;
}

/** Reserved for the rest of a start or stop that has waited in vain, ms. */
const finishingMs = 15_000;

function patienceOf(action: RunningAction, deadline: Deadline): Deadline {
  return deadline.within(action.deadline.reserving(finishingMs).remaining());
}

/** A start or a stop waits for a child until it has stood still for `stall_timeout`. Returns whether it has ended. */
export async function awaitChild(directory: string, child: ProcessIdentity, deadline: Deadline): Promise<boolean> {
  const action = runningStartOrStop();
  const isOver = () => !isAlive(child) || recordChildStall(directory, child.pid).isTooLong;
  if (action && !isOver()) {
    const withdraw = announce(action, `the storage under ${directory} (${hostLoadText()})`);
    await waitUntil(isOver, patienceOf(action, deadline)).finally(withdraw);
  }
  return !isAlive(child);
}

/** The client retries a delayed request every 15 s and a lock every 30 s, so either can outlast the lease, s. */
const retrySeconds = 45;
const pauseMs = 5000;
/** How long a busy server may take for a write, ms. */
const writeLimitMs = 15_000;

/**
 * An NFSv4 server delays access to a file while another client holds a delegation or a lock on it: if that client is dead, until its lease
 * has expired. Unlike storage that hangs, the server still accepts other writes. Returns whether it does. A start or a stop then waits for
 * a whole lease.
 */
async function awaitLease(
  { subject, limit, deadline }: SlowRequest,
  mount: Mount,
  exited: Promise<unknown>,
): Promise<boolean> {
  const action = runningStartOrStop();
  const endsWithin = async (ms: number) => (await raceTimeout(exited, ms, 'late')) !== 'late';
  const works = await acceptsWrites(mount, limit.remaining());
  if ((await endsWithin(limit.remaining())) || !works || !action) return works;
  const lease = leaseSeconds(mount);
  const patience = patienceOf(action, deadline).within(1000 * (lease + retrySeconds));
  if (patience.passed()) return true;
  const cause = `it keeps the delegations and locks of a failed node until their lease of ${lease} s expires`;
  const withdraw = announce(action, `the NFS server to release ${subject}: ${cause}`);
  try {
    while (!(await endsWithin(patience.limit(pauseMs)))) {
      if (patience.passed()) return true;
      if (patience.remaining() > writeLimitMs && !(await acceptsWrites(mount, writeLimitMs))) return false;
    }
    action.log.info(`the NFS server has released ${subject}`);
    return true;
  } finally {
    withdraw();
  }
}

/** Sets the access time of the file system's first mount point: that needs the server's disk, and no file that could be delegated. */
async function acceptsWrites(mount: Mount, limitMs: number): Promise<boolean> {
  const { mountPoint } = readMounts().find(({ device }) => device === mount.device) ?? mount;
  const answer = await runChild(['/usr/bin/touch', '-a', '--no-create', '--', mountPoint], undefined, limitMs);
  if (!('late' in answer)) return answer.code === 0;
  if (answer.late !== undefined) killProcess(answer.late);
  return false;
}

let announcedWaits = 0;

/** Announces a wait for the storage. Returns a function to call when it has ended. */
function announce(action: RunningAction, what: string): () => void {
  const withdraw = announceWait(action, what);
  announcedWaits++;
  return () => {
    announcedWaits--;
    withdraw();
  };
}

/** Whether the running start or stop is waiting out a pause of the storage, or an NFS lease. */
export function isAwaitingStorage(): boolean {
  return announcedWaits > 0;
}
