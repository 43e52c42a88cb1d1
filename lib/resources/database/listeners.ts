import { resolveHosts } from '../../host/names/resolver';
import { ipFamily, sameIp, sameNetwork } from '../../host/network/ip-address';
import type { Deadline } from '../../ocf/deadline';

// A database server's listeners are the words of listen_addresses or bind-address: addresses, host names and wildcards.

/** The virtual addresses, the main one first. */
export type VirtualAddresses = readonly { readonly ip: string; readonly prefix: number }[];

export function listensOn(listeners: readonly string[], ip: string): boolean {
  const wildcard = ipFamily(ip) === 6 ? '::' : '0.0.0.0';
  return listeners.some((one) => one === '*' || one === wildcard || sameIp(one, ip));
}

/**
 * Returns the listeners that work on both nodes: each one in a network with virtual addresses is replaced by those, and the main address
 * is added. Others stay, and the server is opened to no further network.
 */
export async function virtualListenAddresses(
  listeners: readonly string[],
  virtual: VirtualAddresses,
  deadline: Deadline,
): Promise<string[]> {
  const wanted: string[] = [];
  for (const listener of listeners) {
    const isName = ipFamily(listener) === undefined && !['*', 'localhost'].includes(listener);
    const addresses = isName ? await resolveHosts([listener], deadline) : [listener];
    const beside = virtual.filter(({ ip, prefix }) => addresses.some((address) => sameNetwork(ip, address, prefix)));
    wanted.push(...(beside.length > 0 ? beside.map(({ ip }) => ip) : [listener]));
  }
  const [main] = virtual;
  if (main && !listensOn(wanted, main.ip)) return virtualListenAddresses([...wanted, main.ip], virtual, deadline);
  return [...new Set(wanted)];
}

/** Those of the virtual addresses that the listeners `wanted` cover, and those of `now` do not. */
export function addedListenIps(now: readonly string[], wanted: readonly string[], virtual: VirtualAddresses): string[] {
  return virtual.map(({ ip }) => ip).filter((ip) => listensOn(wanted, ip) && !listensOn(now, ip));
}
