import type { Test } from 'tap';
import { type DrbdState, isInSync, parseDrbdStates } from '../../lib/host/storage/drbd';
import type { Site } from '../cluster/support/site';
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

/** The state of the resource in a node's kernel; undefined if it is down. On DRBD 9, /proc/drbd has no states. */
export async function drbdStateOn(node: LabNode): Promise<DrbdState | undefined> {
  return parseDrbdStates(await node.run(['drbdsetup', 'events2', '--now'])).find(({ name }) => name === 'xcat');
}

/** Asserts that both kernels use the same shared secret, and that it is nowhere but in the resource files, which only root can read. */
export async function assertAuthenticated(t: Test, nodes: readonly LabNode[]): Promise<void> {
  const secrets = new Set<string | undefined>();
  for (const node of nodes) {
    const shown = await node.run(['drbdsetup', 'show', 'xcat']);
    const [, secret] = /shared-secret\s+"([\da-f]{48})"/.exec(shown) ?? [];
    t.ok(secret && /cram-hmac-alg\s+"sha256"/.test(shown), `${node.name} authenticates its peer`);
    secrets.add(secret);
    const search =
      'journalctl >/run/journal.txt; grep -rlsF -f - /etc /root /run/journal.txt /var/lib/pacemaker /var/lib/xcatha /var/log';
    const found = await node.exec(['sh', '-c', search], { input: `${secret}\n`, timeoutMs: 300_000 });
    t.equal(found.stdout, '/etc/drbd.d/xcat.res\n');
    t.equal(await node.run(['stat', '--format=%a', '/etc/drbd.d/xcat.res']), '600\n');
  }
  t.equal(secrets.size, 1);
}

/** Waits until a node sees its peer in this state. */
export async function waitPeer(node: LabNode, property: 'connection' | 'disk', value: string): Promise<void> {
  const isSo = async () => (await drbdStateOn(node))?.peers[0]?.[property] === value;
  await waitUntil(isSo, 300_000, `on ${node.name}, the ${property} of DRBD's peer is ${value}`);
}

/** On DRBD 9, configures a resource of some other service, for which this node is a diskless client. DRBD 8.4 has no such clients. */
export async function addDisklessResource(node: LabNode): Promise<void> {
  if (!(await node.run(['modinfo', '--field', 'version', 'drbd'])).startsWith('9')) return;
  const text = `resource other {
    device minor 9;
    on ${node.name} { node-id 0; disk none; address ${node.address}:7799; }
    on store { node-id 1; disk /dev/sdb; meta-disk internal; address 10.88.0.9:7799; }
  }\n`;
  await node.writeFile('/etc/drbd.d/other.res', text);
}

/** Waits until both disks are up to date, and DRBD's ban of the other node is gone. */
export async function waitReplicated(node: LabNode): Promise<void> {
  const isReplicated = async () => {
    const state = await drbdStateOn(node);
    if (!state?.peers.some((peer) => isInSync(state, peer))) return false;
    return !(await node.run(['cibadmin', '--query', '--scope', 'constraints'])).includes('drbd-fence-by-handler');
  };
  await waitUntil(isReplicated, 240_000, 'both disks are up to date');
}

/** Waits until DRBD's agent has seen that a node's copy is up to date. Before that, a planned move to the node is refused. */
export async function waitPromotable(node: LabNode): Promise<void> {
  const query = ['crm_attribute', '--query', '--quiet', '--lifetime', 'reboot', '--name', 'master-drbd-xcat'];
  const hasFullScore = async () => (await node.exec(query)).stdout.trim() === '10000';
  await waitUntil(hasFullScore, 240_000, `${node.name} has the full promotion score`);
}

/** Boots a node that is off, and waits until it could take over, also in a planned move. */
export async function rejoin(site: Site, node: LabNode): Promise<void> {
  await node.boot();
  await site.lab.cluster.waitQuorate();
  await waitReplicated(node);
  await waitPromotable(node);
}

/** The types of the signatures on a node's disk. */
export async function signatures(node: LabNode): Promise<string[]> {
  const listed = await node.run(['wipefs', '--no-act', '--noheadings', '--output', 'TYPE', guestDisks.data]);
  return listed.split('\n').filter(Boolean).sort();
}
