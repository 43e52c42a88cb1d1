import type { Deadline } from '../../ocf/deadline';
import { runForOutput } from '../programs/run';
import { ipAsBits, sameNetwork } from './ip-address';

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

/** The unicast routes, with the lowest metric first for each destination. @throws Failure as runForOutput. */
export async function readRoutes(deadline: Deadline): Promise<Route[]> {
  const routes: Route[] = [];
  for (const family of ['-4', '-6'] as const) {
    const json = await runForOutput('ip', ['-json', family, 'route'], { deadline, timeoutMs: 5000 });
    for (const { type = 'unicast', dst, nexthops, ...hop } of JSON.parse(json) as PrintedRoute[]) {
      if (type !== 'unicast' || dst.startsWith('fe80:')) continue;
      const gateways = (nexthops ?? [hop]).flatMap(({ gateway }) => gateway ?? []);
      routes.push({ to: destinationNetwork(dst, family), via: gateways.sort().join(' and ') });
    }
  }
  return routes;
}

/** Returns a destination as ADDRESS/PREFIX. `ip` prints no prefix for the default route, or for a route to a single host. */
export function destinationNetwork(printed: string, family: '-4' | '-6'): string {
  if (printed === 'default') return family === '-4' ? '0.0.0.0/0' : '::/0';
  if (printed.includes('/')) return printed;
  return family === '-4' ? `${printed}/32` : `${printed}/128`;
}

/** Returns a function that finds the most specific route to an address, or to the whole of a network given as ADDRESS/PREFIX. */
export function routeFinder<T extends Pick<Route, 'to'>>(routes: readonly T[]): (network: string) => T | undefined {
  // Reversed, so that the first route to a destination stays.
  const byKey = new Map(routes.toReversed().map((route) => [keyOf(route.to), route]));
  return (network) => {
    let key = keyOf(network);
    while (key !== '' && !byKey.has(key)) key = key.slice(0, -1);
    return byKey.get(key);
  };
}

/** The key of a network begins with the keys of all networks that contain it. */
function keyOf(network: string): string {
  const bits = ipAsBits(addressPart(network));
  return `${bits.length}:${bits.slice(0, prefixOf(network))}`;
}

/** Whether a network contains another one, or an address. */
export function networkContains(network: string, inner: string): boolean {
  const prefix = prefixOf(network);
  return prefix <= prefixOf(inner) && sameNetwork(addressPart(network), addressPart(inner), prefix);
}

export function addressPart(network: string): string {
  return network.replace(/\/.*/, '');
}

function prefixOf(network: string): number {
  return Number(network.split('/')[1] ?? 128);
}
