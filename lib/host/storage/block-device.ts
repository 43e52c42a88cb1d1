import { closeSync, constants, existsSync, openSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { listDir, listPaths, readLocalFile } from '../files/local-file';
import { trimSlash } from '../files/paths';
import { allProcesses, openFiles, programName } from '../programs/processes';
import { isSilent, run, runOk, silenceFailure } from '../programs/run';
import { isClusterFileSystem, type Mount, mountAt, readMounts, resolveSymlinks } from './mounts';

/** A disk, a partition or a logical volume. */
export interface BlockDevice {
  /** A path that leads to the same device after a reboot, if there is one. */
  readonly path: string;
  /** The device node. */
  readonly real: string;
  /** major:minor, as mountinfo and sysfs write them. */
  readonly numbers: string;
  readonly bytes: number;
}

/** major:minor of a block device; undefined for any other file. Throws system errors. */
function majorMinor(path: string): string | undefined {
  const stats = statSync(path, { bigint: true });
  if (!stats.isBlockDevice()) return undefined;
  const { rdev } = stats;
  return `${(rdev >> 8n) & 0xfffn}:${(rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n)}`;
}

/** Undefined where the path does not lead to a block device. */
export function blockDevice(given: string): BlockDevice | undefined {
  const numbers = tryCall(() => majorMinor(given));
  if (numbers === undefined) return undefined;
  const real = realpathSync(given);
  const bytes = Number(readLocalFile(`/sys/dev/block/${numbers}/size`) ?? 0) * 512;
  return { path: real === given ? (persistentLink(real) ?? real) : given, real, numbers, bytes };
}

/** Whether a path leads to the device. */
export function isSameDevice(path: string, { numbers }: BlockDevice): boolean {
  return tryCall(() => majorMinor(path)) === numbers;
}

/** Whether a mount is of the file system on a device. */
export function isMountOf(mount: Mount, device: BlockDevice): boolean {
  if (mount.type !== 'btrfs') return mount.device === device.numbers;
  // The mount table gives Btrfs numbers of its own, and names only one of the devices that it spans.
  return isSameDevice(mount.source, device) || isSameBtrfs(mount.source, device);
}

function isSameBtrfs(path: string, { numbers }: BlockDevice): boolean {
  const other = tryCall(() => majorMinor(path));
  return listPaths('/sys/fs/btrfs').some((fileSystem) => {
    const members = listPaths(`${fileSystem}/devices`).map((member) => readLocalFile(`${member}/dev`)?.trim());
    return other !== undefined && members.includes(other) && members.includes(numbers);
  });
}

/**
 * Whether a mount shows other storage than `configured`, the device or NFS export of a Filesystem resource. False where that is unknown:
 * for an image file, a link that udev has removed, or a cluster file system, whose source the kernel may rewrite.
 */
export function isWrongDevice(mount: Mount, configured: string): boolean {
  const device = blockDevice(configured);
  if (device) return !isMountOf(mount, device);
  const isExport = /^[^/]+:\//.test(configured) && !isClusterFileSystem(mount.type);
  return isExport && trimSlash(mount.source) !== trimSlash(configured);
}

/**
 * The mounts that count as a second mount of shared storage, unless the cluster has made them: whatever is at its `directory`, which the
 * Filesystem agent would take for its own, and then those of its `device` anywhere. Omit what is unknown.
 */
export function storageMounts(
  mounts: readonly Mount[],
  { directory, device }: { readonly directory?: string; readonly device?: BlockDevice | undefined },
): Mount[] {
  const atDirectory = directory === undefined ? undefined : mountAt(mounts, resolveSymlinks(mounts, directory));
  const ofDevice = mounts.filter((mount) => mount !== atDirectory && device && isMountOf(mount, device));
  return atDirectory ? [atDirectory, ...ofDevice] : ofDevice;
}

/** Finds a persistent name in /dev/disk/by-id, because kernel names depend on the order in which disks are detected. */
function persistentLink(real: string): string | undefined {
  const candidates = listPaths('/dev/disk/by-id', /^[\w.:@+=,#-]+$/);
  const links = candidates.filter((link) => tryCall(() => realpathSync(link)) === real);
  return links.find((link) => /\/(wwn-|nvme-eui\.)/.test(link)) ?? links[0];
}

/** The devices that this one is built on, down to the disks: the paths of multipath, LVM's physical volumes, DRBD's disk. */
export function lowerDevices({ numbers }: BlockDevice): BlockDevice[] {
  const lower = listDir(`/sys/dev/block/${numbers}/slaves`).flatMap((name) => blockDevice(`/dev/${name}`) ?? []);
  return lower.flatMap((device) => [device, ...lowerDevices(device)]);
}

export function isDrbdDevice({ real }: BlockDevice): boolean {
  return /^drbd\d/.test(basename(real));
}

export function isReadOnlyDevice({ numbers }: BlockDevice): boolean {
  return readLocalFile(`/sys/dev/block/${numbers}/ro`)?.trim() === '1';
}

/** The devices that are built on this one, such as those of multipath, LVM or RAID. */
export function stackedDevices({ numbers }: BlockDevice): string[] {
  return listDir(`/sys/dev/block/${numbers}/holders`);
}

/** Whether udev has marked a disk, or a partition of one, as a path of multipath. It does so before the map exists. */
export function isMultipathMember({ numbers }: BlockDevice): boolean {
  const properties = readLocalFile(`/run/udev/data/b${numbers}`) ?? '';
  return /^E:(DM_MULTIPATH_DEVICE_PATH=1|ID_FS_TYPE=mpath_member)$/m.test(properties);
}

/** As inUseText, but only for a mount of the host, swap space and partitions. It does not open the device. */
export function hostUseText(device: BlockDevice): string | undefined {
  const sysfs = `/sys/dev/block/${device.numbers}`;
  const [mount] = storageMounts(readMounts(), { device });
  if (mount) return `is mounted at ${mount.mountPoint}`;
  const swaps = (readLocalFile('/proc/swaps') ?? '').split('\n').map((line) => line.split(/\s/)[0] ?? '');
  if (swaps.some((path) => path.startsWith('/dev/') && isSameDevice(path, device))) return 'is in use as swap space';
  const partitions = listDir(sysfs).filter((name) => existsSync(join(sysfs, name, 'partition')));
  return partitions.length > 0 ? `has partitions (${partitions.join(', ')})` : undefined;
}

/** Describes how the device is in use, as a phrase to follow its name. Returns undefined if it is free. Throws system errors. */
export function inUseText(device: BlockDevice): string | undefined {
  const { real } = device;
  const hostUse = hostUseText(device);
  if (hostUse) return hostUse;
  const loops = listDir('/sys/block').filter(
    (name) => readLocalFile(`/sys/block/${name}/loop/backing_file`)?.trim() === real,
  );
  const holders = [...stackedDevices(device), ...loops];
  if (holders.length > 0) return `is held by ${holders.join(', ')}`;
  // udev opens a disk for a moment after each write.
  const user = allProcesses().find(
    (pid) => openFiles(pid).some(({ target }) => target === real) && !/udev/.test(programName(pid)),
  );
  if (user !== undefined) return `is open in ${programName(user)} (process ${user})`;
  if (isClaimed(real)) return 'is in exclusive use, for example by a mount in another namespace';
  if (isReadOnlyDevice(device)) return 'is read-only';
  return isDrbdDevice(device) ? 'is a DRBD device itself' : undefined;
}

function isClaimed(path: string): boolean {
  const file = tryCall(() => openSync(path, constants.O_RDONLY | constants.O_EXCL), 'EBUSY');
  if (file !== undefined) closeSync(file);
  return file === undefined;
}

/** The signatures on a device: file systems, partition tables, RAID, LVM, LUKS and others. @throws Failure as runForOutput. */
export async function signaturesOn(path: string): Promise<{ readonly type: string; readonly label: string }[]> {
  const answer = await runOk('wipefs', ['--no-act', '--json', '--output', 'TYPE,LABEL', path]);
  if (isSilent(answer)) {
    // Older versions, such as that of EL8, print nothing for a blank device.
    if (await isBlankForBlkid(path)) return [];
    throw silenceFailure(answer);
  }
  const found: { type: string; label: string | null }[] = JSON.parse(answer.stdout).signatures ?? [];
  return found.map(({ type, label }) => ({ type, label: label ?? '' }));
}

export const blkidFoundNothing = 2;

/** blkid answers with its exit code. Only for a partition does it succeed without a signature, and print the entry in the disk's table. */
async function isBlankForBlkid(path: string): Promise<boolean> {
  const { code, stdout, stderr } = await run('blkid', ['-p', '-o', 'udev', path]);
  if (code === blkidFoundNothing) return stderr === '';
  return code === 0 && /^ID_PART_ENTRY_/m.test(stdout) && !/^ID_(FS|PART_TABLE)_TYPE=/m.test(stdout);
}
