import { existsSync } from 'node:fs';
import { listeningPorts } from '../../../host/network/ports';
import { placeholderClient, unrecordedClients, writeClientRecords } from '../../../host/nfs/client-records';
import {
  cancelNotifications,
  endLockdGracePeriod,
  lockHolders,
  notifyLockHolders,
} from '../../../host/nfs/lock-holders';
import { lockdRuns, nfsPort } from '../../../host/nfs/ports';
import { run } from '../../../host/programs/run';
import { stopUnit } from '../../../host/programs/units';
import { sharedStorage } from '../../../host/storage/storage';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { attachedDataSets } from '../../../xcat/attached-data';
import type { NfsClients } from './saved-clients';
import { nfsRuns } from './service';

// The parts of a restart of the kernel's NFS server. Only a stop makes it close all files of its clients, and only a start begins the grace
// period in which they reclaim them.

const serverStepLimitMs = 10_000;
const stopTimeoutMs = 20_000;
/** A path written here makes lockd drop the locks on that file system (nfsd(7)). */
const unlockFile = '/proc/fs/nfsd/unlock_filesystem';

/** The unit ends the server before it unexports anything. @throws Failure `unit-stop`, `nfs-stays`. */
export async function stopServer(units: readonly string[], deadline: Deadline): Promise<void> {
  const runs = await nfsRuns(deadline);
  for (const unit of units) await stopUnit(unit, deadline, stopTimeoutMs);
  const ended = () => !listeningPorts().has('tcp', nfsPort);
  if (!runs || (await waitUntil(ended, deadline.within(serverStepLimitMs)))) return;
  throw new Failure('nfs-stays', `nfs: the kernel still serves tcp port ${nfsPort}; it may be blocked on the storage`);
}

/** Where lockd outlives the server, its locks keep the shared file system busy. @throws Failure `storage-*`. */
export async function dropLocks(deadline: Deadline): Promise<void> {
  for (const { directory, attachments } of attachedDataSets()) {
    for (const path of [directory, ...attachments.flatMap(({ siteMounts = [] }) => siteMounts)]) {
      await sharedStorage(directory, deadline, serverStepLimitMs).overwrite(unlockFile, `${path}\n`);
    }
  }
}

/** Returns the clients of the running server that must be recorded before it stops. Throws system errors. */
export function clientsToRecord(): NfsClients {
  return { v4: unrecordedClients(), v3: lockHolders() };
}

/** Makes the stopped server wait for these clients after its start. @throws Failure `unit-start`, or as runOk. */
export async function restoreClientRecords(
  { v4, v3 }: NfsClients,
  mode: 'add' | 'replace',
  deadline: Deadline,
): Promise<void> {
  // The first start after a boot would run this unit afterwards, and it would end lockd's grace period.
  if (v3.length > 0 && !existsSync('/run/sm-notify.pid')) {
    await run('systemctl', ['start', 'rpc-statd-notify.service'], { deadline, timeoutMs: serverStepLimitMs });
  }
  // An already running lockd starts no grace period of its own, but honours that of NFSv4.
  const borrowsGrace = v3.length > 0 && (await lockdRuns(deadline));
  await writeClientRecords(borrowsGrace ? [...v4, placeholderClient] : v4, mode, deadline);
}

/**
 * Tells NFSv3 clients to reclaim their locks. `holders` is keyed by the address or name under which they know the server. @throws as
 * notifyLockHolders.
 */
export async function requestLockReclaim(
  holders: ReadonlyMap<string, readonly string[]>,
  deadline: Deadline,
): Promise<void> {
  await cancelNotifications(deadline);
  if ([...holders.values()].flat().length === 0) endLockdGracePeriod();
  await Promise.all([...holders].map(([server, clients]) => notifyLockHolders(clients, server, deadline)));
}
