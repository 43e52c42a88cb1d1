import { teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { problemsOf } from '../support/check-results';
import { guideBlocks } from '../support/guide-commands';
import { retest, start } from '../support/readiness-steps';
import { SanDisk } from '../support/san-disk';
import type { Site } from '../support/site';
import { idle, install, invocations, limitMs, siteWithRelease } from './steps';

// A pair with --device gets the guard of its disk in an upgrade. From then on, only the host with xcat-disk can write to it.

const limit = { timeoutMs: limitMs };
const directory = '/srv/xcat';
const mount = ['mount', SanDisk.path, directory];
let site: Site;
let disk: SanDisk;
let mn1: LabNode;
let mn2: LabNode;

teardown(async () => {
  await site?.lab.down();
  await disk?.detach();
});

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], limit);
const isReadOnly = async (node: LabNode) => (await node.run(['blockdev', '--getro', SanDisk.path])) === '1\n';
const downgrade = (node: LabNode) => node.run(['dpkg', '--install', '/shared/old.deb'], limit);
const countFiles = (node: LabNode) => sh(node, 'ls /install/files | wc -l');

test('the first host refuses a disk without --device, but not the directory that its container was given', async (t) => {
  const words = ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'];
  site = await siteWithRelease(t, 'disk-guard', '1ffc02ca', { directory, words });
  [mn1, mn2] = site.lab.nodes;
  disk = await SanDisk.attach(site.lab);
  for (const node of [mn1, mn2]) await disk.keepAtBoot(node);
  await mn2.run(['mkdir', directory]);
  await mn1.run(mount);
  const forgetful = [...site.setupCommand.slice(0, -words.length), '--dry-run'];
  await install(mn1, 'new');
  t.match(await mn1.exec(forgetful, limit), { code: 2, stderr: /only one host may mount.*--device/s });
  await mn1.run(['mkdir', '/shared/xcat']);
  const ofLab = forgetful.map((word) => (word === directory ? '/shared/xcat' : word));
  t.match(await mn1.exec(ofLab, limit), { code: 0 });
  await downgrade(mn1);
});

test('the upgrade guards the disk on the passive node, and restarts nothing', async (t) => {
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1', limitMs);
  await idle(mn1);
  t.notOk(await isReadOnly(mn2));
  const running = await invocations(site, mn1);
  for (const node of [mn2, mn1]) {
    await install(node, 'new');
    t.comment(await node.run(['xcatha-setup'], limit));
  }
  t.strictSame([await isReadOnly(mn1), await isReadOnly(mn2)], [false, true]);
  t.equal(await invocations(site, mn1), running);
  t.match(await retest(mn1), { state: 'ready' });
  t.ok(await isReadOnly(mn2), 'the readiness test leaves it guarded');
  t.strictSame(await problemsOf(mn2), []);
});

test('a second mount fails, and a move keeps all files and guards the other host', async (t) => {
  t.not((await mn2.exec(mount)).code, 0);
  await sh(mn1, 'mkdir /install/files; cd /install/files; for n in $(seq 20); do echo $n >$n; done; sync -f .');
  t.comment(await mn1.run(['xcatha-failover', '--deactivate'], limit));
  t.equal(await countFiles(mn2), '20\n');
  t.not((await mn1.exec(mount)).code, 0);
});

test('a planned move to a host with a second mount is refused, from either side', async (t) => {
  await mn1.run(['mount', '-o', 'ro,noload', SanDisk.path, '/mnt']);
  for (const [node, option] of [
    [mn1, '--activate'],
    [mn2, '--deactivate'],
  ] as const) {
    const { stdout, stderr } = await node.exec(['xcatha-failover', option, '--force'], limit);
    t.match(stdout + stderr, /mn1 has the shared disk mounted at \/mnt.*\[node-unfit\]/s);
  }
  t.strictSame(site.holders(), ['mn2']);
});

test('a read-only mount does not prevent a takeover, and the host that lost power boots with the guard', async (t) => {
  await mn2.run(['systemctl', 'disable', 'pacemaker']);
  await mn2.powerCut();
  await site.waitActive('mn1', limitMs);
  t.equal(await countFiles(mn1), '20\n');
  await mn2.boot();
  t.not((await mn2.exec(mount)).code, 0);
  await mn2.run(['systemctl', 'enable', '--now', 'pacemaker'], limit);
  const hasJoined = async () => /Online: \[ mn1 mn2 \]/.test(await mn1.run(['crm_mon', '--one-shot']));
  await waitUntil(hasJoined, limitMs, 'mn2 has joined');
  await idle(mn1);
});

test('nothing starts on a mount that was made around the guard', async (t) => {
  await sh(
    mn2,
    `systemctl stop xcatha-compare.timer xcatha-compare.service; blockdev --setrw ${SanDisk.path}
    mount -o ro,noload ${SanDisk.path} ${directory}; systemctl start xcatha-compare.timer; sleep 5`,
  );
  await sh(mn1, 'crm_resource --move --resource g-xcat --node mn2');
  await idle(mn1);
  t.match(await mn1.run(['crm_mon', '--one-shot']), '[second-mount]');
  await site.waitActive('mn1', limitMs);
  await sh(mn1, 'crm_resource --clear --resource g-xcat; crm_resource --cleanup');
  await idle(mn1);
  t.ok(await isReadOnly(mn2));
});

test("the guide's procedure makes the disk writable on one host, for a repair", async (t) => {
  const [before = [], after = []] = guideBlocks('emergencies.md', 'Repairing the file system');
  for (const command of before) await sh(mn1, command);
  for (const node of [mn1, mn2]) await node.run(['systemctl', 'start', 'xcatha-disk']);
  const flags = [await isReadOnly(mn1), await isReadOnly(mn2)];
  t.strictSame(flags.toSorted(), [false, true]);
  await (flags[0] ? mn2 : mn1).run(['e2fsck', '-fp', SanDisk.path], limit);
  for (const command of after) await sh(mn1, command);
  t.equal(await countFiles(await site.waitActive(undefined, limitMs)), '20\n');
});

test('a downgrade and a removal give the disk back', async (t) => {
  const active = await site.waitActive();
  const passive = site.other(active);
  await downgrade(passive);
  t.notOk(await isReadOnly(passive));
  await install(passive, 'new');
  await waitUntil(() => start(passive, '--no-block').then(() => isReadOnly(passive)), limitMs, 'the timer guards it');
  for (const node of [active, passive]) {
    t.comment(await node.run(['xcatha-setup', 'remove', '--yes'], limit));
    t.notOk(await isReadOnly(node));
    t.equal(await sh(node, 'find /etc -name "xcatha.disk" -o -name "*xcatha-disk*"'), '');
  }
});
