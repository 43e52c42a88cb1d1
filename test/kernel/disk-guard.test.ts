import { teardown, test } from 'tap';
import { builtTrees, guestDisks, Lab, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';

// The guard of a shared disk with what containers lack: a kernel on each host, udev, device-mapper, and a boot that mounts /etc/fstab.
// The test runs the actions of xcat-disk in Pacemaker's place.

const limit = { timeoutMs: 300_000 };
const volume = '/dev/mapper/xcat';
const directory = '/srv/xcat';
const table = `--table "0 1048576 linear ${guestDisks.common} 0"`;
const createVolume = `modprobe dm-mod; dmsetup create xcat ${table}; udevadm settle`;
const reloadVolume = `dmsetup reload xcat ${table}; dmsetup resume xcat; udevadm settle`;
const mount = ['mount', volume, directory];
let lab: Lab;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => lab?.down());

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], limit);
const isReadOnly = async (node: LabNode, device = volume) => (await sh(node, `blockdev --getro ${device}`)) === '1\n';
const mountOptions = (node: LabNode) => sh(node, `findmnt --noheadings --output OPTIONS ${directory} || true`);

function act(node: LabNode, action: string, device = volume): Promise<string> {
  const env = { OCF_RESOURCE_INSTANCE: 'xcat-disk', OCF_RESKEY_device: device, OCF_RESKEY_directory: directory };
  return node.run(['/usr/lib/ocf/resource.d/xcat/xcat-shareddata', action], { env, ...limit });
}

/** Gives a node the configuration of a pair with --device, and has the timer's program apply it. */
async function configure(node: LabNode, device: string): Promise<void> {
  const resource = (id: string, type: string) => `<primitive id="${id}" class="ocf" type="${type}">
    <instance_attributes id="${id}-i"><nvpair id="${id}-d" name="device" value="${device}"/></instance_attributes></primitive>`;
  const cib = `<cib><configuration>
    <resources>${resource('xcat-disk', 'xcat-shareddata')}${resource('fs-xcat', 'Filesystem')}</resources>
    <constraints><rsc_order id="o" first="xcat-disk" then="fs-xcat"/>
      <rsc_colocation id="c" rsc="fs-xcat" with-rsc="xcat-disk" score="INFINITY"/></constraints>
    </configuration></cib>`;
  await node.writeFile('/var/lib/pacemaker/cib/cib.xml', cib);
  await node.writeFile('/var/lib/xcatha/set.json', '{"set":"0c5a1f3e-6a53-4d0b-9d55-0f1f6f1c2a77"}');
  await sh(node, 'systemctl start xcatha-compare; sync');
}

test('two guests have a volume on one disk, which neither may write to', async (t) => {
  const { xcathaTree } = builtTrees();
  lab = await Lab.up({ name: 'guard-guests', kernel: {}, cluster: false, xcathaTree, log: (line) => t.comment(line) });
  [mn1, mn2] = lab.nodes;
  await Promise.all(
    lab.nodes.map(async (node) => {
      await sh(node, `mkdir -p ${directory}; ${createVolume}`);
      await configure(node, volume);
      t.ok(await isReadOnly(node), node.name);
    }),
  );
});

for (const type of ['xfs', 'ext4']) {
  test(`${type}: the disk is writable only on the host that has started it`, async (t) => {
    await act(mn1, 'start');
    await sh(mn1, `wipefs --all ${volume}; mkfs.${type} -q ${volume}; ${reloadVolume}; ${mount.join(' ')}`);
    await sh(mn1, `${reloadVolume}; for n in $(seq 20); do echo $n >${directory}/file$n; done; sync`);
    t.notOk(await isReadOnly(mn1), 'events before and after the mount do not set the flag');
    await sh(mn2, `blockdev --flushbufs ${volume}`);
    t.not((await mn2.exec(mount, limit)).code, 0, 'the second mount fails');
    await sh(mn1, `umount ${directory}`);
    await act(mn1, 'stop');
    t.ok(await isReadOnly(mn1));
  });
}

test('the flag is back after a reload that drops it, as older kernels do, and on a volume that is made again', async (t) => {
  await sh(mn2, reloadVolume);
  t.ok(await isReadOnly(mn2));
  await sh(mn2, `blockdev --setrw ${volume}; ${reloadVolume}`);
  t.ok(await isReadOnly(mn2));
  await sh(mn2, `dmsetup remove --retry xcat; ${createVolume}`);
  t.ok(await isReadOnly(mn2));
});

test('an event does not set the flag under a mount by hand, as in a takeover without Pacemaker', async (t) => {
  await sh(mn2, `blockdev --setrw ${volume}; ${mount.join(' ')}; ${reloadVolume}`);
  t.notOk(await isReadOnly(mn2));
  await sh(mn2, `umount ${directory}; systemctl start xcatha-disk`);
  t.ok(await isReadOnly(mn2));
});

test('after a power cut the other host takes over, and /etc/fstab does not mount a volume that appears late', async (t) => {
  await act(mn1, 'start');
  await sh(
    mn1,
    `${mount.join(' ')}; echo '${volume} ${directory} ext4 nofail,x-systemd.device-timeout=0' >>/etc/fstab
    echo last >${directory}/file21; sync`,
  );
  await mn1.powerCut();
  await act(mn2, 'start');
  await mn2.run(mount, limit);
  t.equal(await sh(mn2, `ls ${directory} | grep -c file`), '21\n');
  // The boot ends only once the volume has appeared.
  const booted = mn1.boot();
  const isWaiting = () => sh(mn1, 'systemctl is-active multi-user.target').then(Boolean, () => false);
  await waitUntil(isWaiting, limit.timeoutMs, 'all else has started');
  await sh(mn1, createVolume);
  await booted;
  const state = () => sh(mn1, `systemctl show --property=ActiveState --value ${directory}`);
  await waitUntil(async () => /^(failed|active)/.test(await state()), limit.timeoutMs, 'systemd has tried the mount');
  t.equal(await state(), 'failed\n');
  t.ok(await isReadOnly(mn1));
});

test('a disk that is there from the boot on is guarded before /etc/fstab, and a start replaces a read-only mount', async (t) => {
  const device = guestDisks.common;
  await sh(mn2, `umount ${directory}`);
  await act(mn2, 'stop');
  await sh(mn1, `dmsetup remove --retry xcat; sed -i 's,^${volume},${device},' /etc/fstab`);
  await configure(mn1, device);
  await mn1.powerCut();
  await mn1.boot();
  await waitUntil(async () => (await mountOptions(mn1)) !== '', limit.timeoutMs, 'the clean file system is mounted');
  t.match(await mountOptions(mn1), /^ro,/);
  await act(mn1, 'start', device);
  t.equal(await mountOptions(mn1), '');
  await mn1.run(['mount', device, directory], limit);
  t.match(await mountOptions(mn1), /^rw,/);
});
