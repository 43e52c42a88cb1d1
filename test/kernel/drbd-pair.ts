import type { Test } from 'tap';
import type { Site } from '../cluster/site';
import { guestDisks, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { type GuestChoices, guestSite, slowMonitors } from './support';

// Helpers for the scenarios with --drbd.

/** Two guests with a blank disk each, in a cluster without fencing devices. With `secondNetwork`, DRBD replicates over that. */
export function blankPair(t: Test, name: string, choices: Omit<GuestChoices, 'storage'> = {}): Promise<Site> {
  const addresses = ['--drbd-address', 'mn1=10.89.0.1', '--drbd-address', 'mn2=10.89.0.2'];
  const words = ['--drbd', guestDisks.data, ...(choices.secondNetwork ? addresses : []), ...(choices.words ?? [])];
  return guestSite(t, name, { fencedBy: 'setup', ...choices, storage: 'blank', words });
}

/**
 * Sets up both nodes, waits until both disks are up to date, and returns the active node. The monitors are slowed before the second
 * set-up, because the first node has to answer that within a time limit.
 */
export async function setUpReplicated(site: Site): Promise<LabNode> {
  const [first, second] = site.lab.nodes as [LabNode, LabNode];
  await site.setUp(first.name);
  await site.waitActive(first.name);
  await slowMonitors(first);
  await site.setUp(second.name);
  await waitReplicated(first);
  return first;
}

/** Waits until both disks are up to date, and DRBD's ban of the other node is gone. */
export async function waitReplicated(node: LabNode): Promise<void> {
  const isReplicated = async () =>
    (await node.exec(['grep', '-q', 'cs:Connected .* ds:UpToDate/UpToDate', '/proc/drbd'])).code === 0 &&
    !(await node.run(['cibadmin', '--query', '--scope', 'constraints'])).includes('drbd-fence-by-handler');
  await waitUntil(isReplicated, 240_000, 'both disks are up to date');
}

/** Waits until DRBD's agent has seen that a node's copy is up to date. Before that, a planned move to the node is refused. */
export async function waitPromotable(node: LabNode): Promise<void> {
  const query = ['crm_attribute', '--query', '--quiet', '--lifetime', 'reboot', '--name', 'master-drbd-xcat'];
  const hasFullScore = async () => (await node.exec(query)).stdout.trim() === '10000';
  await waitUntil(hasFullScore, 240_000, `${node.name} has the full promotion score`);
}

/** Boots a node that is off, and waits until it could take over. */
export async function rejoin(site: Site, node: LabNode): Promise<void> {
  await node.boot();
  await site.lab.cluster.waitQuorate();
  await waitReplicated(node);
}

/** The types of the signatures on a node's disk. */
export async function signatures(node: LabNode): Promise<string[]> {
  const listed = await node.run(['wipefs', '--no-act', '--noheadings', '--output', 'TYPE', guestDisks.data]);
  return listed.split('\n').filter(Boolean).sort();
}
