import { isExtraVipId } from '../../cluster/configuration/extra-vips';
import { vip } from '../../cluster/configuration/resources';
import { registeredExtraVips } from '../../cluster/state/extra-vips';
import { namesOfAddress, strayAddress } from '../../host/names/name-service';
import { type HeldAddress, placesText } from '../../host/network/addresses';
import { familyOf, hostPartProblem, sameNetwork } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { NodeRecord } from '../../xcat/records/node-record';
import { valueIfKnown, valueOrSkip } from '../fact';
import { type Finding, mergeFindings, ok, problem } from '../finding';
import { type Check, check, type Facts, isActive, settingsOrSkip } from '../site';
import { isColocated } from './registration';
import { bootAddressFinding } from './vip';

// Extra virtual addresses: whether the set-up may add one, and whether they work.

/** This node's own address in the network of a virtual address, on its interface if it has one. */
export function ownAddressBeside({ ip, nic }: VirtualAddress, own: readonly HeldAddress[]): HeldAddress | undefined {
  return own.find(
    (other) => other.ip !== ip && other.nic === (nic ?? other.nic) && sameNetwork(other.ip, ip, other.prefix),
  );
}

/** Why the interface of an address cannot carry it. `link`: the state of that interface. */
export function interfaceFinding({ ip, nic }: VirtualAddress, link: string | undefined): Finding | undefined {
  if (link === 'absent')
    return problem(`this node has no interface ${nic} for ${ip}`, 'correct the name, or add the interface');
  if (link !== 'down') return undefined;
  return problem(`interface ${nic} for ${ip} has no link`, 'bring it up, and check its cable and switch');
}

/**
 * Why an address does not fit the networks of its interface. `own`: this node's addresses, without those that xcatha has started. An
 * interface needs no address of its own, as is common with IPv6; then the prefix length must be given.
 */
export function networkFinding(address: VirtualAddress, own: readonly HeldAddress[]): Finding | undefined {
  const { ip, nic, prefix } = address;
  const network = ownAddressBeside(address, own);
  const there = own.find((other) => other.ip === ip);
  // A secondary address is taken over, as with --vip.
  if (there && !(there.secondary && there.nic === nic && there.prefix === (prefix ?? network?.prefix)))
    return problem(`${ip} is this node's own address, on ${there.nic}`, 'give --extra-vip an unused address');
  const others = own.filter((other) => other.nic === nic && familyOf(other.ip) === familyOf(ip));
  if (!network && others.length > 0) {
    const has = others.map((other) => `${other.ip}/${other.prefix}`).join(', ');
    return problem(`${ip} is outside every network of ${nic} (it has ${has})`, 'correct --extra-vip');
  }
  const length = prefix ?? network?.prefix;
  if (length === undefined) {
    const evidence = `${nic} has no IPv${familyOf(ip)} address from which to take the prefix length of ${ip}`;
    return problem(evidence, `give it: --extra-vip ${ip}/PREFIX,${nic}`);
  }
  const unusable = hostPartProblem(ip, length) ?? (network && hostPartProblem(ip, network.prefix));
  return unusable ? problem(unusable, 'give --extra-vip another address') : undefined;
}

/** Why an address or its name belongs to a cluster node or to one of the `others`, the remaining virtual addresses. */
export function identityFinding(
  { ip, hostname }: VirtualAddress,
  others: readonly VirtualAddress[],
  site: { readonly clusterNodes: readonly string[]; readonly records: readonly NodeRecord[]; readonly hosts: string },
): Finding | undefined {
  const { clusterNodes, records, hosts } = site;
  const isSame = (one: string, other = '') => one.toLowerCase().split('.')[0] === other.toLowerCase().split('.')[0];
  const node =
    records.find(({ addresses }) => addresses?.some((own) => own.ip === ip))?.node ??
    clusterNodes.find((name) => namesOfAddress(hosts, ip).some((alias) => isSame(alias, name)));
  if (node)
    return problem(`${ip} is the own address of the cluster node ${node}`, 'give --extra-vip an unused address');
  if (hostname === undefined) return undefined;
  const owner =
    ['localhost', ...clusterNodes].find((name) => isSame(name, hostname)) ??
    others.find((other) => familyOf(other.ip) === familyOf(ip) && isSame(hostname, other.hostname))?.ip ??
    strayAddress(hosts, hostname, ip);
  if (owner === undefined) return undefined;
  return problem(`the name ${hostname} of ${ip} already belongs to ${owner}`, 'give --extra-vip another name, or none');
}

export const extraVipsCheck: Check = check(
  'extra-vips',
  'further virtual addresses follow the management node, and this node can carry them',
  (look) => {
    const { extraVips } = settingsOrSkip(look);
    if (extraVips.length === 0) return ok('none is configured');
    return mergeFindings(...extraVips.map((address) => addressFinding(address, look)), ...colocationFindings(look));
  },
);

function addressFinding(address: VirtualAddress, look: Facts): Finding {
  const { ip, nic, prefix } = address;
  const held = valueOrSkip(look.addresses);
  const places = held.filter((other) => other.ip === ip);
  const { link, bootFiles = [] } = valueOrSkip(look.extraVips).find((one) => one.ip === ip) ?? {};
  const obstacle = interfaceFinding(address, link) ?? bootAddressFinding(ip, bootFiles);
  if (obstacle) return obstacle;
  if ((nic === undefined || prefix === undefined) && !ownAddressBeside(address, held))
    return problem(`this node has no address in the network of ${ip}`, 'add one, or the address cannot start here');
  if (isActive(look)) {
    if (places.length > 0) return ok(placesText(places));
    return problem(`${ip} is on no interface of this node`, 'crm_mon -1rf shows why its resource is stopped');
  }
  if (places.length === 0) return ok(`${ip} is on no interface`);
  return problem(placesText(places), 'only the active node may have it: remove it here with ip address delete');
}

function colocationFindings(look: Facts): Finding[] {
  const cib = valueIfKnown(look.cluster)?.cib;
  const loose = cib ? registeredExtraVips(cib).filter(({ id }) => isExtraVipId(id) && !isColocated(cib, id)) : [];
  return loose.map(({ id }) =>
    problem(`${id} is not colocated with ${vip.name}, so it may run on the passive node`, 'run xcatha-setup again'),
  );
}
