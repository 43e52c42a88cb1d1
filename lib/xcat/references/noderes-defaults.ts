import { findNetworkOf, isIPv4 } from '../../host/network/ip-address';
import { isRowEnabled } from '../client';
import type { AttributeChange } from '../tables';
import type { Addressing } from './addressing';
import { enabledRows, type TableRows } from './rows';

// Without an xcatmaster, nodeset writes the host's first address in the node's network into its boot files, and that is never a virtual one.

/** A node, with the attributes that it has itself or from its groups. */
export interface XcatNode {
  readonly name: string;
  readonly groups: readonly string[];
  readonly ip: string | undefined;
  readonly attribute: (name: string) => string;
}

/** The defined nodes. Where the hosts table has an expression for an address, makehosts has written the result to /etc/hosts. */
export function xcatNodes(tables: TableRows, { resolved }: Addressing): XcatNode[] {
  const byNode = (table: string) => new Map(enabledRows(tables, table).map((row) => [row.node, row]));
  const noderes = byNode('noderes');
  const hosts = byNode('hosts');
  return enabledRows(tables, 'nodelist').map(({ node: name = '', groups: list = '' }) => {
    const groups = list.split(',').filter(Boolean);
    const rows = [name, ...groups].map((one) => noderes.get(one));
    const ip = hosts.get(name)?.ip ?? '';
    return {
      name,
      groups,
      ip: isIPv4(ip) ? ip : resolved.get(name.toLowerCase()),
      attribute: (column) => rows.find((row) => row?.[column])?.[column] ?? '',
    };
  });
}

/** The network in which the management node itself serves a node; undefined if a service node does, or if it is in none of this host's. */
function networkOf({ ip, attribute }: XcatNode, { networks }: Addressing): Addressing['networks'][number] | undefined {
  const serviceNodes = attribute('servicenode');
  if (serviceNodes && !networks.some(({ server }) => server === serviceNodes)) return undefined;
  if (ip === undefined) return networks.length === 1 ? networks[0] : undefined;
  return findNetworkOf(ip, networks);
}

/** The attributes for which xCAT would take the host's own address. Switches, BMCs and the like have no boot method, and need none. */
const defaults: Readonly<Record<string, (node: XcatNode) => boolean>> = {
  xcatmaster: ({ attribute }) => attribute('netboot') !== '' && attribute('xcatmaster') === '',
  // Only with grub2 does this keyword not resolve to the node's xcatmaster.
  tftpserver: ({ attribute }) => attribute('netboot').startsWith('grub2') && attribute('tftpserver') === '<xcatmaster>',
};

/**
 * Returns changes that give the nodes that rely on these defaults the virtual address of their network. An xcatmaster is set on the node's
 * largest group whose members all need the same value, so that new nodes inherit it.
 */
export function noderesFixes(tables: TableRows, addressing: Addressing): AttributeChange[] {
  const nodes = xcatNodes(tables, addressing);
  if (!nodes.some(usesDefault)) return [];
  const servers = new Map(nodes.map((node) => [node, networkOf(node, addressing)?.server]));
  const groups = nodeGroups(servers, tables);
  const changes = new Map<string, AttributeChange>();
  for (const [node, wanted] of servers) {
    if (wanted === undefined) continue;
    for (const [attribute, isDefault] of Object.entries(defaults)) {
      if (!isDefault(node)) continue;
      const group = attribute === 'xcatmaster' ? largestGroupFor(node, wanted, groups) : undefined;
      const object = group ?? node.name;
      changes.set(`${object} ${attribute}`, { table: 'noderes', object, attribute, found: '', wanted });
    }
  }
  return [...changes.values()];
}

interface NodeGroup {
  readonly size: number;
  /** The xcatmaster that suits all its members, if one does. */
  readonly server: string | undefined;
}

/** The groups by name, without those whose row in noderes is disabled. `servers` has the virtual address in each node's network. */
function nodeGroups(servers: ReadonlyMap<XcatNode, string | undefined>, tables: TableRows): Map<string, NodeGroup> {
  const groups = new Map<string, NodeGroup>();
  for (const [node, server] of servers) {
    const suitable = ['', server].includes(node.attribute('xcatmaster')) ? server : undefined;
    for (const name of node.groups) {
      const group = groups.get(name) ?? { size: 0, server: suitable };
      groups.set(name, { size: group.size + 1, server: group.server === suitable ? suitable : undefined });
    }
  }
  for (const row of tables.noderes ?? []) if (!isRowEnabled(row)) groups.delete(row.node ?? '');
  return groups;
}

/** The largest of a node's groups in which `server` suits all members. */
function largestGroupFor(node: XcatNode, server: string, groups: ReadonlyMap<string, NodeGroup>): string | undefined {
  const size = (name: string) => groups.get(name)?.size ?? 0;
  const suitable = node.groups.filter((name) => groups.get(name)?.server === server);
  return suitable.sort((one, other) => size(other) - size(one))[0];
}

/** Returns the nodes that rely on these defaults in a network without a virtual address. */
export function nodesWithoutVipNetwork(nodes: readonly XcatNode[], addressing: Addressing): string[] {
  const isStranded = (node: XcatNode) => {
    const network = networkOf(node, addressing);
    return network !== undefined && network.server === undefined;
  };
  return nodes.filter((node) => usesDefault(node) && isStranded(node)).map(({ name }) => name);
}

function usesDefault(node: XcatNode): boolean {
  return Object.values(defaults).some((isDefault) => isDefault(node));
}
