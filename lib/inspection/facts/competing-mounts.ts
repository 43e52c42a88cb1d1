import { devicePathOfTag } from '../../cluster/configuration/device-tag';
import { isOnDisk, parseFileSystem, parseStorage } from '../../cluster/configuration/storage';
import { type ExclusiveMount, exclusiveMounts } from '../../cluster/state/storage';
import { distinct } from '../../findings/finding';
import { blockDevice, isDrbdDevice, isSameDevice, lowerDevices } from '../../host/storage/block-device';
import { type BootMount, bootMounts } from '../../host/storage/boot-mounts';
import { readFileSystemIdentity } from '../../host/storage/file-system-identity';
import { readMounts, resolveSymlinks } from '../../host/storage/mounts';
import type { Deadline } from '../../ocf/deadline';
import type { SetupOptions } from '../../options';
import type { Cib } from '../../pacemaker/cib';
import { NotApplicable } from '../fact';

/** Something of this host that would mount at boot what only the cluster may mount. */
export interface CompetingMount extends BootMount {
  /** False if it only takes the mount point of an export or a bind, which a second mount does not damage. */
  readonly isDisk: boolean;
}

type Reserved = Omit<ExclusiveMount, 'id'>;
type StorageRequest = Pick<SetupOptions, 'directory' | 'drbd' | 'after' | 'device' | 'fstype' | 'mountOptions'>;

/** With a `request`, also for the storage that this set-up would register. @throws NotApplicable; Failure as runOk; system errors. */
export async function competingMounts(
  cib: Cib | undefined,
  request: StorageRequest | undefined,
  deadline: Deadline,
): Promise<CompetingMount[]> {
  const reserved = [...(cib ? exclusiveMounts(cib) : []), ...(request ? requestedMounts(request, cib) : [])];
  if (reserved.length === 0) throw new NotApplicable('the cluster mounts no file system on one node at a time');
  const mounts = await bootMounts(deadline);
  const paths = mounts.map(({ source }) => devicePathOfTag(source) ?? source);
  const usesTags = paths.some((path) => /^\/dev\/disk\/by-(uuid|label)\//.test(path));
  const found = new Map<BootMount, CompetingMount>();
  for (const { device, directory, isDisk } of distinct(reserved, (one) => `${one.device} ${one.directory}`)) {
    const isTheDisk = isDisk ? await diskMatcher(device, usesTags, deadline) : () => false;
    const isCompeting = ({ source, mountPoint }: BootMount): boolean =>
      withoutLinks(mountPoint) === withoutLinks(directory) || isTheDisk(devicePathOfTag(source) ?? source);
    for (const mount of mounts.filter(isCompeting)) found.set(mount, { ...mount, isDisk });
  }
  return [...found.values()];
}

function requestedMounts(request: StorageRequest, cib: Cib | undefined): Reserved[] {
  const { directory, drbd, after } = request;
  if (after !== undefined) return cib ? exclusiveMounts(cib, parseStorage(after).id) : [];
  if (drbd !== undefined) return [{ device: devicePathOfTag(drbd) ?? drbd, directory, isDisk: true }];
  const filesystem = parseFileSystem(request);
  return filesystem ? [{ device: filesystem.device, directory, isDisk: isOnDisk(filesystem) }] : [];
}

function withoutLinks(path: string): string {
  return resolveSymlinks(readMounts(), path);
}

/**
 * Returns a test for the paths that lead to a disk, or to a device below it. `withTags`: it reads the disk's UUID and label, which mount(8)
 * finds even if udev's link is missing or leads to another path.
 */
async function diskMatcher(path: string, withTags: boolean, deadline: Deadline): Promise<(other: string) => boolean> {
  const isSameName = (other: string): boolean => mapperName(withoutLinks(other)) === mapperName(withoutLinks(path));
  const disk = path.startsWith('/dev/') ? blockDevice(path) : undefined;
  if (!disk) return isSameName;
  const devices = [disk, ...lowerDevices(disk)];
  // DRBD cannot be read while it is secondary, nor demoted while it is open.
  const readable = withTags ? devices.find((device) => !isDrbdDevice(device)) : undefined;
  // A disk that cannot be read is reported by the readiness test, and udev's links still lead to it.
  const { uuid, label } = (readable && (await readFileSystemIdentity(readable, deadline).catch(() => undefined))) ?? {};
  const links = [uuid && `/dev/disk/by-uuid/${uuid}`, label && `/dev/disk/by-label/${label}`];
  return (other) =>
    isSameName(other) ||
    links.includes(other) ||
    (other.startsWith('/dev/') && devices.some((device) => isSameDevice(other, device)));
}

/** A logical volume has two names, and on a passive node neither exists. */
function mapperName(path: string): string {
  const [, group, volume] = /^\/dev\/(?!mapper\/)([^/]+)\/([^/]+)$/.exec(path) ?? [];
  return group && volume ? `/dev/mapper/${group.replaceAll('-', '--')}-${volume.replaceAll('-', '--')}` : path;
}
