import { constants as fileConstants } from 'node:fs';
import { constants } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { runOk } from '../programs/run';
import { type BlockDevice, isReadOnlyDevice } from './block-device';

// The kernel's read-only flag of a block device. It keeps a file system from being mounted for writing, but must never be set under one
// that is mounted. So blockdev inherits an exclusive open of the device, which neither follows nor admits a mount in any namespace.

const runIfUnclaimed = `
  my ($device, $flags, $busy, @command) = @ARGV;
  $^F = 255;
  sysopen(DEVICE, $device, $flags) or $! == $busy ? exit : die "$device: $!\\n";
  exec @command or die "$command[0]: $!\\n";`;

/** Returns the output of blockdev, which does not run if the device is in use. */
async function blockdevIfFree({ real }: BlockDevice, options: readonly string[], deadline: Deadline): Promise<string> {
  const flags = fileConstants.O_RDONLY | fileConstants.O_EXCL | fileConstants.O_NONBLOCK;
  const claim = [real, String(flags), String(constants.errno.EBUSY)];
  return (await runOk('perl', ['-e', runIfUnclaimed, ...claim, 'blockdev', ...options, real], { deadline })).stdout;
}

const pauseMs = 500;
/** Reserved for the last attempt, so that its error is reported instead of a timeout. */
const lastAttemptMs = 2000;

/** Older kernels pass a change of the flag to the driver, which refuses it while a map is suspended or a path is offline. */
async function repeatWhileRefused<T>(attempt: () => Promise<T>, deadline: Deadline): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const isRefusal = error instanceof Failure && error.id === 'command-failed';
      if (!isRefusal || deadline.remaining() < pauseMs + lastAttemptMs) throw error;
    }
    await deadline.sleep(pauseMs);
  }
}

/** Does nothing if the device is in use. @throws Failure as runOk. */
export async function setReadOnlyFlag(device: BlockDevice, deadline: Deadline): Promise<void> {
  await blockdevIfFree(device, ['--setro'], deadline);
}

/** Does nothing if the device is writable or gone. @throws Failure as runOk. */
export async function clearReadOnlyFlag(device: BlockDevice, deadline: Deadline): Promise<void> {
  await repeatWhileRefused(async () => {
    if (isReadOnlyDevice(device)) await runOk('blockdev', ['--setrw', device.real], { deadline });
  }, deadline);
}

/**
 * Whether a device is read-only even without the flag, which is set afterwards. Kernels before 5.12 keep the storage's write protection in
 * the same flag, so the answer there is no. @throws Failure as runOk.
 */
export async function isReadOnlyWithoutFlag(device: BlockDevice, deadline: Deadline): Promise<boolean> {
  const ask = () => blockdevIfFree(device, ['--setrw', '--getro', '--setro'], deadline);
  return (await repeatWhileRefused(ask, deadline)) === '1';
}
