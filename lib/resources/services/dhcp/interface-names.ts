import { networkInterfaces } from 'node:os';
import { applyEdits } from '../../../host/files/config-tokens';
import { interfaceNames, splitAlias } from '../../../host/network/interfaces';
import { sameNetwork } from '../../../host/network/ip-address';
import type { NodeAddress } from '../../../xcat/records/node-record';
import { type InterfaceSetting, interfaceSettings } from './interface-settings';

// A DHCP configuration names the interfaces of the node that it was made on. The next node may call them differently, or lack one.

/** The interfaces that a configuration names. */
export interface ConfiguredInterfaces {
  readonly interfaces?: readonly string[];
  /** Their addresses on the node that made the configuration. On another node, the same name may be in another network. */
  readonly addresses?: readonly NodeAddress[];
  /** The addresses of the interfaces that were removed because that node is not in their network. */
  readonly leftOut?: readonly LeftOut[];
}

interface LeftOut extends NodeAddress {
  /** Where the configuration had it. Missing in the records of earlier releases. */
  readonly uses?: readonly { readonly setting: string; readonly index: number; readonly entry: string }[];
}

/** The interfaces of a node. */
export interface Interfaces {
  readonly names: readonly string[];
  readonly addresses: readonly NodeAddress[];
}

/** How a configuration has to change for a node. */
export interface NicRenaming {
  /** The new name of each interface that has one; empty for one that the node lacks. */
  readonly names: ReadonlyMap<string, string>;
  /** Interfaces that were left out on the former node, with their names on this one. */
  readonly added: readonly LeftOut[];
  readonly result: ConfiguredInterfaces;
}

export function localInterfaces(): Interfaces {
  const addresses = Object.entries(networkInterfaces()).flatMap(([name, infos = []]) =>
    infos
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map(({ address, cidr }) => ({ nic: splitAlias(name).nic, ip: address, prefix: Number(cidr?.split('/')[1]) })),
  );
  return { names: interfaceNames(), addresses };
}

/** The interfaces of a node that these texts name. */
export function configuredInterfaces(texts: readonly string[], node: Interfaces): ConfiguredInterfaces {
  const words = new Set(texts.flatMap(interfaceSettings).flatMap(({ entries }) => entries.map(nameIn)));
  return selectInterfaces(node, (name) => words.has(name));
}

function selectInterfaces({ names, addresses }: Interfaces, isNamed: (name: string) => boolean): ConfiguredInterfaces {
  return { interfaces: names.filter(isNamed), addresses: addresses.filter(({ nic }) => isNamed(nic)) };
}

/** Matches interfaces by their networks. Undefined where the network of a missing one is unknown, or none would be left. */
export function nicRenaming(
  { interfaces = [], addresses = [], leftOut = [] }: ConfiguredInterfaces,
  node: Interfaces,
): NicRenaming | undefined {
  const facing = (networks: readonly NodeAddress[]) =>
    node.addresses
      .filter((own) => networks.some(({ ip, prefix }) => sameNetwork(own.ip, ip, prefix)))
      .map(({ nic }) => nic);
  const names = new Map<string, string>();
  for (const name of interfaces) {
    const networks = addresses.filter(({ nic }) => nic === name);
    const here = facing(networks);
    const isFree = node.names.includes(name) && (networks.length === 0 || !facing(addresses).includes(name));
    if (here.includes(name) || (here.length === 0 && isFree)) continue;
    if (networks.length === 0) return undefined;
    names.set(name, here[0] ?? '');
  }
  const added = leftOut.flatMap((one) =>
    facing([one])
      .slice(0, 1)
      .map((nic) => ({ ...one, nic })),
  );
  const named = [...interfaces.map((name) => names.get(name) ?? name), ...added.map(({ nic }) => nic)].filter(Boolean);
  if (named.length === 0 && interfaces.length > 0) return undefined;
  const missing = [
    ...leftOut.filter((one) => facing([one]).length === 0),
    ...addresses.filter(({ nic }) => names.get(nic) === ''),
  ];
  return { names, added, result: { ...selectInterfaces(node, (name) => named.includes(name)), leftOut: missing } };
}

/** The result of a renaming, with the places in these texts from which it removes interfaces. */
export function interfacesAfterRenaming(
  texts: readonly string[],
  { names, result }: NicRenaming,
): ConfiguredInterfaces {
  const uses = texts
    .flatMap(interfaceSettings)
    .flatMap(({ id, entries }) => entries.map((entry, index) => ({ setting: id, index, entry })));
  const leftOut = (result.leftOut ?? []).map((one) =>
    names.get(one.nic) === '' ? { uses: uses.filter(({ entry }) => nameIn(entry) === one.nic), ...one } : one,
  );
  return { ...result, leftOut };
}

export function renameInterfaces(text: string, { names, added }: NicRenaming): string {
  // Two interfaces may become one. Any other word may be repeated, since DHCPDARGS also holds options.
  const newNames = new Set([...names.values(), ...added.map(({ nic }) => nic)].filter(Boolean));
  const edits = interfaceSettings(text).flatMap((setting) => {
    const entries = setting.entries.flatMap((entry) => {
      const name = names.get(nameIn(entry));
      return name === '' ? [] : renamed(entry, name ?? nameIn(entry));
    });
    const returning = added.flatMap((one) => formerEntries(setting, one)).sort((one, other) => one.index - other.index);
    for (const entry of returning) entries.splice(entry.index, setting.isList ? 0 : 1, entry.text);
    if (entries.join() === setting.entries.join()) return [];
    return setting.edit(entries.filter((entry, at) => !newNames.has(nameIn(entry)) || entries.indexOf(entry) === at));
  });
  return applyEdits(text, edits);
}

/** What a setting had of an interface before it was left out. Without a record of that, it returns to its subnet and the lists for IPv4. */
function formerEntries(
  { id, isList, subnet, entries }: InterfaceSetting,
  { nic, ip, uses }: LeftOut,
): { text: string; index: number }[] {
  if (uses)
    return uses.flatMap(({ setting, index, entry }) => (setting === id ? { text: renamed(entry, nic), index } : []));
  const belongs = isList
    ? entries.length > 0 && !id.includes('6')
    : entries.length === 0 && subnet && sameNetwork(ip, subnet.ip, subnet.prefix);
  return belongs ? [{ text: nic, index: entries.length }] : [];
}

function nameIn(entry: string): string {
  return entry.replace(/[\\/:].*/, '');
}

function renamed(entry: string, name: string): string {
  return name + entry.slice(nameIn(entry).length);
}
