import type { NicAddress } from './addresses';
import { canonicalIp, type Network, prefixLength, sameNetwork } from './ip-address';

/** An address that moves with the management node. Without `prefix` and `nic`, each node takes those of its own address in that network. */
export interface VirtualAddress {
  /** IPv4 or IPv6, in canonical form. */
  readonly ip: string;
  readonly prefix?: number | undefined;
  readonly nic?: string | undefined;
  readonly hostname?: string | undefined;
}

/** The first of the addresses that is in a network. */
export function findVipInNetwork<Address extends VirtualAddress>(
  network: Network,
  addresses: readonly Address[],
): Address | undefined {
  return addresses.find(({ ip }) => sameNetwork(ip, network.ip, network.prefix));
}

/** This node's own address in the network of a virtual address, on its interface if it has one. */
export function hostIpInSubnet({ ip, nic }: VirtualAddress, own: readonly NicAddress[]): NicAddress | undefined {
  return own.find(
    (other) => other.ip !== ip && other.nic === (nic ?? other.nic) && sameNetwork(other.ip, ip, other.prefix),
  );
}

export const virtualAddressSyntax = 'ADDRESS[/PREFIX],INTERFACE[,NAME]';

export function splitVipFields(text: string) {
  const [address = '', nic, hostname, ...surplus] = text.split(',').map((field) => field.trim());
  const [ip = '', netmask, ...slashes] = address.split('/');
  return { ip, netmask, nic, hostname, hasSurplus: surplus.length + slashes.length > 0 };
}

/** Reads a valid text in `virtualAddressSyntax`. */
export function parseVirtualAddress(text: string): VirtualAddress {
  const { ip, netmask, nic, hostname } = splitVipFields(text);
  return { ip: canonicalIp(ip), prefix: netmask === undefined ? undefined : prefixLength(netmask), nic, hostname };
}
