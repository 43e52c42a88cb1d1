import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { testConfinement } from '../lab/confinement';
import { waitUntil } from '../lab/processes';
import { Observer } from './clients/observer';
import { Writer } from './clients/table-writer';
import { problemsOf } from './support/check-results';
import { addKeptName, Roles } from './support/node-roles';
import { Site } from './support/site';

// The one pair of `make test`. Keep it short: further cases belong in the other files.

const timeoutMs = 300_000;

let site: Site;
let roles: Roles;
let observer: Observer;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

test('after the set-up of both nodes, the first one is active and check finds no problem', async (t) => {
  site = await Site.fresh('smoke', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await addKeptName(site);
  roles = new Roles(site);
  await roles.rememberNames();
  await roles.setUpFirst();
  await site.setUp('mn2');
  observer = Observer.watch(site);
  await assertActive(t, mn1);
  await roles.isPassive(t, mn2);
  for (const node of [mn1, mn2]) t.same(await problemsOf(node), [], `check on ${node.name}`);
});

test('xcatha-failover moves the management node to the passive node', async (t) => {
  await mn2.run(['xcatha-failover', '--activate'], { timeoutMs });
  await assertActive(t, mn2);
  await roles.isPassive(t, mn1);
});

test('after a power cut while a client writes, the other node has every acknowledged write', async (t) => {
  const writer = await Writer.start(site);
  t.teardown(() => writer.end());
  await waitUntil(() => writer.acknowledged.length >= 5, timeoutMs, 'the client has written');
  await mn2.powerCut();
  await assertActive(t, mn1);
  t.same(await writer.lost(mn1), []);
});

test('the failed node rejoins as the passive node, and xcatd is not restarted', async (t) => {
  const invocation = () => mn1.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
  const before = await invocation();
  await mn2.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs });
  await mn1.run(['crm_resource', '--wait'], { timeoutMs });
  await roles.isPassive(t, mn2);
  await assertActive(t, mn1);
  t.equal(await invocation(), before);
});

testConfinement(() => site.lab);

test('the address and the data were never on both nodes', async (t) => {
  await observer.end();
  t.same([...new Set(observer.observations.flatMap(({ holders }) => holders))], ['mn1', 'mn2']);
  t.same(observer.conflicts(), []);
});

async function assertActive(t: Test, node: LabNode): Promise<void> {
  await site.waitActive(node.name);
  await site.waitServed();
  await roles.isManagementNode(t, node);
}
