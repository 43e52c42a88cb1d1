import type { ClusterStatus } from '../../cluster/state/status';
import { isApplied, nameSettings } from '../../host/names/name-service';
import { resolvFile } from '../../host/names/resolver';
import type { NicAddress } from '../../host/network/addresses';
import { sameIp } from '../../host/network/ip-address';
import { findDuplicateHost } from '../../host/network/neighbours';
import { resolvConfOverride } from '../../host/network/network-manager';
import { type NetworkdLink, networkdLink } from '../../host/network/networkd';
import type { Deadline } from '../../ocf/deadline';
import { NotApplicable } from '../fact';
import { allVirtualAddresses, type Settings } from './settings';

/** Finds another host that answers for the virtual address. Skipped while the group runs on another node, which is meant to answer. */
export async function findDuplicateAddress(
  { ip, nic }: Settings,
  isActive: boolean,
  situation: ClusterStatus | undefined,
  deadline: Deadline,
): Promise<string | undefined> {
  const isFree = situation?.resources.every(({ nodes }) => nodes.length === 0) ?? false;
  if (nic === undefined) throw new NotApplicable('the interface is not configured');
  if (!isActive && !isFree) throw new NotApplicable('the management node may run on another node, which then answers');
  return findDuplicateHost(ip, nic, deadline, isActive);
}

/** The interfaces of the virtual addresses that systemd-networkd manages. Throws system errors. */
export function networkdLinks(settings: Settings, held: readonly NicAddress[]): NetworkdLink[] {
  const nics = allVirtualAddresses(settings).flatMap(
    ({ ip, nic }) => held.find((address) => sameIp(address.ip, ip))?.nic ?? nic ?? [],
  );
  return [...new Set(nics)].flatMap((nic) => networkdLink(nic) ?? []);
}

/** Why xcat-vip cannot make the virtual address the first name server of this node, or keep it so. */
export type ResolvConfConflict = { readonly keeper: string } | { readonly override: string };

/** Throws system errors. */
export function resolvConfConflict({ ip, setNameserver }: Settings): ResolvConfConflict | undefined {
  const setting = nameSettings(ip, undefined, setNameserver).find(({ where }) => where === resolvFile);
  if (!setting) return undefined;
  if (setting.keeper !== undefined) return isApplied(setting) ? undefined : { keeper: setting.keeper };
  const override = resolvConfOverride();
  return override === undefined ? undefined : { override };
}
