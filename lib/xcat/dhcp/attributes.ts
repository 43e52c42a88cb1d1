import type { HeldAddress } from '../../host/network/addresses';
import { splitAlias } from '../../host/network/interfaces';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { wordsOf } from '../../ocf/parameters';
import type { Row } from '../client';
import { enabledRows, type TableRows } from '../references/rows';
import { facing, holds, type WrongAttribute } from '../tables';
import { type Host, partsOf, partsText, wantedDhcpInterfaces } from './interfaces';
import type { Placement } from './placement';

// The attributes from which xCAT derives an interface or a gateway of the management node.

/** The names that makedhcp takes for physical interfaces, bonds and VLANs when it writes dhcpd.conf (docs/xcat.md, section 5). */
const detectedNames = /remote|ib|vlan|bond|eth|myri|man|wlan|e[nm]\S*\d/;

/**
 * site.dhcpinterfaces where makedhcp would miss a network on some node, and networks.mgtifname where xcatprobe would reject it. In that
 * order: Kea needs the first as soon as the second is an alias.
 */
export function wrongInterfaces(tables: TableRows, placement: Placement): WrongAttribute[] {
  const { hosts, virtual, hostname, probed, bridges, backends } = placement;
  const [main, ...extra] = virtual;
  const isHome = (row: Row) => holds(row, main.ip) && row.mgtifname && !row.mgtifname.includes('!remote!');
  const networks = enabledRows(tables, 'networks').map((row) => (isHome(row) ? { ...row, mgtifname: probed } : row));
  const asked = siteValue(tables, 'dhcpbackend').toLowerCase();
  const isKea = backends[asked === 'isc' || asked === 'kea' ? asked : 'auto'] === 'kea';
  const isDetected = (nic: string) =>
    isKea ? networks.some(({ mgtifname }) => mgtifname === nic) : detectedNames.test(nic) || bridges.includes(nic);
  const defined = [...hosts[0].addresses, ...extra].filter(({ ip }) => networks.some((row) => holds(row, ip)));
  // A further address may be in a public network, where nobody has asked for DHCP.
  const hasRange = ({ ip }: HeldAddress) => networks.some((row) => holds(row, ip) && row.dynamicrange);
  const found = siteValue(tables, 'dhcpinterfaces');
  // wrongSiteAttributes reports aliases.
  const value = (found || siteValue(tables, 'dhcpinterface')).replace(/:\d+\b/g, '');
  const wanted = wantedDhcpInterfaces(value, {
    hosts,
    ip: main.ip,
    hostname,
    detected: [main, ...defined].map(({ nic }) => nic).filter(isDetected),
    required: [...new Set([main, ...extra.filter(hasRange)].map(({ nic }) => nic))],
    hasServiceNodes: hasServiceNodes(tables),
  });
  const isRight = wanted === value || siteValue(tables, 'externaldhcpservers') !== '';
  return [
    ...(isRight ? [] : [{ table: 'site', object: '', attribute: 'dhcpinterfaces', found, wanted } as const]),
    ...enabledRows(tables, 'networks')
      .filter(isHome)
      .flatMap((row) => changed(row, 'mgtifname', probed)),
  ];
}

/**
 * Gateways that xCAT resolves to the host's own address, also for BMCs and for nodes with static addresses. `<xcatmaster>` stays where it
 * may mean a service node, and on a host that does not forward, where it means no gateway.
 */
export function wrongGateways(tables: TableRows, { virtual, forwards }: Placement): WrongAttribute[] {
  if (!forwards || hasServiceNodes(tables)) return [];
  return enabledRows(tables, 'networks').flatMap((row) => {
    const address = virtual.find(({ ip }) => holds(row, ip));
    return address && row.gateway === facing ? changed(row, 'gateway', address.ip) : [];
  });
}

/** The reverse of both, for the host that keeps xCAT. The interfaces in site.dhcpinterfaces stay: that host needs them too. */
export function withoutVirtualAddresses(
  tables: TableRows,
  virtual: readonly [VirtualAddress, ...VirtualAddress[]],
  { node, addresses }: Host,
  forwards: boolean,
): WrongAttribute[] {
  const ownIn = (row: Row) => addresses.find(({ ip }) => holds(row, ip));
  const home = enabledRows(tables, 'networks').filter((row) => holds(row, virtual[0].ip));
  const self = home.map(ownIn)[0]?.ip ?? node;
  const found = siteValue(tables, 'dhcpinterfaces');
  const isRole = (whose = '') => wordsOf(whose).includes(virtual[0].ip);
  const parts = partsOf(found);
  const wanted = partsText(parts.map((part) => (isRole(part.whose) ? { ...part, whose: self } : part)));
  const isAlias = ({ mgtifname = '' }: Row) => splitAlias(mgtifname).label !== undefined;
  const isGateway = (row: Row) => forwards && !hasServiceNodes(tables) && virtual.some(({ ip }) => ip === row.gateway);
  return [
    ...home.filter(isAlias).flatMap((row) => changed(row, 'mgtifname', ownIn(row)?.nic ?? '')),
    ...(parts.some(({ whose }) => isRole(whose))
      ? [{ table: 'site', object: '', attribute: 'dhcpinterfaces', found, wanted } as const]
      : []),
    ...enabledRows(tables, 'networks')
      .filter(isGateway)
      .flatMap((row) => changed(row, 'gateway', facing)),
  ];
}

function changed(row: Row, attribute: string, wanted: string): WrongAttribute[] {
  const found = row[attribute] ?? '';
  return found === wanted ? [] : [{ table: 'networks', object: row.netname ?? '', attribute, found, wanted }];
}

function siteValue(tables: TableRows, key: string): string {
  return (
    enabledRows(tables, 'site')
      .find((row) => row.key === key)
      ?.value?.trim() ?? ''
  );
}

function hasServiceNodes(tables: TableRows): boolean {
  return enabledRows(tables, 'noderes').some(({ servicenode }) => servicenode);
}
