import { teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { generousMs } from '../clients/client';
import { getLease } from '../clients/dhcp-client';
import { problemsOf } from '../support/check-results';
import { editors, waitSaved } from '../support/editors';
import { SanDisk } from '../support/san-disk';
import type { Site } from '../support/site';
import { statusOn } from '../support/status-text';
import { openShell } from '../support/terminal-shell';
import { idle, install, invocations, limitMs, siteWithRelease } from './steps';

// A pair of 0.7.0 with --device and --unit is upgraded without a restart. An administrator's habits then cost it nothing.

const limit = { timeoutMs: limitMs };
const unit = 'jobd';
const mac = '52:54:00:00:00:22';
let site: Site;
let disk: SanDisk;
let mn1: LabNode;
let mn2: LabNode;

teardown(async () => {
  await disk?.detach();
  await site?.lab.down();
});

test('a pair with --device and --unit is set up with 0.7.0', async (t) => {
  site = await siteWithRelease(t, 'upgrade-habits', 'a0e2fe9f', {
    directory: '/srv/xcat',
    words: ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once', '--unit', unit],
  });
  [mn1, mn2] = site.lab.nodes;
  disk = await SanDisk.attach(site.lab);
  for (const node of [mn1, mn2]) {
    await node.run(['mkdir', '-p', site.directory]);
    await node.writeFile(`/etc/systemd/system/${unit}.service`, '[Service]\nExecStart=/bin/sleep infinity\n', 0o644);
    await node.run(['systemctl', 'daemon-reload']);
  }
  await mn1.run(['mount', SanDisk.path, site.directory]);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1', limitMs);
  await idle(mn1);
  t.strictSame(disk.users(), ['mn1']);
});

test('the upgrade restarts nothing', async (t) => {
  const before = [await invocations(site, mn1), await unitInvocation()];
  for (const node of [mn2, mn1]) await install(node, 'new');
  for (const node of [mn1, mn2]) t.comment(await node.run(['xcatha-setup'], limit));
  await idle(mn1);
  t.strictSame([await invocations(site, mn1), await unitInvocation()], before);
  for (const node of [mn1, mn2]) t.strictSame(await problemsOf(node), [], `check on ${node.name}`);
});

test("a move ends a forgotten shell, and keeps the site's names", async (t) => {
  await site.xcat(mn1, 'mkdef', 'gpu02', 'groups=all', `mac=${mac}`, 'arch=x86_64', 'netboot=xnba');
  await site.xcat(mn1, 'mkdef', 'ib_sw1', 'groups=all', 'ip=10.88.0.60');
  await site.xcat(mn1, 'makehosts', 'ib_sw1');
  await writeBlock('10.88.0.22 gpu02');
  await mn1.run(['sed', '-i', `/^${site.lab.vip}\\s/s/$/ repo/`, '/etc/hosts']);
  const shell = await openShell(mn1, 'forgotten', site.directory);
  const isNamed = async () =>
    (await mn2.exec(['xcatha-failover', '--activate', '--dry-run'], limit)).stderr.includes(`bash (${shell})`);
  await t.resolves(waitUntil(isNamed, 60_000, 'the plan on the passive node names the shell'));

  t.comment(await mn2.run(['xcatha-failover', '--activate'], limit));
  t.strictSame(disk.users(), ['mn2']);
  t.notMatch(await mn1.run(['journalctl', '--boot']), "Couldn't unmount");
  t.match(await mn2.run(['getent', '-s', 'files', 'hosts', 'ib_sw1']), '10.88.0.60');
  await site.xcat(mn2, 'makedns', '-n');
  t.equal(await resolve('repo'), site.lab.vip);
});

test("after the move back, a rewritten block of /etc/hosts changes a node's address", async (t) => {
  await mn1.run(['xcatha-failover', '--activate'], limit);
  await writeBlock('10.88.0.42 gpu02');
  await site.xcat(mn1, 'makedns', '-n');
  await site.xcat(mn1, 'makedhcp', 'gpu02');
  t.equal(await resolve('gpu02'), '10.88.0.42');
  t.equal((await getLease(site, mac)).address, '10.88.0.42');
});

test('the refresh after maintenance does not restart the unit', async (t) => {
  const before = await unitInvocation();
  await mn1.run(['systemctl', 'stop', 'xcatd']);
  await waitDegraded('xcat-services');
  await mn1.run(['systemctl', 'start', 'xcatd'], limit);
  await waitUntil(async () => !(await statusOn(mn1)).stdout.includes('degraded'), limitMs, 'the fault is over');
  await mn1.run(['crm', 'configure', 'property', 'maintenance-mode=true']);
  await waitForMonitors(0);
  await mn1.run(['crm', 'configure', 'property', 'maintenance-mode=false']);
  await waitForMonitors(2);
  await idle(mn1);
  t.match(await mn1.run(['journalctl', '--identifier=xcatha-retry']), 'refreshing xcat-services');
  t.equal(await unitInvocation(), before);
});

test('status warns of the disk while only the group is in maintenance', async (t) => {
  const setMaintenance = async (value: string) => {
    for (const id of ['g-xcat', 'xcat-network']) await mn1.run(['crm', 'resource', 'maintenance', id, value]);
  };
  await setMaintenance('on');
  const { stdout } = await statusOn(mn1);
  await setMaintenance('off');
  t.match(stdout, /manages the storage \(.*fs-xcat/);
  t.notMatch(stdout, 'does not move');
});

test('after a cleanup of a degraded resource, a changed parameter restarts it', async (t) => {
  await idle(mn1);
  const before = await unitInvocation();
  await mn1.run(['hostname', 'drifted']);
  await waitDegraded('xcat-vip');
  await mn1.run(['crm', 'resource', 'cleanup'], limit);
  await idle(mn1);
  await mn1.run(['hostname', site.lab.vipHostname]);
  t.equal(await unitInvocation(), before, 'the cleanup restarts nothing');
  await mn1.run(['crm', 'resource', 'param', 'xcat-vip', 'set', 'hold_time', '61s']);
  await idle(mn1);
  t.not(await unitInvocation(), before);
});

test('a backup has an edit of /etc/hosts that was made just before', async (t) => {
  await editors.vim(mn1, '/etc/hosts', '10.88.0.190 archive');
  await mn1.run(['xcatha-setup', 'backup', '/root/backups'], limit);
  t.match(await mn1.run(['sh', '-c', 'tar -xOf /root/backups/*/xcat.tar --wildcards "*/hosts.json"']), 'archive');
});

test('an edit with sed -i survives a power cut', async (t) => {
  await editors['sed -i'](mn1, '/etc/hosts', '10.88.0.191 filer');
  await waitSaved(mn1, site.directory, 'hosts', 'filer');
  await mn1.powerCut();
  await site.waitActive('mn2', limitMs);
  t.match(await mn2.run(['getent', '-s', 'files', 'hosts', 'filer']), '10.88.0.191');
});

function unitInvocation(): Promise<string> {
  return mn1.run(['systemctl', 'show', '--property=InvocationID', unit]);
}

function resolve(name: string): Promise<string> {
  return site.client.resolve(`${name}.${site.lab.domain}`, generousMs);
}

/** Gives /etc/hosts on both hosts a block with this line, as Ansible's blockinfile does. */
async function writeBlock(line: string): Promise<void> {
  const [begin, end] = ['# BEGIN ANSIBLE MANAGED BLOCK', '# END ANSIBLE MANAGED BLOCK'];
  const block = `${begin}\\n${line}\\n${end}`;
  for (const node of [mn1, mn2]) {
    const hasBlock = (await node.readFile('/etc/hosts')).includes(begin);
    await node.run(['sed', '-i', hasBlock ? `/^${begin}/,/^${end}/c ${block}` : `$a ${block}`, '/etc/hosts']);
  }
}

/** The number of recurring monitors of a resource that have this result on record for mn1. */
async function countMonitors(resource: string, code: number): Promise<number> {
  const results = `//node_state[@uname='mn1']//lrm_resource[@id='${resource}']/*[@interval!='0' and @rc-code='${code}']`;
  const { stdout } = await mn1.exec(['cibadmin', '--query', '--xpath', results]);
  return stdout.match(/<lrm_rsc_op /g)?.length ?? 0;
}

function waitDegraded(resource: string): Promise<void> {
  return waitUntil(async () => (await countMonitors(resource, 190)) > 0, limitMs, `${resource} is degraded`);
}

function waitForMonitors(count: number): Promise<void> {
  return waitUntil(async () => (await countMonitors('xcat-services', 0)) === count, limitMs, `${count} monitors run`);
}
