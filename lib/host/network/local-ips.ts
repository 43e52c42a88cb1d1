import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

/** The addresses of this node's interfaces that have a link. Unlike nicAddresses, this runs no program. */
export function localIpDetails(): NetworkInterfaceInfo[] {
  return Object.values(networkInterfaces()).flatMap((nic) => nic ?? []);
}

export function localIps(): string[] {
  return localIpDetails().map(({ address }) => address);
}
