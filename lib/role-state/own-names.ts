import { hostname, networkInterfaces } from 'node:os';
import type { HostsLine } from '../host/names/hosts-file';
import { staticHostname } from '../host/names/static-hostname';
import type { Site } from '../xcat/client';

/** What a host is known by: its own addresses and names (in lower case), among them those of the management node that it is just now. */
export interface OwnNames {
  readonly addresses: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
}

/** The addresses on this node's interfaces, its own name, and the management node's, with the domain and without. */
export function ownNames({ master, domain }: Site): OwnNames {
  const addresses = Object.values(networkInterfaces()).flatMap((nic) => nic?.map(({ address }) => address) ?? []);
  const hostNames = [hostname(), staticHostname() ?? ''].filter(Boolean);
  const names = hostNames.flatMap((name) => {
    const short = name.split('.')[0] ?? name;
    return [name, short, ...(domain ? [`${short}.${domain}`] : [])];
  });
  return { addresses: new Set([...addresses, master]), names: new Set(names.map((name) => name.toLowerCase())) };
}

/** Loopback, the unspecified address, link-local and multicast: every host has its own lines for these. */
const everyHosts = /^(127\.|0\.0\.0\.0$|169\.254\.|255\.|22[4-9]\.|23\d\.|::1?$|fe[89ab0]|ff)/i;
/** But `makehosts -m` gives nodes the link-local address that follows from their MAC. */
const fromMac = /^fe80::[\da-f]+:[\da-f]*ff:fe[\da-f]{2}:[\da-f]+$/i;
/** Letters, digits, hyphens and dots: what a name server takes (RFC 1123). makedns fails of any other name in /etc/hosts. */
const hostName = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i;

/** Whether an entry does not move with the management node: it is of this host or of every host, or has an invalid name. */
export function staysOnHost({ address, names }: HostsLine, own: OwnNames): boolean {
  if ((everyHosts.test(address) && !fromMac.test(address)) || own.addresses.has(address)) return true;
  return names.some((name) => !hostName.test(name) || own.names.has(name.toLowerCase()));
}
