import { type Cib, constraints, findResource, type XmlElement } from '../../pacemaker/cib';
import { fenceId, hostsOf, isSameNode } from '../../pacemaker/fencing/devices';
import { deviceOf, levelElements, readFencing } from '../../pacemaker/fencing/topology';
import { groupId } from '../configuration/model';
import { storageAndParents } from '../state/dependencies';
import { relatedIds } from '../state/probes';
import { namesAny } from './unregister';

/**
 * What the configuration still has for nodes that have left the cluster: their fencing levels, the device fence-NODE if it can fence no
 * other node, and the constraints that name them for a resource of the management node. Constraints come first.
 */
export function objectsOfFormerNodes(cib: Cib, nodes: readonly string[]): XmlElement[] {
  const isFormer = (name = ''): boolean => nodes.some((node) => isSameNode(node, name));
  const fencing = readFencing(cib);
  const levels = fencing.levels.filter(({ by, target }) => by === 'target' && isFormer(target));
  const isUnused = (id: string): boolean => {
    const device = deviceOf(fencing, id);
    const isInLevel = fencing.levels.some((level) => !levels.includes(level) && level.devices.includes(id));
    return device !== undefined && (hostsOf(device)?.every(isFormer) ?? false) && !isInLevel;
  };
  const devices = nodes.map(fenceId).filter(isUnused);
  const related = new Set([groupId, ...relatedIds(cib), ...storageAndParents(cib)]);
  return [
    ...constraints(cib).filter(
      (one) => namesAny(one, new Set(devices)) || (isFormer(one.attributes.node) && namesAny(one, related)),
    ),
    ...levelElements(cib).filter(({ attributes }) => levels.some(({ id }) => id === attributes.id)),
    ...devices.flatMap((id) => findResource(cib, id) ?? []),
  ];
}
