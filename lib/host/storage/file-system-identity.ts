import { join } from 'node:path';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { findProcesses } from '../programs/process-search';
import { type CommandResult, failureCause, failureText, isInstalled, requireOutput, run, runOk } from '../programs/run';
import { runWithTempDirectory } from '../run-state';
import { type BlockDevice, blkidFoundNothing } from './block-device';
import { directReadCommand } from './direct-read';

// Which file system or physical volume a device holds, and how large that is. Nothing here mounts the device, claims it or writes to it.

/** Each value is encoded as in the names below /dev/disk. A device without a file system has none. */
export interface FileSystemIdentity {
  readonly type: string | undefined;
  readonly uuid: string | undefined;
  readonly label: string | undefined;
}

const answerMs = 15_000;

/**
 * blkid gets a copy of the start of the device, which is read past the page cache: another host writes to the disk, so cached blocks would
 * be outdated, and would hide a dead path. @throws Failure `command-timeout` if the device does not answer; `command-failed`.
 */
export async function readFileSystemIdentity({ real }: BlockDevice, deadline: Deadline): Promise<FileSystemIdentity> {
  return runWithTempDirectory(async (directory) => {
    const copy = join(directory, 'start');
    const copied = await readDisks(directReadCommand(real, 'start'), `read of ${real}`, { deadline, outputFile: copy });
    if (copied.code !== 0) throw new Failure('command-failed', failureCause(copied));
    const found = await run('blkid', ['-p', '-o', 'udev', copy], { deadline });
    if (found.code !== 0 && found.code !== blkidFoundNothing) throw new Error(failureText(found));
    requireOutput(found);
    const value = (name: string) => new RegExp(`^ID_FS_${name}=(.+)$`, 'm').exec(found.stdout)?.[1];
    return { type: value('TYPE'), uuid: value('UUID_ENC'), label: value('LABEL_ENC') };
  });
}

/** One of LVM's physical volumes. */
export interface PhysicalVolume {
  readonly uuid: string;
  readonly path: string;
  /** The size of its device. */
  readonly bytes: number;
}

/** The physical volumes that LVM finds on this host, whichever host owns them. @throws Failure `command-timeout`, `command-failed`. */
export async function listPhysicalVolumes(deadline: Deadline): Promise<PhysicalVolume[]> {
  if (!isInstalled('pvs')) return [];
  // With --all, LVM examines each device, and ignores its hints. With --readonly, it takes no lock.
  const scope = ['--all', '--foreign', '--shared', '--readonly'];
  const format = ['--noheadings', '--nosuffix', '--units=b', '--separator=:', '--options=pv_uuid,dev_size,pv_name'];
  const result = await readDisks(['pvs', ...scope, ...format], 'run of pvs', { deadline });
  if (result.code !== 0) throw new Failure('command-failed', failureText(result));
  const rows = [...result.stdout.matchAll(/^ *([^\s:]+):(\d+):(\/.+)$/gm)];
  return rows.map(([, uuid = '', bytes, path = '']) => ({ uuid, path, bytes: Number(bytes) }));
}

/** A process that waits for a dead path cannot be killed, so no second one is started. @throws Failure `command-timeout`. */
async function readDisks(
  words: readonly [string, ...string[]],
  what: string,
  options: { readonly deadline: Deadline; readonly outputFile?: string },
): Promise<CommandResult> {
  const hasNoReader = () => findProcesses((line) => line === words.join(' ')).length === 0;
  if (!(await waitUntil(hasNoReader, options.deadline.within(answerMs), 1000)))
    throw new Failure('command-timeout', `an earlier ${what} still has no answer`);
  const [program, ...args] = words;
  const result = await run(program, args, { ...options, timeoutMs: answerMs });
  if (result.timedOut) throw new Failure('command-timeout', `a ${what} has no answer`);
  return result;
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
