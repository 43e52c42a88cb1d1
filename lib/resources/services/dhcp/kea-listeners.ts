import type { ConfigFiles } from '../../../host/files/config-files';
import { type Edit, isQuoted, unquoted } from '../../../host/files/config-tokens';
import type { NicAddress } from '../../../host/network/addresses';
import { isIPv4, type Network, sameNetwork } from '../../../host/network/ip-address';
import { listEdits } from './interface-settings';
import { type KeaValue, keaOutline, keaServerId, keaSubnet, memberOf, memberText } from './kea-conf';

// Kea opens a raw socket for each address of an interface, and each socket receives every broadcast. With a virtual address, a request
// would therefore be answered twice. An entry INTERFACE/ADDRESS limits Kea to that address, also for what is sent by unicast.

export interface ListenerCorrection {
  readonly edits: readonly Edit[];
  readonly faults: readonly string[];
  /** The faults that only the administrator can correct. */
  readonly remaining: readonly string[];
}

/** What decides on the addresses at which Kea listens. */
interface Situation {
  /** The IPv4 subnets, in the order in which Kea tries them. */
  readonly subnets: readonly KeaValue[];
  /** The IPv4 addresses of this host. */
  readonly held: readonly NicAddress[];
  /** The main address first. */
  readonly virtual: readonly string[];
  /** UDP sockets receive no broadcasts. */
  readonly hasRawSockets: boolean;
}

/** For a configuration that has its server identifiers. `virtual`: the main address first. `held`: in the kernel's order. */
export function keaListenerCorrection(
  files: ConfigFiles,
  virtual: readonly Network[],
  held: readonly NicAddress[],
): ListenerCorrection {
  const values = keaOutline(files);
  const list = values.find(({ key, parent }) => key === 'interfaces' && parent?.key === 'interfaces-config');
  const path = list?.children[0]?.token.path;
  if (!list || path === undefined || !list.children.every(({ token }) => isQuoted(token) && token.path === path))
    return { edits: [], faults: [], remaining: [] };

  const idOf = (subnet: KeaValue) => Number(memberText(subnet, 'id')) || 0;
  const situation: Situation = {
    subnets: values.filter((one) => one.key === 'subnet4' && keaSubnet(one)).sort((a, b) => idOf(a) - idOf(b)),
    held: held.filter(({ ip }) => isIPv4(ip)),
    virtual: virtual.map(({ ip }) => ip),
    hasRawSockets: memberText(list.parent, 'dhcp-socket-type') !== 'udp',
  };
  const entries = list.children.map(({ token }) => unquoted(token).replaceAll('\\/', '/').replaceAll(' ', ''));
  const hasWildcard = entries.includes('*');
  const isDoubled = hasWildcard && situation.hasRawSockets && virtual.length > 0;
  const remaining = isDoubled ? ['has "*" among its interfaces, so Kea answers each request twice: name them'] : [];

  const faults: string[] = [];
  const wanted: string[] = [];
  for (const [nic, own] of Map.groupBy(entries, (entry) => entry.replace(/\/.*/, ''))) {
    const right = entriesFor(nic, own, hasWildcard ? { ...situation, virtual: [] } : situation);
    if (right !== own) faults.push(`listens on ${own.join(' and ')} instead of ${right.join(' and ')}`);
    wanted.push(...right);
  }
  return { edits: faults.length > 0 ? listEdits(list, wanted, files.get(path) ?? '') : [], faults, remaining };
}

/** Returns the entries that an interface should have; `entries` itself if they are right. */
function entriesFor(nic: string, entries: readonly string[], situation: Situation): readonly string[] {
  const all = situation.held.flatMap((address) => (address.nic === nic ? address.ip : []));
  if (all.length === 0) return entries;
  const listed = entries.flatMap((entry) => (entry === nic ? all : entry.slice(nic.length + 1)));
  // Kea does not start with an address that the interface lacks, such as a virtual one that has been stopped or changed.
  const present = all.filter((ip) => listed.includes(ip));
  const isSitesChoice = !entries.includes(nic) && present.some((ip) => !situation.virtual.includes(ip));
  const wanted = (isSitesChoice ? undefined : neededAddresses(nic, situation)) ?? (present.length > 0 ? present : all);
  if (wanted.length === listed.length && wanted.every((ip) => listed.includes(ip))) return entries;
  return wanted.length === all.length ? [nic] : wanted.map((ip) => `${nic}/${ip}`);
}

/** The addresses of an interface to which renewals and relayed requests are sent. Undefined if no virtual address doubles its answers. */
function neededAddresses(nic: string, { subnets, held, virtual, hasRawSockets }: Situation): string[] | undefined {
  const addresses = held.flatMap((address) => (address.nic === nic ? address.ip : []));
  const ownVirtual = virtual.filter((ip) => addresses.includes(ip));
  if (ownVirtual.length === 0 || !hasRawSockets) return undefined;

  const forRenewals = directSubnets(nic, addresses, subnets).flatMap((subnet) => {
    const identifier = addresses.find((ip) => ip === keaServerId(subnet));
    return identifier ?? [...ownVirtual, ...addresses].find((ip) => contains(subnet, ip)) ?? [];
  });
  // A relay may send to any virtual address.
  const hasRelays = subnets.some((subnet) => !held.some(({ ip }) => contains(subnet, ip)));
  const needed = new Set([...forRenewals, ...(hasRelays ? ownVirtual : [])]);
  return needed.size > 0 ? [...needed] : ownVirtual.slice(0, 1);
}

/** The subnets from which Kea serves the clients on an interface's link. It takes the first one that admits a client. */
function directSubnets(nic: string, [firstAddress = '']: readonly string[], subnets: readonly KeaValue[]): KeaValue[] {
  const interfaceOf = (subnet: KeaValue) =>
    memberText(subnet, 'interface') || memberText(sharedNetworkOf(subnet), 'interface');
  const candidates = [
    ...subnets.filter((subnet) => interfaceOf(subnet) === nic),
    ...subnets.filter((subnet) => contains(subnet, firstAddress)),
  ];
  const admitsAll = (subnet: KeaValue) =>
    !['client-class', 'client-classes'].some((key) => memberOf(subnet, key) ?? memberOf(sharedNetworkOf(subnet), key));
  const last = candidates.findIndex(admitsAll);
  const tried = last < 0 ? candidates : candidates.slice(0, last + 1);
  return tried.flatMap((subnet) => (sharedNetworkOf(subnet) ? (subnet.parent?.children ?? []) : subnet));
}

function sharedNetworkOf(subnet: KeaValue): KeaValue | undefined {
  const owner = subnet.parent?.parent;
  return owner?.key === 'shared-networks' ? owner : undefined;
}

function contains(subnet: KeaValue, ip: string): boolean {
  const network = keaSubnet(subnet);
  return network !== undefined && sameNetwork(ip, network.ip, network.prefix);
}
