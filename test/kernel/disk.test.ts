import { type Test, teardown, test } from 'tap';
import { builtTrees, Lab, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';

// The stop of xcat-disk with what containers lack: udev, device-mapper and the NFS server. A failed stop would fence the node.

const limit = { timeoutMs: 300_000 };
const volume = '/dev/mapper/xcat';
const directory = '/srv/xcat';
const createVolume = 'dmsetup create xcat --table "0 $(blockdev --getsz /dev/ubdb) linear /dev/ubdb 0"';
let lab: Lab;
let node: LabNode;

teardown(() => lab?.down());

const sh = (script: string) => node.run(['sh', '-ec', script], limit);

async function succeeds(t: Test, action: string, device = volume): Promise<void> {
  const env = {
    OCF_RESOURCE_INSTANCE: 'xcat-disk',
    OCF_RESKEY_device: device,
    OCF_RESKEY_directory: directory,
    HA_LOGFILE: '/run/agent.log',
  };
  const { code, stderr } = await node.exec(['/usr/lib/ocf/resource.d/xcat/xcat-shareddata', action], { env, ...limit });
  t.equal(code, 0, `the ${action} succeeds`, { stderr });
}

async function startAndMount(t: Test): Promise<void> {
  await succeeds(t, 'start');
  await sh(`: >/run/agent.log; mount ${volume} ${directory}; date >${directory}/file`);
}

/** The kernel lists each file system that is alive, in any namespace. */
async function isAlive(type: string): Promise<boolean> {
  return (await sh(`ls /sys/fs/${type}`)).includes('dm-');
}

test('a guest has a device-mapper volume and an NFS server', async (t) => {
  const { xcathaTree } = builtTrees();
  lab = await Lab.up({
    name: 'disk',
    nodes: ['mn1'],
    kernel: { dataDiskMb: 320 },
    cluster: false,
    xcathaTree,
    log: (line) => t.comment(line),
  });
  [node] = lab.nodes;
  await sh(`mkdir -p ${directory} /mnt/client; modprobe dm-mod; ${createVolume}; systemctl start nfs-server`);
  t.match(await sh('dmsetup ls'), 'xcat');
});

for (const type of ['ext4', 'xfs']) {
  test(`${type}: the stop succeeds while udev examines the volume`, async (t) => {
    await sh(`wipefs --all ${volume}; mkfs.${type} -q ${volume}`);
    await startAndMount(t);
    await sh(
      `systemd-run --collect --unit=events sh -c 'while udevadm trigger --settle ${volume}; do :; done'; umount ${directory}`,
    );
    await succeeds(t, 'stop');
    t.equal(await sh('systemctl is-active events; systemctl stop events; cat /run/agent.log'), 'active\n');
  });

  const endsOfExport = {
    'has just been stopped': `systemctl stop nfs-server; umount ${directory}`,
    'still has a lazily unmounted export in its cache': `umount --lazy ${directory}`,
  };
  for (const [state, commands] of Object.entries(endsOfExport)) {
    test(`${type}: the stop succeeds if the NFS server ${state}`, async (t) => {
      await startAndMount(t);
      await sh(`systemctl start nfs-server; exportfs -o rw,no_root_squash 127.0.0.1:${directory}
        mount -o vers=3,nolock 127.0.0.1:${directory} /mnt/client; cp /mnt/client/file /mnt/client/copy; umount /mnt/client
        ${commands}`);
      await succeeds(t, 'stop');
      t.notOk(await isAlive(type));
      t.comment(await sh('exportfs -au; cat /run/agent.log'));
    });
  }

  test(`${type}: the stop ends a holder, and waits out a pause of the volume`, async (t) => {
    await startAndMount(t);
    await sh(`systemd-run --service-type=exec --working-directory=${directory} sleep infinity
      umount --lazy ${directory}; dmsetup suspend --nolockfs xcat`);
    let hasReturned = false;
    const stop = succeeds(t, 'stop').then(() => {
      hasReturned = true;
    });
    await waitUntil(
      async () => (await sh('cat /run/agent.log')).includes('SIGTERM to sleep'),
      60_000,
      'the holder is ended',
    );
    // Longer than the time that a process gets to end.
    await sh('sleep 8');
    t.notOk(hasReturned);
    await sh('dmsetup resume xcat');
    await stop;
    t.notOk(await isAlive(type));
  });

  test(`${type}: the stop succeeds if the volume has failed under the mount, or has vanished`, async (t) => {
    await startAndMount(t);
    await sh(`dmsetup wipe_table --nolockfs xcat; umount ${directory}`);
    await succeeds(t, 'stop');
    await succeeds(t, 'start');
    await sh('dmsetup remove --retry xcat');
    await succeeds(t, 'stop');
    await sh(createVolume);
  });
}

test('the stop succeeds for a disk that device-mapper has claimed, and that therefore could not be mounted', async (t) => {
  await succeeds(t, 'start', '/dev/ubdb');
  await succeeds(t, 'stop', '/dev/ubdb');
});
