import { type Cib, resourceParameters } from '../../pacemaker/cib';
import { diskId } from '../configuration/model';
import { findMandatoryOrder, isColocated } from './constraints';
import { hasDiskResource } from './disk';
import { filesystemAboveDisk, mountedDevice } from './disk-mount';
import { isBannedEverywhere } from './group';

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
