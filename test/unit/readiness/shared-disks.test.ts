import { type Test, test } from 'tap';
import * as blockDevices from '../../../lib/host/storage/block-device';
import { directReadCommand } from '../../../lib/host/storage/direct-read';
import { Deadline } from '../../../lib/ocf/deadline';
import { type MachineOptions, machine, type Program } from '../agents/machine';
import { clusterOf } from '../commands/check/samples';

const gib = 2 ** 30;
const path = '/dev/mapper/xcat';
const link = '/dev/disk/by-id/lvm-pv-uuid-abc';
const lun = '/dev/mapper/lun';
const filesystem = `<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="i">
  <nvpair id="d" name="device" value="${path}"/><nvpair id="p" name="directory" value="/srv/xcat"/></instance_attributes></primitive>`;
const lvm = '<primitive id="vg" class="ocf" provider="heartbeat" type="LVM-activate"/>';
const active = { id: 'fs', uuid: 'one', bytes: 2 * gib, physicalVolumes: [] };

interface Host extends MachineOptions {
  /** The devices that exist, with their sizes. */
  readonly sizes?: Record<string, number>;
  /** The resources before and after the file system in its group. */
  readonly below?: string;
  readonly above?: string;
}

async function onHost(t: Test, { sizes = { [path]: 2 * gib }, below = '', above = '', files, programs }: Host) {
  const blockDevice = (name: string) => sizes[name] && { path: name, real: name, numbers: '253:0', bytes: sizes[name] };
  const code = t.mockRequire('../../../lib/readiness/shared-disks', {
    '../../../lib/host/storage/block-device': {
      ...blockDevices,
      blockDevice,
      lowerDevices: () => [blockDevice(lun) ?? []].flat(),
      isSameDevice: (name: string, device) => name === device.real,
    },
  });
  const cluster = await clusterOf({
    cib: (text) =>
      text
        .replace('</resources>', `<group id="storage">${below}${filesystem}${above}</group>$&`)
        .replace('</constraints>', '<rsc_order id="o" first="storage" then="g-xcat"/>$&'),
  });
  const blkid = () => 'ID_FS_UUID_ENC=one\nID_FS_TYPE=xfs\n';
  const dd = () => ({ code: 1, stderr: 'dd: IO error: Invalid input' });
  machine(t, { files, programs: { dd, perl: () => undefined, blkid, ...programs }, simulatedTime: true });
  return { ...code, cluster };
}

async function results(t: Test, host: Host, disks: object[] | null = [active]): Promise<string[]> {
  const { testDisks, cluster } = await onHost(t, host);
  const { faults, remarks } = await testDisks(cluster, disks ?? undefined, 'mn1', Deadline.in(60_000));
  return [...faults.map(({ severity, evidence }) => `${severity}: ${evidence}`), ...remarks];
}

const mounted = (line: string) => ({ '/proc/self/mountinfo': `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n${line}\n` });

const cases: [string, Host, RegExp[]][] = [
  ['the same disk passes', {}, []],
  ['a larger device passes', { sizes: { [path]: 3 * gib } }, []],
  [
    'a smaller device fails',
    { sizes: { [path]: gib } },
    [/^problem: .* has 1.0 GiB here, but its file system needs 2.0 GiB$/],
  ],
  [
    'a small difference is given in bytes',
    { sizes: { [path]: 2 * gib - 512 } },
    [/2147483136 bytes here.*2147483648 bytes$/],
  ],
  ['a missing device fails', { sizes: {} }, [/^problem: .* is missing$/]],
  [
    'another file system fails',
    { programs: { blkid: () => 'ID_FS_UUID_ENC=two' } },
    [/system two here, but one on mn1$/],
  ],
  ['a blank device fails', { programs: { blkid: () => ({ code: 2 }) } }, [/has no file system here/]],
  [
    'a path with errors fails',
    { programs: { perl: () => ({ code: 1, stderr: `${path}: Input/output error` }) } },
    [/^problem: .*output error/],
  ],
  ['a path that does not answer is unknown', { programs: { perl: () => null } }, [/^unknown: .* has no answer$/]],
  ['a read-only device fails', { files: { '/sys/dev/block/253:0/ro': '1\n' } }, [/^problem: .* is read-only$/]],
  [
    'a device that multipath has taken fails',
    { files: { '/sys/dev/block/253:0/holders/dm-3': '' } },
    [/is held by dm-3$/],
  ],
  [
    'a second mount fails',
    { files: mounted(`2 1 253:0 / /mnt rw - xfs ${path} rw`) },
    [/is mounted at \/mnt on this node too$/],
  ],
  [
    'a mount at the mount point fails',
    { files: mounted('2 1 8:2 / /srv/xcat rw - xfs /dev/sda2 rw') },
    [/sda2 is mounted at/],
  ],
  [
    'a volume that a resource activates is not tested',
    { sizes: {}, below: lvm },
    [/^\S+ can be tested only by a takeover$/],
  ],
  ['a smaller device fails beside any resource', { sizes: { [path]: gib }, below: lvm }, [/^problem: .* has 1.0 GiB/]],
  ['a resource that starts later makes no device', { sizes: {}, above: lvm }, [/^problem: .* is missing$/]],
];

for (const [title, host, expected] of cases)
  test(title, async (t) => {
    const found = await results(t, host);
    t.equal(found.length, expected.length, found.join());
    for (const pattern of expected) t.match(found.join(), pattern);
  });

test('without a description from the active node, the disk is not compared', async (t) => {
  t.match(await results(t, { sizes: { [path]: gib } }, null), [/was not compared: mn1 has not described/]);
});

const ownVolume = '  own:1073741824:/dev/sda2\n  :1073741824:/dev/sda1\n';
const listing = (bytes: number) => `${ownVolume}  abc:${bytes}:${lun}\n`;
const withLvm = (pvs: Program, rest: Host = {}): Host => ({
  sizes: {},
  below: lvm,
  files: { '/usr/sbin/pvs': '' },
  programs: { pvs },
  ...rest,
});
const notFound = /^problem: LVM does not find the physical volume abc, which mn1 uses$/;

const lvmCases: [string, Host, RegExp[]][] = [
  ['that LVM finds passes, although udev has made no link to it', withLvm(() => listing(4 * gib)), []],
  [
    'that has not been rescanned fails',
    withLvm(() => listing(3 * gib)),
    [/^problem: .*mapper\/lun has 3.0 GiB here, but on mn1 it has 4.0 GiB$/],
  ],
  [
    'that the devices file hides fails, although udev has made a link to it',
    withLvm(() => ownVolume, { sizes: { [link]: 4 * gib } }),
    [notFound],
  ],
  ['that LVM knows only from its volume group fails', withLvm(() => '  abc:0:[unknown]\n'), [notFound]],
  ['fails without lvm2', { sizes: { [link]: 4 * gib }, below: lvm }, [notFound]],
  [
    'may come with iSCSI',
    withLvm(() => ownVolume, { below: `<primitive id="lun" class="ocf" provider="heartbeat" type="iscsi"/>${lvm}` }),
    [],
  ],
  ['is unknown if pvs does not answer', withLvm(() => null), [/^unknown: .*pvs has no answer$/]],
  ['is unknown if pvs fails', withLvm(() => ({ code: 5, stderr: 'bad lvm.conf' })), [/^unknown: .*bad lvm.conf/]],
];

for (const [title, host, expected] of lvmCases)
  test(`a physical volume ${title}`, async (t) => {
    const disks = [{ ...active, physicalVolumes: [{ link, bytes: 4 * gib }] }];
    t.match(await results(t, host, disks), [...expected, /only by a takeover/]);
  });

test('no second read is started while one waits for the device', async (t) => {
  const files = {
    '/proc/77/cmdline': directReadCommand(path, 'start').join('\0'),
    '/proc/77/status': `Uid:\t${process.getuid?.()}\n`,
  };
  t.match(await results(t, { files }), [/^unknown: .*an earlier read/]);
});

test('the active node gives the size of the file system, and its physical volumes', async (t) => {
  const xfs_info = () =>
    'meta-data=/dev/dm-0 isize=512 agsize=131072 blks\ndata     =     bsize=4096   blocks=524288, imaxpct=25\n';
  const host = {
    sizes: { [path]: 3 * gib, [lun]: 4 * gib },
    files: { '/usr/sbin/xfs_info': '', '/usr/sbin/pvs': '' },
    programs: { xfs_info, pvs: () => listing(4 * gib) },
  };
  const { activeDisks, cluster } = await onHost(t, host);
  t.strictSame(await activeDisks(cluster.cib, Deadline.in(60_000)), [
    { ...active, physicalVolumes: [{ link, bytes: 4 * gib }] },
  ]);
});
