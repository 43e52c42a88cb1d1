import { isBelow } from '../../host/files/paths';
import { blockedPath } from '../../host/programs/blocked-path';
import { identityOf, isAlive, type ProcessIdentity } from '../../host/programs/processes';
import { loadState, runRecords, storeState } from '../../host/run-state';
import { readMounts, resolveMount, resolveSymlinks } from '../../host/storage/mounts';
import { rememberStuckChild } from '../../host/storage/stuck-child';

// The child that settles the files reads the host's own disks too. So its standstill says nothing about the shared storage, unless it waits
// for a file there.

interface StuckRun extends ProcessIdentity {
  readonly path?: string | undefined;
}

/** Charges a child that has survived SIGKILL to the file that it waits for. Throws system errors. */
export function rememberStuckRun(directory: string, pid: number): void {
  const child = identityOf(pid);
  const path = blockedPath(pid);
  if (path !== undefined && isOnStorageOf(directory, path)) rememberStuckChild(directory, pid);
  else if (child) storeState(runRecords.hostFilesStuckRun, { ...child, path } satisfies StuckRun);
}

/** Such a child keeps the lock of the files. @throws Error while it waits. */
export function requireNoStuckRun(): void {
  const run = loadState(runRecords.hostFilesStuckRun) as StuckRun | undefined;
  if (run && isAlive(run))
    throw new Error(`${run.path ?? 'a file'} does not answer: process ${run.pid} still waits for it`);
}

function isOnStorageOf(directory: string, path: string): boolean {
  const mounts = readMounts();
  const storage = resolveMount(mounts, directory);
  if (storage && storage.mountPoint !== '/') return resolveMount(mounts, path)?.device === storage.device;
  return isBelow(path, [directory, resolveSymlinks(mounts, directory)]);
}
