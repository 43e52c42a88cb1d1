import { dottedMask, isIPv4, networkAddress, prefixLength, sameNetwork } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { Row } from '../client';
import { type AttributeChange, meansDhcpServer, xcatmasterKeyword } from '../tables';
import type { Addressing } from './addressing';
import { enabledRows, siteValue, type TableRows } from './rows';

// Maintains the rows of xCAT's networks table for the additional virtual addresses.

/** Whether an address is in a row's network. xCAT writes an IPv6 network as fd00::/64, with the mask /64. */
export function isInNetwork({ net = '', mask = '' }: Row, ip: string): boolean {
  const [address = '', length = mask.replace('/', '')] = net.split('/');
  return sameNetwork(address, ip, prefixLength(length) ?? 128);
}

/** The rows that the table lacks for these addresses, named as makenetworks would. None for IPv6, for which xCAT would configure DHCPv6. */
export function missingNetworks(networks: readonly Row[], addresses: readonly VirtualAddress[]): Row[] {
  const missing: Row[] = [];
  for (const { ip, prefix = 32, nic = '' } of addresses) {
    if (!isIPv4(ip) || prefix === 32 || [...networks, ...missing].some((row) => isInNetwork(row, ip))) continue;
    const net = networkAddress(ip, prefix);
    const mask = dottedMask(prefix);
    missing.push({ netname: `${net}-${mask}`.replaceAll('.', '_'), net, mask, mgtifname: nic });
  }
  return missing;
}

/**
 * Enters each further address as the tftpserver of its network, unless that is another host or the network is one of `ofServiceNodes`.
 * Without nameservers of its own, the network would get the main address from the site table, which its nodes may not reach. IPv6 gets
 * none: makedhcp writes an invalid statement for them.
 */
export function extraNetworkFixes(
  tables: TableRows,
  { master, extraVips, retired }: Addressing,
  ofServiceNodes: readonly string[] = [],
): AttributeChange[] {
  const siteServers = siteValue(tables, 'nameservers') ?? '';
  const inherited = siteServers.split(',').map((server) => server.trim());
  return enabledRows(tables, 'networks').flatMap((row) => {
    const { netname: object = '', tftpserver = '', nameservers } = row;
    const change = (attribute: string, wanted: string) => [
      { table: 'networks', object, attribute, found: row[attribute] ?? '', wanted },
    ];
    if (retired.includes(tftpserver)) return change('tftpserver', xcatmasterKeyword);
    const ip = isInNetwork(row, master) ? undefined : extraVips.find((one) => isInNetwork(row, one));
    if (ip === undefined) return [];
    const servers = [...new Set(inherited.map((server) => (server === master ? ip : server)))].join(',');
    return [
      ...(meansDhcpServer(tftpserver) && !ofServiceNodes.includes(object) ? change('tftpserver', ip) : []),
      ...(!nameservers && isIPv4(ip) && inherited.includes(master) ? change('nameservers', servers) : []),
    ];
  });
}
