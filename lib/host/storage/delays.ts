import { type Deadline, raceTimeout } from '../../ocf/deadline';
import { attempt } from '../../ocf/failure';
import { runChild } from '../programs/child';
import { identify, killProcess, type ProcessIdentity, stillRuns } from '../programs/processes';
import { ResourceMemory } from '../run-state';
import { type Mount, readMounts } from './mounts';
import { leaseSeconds } from './nfs-statistics';

// An NFSv4 server delays access to a file while another client holds a delegation or a lock on it: if that client is dead, until its lease
// has expired. To the process that waits, this looks like storage that hangs. The difference is that the server still accepts other writes.

/** The start action that this process runs. */
export interface StartAction {
  readonly instance: string;
  readonly log: { info(text: string): void; warning(text: string): void };
}

/** A request on NFSv4 that is taking long. */
export interface SlowRequest {
  readonly mount: Mount;
  /** The files that it works on, for the log. */
  readonly subject: string;
  readonly exited: Promise<unknown>;
  /** When its own time limit ends. */
  readonly limit: Deadline;
  /** The deadline of the action. */
  readonly deadline: Deadline;
}

/** The client retries a delayed request every 15 s and a lock every 30 s, so either can outlast the lease, s. */
const retrySeconds = 45;
const pauseMs = 5000;
/** How long a busy server may take for a write, ms. */
const writeLimitMs = 15_000;
/** Reserved for the exit reason, ms. */
const reportingMs = 1000;

/**
 * Waits for a request until its limit or, during a start, for a whole lease if the server is responsive. Returns whether it is responsive.
 */
export async function awaitSlowRequest(request: SlowRequest, starter: StartAction | undefined): Promise<boolean> {
  const { mount, subject, exited, limit, deadline } = request;
  const endsWithin = async (ms: number) => (await raceTimeout(exited, ms, 'late')) !== 'late';
  const works = await acceptsWrites(mount, limit.remaining());
  if ((await endsWithin(limit.remaining())) || !works || !starter) return works;
  const lease = leaseSeconds(mount);
  const patience = deadline.reserving(reportingMs).within(1000 * (lease + retrySeconds));
  if (patience.passed()) return true;
  const cause = `it keeps the delegations and locks of a failed node until their lease of ${lease} s expires`;
  const withdraw = announce(starter, `waiting for the NFS server to release ${subject}: ${cause}`);
  try {
    while (!(await endsWithin(patience.limit(pauseMs)))) {
      if (patience.passed()) return true;
      if (patience.remaining() > writeLimitMs && !(await acceptsWrites(mount, writeLimitMs))) return false;
    }
    starter.log.info(`the NFS server has released ${subject}`);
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

interface Waiting {
  readonly process: ProcessIdentity | undefined;
  readonly text: string;
}

const memory = new ResourceMemory<Waiting>('nfs-wait', '', { text: 'string' });
/** What this process waits for: services start in parallel. */
const waits: string[] = [];

/** Logs a wait and records it for `status`. Returns a function that removes the record. A full /run does not fail the start. */
function announce({ instance, log }: StartAction, text: string): () => void {
  const note = () => {
    if (waits.length === 0) memory.forget(instance);
    else memory.remember(instance, { process: identify(process.pid), text: `${instance} is ${waits[0]}` });
  };
  log.warning(text);
  waits.push(text);
  attempt(note);
  return () => {
    waits.splice(waits.indexOf(text), 1);
    attempt(note);
  };
}

/** What the starts on this node are waiting for, a sentence for each resource. */
export function leaseWaits(): string[] {
  return memory.all().flatMap((wait) => (wait.process && stillRuns(wait.process) ? [wait.text] : []));
}
