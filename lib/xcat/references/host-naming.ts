import { shortName } from '../../host/names/hosts-file';
import type { NicAddress } from '../../host/network/addresses';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { NodeAddress } from '../records/node-record';
import { enabledRows, type TableRows } from './rows';

// xCAT treats a name as its own if it resolves to an address of the host. The host name does not matter (docs/xcat.md, section 5).

/** A node of the cluster. It has no addresses until it is set up. */
export interface Host {
  readonly node: string;
  readonly addresses: readonly NodeAddress[];
}

/** The hosts of the pair, and the addresses and name of the management node. */
export interface PairAddresses {
  /** This node first. */
  readonly hosts: readonly [Host, ...Host[]];
  /** The main address first. */
  readonly virtual: readonly [NicAddress, ...NicAddress[]];
  readonly hostname: string | undefined;
}

/** The IPv4 addresses in /etc/hosts, by lower-case name. */
export type ResolvedNames = ReadonlyMap<string, string>;

/** Tests for which host a name or address in a table refers to. */
export interface HostMatchers {
  /** The name refers to whichever host is active. */
  readonly isVirtual: (name: string) => boolean;
  readonly isHost: (host: Host, name: string) => boolean;
  /** The name refers to the host, or to a node group that contains it. */
  readonly includesHost: (host: Host, name: string) => boolean;
}

export function hostMatchers(
  tables: TableRows,
  virtual: readonly VirtualAddress[],
  resolved: ResolvedNames,
): HostMatchers {
  const addressOf = (name: string) => resolved.get(name.toLowerCase()) ?? name;
  const isVirtual = (name: string) =>
    virtual.some(({ ip, hostname = ip }) => addressOf(name) === ip || shortName(name) === shortName(hostname));
  const isHost = ({ node, addresses }: Host, name: string) =>
    shortName(name) === shortName(node) ||
    (!isVirtual(name) && [addressOf(node), ...addresses.map(({ ip }) => ip)].includes(addressOf(name)));
  const groups = new Map<Host, string[]>();
  const groupsOf = (host: Host) => {
    const known =
      groups.get(host) ??
      enabledRows(tables, 'nodelist')
        .filter(({ node = '' }) => isHost(host, node) || isVirtual(node))
        .flatMap((row) => row.groups?.split(',') ?? []);
    groups.set(host, known);
    return known;
  };
  return { isVirtual, isHost, includesHost: (host, name) => isHost(host, name) || groupsOf(host).includes(name) };
}
