import { splitAlias } from '../../host/network/interfaces';
import { canonicalIp, prefixLength } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { type Cib, primitives, valuesOf, type XmlElement } from '../../pacemaker/cib';
import { isExtraVipId } from '../configuration/extra-vips';
import { groupId, provider } from '../configuration/model';
import { vip } from '../configuration/resources';

/** The resources of further virtual addresses: those of --extra-vip, and those that an administrator has added to the group. */
export function extraVipResources(cib: Cib): XmlElement[] {
  return primitives(cib).filter(({ attributes: { id = '', provider: from, type }, parent }) => {
    const follows = isExtraVipId(id) || parent?.attributes.id === groupId;
    return from === provider && type === vip.type && id !== vip.name && follows;
  });
}

/** The further virtual addresses, each with the id of its resource. */
export function registeredExtraVips(cib: Cib): (VirtualAddress & { readonly id: string })[] {
  return extraVipResources(cib).flatMap((resource) => {
    const { ip, cidr_netmask: netmask, nic, hosts_entry: hostname } = valuesOf(resource, 'instance_attributes');
    if (ip === undefined) return [];
    const prefix = netmask === undefined ? undefined : prefixLength(netmask);
    const id = resource.attributes.id ?? '';
    return [{ id, ip: canonicalIp(ip), prefix, nic: nic && splitAlias(nic).nic, hostname }];
  });
}

/** The parameters of the further addresses' resources, by resource and name. */
export function registeredExtraVipParameters(cib: Cib): Record<string, Record<string, string>> {
  return Object.fromEntries(
    extraVipResources(cib).map((one) => [one.attributes.id, valuesOf(one, 'instance_attributes')]),
  );
}
