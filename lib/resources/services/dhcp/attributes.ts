import type { NicAddress } from '../../../host/network/addresses';
import { splitAlias } from '../../../host/network/interfaces';
import type { VirtualAddress } from '../../../host/network/virtual-address';
import { wordsOf } from '../../../ocf/parameters';
import { isPerlTrue, type Row } from '../../../xcat/client';
import { type Host, hostMatchers, type ResolvedNames } from '../../../xcat/references/host-naming';
import { enabledRows, siteValue, type TableRows } from '../../../xcat/references/rows';
import { type AttributeChange, networkContains, xcatmasterKeyword } from '../../../xcat/tables';
import {
  dhcpInterfacesValue,
  dnsInterfacesValue,
  type InterfaceLayout,
  interfaceEntriesText,
  parseInterfaceEntries,
} from './interfaces';
import type { NodeNics } from './node-interfaces';

// The attributes from which xCAT derives an interface or a gateway of the management node.

/** The names that makedhcp takes for physical interfaces, bonds and VLANs when it writes dhcpd.conf (docs/xcat.md, section 5). */
const detectedNames = /remote|ib|vlan|bond|eth|myri|man|wlan|e[nm]\S*\d/;

const interfaceAttributes = ['dhcpinterfaces', 'dnsinterfaces'];

/**
 * site.dhcpinterfaces and site.dnsinterfaces where the nodes would not serve the same networks, and networks.mgtifname where xcatprobe
 * would reject it. In that order: Kea needs the first as soon as the last is an alias.
 */
export function interfaceFixes(
  tables: TableRows,
  placement: NodeNics,
  resolved: ResolvedNames = new Map(),
): AttributeChange[] {
  const { hosts, virtual, hostname, probed, bridges, backends } = placement;
  const [main, ...extra] = virtual;
  const isHome = (row: Row) => networkContains(row, main.ip) && row.mgtifname && !row.mgtifname.includes('!remote!');
  const networks = enabledRows(tables, 'networks').map((row) => (isHome(row) ? { ...row, mgtifname: probed } : row));
  const asked = siteSetting(tables, 'dhcpbackend').toLowerCase();
  const isKea = backends[asked === 'isc' || asked === 'kea' ? asked : 'auto'] === 'kea';
  const isDetected = (nic: string) =>
    isKea ? networks.some(({ mgtifname }) => mgtifname === nic) : detectedNames.test(nic) || bridges.includes(nic);
  const defined = [...hosts[0].addresses, ...extra].filter(({ ip }) =>
    networks.some((row) => networkContains(row, ip)),
  );
  // An extra virtual address may be in a public network, where DHCP is not wanted.
  const hasRange = ({ ip }: NicAddress) => networks.some((row) => networkContains(row, ip) && row.dynamicrange);
  // siteAttributeFixes reports aliases.
  const value = (siteSetting(tables, 'dhcpinterfaces') || siteSetting(tables, 'dhcpinterface')).replace(/:\d+\b/g, '');
  const naming = hostMatchers(tables, [{ ...main, hostname }, ...extra], resolved);
  const layout: InterfaceLayout = { hosts, ip: main.ip, naming, hasServiceNodes: hasServiceNodes(tables) };
  const wanted = dhcpInterfacesValue(value, {
    ...layout,
    detected: [main, ...defined].map(({ nic }) => nic).filter(isDetected),
    required: [...new Set([main, ...extra.filter(hasRange)].map(({ nic }) => nic))],
  });
  const isRight = wanted === value || isPerlTrue(siteSetting(tables, 'externaldhcpservers'));
  return [
    ...(isRight ? [] : changedInSite(tables, 'dhcpinterfaces', wanted)),
    ...changedInSite(tables, 'dnsinterfaces', dnsInterfacesValue(siteSetting(tables, 'dnsinterfaces'), layout)),
    ...enabledRows(tables, 'networks')
      .filter(isHome)
      .flatMap((row) => changed(row, 'mgtifname', probed)),
  ];
}

/**
 * Whether an interface attribute has entries for named hosts or groups. Resolving them needs nodelist and /etc/hosts, which grow with the
 * site.
 */
export function hasPerHostEntries(tables: TableRows): boolean {
  const parts = interfaceAttributes.flatMap((attribute) => parseInterfaceEntries(siteSetting(tables, attribute)));
  return parts.some(({ whose = '' }) => /[a-z]/i.test(whose));
}

/**
 * Gateways that xCAT resolves to the host's own address, also for BMCs and for nodes with static addresses. `<xcatmaster>` stays where it
 * may mean a service node, and on a host that does not forward, where it means no gateway.
 */
export function gatewayFixes(tables: TableRows, { virtual, forwards }: NodeNics): AttributeChange[] {
  if (!forwards || hasServiceNodes(tables)) return [];
  return enabledRows(tables, 'networks').flatMap((row) => {
    const address = virtual.find(({ ip }) => networkContains(row, ip));
    return address && row.gateway === xcatmasterKeyword ? changed(row, 'gateway', address.ip) : [];
  });
}

/** Reverses interfaceFixes and gatewayFixes, for the host that keeps xCAT. The interface names stay, since that host needs them too. */
export function singleHostFixes(
  tables: TableRows,
  virtual: readonly [VirtualAddress, ...VirtualAddress[]],
  { node, addresses }: Host,
  forwards: boolean,
  resolved: ResolvedNames = new Map(),
): AttributeChange[] {
  const ownIn = (row: Row) => addresses.find(({ ip }) => networkContains(row, ip));
  const home = enabledRows(tables, 'networks').filter((row) => networkContains(row, virtual[0].ip));
  const self = home.map(ownIn)[0]?.ip ?? node;
  const { isVirtual } = hostMatchers(tables, virtual, resolved);
  const forSelf = (attribute: string) => {
    const parts = parseInterfaceEntries(siteSetting(tables, attribute));
    if (!parts.some(({ whose = '' }) => wordsOf(whose).some(isVirtual))) return [];
    const own = (whose: string) =>
      wordsOf(whose)
        .map((name) => (isVirtual(name) ? self : name))
        .join(',');
    const wanted = interfaceEntriesText(parts.map(({ whose, names }) => ({ whose: whose && own(whose), names })));
    return changedInSite(tables, attribute, wanted);
  };
  const isAlias = ({ mgtifname = '' }: Row) => splitAlias(mgtifname).label !== undefined;
  const isGateway = (row: Row) => forwards && !hasServiceNodes(tables) && virtual.some(({ ip }) => ip === row.gateway);
  return [
    ...home.filter(isAlias).flatMap((row) => changed(row, 'mgtifname', ownIn(row)?.nic ?? '')),
    ...interfaceAttributes.flatMap(forSelf),
    ...enabledRows(tables, 'networks')
      .filter(isGateway)
      .flatMap((row) => changed(row, 'gateway', xcatmasterKeyword)),
  ];
}

function changed(row: Row, attribute: string, wanted: string): AttributeChange[] {
  const found = row[attribute] ?? '';
  return found === wanted ? [] : [{ table: 'networks', object: row.netname ?? '', attribute, found, wanted }];
}

function changedInSite(tables: TableRows, attribute: string, wanted: string): AttributeChange[] {
  const found = siteValue(tables, attribute) ?? '';
  return found.trim() === wanted ? [] : [{ table: 'site', object: '', attribute, found, wanted }];
}

function siteSetting(tables: TableRows, key: string): string {
  return siteValue(tables, key)?.trim() ?? '';
}

function hasServiceNodes(tables: TableRows): boolean {
  return enabledRows(tables, 'noderes').some(({ servicenode }) => servicenode);
}
