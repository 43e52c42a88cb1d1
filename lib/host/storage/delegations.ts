import type { Deadline } from '../../ocf/deadline';
import { leaseSeconds } from './nfs-statistics';
import { findNfs4Mount, isStartingOnNfs4, sharedStorage } from './storage';

// A daemon that hits a dead node's delegation or lock (delays.ts) times out and appears broken. So the start action accesses the files
// first and does the waiting. Both functions do nothing outside a start, or on storage other than NFSv4.

/** Longer than this, and the start reports that it is waiting, ms. */
const recallMs = 5000;
/** The client retries a lock every 30 s, s. */
const lockRetrySeconds = 35;
/**
 * Locks and unlocks each file; its first argument is the time limit. Node cannot lock files, and xCAT has Perl. On NFS, flock locks all
 * bytes of the file, so it conflicts with the locks that databases take.
 */
const lockEach = 'alarm shift; for (@ARGV) { my $file; open($file, "+<", $_) and flock($file, 2) }';

/**
 * Waits until no other client has a delegation on these files, or on those below these directories. Returns whether it had to wait.
 * @throws Failure `storage-*`.
 */
export async function recallDelegations(places: readonly string[], deadline: Deadline): Promise<boolean> {
  const paths = places.filter(isStartingOnNfs4);
  if (paths[0] === undefined) return false;
  const began = performance.now();
  await sharedStorage(paths[0], deadline, recallMs).perform({ op: 'recall', paths });
  return performance.now() - began > recallMs;
}

/**
 * Recalls the delegations on a database's files, then waits for the locks on those in its top directory. A lock that outlasts the lease has
 * a live holder, and is left for the database to report. @throws Failure `storage-*`.
 */
export async function recallDatabaseDelegations(directory: string, deadline: Deadline): Promise<void> {
  const mount = isStartingOnNfs4(directory) && findNfs4Mount(directory);
  if (!mount) return;
  await recallDelegations([directory], deadline);
  const lock = ['/usr/bin/perl', '-e', lockEach, String(leaseSeconds(mount) + lockRetrySeconds)];
  const words = ['/usr/bin/find', `${directory}/`, '-maxdepth', '1', '-type', 'f', '-exec', ...lock, '{}', '+'];
  await sharedStorage(directory, deadline, recallMs).run(words);
}
