import { type Cib, filesystemResources, findConstraint, resourceParameters } from '../../pacemaker/cib';
import type { NodeRecord } from '../../xcat/records/node-record';
import { diskId, filesystemId, orderId } from '../configuration/model';
import { shareddata } from '../configuration/resources';
import { neededPrimitives, parentResources } from './dependencies';
import { registeredParameters } from './group';
import { isGroupBroken } from './missing';

/** A node's record says what its last set-up was given. This replaces what an administrator has changed in the cluster since. */
export function withClusterSettings(record: NodeRecord, cib: Cib | undefined): NodeRecord {
  if (!cib || !(registeredParameters(cib) || isGroupBroken(cib))) return record;
  const data = resourceParameters(cib, shareddata.name);
  const attach = data && (data.attach === 'bind' ? 'bind' : 'symlink');
  return { ...record, attach: attach ?? record.attach, ...currentStorage(record, cib) };
}

function currentStorage({ directory, after, filesystem }: NodeRecord, cib: Cib): Partial<NodeRecord> {
  const recorded = filesystem ? filesystemId : after?.replace(/:promoted$/, '');
  if (recorded === undefined) return {};
  const needed = neededPrimitives(cib);
  const isNeeded = needed.some((one) => [one, ...parentResources(one)].some((each) => each.attributes.id === recorded));
  const ordered = findConstraint(cib, orderId)?.attributes.first;
  const hasMount = filesystemResources(cib, directory).some((one) => needed.includes(one));
  // The group follows another resource now.
  if (!isNeeded && (ordered !== undefined || hasMount)) return { after: ordered, filesystem: undefined };
  if (!filesystem) return {};
  const mounting = resourceParameters(cib, filesystemId);
  if (!mounting)
    return { filesystem: { ...filesystem, device: resourceParameters(cib, diskId)?.device ?? filesystem.device } };
  const { device = filesystem.device, fstype = filesystem.type, options } = mounting;
  return { filesystem: { device, type: fstype, ...(options && { options }) } };
}
