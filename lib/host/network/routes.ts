import type { Deadline } from '../../ocf/deadline';
import { runOk } from '../programs/run';
import { sameNetwork } from './ip-address';

/** A route of the main table. It leaves out the interface, whose name may differ between hosts. */
export interface Route {
  /** As ADDRESS/PREFIX. */
  readonly to: string;
  /** The gateways; empty for a network that the host is in. */
  readonly via: string;
}

interface PrintedRoute {
  readonly type?: string;
  readonly dst: string;
  readonly gateway?: string;
  readonly nexthops?: readonly { readonly gateway?: string }[];
}

/** The unicast routes, with the lowest metric first for each destination. @throws Failure as runOk. */
export async function readRoutes(deadline: Deadline): Promise<Route[]> {
  const routes: Route[] = [];
  for (const [family, all, host] of [
    ['-4', '0.0.0.0/0', 32],
    ['-6', '::/0', 128],
  ] as const) {
    const { stdout } = await runOk('ip', ['-json', family, 'route'], { deadline, timeoutMs: 5000 });
    for (const { type = 'unicast', dst, nexthops, ...hop } of JSON.parse(stdout || '[]') as PrintedRoute[]) {
      if (type !== 'unicast' || dst.startsWith('fe80:')) continue;
      const gateways = (nexthops ?? [hop]).flatMap(({ gateway }) => gateway ?? []);
      const to = dst === 'default' ? all : dst.includes('/') ? dst : `${dst}/${host}`;
      routes.push({ to, via: gateways.sort().join(' and ') });
    }
  }
  return routes;
}

/** The most specific route that covers a whole network, given as ADDRESS/PREFIX. */
export function routeTo(network: string, routes: readonly Route[]): Route | undefined {
  return routes
    .filter(({ to }) => contains(to, network))
    .sort((one, other) => prefixOf(other.to) - prefixOf(one.to))[0];
}

/** Whether a network contains another one, or an address. */
export function contains(network: string, inner: string): boolean {
  const prefix = prefixOf(network);
  return prefix <= prefixOf(inner) && sameNetwork(addressOf(network), addressOf(inner), prefix);
}

export function addressOf(network: string): string {
  return network.replace(/\/.*/, '');
}

function prefixOf(network: string): number {
  return Number(network.split('/')[1] ?? 128);
}
