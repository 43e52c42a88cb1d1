import { chmodSync } from 'node:fs';
import { type Test, test } from 'tap';
import * as blockDevices from '../../../../lib/host/storage/block-device';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';
import { clusterOf } from '../../commands/check/samples';

const uuid = '0a1b2c3d-0000-4000-8000-00000000abcd';
const numbers = {
  '/dev/mapper/xcat': '253:0',
  '/dev/dm-0': '253:0',
  '/dev/disk/by-partlabel/ha': '253:0',
  '/dev/sdb': '8:16',
  '/dev/drbd0': '147:0',
  '/dev/sdc': '8:32',
};
const below = { '253:0': ['/dev/sdb'], '147:0': ['/dev/sdb'] };
const blockDevice = (path: string) => numbers[path] && { path, real: path, numbers: numbers[path], bytes: 0 };

interface Host {
  readonly files?: Record<string, string>;
  /** The properties of units, by id. */
  readonly units?: Record<string, Record<string, string>>;
  readonly executable?: string;
  readonly request?: object;
  readonly cib?: (text: string) => string;
}

/** What competes with the cluster, which by default is to mount /dev/mapper/xcat at /srv/xcat. */
async function found(
  t: Test,
  { files = {}, units = {}, request = { device: '/dev/mapper/xcat' }, cib, executable }: Host,
) {
  const { competingMounts } = t.mockRequire('../../../../lib/inspection/facts/competing-mounts', {
    '../../../../lib/host/storage/block-device': {
      ...blockDevices,
      blockDevice,
      isSameDevice: (path, device) => numbers[path] === device.numbers,
      lowerDevices: (device) => (below[device.numbers] ?? []).map(blockDevice),
    },
    '../../../../lib/host/storage/file-system-identity': {
      readFileSystemIdentity: async ({ real }) => (real.includes('drbd') ? {} : { uuid, label: 'xcat\\x20data' }),
    },
  });
  const cluster = await clusterOf(cib && { cib });
  const show = (id: string) => Object.entries({ Id: id, Names: id, ...units[id] }).map((pair) => `${pair.join('=')}\n`);
  const systemctl = (args) =>
    args
      .slice(3)
      .map((id) => show(id).join(''))
      .join('\n');
  machine(t, { files, programs: { systemctl } });
  if (executable) chmodSync(executable, 0o755);
  const options = cib ? undefined : { directory: '/srv/xcat', fstype: 'xfs', ...request };
  return competingMounts(cluster.cib, options, Deadline.in(10_000));
}

async function linesFound(t: Test, lines: readonly string[], host: Host = {}, file = '/etc/fstab'): Promise<string[]> {
  const files = { ...host.files, [file]: lines.join('\r\n') };
  return (await found(t, { ...host, files })).map(({ line }) => line);
}

test('a line of fstab is found by any name of the disk, and at any mount point', async (t) => {
  const lines = [
    '/dev/mapper/xcat /srv/xcat xfs defaults 0 0',
    '/dev/dm-0 /mnt xfs',
    '/dev/sdb /mnt xfs ro,nofail',
    `UUID=${uuid} /mnt xfs _netdev`,
    `UUID="${uuid.toUpperCase()}" /mnt xfs defaults`,
    'LABEL=xcat\\040data /mnt xfs defaults',
    `/dev/disk/by-uuid/${uuid} /mnt xfs defaults`,
    'PARTLABEL=ha /mnt xfs defaults',
    '/dev/unknown /srv/xcat/ xfs defaults',
    '/dev/dm-0 /a xfs noauto,auto',
    '/dev/dm-0 /b xfs noauto,x-systemd.automount',
    '/dev/dm-0 /c xfs noauto,x-systemd.wanted-by=multi-user.target',
  ];
  t.strictSame(await linesFound(t, lines), lines);
});

test('noauto, comments, other disks and binds of the shared data are not found', async (t) => {
  const lines = [
    '/dev/mapper/xcat /srv/xcat xfs noauto 0 0',
    '/dev/mapper/xcat /srv/xcat xfs noauto,defaults',
    '  # /dev/mapper/xcat /srv/xcat xfs defaults',
    '/dev/sdc /srv xfs defaults',
    '/dev/mapper/xcat2 /srv/xcat2 xfs defaults',
    'LABEL=xcat /data xfs defaults',
    '/srv/xcat /export none bind,noauto',
  ];
  t.strictSame(await linesFound(t, lines), []);
});

for (const other of ['/srv/xcat/home /home none bind', '/root/os.iso /srv/xcat/install/iso iso9660 loop'])
  test(`a line with noauto is found beside ${other}`, async (t) => {
    const files = { '/etc/fstab': `/dev/dm-0 /srv/xcat xfs noauto\n${other}\n` };
    t.match(await found(t, { files }), [{ source: '/dev/dm-0', neededBy: other.split(' ')[1] }]);
  });

test('a logical volume that is not active is found by its other name', async (t) => {
  const lines = ['/dev/mapper/ha--vg-xcat /mnt xfs defaults', '/dev/mapper/ha--vg-home /home xfs defaults'];
  t.strictSame(await linesFound(t, lines, { request: { device: '/dev/ha-vg/xcat' } }), [lines[0]]);
});

test('the disk of --drbd is found before the set-up', async (t) => {
  t.match(await linesFound(t, ['/dev/sdc /data xfs defaults'], { request: { drbd: '/dev/sdc' } }), [/sdc/]);
});

const filesystem = (device: string) => `<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
  <instance_attributes id="i"><nvpair id="d" name="device" value="${device}"/><nvpair id="p" name="directory" value="/shared"/>
  </instance_attributes></primitive>`;
const before = (id: string, resource: string) => (text: string) =>
  text
    .replace('</resources>', `${resource}$&`)
    .replace('</constraints>', `<rsc_order id="o" first="${id}" then="g-xcat"/>$&`);

test('a registered DRBD is found by its device, its disk and its file system', async (t) => {
  const lines = ['/dev/drbd0 /a xfs defaults', '/dev/sdb /b xfs defaults', `UUID=${uuid} /c xfs defaults`];
  t.strictSame(await linesFound(t, lines, { cib: before('fs', filesystem('/dev/drbd0')) }), lines);
});

test('a file system that a clone mounts on all nodes is not examined', async (t) => {
  const cib = before('both', `<clone id="both">${filesystem('/dev/sdb')}</clone>`);
  await t.rejects(
    linesFound(t, ['/dev/sdb /shared gfs2 defaults'], { cib }),
    /mounts no file system on one node at a time/,
  );
});

test("an export may be mounted anywhere but at the cluster's mount point", async (t) => {
  const files = { '/etc/fstab': 'nas:/xcat /mnt nfs defaults\nnas:/xcat /srv/xcat nfs defaults\n' };
  t.match(await found(t, { files, request: { device: 'nas:/xcat' } }), [{ mountPoint: '/srv/xcat', isDisk: false }]);
});

test('a mount unit is found if a boot starts it, also on demand', async (t) => {
  const mount = (name: string) => ({ FragmentPath: `/etc/systemd/system/${name}.mount` });
  const units = {
    'default.target': { Wants: 'a.mount b.automount' },
    'b.automount': { Triggers: 'b.mount' },
    'a.mount': mount('a'),
    'b.mount': mount('b'),
    'c.mount': mount('c'),
  };
  const files = Object.fromEntries(
    ['a', 'b', 'c'].map((name) => [mount(name).FragmentPath, `[Mount]\nWhat=/dev/dm-0\nWhere=/${name}\n`]),
  );
  t.match(await found(t, { files, units }), [{ file: /a\.mount$/, line: 'What=/dev/dm-0' }, { file: /b\.mount$/ }]);
});

test('a line with noauto is found if a service needs it, but not because systemd has yet to reload', async (t) => {
  const mount = (name: string) => ({ FragmentPath: `/run/systemd/generator/${name}.mount` });
  const units = {
    'default.target': { Wants: 'local-fs.target web.service' },
    'local-fs.target': { Requires: 'a.mount' },
    'web.service': { Requires: 'b.mount' },
    'a.mount': mount('a'),
    'b.mount': mount('b'),
  };
  const files = {
    '/etc/fstab': '/dev/dm-0 /a xfs noauto\n/dev/dm-0 /b xfs noauto\n',
    [mount('a').FragmentPath]: '[Mount]\nWhere=/a\n',
    [mount('b').FragmentPath]: '[Mount]\nWhere=/b\n',
  };
  t.match(await found(t, { files, units }), [{ file: '/etc/fstab', mountPoint: '/b', neededBy: 'web.service' }]);
});

test('a mount command is found in rc.local, and the rest of its line is left out', async (t) => {
  const mounting = [
    'mount /dev/mapper/xcat /mnt',
    'mount -t xfs -o ro "/dev/dm-0" /mnt',
    `mount -U ${uuid} /mnt`,
    'mount /data',
    'mount $DISK /srv/xcat',
    'mount /dev/dm-0 "$PLACE"',
  ];
  const others = ['umount /dev/dm-0', 'mount /dev/sdc /mnt', 'true # mount /dev/dm-0 /mnt', 'mount -a'];
  const lines = [...mounting.map((call) => `echo secret | cryptsetup open && /bin/${call} || true`), ...others];
  const host = { files: { '/etc/fstab': '/dev/dm-0 /data xfs noauto' }, executable: '/etc/rc.local' };
  t.strictSame(await linesFound(t, lines, host, '/etc/rc.local'), mounting);
});

test('an rc.local that is not executable does not run', async (t) => {
  t.strictSame(await linesFound(t, ['mount /dev/dm-0 /mnt'], {}, '/etc/rc.local'), []);
});

test('a mount command is found in a service and in a job that run at boot', async (t) => {
  const units = {
    'default.target': { Wants: 'a.service' },
    'a.service': { FragmentPath: '/etc/systemd/system/a.service' },
  };
  const files = {
    '/etc/systemd/system/a.service': '[Service]\nExecStart=/usr/bin/mount /dev/dm-0 /mnt\n',
    '/etc/cron.d/disk': '@reboot root mount /dev/dm-0 /mnt\n0 3 * * * root mount /dev/dm-0 /mnt\n',
  };
  t.match(await found(t, { files, units }), [{ file: 'a.service' }, { file: 'cron.d/disk' }]);
});
