import { resolve } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { diskHolders, singleNodeMount } from '../../host/storage/disk-holders';
import { holderText, removeDiskHolders, unmountIdleHolders } from '../../host/storage/disk-release';
import { type Mount, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import type { Respawns } from '../../host/storage/respawns';
import type { SharedPath } from '../../host/storage/shared-path';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { type Cib, constraints, descendants, nvpairValues, type XmlElement } from '../../pacemaker/cib';
import { dataSetOfResource } from '../../xcat/attached-data';
import { diskRecords, recordMountedDisk } from './disk-record';

// The Filesystem resource unmounts the disk after this agent's stop, and reports success even if another mount namespace still has it.

/**
 * Lets that unmount free a disk that only one node may mount. The disk may move without another stop, so each one does this, unless
 * xcat-disk runs below the Filesystem resource and will do it when the disk leaves. @throws Failure `path-busy` as removeDiskHolders.
 */
export async function releaseDisk(
  directory: string,
  detached: SharedPath[],
  context: ActionContext,
  respawns: Respawns,
): Promise<void> {
  const { deadline, isTrial, log } = context;
  const home = singleNodeMount(directory);
  if (!home || !(await isSharedDisk(home, directory, context))) return;
  const paths = detached.map(({ path }) => path);
  if (await leaveToDiskResource(home, directory, paths, context)) return;
  const search = { paths, overlays: new Set<string>() };
  const job = { home, deadline: deadline.reserving(4000), say: log.warning, respawns };
  if (!isTrial) return removeDiskHolders(search, job);
  for (const holder of await unmountIdleHolders(search, job))
    log.warning(`${home.source} is still in use; stop this process before the disk moves: ${holderText(holder)}`);
}

/** Without the storage, the directory lies on a local file system such as /var. After a failed start, nothing is on record. */
async function isSharedDisk(home: Mount, directory: string, { instance, deadline }: ActionContext): Promise<boolean> {
  const attached = dataSetOfResource(instance);
  if (attached) return attached.attachments.some(({ device }) => device === home.device);
  if (home.mountPoint === resolveSymlinks(readMounts(), directory)) return true;
  return (await queryMounters(home, deadline)).length > 0;
}

/** Records for xcat-disk what it cannot find out after the unmount. Returns false if this stop has to release the disk itself. */
async function leaveToDiskResource(
  home: Mount,
  directory: string,
  paths: string[],
  context: ActionContext,
): Promise<boolean> {
  const resource = diskResourceOf(directory);
  if (resource === undefined) return false;
  const overlays = new Set(diskRecords.recall(resource)?.overlays);
  const holders = await diskHolders(home, { paths, overlays });
  if (dataSetOfResource(context.instance)) tryCall(() => recordMountedDisk(resource, home, [...overlays]));
  return holders.length === 0 || isDiskResourceBelow(directory, context.deadline);
}

/** Whether xcat-disk will be stopped before the disk of a directory leaves this node. Never throws. */
export async function isDiskResourceBelow(directory: string, deadline: Deadline): Promise<boolean> {
  const resource = diskResourceOf(directory);
  // The record alone promises no stop: Pacemaker may have been stopped in maintenance mode, or the constraint deleted.
  return resource !== undefined && isBelowAnotherResource(resource, deadline).catch(() => false);
}

function diskResourceOf(directory: string): string | undefined {
  return diskRecords.resources().find((id) => {
    const mountPoint = diskRecords.recall(id)?.directory;
    return mountPoint !== undefined && isBelow(directory, [mountPoint]);
  });
}

/** Whether the running cluster has an order constraint by which a resource stops after another one. @throws Failure `cluster-down`. */
export async function isBelowAnotherResource(resource: string, deadline: Deadline): Promise<boolean> {
  const cib = await queryCib({ deadline: deadline.within(deadline.remaining() / 2) });
  return constraints(cib).some(({ name, attributes }) => name === 'rsc_order' && attributes.first === resource);
}

/** The Filesystem resources that mount the storage. None without a cluster, since nothing unmounts it then. */
export async function queryMounters(disk: Mount, deadline: Deadline): Promise<XmlElement[]> {
  const cib = await queryCib({ deadline: deadline.within(5000) }).catch(() => undefined);
  return cib ? mountersOf(disk, cib) : [];
}

/** The Filesystem resources whose stop unmounts the disk. */
export function mountersOf({ mountPoint }: Mount, { configuration }: Cib): XmlElement[] {
  return descendants(configuration, 'primitive').filter((one) => {
    const { directory } = nvpairValues(one, 'instance_attributes');
    if (one.attributes.type !== 'Filesystem' || !directory) return false;
    return isBelow(mountPoint, [resolve(resolveSymlinks(readMounts(), directory))]);
  });
}
