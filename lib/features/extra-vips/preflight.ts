import type { ExtraVip } from '../../changes/runner/step';
import { addressResourceId } from '../../cluster/configuration/colocated';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { type Finding, isProblem, problem } from '../../findings/finding';
import { firstLabel } from '../../host/names/hosts-file';
import { conflictingAddress, namesOfAddress } from '../../host/names/name-service';
import type { NicAddress } from '../../host/network/addresses';
import { hostPartProblem, ipFamily, isIPv4 } from '../../host/network/ip-address';
import { hostIpInSubnet, parseVirtualAddress, type VirtualAddress } from '../../host/network/virtual-address';
import { filesWithAddress } from '../../inspection/facts/config-search';
import { netmaskWarning } from '../../inspection/rules/netmask';
import { bootAddressFinding, interfaceFinding } from '../../inspection/rules/vip';
import type { SetupOptions } from '../../options';
import type { Cib } from '../../pacemaker/cib';
import { virtualAddressesHere } from '../../resources/vip/state';
import type { NodeRecord } from '../../xcat/records/node-record';

/** The facts about the node and the cluster against which the addresses are checked. */
export interface ExtraVipFacts {
  readonly main: VirtualAddress;
  readonly cib: Cib;
  readonly clusterNodes: readonly string[];
  /** The records of the other nodes. */
  readonly records: readonly NodeRecord[];
  /** This host is joining the pair. */
  readonly isNew?: boolean;
  /** This node's addresses, without those that xcatha has started. */
  readonly own: readonly NicAddress[];
  /** The text of /etc/hosts. */
  readonly hosts: string;
  link(name: string): Promise<{ readonly nic: string; readonly state: string }>;
}

/** Returns the extra virtual addresses in the nodes' records, without duplicates. */
export function recordedExtraVips(records: readonly NodeRecord[]): VirtualAddress[] {
  return withoutRepeats(records.flatMap(({ extraVips = [] }) => extraVips));
}

function withoutRepeats(addresses: readonly VirtualAddress[]): VirtualAddress[] {
  return addresses.filter(({ ip }, index) => addresses.findIndex((other) => other.ip === ip) === index);
}

/** The preflight of the further addresses. `held` are all of this node's addresses. */
export async function examineExtraVips(
  options: SetupOptions,
  { held, ...facts }: Omit<ExtraVipFacts, 'own'> & { readonly held: readonly NicAddress[] },
) {
  const started = virtualAddressesHere().map(({ ip }) => ip);
  const own = held.filter(({ ip }) => !started.includes(ip));
  const { extraVips: placed, findings } = await resolveExtraVips(options.extraVips ?? [], { ...facts, own });
  const atBoot = placed.map(({ ip }) => bootAddressFinding(ip, filesWithAddress(ip)));
  // During a change of the main address, the cluster has one of the two addresses as a further one.
  const { former } = options;
  const extraVips = placed.filter(({ ip }) => !former || ![options.ip, former.ip].includes(ip));
  if (former?.kept) {
    const { nic, prefix } = former.kept;
    extraVips.push({ ip: former.ip, nic, prefix, label: undefined, registeredAs: addressResourceId(former.ip) });
  }
  return {
    extraVips,
    problems: findings.filter(isProblem),
    warnings: [...findings, ...atBoot],
  };
}

/**
 * Determines the interface and prefix on this node for each --extra-vip and for the pair's existing addresses: those in the CIB or, before
 * the group is registered, those in the other nodes' records. A registered address is checked only on a new host, or if it is given again.
 */
export async function resolveExtraVips(texts: readonly string[], surroundings: ExtraVipFacts) {
  const { main, cib, records, own, link } = surroundings;
  const given = texts.map(parseVirtualAddress);
  const registered = registeredExtraVips(cib);
  // The interface may have another name on this node.
  const inherited = (registeredParameters(cib) ? registered : recordedExtraVips(records)).map((address) => ({
    ...address,
    nic: hostIpInSubnet({ ip: address.ip }, own)?.nic ?? address.nic,
  }));
  const all = withoutRepeats([...inherited, ...given]).map((earlier) => {
    const now = given.find(({ ip }) => ip === earlier.ip) ?? earlier;
    return { ...now, prefix: now.prefix ?? earlier.prefix, hostname: now.hostname ?? earlier.hostname };
  });
  const extraVips: ExtraVip[] = [];
  const findings: (Finding | undefined)[] = [];
  for (const { ip, ...wanted } of all) {
    const { nic, state } = wanted.nic === undefined ? { nic: '', state: 'absent' } : await link(wanted.nic);
    const address = { ...wanted, ip, nic };
    const prefix = wanted.prefix ?? hostIpInSubnet(address, own)?.prefix ?? (isIPv4(ip) ? 32 : 128);
    const registeredAs = registered.find((address) => address.ip === ip)?.id;
    const placed = { ip, prefix, nic, label: undefined, hostname: wanted.hostname, registeredAs };
    extraVips.push(placed);
    if (registeredAs !== undefined && !surroundings.isNew && !given.some((address) => address.ip === ip)) continue;
    const others = [main, ...all.filter((other) => other.ip !== ip)];
    findings.push(
      interfaceFinding(address, state, 'correct the name, or add the interface') ??
        networkFinding(address, own) ??
        addressInUseFinding(address, others, surroundings) ??
        netmaskWarning(placed, own, `--extra-vip ${ip}`),
    );
  }
  return { extraVips, findings: findings.filter((finding) => finding !== undefined) };
}

/**
 * Why an address does not fit the networks of its interface. `own`: this node's addresses, without those that xcatha has started. An
 * interface needs no address of its own, as is common with IPv6; then the prefix length must be given.
 */
function networkFinding(address: VirtualAddress, own: readonly NicAddress[]): Finding | undefined {
  const { ip, nic, prefix } = address;
  const network = hostIpInSubnet(address, own);
  const there = own.find((other) => other.ip === ip);
  // A secondary address is taken over, as with --vip.
  if (there && !(there.secondary && there.nic === nic && there.prefix === (prefix ?? network?.prefix)))
    return problem(`${ip} is this node's own address, on ${there.nic}`, 'give --extra-vip an unused address');
  const others = own.filter((other) => other.nic === nic && ipFamily(other.ip) === ipFamily(ip));
  if (!network && others.length > 0) {
    const has = others.map((other) => `${other.ip}/${other.prefix}`).join(', ');
    return problem(`${ip} is outside every network of ${nic} (it has ${has})`, 'correct --extra-vip');
  }
  const length = prefix ?? network?.prefix;
  if (length === undefined) {
    const evidence = `${nic} has no IPv${ipFamily(ip)} address from which to take the prefix length of ${ip}`;
    return problem(evidence, `give it: --extra-vip ${ip}/PREFIX,${nic}`);
  }
  const unusable = hostPartProblem(ip, length) ?? (network && hostPartProblem(ip, network.prefix));
  return unusable ? problem(unusable, 'give --extra-vip another address') : undefined;
}

/** Why an address or its name belongs to a cluster node or to one of the `others`, the remaining virtual addresses. */
function addressInUseFinding(
  { ip, hostname }: VirtualAddress,
  others: readonly VirtualAddress[],
  { clusterNodes, records, hosts }: Pick<ExtraVipFacts, 'clusterNodes' | 'records' | 'hosts'>,
): Finding | undefined {
  const isSame = (one: string, other = '') => firstLabel(one) === firstLabel(other);
  const node =
    records.find(({ addresses }) => addresses?.some((own) => own.ip === ip))?.node ??
    clusterNodes.find((name) => namesOfAddress(hosts, ip).some((alias) => isSame(alias, name)));
  if (node)
    return problem(`${ip} is the own address of the cluster node ${node}`, 'give --extra-vip an unused address');
  if (hostname === undefined) return undefined;
  const owner =
    ['localhost', ...clusterNodes].find((name) => isSame(name, hostname)) ??
    others.find((other) => ipFamily(other.ip) === ipFamily(ip) && isSame(hostname, other.hostname))?.ip ??
    conflictingAddress(hosts, hostname, ip);
  if (owner === undefined) return undefined;
  return problem(`the name ${hostname} of ${ip} already belongs to ${owner}`, 'give --extra-vip another name, or none');
}
