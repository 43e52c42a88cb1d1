import { hostname } from 'node:os';
import { sortedUnique } from '../../host/lists';
import type { HostsLine } from '../../host/names/hosts-file';
import { staticHostname } from '../../host/names/static-hostname';
import { localIps } from '../../host/network/local-ips';
import type { SiteTable } from '../../xcat/client';

/** A host's addresses and lower-case names, including those of the management node while it holds that role. */
export interface HostIdentity {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
}

/** The addresses on this node's interfaces, its own name, and the management node's, with the domain and without. */
export function hostIdentity({ master, domain }: SiteTable): HostIdentity {
  const addresses = sortedUnique([...localIps(), master]);
  const hostNames = [hostname(), staticHostname() ?? ''].filter(Boolean);
  return { addresses, names: sortedUnique(hostNames.flatMap((name) => spellingsOf(name, domain))) };
}

/** A host name as it is given, without its domain, and in the site's domain, all in lower case. */
export function spellingsOf(name: string, domain: string | undefined): string[] {
  const short = name.split('.')[0] ?? name;
  return [name, short, ...(domain ? [`${short}.${domain}`] : [])].map((spelling) => spelling.toLowerCase());
}

/** Identifies this host in the saved state, also while it has the virtual host name. */
export function thisHost(): string {
  return staticHostname() ?? hostname();
}

/** Loopback, the unspecified address, link-local and multicast: every host has its own lines for these. */
const everyHosts = /^(127\.|0\.0\.0\.0$|169\.254\.|255\.|22[4-9]\.|23\d\.|::1?$|fe[89ab0]|ff)/i;
/** But `makehosts -m` gives nodes the link-local address that follows from their MAC. */
const fromMac = /^fe80::[\da-f]+:[\da-f]*ff:fe[\da-f]{2}:[\da-f]+$/i;

/** Whether an entry stays behind when the management node moves: it is about this host, or is common to all hosts. */
export function isHostOnly({ address, names }: HostsLine, own: HostIdentity): boolean {
  if ((everyHosts.test(address) && !fromMac.test(address)) || own.addresses.includes(address)) return true;
  return names.some((name) => own.names.includes(name.toLowerCase()));
}
