import { splitAlias } from '../../host/network/interfaces';
import { sameNetwork } from '../../host/network/ipaddress';
import { wordsOf } from '../../ocf/parameters';
import type { OwnAddress } from '../data/manifest';

// The value of site.dhcpinterfaces with which makedhcp serves the same networks on every node of the cluster.

/** A part of site.dhcpinterfaces or site.dnsinterfaces: `eth0,eth1` for every host, or `mn1|eth0`, `service|bond0` for a node or group. */
export interface Part {
  readonly whose: string | undefined;
  readonly names: readonly string[];
}

export function partsOf(text: string): Part[] {
  return text.split(';').flatMap((part) => {
    const [first = '', second] = part.split('|');
    const names = wordsOf(second ?? first);
    return names.length === 0 ? [] : [{ whose: second === undefined ? undefined : first.trim(), names }];
  });
}

export function partsText(parts: readonly Part[]): string {
  return parts.map(({ whose, names }) => `${whose === undefined ? '' : `${whose}|`}${names.join(',')}`).join(';');
}

/** A node of the cluster. It has no addresses until it is set up. */
export interface Host {
  readonly node: string;
  readonly addresses: readonly OwnAddress[];
}

export interface DhcpLayout {
  /** This node first. */
  readonly hosts: readonly [Host, ...Host[]];
  /** The main virtual address, and the host name that goes with it. */
  readonly ip: string;
  readonly hostname: string | undefined;
  /** The interfaces of this node that makedhcp finds when the attribute names none. */
  readonly detected: readonly string[];
  /** Those that it has to serve in that case. */
  readonly required: readonly string[];
  /** A part without a host applies to service nodes too. */
  readonly hasServiceNodes: boolean;
}

/** Returns `value` itself where that works on every node. */
export function wantedDhcpInterfaces(value: string, layout: DhcpLayout): string {
  const { hosts, ip, hostname, hasServiceNodes } = layout;
  const parts = partsOf(value);
  const isRole = (name: string) => name === ip || shortName(name) === shortName(hostname ?? ip);
  const isNamed = (host: Host, { whose = '' }: Part) => wordsOf(whose).some((name) => isHost(host, name));
  const given = (host: Host) =>
    parts
      .filter((part) => part.whose === undefined || wordsOf(part.whose).some(isRole) || isNamed(host, part))
      .flatMap(({ names }) => names);
  const served = (host: Host) => host.addresses.filter(({ nic }) => given(host).map(nicOf).includes(nic));
  // The value was written for the node on which it covers most, above all the network of the virtual address.
  const coverage = (host: Host) => served(host).reduce((sum, own) => sum + (holds(own, ip) ? 1000 : 1), 0);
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
    const rest = wordsOf(whose).filter((name) => !isRole(name) && !hosts.some((host) => isHost(host, name)));
    return rest.length === 0 ? [] : [{ whose: rest.join(','), names }];
  });
  // By address: xCAT does not recognise a host whose name resolves to 127.0.1.1.
  const ours = hosts.every((host) => isSame(wantedOn(host), names))
    ? [{ whose: hasServiceNodes || others.length > 0 ? ip : undefined, names }]
    : hosts.map((host) => ({
        whose: host.addresses.find((own) => holds(own, ip))?.ip ?? host.node,
        names: wantedOn(host),
      }));
  return partsText([...ours, ...others]);
}

/** The interfaces of this node, where the attribute names none that a node has. Undefined: makedhcp finds them by itself on every node. */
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
    const nic = nicOf(name);
    const networks = model.addresses.filter((own) => own.nic === nic);
    const facing = host.addresses.filter(({ ip }) => networks.some((network) => holds(network, ip)));
    const found = facing.find((own) => own.nic === nic) ?? facing[0];
    if (found) return [`${found.nic}${name.slice(nic.length)}`];
    const facesOtherNetwork = networks.length > 0 && host.addresses.some((own) => own.nic === nic);
    return facesOtherNetwork ? [] : [name];
  });
}

/** `eth1:noboot` is eth1, to which no kernel is sent for discovery. */
export function nicOf(name: string): string {
  return splitAlias(name).nic;
}

function isHost({ node, addresses }: Host, name: string): boolean {
  return shortName(name) === shortName(node) || addresses.some(({ ip }) => ip === name);
}

function shortName(name: string): string {
  return /^[\d.]+$/.test(name) ? name : name.toLowerCase().replace(/\..*/, '');
}

function holds(network: OwnAddress, ip: string): boolean {
  return sameNetwork(network.ip, ip, network.prefix);
}

function isSame(names: readonly string[], others: readonly string[]): boolean {
  return names.every((name) => others.includes(name)) && others.every((name) => names.includes(name));
}
