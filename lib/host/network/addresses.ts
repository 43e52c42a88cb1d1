import { networkInterfaces } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { type CommandResult, failureCause, failureText, isSilent, run, runOk, silenceFailure } from '../programs/run';
import { runningAction } from '../stall';
import { interfaceSysctl, linkState, splitAlias, withSysctlEnabled } from './interfaces';
import { canonicalIp, ipAsHex, ipFamily, sameNetwork } from './ip-address';

/** An address that an interface of this node holds. */
export interface NicAddress {
  readonly nic: string;
  readonly ip: string;
  readonly prefix: number;
  /** The alias name of an IPv4 address; IPv6 has none. */
  readonly label: string | undefined;
  /** Of an IPv4 address: the interface has an earlier one in the same network. */
  readonly secondary?: boolean | undefined;
  /** Of an IPv4 address: it has a limited lifetime, as DHCP clients give it. */
  readonly isLeased?: true;
  /** The state of IPv6 duplicate address detection (RFC 4862), if it makes the address unusable. */
  readonly detection?: 'tentative' | 'failed' | undefined;
}

interface IpLink {
  readonly ifname: string;
  readonly addr_info?: readonly IpInfo[];
}

interface IpInfo {
  readonly local?: string;
  readonly prefixlen?: number;
  readonly label?: string;
  readonly family?: string;
  readonly scope?: string;
  readonly secondary?: boolean;
  readonly dynamic?: boolean;
  readonly tentative?: boolean;
  readonly dadfailed?: boolean;
}

/**
 * All addresses of this node but the link-local ones of IPv6, also on interfaces that are down. If `ip` prints nothing, an agent asks the
 * kernel instead. A command does not, because it would not learn which addresses are leased. @throws Failure as runForOutput.
 */
export async function nicAddresses(deadline: Deadline): Promise<NicAddress[]> {
  const answer = await listAddresses(deadline);
  if (!isSilent(answer)) return parseAddresses(answer.stdout);
  const addresses = runningAction() && kernelAddresses();
  if (!addresses) throw silenceFailure(answer);
  return addresses;
}

/**
 * The interfaces that hold an address, also those that are down. If `ip` prints nothing, the kernel is asked instead; see kernelPlacesOf
 * for `recorded`. @throws Failure as runForOutput.
 */
export async function placesOfAddress(
  ip: string,
  recorded: NicAddress | undefined,
  deadline: Deadline,
): Promise<NicAddress[]> {
  const answer = await listAddresses(deadline);
  if (!isSilent(answer)) return parseAddresses(answer.stdout).filter((address) => address.ip === ip);
  const places = kernelPlacesOf(ip, recorded);
  if (!places) throw silenceFailure(answer);
  return places;
}

function listAddresses(deadline: Deadline): Promise<CommandResult> {
  return runOk('ip', ['-j', 'address', 'show'], { deadline, timeoutMs: 5000 });
}

function parseAddresses(json: string): NicAddress[] {
  return (JSON.parse(json) as IpLink[]).flatMap((link) =>
    (link.addr_info ?? []).flatMap((info) => heldAddress(link.ifname, info)),
  );
}

function heldAddress(nic: string, info: IpInfo): NicAddress[] {
  const { local: ip, prefixlen: prefix, family, label, secondary } = info;
  if (ip === undefined || prefix === undefined) return [];
  if (family === 'inet') return [{ nic, ip, prefix, label, secondary, ...(info.dynamic && { isLeased: true }) }];
  if (family !== 'inet6' || info.scope === 'link') return [];
  const detection = detectionState(info);
  return [{ nic, ip, prefix, label: undefined, detection }];
}

function detectionState({ dadfailed, tentative }: Pick<IpInfo, 'dadfailed' | 'tentative'>): NicAddress['detection'] {
  if (dadfailed) return 'failed';
  if (tentative) return 'tentative';
  return undefined;
}

const flagFailed = 0x08;
const flagTentative = 0x40;

/** Returns the interfaces that hold an IPv6 address, from /proc and without running a program. Throws system errors. */
export function findLocalIpv6(ip: string): NicAddress[] {
  const digits = ipAsHex(ip);
  const lines = (readLocalFile('/proc/net/if_inet6') ?? '').split('\n').map((line) => line.trim().split(/\s+/));
  return lines.flatMap(([address, , prefix = '', , flagDigits = '', nic = '']) => {
    if (address !== digits) return [];
    const flags = Number.parseInt(flagDigits, 16);
    const detection = detectionState({
      dadfailed: (flags & flagFailed) !== 0,
      tentative: (flags & flagTentative) !== 0,
    });
    return [{ nic, ip, prefix: Number.parseInt(prefix, 16), label: undefined, detection }];
  });
}

/**
 * Like nicAddresses, but without `ip`, and without `isLeased`. /proc names the interface only for IPv6, and networkInterfaces() omits those
 * without link. Undefined if the list would therefore be incomplete. Throws system errors.
 */
function kernelAddresses(): NicAddress[] | undefined {
  const linked = linkedIpv4Addresses();
  const isComplete = localIpv4s()?.every((ip) => linked.some((address) => address.ip === ip));
  if (!isComplete) return undefined;
  const ipv4 = linked.map((address, at) => {
    const isPrimary = ({ nic, ip, prefix }: NicAddress) =>
      nic === address.nic && prefix === address.prefix && sameNetwork(ip, address.ip, prefix);
    return { ...address, secondary: linked.slice(0, at).some(isPrimary) };
  });
  return [...ipv4, ...localIpv6s().flatMap(findLocalIpv6)];
}

/**
 * The interfaces that hold an address. An IPv4 address that the node has, but on no interface with link, is taken to be where a start has
 * `recorded` it. Undefined if that is unknown. Throws system errors.
 */
function kernelPlacesOf(ip: string, recorded: NicAddress | undefined): NicAddress[] | undefined {
  if (ipFamily(ip) === 6) return findLocalIpv6(ip);
  const linked = upPlaces4(ip);
  if (linked.length > 0) return linked;
  const local = localIpv4s();
  if (local === undefined) return undefined;
  if (!local.includes(ip)) return [];
  return recorded?.ip === ip ? [recorded] : undefined;
}

function linkedIpv4Addresses(): NicAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([label, infos = []]) =>
    infos
      .filter(({ address }) => ipFamily(address) === 4)
      .map(({ address, cidr }) => ({
        nic: splitAlias(label).nic,
        ip: address,
        prefix: Number(cidr?.split('/')[1]),
        label,
      })),
  );
}

/** Each address has a local route, even while its interface is down. Undefined if there is none: a host has at least its loopback address. */
function localIpv4s(): string[] | undefined {
  const leaves = (readLocalFile('/proc/net/fib_trie') ?? '').split('|-- ').slice(1);
  const ips = leaves.filter((leaf) => leaf.includes('/32 host LOCAL')).map((leaf) => leaf.slice(0, leaf.indexOf('\n')));
  return ips.length > 0 ? ips : undefined;
}

/** The fourth column is the scope, which is 20 for a link-local address. */
function localIpv6s(): string[] {
  const lines = (readLocalFile('/proc/net/if_inet6') ?? '').matchAll(/^([0-9a-f]{32}) \S+ \S+ (?!20 )/gm);
  return [...new Set([...lines].map(([, digits = '']) => canonicalIp(digits.replace(/.{4}(?!$)/g, '$&:'))))];
}

/** Where an address is, as text. */
export function ipListText(places: readonly NicAddress[]): string {
  return places.map(({ ip, prefix, nic }) => `${ip}/${prefix} is on ${nic}`).join(' and ');
}

/**
 * Whether the address is on exactly one interface that is up, with this `nic` and `prefix` if given. Runs no program. False does not prove
 * absence, because networkInterfaces() omits interfaces without link; use nicAddresses for that.
 */
export function isOnActiveInterface(ip: string, nic: string | undefined, prefix: number | undefined): boolean {
  const [place, ...others] = ipFamily(ip) === 6 ? upPlaces6(ip) : upPlaces4(ip);
  if (!place || others.length > 0) return false;
  return (nic === undefined || place.nic === nic) && (prefix === undefined || place.prefix === prefix);
}

function upPlaces4(ip: string): NicAddress[] {
  return linkedIpv4Addresses().filter((address) => address.ip === ip);
}

/** Reads /proc, because networkInterfaces() does not report a failed duplicate address detection. */
function upPlaces6(ip: string): NicAddress[] {
  return findLocalIpv6(ip).filter(({ nic, detection }) => detection !== 'failed' && linkState(nic) === 'up');
}

/**
 * Adds an address to an interface until the next reboot. The node's own address stays the source of outgoing packets: IPv4 uses the first
 * address of a network anyway, and an IPv6 address is added as deprecated. `detect` enables IPv6 duplicate address detection.
 * @throws Failure `vip-add`.
 */
export async function addAddress(address: NicAddress, deadline: Deadline, detect = true): Promise<void> {
  const { nic, ip, prefix, label } = address;
  const isIpv6 = ipFamily(ip) === 6;
  const ipv4Words = ['broadcast', '+', 'dev', nic, ...(label ? ['label', label] : [])];
  const ipv6Words = ['dev', nic, 'preferred_lft', '0', ...(detect ? [] : ['nodad'])];
  const words = isIpv6 ? ipv6Words : ipv4Words;
  const command = ['address', 'add', `${ip}/${prefix}`, ...words];
  const result = await run('ip', command, { deadline, timeoutMs: 5000 });
  if (result.code === 0) return;
  const off = isIpv6 && interfaceSysctl(6, nic, 'disable_ipv6') !== '0';
  const why = off ? `IPv6 is turned off there (net.ipv6.conf.${nic}.disable_ipv6)` : failureText(result);
  throw new Failure('vip-add', `cannot add ${ip}/${prefix} to ${nic}: ${why}`);
}

/**
 * Removes only this address; the caller verifies that it is gone. Without promote_secondaries, removing the primary IPv4 address of a
 * network would remove all its secondaries, which may include the node's own. Returns the error of `ip`, if any.
 */
export async function removeAddress(address: NicAddress, deadline: Deadline): Promise<string | undefined> {
  const { nic, ip, prefix, secondary } = address;
  const words = ['address', 'delete', `${ip}/${prefix}`, 'dev', nic];
  const remove = () => run('ip', words, { deadline, timeoutMs: 5000 });
  const result = await (secondary || ipFamily(ip) === 6
    ? remove()
    : withSysctlEnabled(4, nic, 'promote_secondaries', remove));
  return result.code === 0 ? undefined : failureCause(result);
}
