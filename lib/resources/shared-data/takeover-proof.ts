import { loadState, runRecords, storeState } from '../../host/run-state';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { ClusterState, NodeStatus } from '../../pacemaker/crm-mon';
import { lastFencingTime } from '../../pacemaker/fencing/history';
import { fenceIfStateIsLost } from '../../pacemaker/fencing/lost-node-state';
import { isFencingAllowed, tryClusterState } from '../../pacemaker/fencing/node-state';
import { requestFencing, withdrawFencingRequest } from '../../pacemaker/fencing/terminate';
import { pacemakerRuns } from '../../pacemaker/installation';
import { recordsDirectory } from '../../xcat/layout';
import { readFlushReports, reportsIoHang } from './flush-report';
import { heartbeatPath, type OwnerRecord, ownerRecordPath } from './owner';

// Taking the data over from an owner that has not released it, and may still have writes in its kernel (flush-report.ts). This needs proof
// that the node was fenced, has rebooted, or has reported a flush. Without proof, Pacemaker is asked to fence it.

const pauseMs = 500;
/** How long a node whose storage hangs is given to flush, ms: pending writes arrive at once when the storage answers. */
const hangingPatienceMs = 5000;
/** How long a node that reports nothing is given: it may be flushing, or just joining the cluster. */
const silentPatienceMs = 20_000;
/** Reserved for the last query and the exit reason, ms. */
const reportingMs = 5000;
/** A heartbeat this long after a fencing comes from a later boot. A smaller gap may be clock skew. */
const clockSlackSeconds = 60;

/** What all steps of taking a shared directory over have in common. */
export interface Takeover {
  readonly directory: string;
  readonly deadline: Deadline;
  readonly log: Log;
}

/** Why the owner can no longer write; undefined where that is not known. @throws Failure `storage-*`. */
export async function proofOwnerStopped(owner: OwnerRecord, takeover: Takeover): Promise<string | undefined> {
  const { directory, deadline } = takeover;
  const [{ current, stored }, fencedAt] = await Promise.all([
    readFlushReports(owner.node, directory, deadline),
    lastFencingTime(owner.node, deadline),
  ]);
  // The record may be a stale copy, which does not show a claim since the reboot.
  if (current && current.boot !== owner.boot && !(await reportsIoHang(owner.node, deadline))) return 'it has rebooted';
  const hasFlushed = [current, stored].some((one) => one?.boot === owner.boot && one.upTo > (owner.since ?? 0));
  if (hasFlushed) return 'it has flushed its writes';
  if (await wasFencedByStart(directory, owner, deadline)) return 'this node has fenced it';
  // The fencing history has a resolution of one second.
  const isFenced = fencedAt !== undefined && fencedAt + 1 > (await lastKnownAlive(directory, owner, deadline));
  return isFenced ? 'it has been fenced' : undefined;
}

/** Changes when the owner claims the data again, or writes a heartbeat. @throws Failure `storage-*`. */
async function tracesOf(directory: string, { node, boot, claim }: OwnerRecord, deadline: Deadline): Promise<string> {
  const heartbeat = await sharedStorage(directory, deadline).read(heartbeatPath(directory, node));
  return JSON.stringify([node, boot, claim, heartbeat]);
}

/** On a full /run, the fencing history remains as proof. @throws Failure `storage-*`. */
async function rememberFencing(directory: string, owner: OwnerRecord, deadline: Deadline): Promise<void> {
  const traces = await tracesOf(directory, owner, deadline);
  tryCall(() => storeState(runRecords.fencedOwner(directory), traces));
}

/**
 * A fencing that a start has requested after reading a claim came after that claim, so it needs no date. It proves nothing about a node
 * that has shown a sign of life since. @throws Failure `storage-*`.
 */
async function wasFencedByStart(directory: string, owner: OwnerRecord, deadline: Deadline): Promise<boolean> {
  const fenced = loadState(runRecords.fencedOwner(directory));
  if (fenced === undefined || fenced !== (await tracesOf(directory, owner, deadline))) return false;
  return !(await reportsIoHang(owner.node, deadline));
}

/**
 * The last time at which the owner is known to have run, in seconds since 1970 by this node's clock. An earlier fencing proves nothing. A
 * file server sets timestamps by its own clock, so they are compared with one made now. Returns infinity if that fails.
 */
async function lastKnownAlive(directory: string, { node }: OwnerRecord, deadline: Deadline): Promise<number> {
  const onFiles = (...words: string[]) => sharedStorage(directory, deadline).run(words);
  const paths = [recordsDirectory(directory), ownerRecordPath(directory), heartbeatPath(directory, node)];
  const touched = await onFiles('/usr/bin/touch', '--no-create', '--', recordsDirectory(directory));
  const now = Date.now() / 1000;
  const { stdout } = await onFiles('/usr/bin/stat', '--format=%.3Y', '--', ...paths);
  const [stamp, claimed, sign = 0] = stdout.split('\n').filter(Boolean).map(Number);
  if (touched.code !== 0 || stamp === undefined || claimed === undefined) return Number.POSITIVE_INFINITY;
  return now - stamp + Math.max(claimed, sign - clockSlackSeconds);
}

/** One start's wait for proof that the owner has stopped. */
interface OwnerWait extends Takeover {
  readonly owner: OwnerRecord;
  /** Until then, an owner that is offline or reports hanging storage is not fenced. */
  readonly whileHanging: Deadline;
  /** Until then, a member of the cluster that reports nothing is not fenced. */
  readonly whileSilent: Deadline;
  /** Until then, the fencer's answer is waited for. */
  readonly whileFencing: Deadline;
}

/**
 * Waits for proof, and returns it. If none comes, the owner is fenced in one of two ways:
 * - For a member of the cluster, the start requests fencing and fails, because Pacemaker schedules nothing while an action is pending.
 * - Pacemaker does not fence a node that it takes for offline, so the start asks the fencer itself, unless that node has left cleanly.
 *   Whether it has asked or not, it then waits for proof as long as it can.
 * @throws Failure `owned`, `storage-*`.
 */
export async function awaitOwnerStopped(owner: OwnerRecord, takeover: Takeover): Promise<string> {
  const { deadline } = takeover;
  const wait: OwnerWait = {
    ...takeover,
    owner,
    whileHanging: deadline.within(hangingPatienceMs),
    whileSilent: deadline.within(Math.min(silentPatienceMs, deadline.remaining() / 3)),
    whileFencing: deadline.within(deadline.remaining() - 2 * reportingMs),
  };
  let wasAway = false;
  let fencerAnswer: FencerAnswer | undefined;
  do {
    const proof = await proofOwnerStopped(owner, takeover);
    if (proof !== undefined) {
      await withdrawFencingRequest();
      return proof;
    }

    const state = await tryClusterState(deadline);
    const peer = state?.nodes.find(({ name }) => name === owner.node);
    // Pacemaker will fence it, or run the probe that reports its reboot.
    if (peer?.unclean || (wasAway && peer?.isMember)) throw refusal(owner, '; it has just joined or left the cluster');

    if (!peer?.isMember) {
      wasAway = true;
      fencerAnswer ??= await fenceOfflineOwner(state, wait);
    } else if (await hasHadTimeToFlush(wait)) {
      const isRequested = await requestFencingOfMember(peer, state, wait);
      if (!isRequested) break;
      throw refusal(owner, '; Pacemaker has been asked to fence it before the next start');
    }
    await deadline.sleep(pauseMs);
  } while (deadline.remaining() > reportingMs);

  throw refusalWithoutProof(owner, fencerAnswer);
}

type FencerAnswer = 'fenced' | 'failed';

/** A fencing that has succeeded is no proof if the owner has shown a sign of life since, or if no time was left to check that. */
function refusalWithoutProof(owner: OwnerRecord, fencerAnswer: FencerAnswer | undefined): Failure {
  if (fencerAnswer === 'fenced')
    return refusal(owner, ', although it was fenced: check that it is off or has rebooted');
  if (fencerAnswer === 'failed')
    return refusal(owner, `, and fencing it has not succeeded: see stonith_admin --history ${owner.node} --verbose`);
  return refusal(owner, `: repair its storage, or fence it with stonith_admin --reboot ${owner.node}`);
}

/** Fences an owner that is not a member, if that is due and allowed. Undefined if the fencer was not asked. @throws Failure `storage-*`. */
async function fenceOfflineOwner(state: ClusterState | undefined, wait: OwnerWait): Promise<FencerAnswer | undefined> {
  const { owner, directory, deadline, log, whileHanging, whileFencing } = wait;
  if (!whileHanging.passed()) return undefined;
  if (!state || !isFencingAllowed(state, owner.node)) return undefined;

  const announce = () =>
    log.warning(`fencing ${owner.node}: it has neither released ${directory} nor left the cluster cleanly`);
  const answer = await fenceIfStateIsLost(owner.node, whileFencing, announce);
  // This start may still fail, as on read-only storage. The next one must not reboot a node that is booting.
  if (answer === 'fenced') await rememberFencing(directory, owner, deadline);
  return answer;
}

async function hasHadTimeToFlush({ owner, deadline, whileHanging, whileSilent }: OwnerWait): Promise<boolean> {
  if (whileSilent.passed()) return true;
  return whileHanging.passed() && (await reportsIoHang(owner.node, deadline));
}

/** Returns whether Pacemaker has been asked to fence the node. In maintenance mode it is not. */
async function requestFencingOfMember(
  peer: NodeStatus,
  state: ClusterState | undefined,
  { directory, deadline, log }: Takeover,
): Promise<boolean> {
  if (state?.maintenanceMode) return false;
  if (!(await requestFencing(peer.id, deadline))) return false;
  log.warning(`requested fencing of ${peer.name}: it has neither released ${directory} nor flushed its writes`);
  return true;
}

/** `ending` continues the sentence, and so begins with its punctuation. */
function refusal({ node }: OwnerRecord, ending: string): Failure {
  // The message begins with the node, so that status can tell for which failure it was fenced.
  return new Failure('owned', `${node} may still write to the shared data${ending}`);
}

/**
 * Requires proof that an owner has stopped, after it has been silent for owner_timeout. A node whose storage hangs is silent too, so
 * silence is enough only if it cannot be fenced. `mayFence`: the cluster runs both that owner and this start. @throws Failure `owned`,
 * `storage-*`.
 */
export async function requireOwnerStopped(owner: OwnerRecord, mayFence: boolean, takeover: Takeover): Promise<void> {
  if (!pacemakerRuns()) return;
  const { node } = owner;
  const state = await tryClusterState(takeover.deadline);
  if (mayFence && (!state || (state.fencingEnabled && state.nodes.some(({ name }) => name === node)))) {
    await awaitOwnerStopped(owner, takeover);
  } else if (await reportsIoHang(node, takeover.deadline)) {
    throw refusal(owner, ': repair its storage, or reboot it');
  }
}
