import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { sourceTree } from '../unit/support';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { Site } from './support/site';

// Mount namespaces that hold a disk which the cluster mounts. conformance/disk-release has the kernel's side, and this file Pacemaker's.

const limit = { timeoutMs: 300_000 };
let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

const runs = async (unit: string) => (await mn1.exec(['systemctl', 'is-active', '--quiet', unit])).code === 0;
const holdersRun = async () => [await runs('idle'), await runs('covering')];
const checkOn = async (node: LabNode) => (await node.exec(['xcatha-setup', 'check'], limit)).stdout;
const settled = () => mn1.run(['crm_resource', '--wait', '--timeout=240s'], limit);

test('on a new pair with --device, check reports no process that blocks the unmount and no hidden mount', async (t) => {
  site = await Site.fresh('holders', (line) => t.comment(line), deviceChoices);
  [mn1, mn2] = site.lab.nodes;
  await setUpOnDevice(site);
  await site.waitActive(undefined, 300_000);
  await mn1.run(['systemd-run', '--unit=sandboxed', '--property=PrivateTmp=yes', 'sleep', 'infinity']);
  t.notMatch(await checkOn(mn1), /a move may end|shared data hides/);
});

test("check and a move's plan name the processes that block the unmount, and check names a hidden mount", async (t) => {
  await mn1.run(['systemd-run', '--unit=idle', '--uid=nobody', 'unshare', '-Urm', 'sleep', 'infinity']);
  const covering = 'mount -t tmpfs tmpfs /srv; exec sleep infinity';
  await mn1.run(['systemd-run', '--unit=covering', 'unshare', '--mount', 'sh', '-c', covering]);
  await mn2.run(['mount', '--mkdir', '--bind', '/usr/share/doc', '/install/post/media']);
  const holder = /a move may end sleep \(\d+\)/;
  t.match(await checkOn(mn1), holder);
  t.match(await checkOn(mn2), /hides what it has mounted at \/install\/post\/media/);
  const plans = (node: LabNode, direction: string) => async () =>
    holder.test((await node.exec(['xcatha-failover', direction, '--dry-run'], limit)).stderr);
  await waitUntil(plans(mn1, '--deactivate'), 120_000, 'the plan on mn1 names it');
  await waitUntil(plans(mn2, '--activate'), 120_000, 'the plan on mn2 names it');
});

test('a restart in place ends no process, whether it is asked for or follows a failure', async (t) => {
  await mn1.run(['crm_resource', '--restart', '--resource', 'xcat-shareddata'], limit);
  await settled();
  t.strictSame(await holdersRun(), [true, true]);
  await mn1.run(['umount', '--lazy', '/tftpboot']);
  const isAttached = async () => (await mn1.exec(['mountpoint', '--quiet', '/tftpboot'])).code === 0;
  await waitUntil(isAttached, 240_000, 'xcat-shareddata has restarted');
  await settled();
  t.strictSame(await holdersRun(), [true, true]);
  await mn1.run(['crm_resource', '--cleanup']);
  await settled();
});

test('xcat-disk is deleted as the guide says, and added again by the set-up, without a restart', async (t) => {
  const xcatd = () => mn1.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
  const before = await xcatd();
  const guide = readFileSync(join(sourceTree, 'docs/guide/storage.md'), 'utf8');
  const [, commands] = /```sh\n(cibadmin --delete[^`]*)```/.exec(guide);
  await mn1.run(['sh', '-ec', commands], limit);
  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'configuration']), 'xcat-disk');
  t.match(await checkOn(mn2), 'no resource xcat-disk');
  await site.setUp('mn2');
  await settled();
  t.match(await mn1.run(['crm_resource', '--locate', '--resource', 'xcat-disk']), 'running on: mn1');
  t.notMatch(await checkOn(mn1), 'xcat-disk');
  t.equal(await xcatd(), before);
  t.strictSame(await holdersRun(), [true, true]);
});

test('a move ends only the processes that block the unmount, and fences no node', async (t) => {
  await mn2.run(['xcatha-failover', '--activate'], limit);
  t.strictSame(await holdersRun(), [false, false]);
  t.ok(await runs('sandboxed'));
  t.notMatch(await mn1.run(['sh', '-c', 'cat /proc/[0-9]*/mountinfo 2>/dev/null; true']), '/dev/loop');
  t.equal(site.lab.fencings().length, 0);
  t.match(await checkOn(mn2), /hides what it has mounted at \/install\/post\/media/);
});

test('a move ends a shell whose directory was unmounted lazily', async (t) => {
  await mn2.run([
    'systemd-run',
    '--unit=shell',
    '--service-type=exec',
    '--working-directory=/install',
    'sleep',
    'infinity',
  ]);
  await mn2.run(['umount', '--lazy', '/install']);
  await mn2.run(['crm_resource', '--move', '--resource', 'g-xcat', '--node', 'mn1']);
  await settled();
  await mn1.run(['crm_resource', '--clear', '--resource', 'g-xcat']);
  t.match(await mn1.run(['crm_resource', '--locate', '--resource', 'xcat-services']), 'running on: mn1');
  t.not((await mn2.exec(['systemctl', 'is-active', 'shell'])).code, 0);
  t.equal(site.lab.fencings().length, 0);
});

test('a removal deletes xcat-disk, and leaves the disk mounted', async (t) => {
  await mn1.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'configuration']), 'xcat-disk');
  await settled();
  t.match(await mn1.run(['crm_resource', '--locate', '--resource', 'fs-xcat']), 'running on: mn1');
  t.equal((await mn1.exec(['mountpoint', '--quiet', '/srv/xcat'])).code, 0);
  t.equal(site.lab.fencings().length, 0);
});
