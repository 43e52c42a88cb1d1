import { type Cib, findResource } from '../../pacemaker/cib';
import { diskId } from '../configuration/model';
import { shareddata } from '../configuration/resources';
import { neededPrimitives } from './dependencies';

/**
 * The resources other than xcat-disk that a Filesystem resource needs, such as DRBD or a site's LVM. xcat-disk is not added beside them:
 * Pacemaker would place the two independently, and the file system could run nowhere once they were on different nodes.
 */
export function othersBelowFilesystem(cib: Cib, filesystem: string): string[] {
  const ids = neededPrimitives(cib, filesystem).map(({ attributes: { id = '' } }) => id);
  return ids.filter((id) => id !== filesystem && id !== diskId);
}

export function hasDiskResource(cib: Cib): boolean {
  return findResource(cib, diskId)?.attributes.type === shareddata.type;
}
