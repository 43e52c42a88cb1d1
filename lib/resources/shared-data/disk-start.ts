import { hostUseText, isSameDevice } from '../../host/storage/block-device';
import type { ActionContext } from '../../ocf/agent';
import { guardedDevice, liftGuard } from './disk-guard';
import { describeDisk, recordDisk } from './disk-record';
import { freeDisk } from './disk-stop';

/** The start of xcat-disk. @throws Failure `disk-busy`, `command-failed`; system errors. */
export async function startDisk(path: string, directory: string, context: ActionContext): Promise<void> {
  const guarded = guardedDevice();
  // The guard admits a read-only mount. That would be in the way of the cluster's, and its unmount writes nothing.
  if (guarded && isSameDevice(path, guarded) && hostUseText(guarded))
    await freeDisk(describeDisk(path, directory), context);
  recordDisk(context.instance, path, directory);
  await liftGuard(path, context.deadline);
}
