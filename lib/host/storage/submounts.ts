import { type Mount, mountAt, mountOf, readMounts, resolveSymlinks } from './mounts';

/** File systems that show the running kernel or live in memory: nothing on them is xCAT's data. */
const pseudoTypes = new Set([
  ...['proc', 'sysfs', 'devtmpfs', 'devpts', 'tmpfs', 'ramfs', 'hugetlbfs', 'mqueue', 'cgroup', 'cgroup2', 'cpuset'],
  ...['debugfs', 'tracefs', 'securityfs', 'selinuxfs', 'configfs', 'efivarfs', 'pstore', 'bpf', 'binfmt_misc'],
  ...['fusectl', 'rpc_pipefs', 'nfsd', 'nsfs', 'resctrl', 'fuse.lxcfs'],
]);

export function isPseudo({ type }: Mount): boolean {
  return pseudoTypes.has(type);
}

/** File systems that the kernel itself keeps on a disk or in an image. */
const localTypes =
  /^(ext[234]|xfs|btrfs|zfs|bcachefs|f2fs|jfs|reiserfs|nilfs2|vfat|msdos|exfat|ntfs3|iso9660|udf|squashfs|erofs)$/;

/** Whether a file system is known to be this host's own. Any other may wait for a server or a process that does not answer. */
export function isKnownLocal(mount: Mount, mounts: readonly Mount[]): boolean {
  return localTypes.test(mount.type) || isPseudo(mount) || mount.device === mountAt(mounts, '/')?.device;
}

/** The mount points of all other file systems, which are not searched. */
export function remoteMountPoints(mounts: readonly Mount[] = readMounts()): string[] {
  return mounts.filter((mount) => !isKnownLocal(mount, mounts)).map(({ mountPoint }) => mountPoint);
}

/** What is mounted below a directory. Mounts that a later mount at or above the directory covers are left out. */
export function mountsBelow(mounts: readonly Mount[], directory: string): Mount[] {
  const home = mountOf(mounts, directory);
  const later = home ? mounts.slice(mounts.indexOf(home) + 1) : [];
  return later.filter(({ mountPoint }) => mountPoint.startsWith(`${directory}/`));
}

/** The mount that this one is mounted in. The root of a namespace may be listed as its own parent. */
export function parentMount(mounts: readonly Mount[], mount: Mount): Mount | undefined {
  return mounts.find(({ id }) => id === mount.parentId && id !== mount.id);
}

export function childrenOf(mounts: readonly Mount[], mount: Mount): Mount[] {
  return mounts.filter(({ id, parentId }) => parentId === mount.id && id !== mount.id);
}

/** A mount, and all that is mounted in it. */
export function mountTree(mounts: readonly Mount[], mount: Mount): Mount[] {
  return [mount, ...childrenOf(mounts, mount).flatMap((child) => mountTree(mounts, child))];
}

/** Whether its mount point leads to it, and not to a mount on top of it. */
export function isMountVisible(mounts: readonly Mount[], mount: Mount): boolean {
  return !isCovered(mounts, mount) && childrenOf(mounts, mount).every((child) => child.mountPoint !== mount.mountPoint);
}

/** Whether another mount above its mount point hides it. */
export function isCovered(mounts: readonly Mount[], mount: Mount): boolean {
  const parent = parentMount(mounts, mount);
  const hides = ({ mountPoint }: Mount) => mount.mountPoint.startsWith(`${mountPoint}/`);
  return parent !== undefined && (childrenOf(mounts, parent).some(hides) || isCovered(mounts, parent));
}

/** The tops of the trees that these mounts form; of several at one mount point, the visible one. */
export function outermostMounts(mounts: readonly Mount[]): Mount[] {
  return mounts.filter(
    (mount) =>
      mountAt(mounts, mount.mountPoint) === mount &&
      !mounts.some(({ mountPoint }) => mount.mountPoint.startsWith(`${mountPoint}/`)),
  );
}

/** The pseudo file systems that a walk through a directory would enter, such as the /proc of an image build. */
export function pseudoMountsBelow(directory: string, mounts: readonly Mount[] = readMounts()): Mount[] {
  return outermostMounts(mountsBelow(mounts, resolveSymlinks(mounts, directory)).filter(isPseudo));
}

/** Returns the mount points of those pseudo file systems relative to the directory, each with a leading slash. */
export function pseudoMountSubpaths(directory: string, mounts: readonly Mount[] = readMounts()): string[] {
  const top = resolveSymlinks(mounts, directory);
  return pseudoMountsBelow(top, mounts).map(({ mountPoint }) => mountPoint.slice(top.length));
}

/** A path as a wildcard pattern of du, find or rsync that matches only itself. */
export function escapeGlob(path: string): string {
  return path.replace(/[\\*?[]/g, '\\$&');
}

/** For messages: `/install/img/proc (proc)`. */
export function mountText({ mountPoint, type }: Mount): string {
  return `${mountPoint} (${type})`;
}
