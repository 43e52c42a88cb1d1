import { escapeXmlAttr } from '../../ocf/xml';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, constraints, type XmlElement } from '../../pacemaker/cib';
import { groupId } from '../configuration/model';
import { neededResources } from '../state/dependencies';
import { readClusterStatus } from '../state/status';
import { isPromotable, nodesRunning, usesMasterRole } from '../state/storage';
import { deleteElements } from './draft';

// The group's stickiness is what holds its storage on the active node. Once a removal or a restore has stopped the group, any
// preference, or just balancing, would move the storage away. A location constraint keeps it there meanwhile, and still lets it fail over.

const idPrefix = 'xcatha-remove-keeps-';

/** The resources that the group needs, and that run, or are promoted, on this node only. @throws Failure `cluster-down`. */
export async function storageRunningHere(cib: Cib, node: string, access: ClusterAccess = {}): Promise<XmlElement[]> {
  const situation = await readClusterStatus(access);
  return neededResources(cib, groupId).filter(
    (resource) => resource.attributes.id !== groupId && nodesRunning(resource, situation).join() === node,
  );
}

/** Keeps the group's storage on this node, also after the group has been deleted. @throws Failure `cluster-*`. */
export async function pinStorage(node: string, access: ClusterAccess = {}): Promise<void> {
  const cib = await queryCib(access);
  const pins = (await storageRunningHere(cib, node, access)).map((resource) => {
    const { id } = resource.attributes;
    const role = isPromotable(resource) ? ` role="${usesMasterRole(cib) ? 'Master' : 'Promoted'}"` : '';
    return `<rsc_location id="${idPrefix}${id}" rsc="${id}"${role} node="${escapeXmlAttr(node)}" score="INFINITY"/>`;
  });
  if (pins.length === 0) return;
  await runToolOk('cibadmin', ['--modify', '--xml-text', `<constraints>${pins.join('')}</constraints>`], access);
}

/** Deletes the constraints of pinStorage for this node. Those of another node stay: it may still be copying. @throws Failure `cluster-*`. */
export async function unpinStorage(node: string, access: ClusterAccess = {}): Promise<void> {
  const isPin = ({ attributes }: XmlElement) => attributes.id?.startsWith(idPrefix) && attributes.node === node;
  await deleteElements(constraints(await queryCib(access)).filter(isPin), access);
}
