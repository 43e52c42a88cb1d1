import { teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { problemsOf } from '../support/check-results';
import { SanDisk } from '../support/san-disk';
import type { Site } from '../support/site';
import { idle, install, invocations, limitMs, resourceIds, siteWithRelease } from './steps';

// A pair with --device gets the resource below fs-xcat in an upgrade. From then on, two hosts never have the disk.

const limit = { timeoutMs: limitMs };
const moves = 10;
let site: Site;
let disk: SanDisk;
let mn1: LabNode;
let mn2: LabNode;
let wasOnBothHosts = false;

teardown(async () => {
  await disk?.detach();
  await site?.lab.down();
});

const runs = async (node: LabNode, unit: string) => (await node.exec(['systemctl', 'is-active', unit])).code === 0;
const clusterState = (node: LabNode) => node.run(['crm_mon', '--one-shot', '--output-as=xml']);

test('a pair with --device and PostgreSQL is set up with 0.6.0', async (t) => {
  site = await siteWithRelease(t, 'upgrade-device', '6b39f865', {
    engine: 'postgresql',
    clusterNetwork: true,
    directory: '/srv/xcat',
    words: ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'],
  });
  [mn1, mn2] = site.lab.nodes;
  disk = await SanDisk.attach(site.lab);
  setInterval(() => {
    wasOnBothHosts ||= disk.users().length > 1;
  }, 50).unref();
  await mn2.run(['mkdir', site.directory]);
  await mn1.run(['mount', SanDisk.path, site.directory]);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1', limitMs);
  await idle(mn1);
  t.strictSame(disk.users(), ['mn1']);
});

test('the set-up adds the resource once both nodes have the release, and restarts nothing', async (t) => {
  const [before, running] = [await resourceIds(mn1), await invocations(site, mn1)];
  await install(mn1, 'new');
  t.comment(await mn1.run(['xcatha-setup'], limit));
  t.strictSame(await resourceIds(mn1), before, 'nothing is added while mn2 has 0.6.0');

  await install(mn2, 'new');
  for (const node of [mn1, mn2]) t.comment(await node.run(['xcatha-setup'], limit));
  await idle(mn1);
  t.strictSame(await resourceIds(mn1), [...before, 'xcat-disk'].sort());
  t.equal(await invocations(site, mn1), running);
  t.notMatch(await clusterState(mn1), /<failure /);
  for (const node of [mn1, mn2]) t.strictSame(await problemsOf(node), [], `check on ${node.name}`);
});

test('planned moves fence no node', async (t) => {
  for (let move = 1; move <= moves; move++) {
    const target = move % 2 === 1 ? mn2 : mn1;
    await target.run(['xcatha-failover', '--activate'], limit);
    t.strictSame(disk.users(), [target.name], `move ${move}`);
  }
  await idle(mn1);
  t.notMatch(await clusterState(mn1), /<failure /);
  t.strictSame(site.lab.fencings(), []);
});

test('after a pulled cable, an idle namespace is ended before the other host mounts the disk', async (t) => {
  await site.xcat(mn1, 'chtab', 'key=beforethecut', 'site.value=1');
  await mn1.run(['systemd-run', '--unit=idle', '--uid=nobody', 'unshare', '-Urm', 'sleep', 'infinity']);
  t.ok(await runs(mn1, 'idle'));
  await mn1.cutNetwork('lan');
  await site.waitActive('mn2', limitMs);
  t.strictSame(disk.users(), ['mn2']);
  t.notOk(wasOnBothHosts, 'the disk was never on both hosts');
  t.strictSame(site.lab.fencings(), []);
  t.notOk(await runs(mn1, 'idle'));
  t.match(await site.xcat(mn2, 'tabdump', 'site'), 'beforethecut');
});
