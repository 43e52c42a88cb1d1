import { uptimeSeconds } from '../../host/clock';
import { runningStartOrStop } from '../../host/stall';
import { recallDelegations } from '../../host/storage/delegations';
import { isStartingOnNfs4, type SharedStorage, sharedStorage, storageTimeoutMs } from '../../host/storage/storage';
import { hasStorageStalled } from '../../host/storage/stuck-child';
import { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { queryNodeGuarantee, tryClusterState } from '../../pacemaker/fencing/node-state';
import { type DatabaseEngine, recordsDirectory } from '../../xcat/layout';
import { ageAtClaim, refuseOlderCopy, type ServedData } from './generation';
import { heartbeatPath, nextHeartbeat, type OwnerId, type OwnerRecord, ownerRecordPath, readOwner } from './owner';
import { type DiskSpace, measureSpace, releaseReserve } from './reserve';
import { awaitOwnerStopped, proofOwnerStopped, requireOwnerStopped, type Takeover } from './takeover-proof';

// How a node becomes the owner of a shared directory. What the owner does afterwards is in owner.ts.

interface Claim extends Takeover {
  readonly me: OwnerId;
  readonly ownerTimeoutMs: number;
  readonly database: DatabaseEngine;
  /** Given if the claim is to serve the data. Any other claim leaves the generation as it is. */
  readonly served: ServedData | undefined;
}

/**
 * Makes this node the owner, as soon as it is certain that no other one is. On a full disk it frees room for a start with that database.
 * Returns the disk space, if it has measured that and not changed it.
 * @throws Failure `owned` naming the other owner; `older-data`, `storage-*`.
 */
export async function takeOwnership(
  directory: string,
  me: OwnerId,
  ownerTimeoutMs: number,
  deadline: Deadline,
  log: Log,
  database: DatabaseEngine = 'sqlite',
  served?: ServedData,
): Promise<DiskSpace | undefined> {
  // If the storage pauses after the decision, the claim waits and then decides again. A disk that is only slow gets more time.
  for (let writeMs = storageTimeoutMs; ; writeMs *= 2) {
    try {
      return await tryClaim({ directory, me, ownerTimeoutMs, database, served, deadline, log }, writeMs);
    } catch (error) {
      const isLate = error instanceof Failure && ['storage-hung', 'storage-delayed', 'timeout'].includes(error.id);
      if (!isLate || !runningStartOrStop() || hasStorageStalled() || deadline.remaining() < 4 * writeMs) throw error;
    }
  }
}

async function tryClaim(claim: Claim, writeMs: number): Promise<DiskSpace | undefined> {
  const { directory, me, database, served, deadline, log } = claim;
  if (isStartingOnNfs4(directory)) await recallOwnerFiles(claim);
  const recordedOwner = await readOwner(directory, deadline);
  // An older copy may name an owner that has stopped long since, and nobody is to be fenced for that.
  if (served) refuseOlderCopy(recordedOwner, served.generation);
  const former =
    recordedOwner && !isFree(recordedOwner, me) ? await awaitFormerOwner(recordedOwner, claim) : recordedOwner;
  // From here on nothing may wait for a pause or a lease to end: the decision to take over would be out of date by then.
  const soon = () => sharedStorage(directory, deadline.within(writeMs));
  const makeRoom = (isFull: boolean) => releaseReserve(directory, database, deadline.within(3 * writeMs), log, isFull);
  let space = await makeRoom(false);
  // The file system's figures may not show that it is full, as under a quota.
  const write = async (path: string, text: string, lastResort?: () => Promise<void>) => {
    const attempt = () => soon().write(path, text);
    await attempt().catch(async (error: unknown) => {
      if (!(error instanceof Failure && error.id === 'storage-full')) throw error;
      space = undefined;
      await makeRoom(true);
      await lastResort?.();
      await attempt();
    });
  };
  // Write the new heartbeat before the owner record.
  await write(heartbeatPath(directory, me.node), nextHeartbeat(), () => reuseHeartbeatFile(soon(), me));
  if (former && former.node !== me.node) {
    await soon().remove(heartbeatPath(directory, former.node));
  }
  const age = ageAtClaim(former, served);
  const record: OwnerRecord = { ...me, claim: crypto.randomUUID(), since: uptimeSeconds(), state: 'held', ...age };
  await write(ownerRecordPath(directory), JSON.stringify(record));
  const written = await readOwner(directory, deadline);
  if (written?.claim !== record.claim) {
    const who = written?.node ?? 'another node';
    throw new Failure('owned', `${who} became the owner of ${directory} at the same time`);
  }
  return space;
}

/**
 * Waits out delegations before anything is decided. A node gets them on NFS 4.0, with an earlier release, or from a command such as cat.
 * One on the heartbeat would also make a live owner look silent.
 */
async function recallOwnerFiles({ directory, me, deadline }: Claim): Promise<void> {
  const { node } = (await readOwner(directory, deadline)) ?? me;
  await recallDelegations([ownerRecordPath(directory), heartbeatPath(directory, node)], deadline);
  // A write delegation delays even a stat of the file.
  await measureSpace(directory, deadline);
}

/** Waits until an owner that has not released the data can no longer write to it. Returns the record that was seen last. */
async function awaitFormerOwner(owner: OwnerRecord, claim: Claim): Promise<OwnerRecord | undefined> {
  const { directory, me, ownerTimeoutMs, deadline, log } = claim;
  const areBothResources = (other: OwnerRecord) => other.byCluster === true && me.byCluster === true;
  if (await queryNodeGuarantee(owner.node, areBothResources(owner) ? 'clear' : 'dead', deadline)) {
    // A set-up never requests fencing.
    const proof = await (me.byCluster ? awaitOwnerStopped(owner, claim) : proofOwnerStopped(owner, claim));
    if (proof !== undefined) {
      log.info(`taking ${directory} over from ${owner.node}: the cluster reports that it has stopped, and ${proof}`);
      return owner;
    }
  }
  const last = await waitForSilence(owner, claim);
  if (!last || isFree(last, me)) return last;
  await requireOwnerStopped(last, areBothResources(last), claim);
  log.warning(
    `taking ${directory} over from ${last.node}: its heartbeat has not changed for ${ownerTimeoutMs / 1000} s`,
  );
  return last;
}

/** Renames a former owner's heartbeat file to this node's, for a disk too full to create one. */
async function reuseHeartbeatFile(storage: SharedStorage, me: OwnerId): Promise<void> {
  const { directory } = storage;
  const own = heartbeatPath(directory, me.node);
  const others = ['-maxdepth', '1', '-name', 'owner.alive.*', '!', '-path', own];
  const words = ['/usr/bin/find', recordsDirectory(directory), ...others, '-exec', 'mv', '--', '{}', own, ';'];
  await storage.run(words);
}

function isFree(record: OwnerRecord, me: OwnerId): boolean {
  return record.state === 'released' || record.node === me.node;
}

/**
 * Waits until another owner's heartbeat has not changed for the whole timeout, by this node's clock. An owner that may be about to release
 * the data is watched while there is time. Returns the last owner record seen.
 */
async function waitForSilence(first: OwnerRecord, claim: Claim): Promise<OwnerRecord | undefined> {
  const { directory, me, ownerTimeoutMs, deadline, log } = claim;
  const readSequence = ({ node }: OwnerRecord) =>
    sharedStorage(directory, deadline).read(heartbeatPath(directory, node));
  const refuse = ({ node }: OwnerRecord, why: string) => {
    const advice = 'stop the management node or the set-up there first';
    return new Failure('owned', `${directory} is owned by node ${node}, ${why}; ${advice}`);
  };
  const seconds = ownerTimeoutMs / 1000;
  if (ownerTimeoutMs > deadline.remaining()) {
    throw refuse(first, `and the start timeout is shorter than the owner_timeout of ${seconds} s`);
  }
  log.info(
    `${directory} is owned by ${first.node}, which may still be running: watching its heartbeat for ${seconds} s`,
  );
  const pauseMs = Math.min(1000, ownerTimeoutMs / 5);
  let owner = first;
  let sequence = await readSequence(first);
  let silence = Deadline.in(ownerTimeoutMs);
  while (!silence.passed()) {
    // Leave enough time to report the failure.
    if (deadline.remaining() < Math.min(3 * pauseMs, silence.remaining())) throw refuse(owner, 'which is alive');
    await silence.sleep(pauseMs);
    const inTime = Deadline.in(storageTimeoutMs);
    const now = await readOwner(directory, deadline);
    if (!now || isFree(now, me)) return now;
    const next = await readSequence(now);
    // While the storage pauses, a live owner cannot write either.
    if (inTime.passed()) silence = Deadline.in(ownerTimeoutMs);
    if (now.claim === owner.claim && next === sequence) continue;
    if (!(await mayRelease(now, claim))) throw refuse(now, 'which is alive');
    if (owner === first) log.info(`${now.node} is alive, and may be about to release ${directory}: still waiting`);
    owner = now;
    sequence = next;
    silence = Deadline.in(ownerTimeoutMs);
  }
  return owner;
}

/**
 * Without fencing, a start by the cluster can precede the stop on a node that is cut off. Once that node is a member again, Pacemaker stops
 * nothing there before this start has ended, and both nodes have the address meanwhile.
 */
async function mayRelease({ node }: OwnerRecord, { me, deadline }: Claim): Promise<boolean> {
  if (!me.byCluster) return false;
  const state = await tryClusterState(deadline.within(deadline.remaining() / 2));
  return !state?.nodes.some(({ name, isMember }) => name === node && isMember);
}
