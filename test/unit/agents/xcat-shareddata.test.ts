import fs from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { Deadline } from '../../../lib/ocf/deadline';
import { attachCustomPath } from '../../../lib/resources/shared-data/start';
import { clearAttachedDataSet } from '../../../lib/xcat/attached-data';
import { type Machine, machine } from './machine';
import { runAsSetup } from './trial';

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: [] };
const files = {
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/install/autoinst/node1': 'shared',
  '/shared/etc/xcat/site.sqlite': 'shared',
  '/shared/root/.xcat/client-cred.pem': 'shared',
  '/shared/tftpboot/xcat/xnba.kpxe': 'shared',
  '/etc/xcat/site.sqlite': 'own',
  '/root/.xcat/client-cred.pem': 'own',
};
const parameters = { directory: '/shared' };
const success = { code: 0, reason: '' };

const generation = '/var/lib/xcatha/generation';
const recorded = ['write /shared/.xcatha/owner.json', `write ${generation}`];
const claim = ['write /shared/.xcatha/owner.alive.mn1', ...recorded];
const attached = [
  'link /install to /shared/install',
  'move /etc/xcat to /etc/xcat.xcatha-local',
  'link /etc/xcat to /shared/etc/xcat',
  'move /root/.xcat to /root/.xcat.xcatha-local',
  'link /root/.xcat to /shared/root/.xcat',
  'link /tftpboot to /shared/tftpboot',
];
const detached = [
  'remove /tftpboot',
  ...['remove /root/.xcat', 'move /root/.xcat.xcatha-local to /root/.xcat'],
  ...['remove /etc/xcat', 'move /etc/xcat.xcatha-local to /etc/xcat'],
  'remove /install',
];

/** All files except the owner record, the owner's status files and the generation. */
function dataOf(node: Machine) {
  const all = Object.entries(node.files());
  return Object.fromEntries(all.filter(([path]) => !path.startsWith('/shared/.xcatha/owner.') && path !== generation));
}

function ownerIn(node: Machine): unknown {
  const { node: name, state } = JSON.parse(node.files()['/shared/.xcatha/owner.json'] ?? '{}');
  return [name, state];
}

test('the data has an owner before the first path is attached, and until the last one is detached', async (t) => {
  const mn1 = machine(t, { files });
  t.strictSame(await mn1.run(agent, 'monitor', parameters), { code: 7, reason: '' });

  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes(), [...claim, ...attached]);
  t.match(mn1.files(), { '/etc/xcat': '-> /shared/etc/xcat', '/etc/xcat.xcatha-local/site.sqlite': 'own' });
  t.strictSame(ownerIn(mn1), ['mn1', 'held']);

  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes(), claim, 'a second start touches no path');
  for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', parameters, depth), success);
  t.strictSame(mn1.changes(), []);

  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(mn1.changes(), [...detached, ...recorded]);
  t.strictSame(dataOf(mn1), files);
  t.strictSame(ownerIn(mn1), ['mn1', 'released']);
});

test("a monitor that is run by hand finds the owner if /etc/hostname differs from the node's name", async (t) => {
  const mn1 = machine(t, { files: { ...files, '/etc/hostname': 'host-a.example\n' } });
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  const byHand = { ...parameters, CRM_meta_on_node: '' };
  for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', byHand, depth), success);
  fs.writeFileSync('/shared/.xcatha/owner.json', JSON.stringify({ node: 'mn2', boot: 'other', state: 'held' }));
  t.match(await mn1.run(agent, 'monitor', byHand, 10), { code: 1, reason: /owner-lost.*held by node mn2/ });
});

test('if one path cannot be attached, start detaches the others', async (t) => {
  const mn1 = machine(t, { files });
  mn1.refuse('link /tftpboot to /shared/tftpboot');
  t.match(await mn1.run(agent, 'start', parameters), { code: 1, reason: /EIO.*\/tftpboot/ });
  t.strictSame(mn1.changes(), [...claim, ...attached, ...detached.slice(1)]);
  t.strictSame(dataOf(mn1), files);
  t.strictSame(await mn1.run(agent, 'stop', parameters), success, 'the recovery stop succeeds');
  t.strictSame([mn1.changes(), ownerIn(mn1)], [recorded, ['mn1', 'released']]);
});

test('start fails and changes nothing if another node owns the data', async (t) => {
  const owner = { node: 'mn2', boot: 'other', byCluster: true, claim: 'c', state: 'held' };
  const mn1 = machine(t, { files: { ...files, '/shared/.xcatha/owner.json': JSON.stringify(owner) } });
  t.match(await mn1.run(agent, 'start', { ...parameters, owner_timeout: '10m' }), {
    code: 1,
    reason: /^\[owned\].*mn2/,
  });
  t.strictSame([mn1.changes(), dataOf(mn1), ownerIn(mn1)], [[], files, ['mn2', 'held']]);
});

test('an unfinished data set can be started only by the set-up that is creating it', async (t) => {
  const unfinishedOn = (t: Test, node: string) => {
    const unfinished = JSON.stringify({ ...manifest, unfinishedOn: node });
    return machine(t, { files: { ...files, '/shared/.xcatha/manifest.json': unfinished } });
  };
  const refusal = (node: string) => ({ code: 1, reason: new RegExp(`^\\[no-manifest\\] .* on ${node}, .*rollback`) });

  await t.test('the unfinished data set belongs to another node', async (t) => {
    const mn1 = unfinishedOn(t, 'mn2');
    t.match(await mn1.run(agent, 'start', parameters), refusal('mn2'));
    t.equal(await runAsSetup(agent, 'start', parameters), 1);
  });
  await t.test('the unfinished data set belongs to this node', async (t) => {
    const mn1 = unfinishedOn(t, 'mn1');
    t.match(await mn1.run(agent, 'start', parameters), refusal('mn1'));
    t.strictSame(mn1.changes(), []);
    t.equal(await runAsSetup(agent, 'start', parameters), 0);
    const probe = { ...parameters, CRM_meta_interval: '0' };
    t.match(await mn1.run(agent, 'monitor', probe), refusal('mn1'), 'Pacemaker does not adopt it either');
    t.strictSame(await mn1.run(agent, 'stop', parameters), success);
    t.strictSame(await mn1.run(agent, 'monitor', probe), { code: 7, reason: '' });
  });
});

test('the stop after a start that was refused for its parameters succeeds, and changes nothing', async (t) => {
  const mn1 = machine(t, { files });
  for (const wrong of [{}, { directory: 'shared' }]) {
    t.match(await mn1.run(agent, 'start', wrong), { code: 6, reason: /^\[bad-parameter\]/ });
    t.strictSame([await mn1.run(agent, 'stop', wrong), mn1.changes()], [success, []]);
  }
});

const standardLinks = '/install /etc/xcat /root/.xcat /tftpboot';

test('a path that was added by hand and never copied stays local, and xCAT runs', async (t) => {
  const mn1 = machine(t, { files: { ...files, '/srv/site/state': 'own', '/shared/var/lib/dhcp/leases': 'shared' } });
  for (const [added, path] of [
    [{ links: `${standardLinks} /srv/site` }, '/srv/site'],
    [{ shares: '/srv/site' }, '/srv/site'],
    [{ shares: '/var/lib' }, '/var/lib'],
  ] as const) {
    const given = { ...parameters, ...added };
    t.strictSame(await mn1.run(agent, 'start', given), success);
    t.strictSame(mn1.changes(), [...claim, ...attached]);
    const reason = new RegExp(`^\\[path-not-shared\\] ${path} .* --share ${path}$`);
    for (const depth of [0, 10] as const) t.match(await mn1.run(agent, 'monitor', given, depth), { code: 190, reason });
    t.strictSame(await mn1.run(agent, 'stop', given), success);
    t.strictSame(mn1.changes(), [...detached, ...recorded]);
  }
});

test('a path that was copied and added by hand is entered in the manifest, and is required from then on', async (t) => {
  const mn1 = machine(t, { files: { ...files, '/shared/srv/site/state': 'shared' } });
  const given = { ...parameters, links: `${standardLinks} /srv/site` };
  t.strictSame(await mn1.run(agent, 'start', given), success);
  t.strictSame(JSON.parse(mn1.files()['/shared/.xcatha/manifest.json'] ?? '').paths, ['/srv/site']);
  t.strictSame(await mn1.run(agent, 'stop', given), success);
  fs.rmSync('/shared/srv/site', { recursive: true });
  t.match(await mn1.run(agent, 'start', given), { code: 1, reason: /^\[data-missing\] .*\/shared\/srv\/site$/ });
});

test('content that has replaced a link is not copied over data that another node has taken', async (t) => {
  const mn1 = machine(t, { files, programs: { mkdir: () => '', cp: () => '', sync: () => '' } });
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  fs.unlinkSync('/etc/xcat');
  fs.mkdirSync('/etc/xcat');
  fs.writeFileSync('/etc/xcat/site.sqlite', 'newer');
  fs.writeFileSync('/shared/.xcatha/owner.json', JSON.stringify({ node: 'mn2', boot: 'other', state: 'held' }));
  mn1.changes();
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.notMatch(mn1.changes().join('\n'), '/shared/');
  t.match(mn1.files(), { '/etc/xcat/site.sqlite': 'own', '/etc/xcat.xcatha-newer/site.sqlite': 'newer' });
});

test('a path that is being added is unmounted again if the resource has stopped meanwhile', async (t) => {
  const table = '/proc/self/mountinfo';
  const bindMount = '3 1 0:9 /srv/site /srv/site rw - nfs nas:/xcat rw\n';
  const mount = () => {
    fs.appendFileSync(table, bindMount);
    clearAttachedDataSet('data');
    return undefined;
  };
  const umount = () => void fs.writeFileSync(table, fs.readFileSync(table, 'utf8').replace(bindMount, ''));
  const mn1 = machine(t, { files: { ...files, '/shared/srv/site/state': 'shared' }, programs: { mount, umount } });
  t.strictSame(await mn1.run(agent, 'start', parameters, 0, 'data'), success);
  const before = [fs.readFileSync(table, 'utf8'), mn1.files()];
  const adding = attachCustomPath('data', { path: '/srv/site', source: '/shared/srv/site' }, Deadline.in(60_000));
  await t.rejects(adding, /no longer started/);
  t.strictSame([fs.readFileSync(table, 'utf8'), mn1.files()], before);
});
