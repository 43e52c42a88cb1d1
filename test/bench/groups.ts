import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import type { Side } from './results';
import { placeConfiguration, stockConfiguration, stockGroup, stockPrefix } from './stock';

/** The two groups by their ids in the cluster, and what the ids of their resources begin with. */
export const groups = {
  ours: { id: 'g-xcat', prefix: 'xcat-' },
  stock: { id: stockGroup, prefix: stockPrefix },
} as const satisfies Record<Side, unknown>;

/** A start with 10,000 nodes may take minutes (ms). */
export const limit = 900_000;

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
  // xcat-ping runs on both nodes, whichever group is active.
  return status?.resources.filter(({ id }) => id.startsWith(groups[side].prefix) && id !== 'xcat-ping') ?? [];
}
