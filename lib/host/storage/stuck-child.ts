import { rmSync } from 'node:fs';
import { readLocalFile } from '../files/local-file';
import {
  anyThreadIs,
  asIdentity,
  cpuAndIo,
  identityOf,
  isAlive,
  killProcess,
  type ProcessIdentity,
} from '../programs/processes';
import {
  dropState,
  hasStateWithPrefix,
  loadState,
  loadStates,
  type RunRecord,
  runFiles,
  runRecords,
  storeState,
} from '../run-state';
import { clearStall, hasStalled, recordStall, type StallDuration } from '../stall';
import { readMounts, resolveMount } from './mounts';

// A child process that the storage has not answered outlives its action. The time for which it has made no progress is the standstill of
// that storage, and all agents read it here.

const stuckPrefix = runRecords.stuckChild('');

/** The child that still waits for the storage under a directory, whichever action left it behind; undefined when there is none. */
export function stuckChild(directory: string): ProcessIdentity | undefined {
  if (!hasStateWithPrefix(stuckPrefix)) return undefined; // the common case, and cheaper to check than the mount table
  const known = asIdentity(loadState(stuckChildStateName(directory)));
  if (!known || isAlive(known)) return known;
  forgetChild(directory, known.pid);
  return undefined;
}

function forgetChild(directory: string, pid: number): void {
  dropState(stuckChildStateName(directory));
  clearChildStall(pid);
}

/** Kills the waiting child, if there is one, and forgets it even if it survives. */
export function killStuckChild(directory: string): void {
  const child = stuckChild(directory);
  if (!child) return;
  killProcess(child.pid);
  forgetChild(directory, child.pid);
}

/** Records a waiting child, unless an earlier one still waits. Throws system errors. */
export function rememberStuckChild(directory: string, pid: number): void {
  const child = identityOf(pid);
  if (child && !stuckChild(directory)) storeState(stuckChildStateName(directory), child);
}

/** Records that a child still waits, and returns its standstill. A disk that writes other data meanwhile is only busy. */
export function recordChildStall(directory: string, pid: number, quietSeconds = 0): StallDuration {
  const disk = anyThreadIs(pid, 'D') ? resolveMount(readMounts(), directory)?.device : undefined;
  // A disk that has stopped reading may still take writes, such as our own heartbeat.
  if (disk && hasStoppedReading(disk)) return recordStall(subjectOf(pid), undefined, quietSeconds);
  const written = disk && sectorsWrittenTo(disk);
  return recordStall(subjectOf(pid), `${identityOf(pid)?.startTime} ${cpuAndIo(pid)} ${written}`, quietSeconds);
}

/** Whether a device has reads under way, and has completed none since an earlier look found the same. */
function hasStoppedReading(device: string): boolean {
  const pendingReads = Number.parseInt(readLocalFile(`/sys/dev/block/${device}/inflight`) ?? '0', 10);
  return pendingReads > 0 && recordStall(`disk-reads+${device}`, diskCounter(device, 'sectorsRead')).seconds > 0;
}

/**
 * How much a device, given as major:minor, has written; undefined if it is no disk. The number of its writes would not show progress: it
 * includes the empty one that xcatha-flush causes each second, even on a frozen file system.
 */
export function sectorsWrittenTo(device: string): string | undefined {
  return diskCounter(device, 'sectorsWritten');
}

/** Positions in a block device's `stat` (the kernel's Documentation/block/stat.rst). */
const statFields = { sectorsRead: 2, sectorsWritten: 6 } as const;

function diskCounter(device: string, name: keyof typeof statFields): string | undefined {
  return readLocalFile(`/sys/dev/block/${device}/stat`)?.match(/\d+/g)?.[statFields[name]];
}

/** Whether some storage has stood still for `stall_timeout`. A stop then waits for nothing that may be blocked on it. */
export function hasStorageStalled(): boolean {
  const children = loadStates(stuckPrefix).flatMap((record) => asIdentity(record) ?? []);
  return children.some((child) => isAlive(child) && hasStalled(subjectOf(child.pid)));
}

/** Whether these processes wait for the disk or for a processor, and neither they nor the storage have stood still for `stall_timeout`. */
export function areWaitingForIoOrCpu(subject: string, pids: readonly number[]): boolean {
  const held = pids.filter((pid) => anyThreadIs(pid, 'D', 'R'));
  if (held.length === 0 || hasStorageStalled()) return false;
  return !recordStall(subject, held.map((pid) => `${pid}:${cpuAndIo(pid)}`).join()).isTooLong;
}

/** Returns and deletes the error of the heartbeat's child. The end of an abandoned child is progress only if it has left none. */
export function takeChildError(directory: string): string | undefined {
  const error = readLocalFile(runFiles.heartbeatErrors(directory));
  if (error !== undefined) rmSync(runFiles.heartbeatErrors(directory), { force: true });
  return error;
}

export function clearChildStall(pid: number): void {
  clearStall(subjectOf(pid));
}

function subjectOf(pid: number): string {
  return `storage-child+${pid}`;
}

/** The run state name for a waiting child. All directories of a file system share it, since the whole file system hangs. */
export function stuckChildStateName(directory: string): RunRecord {
  const mount = resolveMount(readMounts(), directory);
  // On the local disk each directory has its own record: a local disk that hangs stops the node anyway.
  return runRecords.stuckChild(mount && mount.mountPoint !== '/' ? mount.device : directory.replaceAll('/', '+'));
}
