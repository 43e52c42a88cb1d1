import { networkInterfaces } from 'node:os';
import { interfaceNames, splitAlias } from '../../host/network/interfaces';
import { sameNetwork } from '../../host/network/ip-address';
import type { OwnAddress } from '../../xcat/records/node-record';

// A DHCP configuration names the interfaces of the node that it was made on. The next node may call them differently, or lack one.

/** The interfaces that a configuration names. */
export interface ConfiguredInterfaces {
  readonly interfaces?: readonly string[];
  /** Their addresses on the node that made the configuration. On another node, the same name may be in another network. */
  readonly addresses?: readonly OwnAddress[];
  /** The addresses of the interfaces that were removed because that node is not in their network. */
  readonly leftOut?: readonly OwnAddress[];
}

/** The interfaces of a node. */
export interface Interfaces {
  readonly names: readonly string[];
  readonly addresses: readonly OwnAddress[];
}

/** How a configuration has to change for a node. */
export interface Renaming {
  /** The new name of each interface that has one; empty for one that the node lacks. */
  readonly names: ReadonlyMap<string, string>;
  /** Interfaces that were left out on the former node. */
  readonly added: readonly string[];
  readonly result: ConfiguredInterfaces;
}

/** Comment lines, then the lists of interfaces of ISC dhcpd and Kea, then the places that name a single one. */
const parts =
  /^[ \t]*(?:#|\/\/).*|(^[ \t]*(?:INTERFACES\w*|DHCPD6?_INTERFACE|DHCPDARGS)=.*|"interfaces"\s*:\s*\[[^\]]*\])|("interface"\s*:\s*"[^"]*"|^shared-network \S+ \{|\} # \S+ nic_end)/gm;
const word = /[\w.-]+/g;

export function interfacesHere(): Interfaces {
  const addresses = Object.entries(networkInterfaces()).flatMap(([name, infos = []]) =>
    infos
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map(({ address, cidr }) => ({ nic: splitAlias(name).nic, ip: address, prefix: Number(cidr?.split('/')[1]) })),
  );
  return { names: interfaceNames(), addresses };
}

/** The interfaces of a node that these texts name. */
export function configuredInterfaces(texts: readonly string[], node: Interfaces): ConfiguredInterfaces {
  const named = texts.flatMap((text) => [...text.matchAll(parts)].map(([, list, single]) => list ?? single ?? ''));
  const words = new Set(named.flatMap((part) => part.match(word) ?? []));
  return selectInterfaces(node, (name) => words.has(name));
}

function selectInterfaces({ names, addresses }: Interfaces, isNamed: (name: string) => boolean): ConfiguredInterfaces {
  return { interfaces: names.filter(isNamed), addresses: addresses.filter(({ nic }) => isNamed(nic)) };
}

/** Matches interfaces by their networks. Undefined where the network of a missing one is unknown, or none would be left. */
export function renamingFor(
  { interfaces = [], addresses = [], leftOut = [] }: ConfiguredInterfaces,
  node: Interfaces,
): Renaming | undefined {
  const facing = (networks: readonly OwnAddress[]) =>
    node.addresses
      .filter((own) => networks.some(({ ip, prefix }) => sameNetwork(own.ip, ip, prefix)))
      .map(({ nic }) => nic);
  const names = new Map<string, string>();
  for (const name of interfaces) {
    const networks = addresses.filter(({ nic }) => nic === name);
    const here = facing(networks);
    if (here.includes(name) || (here.length === 0 && node.names.includes(name))) continue;
    if (networks.length === 0) return undefined;
    names.set(name, here[0] ?? '');
  }
  const added = [...new Set(facing(leftOut))];
  const named = [...interfaces.map((name) => names.get(name) ?? name), ...added].filter(Boolean);
  if (named.length === 0 && interfaces.length > 0) return undefined;
  const missing = [
    ...leftOut.filter((one) => facing([one]).length === 0),
    ...addresses.filter(({ nic }) => names.get(nic) === ''),
  ];
  return { names, added, result: { ...selectInterfaces(node, (name) => named.includes(name)), leftOut: missing } };
}

export function withRenamedInterfaces(text: string, renaming: Renaming): string {
  return text.replace(parts, (part, list?: string, single?: string) => {
    if (list) return renamedList(list, renaming);
    if (!single) return part;
    // Kea takes an empty name for none. ISC's names are only labels.
    return single.replace(word, (name) => (renaming.names.get(name) ?? name) || (single.startsWith('"') ? '' : name));
  });
}

function renamedList(list: string, { names, added }: Renaming): string {
  const isJson = list.startsWith('"');
  const [, head = '', content = '', tail = ''] =
    (isJson ? /^([^[]*\[)([^\]]*)(\])$/ : /^([^=]*=)(["'][^"']*["']|\S*)(.*)$/).exec(list) ?? [];
  const entries = content.match(isJson ? /(?<=")[\w*][^"\s]*(?=")/g : /[^\s"']+/g) ?? [];
  // Kea's entries may end in /ADDRESS.
  const renamed = entries.flatMap((entry) => {
    const [name = '', ...address] = entry.split('/');
    return names.get(name) === '' ? [] : [names.get(name) ?? name, ...address].join('/');
  });
  const wanted = [...new Set([...renamed, ...added])];
  if (entries.length === 0 || wanted.join() === entries.join()) return list;
  return head + (isJson ? ` ${wanted.map((entry) => `"${entry}"`).join(', ')} ` : `"${wanted.join(' ')}"`) + tail;
}
