import { restoreHostname, withNamesLock } from '../../host/names/hostname';
import { undoNameEdits } from '../../host/names/name-service';
import { removeResolvedDropIn } from '../../host/names/resolved';
import { type NicAddress, placesOfAddress, removeAddress } from '../../host/network/addresses';
import { resetTcpConnections } from '../../host/network/neighbours';
import type { ActionContext } from '../../ocf/agent';
import { Failure } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { protectFromNetworkManagers } from './network-managers';
import { isNameserver, vipHostnames, vipNameSettings, vipState } from './state';

/** Restores the node's own names, except for the entries of its other virtual addresses. A failure is only logged. */
export function revertVipNames(hostname: string | undefined, context: ActionContext): Promise<void> {
  const { instance, deadline, log } = context;
  const warn = asWarning(log, "this node's name settings were not restored");
  return withNamesLock(deadline, async () => {
    const others = vipState.all(instance);
    await restoreHostname(hostname, deadline, vipHostnames(others)).catch(warn);
    await undoNameEdits(others.flatMap(vipNameSettings)).catch(warn);
    if (!others.some(isNameserver)) await removeResolvedDropIn(deadline).catch(warn);
    await protectFromNetworkManagers(others, context);
  });
}

/** Call it while the address is still there, so that the reset packets come from it. */
export async function resetConnections(ip: string, { deadline, log }: ActionContext): Promise<void> {
  const { cut, left } = await resetTcpConnections(ip, deadline);
  if (cut > 0) log.info(`connections at ${ip} that were cut: ${cut}`);
  if (left > 0)
    log.warning(`connections at ${ip} that were not cut: ${left}; the kernel may lack CONFIG_INET_DIAG_DESTROY`);
}

/** Removes the address from every interface, and verifies that it is gone. @throws Failure `vip-stays`, or as placesOfAddress. */
export async function takeDownAddress(
  ip: string,
  recorded: NicAddress | undefined,
  { deadline, log }: ActionContext,
): Promise<void> {
  const places = () => placesOfAddress(ip, recorded, deadline);
  let error: string | undefined;
  for (const address of await places()) {
    log.info(`removing ${ip}/${address.prefix} from ${address.nic}`);
    error = (await removeAddress(address, deadline)) ?? error;
  }
  const [left] = await places();
  if (left)
    throw new Failure('vip-stays', `${ip} is still on ${left.nic} after it was removed${error ? `: ${error}` : ''}`);
}
