import { join } from 'node:path';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { findProcesses } from '../programs/process-search';
import { failureCause, failureText, isInstalled, run, runOk } from '../programs/run';
import { runWithTempDirectory } from '../run-state';
import type { BlockDevice } from './block-device';

// Which file system a device holds, and how large that is. Nothing here mounts the device, claims it or writes to it.

/** Each value is encoded as in the names below /dev/disk. A device without a file system has none. */
export interface FileSystemIdentity {
  readonly type: string | undefined;
  readonly uuid: string | undefined;
  readonly label: string | undefined;
}

const answerMs = 15_000;
const blkidFoundNothing = 2;

/**
 * blkid gets a copy of the start of the device, which is read past the page cache: another host writes to the disk, so cached blocks would
 * be outdated, and would hide a dead path. @throws Failure `command-timeout` if the device does not answer; `command-failed`.
 */
export async function readFileSystemIdentity({ real }: BlockDevice, deadline: Deadline): Promise<FileSystemIdentity> {
  const read = [`if=${real}`, 'iflag=direct', 'bs=2M', 'count=1', 'status=none'];
  // A process that waits for a dead path cannot be killed, so no second one is started.
  const hasNoReader = () => findProcesses((line) => line.startsWith(['dd', ...read].join(' '))).length === 0;
  if (!(await waitUntil(hasNoReader, deadline.within(answerMs), 1000)))
    throw new Failure('command-timeout', `an earlier read of ${real} still has no answer`);
  return runWithTempDirectory(async (directory) => {
    const copy = join(directory, 'start');
    const copied = await run('dd', [...read, `of=${copy}`], { deadline, timeoutMs: answerMs });
    if (copied.timedOut) throw new Failure('command-timeout', `a read of ${real} has no answer`);
    if (copied.code !== 0) throw new Failure('command-failed', failureCause(copied));
    const found = await run('blkid', ['-p', '-o', 'udev', copy], { deadline });
    if (found.code !== 0 && found.code !== blkidFoundNothing) throw new Error(failureText(found));
    const value = (name: string) => new RegExp(`^ID_FS_${name}=(.+)$`, 'm').exec(found.stdout)?.[1];
    return { type: value('TYPE'), uuid: value('UUID_ENC'), label: value('LABEL_ENC') };
  });
}

/** The space that a mounted file system takes on its device, in bytes. Undefined if its tools do not tell. @throws Failure as runOk. */
export async function fileSystemBytes(
  type: string,
  { real }: BlockDevice,
  mountPoint: string,
  deadline: Deadline,
): Promise<number | undefined> {
  const limit = { deadline, timeoutMs: answerMs };
  let geometry: string[] | undefined;
  if (/^ext[234]$/.test(type) && isInstalled('dumpe2fs')) {
    const { stdout } = await runOk('dumpe2fs', ['-h', real], limit);
    geometry = /^Block count: +(\d+)$.*^Block size: +(\d+)$/ms.exec(stdout)?.slice(1);
  } else if (type === 'xfs' && isInstalled('xfs_info')) {
    const { stdout } = await runOk('xfs_info', [mountPoint], limit);
    geometry = /^data += +bsize=(\d+) +blocks=(\d+)/m.exec(stdout)?.slice(1);
  }
  return geometry && Number(geometry[0]) * Number(geometry[1]);
}
