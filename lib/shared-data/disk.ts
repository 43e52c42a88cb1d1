import { resolve } from 'node:path';
import { isBelow } from '../host/files/paths';
import { singleNodeMount } from '../host/storage/disk-holders';
import { type Mount, readMounts, resolveSymlinks } from '../host/storage/mounts';
import type { SharedPath } from '../host/storage/shared-path';
import { removeDiskHolders } from '../host/storage/unmounting';
import type { ActionContext } from '../ocf/agent';
import { errorText } from '../ocf/failure';
import { queryCib } from '../pacemaker/access';
import { type Cib, descendants, nvpairValues } from '../pacemaker/cib';
import { simulate } from '../pacemaker/scheduler';
import { dataSetOfResource } from '../xcat/attached-data';

// The Filesystem resource unmounts the disk after this agent's stop, and reports success even if another mount namespace still has it.

/** Lets that unmount free a disk that only one node may mount. @throws Failure `path-busy` as removeDiskHolders. */
export async function releaseDisk(directory: string, detached: SharedPath[], context: ActionContext): Promise<void> {
  const { deadline, instance, isTrial, log } = context;
  const home = singleNodeMount(directory);
  if (!home) return;
  const hasResource = async () => mountersOf(home, await queryCib({ deadline: deadline.within(5000) })).length > 0;
  // Without the storage, the directory lies on a local file system such as /var. After a failed start, nothing is on record.
  const isShared =
    dataSetOfResource(instance)?.attachments.some(({ device }) => device === home.device) ??
    (home.mountPoint === resolveSymlinks(readMounts(), directory) || (await hasResource().catch(() => false)));
  const paths = detached.map(({ path }) => path);
  const stays = async () => isTrial || diskStays(home, context);
  if (isShared) await removeDiskHolders(paths, stays, { home, deadline: deadline.reserving(4000), say: log.warning });
}

/** The ids of the Filesystem resources whose stop unmounts the disk. */
function mountersOf({ mountPoint }: Mount, { configuration }: Cib): string[] {
  return descendants(configuration, 'primitive').flatMap((one) => {
    const { directory } = nvpairValues(one, 'instance_attributes');
    if (one.attributes.type !== 'Filesystem' || !directory) return [];
    return isBelow(mountPoint, [resolve(resolveSymlinks(readMounts(), directory))]) ? (one.attributes.id ?? []) : [];
  });
}

/** Asks the scheduler whether the disk stays on this node. If no Filesystem resource mounts it, it is taken to follow this resource. */
async function diskStays(disk: Mount, { node, instance, deadline, log }: ActionContext): Promise<boolean> {
  if (node === undefined) return false;
  try {
    const limit = deadline.within(deadline.remaining() / 2);
    const cib = await queryCib({ deadline: limit });
    const mounters = mountersOf(disk, cib);
    const { resources } = await simulate(cib, {}, limit);
    const staysHere = (id?: string) => resources.some((one) => one.id === id && one.nodes.includes(node));
    return mounters.length > 0 ? mounters.every(staysHere) : staysHere(instance);
  } catch (error) {
    log.warning(`cannot tell whether the disk stays on this node, so it is released: ${errorText(error)}`);
    return false;
  }
}
