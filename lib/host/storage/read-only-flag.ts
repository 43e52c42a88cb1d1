import { constants as fileConstants } from 'node:fs';
import { constants } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { runOk } from '../programs/run';
import type { BlockDevice } from './block-device';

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

/** Does nothing if the device is in use. @throws Failure as runOk. */
export async function setReadOnlyFlag(device: BlockDevice, deadline: Deadline): Promise<void> {
  await blockdevIfFree(device, ['--setro'], deadline);
}

/** @throws Failure as runOk. */
export async function clearReadOnlyFlag({ real }: BlockDevice, deadline: Deadline): Promise<void> {
  await runOk('blockdev', ['--setrw', real], { deadline });
}

/**
 * Whether a device is read-only even without the flag, which is set afterwards. Kernels before 5.12 keep the storage's write protection in
 * the same flag, so the answer there is no. @throws Failure as runOk.
 */
export async function isReadOnlyWithoutFlag(device: BlockDevice, deadline: Deadline): Promise<boolean> {
  return (await blockdevIfFree(device, ['--setrw', '--getro', '--setro'], deadline)) === '1';
}
