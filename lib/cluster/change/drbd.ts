import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, constraints, findResource, type XmlElement } from '../../pacemaker/cib';
import { clusterState } from '../../pacemaker/crm-mon';
import { drbdCloneId, drbdId } from '../configuration/drbd';
import { filesystemId } from '../configuration/model';
import { createPropertySet, dropPropertySet, propertySetXml } from '../property-set';
import { type DrbdRecord, drbdRecordId, drbdRecordValues, readDrbdRecord } from '../state/drbd-record';
import { applyPatch, backUpCib, backupDirectory, draftPatch } from './draft';
import { namesAny } from './unregister';

// The changes to the CIB that --drbd needs besides the registration.

/**
 * Stores the record unless the cluster already has one. Returns the stored record, which may be another node's. @throws Failure
 * `cluster-refused`.
 */
export async function claimDrbd(record: DrbdRecord, access: ClusterAccess = {}): Promise<DrbdRecord> {
  // This is race-free: all nodes apply CIB changes in the same order, and --create fails if the id exists.
  const refusal = await createPropertySet(drbdRecordId, drbdRecordValues(record), access).catch(
    (error: unknown) => error,
  );
  const stored = readDrbdRecord(await queryCib(access));
  if (!stored) throw refusal instanceof Error ? refusal : new Error(`the cluster does not show ${drbdRecordId}`);
  return stored;
}

/** @throws Failure `cluster-refused`. */
export async function updateDrbdRecord(record: DrbdRecord, access: ClusterAccess = {}): Promise<void> {
  await runToolOk('cibadmin', ['--modify', '--xml-pipe'], access, {
    input: propertySetXml(drbdRecordId, drbdRecordValues(record)),
  });
}

/** Deletes the record if it belongs to this data set. @throws Failure `cluster-down`, `cluster-refused`. */
export async function dropDrbdRecord(set: string, access: ClusterAccess = {}): Promise<void> {
  await dropPropertySet(drbdRecordId, set, access);
}

/**
 * Returns, in deletion order, all constraints on the DRBD clone and its file system (including those of DRBD's fence handler), then the two
 * resources.
 */
export function drbdObjects(cib: Cib): XmlElement[] {
  const clone = findResource(cib, drbdCloneId);
  if (!clone) return [];
  const ids = new Set([drbdId, drbdCloneId, filesystemId]);
  const filesystem = findResource(cib, filesystemId);
  return [...constraints(cib).filter((one) => namesAny(one, ids)), ...(filesystem ? [filesystem] : []), clone];
}

/** Stops DRBD and its file system on all nodes, then deletes them in one atomic step. @throws Failure `cluster-wait`, `cluster-refused`. */
export async function unregisterDrbd(stopBy: Deadline, access: ClusterAccess = {}): Promise<void> {
  if (drbdObjects(await queryCib(access)).length === 0) return;
  const stop = ['--resource', drbdCloneId, '--meta', '--set-parameter', 'target-role', '--parameter-value', 'Stopped'];
  await runToolOk('crm_resource', stop, access);
  const isStopped = async (): Promise<boolean> =>
    (await clusterState([], access)).resources.every(
      ({ id, nodes }) => nodes.length === 0 || ![drbdId, filesystemId].includes(id.replace(/:\d+$/, '')),
    );
  if (!(await waitUntil(isStopped, stopBy, 1000)))
    throw new Failure('cluster-wait', `stopping ${drbdCloneId}: not in time`);
  const cib = await queryCib(access);
  const patch = await draftPatch(cib.text, access, async (draft) => {
    for (const { name, attributes } of drbdObjects(cib)) {
      await runToolOk('cibadmin', ['--delete', '--xml-text', `<${name} id="${attributes.id}"/>`], draft.access);
    }
  });
  backUpCib(cib.text, backupDirectory);
  await applyPatch(patch, access);
}
