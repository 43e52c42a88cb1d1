import { type NameSetting, nameSettings } from '../../host/names/nameservice';
import type { HeldAddress } from '../../host/network/addresses';
import { ResourceMemory } from '../../host/runstate';

/** What the start of a virtual address chose and did, for later actions until the next boot. */
export interface VipState {
  readonly address: HeldAddress;
  /** The parameter nic as it was given: an alternative name of the interface, perhaps. */
  readonly asked?: string | undefined;
  readonly hostname: string | undefined;
  /** When the start checked the network for a conflict, in seconds after boot. */
  readonly askedAt?: number;
  /** Whether the address is a name server of this node. */
  readonly nameserver?: boolean;
}

export const vipState = new ResourceMemory<VipState>('vip', 'xcat-vip', { address: 'object' });

export function nameSettingsOf({ address, hostname, nameserver = true }: VipState): NameSetting[] {
  return nameSettings(address, hostname, nameserver);
}

export function hostnamesOf(states: readonly VipState[]): string[] {
  return states.flatMap(({ hostname }) => hostname ?? []);
}

/** The virtual addresses that are started on this node, site.master first. */
export function virtualAddressesHere(): HeldAddress[] {
  return vipState.all().map(({ address }) => address);
}
