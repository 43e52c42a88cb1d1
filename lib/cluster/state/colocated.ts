import { splitAlias } from '../../host/network/interfaces';
import { canonicalIp, prefixLength } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import {
  type Cib,
  findResource,
  isFalse,
  metaOf,
  nvpairValues,
  primitives,
  type XmlElement,
} from '../../pacemaker/cib';
import { isAddressId, type SiteUnit, unitIdPrefix } from '../configuration/colocated';
import { groupId, ocfProvider } from '../configuration/model';
import { vip } from '../configuration/resources';

/** The registered resources that follow the management node, other than those that every pair has, in start order. */
export function colocatedIds(cib: Cib): string[] {
  return [...addressResourceIds(cib), ...registeredUnits(cib).map(({ id }) => id)];
}

/** The ids of the resources of further virtual addresses. The management node counts as active only if they run too. */
export function addressResourceIds(cib: Cib): string[] {
  return addressResources(cib).map(({ attributes: { id = '' } }) => id);
}

/** The resources of further virtual addresses: those of the set-up, and those that an administrator has added to the group. */
export function addressResources(cib: Cib): XmlElement[] {
  return primitives(cib).filter(({ attributes: { id = '', provider: from, type }, parent }) => {
    const follows = isAddressId(id) || parent?.attributes.id === groupId;
    return from === ocfProvider && type === vip.type && id !== vip.name && follows;
  });
}

/** A virtual address, with the id of its resource. */
export type RegisteredAddress = VirtualAddress & { readonly id: string };

/** The further virtual addresses. */
export function registeredExtraVips(cib: Cib): RegisteredAddress[] {
  return addressResources(cib).flatMap(addressOf);
}

/** All virtual addresses, the main one first. */
export function registeredAddresses(cib: Cib): RegisteredAddress[] {
  const main = findResource(cib, vip.name);
  return [...(main?.attributes.type === vip.type ? addressOf(main) : []), ...registeredExtraVips(cib)];
}

function addressOf(resource: XmlElement): RegisteredAddress[] {
  const { ip, cidr_netmask: netmask, nic, hosts_entry: hostname } = nvpairValues(resource, 'instance_attributes');
  if (ip === undefined) return [];
  const prefix = netmask === undefined ? undefined : prefixLength(netmask);
  const id = resource.attributes.id ?? '';
  return [{ id, ip: canonicalIp(ip), prefix, nic: nic && splitAlias(nic).nic, hostname }];
}

/** The site's units that are registered, in start order, each with the id of its resource. */
export function registeredUnits(cib: Cib): (SiteUnit & { readonly id: string })[] {
  return primitives(cib).flatMap((resource) => {
    const { id = '', class: standard, type = '' } = resource.attributes;
    if (!id.startsWith(unitIdPrefix) || standard !== 'systemd') return [];
    return [{ id, name: type, critical: !isFalse(metaOf(resource).critical) }];
  });
}
