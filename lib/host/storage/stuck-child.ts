import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readLocalFile } from '../files/local-file';
import { asIdentity, hasThreadIn, identify, type ProcessIdentity, stillRuns, workDone } from '../programs/processes';
import { forget, recall, recallAll, remember, remembersWithPrefix, runStateDirectory } from '../run-state';
import { endStandstill, hasStalled, noteStandstill, type Standstill } from '../standstill';
import { mountBehindLinks, readMounts } from './mounts';

// A child process that the storage has not answered outlives its action. The time for which it has made no progress is the standstill of
// that storage, and all agents read it here.

const stuckPrefix = 'storage+';

/** The child that still waits for the storage under a directory, whichever action left it behind; undefined when there is none. */
export function stuckChild(directory: string): ProcessIdentity | undefined {
  if (!remembersWithPrefix(stuckPrefix)) return undefined; // the common case, and cheaper to check than the mount table
  const record = stuckRecord(directory);
  const known = asIdentity(recall(record));
  if (!known || stillRuns(known)) return known;
  forget(record);
  endChildStandstill(known.pid);
  return undefined;
}

/** Records a waiting child, unless an earlier one still waits. Throws system errors. */
export function rememberStuckChild(directory: string, pid: number): void {
  const child = identify(pid);
  if (child && !stuckChild(directory)) remember(stuckRecord(directory), child);
}

/** Records that a child still waits, and returns its standstill. A disk that completes other writes meanwhile is only busy. */
export function noteChildStandstill(directory: string, pid: number, quietSeconds = 0): Standstill {
  const device = hasThreadIn(pid, 'D') ? mountBehindLinks(readMounts(), directory)?.device : undefined;
  const [, , , , writes] = (device && readLocalFile(`/sys/dev/block/${device}/stat`)?.match(/\d+/g)) || [];
  return noteStandstill(subjectOf(pid), `${identify(pid)?.startTime} ${workDone(pid)} ${writes}`, quietSeconds);
}

/** Whether some storage has stood still for `stall_timeout`. A stop then waits for nothing that may be blocked on it. */
export function hasStorageStalled(): boolean {
  const children = recallAll(stuckPrefix).flatMap((record) => asIdentity(record) ?? []);
  return children.some((child) => stillRuns(child) && hasStalled(subjectOf(child.pid)));
}

/** Whether these processes wait for the disk or for a processor, and neither they nor the storage have stood still for `stall_timeout`. */
export function areHeldUp(subject: string, pids: readonly number[]): boolean {
  const held = pids.filter((pid) => hasThreadIn(pid, 'D', 'R'));
  if (held.length === 0 || hasStorageStalled()) return false;
  return !noteStandstill(subject, held.map((pid) => `${pid}:${workDone(pid)}`).join()).isTooLong;
}

/** Where the heartbeat's child writes its errors. The end of an abandoned child is progress only if it has left none. */
export function lateErrorFile(directory: string): string {
  return join(runStateDirectory(), `late-error+${encodeURIComponent(directory)}`);
}

/** Returns the error that such a child has left, and deletes it. */
export function takeLateError(directory: string): string | undefined {
  const error = readLocalFile(lateErrorFile(directory));
  if (error !== undefined) rmSync(lateErrorFile(directory), { force: true });
  return error;
}

export function endChildStandstill(pid: number): void {
  endStandstill(subjectOf(pid));
}

function subjectOf(pid: number): string {
  return `storage-child+${pid}`;
}

/** The run state name for a waiting child. All directories of a file system share it, since the whole file system hangs. */
export function stuckRecord(directory: string): string {
  const mount = mountBehindLinks(readMounts(), directory);
  // On the local disk each directory has its own record: a local disk that hangs stops the node anyway.
  return `${stuckPrefix}${mount && mount.mountPoint !== '/' ? mount.device : directory.replaceAll('/', '+')}`;
}
