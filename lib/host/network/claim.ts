import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { addAddress, type HeldAddress, heldIpv6, placesText, removeAddress } from './addresses';
import { interfaceSetting, linkState, splitAlias, withSettingOn } from './interfaces';
import { familyOf, hostPartProblem, prefixLength, sameNetwork } from './ip-address';
import { otherHostAnswering } from './neighbours';

/**
 * Where a virtual address goes on this node: interface, prefix and label, from what was asked for and, for what was not,
 * from the connected network that holds the address. `nicText` is a name of the kernel's, or an alias of one.
 * @throws Failure `nic-absent` (5), `no-network` or `no-host-address` (2).
 */
export function addressPlacement(
  ip: string,
  nicText: string | undefined,
  netmask: string | undefined,
  held: readonly HeldAddress[],
): HeldAddress {
  const asked = nicText === undefined ? undefined : splitAlias(nicText);
  if (asked && linkState(asked.nic) === 'absent') {
    throw new Failure('nic-absent', `there is no interface ${asked.nic} on this node`, ReturnCode.installed);
  }
  const network = held.find(
    (address) =>
      address.ip !== ip &&
      (asked === undefined || address.nic === asked.nic) &&
      sameNetwork(address.ip, ip, address.prefix),
  );
  const nic = asked?.nic ?? network?.nic;
  const prefix = netmask === undefined ? network?.prefix : prefixLength(netmask);
  if (nic === undefined || prefix === undefined) {
    const where = asked ? `of ${asked.nic}` : 'on this node';
    const advice = asked ? 'set the netmask' : 'set the interface and the netmask';
    throw new Failure(
      'no-network',
      `no network ${where} holds ${ip}; ${advice}, or check the address`,
      ReturnCode.arguments,
    );
  }
  const problem = hostPartProblem(ip, prefix);
  if (problem) throw new Failure('no-host-address', `${problem}; choose another address`, ReturnCode.arguments);
  // Under this alias old tools see the address (xCAT's HA documentation: eth0:0), where the kernel's 15 characters allow.
  const label = `${nic}:${asked?.label ?? '0'}`;
  return { nic, ip, prefix, label: familyOf(ip) === 6 || label.length > 15 ? undefined : label };
}

/**
 * Brings an address up so that it can be used, unless `conflictCheck` finds that another host has it. One that is in its place
 * already is taken over, whoever put it there. `held`: what this node holds. Returns whether it was added.
 * @throws Failure `vip-elsewhere`, `vip-taken`, `vip-tentative`, `vip-add`.
 */
export async function claimAddress(
  address: HeldAddress,
  held: readonly HeldAddress[],
  conflictCheck: boolean,
  deadline: Deadline,
): Promise<boolean> {
  const there = inItsPlace(address, held);
  if (there && there.detection !== 'failed') {
    await settle(address, deadline);
    return false;
  }
  if (there) await removeAddress(address, deadline);
  if (familyOf(address.ip) === 6) await claimIpv6(address, conflictCheck, deadline);
  else {
    if (conflictCheck) await refuseTaken(address, deadline);
    await addAddress(address, deadline);
  }
  return true;
}

/** The address as it is held, only on its interface and with its prefix. @throws Failure `vip-elsewhere` naming any other place. */
function inItsPlace({ ip, nic, prefix }: HeldAddress, held: readonly HeldAddress[]): HeldAddress | undefined {
  const there = held.filter((candidate) => candidate.ip === ip);
  const elsewhere = there.filter((candidate) => candidate.nic !== nic || candidate.prefix !== prefix);
  if (elsewhere.length === 0) return there[0];
  throw new Failure('vip-elsewhere', `${placesText(elsewhere)}, expected only /${prefix} on ${nic}; remove it there`);
}

/** Where the kernel can, it looks for another holder itself before the address can be used, and tells the network of it afterwards. */
async function claimIpv6(address: HeldAddress, conflictCheck: boolean, deadline: Deadline): Promise<void> {
  const { nic } = address;
  const detect = conflictCheck && detectsDuplicates(nic) && linkState(nic) === 'up';
  if (conflictCheck && !detect) await refuseTaken(address, deadline);
  await withSettingOn(6, nic, 'ndisc_notify', async () => {
    await addAddress(address, deadline, detect);
    await settle(address, deadline);
  });
}

/** Whether the kernel looks for duplicates of what is added to an interface. Throws system errors. */
function detectsDuplicates(nic: string): boolean {
  const setting = (name: string, where = nic) => Number(interfaceSetting(6, where, name) ?? 0);
  return Math.max(setting('accept_dad', 'all'), setting('accept_dad')) > 0 && setting('dad_transmits') > 0;
}

/** Waits until an address can be used; one that the kernel gives up is removed again. IPv4 always can. */
async function settle(address: HeldAddress, deadline: Deadline): Promise<void> {
  const { ip, nic } = address;
  if (familyOf(ip) === 4 || linkState(nic) !== 'up') return;
  const detection = () => heldIpv6(ip).find((place) => place.nic === nic)?.detection;
  await waitUntil(() => detection() !== 'tentative', deadline.reserving(3000), 50);
  const end = detection();
  if (end === undefined) return;
  await removeAddress(address, deadline);
  if (end === 'failed') throw taken(address, await otherHostAnswering(ip, nic, deadline));
  throw new Failure('vip-tentative', `${ip} stays tentative on ${nic}: duplicate address detection does not end`);
}

async function refuseTaken(address: HeldAddress, deadline: Deadline): Promise<void> {
  const other = await otherHostAnswering(address.ip, address.nic, deadline);
  if (other !== undefined) throw taken(address, other);
}

function taken({ ip, nic }: HeldAddress, other = 'unknown'): Failure {
  const who = other === 'unknown' ? 'another host' : `the host with hardware address ${other}`;
  return new Failure('vip-taken', `${who} answers for ${ip} on ${nic}; is another management node alive?`);
}
