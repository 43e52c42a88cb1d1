import { linkSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Deadline } from '../ocf/deadline';
import { errnoName, Failure, tryCall, withPathInErrors } from '../ocf/failure';
import { asIdentity, identityOf, isAlive, type ProcessIdentity } from './programs/processes';

/** The locks that this process holds. A file may also name this process because it could not be removed. */
const held = new Set<string>();

/**
 * Takes an exclusive lock on this node and returns a function that releases it. The lock of a dead process is ignored. `path` should be in
 * /run, so that a reboot clears it.
 * @throws Failure `locked`, which names the holder.
 */
export function takeLock(path: string): () => void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  const own = `${path}.${process.pid}`;
  try {
    withPathInErrors(own, () => writeFileSync(own, JSON.stringify(identityOf(process.pid)), { mode: 0o600 }));
    // link(2) is atomic, so the lock file always names its holder.
    while (!tryLink(own, path)) {
      const holder = holderOf(path);
      if (holder && isAlive(holder) && (holder.pid !== process.pid || held.has(path)))
        throw new Failure('locked', `process ${holder.pid} is still running on this node`);
      discardStale(path, holder);
    }
  } finally {
    tryCall(() => rmSync(own, { force: true }));
  }
  held.add(path);
  return () => {
    held.delete(path);
    // After a failed removal, other processes wait until this one ends.
    tryCall(() => rmSync(path, { force: true }));
  };
}

/** Runs `work` while holding the lock. @throws what `explain` makes of the error of takeLock. */
export async function withLock<T>(
  path: string,
  work: () => Promise<T>,
  explain = (error: unknown) => error,
): Promise<T> {
  let release: () => void;
  try {
    release = takeLock(path);
  } catch (error) {
    throw explain(error);
  }
  return work().finally(release);
}

/** Runs `work` while holding the lock. If `patience` expires first, `work` runs without it, because the holder may be hung. */
export async function withLockOrTimeout<T>(path: string, patience: Deadline, work: () => Promise<T>): Promise<T> {
  let release: (() => void) | undefined;
  while (!release && !patience.passed()) {
    try {
      release = takeLock(path);
    } catch (error) {
      if (!(error instanceof Failure && error.id === 'locked')) break; // no room in /run
      await patience.sleep(20);
    }
  }
  return work().finally(release);
}

/** Returns the PID of the running process that holds the lock, if any. */
export function lockHolder(path: string): number | undefined {
  const holder = holderOf(path);
  return holder && isAlive(holder) ? holder.pid : undefined;
}

function tryLink(from: string, to: string): boolean {
  const link = () => {
    linkSync(from, to);
    return true;
  };
  return tryCall(link, 'EEXIST') ?? false;
}

/** Moves a dead process's lock out of the way; one that was taken meanwhile is put back. */
function discardStale(path: string, stale: ProcessIdentity | undefined): void {
  const aside = `${path}.stale.${process.pid}`;
  try {
    renameSync(path, aside);
  } catch (error) {
    if (errnoName(error) === 'ENOENT') return;
    throw error;
  }
  const moved = holderOf(aside);
  if (moved && (moved.pid !== stale?.pid || moved.startTime !== stale.startTime)) tryLink(aside, path);
  rmSync(aside, { force: true });
}

function holderOf(path: string): ProcessIdentity | undefined {
  return asIdentity(tryCall(() => JSON.parse(readFileSync(path, 'utf8'))));
}
