import { trimSlash } from '../../host/files/paths';
import { isWrongDevice } from '../../host/storage/block-device';
import { readMounts, resolveMount, resolveSymlinks } from '../../host/storage/mounts';
import { type Cib, filesystemResources, nvpairValues } from '../../pacemaker/cib';

// The Filesystem agent's monitor accepts any mount at its directory, but its next start mounts the configured device.

/** Says so if this host has the shared directory mounted from another device than the cluster would mount. */
export function wrongDeviceText(cib: Cib, directory: string): string | undefined {
  const mounts = readMounts();
  const mount = resolveMount(mounts, directory);
  const devices = filesystemResources(cib, directory)
    .map((resource) => nvpairValues(resource, 'instance_attributes'))
    .filter(({ directory: mountPoint = '' }) => resolveSymlinks(mounts, trimSlash(mountPoint)) === mount?.mountPoint)
    .map(({ device = '' }) => device);
  if (!mount || devices.length === 0 || !devices.every((device) => isWrongDevice(mount, device))) return undefined;
  return `${mount.mountPoint} is mounted from ${mount.source}, but the next move mounts ${devices[0]}`;
}
