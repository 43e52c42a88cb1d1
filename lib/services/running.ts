import { networkInterfaces } from 'node:os';
import { withFields } from '../host/files/json';
import { type Listener, listenersAmong } from '../host/network/ports';
import { type ProcessIdentity, stillRuns } from '../host/programs/processes';
import { unitProcesses } from '../host/programs/unit-processes';
import { forget, ResourceMemory, recall, remember } from '../host/run-state';
import type { Attachment } from '../host/storage/attachment';
import type { ActionContext } from '../ocf/agent';
import { forgetSavedSite } from '../role-state/saved-site';
import { attachedSet } from '../xcat/attached';
import type { SiteTable } from '../xcat/client';
import { readNodeRecord } from '../xcat/manifest';
import type { ServiceName } from './catalogue';
import type { RequestedServices, RequiredService, ServiceInstance } from './selection';

/** What a resource of xcat-services runs on this node, or sets out to run: written before the first service is touched. */
export interface Running {
  /** This node, by the cluster's name for it. */
  readonly node?: string | undefined;
  readonly services: readonly ServiceInstance[];
  /** What the parameters asked for at the start; undefined where an earlier release started the resource. */
  readonly asked?: RequestedServices;
  /** Services that the management node has been running, and that were not installed here at the start. */
  readonly missing?: readonly RequiredService[];
  /** Before xcatd is up, as the management node had it on the node before. */
  readonly site: SiteTable;
  readonly databaseHost: string | undefined;
  /** The site table names another master than the virtual address: xCAT must make nothing with it. */
  readonly hasWrongMaster?: boolean;
  /** The process that starts it, or has started it. */
  readonly starter?: ProcessIdentity | undefined;
  /** The NFS server ran before the management node came here. */
  readonly nfsRanBefore: boolean;
  /**
   * How far the resource that is responsible for NFS has come. `serving`: this node has the current exports and clients, which are saved
   * for the next one. `unmanaged`: it does not take them over.
   */
  readonly nfs?: 'starting' | 'serving' | 'unmanaged';
  /** Services that wait for xcatd to make their configuration: not yet watched. */
  readonly unmade?: readonly ServiceName[];
  /** Services with nothing to do here. What xCAT writes for them later is for the next node all the same. */
  readonly idle?: readonly ServiceName[];
  /** The services' directories that lie on the shared data; undefined where an older xcatha started the services. */
  readonly knowledge?: readonly Attachment[];
  /** What of the role state could not be restored here, such as on a full disk, and why. */
  readonly lacking?: readonly string[];
  /** What did not start on its configuration, which xCAT has made anew since, and where the former one is kept. */
  readonly replaced?: readonly string[];
  /** The services of those notices. */
  readonly backedUp?: readonly ServiceName[];
  /** The names have been restored: /etc/hosts is now what is saved for the next node. */
  readonly settled: boolean;
  /** xcatd was seen to run its in.tftpd. */
  readonly tftp: boolean;
  /** Who held the services' ports at the end of the start: what a monitor looks at first. */
  readonly listeners: readonly Listener[];
}

/** What each resource of the agent runs here, by its id in the cluster. */
export const running = new ResourceMemory<Running>('services', 'xcat-services', {
  services: 'list',
  site: 'object',
  nfsRanBefore: 'boolean',
  settled: 'boolean',
  tftp: 'boolean',
  listeners: 'list',
});

/** Whether a resource has the current NFS exports and clients. An earlier release recorded no stage. */
export function servesNfs({ nfs, services }: Running): boolean {
  return nfs ? nfs === 'serving' : services.some(({ name }) => name === 'nfs');
}

const siteMemory = 'xcat-site';

/** What xcatd has said of the site, and how far it can be relied on. */
type CachedSite = Required<Pick<Running, 'site' | 'hasWrongMaster'>>;

/**
 * Notes what xcatd has said of the site, with the address that site.master should have. For all resources of the agent: each writes its
 * own memory alone, since another one may be at work on it. @throws Failure `storage-*`; system errors.
 */
export async function cacheSiteTable(told: SiteTable, context: ActionContext): Promise<CachedSite> {
  const master = await correctedMaster(told, context);
  // With the wrong address xCAT's commands would query a name server that is not there, and send nodes to it. The monitor reports it.
  if (master !== undefined)
    context.log.warning(`site.master is ${told.master}, not ${master}: no configuration is regenerated`);
  const learnt = { site: { ...told, master: master ?? told.master }, hasWrongMaster: master !== undefined };
  remember(siteMemory, learnt);
  return learnt;
}

/**
 * The address that site.master must have, where it has one that is none of this node's: the virtual address with which the node was
 * set up. Undefined where site.master is right, or nobody has noted what would be.
 */
async function correctedMaster({ master }: SiteTable, { node, deadline }: ActionContext): Promise<string | undefined> {
  const own = Object.values(networkInterfaces()).flatMap((nic) => nic?.map(({ address }) => address) ?? []);
  const directory = attachedSet()?.directory;
  if (master === '' || own.includes(master) || !node || !directory) return undefined;
  const ip = (await readNodeRecord(directory, node, deadline))?.ip;
  return ip !== undefined && own.includes(ip) ? ip : undefined;
}

/** Whether xcatd has told of the site since the management node came here. */
export function isSiteCached(): boolean {
  return recall(siteMemory) !== undefined;
}

export function forgetSite(): void {
  forget(siteMemory);
  forgetSavedSite();
}

/** What a resource runs here, with the site as xcatd has told of it since. */
export function recallRunning(resource: string): Running | undefined {
  const known = running.recall(resource);
  return (
    known && { ...known, ...withFields<CachedSite>(recall(siteMemory), { site: 'object', hasWrongMaster: 'boolean' }) }
  );
}

/** Whether a start of any resource of the agent is under way on this node. */
export function isStarting(): boolean {
  return running.all().some(({ starter }) => starter !== undefined && stillRuns(starter));
}

/** Notes something more of what a resource runs. Throws system errors. */
export function updateState(resource: string, change: (known: Running) => Partial<Running>): void {
  const known = running.recall(resource);
  const more = known && change(known);
  // What has not changed is not written: another resource may be at work on its own memory.
  if (more && Object.keys(more).length > 0) running.remember(resource, { ...known, ...more });
}

/** From now on a service is missed when it is gone; undefined: there is nothing for it to do. Throws system errors. */
export function recordStarted(resource: string, name: ServiceName, started: ServiceInstance | undefined): void {
  updateState(resource, ({ services, unmade = [], idle = [] }) => {
    const now = services.flatMap((one) => (one.name === name ? (started ?? []) : one));
    const pids = now.flatMap(({ units }) => units.flatMap(unitProcesses));
    const others = idle.filter((one) => one !== name);
    return {
      services: now,
      unmade: unmade.filter((one) => one !== name),
      idle: started ? others : [...others, name],
      listeners: listenersAmong(pids),
    };
  });
}
