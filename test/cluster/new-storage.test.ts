import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { guideBlocks } from './support/guide-commands';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';

// xcatha-setup --device with a new disk, and the manual's steps for other kinds of storage.

const limitMs = 240_000;
const limit = { timeoutMs: limitMs };
const directory = '/srv/xcat';
const [oldPath, newPath, smallPath] = [SanDisk.path, '/dev/new', '/dev/small'];
let site: Site;
let disks: SanDisk[] = [];
let mn1: LabNode;
let mn2: LabNode;

async function takeDown(): Promise<void> {
  await site?.lab.down();
  for (const disk of disks) await disk.detach();
  disks = [];
}

teardown(takeDown);

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], limit);
const inLab = (line: string) => line.replaceAll('/shared/xcat', directory).replaceAll('/dev/mapper/new', newPath);
const commandsOf = (page: string, heading: string) =>
  guideBlocks(page, heading).map((block) => inLab(block.join('\n')));
const change = (node: LabNode, path: string, ...words: string[]) =>
  node.exec(['xcatha-setup', '--device', path, ...words], limit);
const registered = (node: LabNode, id = 'fs-xcat') => sh(node, `crm_resource -r ${id} --get-parameter device`);
const mountedFrom = (node: LabNode) => sh(node, `findmnt --noheadings --output SOURCE ${directory}`);
const isReadOnly = async (node: LabNode, path: string) => (await sh(node, `blockdev --getro ${path}`)) === '1\n';
const leftovers = (node: LabNode) =>
  sh(node, '{ cibadmin --query --scope constraints; cat /proc/mounts; } | grep -E "xcatha-(new|old)-disk" || true');
const withMounted = (path: string, script: string) => sh(mn1, `mount ${path} /mnt; (cd /mnt; ${script}); umount /mnt`);

/** Holds up an rsync whose arguments match the pattern in /run/pause, for as long as that file exists. */
const rsyncWrapper = `#!/bin/sh
while echo "$*" | grep -qsf /run/pause; do touch /run/paused; sleep 0.2; done
exec /usr/bin/rsync "$@"
`;

/** Prepares a node after each boot. The set-up waits for the other node's timer, which is made to run more often. */
async function equip(node: LabNode): Promise<void> {
  await node.writeFile('/usr/local/bin/rsync', rsyncWrapper, 0o755);
  await node.writeFile('/etc/systemd/system/xcatha-compare.timer.d/lab.conf', '[Timer]\nOnUnitInactiveSec=2\n');
  await sh(node, `mkdir -p ${directory}; systemctl daemon-reload`);
}

/** Begins a change, and returns once its copy from `source` is held up. */
async function pausedChange(node: LabNode, source: string, words = ['xcatha-setup', '--device', newPath]) {
  await sh(node, `rm -f /run/paused; echo ' ${source}/ ' >/run/pause`);
  const result = node.exec(['sh', '-c', 'echo $$ >/run/change.pid; exec "$@"', 'sh', ...words, '--yes'], limit);
  const isPaused = async () => (await node.exec(['test', '-e', '/run/paused'])).code === 0;
  const early = await Promise.race([result, waitUntil(isPaused, limitMs, 'the copy is held up')]);
  if (typeof early === 'object') throw new Error(`the change has ended: ${early.stdout}${early.stderr}`);
  return { result };
}

test('a pair with --device', async (t) => {
  const words = ['--device', oldPath, '--fstype', 'ext4', '--serve-at-once'];
  site = await Site.fresh('new-storage', (line) => t.comment(line), { directory, words });
  [mn1, mn2] = site.lab.nodes;
  for (const path of [oldPath, newPath]) disks.push(await SanDisk.attach(site.lab, path));
  disks.push(await SanDisk.attach(site.lab, smallPath, '32M'));
  await disks[0].keepAtBoot(mn1);
  for (const node of [mn1, mn2]) await equip(node);
  await sh(mn1, `mount ${oldPath} ${directory}`);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  t.equal((await site.waitActive()).name, 'mn1');
});

test('a disk that cannot take the data is refused, and nothing changes', async (t) => {
  const xcatd = () => sh(mn1, 'systemctl show --property InvocationID xcatd');
  const before = await xcatd();
  const refuses = async (why: RegExp, path = newPath, node = mn1, words = ['--yes']) => {
    const { code, stderr } = await change(node, path, ...words);
    t.match({ code, stderr: stderr.replace(/\s+/g, ' ') }, { code: 2, stderr: why }, why.source);
  };
  await refuses(/run this on mn1/, newPath, mn2);
  await refuses(/no block device on mn1/, '/dev/none');
  await refuses(/holds ext4, not xfs/, newPath, mn1, ['--yes', '--fstype', 'xfs']);
  await refuses(/small has .* free/, smallPath);
  await refuses(/must be confirmed/, newPath, mn1, []);
  await refuses(/other changes to make \(.*10\.88\.0\.111/, newPath, mn1, [
    '--yes',
    '--extra-vip',
    '10.88.0.111/24,eth0',
  ]);

  await sh(mn1, disks[0].mknodCommand(mn2, '/dev/other-path'));
  await refuses(/may be another path to that disk/, '/dev/other-path');

  await sh(mn2, `mv ${newPath} /dev/away`);
  await refuses(/on mn2, .*new is missing/);
  await sh(mn2, `mv /dev/away ${newPath}; mount ${newPath} /mnt`);
  await refuses(/on mn2, .*new is mounted at \/mnt/);
  await sh(mn2, `umount /mnt; cp /etc/fstab /root/fstab; echo '${newPath} /mnt ext4 nofail' >>/etc/fstab`);
  await refuses(/on mn2, \/etc\/fstab mounts/);
  await sh(mn2, 'cp /root/fstab /etc/fstab');

  await withMounted(newPath, 'echo precious >thesis');
  const checksum = () => sh(mn1, `head -c 200M ${newPath} | cksum`);
  const untouched = await checksum();
  await refuses(/holds other data \(thesis\)/);
  t.equal(await checksum(), untouched);
  await withMounted(newPath, 'rm thesis');

  t.equal(await registered(mn1), `${oldPath}\n`);
  t.equal(await xcatd(), before);
  t.equal(await leftovers(mn1), '');
});

test('a command that is killed during the outage leaves the pair running on the old disk', async (t) => {
  const { result } = await pausedChange(mn1, '/run/xcatha-old-disk');
  t.strictSame(site.holders(), []);
  await sh(mn1, 'kill -KILL $(cat /run/change.pid); rm /run/pause');
  await result;
  const active = await site.waitActive(undefined, limitMs);
  await waitUntil(async () => (await leftovers(mn1)) === '', limitMs, 'nothing is left');
  t.equal(await registered(mn1), `${oldPath}\n`);
  if (active !== mn1) await site.move('mn1');
});

test('the other node takes over on the old disk if the host fails during the outage', async (t) => {
  await site.defineComputeNode(mn1, 'cn2', 12);
  const { result } = await pausedChange(mn1, '/run/xcatha-old-disk');
  await mn1.powerCut();
  await result.catch(() => undefined);
  await site.waitActive('mn2', limitMs);
  t.equal(await mountedFrom(mn2), `${oldPath}\n`);
  t.match(await site.xcat(mn2, 'nodels'), 'cn2');
  t.match(await change(mn2, newPath, '--yes'), { code: 2, stderr: /mn1 is offline/ });
  await mn1.boot();
  await sh(mn1, disks[1].mknodCommand(mn1, newPath));
  const hasJoined = async () => /Online: \[ mn1 mn2 \]/.test(await mn2.run(['crm_mon', '--one-shot']));
  await waitUntil(hasJoined, limitMs, 'mn1 has joined');
  await sh(mn2, 'crm_resource --wait');
});

test('a move during the copy ends the change, and frees the new disk', async (t) => {
  const { result } = await pausedChange(mn2, directory);
  await site.move('mn1');
  await sh(mn2, 'rm /run/pause');
  const { code, stdout, stderr } = await result;
  t.match({ code, output: stdout + stderr }, { code: 1, output: /stays on/ });
  t.strictSame(disks[1].users(), []);
  t.equal(await registered(mn1), `${oldPath}\n`);
});

test("the guide's command moves the pair to the new disk, with what was written meanwhile", async (t) => {
  await sh(mn1, `chmod 751 ${directory}; echo old >/install/edited; touch -d @0 /install/edited; touch /install/gone`);
  // The node's record then has other accounts than the host, which must not refuse the change.
  await sh(mn1, 'useradd erin');
  const [command] = commandsOf('change.md', 'Another disk');
  const { result } = await pausedChange(mn1, directory, command.split(' '));
  await site.defineComputeNode(mn1, 'cn3', 13);
  await sh(mn1, 'rm /run/pause');
  const isCopied = 'grep -qs old /run/xcatha-new-disk/.xcatha-incoming-*/data/install/edited';
  await sh(mn1, `until ${isCopied}; do sleep 0.02; done; cd /install; echo new >edited; touch -d @0 edited; rm gone`);
  const { code, stdout, stderr } = await result;
  t.comment(stdout + stderr);
  t.equal(code, 0);
  t.notMatch(stdout + stderr, /warning: on mn2|not answered/);
  const status = await mn1.exec(['xcatha-setup', 'status']);
  t.match(status.stdout.replace(/\s+/g, ' '), 'restarted in place: mn1 stopped it to change the shared disk');
  t.equal(await mountedFrom(mn1), `${newPath}\n`);
  t.equal(await registered(mn1, 'xcat-disk'), `${newPath}\n`);
  t.strictSame([await isReadOnly(mn1, newPath), await isReadOnly(mn2, newPath)], [false, true]);
  t.match(await site.xcat(mn1, 'nodels'), /cn1\ncn2\ncn3/);
  t.equal(await sh(mn1, `cat /install/edited; ls /install/gone 2>&- || stat -c %a ${directory}`), 'new\n751\n');
  t.equal(await sh(mn1, `find ${directory} -maxdepth 1 -name '*incoming*' -o -name 'before-*'`), '');
  t.equal(await sh(mn1, `find ${directory}/.xcatha/owner.reserve/blocks -printf %S | cut -c1`), '1\n', 'no holes');
  t.equal(await leftovers(mn1), '');
  t.strictSame(disks[0].users(), []);
});

test('the pair stays on the new disk through a move, further runs and an outdated configuration file', async (t) => {
  await site.defineComputeNode(mn1, 'cn4', 14);
  // Otherwise the next run has that account to record.
  await sh(mn1, 'userdel erin');
  t.match(await change(mn1, newPath), { code: 0, stdout: /nothing to do/ });
  await site.move('mn2');
  t.ok(await isReadOnly(mn1, newPath));
  t.match(await mn2.exec(['xcatha-setup', '--yes'], limit), { code: 0 });
  await mn2.writeFile('/etc/xcatha.conf', `device = ${oldPath}\nfstype = ext4\n`);
  t.match(await mn2.exec(['xcatha-setup', '--yes'], limit), { code: 2 });
  await sh(mn2, 'rm /etc/xcatha.conf');
  t.equal(await mountedFrom(mn2), `${newPath}\n`);
  t.match(await site.xcat(mn2, 'nodels'), 'cn4');
});

test('an older copy is set aside whole', async (t) => {
  await withMounted(oldPath, 'grep new install/edited; echo only here >install/mine');
  t.match(await change(mn2, oldPath, '--yes', '--json'), { code: 0, stdout: /"new-disk"/ });
  t.equal(await mountedFrom(mn2), `${oldPath}\n`);
  t.match(await site.xcat(mn2, 'nodels'), 'cn4');
  t.equal(await sh(mn2, `test ! -e /install/mine; cat ${directory}/before-copy.*/install/mine`), 'only here\n');
});

test('another name for the mounted disk needs no copy', async (t) => {
  for (const node of [mn1, mn2]) await sh(node, `ln -s ${oldPath} /dev/alias`);
  t.match(await change(mn2, '/dev/alias', '--yes'), { code: 0 });
  t.equal(await registered(mn2), '/dev/alias\n');
  t.match(await site.xcat(mn2, 'nodels'), 'cn4');
});

/** Follows the guide on the active node, which has the new storage at /mnt/new. `replace` gets its commands for the two kinds. */
async function moveByHand(active: LabNode, replace: (remount: string, setDevice: string) => Promise<unknown>) {
  const [copy, stop, remount, setDevice, start] = commandsOf('storage.md', 'Moving to other storage');
  await sh(active, copy);
  await site.defineComputeNode(active, 'cn5', 15);
  for (const command of [stop, copy, 'umount /mnt/new']) await sh(active, command);
  await replace(remount, setDevice);
  await sh(active, start);
  await site.move(site.other(await site.waitActive()).name);
  return site.waitActive();
}

test("the guide's steps for storage that a resource mounts", async (t) => {
  await sh(
    mn2,
    `cibadmin --delete-all --force --xpath '//constraints/*[@*="xcat-disk"]'
    cibadmin --delete --xml-text '<primitive id="xcat-disk"/>'; crm_resource --wait`,
  );
  t.match(await change(mn2, newPath, '--yes'), { code: 2, stderr: /Moving\s+to\s+other\s+storage/ });
  await sh(mn2, `mkfs.ext4 -qF ${newPath}; mkdir /mnt/new; mount ${newPath} /mnt/new`);
  const active = await moveByHand(mn2, (_remount, setDevice) => sh(mn2, setDevice));
  t.equal(await mountedFrom(active), `${newPath}\n`);
  t.match(await site.xcat(active, 'nodels'), 'cn5');
});

test("the guide's steps for storage that both nodes mount", async (t) => {
  await takeDown();
  site = await Site.fresh('new-storage', (line) => t.comment(line), { directory });
  const { nodes } = site.lab;
  const inFstab = (name: string) =>
    `mkdir -p /shared/${name}; echo '/shared/${name} ${directory} none bind' >/etc/fstab`;
  for (const node of nodes) await sh(node, `${inFstab('old')}; mount --mkdir ${directory}`);
  for (const node of nodes) await site.setUp(node.name);
  const first = await site.waitActive();
  await sh(first, 'mkdir /shared/new; mount --mkdir --bind /shared/new /mnt/new');
  const active = await moveByHand(first, async (remount) => {
    for (const node of nodes) await sh(node, `${inFstab('new')}; ${remount}`);
  });
  t.match(await mountedFrom(active), '/new]');
  t.match(await site.xcat(active, 'nodels'), 'cn5');
});
