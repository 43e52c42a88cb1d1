import { readFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { DeadStorage, setStallTimeout } from '../conformance/dead-storage';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import * as netboot from './sites/diskless-image';
import { check } from './support/check-results';
import { LoopDisk } from './support/loop-disk';
import { Site } from './support/site';

// Trouble with the shared storage, on one pair: writes before a power cut, mounts below the data, a full disk, and a node that stops
// while its storage hangs.
// PostgreSQL on ext4 is the hardest case for a full disk: root can fill blocks that the server's account may not use.

const limit = { timeoutMs: 300_000 };
const directory = '/srv/xcat';
const reserve = `${directory}/.xcatha/owner.reserve`;
const image = '/install/netboot/img/rootimg';

let site: Site;
let active: LabNode;
let disk: LoopDisk;

test('the set-up shows what is mounted below the data, and does not copy pseudo file systems', async (t) => {
  site = await Site.fresh('shared-storage', (line) => t.comment(line), { directory, engine: 'postgresql' });
  disk = await LoopDisk.mount(site, '1G', ['-N', '8192']);
  const first = site.lab.node('mn1');
  await first.writeFile(`${image}/etc/motd`, 'image\n');
  await leaveMounts(first);
  const plan = await first.run([...site.setupCommand, '--dry-run'], limit);
  t.match(plan, `skip ${image}/proc (proc)`);
  t.match(plan, `skip ${image}/dev (`);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  active = await site.waitActive(undefined, limit.timeoutMs);
  const copied = await active.run(['find', `${directory}${image}`, '-mindepth', '1', '-printf', '%P\n']);
  t.strictSame(copied.trim().split('\n').sort(), ['dev', 'etc', 'etc/motd', 'proc']);
});

test("the results of xCAT's commands are on the disk when they return", async (t) => {
  const flushing = async () => (await check(active)).find(({ id }) => id === 'services-flush');
  t.match(await flushing(), { state: 'ok' });
  // From here on, only the commands themselves can save their results. The mask keeps the deep monitor from saving them.
  await active.run(['systemctl', 'stop', 'xcatha-carry.path', 'xcatha-flush.service']);
  await active.run(['systemctl', 'mask', '--runtime', 'xcatha-carry.service']);
  t.match(await flushing(), { state: 'warning', evidence: /xcatha-flush.service does not run/ });
  await site.defineComputeNode(active, 'cn7', 17);
  await netboot.defineImage(site, active);
  await site.xcat(active, 'makehosts', 'cn7');
  await site.xcat(active, 'nodeset', 'cn7', `osimage=${netboot.image.name}`);
  await disk.afterPowerCut((left) => {
    t.match(readFileSync(`${left}/.xcatha/luggage/hosts.json`, 'utf8'), '10.88.0.17 cn7');
    t.match(readFileSync(`${left}/tftpboot/xcat/xnba/nodes/cn7`, 'utf8'), netboot.image.name);
  });
  await active.run(['systemctl', 'unmask', '--runtime', 'xcatha-carry.service']);
  await active.run(['systemctl', 'start', 'xcatha-carry.path']);
});

test('a planned move unmounts the leftover mounts of an image build, and no others', async (t) => {
  const former = active;
  const ownMounts = () => former.run(['findmnt', '--submounts', '--noheadings', '--output=TARGET', '/dev']);
  const before = await ownMounts();
  await former.run(['systemd-run', '--property=PrivateTmp=yes', 'sleep', 'infinity']);
  await leaveMounts(former);
  await former.run(['systemd-run', `--working-directory=${image}/dev`, 'sleep', 'infinity']);
  const { stdout } = await former.exec(['xcatha-setup', 'check'], limit);
  t.match(stdout, new RegExp(`data-mounts[^]*${image}/dev.*${image}/proc`));
  await withoutFencing(t, moveToOtherNode);
  t.equal(await ownMounts(), before);
  const everywhere = await former.run(['sh', '-c', 'cat /proc/[0-9]*/mountinfo 2>/dev/null; true']);
  t.notMatch(everywhere, / \/install /, 'no mount namespace keeps the shared file system attached');
  t.notMatch(everywhere, `${directory}${image}`);
});

test('repeated takeovers succeed on a full disk', async (t) => {
  await fillBlocks();
  const former = active;
  await former.powerCut();
  await takesOver(site.other(former));
  await site.defineComputeNode(active, 'cn2', 12);
  t.equal(site.lab.fencings().length, 1, 'a fenced node is not fenced a second time');
  await rejoin(former);

  await fillBlocks();
  await withoutFencing(t, moveToOtherNode);
  await active.run(['sh', '-c', `mkdir /install/many; seq -f /install/many/%g 10000 | xargs touch 2>/dev/null; true`]);
  t.match(await active.run(['stat', '--file-system', '--format=%d', directory]), /^0$/m, 'no inode is left');
  await withoutFencing(t, moveToOtherNode);
  t.match(await site.xcat(active, 'nodels'), /^cn2$/m);
});

test('without a reserve, a move that the database would not survive is refused', async (t) => {
  await active.run(['rm', '-rf', '/install/many', reserve]);
  await fillBlocks();
  const refused = await site.other(active).exec(['xcatha-failover', '--activate'], limit);
  t.match(refused, { code: 2, stderr: /no room for a takeover/ });
  t.equal(await site.lab.cluster.activeNode('xcat-services'), active.name);
  await active.run(['rm', '/install/big.iso']);
  const isBack = async () => (await active.exec(['test', '-s', `${reserve}/blocks`])).code === 0;
  await waitUntil(isBack, limit.timeoutMs, 'the monitor has rebuilt the reserve');
});

test('no node is fenced after a clean stop of Pacemaker, or after a power failure of both nodes', async (t) => {
  await withoutFencing(t, async () => {
    const former = active;
    await former.run(['systemctl', 'stop', 'pacemaker'], limit);
    await takesOver(site.other(former));
    await former.run(['systemctl', 'start', 'pacemaker']);
    await site.lab.cluster.waitQuorate();
  });
  await withoutFencing(t, async () => {
    // Too weak to move the group now, but it decides where a new cluster starts it.
    const successor = site.other(active);
    const preference = `<rsc_location id="weak-preference" rsc="g-xcat" node="${successor.name}" score="1"/>`;
    await site.lab.cluster.load(`<configuration><constraints>${preference}</constraints></configuration>`);
    const isSaved = async () => (await active.readFile('/var/lib/pacemaker/cib/cib.xml')).includes('weak-preference');
    await waitUntil(isSaved, limit.timeoutMs, 'the constraint is on disk');
    await Promise.all(site.lab.nodes.map((node) => node.powerCut()));
    await Promise.all(site.lab.nodes.map((node) => node.boot()));
    await takesOver(successor);
  });
});

test('a node that left the cluster while its storage hung is not fenced once it has flushed', async (t) => {
  const former = active;
  const storage = await hangAndStopPacemaker();
  await storage.end();
  const report = `${directory}/.xcatha/owner.flushed.${former.name}`;
  const hasFlushed = async () => (await former.exec(['test', '-e', report])).code === 0;
  await waitUntil(hasFlushed, limit.timeoutMs, 'it has flushed');
  await withoutFencing(t, async () => {
    await site.setStandby(site.other(former), 'off');
    await takesOver(site.other(former));
  });
  await former.run(['systemctl', 'start', 'pacemaker']);
  await site.lab.cluster.waitQuorate();
});

test('a node that left the cluster with hung storage is fenced before the takeover, despite older fencings in the history', async (t) => {
  const former = active;
  const successor = site.other(former);
  await successor.run(['stonith_admin', '--reboot', former.name], limit);
  await takesOver(successor);
  await rejoin(former);
  await moveToOtherNode();

  await hangAndStopPacemaker();
  await site.setStandby(successor, 'off');
  await site.lab.cluster.waitActive('xcat-shareddata', { node: successor.name, ...limit });
  t.notOk(former.hasPower());
  await takesOver(successor);
  if (!former.hasPower()) await rejoin(former);
});

test('remove copies the data back without pseudo file systems', async (t) => {
  // The group is stopped first, or its stop would take the mount away.
  await active.run(['crm_resource', '--resource=g-xcat', '--meta', '--set-parameter=target-role', '-v', 'Stopped']);
  const isStopped = async () => site.holders().length === 0;
  await waitUntil(isStopped, limit.timeoutMs, 'the group has stopped');
  await active.run(['mount', '-t', 'proc', 'proc', `${directory}${image}/proc`]);
  await active.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.equal(await active.run(['ls', '-A', `${image}/proc`]), '');
  t.equal(await active.readFile(`${image}/etc/motd`), 'image\n');
  t.equal((await active.exec(['test', '-e', reserve])).code, 1, 'the reserve is given back');
  await site.lab.down();
});

/** What an interrupted genimage leaves behind. */
async function leaveMounts(node: LabNode): Promise<void> {
  await node.run(['mkdir', '-p', `${image}/dev`, `${image}/proc`]);
  await node.run(['mount', '--rbind', '/dev', `${image}/dev`]);
  await node.run(['mount', '-t', 'proc', 'proc', `${image}/proc`]);
}

async function fillBlocks(): Promise<void> {
  const fill = 'dd if=/dev/zero of=/install/big.iso oflag=append conv=notrunc,fsync';
  await active.run(['sh', '-c', `for size in 1M 4k 4k; do ${fill} bs=$size; done; true`], limit);
}

/** The other node is in standby meanwhile: when it starts, Pacemaker has long erased the attributes of this one. */
async function hangAndStopPacemaker(): Promise<DeadStorage> {
  await site.setStandby(site.other(active), 'on');
  await setStallTimeout(active, '15s');
  const storage = await DeadStorage.at(active, directory);
  await active.run(['systemctl', 'stop', 'pacemaker'], limit);
  return storage;
}

async function moveToOtherNode(): Promise<void> {
  const successor = site.other(active);
  await successor.run(['xcatha-failover', '--activate'], limit);
  await takesOver(successor);
}

async function takesOver(node: LabNode): Promise<void> {
  active = await site.waitActive(node.name, limit.timeoutMs);
  await site.waitServed();
}

async function rejoin(node: LabNode): Promise<void> {
  await node.boot();
  await site.lab.cluster.waitQuorate();
  await node.run(['crm_resource', '--wait'], limit);
}

async function withoutFencing(t: Test, work: () => Promise<void>): Promise<void> {
  const before = site.lab.fencings().length;
  await work();
  t.equal(site.lab.fencings().length, before, 'no node was fenced');
}
