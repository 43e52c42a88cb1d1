import { isIPv4, sameNetwork } from '../../host/network/ip-address';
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
  const [noderes, hosts] = [byNode('noderes'), byNode('hosts')];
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
  return networks.find((network) => sameNetwork(network.ip, ip, network.prefix));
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
  const groups = new Map<string, { readonly size: number; readonly server: string | undefined }>();
  for (const [node, server] of servers) {
    const suits = ['', server].includes(node.attribute('xcatmaster')) ? server : undefined;
    for (const group of node.groups) {
      const known = groups.get(group) ?? { size: 0, server: suits };
      groups.set(group, { size: known.size + 1, server: known.server === suits ? suits : undefined });
    }
  }
  for (const row of tables.noderes ?? []) if (!isRowEnabled(row)) groups.delete(row.node ?? '');
  const size = (group: string) => groups.get(group)?.size ?? 0;
  const changes = new Map<string, AttributeChange>();
  for (const [node, wanted] of servers) {
    for (const [attribute, isDefault] of Object.entries(defaults)) {
      if (wanted === undefined || !isDefault(node)) continue;
      const suited =
        attribute === 'xcatmaster' ? node.groups.filter((group) => groups.get(group)?.server === wanted) : [];
      const [object = node.name] = suited.sort((one, other) => size(other) - size(one));
      changes.set(`${object} ${attribute}`, { table: 'noderes', object, attribute, found: '', wanted });
    }
  }
  return [...changes.values()];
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
