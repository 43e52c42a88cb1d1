import { uptimeSeconds } from '../../host/clock';
import { currentHostname, setTemporaryHostname, whatPinsHostname, withNamesLock } from '../../host/names/hostname';
import { applyNameSettings, requireHostname } from '../../host/names/name-service';
import { addResolvedDropIn } from '../../host/names/resolved';
import { claimAddress, resolveInterface } from '../../host/network/add-address';
import { type NicAddress, nicAddresses } from '../../host/network/addresses';
import { kernelNicName, linkState } from '../../host/network/interfaces';
import { startAddressAnnouncer } from '../../host/network/neighbours';
import type { ActionContext } from '../../ocf/agent';
import { waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { protectFromNetworkManagers } from './network-managers';
import { isNameserver, type VipState, vipHostnames, vipNameSettings, vipState } from './state';

/** The parameters of xcat-vip that a start needs. */
interface Options {
  readonly nic: string | undefined;
  readonly cidr_netmask: string | undefined;
  readonly hostname: string | undefined;
  readonly set_hostname: boolean;
  readonly hosts_entry: string | undefined;
  readonly set_nameserver: boolean;
  readonly check_link: boolean;
  readonly conflict_check: boolean;
  readonly announce_count: number;
  readonly announce_interval: number;
  readonly hold_time: number;
}

/** The address to bring up, and those that the node has already. */
interface AddressPlan {
  readonly state: VipState;
  readonly held: readonly NicAddress[];
}

/** Chooses and records the interface, prefix and host name. @throws Failure `link-down`, or as resolveInterface and requireHostname. */
export async function planAddress(ip: string, options: Options, context: ActionContext): Promise<AddressPlan> {
  const nic = options.nic === undefined ? undefined : await kernelNicName(options.nic, context.deadline);
  let held = await nicAddresses(context.deadline);
  const address = resolveInterface(ip, nic, options.cidr_netmask, held);
  const hostname = options.set_hostname ? requireHostname(ip, options.hostname) : undefined;
  if (options.check_link && linkState(address.nic) !== 'up') {
    await awaitLink(address.nic, context);
    held = await nicAddresses(context.deadline);
  }
  const state = {
    address,
    asked: options.nic,
    hostname,
    entry: options.hosts_entry,
    nameserver: options.set_nameserver,
    holdMs: options.hold_time,
    startedAt: uptimeSeconds(),
  };
  vipState.remember(context.instance, state);
  return { state, held };
}

/** A failed start bans this node, so a short outage is waited out. The last seconds are left for the rest of the start. */
async function awaitLink(nic: string, { deadline, log }: ActionContext): Promise<void> {
  log.warning(`waiting for a link on ${nic}`);
  if (await waitUntil(() => linkState(nic) === 'up', deadline.reserving(10_000))) return;
  throw new Failure('link-down', `interface ${nic} has no link; check its cable and switch`);
}

/** Adds the address and announces it. @throws Failure as claimAddress. */
export async function bringUpAddress(
  { state, held }: AddressPlan,
  options: Options,
  context: ActionContext,
): Promise<void> {
  const { instance, deadline, log } = context;
  const { address } = state;
  const added = await claimAddress(address, held, options.conflict_check, deadline);
  if (added && options.conflict_check) vipState.remember(instance, { ...state, askedAt: uptimeSeconds() });
  if (added) log.info(`added ${address.ip}/${address.prefix} to ${address.nic}`);
  await startAddressAnnouncer(address, options.announce_count, options.announce_interval).catch(
    asWarning(log, `${address.ip} could not be announced to the network`),
  );
}

/** Sets name resolution and the host name. A setting that fails is logged, and monitor reports it for as long as it is missing. */
export function applyVipNames(state: VipState, context: ActionContext): Promise<void> {
  const { instance, deadline, log } = context;
  return withNamesLock(deadline, async () => {
    const others = vipState.all(instance);
    await protectFromNetworkManagers([...others, state], context);
    if (isNameserver(state)) {
      const virtual = [...others, state].map(({ address }) => address.ip);
      await addResolvedDropIn(virtual, deadline).catch(asWarning(log, 'systemd-resolved was not reconfigured'));
    }
    const names = await applyNameSettings(vipNameSettings(state), others.flatMap(vipNameSettings));
    for (const text of names.done) log.info(text);
    for (const text of names.left) log.warning(text);
    // The node keeps the name that another address has given it.
    if (state.hostname === undefined || vipHostnames(others).includes(currentHostname())) return;
    const needed = whatPinsHostname();
    if (needed) log.info(`the host name stays ${currentHostname()}: ${needed} needs it`);
    else await setTemporaryHostname(state.hostname, deadline);
  });
}
