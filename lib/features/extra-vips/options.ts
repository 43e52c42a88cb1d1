import { retireCommand } from '../../cluster/state/retired';
import { warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { hostNameProblem } from '../../host/names/hostname';
import { interfaceProblem } from '../../host/network/interfaces';
import { canonicalIp, ipFamily, ipProblem, netmaskProblem } from '../../host/network/ip-address';
import { parseVirtualAddress, splitVipFields, virtualAddressSyntax } from '../../host/network/virtual-address';
import type { Options } from '../../options';
import { type Feature, valueProblems } from '../feature';
import { addressesToRegister, extraVipResources } from './resources';

/** Further virtual addresses (--extra-vip). */
export const extraVipsFeature: Feature = {
  optionProblems: extraVipProblems,
  generated: async ({ extraVips = [], database }) => ({
    further: extraVipResources(extraVips.map(parseVirtualAddress), database),
  }),
  resources: (context) => extraVipResources(addressesToRegister(context), context.database),
  optionsOfPair: ({ extraVips }, record) => ({
    extraVips: extraVips.map(({ ip, prefix, nic = record.nic, hostname }) =>
      [prefix === undefined ? ip : `${ip}/${prefix}`, nic, hostname ?? []].flat().join(),
    ),
  }),
  notRestored: ({ options }, { extraVips }) =>
    (options.extraVips ?? [])
      .map((text) => parseVirtualAddress(text).ip)
      .filter((ip) => !extraVips.some((one) => one.ip === ip))
      .map((ip) =>
        warning(
          `the backup names ${ip}, which the pair no longer has`,
          remedy`afterwards run ${{ command: retireCommand({ extraVips: [ip] }) }}`,
        ),
      ),
};

/** Validates the values of --extra-vip, individually and against the other options. */
export function extraVipProblems({ extraVips = [], ip: main, ping = [] }: Options): string[] {
  const addresses = extraVips.map((text) => parseVirtualAddress(text).ip);
  const conflict = (ip: string, index: number): string | undefined => {
    if (ip === main) return 'is the address of --vip: give another one';
    if (addresses.indexOf(ip) < index) return `repeats ${ip}: give each address once`;
    return ping.map(canonicalIp).includes(ip) ? 'is also in --ping, but the active node always reaches it' : undefined;
  };
  return extraVips.flatMap((text, index) =>
    valueProblems('extra-vip', text, syntaxProblem(text) ?? conflict(addresses[index] ?? '', index)),
  );
}

function syntaxProblem(text: string): string | undefined {
  const { ip, netmask, nic, hostname, hasSurplus } = splitVipFields(text);
  if (!nic || hasSurplus) return `must be ${virtualAddressSyntax}, such as 10.1.0.100/24,eth1`;
  const [field, problem] =
    Object.entries({
      address: ipProblem(ip),
      prefix: netmask === undefined ? undefined : netmaskProblem(netmask, ipFamily(ip)),
      interface: interfaceProblem(nic),
      name: hostname === undefined ? undefined : hostNameProblem(hostname),
    }).find(([, found]) => found !== undefined) ?? [];
  return problem && `is invalid: the ${field} ${problem}`;
}
