import { splitAlias } from '../../../host/network/interfaces';
import { sameNetwork } from '../../../host/network/ip-address';
import { wordsOf } from '../../../ocf/parameters';
import type { NodeAddress } from '../../../xcat/records/node-record';
import type { Host, HostMatchers } from '../../../xcat/references/host-naming';

// The values of site.dhcpinterfaces and site.dnsinterfaces with which xCAT serves the same networks on every node of the cluster.

/**
 * An entry of site.dhcpinterfaces or site.dnsinterfaces: `eth0,eth1` for every host, or `mn1|eth0`, `service|bond0` for a node or group.
 */
export interface InterfaceEntry {
  readonly whose: string | undefined;
  readonly names: readonly string[];
}

export function parseInterfaceEntries(text: string): InterfaceEntry[] {
  return text.split(';').flatMap((part) => {
    const [first = '', second] = part.split('|');
    const names = wordsOf(second ?? first);
    if (names.length === 0) return [];
    return [{ whose: second === undefined ? undefined : first.trim(), names }];
  });
}

export function interfaceEntriesText(parts: readonly InterfaceEntry[]): string {
  return parts.map(({ whose, names }) => `${whose === undefined ? '' : `${whose}|`}${names.join(',')}`).join(';');
}

export interface InterfaceLayout {
  /** This node first. */
  readonly hosts: readonly [Host, ...Host[]];
  /** The main virtual address. */
  readonly ip: string;
  readonly naming: HostMatchers;
  /** An entry without a host applies to service nodes too. */
  readonly hasServiceNodes: boolean;
}

export interface DhcpLayout extends InterfaceLayout {
  /** The interfaces of this node that makedhcp finds when the attribute names none. */
  readonly detected: readonly string[];
  /** Those that it has to serve in that case. */
  readonly required: readonly string[];
}

/** The value that site.dhcpinterfaces should have: `value` itself if that works on every node. */
export function dhcpInterfacesValue(value: string, layout: DhcpLayout): string {
  const { hosts, ip, naming, hasServiceNodes } = layout;
  const { isVirtual, isHost, includesHost } = naming;
  const parts = parseInterfaceEntries(value);
  const isNamed = (host: Host, { whose = '' }: InterfaceEntry) =>
    wordsOf(whose).some((name) => includesHost(host, name));
  const given = (host: Host) =>
    parts
      .filter((part) => part.whose === undefined || wordsOf(part.whose).some(isVirtual) || isNamed(host, part))
      .flatMap(({ names }) => names);
  // Assume that the value was written for the node on which it covers the most networks, above all that of the virtual address.
  const coverage = (host: Host) => coverageOf(host, given(host), ip);
  const model = hosts.reduce((best, host) => (coverage(host) > coverage(best) ? host : best));
  const names = coverage(model) > 0 ? given(model) : namesInstead(given(model), layout);
  if (names === undefined) return value;

  const wantedOn = (host: Host) => {
    if (host.addresses.length === 0) return given(host).length > 0 ? given(host) : names;
    const isDeliberate = coverage(host) === coverage(model) || parts.some((part) => isNamed(host, part));
    return coverage(host) > 0 && isDeliberate ? given(host) : counterparts(names, model, host);
  };
  if (hosts.every((host) => isSame(wantedOn(host), given(host)))) return value;

  const others = parts.flatMap(({ whose = hasServiceNodes ? 'service' : '', names }) => {
    const rest = wordsOf(whose).filter((name) => !isVirtual(name) && !hosts.some((host) => isHost(host, name)));
    return rest.length === 0 ? [] : [{ whose: rest.join(','), names }];
  });
  const shared = hasServiceNodes || others.length > 0 ? ip : undefined;
  return interfaceEntriesText([...entriesFor(layout, wantedOn, shared), ...others]);
}

/**
 * Like dhcpInterfacesValue, for site.dnsinterfaces. makedns uses only the first entry that applies to its host, and recognises neither
 * lists nor groups. Without such an entry, named listens on all interfaces.
 */
export function dnsInterfacesValue(value: string, layout: InterfaceLayout): string {
  const { hosts, ip, naming, hasServiceNodes } = layout;
  const parts = parseInterfaceEntries(value);
  const isNamed = (host: Host, part?: InterfaceEntry) => part?.whose !== undefined && naming.isHost(host, part.whose);
  const isFor = (host: Host, part: InterfaceEntry) =>
    part.whose === undefined || naming.isVirtual(part.whose) || isNamed(host, part);
  const partOf = (host: Host) => parts.find((part) => isFor(host, part));
  const given = (host: Host) => partOf(host)?.names ?? [];
  const coverage = (host: Host) => coverageOf(host, given(host), ip);
  const isDeliberate = (host: Host) => isNamed(host, partOf(host)) && coverage(host) > 0;
  // Prefer an entry that names a host over one that applies to all others.
  const [model] = hosts
    .filter((host) => host.addresses.length > 0 && partOf(host))
    .sort((one, other) => Number(isDeliberate(other)) - Number(isDeliberate(one)) || coverage(other) - coverage(one));
  if (model === undefined) return value;

  const wantedOn = (host: Host) => {
    if (host.addresses.length === 0) return given(isNamed(host, partOf(host)) ? host : model);
    if (isDeliberate(host) || (partOf(host) === partOf(model) && coverage(host) === coverage(model)))
      return given(host);
    const names = counterparts(given(model), model, host);
    return names.length > 0 ? names : ['lo'];
  };
  if (hosts.every((host) => isSame(wantedOn(host), given(host)))) return value;

  const others = parts.filter((part) =>
    part.whose === undefined ? hasServiceNodes || part !== partOf(model) : !hosts.some((host) => isFor(host, part)),
  );
  return interfaceEntriesText([...entriesFor(layout, wantedOn, ip), ...others]);
}

/** One entry, for `shared`, if all hosts need the same interfaces, and otherwise one for each host. */
function entriesFor(
  { hosts, ip }: InterfaceLayout,
  namesOn: (host: Host) => readonly string[],
  shared: string | undefined,
): InterfaceEntry[] {
  const names = namesOn(hosts[0]);
  if (hosts.every((host) => isSame(namesOn(host), names))) return [{ whose: shared, names }];
  // By address: xCAT does not recognise a host whose name resolves to 127.0.1.1.
  return hosts.map((host) => ({
    whose: host.addresses.find((own) => holds(own, ip))?.ip ?? host.node,
    names: namesOn(host),
  }));
}

/** How many of a host's networks these interfaces face. That of the virtual address `ip` outweighs all others. */
function coverageOf({ addresses }: Host, names: readonly string[], ip: string): number {
  const served = addresses.filter(({ nic }) => names.map(bareNicName).includes(nic));
  return served.reduce((sum, own) => sum + (holds(own, ip) ? 1000 : 1), 0);
}

/** The interfaces to use when the attribute names none that a node has. Undefined if makedhcp detects them by itself on every node. */
function namesInstead(given: readonly string[], { hosts, detected, required }: DhcpLayout): string[] | undefined {
  if (given.length > 0) {
    const relays = given.filter((name) => name.includes('!remote!'));
    return relays.length === given.length ? undefined : [...required, ...relays];
  }
  const names = [...new Set([...required, ...detected])];
  const isAlike = hosts.every((host) => isSame(counterparts(names, hosts[0], host), names));
  return isAlike && isSame(names, detected) ? undefined : names;
}

/** The interfaces of a host that face the same networks as the named ones of `model`. */
function counterparts(names: readonly string[], model: Host, host: Host): string[] {
  return names.flatMap((name) => {
    const nic = bareNicName(name);
    const networks = model.addresses.filter((own) => own.nic === nic);
    const facing = host.addresses.filter(({ ip }) => networks.some((network) => holds(network, ip)));
    const found = facing.find((own) => own.nic === nic) ?? facing[0];
    if (found) return [`${found.nic}${name.slice(nic.length)}`];
    const facesOtherNetwork = networks.length > 0 && host.addresses.some((own) => own.nic === nic);
    return facesOtherNetwork ? [] : [name];
  });
}

/** Strips a suffix such as `:noboot`, which tells xCAT to send no discovery kernel on that interface. */
export function bareNicName(name: string): string {
  return splitAlias(name).nic;
}

function holds(network: NodeAddress, ip: string): boolean {
  return sameNetwork(network.ip, ip, network.prefix);
}

function isSame(names: readonly string[], others: readonly string[]): boolean {
  return names.every((name) => others.includes(name)) && others.every((name) => names.includes(name));
}
