import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { waitIdle } from './idle';
import type { Event, Series, Side } from './results';
import { placeConfiguration, removeLinks, stockConfiguration, stockGroup, stockPrefix } from './stock';

/** The two groups by their ids in the cluster, and what the ids of their resources begin with. */
export const groups = {
  ours: { id: 'g-xcat', prefix: 'xcat-' },
  stock: { id: stockGroup, prefix: stockPrefix },
} as const satisfies Record<Side, unknown>;

/** A start with 10,000 nodes may take minutes (ms). */
export const limit = 900_000;

/** A takeover that is about to happen. */
export interface PreparedTakeover {
  /** The node that will take over. */
  readonly to: LabNode;
  /** Asks for the move, or cuts the power. */
  cause(): Promise<unknown>;
  /** Afterwards: clears the move's constraint, or boots the node again. */
  restore(): Promise<unknown>;
}

/**
 * The takeovers of a round, in the order that needs no extra move to keep the power cut away from the DC. A planned move does not depend
 * on the token timeout, so it is not repeated with the default one.
 */
export async function nextEvents(site: Site, side: Side, token: Series['token']): Promise<Event[]> {
  if (token === 'default') return ['power cut'];
  const isOnDc = await isDc(site, await whereStarted(site, side));
  return isOnDc ? ['planned move', 'power cut'] : ['power cut', 'planned move'];
}

/** Leaves the cluster idle, with the group on a node that may be lost. */
export async function prepareTakeover(site: Site, side: Side, event: Event): Promise<PreparedTakeover> {
  let from = await whereStarted(site, side);
  let to = site.other(from);
  const move = (option: '--move' | '--clear', ...more: string[]) =>
    to.run(['crm_resource', '--resource', groups[side].id, option, ...more]);
  if (event === 'power cut' && (await isDc(site, from))) {
    // Losing the DC adds an election, which must not depend on chance.
    await move('--move', '--node', to.name);
    await whereStarted(site, side, to);
    await move('--clear');
    [from, to] = [to, from];
  }
  await waitIdle(site);
  if (event === 'planned move')
    return { to, cause: () => move('--move', '--node', to.name), restore: () => move('--clear') };
  const restore = async () => {
    removeLinks(from, site);
    await from.boot();
    await site.lab.cluster.waitQuorate();
  };
  return { to, cause: () => from.powerCut(), restore };
}

async function isDc(site: Site, node: LabNode): Promise<boolean> {
  return (await site.lab.cluster.status())?.coordinator === node.name;
}

/** Stops one group and starts the other. */
export async function switchGroups(site: Site, from: Side, stockUnits?: readonly string[]): Promise<void> {
  const [node] = site.lab.nodes;
  const setRole = (side: Side, role: 'Started' | 'Stopped') => {
    const parameter = ['--meta', '--set-parameter', 'target-role', '--parameter-value', role];
    return node?.run(['crm_resource', '--resource', groups[side].id, ...parameter]);
  };
  await setRole(from, 'Stopped');
  const isStopped = async () => {
    const found = await resources(site, from);
    return found.length > 0 && found.every(({ active }) => !active);
  };
  await waitUntil(isStopped, limit, `all resources of ${from} are stopped`);
  if (from === 'ours') {
    for (const each of site.lab.nodes) await placeConfiguration(each);
    // Registered only now, because a probe would attribute the other group's running address and services to this one.
    await site.lab.cluster.load(stockConfiguration(site, stockUnits));
  }
  const to = from === 'ours' ? 'stock' : 'ours';
  await setRole(to, 'Started');
  await whereStarted(site, to);
}

/** Waits until all resources of a group are started on one node, or on the given one, and returns the node. */
export async function whereStarted(site: Site, side: Side, node?: LabNode): Promise<LabNode> {
  let on: string[] = [];
  const isStarted = async () => {
    await sleep(500);
    const found = await resources(site, side);
    const ready = found.every(({ role, pending, failed }) => role === 'Started' && pending !== 'Starting' && !failed);
    on = [...new Set(found.flatMap(({ nodes }) => nodes))];
    return ready && on.length === 1 && (node === undefined || on[0] === node.name);
  };
  await waitUntil(isStarted, limit, `all resources of ${side} are started${node ? ` on ${node.name}` : ''}`);
  return site.lab.node(on[0] ?? '');
}

async function resources(site: Site, side: Side) {
  const status = await site.lab.cluster.status();
  return status?.resources.filter(({ id }) => id.startsWith(groups[side].prefix)) ?? [];
}
