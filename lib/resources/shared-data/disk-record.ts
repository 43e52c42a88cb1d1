import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { anyText } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { PerResourceState, runRecords } from '../../host/run-state';
import { type BlockDevice, blockDevice, hostUseText, isReadOnlyDevice } from '../../host/storage/block-device';
import { type Mount, mountAt, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import { tryCall } from '../../ocf/failure';

// What xcat-disk, the resource below the Filesystem resource, records for its stop. Nothing here opens the device: on a passive node it may
// be reserved by the other one.

export interface DiskRecord {
  /** Where the Filesystem resource mounts the disk. */
  readonly directory: string;
  /** The parameter `device`. */
  readonly path: string;
  /** Where the path has led. udev may remove or change a link while the disk is mounted. */
  readonly seen?: SeenDevice | undefined;
  /** What the host was using the device for before the start. Only for a name such as /dev/sdb, which may lead to a local disk. */
  readonly otherUse?: string | undefined;
  /** The overlays that had a layer on the disk when the paths were detached. */
  readonly overlays?: readonly string[];
}

export interface SeenDevice {
  /** The device node. */
  readonly node: string;
  /** Tells the device from a later one with the same node. */
  readonly identity: string;
}

export const diskRecords = new PerResourceState<DiskRecord>(runRecords.disk, 'xcat-disk', {
  directory: anyText,
  path: anyText,
});

/** Records the disk, unless an earlier action has. Throws system errors. */
export function recordDisk(resource: string, path: string, directory: string): void {
  if (!diskRecords.recall(resource)) diskRecords.remember(resource, describeDisk(path, directory));
}

/**
 * Whether the resource runs here. It does wherever the directory is mounted, even without a start: Pacemaker would otherwise restart all
 * that is above it when it is added to a running pair. A mount of a read-only device does not count, because only a start lifts the guard.
 */
export function isDiskResourceRunning(resource: string, path: string, directory: string): boolean {
  const device = blockDevice(path);
  if (!hostMountAt(directory) || (device && isReadOnlyDevice(device)))
    return diskRecords.recall(resource) !== undefined;
  tryCall(() => recordDisk(resource, path, directory));
  return true;
}

export function describeDisk(path: string, directory: string): DiskRecord {
  const device = blockDevice(path);
  const isKernelName = dirname(path) === '/dev';
  const otherUse = device && isKernelName && !hostMountAt(directory) ? hostUseText(device) : undefined;
  return { directory, path, seen: seenAt(path), otherUse };
}

/** Adds what is known once the shared data has been found on a mount. Throws system errors. */
export function recordMountedDisk(resource: string, { source }: Mount, overlays: readonly string[]): void {
  const record = diskRecords.recall(resource);
  if (record)
    diskRecords.remember(resource, { ...record, seen: seenAt(source) ?? record.seen, otherUse: undefined, overlays });
}

/** The device that was recorded, if it still exists. */
export function recordedDevice(seen: SeenDevice | undefined): BlockDevice | undefined {
  return seen && seenAt(seen.node)?.identity === seen.identity ? blockDevice(seen.node) : undefined;
}

export function hostMountAt(directory: string): Mount | undefined {
  return mountAt(readMounts(), resolveSymlinks(readMounts(), directory));
}

export function seenAt(path: string): SeenDevice | undefined {
  const device = blockDevice(path);
  if (!device) return undefined;
  const sysfs = `/sys/dev/block/${device.numbers}`;
  // A new device gets a new directory in sysfs, except for a loop device. Kernels before 5.15 have no diskseq.
  const marks = ['diskseq', 'loop/backing_file'].map((name) => tryCall(() => readLocalFile(`${sysfs}/${name}`)));
  return { node: device.real, identity: [device.numbers, tryCall(() => statSync(sysfs).ino), ...marks].join() };
}
