import { hostname } from 'node:os';
import { blockAllNfs, unblockAllNfs } from '../../../host/nfs/ports';
import type { ActionContext } from '../../../ocf/agent';
import { errorText } from '../../../ocf/failure';
import { asWarning } from '../../../ocf/log';
import { restoreOrWarn, type SavedState } from '../../saved-state/saved-state';
import { type RequestedServices, type ServiceInstance, toServiceNames } from '../selection';
import { type StartedState, servesNfs, startedState, updateStartedState } from '../started-services';
import { blockNfsClients, isNfsBlocked, releaseNfsClients, virtualIps } from './block-clients';
import { installExports, revertExports } from './exports';
import { noClients, readSavedClients, withNfsSaveLock } from './saved-clients';
import { clientsToRecord, requestLockReclaim, restoreClientRecords, stopServer } from './server';
import { exportsOnlyShared, hasEditedExports, nfs, nfsRuns, reexport } from './service';

// The NFS part of a start of xcat-services.
//
// The server keeps its client lists on the local disk. xcatha-clients copies them and the exports to the saved state, and the next node
// merges them into its own before it starts the server. The stock agents do not fit: nfsserver moves the host's one server and all of
// /var/lib/nfs, which would end a passive node's own exports and hang statd with the storage, and nfsnotify serves only that layout.
// exportfs needs a resource for each path and client while xCAT edits /etc/exports, and portblock needs fixed ports for mountd and lockd.

/**
 * Installs the management node's exports, which decide whether the server is started. `earlierState` is what an earlier start has left.
 * Returns the fields for the resource's state. @throws Failure `storage-*`.
 */
export async function prepareNfs(
  asked: RequestedServices,
  except: readonly string[],
  earlierState: StartedState | undefined,
  savedState: SavedState | undefined,
  { instance, deadline, log }: ActionContext,
): Promise<Pick<StartedState, 'nfs' | 'restoreWarnings'>> {
  if (!asked.names.includes('nfs')) {
    const isElsewhere = except.includes('network') || startedState.all(instance).some((other) => other.nfs);
    return isElsewhere ? {} : { nfs: 'unmanaged' };
  }
  if (earlierState && servesNfs(earlierState) && startedState.resources().includes(instance)) return { nfs: 'serving' };
  if (!savedState) await revertExports();
  if (!savedState || nfs.units().length === 0) return { nfs: 'unmanaged' };
  const install = async () => {
    for (const line of await withNfsSaveLock(deadline, () => installExports(savedState)))
      log.warning(`nfs: the exports of the previous active node replace this node's line: ${line}`);
  };
  const restoreWarnings: string[] = [];
  return (await restoreOrWarn('NFS exports', install(), restoreWarnings))
    ? { nfs: 'starting' }
    : { nfs: 'unmanaged', restoreWarnings };
}

/** Unblocks NFS clients if the resource has no NFS server to take over. Never throws. */
export async function startWithoutNfs(
  { nfs: stage, services }: StartedState,
  asked: RequestedServices,
  context: ActionContext,
): Promise<void> {
  const { instance, deadline, log } = context;
  if (stage === undefined || (stage === 'starting' && toServiceNames(services).includes('nfs'))) return;
  try {
    if (stage === 'starting') updateStartedState(instance, () => ({ nfs: 'serving' }));
    // The site has excluded the NFS server from the cluster's control.
    if (!asked.names.includes('nfs') && hasEditedExports()) {
      await revertExports();
      await reexport(deadline);
    }
  } catch (error) {
    log.warning(`nfs: ${errorText(error)}`);
  }
  await releaseNfsClients(virtualIps(), context);
}

/**
 * Starts the server with `start`, so that the clients of the previous active node reclaim their files and locks. A server that runs for
 * this host's own exports is restarted, and its clients do the same. @throws what `start` throws; Failure `unit-stop`, `nfs-stays`.
 */
export async function takeOverNfs<T>(
  { units }: ServiceInstance,
  { nfs: stage, nfsRanBefore }: StartedState,
  savedState: SavedState | undefined,
  context: ActionContext,
  start: () => Promise<T>,
): Promise<T> {
  const { instance, node = hostname(), deadline, log } = context;
  if (stage !== 'starting' || !savedState) return start();
  const warn = asWarning(log, 'nfs: clients may lose their locks');
  const ips = virtualIps();
  const servesOwn = nfsRanBefore && !exportsOnlyShared();
  const [saved, runs] = await Promise.all([
    readSavedClients(savedState).catch(warn),
    nfsRuns(deadline),
    blockNfsClients(
      ips.filter((ip) => !isNfsBlocked(ip)),
      context,
    ),
    servesOwn && blockAllNfs(deadline).catch(warn),
  ]);
  const { v4, v3 } = saved ?? noClients;
  const own = servesOwn ? clientsToRecord() : noClients;
  const all = { v4: [...v4, ...own.v4], v3: [...v3, ...own.v3] };
  try {
    if (runs) await stopServer(units, deadline);
    // Old records of this node would make the grace period wait for clients that have gone.
    await restoreClientRecords(all, saved && !servesOwn ? 'replace' : 'add', deadline).catch(warn);
    return await start();
  } finally {
    updateStartedState(instance, () => ({ nfs: 'serving' }));
    await Promise.all([releaseNfsClients(virtualIps(), context), servesOwn && unblockAllNfs(deadline).catch(warn)]);
    // Nothing records which address a client has mounted. It ignores the others.
    const holders = new Map([[node, own.v3], ...ips.map((ip) => [ip, v3] as const)]);
    if (v4.length + v3.length > 0)
      log.info(`nfs: ${v4.length} NFSv4 and ${v3.length} NFSv3 clients may reclaim their locks`);
    await requestLockReclaim(holders, deadline).catch(warn);
  }
}
