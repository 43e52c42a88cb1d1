import { textLines } from '../../host/files/text-file';
import { parseHosts, spellingsOf } from '../../host/names/hosts-file';
import { namesOfAddress } from '../../host/names/name-service';
import { findNetworkOf, isIPv4, type Network, sameNetwork } from '../../host/network/ip-address';
import { findVipInNetwork, type VirtualAddress } from '../../host/network/virtual-address';
import type { ResolvedNames } from './host-naming';
import type { ServerReplacements } from './replace-servers';

/** The addresses by which compute nodes are to reach the management node, and those that they must not use. */
export interface Addressing {
  /** The address for site.master. */
  readonly master: string;
  /** The further virtual addresses; after a removal they are `retired`. */
  readonly extraVips: readonly string[];
  readonly retired: readonly string[];
  /** The names of the virtual addresses. Empty for a removal, which has them in `exchange`. */
  readonly virtualNames: readonly string[];
  /** The host name of the active node, if that is a virtual one. */
  readonly hostName: string | undefined;
  readonly exchange: ServerReplacements;
  /** Addresses and names of individual hosts in networks that have no virtual address to replace them. */
  readonly stranded: readonly string[];
  /** This host's address in each of its networks, with the virtual one if there is one. Empty for a removal, when xCAT's default is correct. */
  readonly networks: readonly (Network & { readonly server: string | undefined })[];
  readonly resolved: ResolvedNames;
}

/** The addresses and names of the pair, as seen from one of its hosts. */
export interface PairNetwork {
  /** The virtual addresses, the main one first. */
  readonly virtual: readonly [VirtualAddress, ...VirtualAddress[]];
  /** The addresses that this host has now, without those of other cluster resources. */
  readonly held: readonly Network[];
  /** The text of /etc/hosts. */
  readonly hosts: string;
  /** site.domain. */
  readonly domain: string | undefined;
  /** The host name of the active node. By default it is that of the main virtual address. */
  readonly hostName?: string | undefined;
}

/** Whether an address or name is one of the management node or of its hosts. */
export function isManagementNode(
  host: string,
  { master, extraVips, exchange, stranded, resolved }: Addressing,
): boolean {
  const words = [host.toLowerCase(), resolved.get(host.toLowerCase()) ?? ''];
  return words.some((word) => exchange.has(word) || [master, ...extraVips, ...stranded].includes(word));
}

/** For a pair: each address and name of its hosts is replaced by the virtual address in the same network. */
export function pairAddressing(
  pair: PairNetwork,
  hostNames: readonly string[],
  hostAddresses: readonly string[],
): Addressing {
  const { virtual, hosts, hostName = virtual[0].hostname ?? '' } = pair;
  const master = virtual[0].ip;
  const isOwn = (ip: string) => isIPv4(ip) && !ip.startsWith('127.') && !virtual.some((one) => one.ip === ip);
  const networks = pair.held
    .filter(({ ip }) => isOwn(ip))
    .map(({ ip, prefix }) => ({ ip, prefix, server: findVipInNetwork({ ip, prefix }, virtual)?.ip }));
  const servers = new Map<string, string | undefined>();
  for (const address of [...networks.map(({ ip }) => ip), ...hostAddresses.filter(isOwn)]) {
    const server = findNetworkOf(address, networks)?.server;
    for (const word of [address, ...spellings(namesOfAddress(hosts, address), pair)])
      servers.set(word, servers.get(word) ?? server);
  }
  for (const name of spellings(hostNames, pair)) servers.set(name, servers.get(name) ?? master);
  // A host's former name may have gone to the virtual address, together with its former address.
  const virtualNames = virtual.flatMap((one) => vipNames(one, pair));
  for (const name of virtualNames) servers.delete(name);
  return {
    master,
    extraVips: virtual.slice(1).map(({ ip }) => ip),
    retired: [],
    virtualNames,
    hostName: virtualNames.includes(hostName.toLowerCase()) ? hostName : undefined,
    exchange: new Map([...servers].flatMap(([word, server]) => (server === undefined ? [] : [[word, server]]))),
    stranded: [...servers].flatMap(([word, server]) => (server === undefined ? [word] : [])),
    networks,
    resolved: resolvedNames(hosts),
  };
}

/**
 * For the host that keeps xCAT after a removal: each virtual address and its names are replaced by the host's address in the same network.
 * Undefined if it has none in the network of the main one.
 */
export function singleHostAddressing(pair: PairNetwork): Addressing | undefined {
  const { virtual, held } = pair;
  const own = held.filter(({ ip }) => isIPv4(ip) && !virtual.some((one) => one.ip === ip));
  const pairs = virtual.flatMap((address) => {
    const server = findNetworkOf(address.ip, own)?.ip;
    return server === undefined ? [] : [address.ip, ...vipNames(address, pair)].map((word) => [word, server] as const);
  });
  // If two addresses share a name, the first one wins.
  const exchange = new Map(pairs.reverse());
  const master = exchange.get(virtual[0].ip);
  if (master === undefined) return undefined;
  const retired = virtual.slice(1).map(({ ip }) => ip);
  const names = { virtualNames: [], hostName: undefined, resolved: resolvedNames(pair.hosts) };
  return { master, extraVips: [], retired, exchange, stranded: [], networks: [], ...names };
}

/** After a change of the main address: the new one replaces the former one, and the former name if that has changed too. */
export function mainAddressReplacements(
  from: VirtualAddress,
  to: VirtualAddress,
  domain: string | undefined,
): ServerReplacements {
  const words = ({ ip, hostname }: VirtualAddress) => [ip, ...spellings(hostname ? [hostname] : [], { domain })];
  return new Map(words(from).flatMap((word) => (words(to).includes(word) ? [] : [[word, to.ip]])));
}

/** The main virtual address and its name before a change. */
export interface FormerAddress {
  readonly ip: string;
  readonly hostname: string;
  /** Set if it stays as a further address, because the new one has been that so far, perhaps with a name of its own. */
  readonly kept?:
    | { readonly nic: string; readonly prefix: number; readonly nameOfNew?: string | undefined }
    | undefined;
}

/** Whether the former main address stays in a network of its own. */
export function keepsItsNodes({ ip, kept }: FormerAddress, to: VirtualAddress): boolean {
  return kept !== undefined && !sameNetwork(ip, to.ip, kept.prefix);
}

/**
 * What compute nodes are told after a change of the main address. Those in another network may not reach the new one, so they keep the
 * former address, and get it in place of the name that moves.
 */
export function replacementsForNodes(
  from: FormerAddress,
  to: VirtualAddress,
  domain: string | undefined,
): ServerReplacements {
  return new Map([
    ...mainAddressReplacements(from, keepsItsNodes(from, to) ? { ip: from.ip } : to, domain),
    ...mainAddressReplacements({ ip: to.ip, hostname: from.kept?.nameOfNew }, to, domain),
  ]);
}

export function vipNames({ ip, hostname }: VirtualAddress, pair: PairNetwork): string[] {
  return spellings([...namesOfAddress(pair.hosts, ip), ...(hostname ? [hostname] : [])], pair);
}

/** Returns each name as given, in short form, and qualified with xCAT's domain. */
function spellings(names: readonly string[], { domain }: Pick<PairNetwork, 'domain'>): string[] {
  return names
    .filter((name) => /^\w[\w.-]*$/.test(name) && !/^localhost|^[\d.]+$/.test(name))
    .flatMap((name) => spellingsOf(name, domain));
}

/** `hosts`: the text of /etc/hosts. */
export function resolvedNames(hosts: string): ResolvedNames {
  const lines = parseHosts(textLines(hosts.toLowerCase()));
  const entries = lines.flatMap(({ address, names }) =>
    isIPv4(address) ? names.map((name) => [name, address] as const) : [],
  );
  // The resolver uses the first match.
  return new Map(entries.reverse());
}
