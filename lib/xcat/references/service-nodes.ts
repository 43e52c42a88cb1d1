import { wordsOf } from '../../ocf/parameters';
import type { Row } from '../client';
import { meansDhcpServer, networkContains } from '../tables';
import { type Addressing, isManagementNode } from './addressing';
import { type XcatNode, xcatNodes } from './noderes-defaults';
import { enabledRows, type TableRows } from './rows';

// What xCAT's tables say about service nodes. The same columns may name the management node, which is none.

interface ServiceNode extends XcatNode {
  /** Whether a column of the servicenode table is on for it. */
  readonly runs: (service: 'dhcpserver' | 'tftpserver') => boolean;
}

function serviceNodesIn(tables: TableRows, addressing: Addressing): ServiceNode[] {
  const byKey = new Map(enabledRows(tables, 'servicenode').map((row) => [row.node, row]));
  if (byKey.size === 0) return [];
  return xcatNodes(tables, addressing).flatMap((node): ServiceNode[] => {
    const { name, groups, ip = name } = node;
    const rows = [name, ...groups].map((key) => byKey.get(key)).filter((row) => row !== undefined);
    if (rows.length === 0 || [name, ip].some((host) => isManagementNode(host, addressing))) return [];
    return [{ ...node, runs: (service) => /^(1|yes)$/i.test(rows.find((row) => row[service])?.[service] ?? '') }];
  });
}

function isAmong(nodes: readonly XcatNode[], host: string, { resolved }: Addressing): boolean {
  const address = resolved.get(host.toLowerCase()) ?? host;
  return nodes.some(({ name, ip }) => name === host || ip === address);
}

/** An xCAT node range of all service nodes: a group that has exactly those, or else their names. Empty if there is none. */
export function serviceNodeRange(tables: TableRows, addressing: Addressing): string {
  const servers = serviceNodesIn(tables, addressing);
  if (servers.length === 0) return '';
  const all = xcatNodes(tables, addressing);
  const isExact = (group: string): boolean =>
    [servers, all].every((nodes) => nodes.filter(({ groups }) => groups.includes(group)).length === servers.length);
  const keys = enabledRows(tables, 'servicenode').flatMap(({ node }) => node ?? []);
  return keys.find(isExact) ?? servers.map(({ name }) => name).join(',');
}

/** The names of the networks in which service nodes serve. A node whose address is unknown may be in any. */
export function serviceNetworks(tables: TableRows, addressing: Addressing): string[] {
  const isOther = (servers = ''): boolean => wordsOf(servers).some((host) => !isManagementNode(host, addressing));
  const served = enabledRows(tables, 'noderes').some(({ servicenode }) => isOther(servicenode))
    ? xcatNodes(tables, addressing).filter(({ attribute }) => isOther(attribute('servicenode')))
    : [];
  const servers = serviceNodesIn(tables, addressing);
  const nodes = [...servers.filter(({ runs }) => runs('dhcpserver') || runs('tftpserver')), ...served];
  const hasNodes = (row: Row): boolean => nodes.some(({ ip }) => ip === undefined || networkContains(row, ip));
  return enabledRows(tables, 'networks')
    .filter((row) => hasNodes(row) || isAmong(servers, row.tftpserver ?? '', addressing))
    .flatMap(({ netname }) => netname ?? []);
}

/**
 * The networks whose tftpserver is a virtual address, although nodes there have a service node with DHCP and TFTP. Its DHCP server then
 * sends them to the management node. The set-up of earlier releases wrote that value.
 */
export function networksBypassingServiceNodes(tables: TableRows, addressing: Addressing): Row[] {
  const servers = serviceNodesIn(tables, addressing).filter(({ runs }) => runs('dhcpserver') && runs('tftpserver'));
  if (servers.length === 0) return [];
  // An expression, which begins with | or /, may give any service node.
  const isServer = (host: string): boolean => /^[|/]/.test(host) || isAmong(servers, host, addressing);
  const affected = xcatNodes(tables, addressing).filter(
    ({ attribute }) => meansDhcpServer(attribute('tftpserver')) && wordsOf(attribute('servicenode')).some(isServer),
  );
  return enabledRows(tables, 'networks')
    .filter(({ tftpserver = '' }) => [addressing.master, ...addressing.extraVips].includes(tftpserver))
    .filter((row) => affected.some(({ ip = '' }) => networkContains(row, ip)));
}
