import { isAddressId } from '../../cluster/configuration/colocated';
import { vip } from '../../cluster/configuration/resources';
import type { RegisteredAddress } from '../../cluster/state/colocated';
import { type Finding, problem, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import type { NicAddress } from '../../host/network/addresses';
import { dottedMask, isIPv4, networkAddress, prefixLength, sameNetwork } from '../../host/network/ip-address';
import { hostIpInSubnet, type VirtualAddress } from '../../host/network/virtual-address';
import { shellWord } from '../../host/programs/shell-word';
import type { Row } from '../../xcat/client';
import { isInNetwork } from '../../xcat/references/extra-networks';

// A virtual address needs the prefix length of the host's own address. Another one adds a route, and makedhcp writes a subnet for each.

export const netmaskPage = '/usr/share/doc/xcatha/docs/addresses.md';

/** This node's address in the network of a virtual one, if their prefixes differ. A host prefix adds no route, and so differs from none. */
function differingHostAddress(address: VirtualAddress, own: readonly NicAddress[]): NicAddress | undefined {
  const { ip, prefix } = address;
  if (prefix === undefined || prefix === (isIPv4(ip) ? 32 : 128)) return undefined;
  const alike = own.filter((other) => other.prefix === prefix);
  return hostIpInSubnet(address, alike) ? undefined : hostIpInSubnet(address, own);
}

/** For the set-up. `option` is the one that sets the prefix length. */
export function netmaskWarning(
  address: NicAddress,
  own: readonly NicAddress[],
  option = '--netmask',
): Finding | undefined {
  const host = differingHostAddress(address, own);
  if (!host) return undefined;
  return warning(
    `${option} /${address.prefix}: ${host.nic} has ${host.ip}/${host.prefix}, so the kernel gets a second, overlapping route`,
    `unless that is intended, give ${option === '--netmask' ? `${option} ` : 'the prefix length /'}${host.prefix}`,
  );
}

/**
 * Why the set-up must not give the main address another prefix length than the pair's `present` one. It only follows the host's own
 * address, so that an outdated option on the other node does not change it back.
 */
export function netmaskChangeProblem(
  address: NicAddress,
  present: number | undefined,
  own: readonly NicAddress[],
  isNewHost: boolean,
): Finding | undefined {
  const { prefix } = address;
  if (present === undefined || present === prefix) return undefined;
  const alike = own.filter((other) => other.prefix === prefix);
  if (!isNewHost && hostIpInSubnet(address, alike)) return undefined;
  return problem(
    `--netmask is ${prefix} here, and the virtual address has /${present}`,
    `give --netmask ${present}; to change it, first give the hosts' own addresses /${prefix}, then run this on a node that is set up`,
  );
}

/** For `check`. `held` are all of this node's addresses. */
export function netmaskFinding(
  addresses: readonly RegisteredAddress[],
  held: readonly NicAddress[],
): Finding | undefined {
  const own = held.filter(({ ip }) => !addresses.some((one) => one.ip === ip));
  const differing = addresses.flatMap((address) => {
    // Without the parameter, the address keeps the prefix with which it was started.
    const prefix = address.prefix ?? held.find(({ ip }) => ip === address.ip)?.prefix;
    const host = differingHostAddress({ ...address, prefix }, own);
    return host ? [{ ...address, prefix, host }] : [];
  });
  if (differing.length === 0) return undefined;
  const evidence = differing
    .map(({ ip, prefix, host }) => `${ip} has /${prefix}, but ${host.nic} has ${host.ip}/${host.prefix}`)
    .join('; ');
  const effect = 'makedhcp -n then gives compute nodes a wrong netmask, or no gateway';
  const advice = remedy`give both hosts the same netmask; if the hosts' is the right one, correct /etc/xcatha.conf on both if it has these addresses, and run the set-up, which restarts them once; without that file: ${netmaskCommands(differing)}`;
  return warning({ evidence, effect }, advice);
}

/** Reports a row of xCAT's networks table that has a virtual address, but not the netmask of this node's own address there. */
export function networkRowFindings(
  addresses: readonly VirtualAddress[],
  held: readonly NicAddress[],
  networks: readonly Row[],
): Finding[] {
  const own = held.filter(({ ip }) => isIPv4(ip) && !addresses.some((one) => one.ip === ip));
  return addresses.flatMap((address) => {
    const host = hostIpInSubnet(address, own);
    const rows = networks.filter((row) => isInNetwork(row, address.ip));
    const fits = ({ mask = '' }: Row) =>
      own.some(
        ({ ip, prefix }) => prefixLength(mask.replace('/', '')) === prefix && sameNetwork(ip, address.ip, prefix),
      );
    if (!host || !rows[0] || rows.some(fits)) return [];
    const { netname = '', mask } = rows[0];
    const command = `chdef -t network -o ${shellWord(netname)} net=${networkAddress(host.ip, host.prefix)} mask=${dottedMask(host.prefix)}`;
    const evidence = `xCAT's network ${netname} has the mask ${mask}, but ${host.nic} has ${host.ip}/${host.prefix}`;
    const advice = remedy`on the active node, correct it: ${{ command }}; then make DHCP and DNS anew, as ${netmaskPage} describes`;
    return warning({ evidence, effect: 'makedhcp -n then leaves out its gateway and dynamic range' }, advice);
  });
}

/** The set-up leaves alone an address that an administrator has registered under another id. */
function netmaskCommands(differing: readonly { id: string; ip: string; host: NicAddress }[]): Remedy {
  const options: string[] = [];
  const others: Remedy[] = [];
  for (const { id, ip, host } of differing) {
    if (id === vip.name) options.push(`--netmask ${host.prefix}`);
    else if (isAddressId(id)) options.push(`--extra-vip ${shellWord(`${ip}/${host.prefix},${host.nic}`)}`);
    else others.push({ setParameter: { resource: id, name: 'cidr_netmask', value: String(host.prefix) } });
  }
  return options.length > 0 ? [{ command: `xcatha-setup ${options.join(' ')}` }, others] : others;
}
