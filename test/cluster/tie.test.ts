import { test } from 'tap';
import { killAgent } from '../campaign/agents';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { testDualStack } from './scenarios/ipv6-address';
import { check } from './support/check-results';
import { Site } from './support/site';

// Which node is fenced in a split cluster, with the fencing that xcatha-setup registers. Also covers --prefer and a second address.

let site: Site;
let active: LabNode;

test('the set-up registers the fencing devices of a new pair', async (t) => {
  const fences = ['mn1', 'mn2'].flatMap((node) => ['--fence', `${node}=fence_lab`]);
  site = await Site.fresh('tie', (line) => t.comment(line), { words: [...fences, '--prefer', 'mn2'], tuned: false });
  const [any] = site.lab.nodes as [LabNode];
  for (const path of ['//rsc_location[starts-with(@rsc, "fence-")]', '//primitive[@class="stonith"]']) {
    await any.run(['cibadmin', '--delete-all', '--force', '--xpath', path]);
  }
  await any.run([...site.setupCommand, '--tune-cluster'], { timeoutMs: 300_000 });
  await site.setUp('mn2');
  t.equal((await site.waitActive()).name, 'mn1', 'the preferred node joins without a move');
  active = await site.move('mn2');
  const properties = await active.run(['cibadmin', '--query', '--scope', 'crm_config']);
  t.match(properties, 'stonith-max-attempts', '--tune-cluster counts when only the first node was given it');
  const fencing = (await check(active)).filter(({ id, state }) => id.startsWith('fencing-') && state !== 'ok');
  t.same(fencing, [], 'all fencing checks pass');
});

test('the second node has the ssh key that compute nodes authorize', async (t) => {
  await site.letsRootIn(t, active);
});

test('an additional IPv6 address moves with the group', async (t) => {
  await testDualStack(t, site);
  await together();
  active = await site.waitActive();
});

test('the management node loses power: it is fenced with no delay', async (t) => {
  const dead = active;
  const before = await arbiterLog(site.other(dead));
  await dead.powerCut();
  active = await site.waitActive(site.other(dead).name);
  // The arbiter logs a line before each of its waits.
  const logged = (await arbiterLog(active)).slice(before.length);
  t.match(logged[0], `${dead.name} may be fenced`, 'the arbiter consents without waiting');
  t.notMatch(await active.run(['cibadmin', '-Q']), /pcmk_delay|priority-fencing-delay/, 'and no device has a delay');
  await together();
});

test('if only corosync traffic is lost, the passive node is fenced', async (t) => {
  const passive = site.other(active);
  const [survivorDied, otherDied] = [watchPower(active), watchPower(passive)];
  await loseEachOther(active);
  await waitUntil(otherDied, 120_000, `${passive.name} is fenced`);
  await active.run(['nft', 'delete table inet split']);
  await together();
  t.notOk(survivorDied(), `${active.name} has kept its power`);
  t.equal((await site.waitActive()).name, active.name, 'and the role');
});

test('if corosync traffic is lost while a stop fails, the healthy node survives and takes over', async (t) => {
  const doomed = active;
  const healthy = site.other(doomed);
  const [survivorDied, otherDied] = [watchPower(healthy), watchPower(doomed)];
  // Split the cluster first: after the failed stop, the other node would fence this one at once.
  const killed = killAgent(doomed, ['stop'], () => loseEachOther(doomed));
  await healthy.run(['crm_resource', '--resource', 'g-xcat', '--move', '--node', healthy.name]);
  t.match(await killed, / stop$/);
  await waitUntil(otherDied, 120_000, `${doomed.name} is fenced`);
  active = await site.waitActive(healthy.name);
  t.notOk(survivorDied(), `${healthy.name} has kept its power`);
  await active.run(['crm_resource', '--resource', 'g-xcat', '--clear']);
  await together();
});

test('if the active node loses its only link, the healthy node survives and takes over', async (t) => {
  const alone = active;
  const healthy = site.other(alone);
  const [survivorDied, otherDied] = [watchPower(healthy), watchPower(alone)];
  await alone.cutNetwork();
  await waitUntil(otherDied, 120_000, `${alone.name} is fenced`);
  active = await site.waitActive(healthy.name);
  t.notOk(survivorDied(), `${healthy.name} has kept its power`);
  await alone.restoreNetwork();
  await together();
});

test('a temporary switch outage causes no fencing', async (t) => {
  const fenced = site.lab.nodes.map(watchPower);
  const logged = () => Promise.all(site.lab.nodes.map(async (node) => (await arbiterLog(node)).length));
  const before = await logged();
  for (const node of site.lab.nodes) await node.cutNetwork();
  const areBothAsked = async () => (await logged()).every((lines, index) => lines !== before[index]);
  await waitUntil(areBothAsked, 120_000, 'each node wants to fence the other');
  for (const node of site.lab.nodes) await node.restoreNetwork();
  await together();
  t.same(
    fenced.map((isFenced) => isFenced()),
    [false, false],
  );
});

test('the lab is taken down', async () => {
  await site.lab.down();
});

/** The lines that fence_xcatha has logged on a node since its boot. */
async function arbiterLog(node: LabNode): Promise<string[]> {
  const journal = await node.run(['journalctl', '--boot', '--quiet', '--output=cat', '--identifier=fence_xcatha']);
  return journal.split('\n').filter(Boolean);
}

/** Drops a node's corosync traffic until its next boot. */
async function loseEachOther(node: LabNode): Promise<void> {
  const drop = (chain: string) =>
    `add chain inet split ${chain} { type filter hook ${chain} priority 0; }; add rule inet split ${chain} udp dport 5405 drop;`;
  await node.run(['nft', `add table inet split; ${drop('input')} ${drop('output')}`]);
}

/** Returns a function that reports whether the node has lost power since this call, even if it has rebooted. */
function watchPower(node: LabNode): () => boolean {
  const pid = node.initPid();
  return () => {
    try {
      return node.initPid() !== pid;
    } catch {
      return true;
    }
  };
}

/** Both nodes are up and in one cluster again. */
async function together(): Promise<void> {
  await site.lab.cluster.waitQuorate();
}
