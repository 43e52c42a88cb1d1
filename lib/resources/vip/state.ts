import { anyObject } from '../../host/files/json';
import { hostsFile, shortName } from '../../host/names/hosts-file';
import { type NameSetting, nameSettings } from '../../host/names/name-service';
import { resolvFile } from '../../host/names/resolver';
import type { NicAddress } from '../../host/network/addresses';
import { ipFamily } from '../../host/network/ip-address';
import { PerResourceState, runRecords } from '../../host/run-state';

/** What the start of a virtual address chose and did, for later actions until the next boot. */
export interface VipState {
  readonly address: NicAddress;
  /** The parameter nic as it was given: an alternative name of the interface, perhaps. */
  readonly asked?: string | undefined;
  readonly hostname: string | undefined;
  /** Its name in /etc/hosts, where it sets no host name. */
  readonly entry?: string | undefined;
  /** When the address was started, in seconds after boot. Releases up to 0.7.0 do not record it. */
  readonly startedAt?: number;
  /** When the start checked the network for a conflict, in seconds after boot. */
  readonly askedAt?: number;
  /** Whether the address is a name server of this node. */
  readonly nameserver?: boolean;
  /** The parameter hold_time, ms. */
  readonly holdMs?: number;
}

export const vipState = new PerResourceState<VipState>(runRecords.virtualAddress, 'xcat-vip', { address: anyObject });

/**
 * Returns the name resolution settings of an address. Earlier addresses of the same family, above all the main one, take precedence: their
 * name would otherwise resolve to this address, and the resolver asks only three name servers.
 */
export function vipNameSettings({ address, hostname, entry, nameserver = true }: VipState): NameSetting[] {
  const family = vipState.all().filter((other) => ipFamily(other.address.ip) === ipFamily(address.ip));
  const position = family.findIndex((other) => other.address.ip === address.ip);
  const before = family.slice(0, Math.max(position, 0));
  const name = hostname ?? entry;
  const isTaken = name !== undefined && vipHostnames(before).map(shortName).includes(shortName(name));
  const isFirstServer = before.every((other) => other.nameserver === false);
  return nameSettings(address.ip, isTaken ? undefined : name, nameserver && isFirstServer);
}

/** The entries that the started addresses need in /etc/hosts. */
export function virtualEntries(): NameSetting[] {
  return vipState
    .all()
    .flatMap(vipNameSettings)
    .filter(({ where }) => where === hostsFile);
}

/** Whether /etc/resolv.conf is to list the address. */
export function isNameserver(state: VipState): boolean {
  return vipNameSettings(state).some(({ where }) => where === resolvFile);
}

export function vipHostnames(states: readonly VipState[]): string[] {
  return states.flatMap(({ hostname }) => hostname ?? []);
}

/** The virtual addresses that are started on this node, site.master first. */
export function virtualAddressesHere(): NicAddress[] {
  return vipState.all().map(({ address }) => address);
}
