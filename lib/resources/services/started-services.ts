import { networkInterfaces } from 'node:os';
import { anyList, anyObject, type FieldTypes, flag, ifValid } from '../../host/files/json';
import { type Listener, listenersOfPids } from '../../host/network/ports';
import { isAlive, type ProcessIdentity } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import { dropState, loadState, PerResourceState, runRecords, storeState } from '../../host/run-state';
import type { SharedPath } from '../../host/storage/shared-path';
import type { ActionContext } from '../../ocf/agent';
import { dataSetInUse } from '../../xcat/attached-data';
import type { SiteTable } from '../../xcat/client';
import { forgetSavedSite, lastSavedSite, saveSite } from '../saved-state/saved-site';
import type { SavedState } from '../saved-state/saved-state';
import type { ServiceName } from './catalogue';
import type { RequestedServices, RequiredService, ServiceInstance } from './selection';

/**
 * The state of an xcat-services resource on this node, for its stop, its monitors and other processes. A start can be killed
 * at any moment, so it records what it is about to do before it does it. The stored keys must not change: see `storedKeys`.
 */
export interface StartedState {
  /** The cluster's name for this node. */
  readonly node?: string | undefined;
  readonly services: readonly ServiceInstance[];
  /** The services that the parameters requested at the start. Undefined if an earlier release started the resource. */
  readonly asked?: RequestedServices;
  /** Services that the management node has been running, and that were not installed here at the start. */
  readonly missing?: readonly RequiredService[];
  /** The site settings. Until xcatd is up, they are the copy that the previous active node saved. */
  readonly site: SiteTable;
  readonly databaseHost: string | undefined;
  /** site.master is not the virtual address, so xCAT must not generate any configuration. */
  readonly hasWrongMaster?: boolean;
  /** The agent process that runs, or ran, the start. */
  readonly starter?: ProcessIdentity | undefined;
  /** The NFS server was already running before this node became active. */
  readonly nfsRanBefore: boolean;
  /**
   * How far the resource that is responsible for NFS has come. `serving`: this node has the current exports and clients, which are saved
   * for the next one. `unmanaged`: it does not take them over.
   */
  readonly nfs?: 'starting' | 'serving' | 'unmanaged';
  /** Services that wait for xcatd to generate their configuration. They are not monitored yet. */
  readonly pendingConfig?: readonly ServiceName[];
  /**
   * Services that were not started because they have nothing to do. Files that xCAT writes for them later are still saved for the next
   * node.
   */
  readonly idle?: readonly ServiceName[];
  /** The service directories that are attached to the shared data. */
  readonly attachedDirectories: readonly SharedPath[];
  /** The services whose current data is on this host's disk, because they were started without attached directories. */
  readonly unshared: readonly ServiceName[];
  /** Warnings about parts of the saved state that could not be restored, for example on a full disk. */
  readonly restoreWarnings?: readonly string[];
  /** Notices about configurations that an earlier release has regenerated at its start, with the path of each backup. */
  readonly replaced?: readonly string[];
  /** /etc/hosts has been restored, so it may now be saved for the next node. */
  readonly hostsRestored?: boolean;
  /** xcatd was seen to run its in.tftpd. */
  readonly tftp: boolean;
  /** The processes that held the services' ports at the end of the start. A monitor checks these first. */
  readonly listeners: readonly Listener[];
}

/** The fields that are stored under another name. A running resource may have been started by an earlier release. */
const storedKeys = {
  attachedDirectories: 'knowledge',
  pendingConfig: 'unmade',
  restoreWarnings: 'lacking',
  hostsRestored: 'settled',
} satisfies Partial<Record<keyof StartedState, string>>;

function withKeys(state: StartedState, renamings: readonly (readonly string[])[]): StartedState {
  const renamed = (key: string) => renamings.find(([from]) => from === key)?.[1] ?? key;
  return Object.fromEntries(Object.entries(state).map(([key, value]) => [renamed(key), value])) as StartedState;
}

/** The snapshot 3e3a6b7 attached no service directories, and its state alone lacks that list. */
function upgraded(stored: StartedState): StartedState {
  const { attachedDirectories = [], unshared = [], services } = stored;
  const names = services.map(({ name }) => name);
  return { ...stored, attachedDirectories, unshared: 'attachedDirectories' in stored ? unshared : names };
}

class RunningMemory extends PerResourceState<StartedState> {
  override recall(resource: string): StartedState | undefined {
    const stored = super.recall(resource);
    const toFields = Object.entries(storedKeys).map(([field, key]) => [key, field]);
    return stored && upgraded(withKeys(stored, toFields));
  }

  override remember(resource: string, state: StartedState): void {
    super.remember(resource, withKeys(state, Object.entries(storedKeys)));
  }
}

/** What each resource of the agent runs here, by its id in the cluster. `upgraded` supplies the other required fields. */
export const startedState = new RunningMemory(runRecords.startedServices, 'xcat-services', {
  services: anyList,
  site: anyObject,
  nfsRanBefore: flag,
  tftp: flag,
  listeners: anyList,
} as FieldTypes<StartedState>);

/** Whether a resource has the current NFS exports and clients. An earlier release recorded no stage. */
export function servesNfs({ nfs, services }: StartedState): boolean {
  return nfs ? nfs === 'serving' : services.some(({ name }) => name === 'nfs');
}

/** The site settings read from xcatd, and whether site.master was wrong. */
type CachedSite = Required<Pick<StartedState, 'site' | 'hasWrongMaster'>>;

/**
 * Caches the site settings read from xcatd, with site.master corrected if necessary. The cache is shared by all resources of the agent,
 * because one resource must not write the state of another, whose action may be running. @throws Failure `storage-*`; system errors.
 */
export async function cacheSiteTable(
  told: SiteTable,
  context: Pick<ActionContext, 'node' | 'deadline' | 'log'>,
): Promise<CachedSite> {
  const master = await correctedMaster(told, context);
  // With the wrong address xCAT's commands would query a name server that is not there, and send nodes to it. The monitor reports it.
  if (master !== undefined)
    context.log.warning(`site.master is ${told.master || 'empty'}, not ${master}: no configuration is regenerated`);
  const learnt = { site: { ...told, master: master ?? told.master }, hasWrongMaster: master !== undefined };
  storeState(runRecords.siteFromXcatd, learnt);
  return learnt;
}

/**
 * If site.master is not an address of this node, returns the virtual address that the node was set up with. Returns undefined if
 * site.master is correct, or no such address is recorded and held.
 */
export async function correctedMaster(
  { master }: SiteTable,
  { node, deadline }: Pick<ActionContext, 'node' | 'deadline'>,
): Promise<string | undefined> {
  const own = Object.values(networkInterfaces()).flatMap((nic) => nic?.map(({ address }) => address) ?? []);
  const directory = dataSetInUse()?.directory;
  if (own.includes(master) || !node || !directory) return undefined;
  const { nodeRecordFile } = await import('../../xcat/records/node-record.js');
  const ip = (await nodeRecordFile(directory, node).read(deadline))?.ip;
  return ip !== undefined && own.includes(ip) ? ip : undefined;
}

/** Returns the site settings if they have been read from xcatd since this node became active. */
export function cachedSite(): CachedSite | undefined {
  return ifValid<CachedSite>(loadState(runRecords.siteFromXcatd), { site: anyObject, hasWrongMaster: flag });
}

/**
 * Saves settings that were read while the services run, with the cached site.master. --change-address may replace that at any moment, even
 * during the write, and the next start would fail with the former address. @throws as saveSite.
 */
export async function saveRefreshedSite(site: SiteTable, savedState: SavedState): Promise<void> {
  const currentMaster = () => cachedSite()?.site.master ?? site.master;
  let master: string;
  do {
    master = currentMaster();
    await saveSite({ ...site, master }, savedState);
  } while (master !== currentMaster());
}

export function forgetSite(): void {
  dropState(runRecords.siteFromXcatd);
  forgetSavedSite();
}

/** Returns the state of a resource, updated with the cached site settings. */
export function readStartedState(resource: string): StartedState | undefined {
  const known = startedState.recall(resource);
  return known && { ...known, ...cachedSite() };
}

/** Returns the site settings that were read last. Those of the state are from the start. */
export function latestSite({ site }: StartedState): SiteTable {
  return lastSavedSite() ?? site;
}

/** Whether a start of any resource of the agent is under way on this node. */
export function isAnyStartRunning(): boolean {
  return startedState.all().some(({ starter }) => starter !== undefined && isAlive(starter));
}

/**
 * Merges `change` into the stored state of a resource, if it has one, and returns the result. A start never stores a copy of its own,
 * because another resource's start may have generated its configurations meanwhile (actions/pending-config.ts). Throws system errors.
 */
export function updateStartedState(
  resource: string,
  change: (known: StartedState) => Partial<StartedState>,
): StartedState | undefined {
  const known = startedState.recall(resource);
  if (!known) return undefined;
  const more = change(known);
  const state = { ...known, ...more };
  // Skip empty changes: the state may be that of another resource, whose action could be writing it.
  if (Object.keys(more).length > 0) startedState.remember(resource, state);
  return state;
}

/** Records directories that are about to be attached. Throws system errors. */
export function recordServicePaths(resource: string, places: readonly SharedPath[]): void {
  const isOther = ({ path }: SharedPath) => !places.some((place) => place.path === path);
  updateStartedState(resource, ({ attachedDirectories }) => ({
    attachedDirectories: [...attachedDirectories.filter(isOther), ...places],
  }));
}

/**
 * Records that a service has started, so that it is monitored from now on. If `started` is undefined, records it as idle. Throws system
 * errors.
 */
export function recordStarted(resource: string, name: ServiceName, started: ServiceInstance | undefined): void {
  updateStartedState(resource, ({ services, pendingConfig = [], idle = [] }) => {
    const listed = services.flatMap((one) => (one.name === name ? (started ?? []) : one));
    const now = started && !listed.includes(started) ? [...listed, started] : listed;
    const pids = now.flatMap(({ units }) => units.flatMap(unitProcesses));
    const others = idle.filter((one) => one !== name);
    return {
      services: now,
      pendingConfig: pendingConfig.filter((one) => one !== name),
      idle: started ? others : [...others, name],
      listeners: listenersOfPids(pids),
    };
  });
}
