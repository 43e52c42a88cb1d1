import { currentHostname, isHostnamePinned } from '../../host/names/hostname';
import { readHosts } from '../../host/names/hosts-file';
import { addressesOfName } from '../../host/names/name-service';
import { staticHostname } from '../../host/names/static-hostname';
import { nicAddresses } from '../../host/network/addresses';
import { ipFamily } from '../../host/network/ip-address';
import type { Deadline } from '../../ocf/deadline';
import { type Cib, nvpairValues, primitives } from '../../pacemaker/cib';
import { corosyncNodes } from '../../pacemaker/corosync';
import { dataSetInUse } from '../../xcat/attached-data';
import type { NodeRecord } from '../../xcat/records/node-record';
import { type Addressing, type PairNetwork, pairAddressing } from '../../xcat/references/addressing';
import { siteValue, type TableRows } from '../../xcat/references/rows';

/** The hosts of the management node, as the cluster and the shared directory know them. */
export interface PairHosts {
  readonly virtual: PairNetwork['virtual'];
  /** The cluster nodes that may run it. */
  readonly nodes: readonly string[];
  readonly records: readonly NodeRecord[];
  /** See clusterAddresses. */
  readonly clusterAddresses: readonly string[];
}

/** The addresses of the cluster's address resources. This host may hold one now, but it is not its own. */
export function clusterAddresses(cib: Cib): string[] {
  const resources = primitives(cib).filter(({ attributes: { type = '' } }) => /^(IPaddr2?|xcat-vip)$/.test(type));
  return resources.flatMap((resource) => nvpairValues(resource, 'instance_attributes').ip ?? []);
}

/** The addresses of these cluster nodes, as far as /etc/hosts and the first ring of corosync tell. Throws system errors. */
export function nodeAddresses(nodes: readonly string[]): string[] {
  const rings = corosyncNodes().flatMap(({ name = '', address }) => (nodes.includes(name) && address) || []);
  const hosts = readHosts();
  return [...nodes, ...rings].flatMap((name) => (ipFamily(name) ? name : addressesOfName(hosts, name)));
}

/** This host's addresses and /etc/hosts, as they are now. Throws system errors. */
export async function readPairNetwork(
  virtual: PairNetwork['virtual'],
  tables: TableRows,
  deadline: Deadline,
): Promise<PairNetwork> {
  const domain = siteValue(tables, 'domain');
  const hostName = dataSetInUse() || isHostnamePinned() ? currentHostname() : undefined;
  return { virtual, held: await nicAddresses(deadline), hosts: readHosts(), domain, hostName };
}

/** Which addresses and names belong to a single host, and the virtual ones that replace them. Throws system errors. */
export async function readAddressing(hosts: PairHosts, tables: TableRows, deadline: Deadline): Promise<Addressing> {
  const { virtual, nodes, records } = hosts;
  const pair = await readPairNetwork(virtual, tables, deadline);
  const isFixed = (ip: string) => !hosts.clusterAddresses.includes(ip);
  const addresses = [
    ...records.flatMap((record) => record.addresses?.map(({ ip }) => ip) ?? []),
    ...corosyncNodes().flatMap(({ name = '', address }) => (nodes.includes(name) && address) || []),
  ];
  const held = pair.held.filter(({ ip }) => isFixed(ip));
  return pairAddressing({ ...pair, held }, [...nodes, staticHostname() ?? ''], addresses.filter(isFixed));
}
