import { join } from 'node:path';
import { uptimeSeconds } from '../../host/clock';
import { tryParseJson } from '../../host/files/json';
import { staticHostname } from '../../host/names/static-hostname';
import { bootId } from '../../host/run-state';
import { isNetworkMount, mountOf, readMounts } from '../../host/storage/mounts';
import { sharedStorage, storageTimeoutMs } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import { recordsDirectory } from '../../xcat/layout';

/**
 * The record on the shared directory that says which node has the data attached: a second safeguard behind fencing. The owner also has a
 * heartbeat file, named after it, with a sequence number that every monitor changes, so another node can see that it is alive without
 * comparing clocks. A node that takes over first removes the former owner's heartbeat file. That owner then notices the loss without
 * reading the record every few seconds.
 */
export interface OwnerRecord {
  readonly node: string;
  /** The owner's boot id. An owner with this node's name and another boot id has certainly stopped. */
  readonly boot: string;
  readonly claim: string;
  /** When it was claimed, in seconds after that boot. Earlier releases did not record it. */
  readonly since?: number;
  readonly state: 'held' | 'released';
  /** A cluster resource holds the claim. The cluster cannot vouch for any other owner, such as a set-up. */
  readonly byCluster?: true;
  /** Claimed by xcatha-setup, or by an agent that it runs. Earlier releases did not record it. */
  readonly bySetup?: true;
  /** Tells an older copy of the data from the current one (generation.ts). Earlier releases did not record it. */
  readonly generation?: number | undefined;
  /** In the place of a generation: the copy was accepted on purpose, although the pair had served up to this one. */
  readonly acceptedUpTo?: number | undefined;
  /** Set in the copy that a change of the disk makes. The claims of all releases write a new record, without it. */
  readonly isUnservedCopy?: true;
}

export function ownerRecordPath(directory: string): string {
  return join(recordsDirectory(directory), 'owner.json');
}

export function heartbeatPath(directory: string, node: string): string {
  return join(recordsDirectory(directory), `owner.alive.${node}`);
}

export type OwnerId = Pick<OwnerRecord, 'node' | 'boot' | 'byCluster' | 'bySetup'>;

export function nodeOwnerId(node: string): OwnerId {
  return { node, boot: bootId() };
}

/**
 * The identity under which an action claims the data: the cluster's node name. When run by hand, it is the name under which the data is
 * attached, or else the static host name: the kernel's may already be the virtual one.
 */
export function actionOwnerId(node: string | undefined): OwnerId {
  if (node !== undefined) return { ...nodeOwnerId(node), byCluster: true };
  return nodeOwnerId(dataSetInUse()?.node ?? staticHostname() ?? 'localhost');
}

/** Whether this node owns the data now. @throws Failure `storage-*`. */
export async function ownsData(directory: string, me: OwnerId, deadline: Deadline): Promise<boolean> {
  return isHeldBy(await readOwner(directory, deadline), me);
}

/** The current record, or undefined when there is none (or none that can be read as one). @throws Failure `storage-*`. */
export async function readOwner(directory: string, deadline: Deadline): Promise<OwnerRecord | undefined> {
  const text = await sharedStorage(directory, deadline).read(ownerRecordPath(directory));
  const record = tryParseJson(text) as OwnerRecord | undefined;
  return typeof record?.node === 'string' ? record : undefined; // writes are atomic, so a malformed record names no owner
}

/**
 * Advances this node's heartbeat.
 * @throws Failure `owner-lost` if this node does not own the data; `storage-*`.
 */
export async function renewOwnership(directory: string, me: OwnerId, deadline: Deadline): Promise<void> {
  // On network storage, closing the file waits until the server has written it, which may queue behind a copy or backup.
  const isFar = isNetworkMount(mountOf(readMounts(), directory));
  const storage = sharedStorage(directory, deadline, isFar ? 3 * storageTimeoutMs : storageTimeoutMs);
  const found = await storage.overwrite(heartbeatPath(directory, me.node), nextHeartbeat());
  if (!found) throw ownerLostFailure(directory, me, await readOwner(directory, deadline));
}

/**
 * Verifies ownership by reading the record itself. Normally it changes only after the owner's heartbeat file is removed.
 * @throws Failure `owner-lost` if this node does not own the data; `storage-*`.
 */
export async function requireOwnership(directory: string, me: OwnerId, deadline: Deadline): Promise<OwnerRecord> {
  const record = await readOwner(directory, deadline);
  if (!record || !isHeldBy(record, me)) throw ownerLostFailure(directory, me, record);
  return record;
}

function isHeldBy(record: OwnerRecord | undefined, me: OwnerId): boolean {
  return record?.node === me.node && record.boot === me.boot && record.state === 'held';
}

function ownerLostFailure(directory: string, me: OwnerId, record: OwnerRecord | undefined): Failure {
  const found = record ? `${record.state} by node ${record.node}` : 'gone';
  const sign = isHeldBy(record, me) ? ', but its heartbeat file was removed' : `, expected held by ${me.node}`;
  return new Failure('owner-lost', `the owner record of ${directory} is ${found}${sign}`);
}

/** The next heartbeat value, which only has to differ from the last. Its length is fixed, because it overwrites the file in place. */
export function nextHeartbeat(): string {
  return `${uptimeSeconds().toFixed(2).padStart(14, '0')}\n`;
}

/** Releases the data. Returns false where this node does not hold it, as on storage that is not mounted. @throws Failure `storage-*`. */
export async function releaseOwnership(
  directory: string,
  me: OwnerId,
  deadline: Deadline,
  lastUpdate = async (record: OwnerRecord): Promise<OwnerRecord> => record,
): Promise<boolean> {
  const record = await readOwner(directory, deadline);
  if (record?.node !== me.node || record.state === 'released') return false;
  const path = ownerRecordPath(directory);
  const text = JSON.stringify({ ...(await lastUpdate(record)), state: 'released' });
  const storage = sharedStorage(directory, deadline);
  try {
    await storage.write(path, text);
  } catch (error) {
    // A missing record counts as released, and removing it needs no disk space.
    await storage.remove(path).catch(() => Promise.reject(error));
  }
  return true;
}
