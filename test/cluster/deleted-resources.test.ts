import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { check } from './support/check-results';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// An administrator deletes resources of a pair with a shared disk, and then runs the remedy that is printed.

const limit = { timeoutMs: 600_000 };

let site: Site;
let active: LabNode;
let original: string[];

teardown(() => site?.lab.down());

const shell = (command: string) => active.run(['sh', '-ec', command], limit);

/** The resources, operations, parameters and constraints, in any order, and the order of the group. */
async function configuration(): Promise<string[]> {
  const lines = await shell('cibadmin --query --scope resources; cibadmin --query --scope constraints');
  const sorted = lines.split('\n').map((line) =>
    line
      .trim()
      .split(/ |\/?>/)
      .sort()
      .join(' '),
  );
  return [await shell('crm configure show g-xcat'), ...sorted.sort()];
}

async function repair(t: Test, id: string): Promise<void> {
  const { advice = '' } = (await check(site.other(active))).find((one) => one.id === id) ?? {};
  const [, host, command = ''] = /(?:on (\w+): )?(xcatha-setup)$/.exec(advice) ?? [];
  t.comment(await (host ? site.lab.node(host) : site.other(active)).run([command], limit));
  active = await site.waitActive();
  await site.waitServed();
  t.strictSame(await configuration(), original);
  t.notMatch((await statusOn(active)).stdout, /^(note|failed) /m);
}

test('a pair is set up, with a shared path and a parameter of its own', async (t) => {
  const words = [...deviceChoices.words, '--share', '/srv/own'];
  site = await Site.fresh('deleted-resources', (line) => t.comment(line), { ...deviceChoices, words });
  await site.lab.node('mn1').run(['mkdir', '/srv/own']);
  await setUpOnDevice(site);
  active = await site.waitActive();
  await shell('crm resource param xcat-vip set announce_count 3');
  original = await configuration();
  await t.resolves(site.waitServed());
});

for (const [id, checkId] of [
  ['xcat-network', 'group-network'],
  ['xcat-db', 'group-order'],
] as const) {
  test(`a deleted ${id} shows in the status, and the set-up adds it again`, async (t) => {
    await shell(`pcs resource delete ${id}; crm_resource --wait`);
    t.match(await statusOn(active), { code: 2, stdout: new RegExp(`^note +the management node lacks ${id}, `, 'm') });
    await repair(t, checkId);
  });
}

test('after crm has deleted the group, the set-up puts its resources together again', async (t) => {
  await shell('crm --force configure delete g-xcat; crm_resource --wait');
  t.match(await statusOn(active), { code: 2, stdout: /\(see the note\)\n(.*\n)*note +this node is set up/ });
  const holder = site.lab.node(await site.lab.cluster.waitActive('fs-xcat'));
  t.match(await site.other(holder).exec(['xcatha-setup'], limit), {
    code: 2,
    stderr: `mounted on ${holder.name}: run`,
  });
  await repair(t, 'group-registered');
});

test('after pcs has deleted the group with its members, the set-up registers them again', async (t) => {
  await shell('crm resource param xcat-vip delete announce_count');
  original = await configuration();
  await shell('pcs resource delete g-xcat; crm_resource --wait');
  await repair(t, 'group-registered');
});
