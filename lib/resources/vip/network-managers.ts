import {
  currentHostname,
  isHostnamePinned,
  setTemporaryHostname,
  temporaryHostname,
  withNamesLock,
} from '../../host/names/hostname';
import { resolvFile } from '../../host/names/resolver';
import { protectFromNetworkManager } from '../../host/network/network-manager';
import { protectFromNetworkd } from '../../host/network/networkd';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { asWarning } from '../../ocf/log';
import { type VipState, vipHostnames, vipNameSettings, vipState } from './state';

/**
 * Keeps systemd-networkd and NetworkManager from undoing what these addresses have set; `states` are all that stay on this node.
 * The addresses work without it, so a failure is only logged.
 */
export async function protectFromNetworkManagers(
  states: readonly VipState[],
  { deadline, log }: ActionContext,
): Promise<void> {
  const warn = (program: string) => asWarning(log, `${program} was not reconfigured`);
  const settings = states.flatMap(vipNameSettings);
  const addresses = states.map(({ address }) => address);
  await protectFromNetworkd(addresses).catch(warn('systemd-networkd'));
  const resolvConf = settings.some(({ where, keeper }) => where === resolvFile && keeper === undefined);
  const hostname = vipHostnames(states).length > 0;
  await protectFromNetworkManager({ resolvConf, hostname }, deadline).catch(warn('NetworkManager'));
}

/** Sets the virtual host name again after NetworkManager has replaced it, unless a stop has given it up. @throws Failure. */
export function renewVirtualHostname(deadline: Deadline, say: (line: string) => void): Promise<void> {
  return withNamesLock(deadline, async () => {
    const name = vipHostnames(vipState.all()).find((one) => one === temporaryHostname());
    if (name === undefined || name === currentHostname() || isHostnamePinned()) return;
    await setTemporaryHostname(name, deadline);
    say(`the host name is ${name} again`);
  });
}
