import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as setFileTimeout, test } from 'tap';
import { type RegistrationRequest, register } from '../../lib/cluster/change/register';
import { pinStorage } from '../../lib/cluster/change/storage-pin';
import { unregister } from '../../lib/cluster/change/unregister';
import { objectsOfFormerNodes } from '../../lib/commands/setup/steps/replacement';
import { setSelfCommand } from '../../lib/host/programs/self';
import { Deadline } from '../../lib/ocf/deadline';
import { queryCib } from '../../lib/pacemaker/access';
import { parseCib } from '../../lib/pacemaker/cib';
import { stopsBefore } from '../../lib/pacemaker/planned-stops';
import { templates, usual } from '../unit/cluster/sources';
import {
  all,
  attribute,
  cibFile,
  colocation,
  type Edit,
  location,
  order,
  placeOf,
  property,
  replace,
  resources,
  result,
  runningCluster,
  setting,
  settled,
} from './takeover-cib';

// What Pacemaker's scheduler does with xcat-disk. This runs inside a node's image: see in-image.ts.
setFileTimeout(0);
setSelfCommand([process.execPath, join(__dirname, '../../xcatha.js')]);

const access = { cibFile };
const current = () => readFileSync(cibFile, 'utf8');
const filesystem = { device: '/dev/sdb', type: 'xfs' };
const everything = [...resources, 'fs-xcat', 'xcat-disk'];
// These are made before the first test starts, because making one overwrites `cibFile`.
const replicatedPair = runningCluster();
const pair = runningCluster(undefined, { filesystem });
const withoutStorage = runningCluster(undefined, { filesystem: undefined });
const earlierPair = replace(
  'timeout="150s"',
  'timeout="100s"',
)(runningCluster(undefined, { filesystem, withoutDisk: true }));

async function setUpAgain(cib: string, more: Partial<RegistrationRequest> = {}) {
  writeFileSync(cibFile, cib);
  return (await register({ options: usual, filesystem, templates, ...more }, access, '/tmp/backups')).plan;
}

/** The next transition: its stops, and the actions that wait for an action. */
function transition(cib: string) {
  execFileSync('/usr/sbin/crm_simulate', ['--run', '--xml-pipe', '--save-dotfile=/tmp/graph'], {
    input: cib,
    env: { CIB_shadow_dir: '/tmp' },
  });
  const graph = readFileSync('/tmp/graph', 'utf8');
  const edges = [...graph.matchAll(/"(.*)" -> "(.*)" \[ style = bold/g)];
  const after = (action: string) => {
    const found = new Set([action]);
    for (const one of found) for (const [, first, next] of edges) if (first === one) found.add(next);
    return found;
  };
  return { stops: [...graph.matchAll(/^"((?:xcat|fs)-\S+_stop_0 \w+)" \[/gm)].map(([, action]) => action), after };
}

test('adding xcat-disk to a running pair restarts nothing', async (t) => {
  const { changes } = await setUpAgain(location('own', 'g-xcat', '50')(earlierPair));
  t.match(changes, [/add resource xcat-disk/, /fs-xcat stop timeout=150s/]);
  const { stops, after } = transition(current());
  t.ok(stops.length > 0, 'a restart is planned');
  const waiting = after('xcat-disk_monitor_0 mn1');
  t.strictSame(
    stops.filter((stop) => !waiting.has(stop)),
    [],
    'but each stop waits for the probe',
  );
  // An injected result lacks the digest of the parameters, which would be another reason to restart.
  const [, digest] = /id="xcat-disk_last[^>]*(op-digest="\w+")/.exec(pair);
  const withDigest = replace(/<lrm_rsc_op id="xcat-disk_\w+"/g, `$& ${digest}`);
  const probed = all(result('xcat-disk', 'monitor_0', 0, 'mn1'), withDigest)(current());
  t.strictSame(transition(probed).stops, [], 'whose result ends that plan');
  t.equal(placeOf(settled(probed), everything), 'mn1');
});

test('the plan tells whether it adds xcat-disk, which a node with an older release must be waited for', async (t) => {
  t.strictSame((await setUpAgain(earlierPair)).addedAgents, ['xcat-disk']);
  const { addedAgents, changes } = await setUpAgain(pair);
  t.strictSame([...addedAgents, ...changes], []);
});

test("it is not added beside a site's own resource below fs-xcat", async (t) => {
  await setUpAgain(colocation('own', 'fs-xcat', 'lustre')(earlierPair));
  t.notMatch(current(), 'xcat-disk');
});

function siteFilesystem(parameters: Record<string, string> = {}, id = 'store'): string {
  const values = { device: '/dev/sdb', directory: usual.directory, fstype: 'xfs', ...parameters };
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return `<primitive id="${id}" class="ocf" provider="heartbeat" type="Filesystem">
    <instance_attributes id="${id}-parameters">${pairs.join('')}</instance_attributes></primitive>`;
}

/** Sets up a pair with --after, which has these resources running on mn1. */
async function setUpAfter(xml: string, more: Partial<RegistrationRequest> = {}, edit: Edit = all()) {
  const withStorage = all(replace('</resources>', `${xml}$&`), location('own', 'store', '1', 'mn1'), edit);
  return setUpAgain(settled(withStorage(withoutStorage)), { filesystem: undefined, after: 'store', ...more });
}

test('with --after, it is added below a plain Filesystem resource, whose stop waits for its probe', async (t) => {
  await setUpAfter(siteFilesystem(), { withoutDisk: true });
  const again = (cib: string) => setUpAgain(cib, { filesystem: undefined, after: 'store' });
  t.match((await again(settled(current()))).changes, [/add resource xcat-disk below store/]);
  t.ok(transition(current()).after('xcat-disk_monitor_0 mn1').has('store_stop_0 mn1'));
  const guarded = settled(current());
  t.strictSame((await again(guarded)).changes, []);
  const { after } = transition(location('move', 'g-xcat', 'INFINITY')(guarded));
  t.ok(after('store_stop_0 mn1').has('xcat-disk_stop_0 mn1'));
  t.ok(after('xcat-disk_stop_0 mn1').has('store_start_0 mn2'));
});

test('with --after, it is not added below any other resource', async (t) => {
  for (const [what, xml, edit] of [
    ['a group', `<group id="store">${siteFilesystem({}, 'member')}</group>`],
    ['a clone', `<clone id="store">${siteFilesystem({}, 'member')}</clone>`],
    ['NFS', siteFilesystem({ device: 'filer:/xcat', fstype: 'nfs' })],
    ['a cluster file system', siteFilesystem({ fstype: 'gfs2' })],
    ['DRBD', siteFilesystem({ device: '/dev/drbd0' })],
    ['a disk that another resource uses', siteFilesystem() + siteFilesystem({ directory: '/srv/more' }, 'more')],
    ['one that needs another resource', siteFilesystem(), colocation('needs', 'store', 'lustre')],
  ] as const) {
    await setUpAfter(xml, {}, edit);
    t.notMatch(current(), 'xcat-disk', what);
  }
});

test('it inherits a raised stall_timeout', async (t) => {
  await setUpAgain(earlierPair.replaceAll('value="120s"', 'value="4m"'));
  t.match(
    /<primitive id="xcat-disk".*?<\/primitive>/s.exec(current())[0],
    /value="4m".*name="stop"[^>]*timeout="300s"/s,
  );
});

test("a site's template that is older than it is refused", async (t) => {
  cpSync(templates, '/tmp/own', { recursive: true });
  const withoutBlock = replace(/\{\{#each disks\}\}.*?(?=\{\{#each network)/s, '');
  writeFileSync('/tmp/own/group.xml', withoutBlock(readFileSync('/tmp/own/group.xml', 'utf8')));
  await t.rejects(setUpAgain(earlierPair, { templates: '/tmp/own' }), { id: 'bad-template' });
});

const failedStart = (id: string) => attribute('mn1', `fail-count-${id}#start_0`, 'INFINITY');
const reasonsToMove: Readonly<Record<string, Edit>> = {
  'a move': location('cli-prefer-g-xcat', 'g-xcat', 'INFINITY'),
  'a lost gateway': replace(/(id="ping-mn1"[^>]*)10000/, '$1-1'),
  ...Object.fromEntries(
    ['xcat-disk', 'fs-xcat', 'xcat-vip', 'xcat-network', 'xcat-services', 'xcat-unit-slurmctld'].map((id) => [
      `a failed start of ${id}`,
      failedStart(id),
    ]),
  ),
};

for (const [reason, edit] of Object.entries(reasonsToMove)) {
  test(`after ${reason}, xcat-disk stops between the unmount and the other node's mount`, async (t) => {
    const { after } = transition(edit(pair));
    t.ok(after('fs-xcat_stop_0 mn1').has('xcat-disk_stop_0 mn1'));
    t.ok(after('xcat-disk_stop_0 mn1').has('fs-xcat_start_0 mn2'));
    t.equal(placeOf(settled(edit(pair)), everything), 'mn2');
  });
}

test('without fencing, a failed stop of xcat-disk keeps the other node from mounting the disk', async (t) => {
  const moving = all(property('stonith-enabled', 'false'), reasonsToMove['a move'])(pair);
  t.not(placeOf(settled(moving, '--op-fail=xcat-disk_stop_0@mn1=1'), ['fs-xcat']), 'mn2');
});

test('it is banned from a node that is not set up, and that ban goes with a replaced node', async (t) => {
  await setUpAgain(pair, { nodes: ['mn1', 'mn2'], allowed: ['mn1'] });
  const ids = objectsOfFormerNodes(await queryCib(access), ['mn2']).map(({ attributes }) => attributes.id);
  t.ok(ids.includes('xcat-disk-not-on-mn2'));
  await setUpAgain(current(), { nodes: ['mn1', 'mn2'] });
  t.notMatch(current(), 'xcat-disk-not-on');
});

test('a removal deletes it, and fs-xcat keeps running', async (t) => {
  writeFileSync(cibFile, location('own', 'fs-xcat', '50')(pair));
  await pinStorage('mn1', access);
  settled(setting('g-xcat', 'target-role', 'Stopped')(current()));
  await unregister({}, access);
  t.notMatch(current().split('<status')[0], 'xcat-disk');
  t.notOk(transition(current()).stops.includes('fs-xcat_stop_0 mn1'));
  t.equal(placeOf(settled(current()), ['fs-xcat']), 'mn1');
});

/** The stops of other agents than xcatha's that precede the unmount on mn1. Undefined if the disk stays mounted. */
async function stopsBeforeUnmount(cib: string): Promise<string[] | undefined> {
  const stops = await stopsBefore(await parseCib(cib), ['fs-xcat'], 'mn1', Deadline.in(120_000));
  return stops?.filter(({ provider }) => provider !== 'xcat').map(({ resource }) => resource);
}

const moved = location('move', 'g-xcat', 'INFINITY');
const unit = 'xcat-unit-slurmctld';

for (const [storage, cib] of [
  ['--device', pair],
  ['--device without xcat-disk', earlierPair],
  ['--drbd', replicatedPair],
]) {
  test(`with ${storage}, the scheduler tells a stop whether the disk is unmounted next`, async (t) => {
    for (const [what, edit] of [
      ['a move', moved],
      ['a ban', location('ban', 'g-xcat', '-INFINITY', 'mn1')],
      ['a standby', attribute('mn1', 'standby', 'on')],
      ['a shutdown', attribute('mn1', 'shutdown', '1')],
      ['a stop of fs-xcat', setting('fs-xcat', 'target-role', 'Stopped')],
    ] as const)
      t.strictSame(await stopsBeforeUnmount(edit(cib)), [unit], what);
    for (const [what, edit] of [
      ['a stop of the group', setting('g-xcat', 'target-role', 'Stopped')],
      ['a recovery in place', result('xcat-shareddata', 'monitor_10000', 1, 'mn1')],
    ] as const)
      t.equal(await stopsBeforeUnmount(edit(cib)), undefined, what);
  });
}

test("a site's resource counts as preceding the unmount only if it is ordered after the file system", async (t) => {
  const beside = all(moved, colocation('with-fs', 'lustre', 'fs-xcat'));
  t.strictSame(await stopsBeforeUnmount(beside(pair)), [unit]);
  const ordered = all(beside, order('after-fs', 'fs-xcat', 'lustre'));
  t.strictSame((await stopsBeforeUnmount(ordered(pair)))?.sort(), ['lustre', unit]);
});

test('a stop that is under way still precedes the unmount', async (t) => {
  const ordered = all(moved, colocation('with-fs', 'lustre', 'fs-xcat'), order('after-fs', 'fs-xcat', 'lustre'));
  const asPending = replace(/<lrm_rsc_op [^>]*operation_key="lustre_stop_0"[^>]*>/g, pendingStop('lustre'));
  const cib = all(ordered, result('lustre', 'stop_0', 0, 'mn1'), asPending)(pair);
  const stops = await stopsBefore(await parseCib(cib), ['fs-xcat'], 'mn1', Deadline.in(120_000));
  t.strictSame(
    stops?.filter(({ isPending }) => isPending).map(({ resource }) => resource),
    ['lustre'],
  );
});

/** The entry that the controller records when it calls the agent. */
function pendingStop(resource: string): string {
  const key = '48:22:0:b79fc95d-7f0d-4371-8361-e30411d606e6';
  return `<lrm_rsc_op id="${resource}_last_0" operation_key="${resource}_stop_0" operation="stop" transition-key="${key}"
    transition-magic="-1:193;${key}" call-id="-1" rc-code="193" op-status="-1" interval="0"/>`;
}
