import { xmlAttributes } from '../../ocf/xml';
import { type ClusterAccess, runToolOk } from '../../pacemaker/access';
import { type Cib, childrenOf, constraints, descendants, type XmlElement } from '../../pacemaker/cib';
import { groupId } from '../configuration/model';
import { lastMemberId } from '../state/group';

// When the history of a member is erased, Pacemaker stops a resource that is ordered after the group at once. If that resource is ordered
// after the last member, the stop waits for the probe, whose result cancels it. So during a refresh, each such order has a copy that names
// that member. The copy demands nothing that the original does not, and is harmless if it stays (test/conformance/harmless-commands.ts).

/** Precedes the id of the original in that of its copy. */
export const orderCopyPrefix = 'xcatha-refresh-';

const toolMs = 30_000;

/** Copies each order that makes a resource start after the group. Most clusters have none. @throws Failure `cluster-refused`. */
export async function addOrderCopies(cib: Cib, access: ClusterAccess = {}): Promise<void> {
  const names = namesOfGroup(cib);
  const copies = constraints(cib)
    .filter((constraint) => mayFollowGroup(constraint, names))
    .map((order) => copyXml(order, names, lastMemberId(cib)));
  if (copies.length === 0) return;
  const input = `<constraints>${copies.join('')}</constraints>`;
  await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], access, { input, timeoutMs: toolMs });
}

/** @throws Failure `cluster-refused`. */
export async function removeOrderCopies(cib: Cib, access: ClusterAccess = {}): Promise<void> {
  for (const { id } of constraints(cib).map(({ attributes }) => attributes)) {
    if (!id?.startsWith(orderCopyPrefix)) continue;
    await runToolOk('cibadmin', ['--delete', '--xml-text', `<rsc_order id="${id}"/>`], access, { timeoutMs: toolMs });
  }
}

/** The group's id, and those of the tags that stand for it. */
function namesOfGroup({ configuration }: Cib): string[] {
  const hasGroup = (tag: XmlElement) => childrenOf(tag, 'obj_ref').some(({ attributes }) => attributes.id === groupId);
  const tags = descendants(configuration, 'tag').filter(hasGroup);
  return [groupId, ...tags.flatMap(({ attributes }) => attributes.id ?? [])];
}

/** Whether a constraint is a mandatory order by which something may have to start after the group. */
function mayFollowGroup(constraint: XmlElement, names: readonly string[]): boolean {
  const { kind = 'Mandatory', first } = constraint.attributes;
  if (constraint.name !== 'rsc_order' || kind !== 'Mandatory') return false;
  const inSets = descendants(constraint, 'resource_ref').map(({ attributes }) => attributes.id);
  return names.some((name) => name === first || inSets.includes(name));
}

/** An element of an order, with new ids, and with the last member in the place of the group. */
function copyXml({ name, attributes, children }: XmlElement, names: readonly string[], lastMember: string): string {
  const reference = name === 'resource_ref' ? 'id' : 'first';
  const copied = Object.entries(attributes).map(([key, value = '']) => {
    if (key === reference) return [key, names.includes(value) ? lastMember : value];
    return [key, key === 'id' ? `${orderCopyPrefix}${value}` : value];
  });
  const content = children.map((child) => copyXml(child, names, lastMember)).join('');
  return `<${name}${xmlAttributes(Object.fromEntries(copied))}>${content}</${name}>`;
}
