import { changeCib, deleteElements } from '../../cluster/change/draft';
import { writeTargetRole } from '../../cluster/change/resource-settings';
import { refersTo } from '../../cluster/change/unregister';
import {
  buildResource,
  failureMeta,
  filesystemId,
  nvpairSet,
  type UngroupedResource,
} from '../../cluster/configuration/model';
import { type ResourceStatus, readClusterStatus } from '../../cluster/state/status';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { type Cib, constraints, findResource, type XmlElement } from '../../pacemaker/cib';
import { drbdResource } from './resource-file';

/** The resource of LINBIT's agent, and the promotable clone around it. */
export const drbdId = 'drbd-xcat';

export const drbdCloneId = `${drbdId}-clone`;

/**
 * Builds a promotable clone of LINBIT's agent, and the constraints that tie the file system to the promoted instance. Each monitor renews
 * the node's promotion score. Once both disks are up to date, the promoted instance's monitor also lifts a ban left by DRBD's fence
 * handler. `oldRoles`: as in Storage.
 */
export function drbdClone(oldRoles: boolean): UngroupedResource {
  const [promoted, unpromoted] = oldRoles ? ['Master', 'Slave'] : ['Promoted', 'Unpromoted'];
  const resource = buildResource(drbdId, 'drbd', { drbd_resource: drbdResource, unfence_if_all_uptodate: 'true' }, [
    ['demote', '0s', '90s'],
    ['monitor', '30s', '60s'],
    ['monitor', '15s', '60s'],
    ['notify', '0s', '90s'],
    // The fence handler may wait 90 s for Pacemaker.
    ['promote', '0s', '180s'],
    ['start', '0s', '240s'],
    ['stop', '0s', '100s'],
  ]);
  const roles: Readonly<Record<string, string | undefined>> = { '30s': promoted, '15s': unpromoted };
  const operations = resource.operations.map((operation) => ({ ...operation, role: roles[operation.interval] }));
  return {
    resource: { ...resource, operations, initial: ['unfence_if_all_uptodate'] },
    promotable: drbdCloneId,
    meta: nvpairSet(`${drbdCloneId}-meta_attributes`, {
      promotable: 'true',
      'clone-max': '2',
      'clone-node-max': '1',
      'failure-timeout': failureMeta['failure-timeout'],
      notify: 'true',
      'promoted-max': '1',
      'promoted-node-max': '1',
    }),
    constraints: [
      { id: `${filesystemId}-after-drbd`, first: drbdCloneId, 'first-action': 'promote', next: filesystemId },
      // Without this order, a cleanup or refresh of DRBD would stop everything above it without waiting for the probe.
      { id: `${filesystemId}-after-drbd-start`, first: drbdCloneId, 'first-action': 'start', next: filesystemId },
      { id: `${filesystemId}-with-drbd`, rsc: filesystemId, 'with-rsc': drbdCloneId, 'with-rsc-role': promoted },
    ],
    addition: `add promotable clone ${drbdCloneId} of ${drbdId} (ocf:linbit:drbd)`,
    listsConstraints: true,
    list: 'drbds',
    variables: { clone: drbdCloneId },
    providesDevice: true,
  };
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
  return [...constraints(cib).filter((one) => refersTo(one, ids)), ...(filesystem ? [filesystem] : []), clone];
}

/** Stops DRBD and its file system on all nodes, then deletes them in one atomic step. @throws Failure `cluster-wait`, `cluster-refused`. */
export async function unregisterDrbd(stopBy: Deadline): Promise<void> {
  if (drbdObjects(await queryCib()).length === 0) return;
  await writeTargetRole(drbdCloneId, true);
  const runs = ({ id, nodes }: ResourceStatus) => nodes.length > 0 && [drbdId, filesystemId].includes(id);
  const isStopped = async () => !(await readClusterStatus()).allResources.some(runs);
  if (!(await waitUntil(isStopped, stopBy, 1000)))
    throw new Failure('cluster-wait', `stopping ${drbdCloneId}: not in time`);
  const cib = await queryCib();
  await changeCib(cib, {}, (draft) => deleteElements(drbdObjects(cib), draft.access));
}
