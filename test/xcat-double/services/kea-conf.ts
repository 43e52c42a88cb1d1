import { networkOf, prefixLength } from '../system/ipv4';
import type { DhcpSetup, Subnet } from './dhcp-networks';
import { type KeaClass, optionDefinitions } from './kea-classes';

/** Where Kea answers to commands; its packages allow no other place. */
export const CONTROL_SOCKET = '/run/kea/kea4-ctrl-socket';

/** A host that Kea gives a fixed address. */
export interface Reservation {
  readonly hostname: string;
  readonly 'hw-address': string;
  readonly 'ip-address': string;
  readonly 'next-server'?: string;
  readonly 'boot-file-name'?: string;
}

/** The part of Kea's configuration that is read again. */
export interface KeaConfiguration {
  readonly Dhcp4: {
    readonly subnet4: readonly KeaSubnet[];
    readonly 'client-classes'?: readonly KeaClass[];
    readonly [more: string]: unknown;
  };
}

interface KeaSubnet {
  readonly subnet: string;
  readonly reservations: readonly Reservation[];
  readonly [more: string]: unknown;
}

/** The whole configuration of kea-dhcp4, without hosts: they come by `makedhcp -a`. */
export function keaConfiguration({ domain, leaseTime, subnets }: DhcpSetup): KeaConfiguration {
  return {
    Dhcp4: {
      'interfaces-config': { interfaces: [...new Set(subnets.flatMap((subnet) => subnet.interface || []))] },
      'control-socket': { 'socket-type': 'unix', 'socket-name': CONTROL_SOCKET },
      'lease-database': { type: 'memfile', name: '/var/lib/kea/kea-leases4.csv' },
      'valid-lifetime': Number(leaseTime),
      'reservations-in-subnet': true,
      'reservations-out-of-pool': true,
      'match-client-id': false,
      authoritative: true,
      'option-def': optionDefinitions,
      'dhcp-ddns': { 'enable-updates': true },
      'ddns-qualifying-suffix': `${domain}.`,
      subnet4: subnets.map((subnet, index) => keaSubnet(subnet, index + 1, domain)),
    },
  };
}

/** The configuration of kea-dhcp-ddns, which enters the names of leases at the name server of the first network. */
export function ddnsConfiguration({ domain, subnets }: DhcpSetup, key: { readonly name: string }): object {
  const domains = subnets.slice(0, 1).map(({ nameServers }) => ({
    name: `${domain}.`,
    'key-name': key.name,
    'dns-servers': [{ 'ip-address': nameServers.split(',')[0] }],
  }));
  return { DhcpDdns: { 'tsig-keys': [key], 'forward-ddns': { 'ddns-domains': domains } } };
}

function keaSubnet(subnet: Subnet, id: number, domain: string): KeaSubnet {
  const { network, nextServer, gateway, nameServers, timeServers, logServers } = subnet;
  const { net = '', mask = '', dynamicrange = '' } = network;
  const options: Record<string, string> = {
    routers: gateway,
    'domain-name': domain,
    'domain-search': domain,
    'domain-name-servers': nameServers,
    'log-servers': logServers,
    'ntp-servers': timeServers,
  };
  return {
    id,
    subnet: `${net}/${prefixLength(mask)}`,
    ...(subnet.interface && { interface: subnet.interface }),
    ...(nextServer && { 'next-server': nextServer }),
    'option-data': Object.entries(options).flatMap(([name, data]) => (data ? { name, data } : [])),
    pools: dynamicrange
      .split(';')
      .filter(Boolean)
      .map((range) => ({ pool: range.split(/[-,]/).join(' - ') })),
    reservations: [],
  };
}

/** The same configuration with these hosts, each in place of what had its name, hardware address or address. */
export function withReservations(
  configuration: KeaConfiguration,
  reservations: readonly Reservation[],
): KeaConfiguration {
  const takenFrom = reservations.reduce(
    (changed, { hostname, ...rest }) => without(changed, { hostname, ...rest }),
    configuration,
  );
  return inEachSubnet(takenFrom, (subnet) => [
    ...subnet.reservations,
    ...reservations.filter((reservation) => contains(subnet.subnet, reservation['ip-address'])),
  ]);
}

/** The same configuration without the hosts of these names. */
export function withoutHosts(configuration: KeaConfiguration, names: readonly string[]): KeaConfiguration {
  return names.reduce((changed, hostname) => without(changed, { hostname }), withClasses(configuration, names, []));
}

/** The same configuration with these classes in place of those that the named nodes had. Kea accepts no empty list of them. */
export function withClasses(
  { Dhcp4: { 'client-classes': earlier = [], ...rest } }: KeaConfiguration,
  names: readonly string[],
  classes: readonly KeaClass[],
): KeaConfiguration {
  const replaced = new Set(names);
  const all = [...classes, ...earlier.filter((one) => !replaced.has(one['user-context']?.['xcat-node']))];
  return { Dhcp4: { ...rest, ...(all.length > 0 && { 'client-classes': all }) } };
}

/** The host of that name, if it has a reservation. */
export function findReservation(configuration: KeaConfiguration, name: string): Reservation | undefined {
  const all = configuration.Dhcp4.subnet4.flatMap((subnet) => subnet.reservations);
  return all.find(({ hostname }) => hostname === name);
}

function without(configuration: KeaConfiguration, match: Partial<Reservation>): KeaConfiguration {
  const fields = ['hostname', 'hw-address', 'ip-address'] as const;
  const isMatched = (one: Reservation) => fields.some((field) => match[field] && one[field] === match[field]);
  return inEachSubnet(configuration, (subnet) => subnet.reservations.filter((one) => !isMatched(one)));
}

function inEachSubnet(
  { Dhcp4 }: KeaConfiguration,
  reservationsOf: (subnet: KeaSubnet) => readonly Reservation[],
): KeaConfiguration {
  const subnet4 = Dhcp4.subnet4.map((subnet) => ({ ...subnet, reservations: reservationsOf(subnet) }));
  return { Dhcp4: { ...Dhcp4, subnet4 } };
}

function contains(subnet: string, address: string): boolean {
  const [net = '', prefix = ''] = subnet.split('/');
  const mask = [0, 8, 16, 24].map((from) => 256 - 2 ** (8 - Math.min(8, Math.max(0, Number(prefix) - from)))).join('.');
  return networkOf(address, mask) === net;
}
