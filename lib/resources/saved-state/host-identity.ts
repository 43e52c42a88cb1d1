import { hostname } from 'node:os';
import { sortedUnique } from '../../host/lists';
import type { HostsLine } from '../../host/names/hosts-file';
import { spellingsOf } from '../../host/names/hosts-file';
import { staticHostname } from '../../host/names/static-hostname';
import { canonicalIp } from '../../host/network/ip-address';
import { localIps } from '../../host/network/local-ips';
import type { SiteTable } from '../../xcat/client';
import { vipState } from '../vip/state';

/** The names are in lower case, with the domain and without. */
export interface NamesAndAddresses {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
}

/** The addresses and names whose lines a host does not save: the virtual ones. In releases up to 0.8.0, they include the `local` ones. */
export interface HostIdentity extends NamesAndAddresses {
  /** The host's own name, and the other addresses on its interfaces. Some of those may belong to a resource of the site, and move. */
  readonly local?: NamesAndAddresses;
}

export function hostIdentity(site: SiteTable, virtual = virtualAddresses(site)): HostIdentity {
  const ownNames = spellingsOf(thisHost(), site.domain);
  return {
    addresses: sortedUnique(virtual),
    names: sortedUnique(spellingsOf(hostname(), site.domain).filter((name) => !ownNames.includes(name))),
    local: {
      addresses: sortedUnique(localIps().filter((address) => !virtual.includes(address))),
      names: sortedUnique(ownNames),
    },
  };
}

/** site.master, and the further virtual addresses that are started on this node. */
export function virtualAddresses({ master }: SiteTable): string[] {
  return [...new Set([master, ...vipState.all().map(({ address }) => canonicalIp(address.ip))])];
}

/** Identifies this host in the saved state, also while it has the virtual host name. */
export function thisHost(): string {
  return staticHostname() ?? hostname();
}

/** Loopback, the unspecified address, link-local and multicast: every host has its own lines for these. */
const everyHosts = /^(127\.|0\.0\.0\.0$|169\.254\.|255\.|22[4-9]\.|23\d\.|::1?$|fe[89ab0]|ff)/i;
/** But `makehosts -m` gives nodes the link-local address that follows from their MAC. */
const fromMac = /^fe80::[\da-f]+:[\da-f]*ff:fe[\da-f]{2}:[\da-f]+$/i;

/** Whether an entry stays behind when the management node moves: every host has its own line for that address or name. */
export function isHostOnly({ address, names }: HostsLine, own: HostIdentity): boolean {
  if ((everyHosts.test(address) && !fromMac.test(address)) || own.addresses.includes(address)) return true;
  return names.some((name) => own.names.includes(name.toLowerCase()));
}
