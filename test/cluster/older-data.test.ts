import tap, { test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitUntil } from '../lab/processes';
import { backups, freshSite, limit, type, waitStopped } from './support/backup-steps';
import { SanDisk } from './support/san-disk';
import type { Site } from './support/site';

// A pair with two shared disks. It never returns to older data by itself, and never refuses the current data.

const directory = '/srv/xcat';
const [oldDisk, newDisk] = ['/dev/old', '/dev/new'];
const accept = 'xcatha-failover --accept-older-data';

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

const statusOn = (node: LabNode) => node.exec(['xcatha-setup', 'status'], limit);
const nodesOn = async (node: LabNode) => (await site.xcat(node, 'nodels')).trim().split('\n');
const diskHost = async () => site.lab.node(await site.lab.cluster.waitActive('fs-xcat'));

async function stopGroup(): Promise<LabNode> {
  await type(mn1, 'crm resource stop g-xcat && crm_resource --wait');
  await waitStopped(mn1);
  return diskHost();
}

/** Changes both resources in one step. */
function setDevice(from: string, to: string): Promise<string> {
  const edit = `cibadmin --query --scope resources | sed 's,"${from}","${to}",'`;
  return type(mn1, `${edit} | cibadmin --replace --scope resources --xml-pipe && crm_resource --wait`);
}

async function waitRefusedByBoth(): Promise<void> {
  const isRefused = async () => (await type(mn1, 'crm_mon -1')).match(/\[older-data\]/g)?.length === 2;
  await waitUntil(isRefused, 120_000, 'both hosts have refused the data');
  await type(mn1, 'crm_resource --wait');
}

test('the pair is set up on the old disk', async () => {
  const words = ['--device', oldDisk, '--fstype', 'ext4', '--serve-at-once'];
  site = await freshSite(tap, 'older-data', { directory, words });
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const path of [oldDisk, newDisk]) {
    const disk = await SanDisk.attach(site.lab, path);
    tap.teardown(() => disk.detach());
    for (const node of [mn1, mn2]) {
      const line = `b ${path} 0600 - - - ${disk.mknodCommand(node).split(' ').slice(-2).join(':')}\n`;
      await node.writeFile(`/etc/tmpfiles.d/${path.slice('/dev/'.length)}.conf`, line);
    }
  }
  for (const node of [mn1, mn2]) await node.run(['mkdir', '-p', directory]);
  await mn1.run(['mount', oldDisk, directory]);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1');
  await type(mn1, `xcatha-setup backup ${backups}`);
});

test('a copy that is mounted by hand is not healthy, and the next move refuses the old disk', async (t) => {
  await stopGroup();
  const copy = `mount ${newDisk} /mnt && cp -a ${directory}/. /mnt && umount /mnt`;
  await type(mn1, `${copy} && umount ${directory} && mount ${newDisk} ${directory} && crm resource start g-xcat`);
  await site.waitActive('mn1');
  await site.defineComputeNode(mn1, 'newer', 21);
  for (const node of [mn1, mn2]) {
    const status = await statusOn(node);
    t.comment(status.stdout);
    t.match(status, {
      code: 1,
      stdout: /mounted\s+from\s+\/dev\/new,\s+but\s+the\s+next\s+move\s+mounts\s+\/dev\/old/,
    });
  }
  await type(mn1, 'crm_resource --move --resource g-xcat --node mn2');
  await waitRefusedByBoth();
  await type(mn1, 'crm resource clear g-xcat && crm_resource --wait');
  const status = await statusOn(mn2);
  t.comment(status.stdout);
  t.match(status, { code: 2, stdout: /holds an older copy of the data/ });
  t.strictSame(site.lab.fencings(), []);
});

test('both hosts still refuse it after a power cut of both', async (t) => {
  await type(mn1, 'sync');
  await Promise.all([mn1, mn2].map((node) => node.powerCut()));
  await Promise.all([mn1, mn2].map((node) => node.boot()));
  await site.lab.cluster.waitQuorate();
  await waitRefusedByBoth();
  t.match(await statusOn(mn1), { code: 2, stdout: /holds an older copy of the data/ });
});

test('the new disk serves once it is configured, and a set-up on either host keeps it', async (t) => {
  await setDevice(oldDisk, newDisk);
  await type(mn1, 'crm resource cleanup g-xcat');
  const active = await site.waitActive();
  const resources = () => type(mn1, 'cibadmin --query --scope resources');
  const before = await resources();
  for (const node of [site.other(active), active]) t.comment(await type(node, 'xcatha-setup --yes'));
  t.equal(await resources(), before);
  t.ok((await nodesOn(active)).includes('newer'));
  t.notMatch((await statusOn(active)).stdout, /wrong-device|older/);
  t.match(await active.exec(accept.split(' ')), { code: 0, stdout: /nothing to do/ });
});

test('a takeover after a power cut is not refused', async (t) => {
  const lost = await site.waitActive();
  await type(lost, 'sync');
  await lost.powerCut();
  t.ok((await nodesOn(await site.waitActive(site.other(lost).name))).includes('newer'));
  await lost.boot();
  await waitUntil(
    async () => /Online: \[ mn1 mn2 \]/.test((await lost.exec(['crm_mon', '-1'])).stdout),
    120_000,
    'it is back',
  );
});

test('--device returns to the disk that has the current data, and copies nothing onto it', async (t) => {
  await setDevice(newDisk, oldDisk);
  await waitRefusedByBoth();
  t.comment(await type(await diskHost(), `xcatha-setup --device ${newDisk} --yes`));
  t.ok((await nodesOn(await site.waitActive())).includes('newer'));
});

test('the command that status prints returns to the old disk', async (t) => {
  await setDevice(newDisk, oldDisk);
  await waitRefusedByBoth();
  const host = await diskHost();
  const { stdout } = await statusOn(site.other(host));
  t.comment(stdout);
  t.match(stdout, RegExp(`on\\s+${host.name}:?\\s+${accept}`));
  t.match(await site.other(host).exec(accept.split(' ')), { code: 2, stderr: /not-mounted-here/ });
  t.comment(await type(host, commandsMatching(stdout, /^ +xcatha-failover --accept/)[0] ?? 'false'));
  const active = await site.waitActive();
  t.notOk((await nodesOn(active)).includes('newer'));
  await site.move(site.other(active).name);
});

test('--device keeps the data whole that a mistaken acceptance has given up', async (t) => {
  const host = await site.waitActive();
  const plan = await type(host, `xcatha-setup --device ${newDisk} --dry-run`);
  t.match(plan.replace(/\s+/g, ' '), /set aside the data on \/dev\/new \(last served by mn\d at \d{4}-/);
  t.match(await type(host, `xcatha-setup --device ${newDisk} --yes`), 'before-copy');
  t.notOk((await nodesOn(host)).includes('newer'));
  const kept = `cd ${directory}/before-copy.* && test ! -e .xcatha/owner.reserve && test -e .xcatha/manifest.json`;
  t.match(await type(host, `${kept} && grep -l newer etc/xcat/nodelist.*`), 'nodelist');
});

test('a copy from before the upgrade is refused, and --device returns to the current data', async (t) => {
  const host = await site.waitActive();
  await site.defineComputeNode(host, 'latest', 22);
  const strip = `sed -Ei 's/,"generation":[0-9]+//' /mnt/.xcatha/owner.json`;
  await type(host, `blockdev --setrw ${oldDisk} && mount ${oldDisk} /mnt && ${strip} && umount /mnt`);
  await setDevice(newDisk, oldDisk);
  await waitRefusedByBoth();
  const check = await (await diskHost()).exec(['xcatha-setup', 'check'], limit);
  t.comment(check.stdout);
  t.notMatch(check.stdout, /xcatconfig/, 'check gives no unrelated advice');
  t.comment(await type(await diskHost(), `xcatha-setup --device ${newDisk} --yes`));
  const active = await site.waitActive();
  t.ok((await nodesOn(active)).includes('latest'));
  const { stdout } = await statusOn(active);
  t.comment(stdout);
  t.notMatch(stdout, /cause\s+unknown/);
});

test('the active host overtakes a passive one whose counter is ahead, which then takes over', async (t) => {
  const active = await site.waitActive();
  const passive = site.other(active);
  const ahead = 5_000_000_000_000;
  await type(passive, `sed -i 's,/.*,/${ahead},' /var/lib/xcatha/generation`);
  const isOvertaken = async () =>
    JSON.parse(await type(active, `cat ${directory}/.xcatha/owner.json`)).generation > ahead;
  await waitUntil(isOvertaken, 240_000, 'the data has a higher generation');
  await site.move(passive.name);
  t.ok((await nodesOn(passive)).includes('latest'));
});

test('a restore onto a renamed disk starts, and a set-up keeps that disk', async (t) => {
  await stopGroup();
  await type(mn1, `blockdev --setrw ${oldDisk} && mkfs.ext4 -qF ${oldDisk} && sync`);
  await setDevice(newDisk, oldDisk);
  const host = await diskHost();
  await type(mn1, `cp -a ${backups} /shared/saved`);
  t.comment(await type(host, 'xcatha-setup restore /shared/saved'));
  const active = await site.waitActive();
  for (const node of [active, site.other(active)]) await type(node, 'xcatha-setup --yes');
  t.notMatch(await type(mn1, 'cibadmin --query --scope resources'), newDisk);
  await site.move(site.other(active).name);
});
