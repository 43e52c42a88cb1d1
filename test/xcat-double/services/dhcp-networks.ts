import { networkOf } from '../system/ipv4';

/** A row of table networks. */
export type NetworkRow = Readonly<Record<string, string>>;

/** An address of this node and the interface that has it. */
export interface FacingAddress {
  readonly interface: string;
  readonly address: string;
}

/** A network that this node serves, and what its clients are told. */
export interface Subnet {
  readonly network: NetworkRow;
  readonly interface: string;
  readonly nextServer: string;
  /** Empty where there is none. */
  readonly gateway: string;
  readonly nameServers: string;
  readonly timeServers: string;
  readonly logServers: string;
}

/** What makedhcp finds out about the node that it runs on. */
export interface DhcpNode {
  readonly addresses: readonly FacingAddress[];
  readonly forwards: boolean;
}

/** What a DHCP server's configuration is made of. */
export interface DhcpSetup {
  readonly domain: string;
  /** Seconds, as site.dhcplease says. */
  readonly leaseTime: string;
  readonly timezone: string;
  readonly subnets: readonly Subnet[];
}

/**
 * The networks of these interfaces. Wherever the tables leave a server open, it is the node's first address in the network: never the
 * virtual one, whatever site.master says.
 */
export function servedSubnets(
  networks: readonly NetworkRow[],
  site: ReadonlyMap<string, string>,
  interfaces: readonly string[],
  { addresses, forwards }: DhcpNode,
): Subnet[] {
  return networks.flatMap((network) => {
    const first = addresses.find(({ address }) => networkOf(address, network.mask ?? '') === network.net);
    if (!first || !interfaces.includes(first.interface)) return [];
    const resolved = (servers: string | undefined) => (servers || master).replaceAll(master, first.address);
    const servers = (attribute: string) => resolved(network[attribute] || site.get(attribute));
    const { gateway = '' } = network;
    return {
      network,
      interface: first.interface,
      nextServer: resolved(network.tftpserver),
      gateway: gateway !== master ? gateway : forwards ? first.address : '',
      nameServers: servers('nameservers'),
      timeServers: servers('ntpservers'),
      logServers: servers('logservers'),
    };
  });
}

/** The networks behind a relay. They have no interface, and only the servers that the tables name. */
export function relayedSubnets(networks: readonly NetworkRow[], site: ReadonlyMap<string, string>): Subnet[] {
  return networks
    .filter(({ mgtifname }) => mgtifname?.includes('!remote!'))
    .map((network) => {
      const servers = (attribute: string) => (network[attribute] || site.get(attribute) || '').replaceAll(master, '');
      return {
        network,
        interface: '',
        nextServer: servers('tftpserver'),
        gateway: servers('gateway'),
        nameServers: servers('nameservers'),
        timeServers: servers('ntpservers'),
        logServers: servers('logservers'),
      };
    });
}

const master = '<xcatmaster>';

/** The interfaces that site.dhcpinterfaces names for this node. `isHere`: whether a name or an address is this node's. */
export async function namedInterfaces(value: string, isHere: (host: string) => Promise<boolean>): Promise<string[]> {
  const names: string[] = [];
  for (const part of value.replaceAll(':noboot', '').split(';')) {
    const [list = '', hosts] = part.split('|').reverse();
    const applies = hosts === undefined || (await Promise.all(hosts.split(',').map(isHere))).includes(true);
    if (applies) names.push(...list.split(/[,\s]+/).filter(Boolean));
  }
  return names;
}

/** The default interfaces: chosen by name for ISC dhcpd, which misses bridges, and by networks.mgtifname for Kea. */
export function guessedInterfaces(
  backend: 'isc' | 'kea',
  networks: readonly NetworkRow[],
  { addresses }: DhcpNode,
): string[] {
  const usual = ['ib', 'vlan', 'bond', 'eth', 'myri', 'man'];
  const isTaken = (name: string) =>
    backend === 'kea'
      ? networks.some(({ mgtifname }) => mgtifname === name)
      : usual.some((part) => name.includes(part)) || /(en|em).*\d/.test(name);
  return addresses.map((address) => address.interface).filter(isTaken);
}

/** True when a network's gateway is no address of that network: a DHCP server cannot work with it. */
export function hasForeignGateway({ gateway = '', net = '', mask = '' }: NetworkRow): boolean {
  return /^[\d.]+$/.test(gateway) && networkOf(gateway, mask) !== net;
}
