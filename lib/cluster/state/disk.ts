import { type Cib, findResource } from '../../pacemaker/cib';
import { diskId, filesystemId } from '../configuration/model';
import { shareddata } from '../configuration/resources';
import { neededPrimitives } from './dependencies';

/**
 * The resources other than xcat-disk that fs-xcat needs, such as DRBD or a site's LVM. xcat-disk is not added beside them: Pacemaker would
 * place the two independently, and fs-xcat could run nowhere once they were on different nodes.
 */
export function othersBelowFilesystem(cib: Cib): string[] {
  const ids = neededPrimitives(cib, filesystemId).map(({ attributes: { id = '' } }) => id);
  return ids.filter((id) => id !== filesystemId && id !== diskId);
}

export function hasDiskResource(cib: Cib): boolean {
  return findResource(cib, diskId)?.attributes.type === shareddata.type;
}
