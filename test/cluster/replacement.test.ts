import { test } from 'tap';
import { propertySetXml } from '../../lib/cluster/property-set';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { addOwnResources, copyOperator, liveIn } from './sites/hand-edited';
import { firstSurvey, survey } from './sites/survey';
import { problemsOf } from './support/check-results';
import {
  invocations,
  joinCluster,
  lose,
  saveInstallation,
  setupCommand,
  takeOver,
  verify,
} from './support/replacement-steps';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A host is replaced under its old name, where only the active node has the shared disk mounted. Then the disk is lost.

const limit = { timeoutMs: 300_000 };
const disk = '/shared/disk';
const agents = ['/usr/lib/ocf/resource.d/xcat', '/usr/sbin/fence_xcatha'];

function addLoopDevices(node: LabNode): Promise<string> {
  const script = 'mknod /dev/loop-control c 10 237; for n in $(seq 0 31); do mknod /dev/loop$n b 7 $n; done';
  return node.run(['sh', '-ec', script]);
}

test('a pair with --device loses a host, and then its disk', async (t) => {
  const words = ['--device', disk, '--fstype', 'ext4', '--mount-options', 'loop', '--prefer', 'mn1', '--serve-at-once'];
  const site = await Site.fresh('replacement', (line) => t.comment(line), {
    ...{ directory: '/srv/xcat', words, fencedBy: 'setup' },
    keep: Boolean(process.env.LAB_KEEP),
  });
  if (!process.env.LAB_KEEP) t.teardown(() => site.lab.down());
  const [mn1, mn2] = site.lab.nodes as [LabNode, LabNode];
  for (const node of site.lab.nodes) await node.run(['systemctl', '--quiet', 'enable', '--now', 'ssh']);
  const reinstall = await saveInstallation(site, mn2);
  await liveIn(site, mn1);
  await addOwnResources(mn1);
  const served = await firstSurvey(t, site, mn1, mn1.address);
  // Pacemaker itself writes last-lrm-refresh when it is asked to probe again.
  const configuration = async (node: LabNode) =>
    (await node.run(['cibadmin', '--query', '--scope', 'configuration'])).replace(/.*"last-lrm-refresh".*\n/, '');

  await t.test(
    'the first node serves at once, and the set-up of the second needs neither options nor the disk',
    async (t) => {
      for (const node of site.lab.nodes) await addLoopDevices(node);
      const mount = ['mount', '--mkdir', '-o', 'loop', disk, site.directory];
      await mn1.run(['mkfs.ext4', '-q', disk, '1G']);
      await mn1.run(mount);
      await site.setUp('mn1');
      t.equal(await site.lab.cluster.activeNode('xcat-services'), 'mn1');
      const started = await invocations(site, mn1);
      await mn2.run(['mount', '--mkdir', '-t', 'tmpfs', 'none', site.directory]);
      t.match(await mn2.exec(['xcatha-setup'], limit), {
        code: 2,
        stderr: /is mounted here, but the cluster mounts it/,
      });
      await mn2.run(['umount', site.directory]);
      t.match(await mn2.exec(['xcatha-setup'], limit), {
        code: 0,
        stderr: /taken from the cluster's configuration: --shared-directory \/srv\/xcat /,
      });
      t.match(await configuration(mn2), /id="fence-xcatha"/);
      t.notMatch(await configuration(mn2), /xcat\S*-not-on-/);
      t.equal(await invocations(site, mn1), started, 'the management node has kept running');
    },
  );

  await t.test('a host that joins before xcatha is installed is reported', async (t) => {
    await lose(site, mn2);
    await reinstall();
    await mn2.boot();
    await addLoopDevices(mn2);
    await copyOperator(mn1, mn2);
    await mn2.run(['mv', ...agents, '/root']);
    await joinCluster(site, mn1, mn2);
    for (const path of agents) await mn2.run(['mv', path.replace(/.*\//, '/root/'), path]);
    const reason = /mn2 cannot take over, because the last probe there found xcat-vip.* "not installed"/;
    for (const node of site.lab.nodes) t.match(await statusOn(node), { code: 1, stdout: reason });
    t.match((await problemsOf(mn1)).join('\n'), reason);
    t.match((await problemsOf(mn2)).join('\n'), /^data-set: this node belongs to no data set/m);
  });

  await t.test('the set-up of the new host needs neither options nor the disk, and restarts nothing', async (t) => {
    const [started, configured] = [await invocations(site, mn1), await configuration(mn1)];
    const result = await mn2.exec(setupCommand(mn2), limit);
    t.comment(result.stdout);
    t.match(result, { code: 0, stderr: /taken from the cluster's configuration: --shared-directory \/srv\/xcat / });
    t.match(await mn2.run(['xcatha-setup'], limit), /^nothing to do/);
    const key = '/etc/ssh/xcatha/ssh_host_1_key';
    t.equal(await mn2.readFile(key), await mn1.readFile(key), 'it has the ssh host key of the virtual address');
    t.notMatch(await mn2.run(['cibadmin', '--query']), 'xcatha-relay');
    await verify(t, mn1, mn2);
    t.equal(await invocations(site, mn1), started);
    t.equal(await configuration(mn1), configured);
  });

  await t.test('a user whose ACL is read-only cannot send a request', async (t) => {
    const role = '<acl_role id="r"><acl_permission id="r-all" kind="read" xpath="/cib"/></acl_role>';
    const acls = `<acls>${role}<acl_target id="watcher"><role id="r"/></acl_target></acls>`;
    await mn2.run(['useradd', '--groups', 'haclient', 'watcher']);
    await mn2.run(['cibadmin', '--modify', '--allow-create', '--scope', 'configuration', '--xml-text', acls]);
    await mn2.run(['crm_attribute', '--name', 'enable-acl', '--update', 'true']);
    const cibadmin = (...words: string[]) =>
      mn2.exec(['runuser', '-u', 'watcher', '--', '/usr/sbin/cibadmin', ...words]);
    t.match(await cibadmin('--query'), { code: 0, stdout: 'g-xcat' });
    const request = propertySetXml('xcatha-relay-mn2', { message: 'request' });
    const refused = await cibadmin('--modify', '--allow-create', '--scope', 'crm_config', '--xml-text', request);
    t.match(refused.stderr, /Permission denied/);
    t.notMatch(await configuration(mn2), 'xcatha-relay');
  });

  await t.test('the new host takes over after a power cut', async (t) => {
    await takeOver(t, site, mn1, mn2);
    t.strictSame(await survey(site, mn2, site.lab.vip), served, "the site's services and data are unchanged");
  });

  await t.test('without the storage, the set-up is removed only on request', async (t) => {
    const remove = (...words: string[]) => mn2.exec(['xcatha-setup', 'remove', ...words, '--yes'], limit);
    t.match(await remove('--without-storage'), { code: 2, stderr: /runs on mn2, so its storage is not lost/ });
    await mn2.run(['mv', disk, `${disk}.lost`]);
    await mn2.run(['crm_resource', '--resource', 'fs-xcat', '--fail', '--node', 'mn2']);
    const isUnmounted = async () => (await mn2.exec(['mountpoint', '--quiet', site.directory])).code !== 0;
    await waitUntil(isUnmounted, 240_000, 'the disk is gone');
    t.match(await remove(), { code: 2, stderr: /remove --without-storage/ });
    const removed = await remove('--without-storage');
    t.comment(removed.stdout);
    t.match(removed, { code: 0, stderr: /lost, unless you have a backup[\s\S]*xCAT on mn2 is left with its own data/ });
    t.notMatch(await configuration(mn2), /g-xcat|fence-xcatha/);
    t.same(site.holders(), []);
    t.match(await site.xcat(mn2, 'tabdump', 'site'), `"master","${mn2.address}"`);
    t.match(await remove(), { code: 0, stdout: /^nothing to do/ });
  });
});
