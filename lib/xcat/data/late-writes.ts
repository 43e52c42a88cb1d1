import { lastFenced, stateIfKnown } from '../../host/fencing/node-state';
import { pacemakerRuns } from '../../host/pacemaker';
import { failureText, run } from '../../host/programs/run';
import { programOnStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { recordsDirectory } from './layout';
import { storageLimitMs } from './manifest';
import { type OwnerRecord, recordPath, signPath } from './owner-record';
import { flushReportsOf, reportsHanging } from './pendingwrites';

// Taking the data over from an owner that has not released it, and may still have writes in its kernel (pendingwrites.ts). Only proof
// counts: that node was fenced, has rebooted, or has reported a flush. Without proof it is fenced.

const pauseMs = 500;
/** How long a node whose storage hangs is given to flush, ms: pending writes arrive at once when the storage answers. */
const hangingPatienceMs = 5000;
/** The same for a node that says nothing, ms: it may be flushing, or just joining the cluster. */
const silentPatienceMs = 20_000;
const fencingLimitMs = 60_000;
/** A sign of life this long after a fencing is from a later boot, s. Less may be a difference between the clocks. */
const clockSlackSeconds = 60;

/** Why the owner can no longer write; undefined where that is not known. @throws Failure `storage-*`. */
export async function proofOfRest(
  directory: string,
  owner: OwnerRecord,
  deadline: Deadline,
): Promise<string | undefined> {
  const [{ current, stored }, fencedAt] = await Promise.all([
    flushReportsOf(owner.node, directory, deadline),
    lastFenced(owner.node, deadline),
  ]);
  if (current && current.boot !== owner.boot) return 'it has rebooted';
  const hasFlushed = [current, stored].some((one) => one?.boot === owner.boot && one.upTo > (owner.since ?? 0));
  if (hasFlushed) return 'it has flushed its writes';
  // The history has whole seconds.
  const isFenced = fencedAt !== undefined && fencedAt + 1 > (await lastKnownAlive(directory, owner, deadline));
  return isFenced ? 'it has been fenced' : undefined;
}

/**
 * A time at which the owner ran, in seconds since 1970 by this node's clock: a fencing before it says nothing. A file server stamps files
 * by its own clock, so they are compared with a stamp made now. Infinite where that fails.
 */
async function lastKnownAlive(directory: string, { node }: OwnerRecord, deadline: Deadline): Promise<number> {
  const onFiles = (...words: string[]) => programOnStorage(directory, words, deadline, storageLimitMs);
  const paths = [recordsDirectory(directory), recordPath(directory), signPath(directory, node)];
  const touched = await onFiles('/usr/bin/touch', '--no-create', '--', recordsDirectory(directory));
  const now = Date.now() / 1000;
  const { stdout } = await onFiles('/usr/bin/stat', '--format=%.3Y', '--', ...paths);
  const [stamp, claimed, sign = 0] = stdout.split('\n').filter(Boolean).map(Number);
  if (touched.code !== 0 || stamp === undefined || claimed === undefined) return Number.POSITIVE_INFINITY;
  return now - stamp + Math.max(claimed, sign - clockSlackSeconds);
}

/** Waits a short time for proof, then has the owner fenced. Returns the proof. @throws Failure `owned` where fencing fails; `storage-*`. */
export async function awaitRest(directory: string, owner: OwnerRecord, deadline: Deadline, log: Log): Promise<string> {
  const { node } = owner;
  const whileHanging = deadline.within(hangingPatienceMs);
  const whileSilent = deadline.within(Math.min(silentPatienceMs, deadline.remaining() / 3));
  for (;;) {
    const proof = await proofOfRest(directory, owner, deadline);
    if (proof !== undefined) return proof;
    if (whileSilent.passed() || (whileHanging.passed() && (await reportsHanging(node, deadline)))) break;
    await deadline.sleep(pauseMs);
  }
  log.warning(`fencing ${node}: it has neither released ${directory} nor flushed its writes, which may still arrive`);
  const result = await run('stonith_admin', ['--reboot', node], { deadline, timeoutMs: fencingLimitMs });
  if (result.code === 0) return 'it has been fenced';
  log.warning(failureText(result));
  const advice = `switch it off, then stonith_admin --confirm ${node}`;
  throw new Failure('owned', `${node} may still write to the shared data, and cannot be fenced: ${advice}`);
}

/**
 * For an owner that has been silent for owner_timeout. A node whose storage hangs is silent too, so that is enough only where nobody can
 * fence it. `mayFence`: the cluster runs both that owner and this start. @throws Failure `owned`, `storage-*`.
 */
export async function requireRestAfterSilence(
  directory: string,
  owner: OwnerRecord,
  mayFence: boolean,
  deadline: Deadline,
  log: Log,
): Promise<void> {
  if (!pacemakerRuns()) return;
  const { node } = owner;
  const state = await stateIfKnown(deadline);
  if (mayFence && (!state || (state.fencingEnabled && state.nodes.some(({ name }) => name === node)))) {
    await awaitRest(directory, owner, deadline, log);
  } else if (await reportsHanging(node, deadline)) {
    throw new Failure('owned', `${node} may still write to the shared data: repair its storage, or reboot it`);
  }
}
