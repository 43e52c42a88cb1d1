import { type Cib, resourceParameters } from '../../pacemaker/cib';
import { diskId, filesystemId } from '../configuration/model';
import { findMandatoryOrder, isColocated } from './constraints';
import { hasDiskResource } from './disk';
import { isBannedEverywhere } from './group';

/**
 * The device that may be read-only wherever xcat-disk does not run, because that resource starts before each of its mounts. None while the
 * group is registered stopped: the administrator then mounts the disk for the set-up.
 */
export function deviceToGuard(cib: Cib): string | undefined {
  const [device, mounted] = [diskId, filesystemId].map((id) => resourceParameters(cib, id)?.device);
  const isBelow = findMandatoryOrder(cib, filesystemId, diskId) && isColocated(cib, filesystemId, diskId);
  const isLifted = hasDiskResource(cib) && isBelow && device === mounted;
  return isLifted && device?.startsWith('/dev/') && !isBannedEverywhere(cib) ? device : undefined;
}
