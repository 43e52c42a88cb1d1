import { isBelow } from '../../host/files/paths';
import { isNetworkMount, type Mount, mountOf, readMounts } from '../../host/storage/mounts';
import { pathBehindLinks } from '../../host/storage/storage';
import { isPseudo } from '../../host/storage/submounts';

/**
 * The mount points whose files belong neither to this host nor to the shared storage: network storage, which may hang, mounted media,
 * and pseudo file systems.
 */
export function foreignMounts(directory: string, mounts: readonly Mount[] = readMounts()): string[] {
  const real = pathBehindLinks(mounts, directory);
  const device = mountOf(mounts, real)?.device;
  return mounts
    .filter((mount) => isNetworkMount(mount) || isPseudo(mount) || ['autofs', 'iso9660', 'udf'].includes(mount.type))
    .filter((mount) => mount.device !== device && !isBelow(real, [mount.mountPoint]))
    .map(({ mountPoint }) => mountPoint);
}
