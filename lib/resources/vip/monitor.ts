import { uptimeSeconds } from '../../host/clock';
import { currentHostname, isHostnamePinned } from '../../host/names/hostname';
import { isApplied, missingSettingText } from '../../host/names/name-service';
import { ipListText, isOnActiveInterface, type NicAddress, placesOfAddress } from '../../host/network/addresses';
import { kernelNicName, linkState, splitAlias } from '../../host/network/interfaces';
import type { ActionContext, Outcome } from '../../ocf/agent';
import { Failure, type Problem } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { type VipState, vipHostnames, vipNameSettings, vipState } from './state';

/** Where the address should be; undefined where any interface or prefix will do. */
interface ExpectedAddress {
  readonly ip: string;
  readonly nic: string | undefined;
  readonly prefix: number | undefined;
}

/** Returns the kernel's name for the parameter nic. It is looked up only if the start has not recorded it. */
export async function expectedNic(
  parameter: string | undefined,
  state: VipState | undefined,
  { deadline }: ActionContext,
): Promise<string | undefined> {
  if (parameter === undefined || parameter === state?.asked) return state?.address.nic;
  return splitAlias(await kernelNicName(parameter, deadline)).nic;
}

/**
 * Returns "not running" if the address is gone or has no link; an initial probe gets no exit reason.
 * @throws Failure `vip-taken`, `vip-elsewhere`.
 */
export async function addressProblem(
  expected: ExpectedAddress,
  state: VipState | undefined,
  checkLink: boolean,
  { deadline, isInitialProbe }: ActionContext,
): Promise<Outcome | undefined> {
  const { ip, nic, prefix } = expected;
  if (isOnActiveInterface(ip, nic, prefix)) return undefined;

  const places = await placesOfAddress(ip, state?.address, deadline);
  const [held] = places;
  if (!held) return notRunning(whyAbsent(expected), isInitialProbe);

  const failure = placementFailure(expected, held, places);
  if (failure && isInitialProbe) return { code: ReturnCode.notRunning };
  if (failure) throw failure;

  if (!checkLink || linkState(held.nic) === 'up') return undefined;
  const message = `interface ${held.nic} of ${ip} has no link; check its cable and switch`;
  return notRunning({ id: 'link-down', message }, isInitialProbe);
}

function notRunning({ id, message }: Problem, isInitialProbe: boolean): Outcome {
  return isInitialProbe ? { code: ReturnCode.notRunning } : { code: ReturnCode.notRunning, id, reason: message };
}

function whyAbsent({ ip, nic }: ExpectedAddress): Problem {
  if (nic !== undefined && linkState(nic) === 'absent')
    return { id: 'nic-absent', message: `there is no interface ${nic} on this node, and ${ip} on no other` };
  return { id: 'vip-gone', message: `${ip} is on no interface of this node; was it removed manually?` };
}

/** Returns a failure unless the address is usable, and only where it should be. `held` is the first of its `places` on this node. */
function placementFailure(
  expected: ExpectedAddress,
  held: NicAddress,
  places: readonly NicAddress[],
): Failure | undefined {
  if (held.detection === 'failed') {
    const message = `another host has claimed ${expected.ip} on ${held.nic} (duplicate address detection failed)`;
    return new Failure('vip-taken', message);
  }
  const nic = expected.nic ?? held.nic;
  const prefix = expected.prefix ?? held.prefix;
  if (places.length === 1 && held.nic === nic && held.prefix === prefix) return undefined;
  return new Failure('vip-elsewhere', `${ipListText(places)}, expected only /${prefix} on ${nic}`);
}

/** At depth 10: whether another host answers for the address too. */
export async function addressConflict(
  { ip, nic }: ExpectedAddress,
  state: VipState | undefined,
  { depth, deadline }: ActionContext,
): Promise<Outcome | undefined> {
  if (depth < 10 || nic === undefined) return undefined;
  // Skip the check right after the start's own: the first monitors follow at once, and under load the cluster starts nothing else until
  // they end.
  if (state?.askedAt !== undefined && uptimeSeconds() - state.askedAt < 1) return undefined;
  const { findDuplicateHost } = await import('../../host/network/neighbours.js');
  // A probe that does not finish is no fault of the address, and the next monitor repeats it.
  const other = await findDuplicateHost(ip, nic, deadline, true).catch(() => undefined);
  const reason = `the host with hardware address ${other} also answers for ${ip} on ${nic}; find it and remove the address`;
  return other === undefined ? undefined : { code: ReturnCode.degraded, id: 'vip-duplicate', reason };
}

/** Changes of the name files or of the host name: reported as degraded, not as a failure. */
export function namesDriftOutcome(state: VipState, { instance }: ActionContext): Outcome | undefined {
  const code = ReturnCode.degraded;
  const current = currentHostname();
  const isAccepted = () => vipHostnames(vipState.all(instance)).includes(current) || isHostnamePinned();
  if (state.hostname !== undefined && current !== state.hostname && !isAccepted()) {
    return { code, id: 'names-drift', reason: `the host name is ${current}, expected ${state.hostname}` };
  }
  const lost = vipNameSettings(state).find((setting) => !isApplied(setting));
  if (!lost) return undefined;
  if (lost.keeper === undefined) return { code, id: 'names-drift', reason: missingSettingText(lost) };
  return { code, id: 'resolver-foreign', reason: missingSettingText(lost) };
}
