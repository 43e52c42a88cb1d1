import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { installFile, removeFile, replaceWithLink } from '../../host/files/atomic-file';
import { anyText } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { linkTarget } from '../../host/files/paths';
import { lockHolder, withLockOrTimeout } from '../../host/lock';
import { locks, PerResourceState, runRecords } from '../../host/run-state';
import {
  type BlockDevice,
  blockDevice,
  hostUseText,
  isMultipathMember,
  isReadOnlyDevice,
  isSameDevice,
  lowerDevices,
  stackedDevices,
} from '../../host/storage/block-device';
import { clearReadOnlyFlag, isReadOnlyWithoutFlag, setReadOnlyFlag } from '../../host/storage/read-only-flag';
import type { Deadline } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { nodeAttributes, noValue, setAttribute } from '../../pacemaker/node-attributes';
import { diskRecords, recordedDevice, type SeenDevice, seenAt } from './disk-record';

// The guard of a shared disk: its device is read-only on every host on which xcat-disk does not run, so the kernel refuses a second mount.

/** A link to the guarded device. It is in /etc, because the boot needs it before /var is mounted. The packages' scripts read it too. */
const guardLink = '/etc/xcatha.disk';
const udevRuleFile = '/etc/udev/rules.d/99-xcatha-disk.rules';
const guardMs = 5000;

/** The devices that may have our flag, by their numbers. The name of the disk can lead to another device at any time. */
const flaggedDevices = new PerResourceState<SeenDevice>(runRecords.flaggedDevice, '', {
  node: anyText,
  identity: anyText,
});

export function hasGuard(): boolean {
  return linkTarget(guardLink) !== undefined;
}

/** Tells a removal on another node whether the disk could be mounted for writing here without xcat-disk. Never throws. */
export async function reportGuard(): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.diskGuard, hasGuard() ? '1' : noValue));
}

/** The guarded device, while it is read-only. */
export function guardedDevice(): BlockDevice | undefined {
  const device = blockDevice(guardLink);
  return device && isReadOnlyDevice(device) ? device : undefined;
}

/** Sets the flag, unless xcat-disk runs here or the device is in use. @throws Failure as runOk. */
export async function guardDisk(deadline: Deadline): Promise<void> {
  const device = blockDevice(guardLink);
  if (!device) return;
  const isWanted = mayHaveFlag(device);
  // Release 0.12.0 has set flags without a record.
  if (isWanted || isReadOnlyDevice(device)) recordFlag(device);
  if (isWanted && !isReadOnlyDevice(device)) await unlessStarted((by) => setReadOnlyFlag(device, by), deadline);
  await clearRecordedFlags(deadline, isWanted ? device : undefined);
}

function mayHaveFlag(device: BlockDevice): boolean {
  // A loop device without a file would keep the flag for its next user.
  return device.bytes > 0 && !isBelowAnotherDevice(device);
}

/** The flag of such a device would make the one above it read-only for good: multipathd does that to a whole map. */
function isBelowAnotherDevice(device: BlockDevice): boolean {
  return isMultipathMember(device) || stackedDevices(device).length > 0;
}

function recordFlag({ numbers, real }: BlockDevice): void {
  const seen = seenAt(real);
  if (seen) tryCall(() => flaggedDevices.remember(numbers, seen));
}

/** Never throws: a former device that is offline must not fail a takeover. It stays on record for the next call. */
async function clearRecordedFlags(deadline: Deadline, except?: BlockDevice): Promise<void> {
  const by = deadline.within(guardMs);
  for (const numbers of flaggedDevices.resources().filter((one) => one !== except?.numbers)) {
    const device = recordedDevice(flaggedDevices.recall(numbers));
    if (!device || (await succeeds(clearReadOnlyFlag(device, by)))) tryCall(() => flaggedDevices.forget(numbers));
  }
}

/** Clears the flag for a start of xcat-disk, which has been recorded. @throws Failure as runOk. */
export async function liftGuard(path: string, deadline: Deadline): Promise<void> {
  await withLockOrTimeout(locks.diskGuard, deadline.within(2 * guardMs), async () => {
    const device = blockDevice(path);
    await clearRecordedFlags(deadline, device);
    if (device) await clearReadOnlyFlag(device, deadline);
  });
}

/** Whether the device would be read-only even after a start of xcat-disk. @throws Failure as runOk. */
export async function isWriteProtected(device: BlockDevice, deadline: Deadline): Promise<boolean> {
  if (guardedDevice()?.numbers !== device.numbers) return isReadOnlyDevice(device);
  if (lowerDevices(device).some(isReadOnlyDevice)) return true;
  return (await unlessStarted((by) => isReadOnlyWithoutFlag(device, by), deadline)) ?? false;
}

function isStarted(): boolean {
  return diskRecords.resources().length > 0;
}

function unlessStarted<T>(work: (deadline: Deadline) => Promise<T>, deadline: Deadline): Promise<T | undefined> {
  const by = deadline.within(guardMs);
  const isAllowed = () => lockHolder(locks.diskGuard) === process.pid && !isStarted();
  return withLockOrTimeout(locks.diskGuard, by, async () => (isAllowed() ? work(by) : undefined));
}

/** Whether updateGuard would change nothing. */
export function isGuardCurrent(path: string | undefined): boolean {
  if (path === undefined) return !hasGuard();
  const device = blockDevice(guardLink);
  const isFlagCurrent = !device || isStarted() || isReadOnlyDevice(device) === mayHaveFlag(device);
  return areFilesCurrent(nameAtBoot(path)) && isFlagCurrent;
}

function areFilesCurrent(name: string): boolean {
  return linkTarget(guardLink) === name && readLocalFile(udevRuleFile) === udevRule(name);
}

/** From now on, guards the device at `path` and no other. @throws Failure as runOk; system errors. */
export async function updateGuard(path: string | undefined, deadline: Deadline): Promise<void> {
  if (path === undefined) return removeGuard(deadline);
  const name = nameAtBoot(path);
  if (!areFilesCurrent(name)) {
    if (blockDevice(name)?.numbers !== blockDevice(guardLink)?.numbers) await removeGuard(deadline);
    await replaceWithLink(guardLink, name);
    await installFile(udevRuleFile, udevRule(name));
  }
  await guardDisk(deadline);
}

/** Clears the flag, and deletes what would set it again. @throws Failure as runOk; system errors. */
export async function removeGuard(deadline: Deadline): Promise<void> {
  if (!hasGuard()) return;
  await withLockOrTimeout(locks.diskGuard, deadline.within(2 * guardMs), async () => {
    const device = guardedDevice();
    if (device) await clearReadOnlyFlag(device, deadline);
    await clearRecordedFlags(deadline);
    removeFile(udevRuleFile);
    rmSync(guardLink, { force: true });
  });
}

/**
 * A name that leads to no other device during a boot. /dev/sdb may be a local disk then, and a link in /dev/disk may lead to a single path
 * until multipath has made its map.
 */
function nameAtBoot(path: string): string {
  const device = blockDevice(path);
  const isLocalDisk = device && isKernelName(path) && !isStarted() && hostUseText(device);
  if (!device || isLocalDisk || isBelowAnotherDevice(device)) return linkTarget(guardLink) ?? device?.path ?? path;
  const mapped = `/dev/mapper/${readLocalFile(`/sys/dev/block/${device.numbers}/dm/name`)?.trim()}`;
  return isSameDevice(mapped, device) ? mapped : device.path;
}

function isKernelName(path: string): boolean {
  return dirname(path) === '/dev';
}

/** systemd mounts a device only after udev's programs have ended. udev's sandbox cannot run xcatha itself. */
function udevRule(name: string): string {
  const pattern = name.replace('/dev/', '').replace(/[^\w./:+=@#,-]/g, '?');
  const match = `${isKernelName(name) ? 'KERNEL' : 'SYMLINK'}=="${pattern}"`;
  return `# Written by xcatha. Makes the shared disk read-only when it appears or changes, unless the cluster has started it on this host.
SUBSYSTEM=="block", ACTION=="add|change", ${match}, RUN+="/bin/systemctl restart xcatha-disk.service"
`;
}
