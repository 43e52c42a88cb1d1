import { isApplied, nameSettings } from '../../host/names/name-service';
import { resolvFile } from '../../host/names/resolver';
import type { NicAddress } from '../../host/network/addresses';
import { sameIp } from '../../host/network/ip-address';
import { resolvConfOverride } from '../../host/network/network-manager';
import { type NetworkdLink, networkdLink } from '../../host/network/networkd';
import { allVirtualAddresses, type Settings } from './settings';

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
