import { groupId } from '../../cluster/configuration/model';
import { neededPrimitives } from '../../cluster/state/dependencies';
import { isStarted } from '../../cluster/state/status';
import { isBelow, trimSlash } from '../../host/files/paths';
import { filesystemResources, nvpairValues, type XmlElement } from '../../pacemaker/cib';
import type { Cluster } from './cluster';
import type { StorageFacts } from './shared-directory';

/**
 * Whether storage that the cluster mounts is mounted on this node, whatever it holds. That the directory is not on the root file system
 * proves nothing: its empty mount point may lie on a local /srv.
 */
export function isMountedHere(cluster: Cluster, directory: string, storage: StorageFacts): boolean {
  if (storage.ownFileSystem !== undefined) return false;
  const filesystems = filesystemResources(cluster.cib, directory);
  const providers = filesystems.length > 0 ? filesystems : resourcesBeforeGroup(cluster);
  if (providers.length > 0 && providers.every((provider) => isStartedHere(cluster, provider))) return true;
  const isInUse = cluster.situation.resources.some(({ nodes }) => nodes.length > 0);
  return !isInUse && isMountedByHand(storage, filesystems);
}

export function resourcesBeforeGroup({ cib }: Pick<Cluster, 'cib'>): XmlElement[] {
  return neededPrimitives(cib).filter(({ parent }) => parent?.attributes.id !== groupId);
}

function isStartedHere({ situation, node }: Cluster, { attributes }: XmlElement): boolean {
  return situation.allResources.some((one) => one.id === attributes.id && isStarted(one) && one.nodes.includes(node));
}

/** Whether the kernel has a mount at the directory itself, or where the cluster would make its innermost one. */
function isMountedByHand({ mountPoint, real }: StorageFacts, filesystems: readonly XmlElement[]): boolean {
  if (mountPoint === undefined) return false;
  if (mountPoint === real) return true;
  const expected = filesystems.map((one) => trimSlash(nvpairValues(one, 'instance_attributes').directory ?? ''));
  return expected.length > 0 && expected.every((path) => isBelow(mountPoint, [path]));
}
