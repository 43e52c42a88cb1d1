import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as setFileTimeout, test } from 'tap';
import { addOrderCopies, removeOrderCopies } from '../../lib/cluster/change/order-copies';
import { type RegistrationRequest, register } from '../../lib/cluster/change/register';
import type { ClusterOptions } from '../../lib/cluster/configuration/model';
import { drbdClone } from '../../lib/features/drbd/resources';
import { extraVipResources } from '../../lib/features/extra-vips/resources';
import { unitResources } from '../../lib/features/units/resources';
import { setSelfCommand } from '../../lib/host/programs/self';
import { queryCib } from '../../lib/pacemaker/access';
import { templates, usual } from '../unit/cluster/sources';
import { actionsBeforeProbes, eraseHistory, everyResource } from './probes';
import {
  all,
  attribute,
  cibFile,
  constraint,
  type Edit,
  location,
  order,
  placeOf,
  property,
  replace,
  runningCluster,
  setting,
  settled,
} from './takeover-cib';

// Commands from which an administrator expects no interruption, beside the real scheduler. This runs in a node's image: see in-image.ts.
setFileTimeout(0);
setSelfCommand([process.execPath, join(__dirname, '../../xcatha.js')]);

const access = { cibFile };
const current = () => readFileSync(cibFile, 'utf8');
const core = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services', 'xcat-network'];
const filesystem = { device: '/dev/sdb', type: 'xfs' };
const units = unitResources([
  { name: 'munge', critical: false },
  { name: 'slurmctld', critical: true },
]);

function pairWith(options: ClusterOptions): string {
  return runningCluster(undefined, { further: [], filesystem: undefined, ...options });
}

const plain = pairWith({});
const withUnits = pairWith({ further: units });
const withDrbd = pairWith({ further: [drbdClone(false)], filesystem });

async function setUpAgain(cib: string, request: Partial<RegistrationRequest>): Promise<readonly string[]> {
  writeFileSync(cibFile, cib);
  return (await register({ options: usual, templates, ...request }, access, '/tmp/backups')).plan.changes;
}

const dummy = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
const addResource = (xml: string) => replace('</resources>', `${xml}$&`);

/** A pair that was set up with --after, on a resource of the site with the id `store`. */
async function pairAfter(storage: Edit): Promise<string> {
  await setUpAgain(settled(all(storage, location('home', 'store', '1', 'mn1'))(plain)), { after: 'store' });
  return settled(current());
}

const storeGroup = addResource(`<group id="store">${dummy('volume')}${dummy('mount')}</group>`);
const storeClone = addResource(`<clone id="store">${dummy('mount')}</clone>`);
const promotableStore = all(
  storeClone,
  setting('store', 'promotable', 'true'),
  attribute('mn1', 'master-mount', '10'),
  attribute('mn2', 'master-mount', '5'),
);

/** Each kind of pair, and the resources on which the commands are tried. */
const pairs: Readonly<Record<string, readonly [cib: () => string | Promise<string>, ids: readonly string[]]>> = {
  'a plain pair': [() => plain, ['g-xcat', ...core, 'xcat-ping-clone']],
  '--device': [() => pairWith({ filesystem }), ['g-xcat', ...core, 'fs-xcat', 'xcat-disk']],
  '--drbd': [() => withDrbd, ['g-xcat', ...core, 'fs-xcat', 'drbd-xcat', 'drbd-xcat-clone']],
  '--unit': [() => withUnits, ['g-xcat', ...core, 'xcat-unit-munge', 'xcat-unit-slurmctld']],
  'a further address': [
    () => pairWith({ further: extraVipResources([{ ip: '10.1.0.100' }], 'postgresql') }),
    ['g-xcat', ...core, 'xcat-vip-10.1.0.100'],
  ],
  '--after a group': [() => pairAfter(storeGroup), ['store', 'volume', 'mount']],
  '--after a clone': [() => pairAfter(storeClone), ['store']],
  '--after a promotable clone': [() => pairAfter(promotableStore), ['store']],
};

/** A command for one resource. It returns each CIB that the scheduler may get to see. */
type Command = (cib: string, id: string) => string[];

/**
 * On a file, crm_resource only says which histories it would erase. It erases one at a time, and each erasure starts a transition. A
 * cleanup skips a history without a failure, so this is the cleanup of resources that have all been degraded.
 */
function erasing(...options: string[]): Command {
  return (cib, id) => {
    writeFileSync(cibFile, cib);
    const args = [...options, '--resource', id];
    const { stderr } = spawnSync('/usr/sbin/crm_resource', args, { env: { CIB_file: cibFile }, encoding: 'utf8' });
    const histories = [...stderr.matchAll(/skipping clean-up of ([^\s:]+)\S* on (\S+)/g)];
    if (histories.length === 0) throw new Error(`crm_resource would erase nothing of ${id}: ${stderr}`);
    const erasures = histories.map(([, resource, node]) => eraseHistory(resource, node));
    return erasures.map((_, index) => all(...erasures.slice(0, index + 1))(cib));
  };
}

/** The CIB at the beginning of a maintenance, and at its end. By then, the monitors have been cancelled. */
function maintenance(begin: Edit, cib: string): string[] {
  const end = replace(/(name="maintenance(-mode)?") value="true"/, '$1 value="false"');
  return [begin(cib), end(settled(begin(cib)))];
}

const commands: Readonly<Record<string, Command>> = {
  cleanup: erasing('--cleanup', '--node', 'mn1'),
  refresh: erasing('--refresh'),
  'refresh --force': erasing('--refresh', '--force', '--node', 'mn1'),
  maintenance: (cib, id) => maintenance(setting(id, 'maintenance', 'true'), cib),
  unmanage: (cib, id) => [setting(id, 'is-managed', 'false')(cib)],
};

const maintenanceMode = property('maintenance-mode', 'true');

/** The commands that name no resource. */
const clusterCommands: Readonly<Record<string, (cib: string) => string[]>> = {
  'maintenance mode': (cib) => maintenance(maintenanceMode, cib),
  'maintenance of the active node': (cib) => maintenance(attribute('mn1', 'maintenance', 'true'), cib),
  'a refresh of the active node': (cib) => [eraseHistory(everyResource, 'mn1')(cib)],
  'a refresh in maintenance mode': (cib) => [eraseHistory(everyResource, 'mn1')(maintenanceMode(cib))],
};

for (const [kind, [build, ids]] of Object.entries(pairs)) {
  test(`with ${kind}, no harmless command interrupts anything before the probes have answered`, async (t) => {
    const pair = await build();
    const interruptions = (cibs: string[]) => [...new Set(cibs.flatMap(actionsBeforeProbes))];
    t.equal(placeOf(pair, core), 'mn1');
    for (const [name, command] of Object.entries(commands)) {
      for (const id of ids) t.strictSame(interruptions(command(pair, id)), [], `${name} of ${id}`);
    }
    for (const [name, command] of Object.entries(clusterCommands)) t.strictSame(interruptions(command(pair)), [], name);
  });
}

/** The pairs of releases up to 0.7.0, the options of their set-up, and the resource whose refresh restarts others. */
const earlierPairs: Readonly<Record<string, readonly [string, Partial<RegistrationRequest>, string]>> = {
  '--unit': [
    withUnits.replace(/(-after-xcat"[^>]* first=)"xcat-services"/g, '$1"g-xcat"'),
    { further: () => units },
    'xcat-services',
  ],
  '--drbd': [
    withDrbd.replace(/<rsc_order id="fs-xcat-after-drbd-start"[^>]*>/, ''),
    { further: () => [drbdClone(false)], filesystem },
    'drbd-xcat',
  ],
};

for (const [kind, [pair, request, id]] of Object.entries(earlierPairs)) {
  test(`the set-up corrects the orders of an earlier release's pair with ${kind}, and restarts nothing`, async (t) => {
    t.match(actionsBeforeProbes(eraseHistory(id, 'mn1')(pair)).join(), /_stop_0/, 'a refresh would stop something');
    t.match((await setUpAgain(pair, request)).join('\n'), /order: /);
    const corrected = current();
    t.strictSame(actionsBeforeProbes(corrected), []);
    t.strictSame(actionsBeforeProbes(eraseHistory(id, 'mn1')(corrected)), []);
    t.strictSame(await setUpAgain(corrected, request), [], 'a rerun changes nothing');
  });
}

test('a set-up with other storage removes the second order on the former one', async (t) => {
  const pair = await pairAfter(storeGroup);
  t.match(pair, 'g-xcat-after-storage-start');
  t.strictSame(await setUpAgain(pair, {}), [], 'one that names no storage keeps it');
  await setUpAgain(pair, { after: 'lustre' });
  t.notMatch(current(), 'g-xcat-after-storage-start');
});

test('units still stop when xcatd is restarted or the group is stopped', async (t) => {
  const stopOfUnit = 'xcat-unit-slurmctld_stop_0 mn1';
  const changed = setting('xcat-services', 'critical', 'named', 'instance_attributes');
  t.ok(actionsBeforeProbes(changed(withUnits)).includes(stopOfUnit));
  t.ok(actionsBeforeProbes(setting('g-xcat', 'target-role', 'Stopped')(withUnits)).includes(stopOfUnit));
});

test("the passive node's DRBD stops, fails and starts without restarting the management node", async (t) => {
  const onActiveNode = (cib: string) => actionsBeforeProbes(cib).filter((action) => action.endsWith(' mn1'));
  const standby = attribute('mn2', 'standby', 'on')(withDrbd);
  t.strictSame(onActiveNode(standby), []);
  t.strictSame(onActiveNode(replace('name="standby" value="on"', 'name="standby" value="off"')(settled(standby))), []);
  const lost = replace(/(uname="mn2" )in_ccm="true" crmd="online"/, '$1in_ccm="false" crmd="offline"');
  t.strictSame(onActiveNode(lost(withDrbd)), []);
});

const inSets = (...ids: string[]) =>
  constraint(
    `<rsc_order id="own"><resource_set id="own-set">${ids.map((id) => `<resource_ref id="${id}"/>`).join('')}</resource_set></rsc_order>`,
  );

/** The ways in which a site may start its resource `lustre` after the group. */
const siteOrders: Readonly<Record<string, Edit>> = {
  'a plain order': order('own', 'g-xcat', 'lustre'),
  'a resource set': inSets('g-xcat', 'lustre'),
  'a tag': all(
    replace('</configuration>', '<tags><tag id="xcat"><obj_ref id="g-xcat"/></tag></tags>$&'),
    order('own', 'xcat', 'lustre'),
  ),
};

for (const [kind, edit] of Object.entries(siteOrders)) {
  test(`the retry timer's refresh does not stop a resource that follows the group by ${kind}`, async (t) => {
    const pair = edit(plain);
    const interruptions = (cib: string) =>
      ['xcat-vip', 'xcat-services'].flatMap((id) => actionsBeforeProbes(eraseHistory(id, 'mn1')(cib)));
    t.ok(interruptions(pair).includes('lustre_stop_0 mn1'), 'a refresh alone would');

    writeFileSync(cibFile, pair);
    for (const _run of ['killed', 'repeated']) await addOrderCopies(await queryCib(access), access);
    const withCopies = current();
    t.strictSame(actionsBeforeProbes(withCopies), [], 'the copy restarts nothing');
    t.strictSame(interruptions(withCopies), []);

    await removeOrderCopies(await queryCib(access), access);
    const constraintIds = (cib: string) => cib.match(/(?<=<rsc_order id=")[^"]+/g);
    t.strictSame(constraintIds(current()), constraintIds(pair), 'only the copy is removed');
  });
}

test('the retry timer changes no configuration unless a resource must follow the group', async (t) => {
  const optional = constraint('<rsc_order id="own" first="g-xcat" then="lustre" kind="Optional"/>');
  for (const pair of [withUnits, withDrbd, order('own', 'lustre', 'g-xcat')(plain), optional(plain)]) {
    writeFileSync(cibFile, pair);
    await addOrderCopies(await queryCib(access), access);
    t.equal(current(), pair);
  }
});
