import { isClusterFileSystem } from '../../host/storage/mounts';
import {
  type Cib,
  findConstraint,
  findResource,
  nvpairValues,
  primitives,
  resourceParameters,
} from '../../pacemaker/cib';
import { type DiskMount, diskId, filesystemId, orderId } from '../configuration/model';
import { findMandatoryOrder, isColocated } from './constraints';
import { memberPrimitives, neededPrimitives } from './dependencies';
import { hasDiskResource, isBannedEverywhere } from './group';
import { type ExclusiveMount, exclusiveMounts, filesystemIdChains } from './storage';

/**
 * The resources other than xcat-disk that a Filesystem resource needs, such as DRBD or a site's LVM. xcat-disk is not added beside them:
 * Pacemaker would place the two independently, and the file system could run nowhere once they were on different nodes.
 */
export function othersBelowFilesystem(cib: Cib, filesystem: string): string[] {
  const ids = neededPrimitives(cib, filesystem).map(({ attributes: { id = '' } }) => id);
  return ids.filter((id) => id !== filesystem && id !== diskId);
}

/** The id of the Filesystem resource that xcat-disk is below, or belongs below: fs-xcat, or the site's own of --after. */
export function filesystemAboveDisk(cib: Cib): string {
  const storage = findConstraint(cib, orderId)?.attributes.first ?? filesystemId;
  const ordered = [storage, filesystemId].find((id) => findMandatoryOrder(cib, id, diskId));
  return ordered ?? (plainDiskMount(cib, storage) ? storage : filesystemId);
}

/** The device of a Filesystem resource, as a path. */
export function mountedDevice(cib: Cib, id: string): string | undefined {
  return exclusiveMounts(cib, id).find((mount) => mount.id === id)?.device;
}

/**
 * What a site's resource mounts, if xcat-disk may be below it: it is a Filesystem resource in no group or clone, on a disk that one node
 * mounts at a time and no other resource uses. An existing xcat-disk must not be that of another disk.
 */
export function plainDiskMount(cib: Cib, id: string): DiskMount | undefined {
  const resource = findResource(cib, id);
  const mount = exclusiveMounts(cib, id).find((one) => one.id === id);
  if (resource?.parent?.name !== 'resources' || !mount || !isPlainDisk(cib, mount)) return undefined;
  const { device } = nvpairValues(resource, 'instance_attributes');
  const hasOtherUser = primitives(cib)
    .filter((other) => other !== resource && other.attributes.id !== diskId)
    .some((other) => nvpairValues(other, 'instance_attributes').device === device);
  if (hasOtherUser) return undefined;
  if (!hasDiskResource(cib) || findMandatoryOrder(cib, id, diskId)) return mount;
  return resourceParameters(cib, diskId)?.device === mount.device ? mount : undefined;
}

/** The agents that make a device appear on one node, so that xcat-disk could not be placed independently of them. */
const deviceProviders = /^(LVM|LVM-activate|iscsi|Raid1|mdraid|crypt|drbd|ZFS|sg_persist|mpathpersist)$/;

/** The site's Filesystem resource of the directory, and its group, if only that group keeps xcat-disk from being added below it. */
export function groupedDiskMount(cib: Cib, directory: string): (DiskMount & { readonly group: string }) | undefined {
  for (const [id = '', group, outer] of filesystemIdChains(cib, directory)) {
    const mount = exclusiveMounts(cib, id).find((one) => one.id === id);
    if (group === undefined || outer !== undefined || !mount || !isPlainDisk(cib, mount)) continue;
    const needed = neededPrimitives(cib, id).map(({ attributes }) => attributes);
    const later = memberIdsAfter(cib, group, id);
    if (!needed.some((one) => deviceProviders.test(one.type ?? '') && !later.includes(one.id)))
      return { ...mount, group };
  }
  return undefined;
}

function memberIdsAfter(cib: Cib, group: string, member: string): (string | undefined)[] {
  const resource = findResource(cib, group);
  const ids = resource ? memberPrimitives(resource).map(({ attributes }) => attributes.id) : [];
  return ids.slice(ids.indexOf(member) + 1);
}

function isPlainDisk(cib: Cib, { id, device, isDisk }: ExclusiveMount): boolean {
  const { fstype = '' } = resourceParameters(cib, id) ?? {};
  return isDisk && /^\/dev\/(?!drbd)/.test(device) && !isClusterFileSystem(fstype);
}

/**
 * The device that may be read-only wherever xcat-disk does not run, because that resource starts before each of its mounts. None while the
 * group is registered stopped: the administrator then mounts the disk for the set-up.
 */
export function deviceToGuard(cib: Cib): string | undefined {
  const device = resourceParameters(cib, diskId)?.device;
  const filesystem = filesystemAboveDisk(cib);
  const isBelow = findMandatoryOrder(cib, filesystem, diskId) && isColocated(cib, filesystem, diskId);
  const isLifted = hasDiskResource(cib) && isBelow && device === mountedDevice(cib, filesystem);
  return isLifted && device?.startsWith('/dev/') && !isBannedEverywhere(cib) ? device : undefined;
}
