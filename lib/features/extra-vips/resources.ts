import type { ExtraVip, SetupContext } from '../../changes/runner/step';
import { addressResourceId } from '../../cluster/configuration/colocated';
import {
  advertisedOperations,
  buildResource,
  colocatedMeta,
  type UngroupedResource,
} from '../../cluster/configuration/model';
import { db, network, type ResourceDefinition, vip } from '../../cluster/configuration/resources';
import { addressResources } from '../../cluster/state/colocated';
import { findVipInNetwork, parseVirtualAddress, type VirtualAddress } from '../../host/network/virtual-address';
import { type Cib, nvpairValues } from '../../pacemaker/cib';
import type { NodeRecord } from '../../xcat/records/node-record';

/** The parameters of the further addresses' resources, by resource and name. */
export function registeredExtraVipParameters(cib: Cib): Record<string, Record<string, string>> {
  return Object.fromEntries(
    addressResources(cib).map((one) => [one.attributes.id, nvpairValues(one, 'instance_attributes')]),
  );
}

/** Returns the definition of the resource with this id. It leaves the host name and the name server to the main address. */
export function extraVipDefinition(id: string): ResourceDefinition {
  return { ...vip, name: id, preset: { ...vip.preset, set_hostname: 'false', set_nameserver: 'false' } };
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
 * restarted or deleted without restarting anything else. It starts before DNS, DHCP and PostgreSQL, which bind the addresses that they find.
 */
export function extraVipResources(addresses: readonly VirtualAddress[], engine?: string): UngroupedResource[] {
  return Object.entries(extraVipParameters(addresses)).map(([id, params]) => {
    const { type, actions, preset } = extraVipDefinition(id);
    const withVip = `${id}-with-vip`;
    const beforeNetwork = `${id}-before-network`;
    const beforeDatabase = { id: `${id}-before-db`, first: id, next: db.name, kind: 'Optional' };
    return {
      resource: { ...buildResource(id, type, params, advertisedOperations(actions)), initial: Object.keys(preset) },
      hasOwnAgent: true,
      meta: colocatedMeta(id),
      constraints: [
        { id: withVip, rsc: id, 'with-rsc': vip.name },
        { id: beforeNetwork, first: id, next: network.name, kind: 'Optional' },
        ...(engine === 'postgresql' ? [beforeDatabase] : []),
      ],
      addition: `add resource ${id} beside the group, where ${vip.name} is`,
      list: 'addresses',
      variables: { vip: vip.name, services: network.name, withVip, beforeNetwork },
    };
  });
}

/**
 * Returns the addresses for the cluster model. A registered one changes only if it is given again. One that the administrator registered
 * under another id is left out.
 */
export function addressesToRegister({ extraVips, options, records, node }: SetupContext): VirtualAddress[] {
  const others = records.filter((record) => record.node !== node);
  const given = (options.extraVips ?? []).map((text) => parseVirtualAddress(text).ip);
  return extraVips.flatMap((address) => {
    const { ip, registeredAs } = address;
    if (registeredAs !== undefined && registeredAs !== addressResourceId(ip)) return [];
    return registeredAs === undefined || given.includes(ip) ? { ...address, nic: commonNic(address, others) } : { ip };
  });
}

/** Returns the interface to register for an address, or undefined if its name differs between nodes. The agent then finds it by network. */
function commonNic(address: ExtraVip, others: readonly NodeRecord[]): string | undefined {
  const nicOn = ({ extraVips = [], addresses = [] }: NodeRecord) =>
    (extraVips.find(({ ip }) => ip === address.ip) ?? addresses.find((own) => findVipInNetwork(own, [address])))?.nic;
  return others.every((record) => (nicOn(record) ?? address.nic) === address.nic) ? address.nic : undefined;
}
