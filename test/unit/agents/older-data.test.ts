import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { planAcceptance } from '../../../lib/commands/failover/accept-older-data';
import { Deadline } from '../../../lib/ocf/deadline';
import { takeOwnership } from '../../../lib/resources/shared-data/claim';
import { acceptCopy, isAheadOf, learnGeneration } from '../../../lib/resources/shared-data/generation';
import { recordingLog } from '../support';
import { machine, type Program } from './machine';
import { runAsSetup } from './trial';

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: [] };
const files = {
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/var/lib/pacemaker/cib/cib.xml': `<cib><configuration><resources>
    <primitive id="fs-xcat" type="Filesystem"><instance_attributes id="fs">
      <nvpair name="directory" value="/shared"/><nvpair name="device" value="nas:/xcat/"/>
    </instance_attributes></primitive>
    <group id="g-xcat"><primitive id="xcat-shareddata">
      <instance_attributes id="data"><nvpair name="directory" value="/shared"/></instance_attributes>
    </primitive></group></resources></configuration><status/></cib>`,
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/install/autoinst/node1': '',
  '/shared/etc/xcat/site.sqlite': '',
  '/shared/root/.xcat/client-cred.pem': '',
  '/shared/tftpboot/xcat/xnba.kpxe': '',
};
const ownerFile = '/shared/.xcatha/owner.json';
const localFile = '/var/lib/xcatha/generation';
const success = { code: 0, reason: '' };
const refused = { code: 1, reason: /^\[older-data\] .*: xcatha-failover --accept-older-data$/ };

const snapshot = () => readFileSync(ownerFile, 'utf8');
const rollBack = (text: string) => writeFileSync(ownerFile, text);
const leftBy = (node: string, more: object) => rollBack(JSON.stringify({ node, state: 'released', ...more }));

const stripGeneration = (text: string) => JSON.stringify({ ...JSON.parse(text), generation: undefined });

/** Writes the node records as the set-up of this release leaves them, or that of an earlier one on the `outdated` nodes. */
function setUpPair(...outdated: string[]): void {
  mkdirSync('/shared/.xcatha/nodes', { recursive: true });
  for (const node of ['mn1', 'mn2']) {
    const record = { node, ...(!outdated.includes(node) && { marksAcceptance: true }) };
    writeFileSync(`/shared/.xcatha/nodes/${node}.json`, JSON.stringify(record));
  }
}

/** mn1, in a cluster if the nodes' attributes are given. */
function host(t: Test, attributes?: Record<string, string>) {
  const attrd_updater: Program = (args) => {
    if (!attributes || !args.includes('xcatha-generation')) return undefined;
    const value = args.find((word) => word.startsWith('--update='))?.slice('--update='.length);
    if (value) attributes[args.includes('--node') ? args[args.indexOf('--node') + 1] : 'mn1'] = value;
    return Object.entries(attributes)
      .map(([node, text]) => `name="xcatha-generation" host="${node}" value="${text}"\n`)
      .join('');
  };
  const ls: Program = ([, , , directory]) => ['.', ...(existsSync(directory) ? readdirSync(directory) : [])].join('\n');
  const node = machine(t, { files, programs: { attrd_updater, ls } });
  if (attributes) node.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
  const run = (action, depth: 0 | 10 = 0, more = {}) =>
    node.run(agent, action, { directory: '/shared', ...more }, depth);
  let uptime = 1000;
  const serveMinute = () => {
    uptime += 61;
    writeFileSync('/proc/uptime', `${uptime}.00 0\n`);
    return run('monitor', 10);
  };
  return { ...node, run, serveMinute };
}

test('a snapshot from before the stop is refused, however often, and is not claimed', async (t) => {
  const mn1 = host(t);
  await mn1.run('start');
  const old = snapshot();
  await mn1.run('stop');
  const current = snapshot();
  rollBack(old);
  for (const attempt of [1, 2, 3]) {
    mn1.changes();
    const result = await mn1.run('start');
    t.match(result, refused, `attempt ${attempt}`);
    t.ok(result.reason.length < 128, 'Pacemaker keeps the whole command');
    t.strictSame(mn1.changes(), []);
    t.strictSame(await mn1.run('stop'), success);
  }
  rollBack(current);
  t.strictSame(await mn1.run('start'), success, 'the current copy still starts');
});

test('a snapshot of the running pair is refused after a crash, and fails the monitor', async (t) => {
  const mn1 = host(t);
  await mn1.run('start');
  const old = snapshot();
  t.strictSame([await mn1.serveMinute(), await mn1.serveMinute()], [success, success]);
  rollBack(old);
  t.match(await mn1.run('start'), refused);
  t.match(await mn1.serveMinute(), refused);
  await mn1.run('stop');
  t.match(await mn1.run('start'), refused, 'the stop has not made it current');
});

test("storage that loses the monitor's last write is not refused", async (t) => {
  const mn1 = host(t);
  await mn1.run('start');
  await mn1.serveMinute();
  const written = snapshot();
  await mn1.serveMinute();
  t.not(snapshot(), written);
  rollBack(written);
  t.strictSame(await mn1.run('start'), success);
});

test('nothing is noted that the storage has not taken, and a full local disk stops nothing', async (t) => {
  const attributes = { mn2: 'our-set/0' };
  const mn1 = host(t, attributes);
  mn1.refuse(`write ${ownerFile}`);
  t.match(await mn1.run('start'), { code: 1 });
  t.strictSame([attributes, mn1.files()[localFile]], [{ mn2: 'our-set/0' }, undefined]);
  mn1.refuse(`write ${localFile}`);
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success]);
  t.strictSame(attributes, { mn1: 'our-set/2', mn2: 'our-set/2' }, "the other node's attribute outlasts this node");
});

test("the other host's generation refuses, without fencing the owner that the old copy names", async (t) => {
  const mn1 = host(t, { mn2: 'our-set/8' });
  leftBy('mn2', { generation: 7, state: 'held', byCluster: true });
  t.match(await mn1.run('start'), refused);
  t.strictSame(mn1.changes(), ['attrd_updater --name xcatha-generation --query --all']);
  leftBy('mn2', { generation: 8 });
  t.strictSame(await mn1.run('start'), success);
});

test('a passive host keeps the generation over a reboot of both, and its probe reports it', async (t) => {
  const attributes: Record<string, string> = { mn2: 'our-set/8' };
  const mn1 = host(t, attributes);
  await learnGeneration();
  attributes.mn2 = 'our-set/9';
  await learnGeneration();
  delete attributes.mn1;
  delete attributes.mn2;
  t.match(await mn1.run('monitor', 0, { CRM_meta_interval: '0' }), { code: 7 });
  t.strictSame(attributes, { mn1: 'our-set/9' });
  leftBy('mn2', { generation: 8 });
  t.match(await mn1.run('start'), refused);
});

test('a missing or damaged generation, and that of another data set, refuse nothing', async (t) => {
  const attributes: Record<string, string> = {};
  const mn1 = host(t, attributes);
  const cases = {
    'restored data': () => rmSync(ownerFile, { force: true }),
    'claimed by an earlier release': () => leftBy('mn2', {}),
    'a damaged record': () => leftBy('mn2', { generation: '3' }),
    'a new set-up': () => [leftBy('mn2', { generation: 1 }), writeFileSync(localFile, 'former-set/900\n')],
    'a damaged local file': () => [leftBy('mn2', { generation: 1 }), writeFileSync(localFile, '\0\0')],
  };
  for (const [name, prepare] of Object.entries(cases)) {
    writeFileSync(localFile, 'our-set/50\n');
    Object.assign(attributes, { mn1: '-', mn2: 'former-set/900', mn3: 'our-set/1e9' });
    prepare();
    t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success], name);
  }
});

test('restored data overtakes what a host that was off knows', async (t) => {
  const attributes = { mn2: 'our-set/0' };
  const mn1 = host(t, attributes);
  writeFileSync(localFile, 'our-set/50\n');
  await mn1.run('start');
  t.ok(JSON.parse(snapshot()).generation > 100_000, 'at once');
  attributes.mn2 = 'our-set/9000000';
  t.strictSame(await mn1.serveMinute(), success);
  t.ok(JSON.parse(snapshot()).generation > 9_000_000, 'or when that host is back');
});

test("a set-up's claim and trial leave the generation alone", async (t) => {
  const mn1 = host(t);
  writeFileSync(localFile, 'our-set/50\n');
  leftBy('mn1', { generation: 7 });
  await takeOwnership('/shared', { node: 'mn1', boot: 'b' }, 30_000, Deadline.in(60_000), recordingLog());
  for (const action of ['start', 'stop'] as const)
    t.equal(await runAsSetup(agent, action, { directory: '/shared' }), 0);
  t.strictSame([JSON.parse(snapshot()).generation, mn1.files()[localFile]], [7, 'our-set/50\n']);
});

test('the command accepts an older copy without Pacemaker, and the one that was given up is older then', async (t) => {
  const mn1 = host(t);
  writeFileSync(localFile, 'our-set/50\n');
  leftBy('mn1', { generation: 50 });
  t.strictSame((await planAcceptance()).plan, [], 'the current copy needs nothing');
  leftBy('mn1', { generation: 7 });
  t.match(await mn1.run('start'), refused);
  await (await planAcceptance()).execute(undefined);
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success]);
  leftBy('mn1', { generation: 50 });
  t.match(await mn1.run('start'), refused);
  rmSync('/shared', { recursive: true });
  mkdirSync('/shared');
  await t.rejects(planAcceptance(), { id: 'not-mounted-here' });
});

test('a copy from before the upgrade is refused once both hosts are upgraded, until it is accepted', async (t) => {
  const mn1 = host(t);
  leftBy('mn2', {});
  const old = snapshot();
  setUpPair();
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success], 'the upgrade is not refused');
  const current = snapshot();
  for (const copy of [old, stripGeneration(current)]) {
    rollBack(copy);
    t.match(await mn1.run('start'), refused);
    await mn1.run('stop');
    t.equal(snapshot(), copy);
  }
  await takeOwnership('/shared', { node: 'mn1', boot: 'b' }, 30_000, Deadline.in(60_000), recordingLog());
  t.match(await mn1.run('start'), refused, "a set-up's claim does not accept it");
  await (await planAcceptance()).execute(undefined);
  t.notMatch(snapshot(), 'generation', 'a host with 0.12.0 would accept it too');
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success]);
  t.notMatch(snapshot(), 'accepted');
  rollBack(current);
  t.match(await mn1.run('start'), refused, 'the copy that was given up');
});

test('a pair that is upgraded while it serves needs no stop to refuse such a copy', async (t) => {
  const mn1 = host(t);
  setUpPair('mn1', 'mn2');
  await mn1.run('start');
  const old = stripGeneration(snapshot());
  rollBack(old);
  setUpPair();
  t.strictSame([await mn1.serveMinute(), await mn1.serveMinute()], [success, success]);
  rollBack(old);
  t.match(await mn1.serveMinute(), refused);
  await mn1.run('stop');
  t.match(await mn1.run('start'), refused);
});

test('while one host has an earlier release, its claims and its acceptance are not refused', async (t) => {
  const mn1 = host(t);
  setUpPair('mn2');
  await mn1.run('start');
  const old = snapshot();
  await mn1.serveMinute();
  await mn1.run('stop');
  leftBy('mn2', {});
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success], 'claimed by 0.11.0');
  rollBack(stripGeneration(old));
  setUpPair();
  t.strictSame(await mn1.run('start'), success, 'accepted by 0.12.0, which was upgraded before the next start');
});

for (const [mn2, result] of [
  ['name: mn3', refused],
  ['name: mn2', success],
  ['ring0_addr: 10.0.0.2', success],
] as const) {
  test(`the earlier release of mn2 counts only while that host may be in the cluster (${mn2})`, async (t) => {
    const mn1 = host(t);
    setUpPair('mn2');
    mkdirSync('/etc/corosync', { recursive: true });
    writeFileSync('/etc/corosync/corosync.conf', `nodelist {\nnode {\nname: mn1\n}\nnode {\n${mn2}\n}\n}\n`);
    t.teardown(() => rmSync('/etc/corosync', { recursive: true, force: true }));
    await mn1.run('start');
    await mn1.run('stop');
    rollBack(stripGeneration(snapshot()));
    t.match(await mn1.run('start'), result);
  });
}

test('an upgrade after going back is not refused from 0.12.0, and needs an acceptance from 0.11.0', async (t) => {
  const mn1 = host(t);
  setUpPair('mn1', 'mn2');
  writeFileSync(localFile, `our-set/${1e12 + 4}\n`);
  leftBy('mn1', { generation: 1e12 + 4 });
  t.strictSame([await mn1.run('start'), await mn1.serveMinute(), await mn1.run('stop')], [success, success, success]);
  leftBy('mn1', {});
  t.match(await mn1.run('start'), refused);
  await (await planAcceptance()).execute(undefined);
  t.strictSame(await mn1.run('start'), success);
});

test('a start removes the mark of a copy that was never served', async (t) => {
  const mn1 = host(t);
  leftBy('mn1', { generation: 7, isUnservedCopy: true });
  t.strictSame(await mn1.run('start'), success);
  t.notMatch(snapshot(), 'isUnservedCopy');
});

test('an acceptance ends when another copy is served instead', async (t) => {
  const mn1 = host(t);
  setUpPair();
  await mn1.run('start');
  const old = snapshot();
  await mn1.run('stop');
  const current = snapshot();
  rollBack(old);
  await (await planAcceptance()).execute(undefined);
  const accepted = snapshot();
  rollBack(current);
  t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success]);
  rollBack(accepted);
  t.match(await mn1.run('start'), refused);
});

test('restored data is not refused after the claims of the set-up, whatever the other host knows', async (t) => {
  const attributes = { mn2: 'our-set/0' };
  const mn1 = host(t, attributes);
  setUpPair();
  const claim = () => takeOwnership('/shared', { node: 'mn1', boot: 'b' }, 30_000, Deadline.in(60_000), recordingLog());
  const restores = {
    'onto an empty disk': async () => [rmSync(ownerFile, { force: true }), await claim()],
    'beside an old owner record': async () => [await claim(), await acceptCopy('/shared', Deadline.in(60_000))],
  };
  for (const [name, restore] of Object.entries(restores)) {
    await restore();
    for (const action of ['start', 'stop'] as const) await runAsSetup(agent, action, { directory: '/shared' });
    attributes.mn2 = `our-set/${5e12}`;
    t.strictSame([await mn1.run('start'), await mn1.run('stop')], [success, success], name);
  }
});

test('a passive host that is ahead of the active one reports that, and is ahead until it is overtaken', async (t) => {
  const attributes: Record<string, string> = { mn1: 'our-set/8', mn2: 'our-set/8' };
  host(t, attributes);
  const isAhead = () => isAheadOf('mn2', Deadline.in(60_000));
  writeFileSync(localFile, 'our-set/8\n');
  t.strictSame([await learnGeneration(), await isAhead()], [false, false]);
  writeFileSync(localFile, 'our-set/900\n');
  t.strictSame([await learnGeneration(), attributes.mn1, await isAhead()], [true, 'our-set/900', true]);
  t.strictSame([await learnGeneration(), await isAhead()], [false, true]);
  attributes.mn2 = 'our-set/900';
  t.notOk(await isAhead());
  delete attributes.mn2;
  t.notOk(await isAhead(), 'an active node that reports nothing proves nothing');
});

test('the active host reports at once that it has overtaken the passive one', async (t) => {
  const attributes: Record<string, string> = { mn2: 'our-set/0' };
  const mn1 = host(t, attributes);
  await mn1.run('start');
  attributes.mn2 = 'our-set/900';
  await mn1.serveMinute();
  t.strictSame([JSON.parse(snapshot()).generation, attributes.mn1], [901, 'our-set/900']);
});

test('the owner record keeps the time of the claim, with which a fencing is compared', async (t) => {
  const mn1 = host(t);
  await mn1.run('start');
  utimesSync(ownerFile, 5000, 5000);
  const claimed = snapshot();
  await mn1.serveMinute();
  t.not(snapshot(), claimed);
  t.equal(statSync(ownerFile).mtimeMs, 5000_000, 'in a monitor');
  await acceptCopy('/shared', Deadline.in(60_000));
  t.notMatch(snapshot(), 'generation');
  t.equal(statSync(ownerFile).mtimeMs, 5000_000, 'when the copy is accepted');
});

test('the deep monitor is degraded on storage that the cluster would not mount', async (t) => {
  const mn1 = host(t);
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8');
  await mn1.run('start');
  t.strictSame(await mn1.run('monitor', 10), success);
  await mn1.run('stop');
  writeFileSync('/proc/self/mountinfo', mounts.replace('nas:/xcat', 'new:/xcat'));
  await mn1.run('start');
  t.strictSame(await mn1.run('monitor', 10), {
    code: 190,
    reason: '[wrong-device] /shared is mounted from new:/xcat, but the next move mounts nas:/xcat/',
  });
});
