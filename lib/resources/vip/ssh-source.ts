import { withLockOrTimeout } from '../../host/lock';
import type { NicAddress } from '../../host/network/addresses';
import { canonicalIp, ipFamily, isIPv4, networkAddress } from '../../host/network/ip-address';
import { type PortRoute, setPortRoutes } from '../../host/network/port-routes';
import { addressPart, networkContains, type Route, readRoutes, routeFinder } from '../../host/network/routes';
import { loadState, locks, type RunRecord, runRecords, storeState } from '../../host/run-state';
import type { ActionContext } from '../../ocf/agent';
import { tryCall } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { virtualAddressesHere } from './state';

// Nodes may admit root only from their master's address. So ssh to xCAT's networks comes from the virtual address through which they are
// reached. It goes by the destination, because psh and root's own ssh do not run under xcatd. A failure here is only logged.

const ssh = { port: 22, table: 10_922 };
const failureText = 'ssh to the nodes may come from the wrong address, because its routes were not updated';

/** For xcat-services: finds the exempt addresses, and makes or repairs the routes. */
export async function updateSshSource(context: ActionContext): Promise<void> {
  if (virtualAddressesHere().length === 0) return;
  try {
    const { clusterSshTargets } = await import('./ssh-exemptions.js');
    storeState(runRecords.sshExemptions, await clusterSshTargets(context.deadline));
  } catch (error) {
    asWarning(context.log, failureText)(error);
  }
  await rerouteSsh(context);
}

/** Adapts the routes to the virtual addresses that are started now. The kernel would keep a route whose source address is gone. */
export async function rerouteSsh({ deadline, log }: ActionContext): Promise<void> {
  if (loadState(runRecords.sshExemptions) === undefined) return;
  await withLockOrTimeout(locks.sshRoutes(), deadline.within(5000), async () => {
    const virtual = virtualAddressesHere();
    const main = virtual.length === 0 ? [] : await readRoutes(deadline);
    const routes = sshRoutes(virtual, main, storedList(runRecords.sshNetworks), storedList(runRecords.sshExemptions));
    for (const family of [4, 6] as const) {
      const ofFamily = routes.filter(({ to }) => ipFamily(addressPart(to)) === family);
      await setPortRoutes(ssh, family, ofFamily, deadline);
    }
  }).catch(asWarning(log, failureText));
}

/** Both hosts note xCAT's networks when they are compared, so that a takeover need not ask xCAT. Never throws. */
export function noteNodeNetworks(networks: readonly string[]): void {
  tryCall(() => storeState(runRecords.sshNetworks, networks));
}

function storedList(name: RunRecord): string[] {
  const list = loadState(name);
  return Array.isArray(list) ? list : [];
}

/** Returns routes that lead the same way as those of the `main` table. The exceptions come first. */
export function sshRoutes(
  virtual: readonly NicAddress[],
  main: readonly Route[],
  networks: readonly string[],
  exempt: readonly string[],
): PortRoute[] {
  const routeTo = routeFinder(main);
  const wayTo = (network: string): PortRoute['way'] => {
    const route = routeTo(network);
    // A route with several gateways has no single link.
    const link = route?.via ? ipFamily(route.via) && routeTo(route.via) : route;
    const address = link && link.via === '' && virtual.find(({ ip }) => networkContains(link.to, ip));
    return route && address ? { source: address.ip, nic: address.nic, via: route.via } : undefined;
  };
  const links = virtual.flatMap(({ ip }) => routeTo(ip) ?? []).filter(({ via }) => via === '');
  const served = [...links.map(({ to }) => to), ...networks.map(asPrinted)];
  const isServed = (place: string) => served.some((network) => networkContains(network, place));
  const places = [...new Set([...main.map(({ to }) => to).filter(isServed), ...served])];
  const hosts = exempt.map((ip) => `${canonicalIp(ip)}/${isIPv4(ip) ? 32 : 128}`);
  const routed = places.filter((to) => wayTo(to) && !hosts.includes(to));
  const exceptions = [...new Set([...hosts, ...places])].filter(
    (to) => !routed.includes(to) && routed.some((network) => networkContains(network, to)),
  );
  return [...exceptions.map((to) => ({ to })), ...routed.map((to) => ({ to, way: wayTo(to) }))];
}

/** The table networks may have another spelling, or an address inside the network, which the kernel would refuse. */
function asPrinted(network: string): string {
  const ip = addressPart(network);
  const prefix = Number(network.split('/')[1]);
  return `${isIPv4(ip) ? networkAddress(ip, prefix) : canonicalIp(ip)}/${prefix}`;
}
