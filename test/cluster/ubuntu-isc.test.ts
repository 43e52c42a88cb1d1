import tap, { type Test, test } from 'tap';
import { type LabNode, standInForNfs } from '../lab';
import { waitUntil } from '../lab/processes';
import { getLease } from './clients/dhcp-client';
import { freshSite, limit } from './support/backup-steps';
import { problemsOf } from './support/check-results';
import { mainPid } from './support/main-pid';
import type { Site } from './support/site';

// An Ubuntu site before xCAT 2.18. Its unit for ISC dhcpd has the name of Debian's, and another form. Kea is installed, and stays unused.

const unit = 'isc-dhcp-server';
let site: Site;
let mn1: LabNode;
let mn2: LabNode;

async function servesDhcp(t: Test, node: LabNode, address: string): Promise<void> {
  const states = await node.exec(['systemctl', 'is-active', unit, 'kea-dhcp4-server']);
  t.equal(states.stdout, 'active\ninactive\n', `the start of ISC dhcpd has completed on ${node.name}`);
  t.has(await getLease(site, '52:54:00:00:00:11'), { address: '10.88.0.11', identifier: address });
}

test('a site with xCAT 2.17 serves DHCP', async (t) => {
  site = await freshSite(tap, 'ubuntu-isc', { profile: 'ubuntu24-isc' });
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of site.lab.nodes) {
    // A real xCAT does not act on the version that it states.
    if (process.env.LAB_XCAT) await site.xcat(node, 'chdef', '-t', 'site', 'dhcpbackend=isc');
    else await node.run(['sed', '-i', "s/'2\\.[0-9.]*'/'2.17.0'/", '/opt/xcat/lib/perl/xCAT/Version.pm']);
  }
  await site.xcat(mn1, 'sh', '-ec', 'chdef -t site dhcpinterfaces=eth0; makehosts; makedhcp -n; makedhcp -a');
  await servesDhcp(t, mn1, mn1.address);
});

test('the set-up completes', async (t) => {
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await servesDhcp(t, await site.waitActive('mn1'), site.lab.vip);
  for (const node of site.lab.nodes) t.same(await problemsOf(node), [], node.name);
});

test('systemd restarts a killed server', async (t) => {
  const killed = await mainPid(mn1, unit);
  await mn1.run(['kill', '-9', killed]);
  const isBack = async () =>
    (await mainPid(mn1, unit)) !== killed && (await mn1.exec(['systemctl', 'is-active', unit])).code === 0;
  await waitUntil(isBack, 120_000, 'dhcpd runs again');
  await servesDhcp(t, mn1, site.lab.vip);
});

test('DHCP follows a move, and does not start on the passive node', async (t) => {
  await servesDhcp(t, await site.move('mn2'), site.lab.vip);
  await mn1.run(['systemctl', 'start', unit]);
  t.equal(await mainPid(mn1, unit), '0');
});

test('NFS exports that an upgrade of xCAT adds on the passive node are removed', async (t) => {
  const nfs = await standInForNfs(mn1);
  await mn1.writeFile('/etc/exports', '#xcatha /install *(rw)\n');
  await site.asPackageScript(mn1, 'xcatconfig -u');
  const isDisabled = async () => (await mn1.exec(['systemctl', 'is-enabled', 'nfs-server'])).code !== 0;
  await waitUntil(isDisabled, 300_000, 'the NFS server is disabled');
  t.match((await nfs.calls()).map(({ command }) => command).join(), /nfs-server start.*nfs-server stop/);
  t.strictSame(await nfs.exported(), []);
  t.notMatch(await mn1.readFile('/etc/exports'), /^\//m);
});

test("after the removal, the server runs under Ubuntu's unit alone", async (t) => {
  for (const node of [mn2, mn1]) await node.run(['xcatha-setup', 'remove', '--yes'], limit);
  await servesDhcp(t, mn2, mn2.address);
  t.equal(await mn2.run(['systemctl', 'show', '--property=DropInPaths', unit]), 'DropInPaths=\n');
});
