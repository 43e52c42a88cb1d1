import { hostNameProblem } from '../../host/names/hostname';
import { interfaceProblem } from '../../host/network/interfaces';
import { canonicalIp, familyOf, ipProblem, netmaskProblem, prefixLength } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { printable } from '../../ocf/parameters';

// Further virtual addresses: the option --extra-vip, and the resource that each one becomes.

export const extraVipForm = 'ADDRESS[/PREFIX],INTERFACE[,NAME]';

function fieldsOf(text: string) {
  const [address = '', nic, hostname, ...surplus] = text.split(',').map((field) => field.trim());
  const [ip = '', netmask, ...slashes] = address.split('/');
  return { ip, netmask, nic, hostname, hasSurplus: surplus.length + slashes.length > 0 };
}

/** Reads a value that `extraVipProblems` has accepted. */
export function readExtraVip(text: string): VirtualAddress {
  const { ip, netmask, nic, hostname } = fieldsOf(text);
  return { ip: canonicalIp(ip), prefix: netmask === undefined ? undefined : prefixLength(netmask), nic, hostname };
}

/** Validates the values of --extra-vip, individually and against the other options. */
export function extraVipProblems(options: {
  readonly extraVips?: readonly string[];
  readonly ip?: string;
  readonly ping?: readonly string[];
}): string[] {
  const { extraVips = [], ip: main, ping = [] } = options;
  const addresses = extraVips.map((text) => readExtraVip(text).ip);
  const conflict = (ip: string, index: number): string | undefined => {
    if (ip === main) return 'is the address of --vip: give another one';
    if (addresses.indexOf(ip) < index) return `repeats ${ip}: give each address once`;
    return ping.map(canonicalIp).includes(ip) ? 'is also in --ping, but the active node always reaches it' : undefined;
  };
  return extraVips.flatMap((text, index) => {
    const problem = syntaxProblem(text) ?? conflict(addresses[index] ?? '', index);
    return problem ? [`--extra-vip "${printable(text)}" ${problem}`] : [];
  });
}

function syntaxProblem(text: string): string | undefined {
  const { ip, netmask, nic, hostname, hasSurplus } = fieldsOf(text);
  if (!nic || hasSurplus) return `must be ${extraVipForm}, such as 10.1.0.100/24,eth1`;
  const [field, problem] =
    Object.entries({
      address: ipProblem(ip),
      prefix: netmask === undefined ? undefined : netmaskProblem(netmask, familyOf(ip)),
      interface: interfaceProblem(nic),
      name: hostname === undefined ? undefined : hostNameProblem(hostname),
    }).find(([, found]) => found !== undefined) ?? [];
  return problem && `is invalid: the ${field} ${problem}`;
}
