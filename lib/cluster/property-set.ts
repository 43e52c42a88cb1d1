import { escapeXmlAttr } from '../ocf/xml';
import { type ClusterAccess, queryCib, runToolOk } from '../pacemaker/access';
import { type Cib, childrenOf, elementById } from '../pacemaker/cib';

// Nodes that do not see the same storage pass information to each other through dedicated property sets in the CIB.

/** All property sets of xcatha. A node with the last release reads and writes them too. */
export const propertySets = {
  /** The DRBD resource, and the node that sets it up. Only one node can create the set. */
  drbd: 'xcatha-drbd',
  /** The properties that --tune-cluster has set, with their values. */
  tuning: 'xcatha-tuning',
  /** Exists if --no-fencing was given. */
  noFencing: 'xcatha-no-fencing',
  /** The last good backup, and the time of each host's. For a restore, it stays after `remove --without-storage`, and may be of another data set. */
  lastBackup: 'xcatha-backup',
  /** The timer's last run and the last failure, which may precede any backup. Unlike `lastBackup`, they end with the data set. */
  backupRuns: 'xcatha-backup-runs',
  /** The request of a node's set-up to the active node, or the answer. */
  relay: (node: string) => `xcatha-relay-${node}`,
  /** For each node, the retired shares whose current data it has yet to get. */
  retiredShares: 'xcatha-retired',
  /** Exists from before a repair of the group until its failures are cleared, so that either node can finish a killed run. */
  groupRepair: 'xcatha-group-repair',
  /** The first node's options, as release e528c78 has stored them. It is only read and deleted. */
  pendingOptions: 'xcatha-setup',
} as const;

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

/** Returns the XML of a property set, in the form that readPropertySet reads. */
export function propertySetXml(id: string, values: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${id}-${name}" value="${escapeXmlAttr(value)}"/>`,
  );
  return `<cluster_property_set id="${id}">${pairs.join('')}</cluster_property_set>`;
}

/** @throws Failure `cluster-refused`, also if the set already exists. */
export async function createPropertySet(
  id: string,
  values: Readonly<Record<string, string>>,
  access: ClusterAccess = {},
): Promise<void> {
  const input = propertySetXml(id, values);
  await runToolOk('cibadmin', ['--create', '--scope', 'crm_config', '--xml-pipe'], access, { input });
}

/** Creates a property set with these values, or updates them in an existing set. @throws Failure `cluster-refused`. */
export async function putPropertySet(id: string, values: Readonly<Record<string, string>>): Promise<void> {
  const input = propertySetXml(id, values);
  await runToolOk('cibadmin', ['--modify', '--allow-create', '--scope', 'crm_config', '--xml-pipe'], {}, { input });
}

/** Also succeeds if the set does not exist. @throws Failure `cluster-refused`. */
export async function deletePropertySet(id: string, access: ClusterAccess = {}): Promise<void> {
  await runToolOk('cibadmin', ['--delete', '--xml-text', `<cluster_property_set id="${id}"/>`], access);
}

/** Deletes a set whose value `set` names this data set. @throws Failure `cluster-down`, `cluster-refused`. */
export async function deleteDataSetProperties(id: string, dataSet: string): Promise<void> {
  if (readPropertySet(await queryCib(), id)?.set === dataSet) await deletePropertySet(id);
}
