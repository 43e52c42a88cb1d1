import { exclusiveDisk } from '../host/storage/disk-holders';
import { freeDisk } from '../host/storage/unmounting';
import type { ActionContext } from '../ocf/agent';
import { messageOf } from '../ocf/failure';
import { queryCib } from '../pacemaker/access';
import { filesystemResources } from '../pacemaker/cib';
import { simulate } from '../pacemaker/scheduler';
import type { AttachedSet } from '../xcat/attached';

// The Filesystem resource unmounts the disk after this agent's stop, and reports success even if another mount namespace still has it.

/** Lets that unmount free a disk that only one node may mount. @throws Failure `path-busy` as freeDisk. */
export async function releaseDisk(
  directory: string,
  known: AttachedSet | undefined,
  context: ActionContext,
): Promise<void> {
  const disk = exclusiveDisk(directory);
  // Without the storage, the directory lies on a local file system such as /var. After a failed start, nothing is on record.
  const isShared = known
    ? known.attachments.some(({ device }) => device === disk?.device)
    : disk?.mountPoint === directory;
  if (!disk || !isShared) return;
  await freeDisk(disk, () => diskStays(directory, context), context.deadline.reserving(4000), context.log.warning);
}

/** Asks the scheduler whether the disk stays on this node. If no Filesystem resource mounts it, it is taken to follow this resource. */
async function diskStays(directory: string, { node, instance, deadline, log }: ActionContext): Promise<boolean> {
  if (node === undefined) return false;
  try {
    const limit = deadline.within(deadline.remaining() / 2);
    const cib = await queryCib({ deadline: limit });
    const mounters = filesystemResources(cib, directory).map(({ attributes }) => attributes.id);
    const { resources } = await simulate(cib, {}, limit);
    const staysHere = (id?: string) => resources.some((one) => one.id === id && one.nodes.includes(node));
    return mounters.length > 0 ? mounters.every(staysHere) : staysHere(instance);
  } catch (error) {
    log.warning(`cannot tell whether the disk stays on this node, so it is freed: ${messageOf(error)}`);
    return false;
  }
}
