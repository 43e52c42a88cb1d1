import { addressResourceId } from '../../cluster/configuration/followers';
import { advertisedOperations, buildResource, type Companion, followerMeta } from '../../cluster/configuration/model';
import { network, type ResourceDefinition, vip } from '../../cluster/configuration/resources';
import { addressResources } from '../../cluster/state/followers';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { type Cib, valuesOf } from '../../pacemaker/cib';

/** The parameters of the further addresses' resources, by resource and name. */
export function registeredExtraVipParameters(cib: Cib): Record<string, Record<string, string>> {
  return Object.fromEntries(
    addressResources(cib).map((one) => [one.attributes.id, valuesOf(one, 'instance_attributes')]),
  );
}

/** Returns the definition of the resource with this id. It leaves the host name and the name server to the main address. */
export function extraVipDefinition(id: string): ResourceDefinition {
  return { ...vip, name: id, preset: { set_hostname: 'false', set_nameserver: 'false' } };
}

/** The parameters of the resources of these addresses, by resource and name. */
export function extraVipParameters(addresses: readonly VirtualAddress[]): Record<string, Record<string, string>> {
  return Object.fromEntries(
    addresses.map(({ ip, prefix, nic, hostname }) => {
      const { name, preset } = extraVipDefinition(addressResourceId(ip));
      const given = {
        ...(prefix && { cidr_netmask: String(prefix) }),
        ...(nic && { nic }),
        ...(hostname && { hosts_entry: hostname }),
      };
      return [name, { ip, ...given, ...preset }];
    }),
  );
}

/**
 * A further virtual address follows the main one as xcat-network follows the data. Outside the group it starts in parallel, and can be added,
 * restarted or deleted without restarting anything else. It starts before DNS and DHCP, which bind the addresses that they find.
 */
export function extraVipResources(addresses: readonly VirtualAddress[]): Companion[] {
  return Object.entries(extraVipParameters(addresses)).map(([id, params]) => {
    const { type, actions, preset } = extraVipDefinition(id);
    const [withVip, beforeNetwork] = [`${id}-with-vip`, `${id}-before-network`];
    return {
      resource: { ...buildResource(id, type, params, advertisedOperations(actions)), initial: Object.keys(preset) },
      hasOwnAgent: true,
      meta: followerMeta(id),
      constraints: [
        { id: withVip, rsc: id, 'with-rsc': vip.name },
        { id: beforeNetwork, first: id, next: network.name, kind: 'Optional' },
      ],
      addition: `add resource ${id} beside the group, where ${vip.name} is`,
      list: 'addresses',
      variables: { vip: vip.name, services: network.name, withVip, beforeNetwork },
    };
  });
}
