import { test } from 'tap';
import type { LabNode } from '../lab';
import { check } from './support/check-results';
import { Site } from './support/site';

// An administrator's lines in /etc/hosts, and what DNS makes of them after a move.

let site: Site;
let first: LabNode;
let second: LabNode;

function editHosts(node: LabNode, script: string): Promise<string> {
  return node.run(['sed', '-i', script, '/etc/hosts']);
}

function settle(): Promise<string> {
  return first.run(['crm_resource', '--wait', '--timeout=180s'], { timeoutMs: 200_000 });
}

async function served(name: string): Promise<string> {
  return (await site.lab.outside.run(['dig', '+short', `@${site.lab.vip}`, `${name}.xl.test`])).trim();
}

async function conflicts(node: LabNode): Promise<string> {
  const finding = (await check(node)).find(({ id }) => id === 'names-conflicts');
  return `${finding?.state}: ${finding?.evidence}`;
}

test('a changed and a deleted line follow the management node into DNS', async (t) => {
  site = await Site.fresh('hosts-lines', (line) => t.comment(line));
  for (const node of site.lab.nodes) await editHosts(node, '$a 10.88.0.73 pdu.xl.test pdu # rack 3');
  await site.setUp('mn1');
  await site.setUp('mn2');
  first = await site.waitActive();
  second = site.lab.node(first.name === 'mn1' ? 'mn2' : 'mn1');
  await settle();

  await editHosts(first, '$a 10.88.0.72\tnas nas.xl.test');
  await site.move(second.name).then(settle);
  await editHosts(second, 's/^10.88.0.72/10.88.0.82/; /pdu/d');
  await site.move(first.name).then(settle);
  await site.xcat(first, 'makedns', '-n');
  t.strictSame([await served('nas'), await served('pdu')], ['10.88.0.82', '']);
  for (const node of [first, second]) t.match(await conflicts(node), /^ok/);
});

test("check names a host's own address before and after a move, until it is corrected", async (t) => {
  await editHosts(second, 's/^10.88.0.82/10.88.0.92/');
  t.match(await conflicts(second), /^warning: .*nas is 10\.88\.0\.92 here, but 10\.88\.0\.82 on the management node/);
  await site.move(second.name).then(settle);
  t.match(await conflicts(second), /^warning: .*nas is 10\.88\.0\.92 here, but was 10\.88\.0\.82/);
  await editHosts(second, 's/^10.88.0.92/10.88.0.82/');
  t.match(await conflicts(second), /^ok/);
  await site.lab.down();
});
