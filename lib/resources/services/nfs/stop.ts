import { hostname } from 'node:os';
import { listeningPorts } from '../../../host/network/ports';
import { cancelNotifications, forgetLockHolders, resetNotifyHostname } from '../../../host/nfs/lock-holders';
import { blockAllNfs, lockdRuns, nfsPort, unblockAllNfs } from '../../../host/nfs/ports';
import { run } from '../../../host/programs/run';
import { startUnit } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { tryCall } from '../../../ocf/failure';
import { asWarning } from '../../../ocf/log';
import type { SavedState } from '../../saved-state/saved-state';
import { type ServiceInstance, toServiceNames } from '../selection';
import { type StartedState, servesNfs, startedState } from '../started-services';
import { blockNfsClients, virtualIps } from './block-clients';
import { saveExports, withdrawExports } from './exports';
import { type NfsClients, noClients, saveClients, withNfsSaveLock } from './saved-clients';
import { clientsToRecord, dropLocks, requestLockReclaim, restoreClientRecords, stopServer } from './server';
import { allSharedPaths, exportsOnlyShared, hasEditedExports, nfsRuns, sharedExports, xcatUsesNfs } from './service';

// The NFS part of a stop of xcat-services.

const startLimitMs = 60_000;

/** Call it before the resource leaves `startedState`: a repeated stop would save the files without the lines. Never throws. */
export async function saveExportsBeforeStop(savedState: SavedState | undefined, context: ActionContext): Promise<void> {
  const { instance, deadline, log } = context;
  const state = startedState.resources().includes(instance) ? startedState.recall(instance) : undefined;
  if (!savedState || !state || !servesNfs(state)) return;
  await withNfsSaveLock(deadline, () => saveExports(savedState)).catch(
    asWarning(log, 'the NFS exports were not saved for the next node'),
  );
}

/**
 * Stops the server, so that no client keeps the shared directory busy, and takes the management node's exports away. Where the server ran
 * before for this host's own exports, it is started again. @throws Failure `unit-stop`, `nfs-stays`.
 */
export async function handOverNfs(
  { units }: ServiceInstance,
  state: StartedState | undefined,
  savedState: SavedState | undefined,
  context: ActionContext,
): Promise<void> {
  const { deadline, log } = context;
  const warn = asWarning(log, 'nfs');
  await blockNfsClients(virtualIps(), context);
  if (savedState && state && servesNfs(state))
    await withNfsSaveLock(deadline, () => saveClients(savedState)).catch(warn);
  const wasStarted = state !== undefined && toServiceNames(state.services).includes('nfs');
  // If the exports cannot be read, the server stays stopped.
  const servesOwn = tryCall(exportsOnlyShared) === false && (wasStarted ? state.nfsRanBefore : await nfsRuns(deadline));
  if (servesOwn) await blockAllNfs(deadline).catch(warn);
  const own = servesOwn ? clientsToRecord() : noClients;
  await stopServer(units, deadline);
  await withdrawExports(allSharedPaths()).catch(warn);
  const keepsLocks = await lockdRuns(deadline);
  if (keepsLocks) await dropLocks(deadline).catch(warn);
  if (servesOwn) return resumeOwnExports(units, own, context);
  try {
    await cancelNotifications(deadline);
    if (!keepsLocks) forgetLockHolders();
  } catch (error) {
    warn(error);
  }
}

/** A server that does not start is no reason to fence the node. @throws as stopServer. */
async function resumeOwnExports(units: readonly string[], clients: NfsClients, context: ActionContext): Promise<void> {
  const { node = hostname(), deadline, log } = context;
  const warn = asWarning(log, "nfs: this node's own exports");
  await restoreClientRecords(clients, 'add', deadline).catch(warn);
  await startUnit(units[0] ?? '', deadline.within(Math.min(startLimitMs, deadline.remaining() / 2))).catch(warn);
  if (sharedExports().length > 0) {
    log.error(
      "nfs: this node's own exports are stopped, because the shared paths could not be taken out of /etc/exports",
    );
    await stopServer(units, deadline);
  }
  await unblockAllNfs(deadline).catch(warn);
  await requestLockReclaim(new Map([[node, clients.v3]]), deadline).catch(warn);
}

/** Runs at boot, before the server starts, and does the cleanup that a crash kept the stop from doing. Throws system errors. */
export async function cleanUpNfsAtBoot(places: readonly string[], deadline: Deadline): Promise<void> {
  if (!xcatUsesNfs()) return;
  await resetNotifyHostname();
  if (!hasEditedExports()) return;
  await withdrawExports(places);
  // The table of current exports has survived the crash.
  if (!listeningPorts().has('tcp', nfsPort)) await run('exportfs', ['-au'], { deadline, timeoutMs: 5000 });
}
