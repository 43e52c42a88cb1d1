import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// fence-xcatha powers nothing off, so its consent must never be all that a fencing level consists of.

let site: Site;
let active: LabNode;
let passive: LabNode;

test('a pair is set up with --fence, and fence_xcatha allows fencing', async (t) => {
  site = await Site.fresh('levels', (line) => t.comment(line), { fencedBy: 'setup' });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  active = await site.waitActive();
  passive = site.other(active);
  t.equal(await askArbiter(passive, active), 0, 'fence_xcatha consents while a device follows it');
});

test('after pcs has replaced a device, check and status report that only fence-xcatha is left in the level', async (t) => {
  const id = `fence-${active.name}`;
  const params = [`pcmk_host_list=${active.name}`, 'pcmk_reboot_action=off'];
  await passive.run(['pcs', 'stonith', 'delete', id], { timeoutMs: 180_000 });
  await passive.run(['pcs', 'stonith', 'create', id, 'fence_lab', ...params], { timeoutMs: 180_000 });
  t.match(await levels(), /devices="fence-xcatha"/);

  t.equal(await askArbiter(passive, active), 1, 'fence_xcatha refuses');
  t.match(
    (await check(passive)).find((result) => result.id === 'fencing-devices'),
    { state: 'problem', evidence: `level 1 of ${active.name}` },
  );
  t.match(await statusOn(passive), { code: 1, stdout: `${active.name} cannot be fenced` });
});

test('with only fence-xcatha in the level, fencing of an isolated node fails and nothing takes over', async (t) => {
  // With this delay, the next attempt is still under way when the level is repaired.
  for (const [name = '', value = ''] of [
    ['tie_delay', '22s'],
    ['pcmk_delay_base', '12s'],
  ]) {
    await passive.run([
      'crm_resource',
      '--resource',
      'fence-xcatha',
      '--set-parameter',
      name,
      '--parameter-value',
      value,
    ]);
  }
  await passive.run(['crm_resource', '--wait'], { timeoutMs: 180_000 });
  await active.cutNetwork();
  const outcome = async () => {
    const status = await passive.run(['crm_mon', '--output-as=xml', '--fence-history=3']);
    return /<fence_event [^>]*status="(failed|success)"/.exec(status)?.[1];
  };
  await waitUntil(async () => (await outcome()) !== undefined, 180_000, 'a fencing attempt has ended');
  t.equal(await outcome(), 'failed');
  t.notOk(site.holders().includes(passive.name));
});

test('the set-up repairs the level: the node is powered off, and the other one takes over', async (t) => {
  await site.setUp(passive.name);
  t.match(await levels(), `devices="fence-xcatha,fence-${active.name}"`);
  await site.waitActive(passive.name, 240_000);
  t.notOk(active.hasPower());
});

test("if a node's own fencing device fails, the device for all nodes powers it off", async (t) => {
  await active.boot();
  await active.restoreNetwork();
  await site.lab.cluster.waitQuorate();
  await passive.run([...site.setupCommand, '--fence', 'all=fence_lab:pcmk_reboot_action=off'], { timeoutMs: 300_000 });
  const broken = ['--set-parameter', 'pcmk_off_action', '--parameter-value', 'no-such-action'];
  await passive.run(['crm_resource', '--resource', `fence-${active.name}`, ...broken]);
  await passive.run(['crm_resource', '--wait'], { timeoutMs: 180_000 });
  t.equal((await passive.exec(['stonith_admin', '--reboot', active.name], { timeoutMs: 240_000 })).code, 0);
  t.notOk(active.hasPower());
});

test('fence_xcatha refuses when it cannot read the CIB', async (t) => {
  await passive.run(['mount', '--bind', '/bin/false', '/usr/sbin/cibadmin']);
  t.equal(await askArbiter(passive, active), 1);
});

test('the lab is taken down', async () => {
  await site.lab.down();
});

function levels(): Promise<string> {
  return passive.run(['cibadmin', '--query', '--scope', 'fencing-topology']);
}

async function askArbiter(on: LabNode, target: LabNode) {
  return (await on.exec(['fence_xcatha', '-o', 'off', '-n', target.name, '--ip', site.lab.vip])).code;
}
