import { existsSync } from 'node:fs';
import { run } from '../../host/programs/run';
import { clearStall, recordStall, stallTimeoutMs } from '../../host/stall';
import { type BlockDevice, hostUseText, isSameDevice, stackedDevices } from '../../host/storage/block-device';
import { devicesAt, isDeviceFree } from '../../host/storage/device-use';
import { removeDeviceHolders } from '../../host/storage/disk-release';
import { sectorsWrittenTo } from '../../host/storage/stuck-child';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { isBelowAnotherResource } from './disk';
import { guardDisk, guardedDevice, liftGuard } from './disk-guard';
import { type DiskRecord, describeDisk, diskRecords, hostMountAt, recordDisk, recordedDevice } from './disk-record';

// The start and the stop of xcat-disk. The stop follows the Filesystem resource's unmount, and is the last action before another node may
// mount the disk.

/** The pauses between two attempts double from the first to the longest, ms. */
const firstPauseMs = 100;
const longestPauseMs = 2000;
/** Reserved for a last look at the device, and again for reporting, ms. */
const reserveMs = 2000;

/** @throws Failure `disk-busy`, `command-failed`; system errors. */
export async function startDisk(path: string, directory: string, context: ActionContext): Promise<void> {
  const guarded = guardedDevice();
  // The guard admits a read-only mount. That would be in the way of the cluster's, and its unmount writes nothing.
  if (guarded && isSameDevice(path, guarded) && hostUseText(guarded))
    await freeDisk(describeDisk(path, directory), context);
  recordDisk(context.instance, path, directory);
  await liftGuard(path, context.deadline);
}

/** Returns once the kernel says that nothing on this node has the disk. @throws Failure `disk-busy`. */
export async function stopDisk(record: DiskRecord, context: ActionContext): Promise<void> {
  const { instance, log } = context;
  if (record.otherUse !== undefined) {
    log.warning(`${record.path} is left alone, because this host was using it before the start: it ${record.otherUse}`);
  } else if (await isBeingDeleted(record, context)) {
    log.info(`${record.directory} stays mounted, because no resource is ordered after ${instance} any more`);
  } else {
    await freeDisk(record, context);
  }
  diskRecords.forget(instance);
  await guardDisk(context.deadline.reserving(reserveMs)).catch(asWarning(log, `${record.path} was not made read-only`));
}

/** The stop without a record or a directory. It cannot tell who may use the disk, so it ends nothing. @throws Failure `disk-busy`. */
export async function requireFreeDisk(path: string, deadline: Deadline): Promise<void> {
  const device = await busyDevice({ path, seen: undefined }, deadline);
  if (device) throw new Failure('disk-busy', `${device.real} is in use, and parameter directory is missing or invalid`);
}

/** Pacemaker also stops a resource that has been deleted, while the Filesystem resource keeps running. */
async function isBeingDeleted({ directory }: DiskRecord, { instance, deadline }: ActionContext): Promise<boolean> {
  return hostMountAt(directory) !== undefined && !(await isBelowAnotherResource(instance, deadline));
}

/** Ends all use of the disk on this node. @throws Failure `disk-busy`. */
async function freeDisk(record: DiskRecord, context: ActionContext): Promise<void> {
  const { instance, log } = context;
  const lookDeadline = context.deadline.reserving(reserveMs);
  const deadline = lookDeadline.reserving(reserveMs);
  const search = { paths: [record.directory], overlays: new Set(record.overlays) };
  const say = withoutRepeats(log.warning);
  let device = await busyDevice(record, lookDeadline);
  for (let pauseMs = firstPauseMs; device; pauseMs = Math.min(2 * pauseMs, longestPauseMs)) {
    say(`${device.real} is still in use after the unmount of ${record.directory}`);
    // The kernel may still be writing back a file system whose last holder has gone.
    const { isTooLong } = recordStall(stallSubject(instance), sectorsWrittenTo(device.numbers) ?? '');
    await flushExportCache(deadline);
    const left = await removeDeviceHolders(device, search, deadline, say);
    await deadline.sleep(pauseMs);
    device = await busyDevice(record, lookDeadline);
    if (device && (isTooLong || deadline.passed())) {
      const holders = left.join('; ') || 'no mount or process shows why';
      throw new Failure('disk-busy', `${device.real} stays in use, so no other node may mount it: ${holders}`);
    }
  }
  clearStall(stallSubject(instance));
}

/** The disk's device, unless it is free or gone. */
async function busyDevice(
  record: Pick<DiskRecord, 'path' | 'seen'>,
  deadline: Deadline,
): Promise<BlockDevice | undefined> {
  // A device that multipath has claimed as one of its paths cannot be mounted itself.
  const isMountable = (device: BlockDevice) => stackedDevices(device).length === 0;
  const recorded = recordedDevice(record.seen);
  const devices = recorded && isMountable(recorded) ? [recorded] : await devicesAt(record.path, deadline);
  for (const device of devices.filter(isMountable)) {
    if (!(await isDeviceFree(device, deadline.within(stallTimeoutMs())))) return device;
  }
  return undefined;
}

/** The NFS server's caches keep a mount that it has exported. It fills them again as its clients need. */
async function flushExportCache(deadline: Deadline): Promise<void> {
  if (existsSync('/proc/net/rpc/nfsd.export')) await run('exportfs', ['-f'], { deadline, timeoutMs: 5000 });
}

function stallSubject(resource: string): string {
  return `disk+${resource}`;
}

function withoutRepeats(say: (text: string) => void): (text: string) => void {
  const said = new Set<string>();
  return (text) => {
    if (!said.has(text)) say(text);
    said.add(text);
  };
}
