import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { problemsOf } from './support/check-results';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// Adding nodes with --nodes, one at a time.

test('a node can be added to --nodes later', async (t) => {
  const site = await Site.fresh('nodes-added', (line) => t.comment(line));
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await setUp(site, mn1, '--nodes', 'mn1');
  t.equal(await site.lab.cluster.activeNode('xcat-services'), 'mn1', 'the set-up ends when the management node runs');
  t.match(await barriers(mn1), /g-xcat-not-on-mn2/);
  await t.rejects(setUp(site, mn2), /--nodes was mn1 when the others were set up, without mn2: give --nodes mn1,mn2/);
  await setUp(site, mn2, '--nodes', 'mn1,mn2');
  t.notMatch(await barriers(mn2), /g-xcat-not-on/);
  t.match(await setUp(site, mn1), /\d\/\d+ mn1 has joined/, 'the first node adopts the extended list');
  t.match(await setUp(site, mn1), /^nothing to do/);
  await site.move('mn2');
  await site.waitServed();
  await mn2.run(['crm', 'configure', 'location', 'noway', 'g-xcat', '-inf:', 'mn1']);
  // The group counts as starting until its first monitors have finished.
  await mn2.run(['crm_resource', '--wait', '--timeout=60'], { timeoutMs: 70_000 });
  const status = await statusOn(mn2);
  t.match(status.stdout, /the management node cannot fail over: mn1 is banned by the constraint noway/);
  t.equal(status.code, 1);
  await mn2.run(['crm', 'configure', 'delete', 'noway']);
  await t.test('a node with lost state and stale links is reported, and rejoins after a cleanup', (t) =>
    replaceDisk(t, site),
  );
  await site.lab.down();
});

/** Simulates the loss of local state on mn2, which joined last. */
async function replaceDisk(t: Test, site: Site): Promise<void> {
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const nodes = ['--nodes', 'mn1,mn2'];
  await site.move('mn1');
  await mn2.run(['rm', '-r', '/var/lib/xcatha']);
  await mn2.run(['mv', '/install', '/install.xcatha-local']);
  await mn2.run(['ln', '-s', '/shared/xcat/install', '/install']);
  const found = await mn2.exec(['xcatha-setup', 'check']);
  t.match(found.stdout, /problem +data-set .*(\n {34}.*)*\n +found: .*belongs to none, and the group may run on it/);
  t.match(
    found.stdout,
    /problem +data-attached .*(\n {34}.*)*\n +found: .*still attached to the shared directory: \/install/,
  );
  await t.rejects(
    setUp(site, mn2, ...nodes),
    /\/install still lead to \/shared\/xcat, left by a crash: first run:\n +systemctl restart xcatha-tidy/,
  );
  await mn2.run(['systemctl', 'restart', 'xcatha-tidy']);
  await setUp(site, mn2, ...nodes);
  t.same(await problemsOf(mn2), []);
  // Simulates a node that was added later under a new name.
  const rule = /"([\d.]+)","mn2"/.exec(await mn1.run(['/opt/xcat/sbin/tabdump', 'policy']))?.[1] ?? 'no rule';
  await mn1.run(['/opt/xcat/bin/rmdef', '-t', 'policy', '-o', rule]);
  t.match((await mn1.exec(['xcatha-setup', 'check'])).stdout, /policy-trust[^\n]*\n[^\n]*no policy rule trusts mn2/);
  t.match(await setUp(site, mn1, ...nodes), /trusts [^\n]*\[Passed\]/);
  t.match(await mn1.run(['/opt/xcat/sbin/tabdump', 'policy']), /"mn2",.*"trusted"/);
  t.match(await setUp(site, mn1, ...nodes), /^nothing to do/);
}

function setUp(site: Site, node: LabNode, ...more: string[]): Promise<string> {
  return node.run([...site.setupCommand, ...more], { timeoutMs: 300_000 });
}

function barriers(node: LabNode): Promise<string> {
  return node.run(['cibadmin', '-Q', '-o', 'constraints']);
}
