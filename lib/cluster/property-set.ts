import { type Cib, childrenOf, elementById } from '../pacemaker/cib';

// What one node's set-up has to tell another one before they share anything else is kept in the CIB, in property sets of its own.

/** The options of the first node, until the group is registered. */
export const pendingSetupId = 'xcatha-setup';

/** The values of a set, by their names without the prefix `ID-`. Undefined where the cluster has no such set. */
export function readPropertySet(cib: Cib, id: string): Record<string, string> | undefined {
  const element = elementById(cib.configuration, id);
  if (element?.name !== 'cluster_property_set') return undefined;
  const pairs = childrenOf(element, 'nvpair').map(({ attributes: { name = '', value = '' } }) => [
    name.slice(id.length + 1),
    value,
  ]);
  return Object.fromEntries(pairs);
}
