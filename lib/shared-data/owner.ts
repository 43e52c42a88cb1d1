import { uptimeSeconds } from '../host/clock';
import { jsonValue } from '../host/files/json';
import { staticHostname } from '../host/names/static-hostname';
import { bootId } from '../host/run-state';
import { isNetworkMount, mountOf, readMounts } from '../host/storage/mounts';
import { type SharedStorage, sharedStorage, storageLimitMs, waitsForLeasesOn } from '../host/storage/storage';
import { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { type DatabaseEngine, recordsDirectory } from '../xcat/layout';
import { heartbeatPath, type OwnerRecord, ownerRecordPath } from './owner-record';

export type { OwnerRecord };

export type Claimant = Pick<OwnerRecord, 'node' | 'boot' | 'byCluster' | 'bySetup'>;

export function claimant(node: string): Claimant {
  return { node, boot: bootId() };
}

/**
 * The identity under which an action claims the data: the cluster's node name or, when run by hand, the static host name. The kernel's host
 * name may already be the virtual one.
 */
export function claimantFor(node: string | undefined): Claimant {
  if (node !== undefined) return { ...claimant(node), byCluster: true };
  return claimant(staticHostname() ?? 'localhost');
}

/** Whether this node owns the data now. @throws Failure `storage-*`. */
export async function owns(directory: string, me: Claimant, deadline: Deadline): Promise<boolean> {
  return isHeldBy(await readOwner(directory, deadline), me);
}

/** The current record, or undefined when there is none (or none that can be read as one). @throws Failure `storage-*`. */
export async function readOwner(directory: string, deadline: Deadline): Promise<OwnerRecord | undefined> {
  const text = await sharedStorage(directory, deadline).read(ownerRecordPath(directory));
  const record = jsonValue(text) as OwnerRecord | undefined;
  return typeof record?.node === 'string' ? record : undefined; // writes are atomic, so a malformed record names no owner
}

/**
 * Makes this node the owner, as soon as it is certain that no other one is. On a full disk it frees room for a start with that database.
 * @throws Failure `owned` naming the other owner; `storage-*`.
 */
export async function takeOwnership(
  directory: string,
  me: Claimant,
  ownerTimeoutMs: number,
  deadline: Deadline,
  log: Log,
  database: DatabaseEngine = 'sqlite',
): Promise<void> {
  if (waitsForLeasesOn(directory)) await recallOwnerFiles(directory, me, deadline);
  const found = await readOwner(directory, deadline);
  const former =
    found && !isFree(found, me) ? await awaitFormerOwner(directory, found, me, ownerTimeoutMs, deadline, log) : found;
  // Loaded here, and not by every monitor.
  const { drawOnReserve } = await import('./reserve.js');
  await drawOnReserve(directory, database, deadline, log);
  // Writes must not wait for a lease to expire: the decision to take over would be out of date by then.
  const soon = () => sharedStorage(directory, deadline.within(storageLimitMs));
  // The file system's figures may not show that it is full, as under a quota.
  const write = async (path: string, text: string, lastResort?: () => Promise<void>) => {
    const attempt = () => soon().write(path, text);
    await attempt().catch(async (error: unknown) => {
      if (!(error instanceof Failure && error.id === 'storage-full')) throw error;
      await drawOnReserve(directory, database, deadline, log, true);
      await lastResort?.();
      await attempt();
    });
  };
  // Write the new heartbeat before the owner record.
  await write(heartbeatPath(directory, me.node), nextHeartbeat(), () => reuseHeartbeatFile(soon(), me));
  if (former && former.node !== me.node) {
    await soon().remove(heartbeatPath(directory, former.node));
  }
  const record: OwnerRecord = { ...me, claim: crypto.randomUUID(), since: uptimeSeconds(), state: 'held' };
  await write(ownerRecordPath(directory), JSON.stringify(record));
  const written = await readOwner(directory, deadline);
  if (written?.claim !== record.claim) {
    const who = written?.node ?? 'another node';
    throw new Failure('owned', `${who} became the owner of ${directory} at the same time`);
  }
}

/**
 * Waits out delegations before anything is decided. A node gets them on NFS 4.0, with an earlier release, or from a command such as cat.
 * One on the heartbeat would also make a live owner look silent.
 */
async function recallOwnerFiles(directory: string, me: Claimant, deadline: Deadline): Promise<void> {
  const { recallDelegations } = await import('../host/storage/delegations.js');
  const { measureSpace: measureRoom } = await import('./reserve.js');
  const { node } = (await readOwner(directory, deadline)) ?? me;
  await recallDelegations([ownerRecordPath(directory), heartbeatPath(directory, node)], deadline);
  // A write delegation delays even a stat of the file.
  await measureRoom(directory, deadline);
}

/** Waits until an owner that has not released the data can no longer write to it. Returns the record that was seen last. */
async function awaitFormerOwner(
  directory: string,
  owner: OwnerRecord,
  me: Claimant,
  ownerTimeoutMs: number,
  deadline: Deadline,
  log: Log,
): Promise<OwnerRecord | undefined> {
  const {
    awaitOwnerStopped: awaitRest,
    proofOwnerStopped: proofOfRest,
    requireSilentOwnerStopped: requireRestAfterSilence,
  } = await import('./takeover-proof.js');
  const { clusterGuarantees: clusterVouches } = await import('../pacemaker/fencing/node-state.js');
  const areBothResources = (other: OwnerRecord) => other.byCluster === true && me.byCluster === true;
  if (await clusterVouches(owner.node, areBothResources(owner) ? 'clear' : 'dead', deadline)) {
    // A set-up never requests fencing.
    const proof = await (me.byCluster
      ? awaitRest(directory, owner, deadline, log)
      : proofOfRest(directory, owner, deadline));
    if (proof !== undefined) {
      log.info(`taking ${directory} over from ${owner.node}: the cluster vouches that it has stopped, and ${proof}`);
      return owner;
    }
  }
  const last = await waitForSilence(directory, owner, me, ownerTimeoutMs, deadline, log);
  if (!last || isFree(last, me)) return last;
  await requireRestAfterSilence(directory, last, areBothResources(last), deadline, log);
  log.warning(
    `taking ${directory} over from ${last.node}: its heartbeat has not changed for ${ownerTimeoutMs / 1000} s`,
  );
  return last;
}

/** Renames a former owner's heartbeat file to this node's, for a disk too full to create one. */
async function reuseHeartbeatFile(storage: SharedStorage, me: Claimant): Promise<void> {
  const { directory } = storage;
  const own = heartbeatPath(directory, me.node);
  const others = ['-maxdepth', '1', '-name', 'owner.alive.*', '!', '-path', own];
  const words = ['/usr/bin/find', recordsDirectory(directory), ...others, '-exec', 'mv', '--', '{}', own, ';'];
  await storage.run(words);
}

function isFree(record: OwnerRecord, me: Claimant): boolean {
  return record.state === 'released' || record.node === me.node;
}

/**
 * Waits until another owner's heartbeat has not changed for the whole timeout, by this node's clock. A live owner may be about to release
 * the data, since without fencing a start can precede the other node's stop. So a start by the cluster keeps watching while it has time.
 * Returns the last owner record seen.
 */
async function waitForSilence(
  directory: string,
  first: OwnerRecord,
  me: Claimant,
  ownerTimeoutMs: number,
  deadline: Deadline,
  log: Log,
): Promise<OwnerRecord | undefined> {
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
    const now = await readOwner(directory, deadline);
    if (!now || isFree(now, me)) return now;
    const next = await readSequence(now);
    if (now.claim === owner.claim && next === sequence) continue;
    if (!me.byCluster) throw refuse(now, 'which is alive');
    if (owner === first) log.info(`${now.node} is alive, and may be about to release ${directory}: still waiting`);
    [owner, sequence, silence] = [now, next, Deadline.in(ownerTimeoutMs)];
  }
  return owner;
}

/**
 * Advances this node's heartbeat.
 * @throws Failure `owner-lost` if this node does not own the data; `storage-*`.
 */
export async function renewOwnership(directory: string, me: Claimant, deadline: Deadline): Promise<void> {
  // On network storage, closing the file waits until the server has written it, which may queue behind a copy or backup.
  const isFar = isNetworkMount(mountOf(readMounts(), directory));
  const storage = sharedStorage(directory, deadline, isFar ? 3 * storageLimitMs : storageLimitMs);
  const found = await storage.overwrite(heartbeatPath(directory, me.node), nextHeartbeat());
  if (!found) throw ownerLostFailure(directory, me, await readOwner(directory, deadline));
}

/**
 * Verifies ownership by reading the record itself. Normally it changes only after the owner's heartbeat file is removed.
 * @throws Failure `owner-lost` if this node does not own the data; `storage-*`.
 */
export async function requireOwnership(directory: string, me: Claimant, deadline: Deadline): Promise<void> {
  const record = await readOwner(directory, deadline);
  if (!isHeldBy(record, me)) throw ownerLostFailure(directory, me, record);
}

function isHeldBy(record: OwnerRecord | undefined, me: Claimant): boolean {
  return record?.node === me.node && record.boot === me.boot && record.state === 'held';
}

function ownerLostFailure(directory: string, me: Claimant, record: OwnerRecord | undefined): Failure {
  const found = record ? `${record.state} by node ${record.node}` : 'gone';
  const sign = isHeldBy(record, me) ? ', but its heartbeat file was removed' : `, expected held by ${me.node}`;
  return new Failure('owner-lost', `the owner record of ${directory} is ${found}${sign}`);
}

/** The next heartbeat value, which only has to differ from the last. Its length is fixed, because it overwrites the file in place. */
function nextHeartbeat(): string {
  return `${uptimeSeconds().toFixed(2).padStart(14, '0')}\n`;
}

/** Releases the data. Returns false where this node does not hold it, as on storage that is not mounted. @throws Failure `storage-*`. */
export async function releaseOwnership(directory: string, me: Claimant, deadline: Deadline): Promise<boolean> {
  const record = await readOwner(directory, deadline);
  if (record?.node !== me.node || record.state === 'released') return false;
  const path = ownerRecordPath(directory);
  const text = JSON.stringify({ ...record, state: 'released' });
  const storage = sharedStorage(directory, deadline);
  try {
    await storage.write(path, text);
  } catch (error) {
    // A missing record counts as released, and removing it needs no disk space.
    await storage.remove(path).catch(() => Promise.reject(error));
  }
  return true;
}
