import fs from 'node:fs';
import { type Test, test } from 'tap';
import { readMounts } from '../../../../lib/host/storage/mounts';
import { mountProblems, secondMountProblem } from '../../../../lib/inspection/rules/mounts';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { diskMountPoints } from '../../../../lib/resources/shared-data/second-mount';
import { wrongDeviceText } from '../../../../lib/resources/shared-data/wrong-device';
import { machine } from '../../agents/machine';

const minors = { '/dev/sdb': 16, '/dev/sdc': 32, '/dev/sdd': 48 };

/** A host with this line in its mount table. One Btrfs spans sdb and sdc, and another is on sdd. */
function hostWith(t: Test, mount: string): void {
  const { statSync } = fs;
  machine(t, {
    files: {
      ...Object.fromEntries(Object.keys(minors).map((path) => [path, ''])),
      '/proc/self/mountinfo': `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 ${mount} rw\n`,
      '/sys/fs/btrfs/features/raid56': '0\n',
      '/sys/fs/btrfs/one/devices/sdb/dev': '8:16\n',
      '/sys/fs/btrfs/one/devices/sdc/dev': '8:32\n',
      '/sys/fs/btrfs/two/devices/sdd/dev': '8:48\n',
      '/usr/lib/ocf/resource.d/heartbeat/Filesystem': '',
    },
  });
  const simulatedStat = fs.statSync;
  const stat = (path, options) =>
    path in minors ? { isBlockDevice: () => true, rdev: BigInt(8 * 256 + minors[path]) } : simulatedStat(path, options);
  Object.assign(fs, { statSync: stat });
  t.teardown(() => Object.assign(fs, { statSync }));
}

const cibWith = (device: string) =>
  parseCib(`<cib><configuration><resources><primitive id="fs" type="Filesystem"><instance_attributes id="i">
    <nvpair id="d" name="device" value="${device}"/><nvpair id="p" name="directory" value="/shared"/>
    </instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`);

/** What is mounted, the configured device, the mount's numbers, type and source, and whether that is the wrong device. */
const deviceCases: [string, string, string, string, string, boolean][] = [
  ['the configured disk', '/dev/sdb', '8:16', 'xfs', '/dev/sdb', false],
  ['another disk', '/dev/sdb', '8:48', 'xfs', '/dev/sdd', true],
  ['the configured Btrfs', '/dev/sdb', '0:40', 'btrfs', '/dev/sdb', false],
  ['another Btrfs', '/dev/sdb', '0:40', 'btrfs', '/dev/sdd', true],
  ['the configured Btrfs under another of its devices', '/dev/sdc', '0:40', 'btrfs', '/dev/sdb', false],
  ['the configured NFS export', 'nas:/xcat/', '0:40', 'nfs4', 'nas:/xcat', false],
  ['another NFS export', 'nas:/xcat', '0:40', 'nfs4', 'old:/xcat', true],
  ['Ceph under the address of its monitor', 'mon:/xcat', '0:40', 'ceph', '10.0.0.9:6789:/xcat', false],
];

for (const [name, device, numbers, type, source, isWrong] of deviceCases)
  test(`the set-up and the monitor both ${isWrong ? 'object to' : 'accept'} a mount of ${name}`, async (t) => {
    const cib = await cibWith(device);
    hostWith(t, `${numbers} / /shared rw - ${type} ${source}`);
    t.equal(mountProblems({ device, type }, '/shared', readMounts()).length > 0, isWrong, 'the set-up');
    t.equal(wrongDeviceText(cib, '/shared') !== undefined, isWrong, 'the monitor');
  });

/** What is mounted, its line in the mount table, and whether that is a second mount of /dev/sdc at /shared. */
const secondMountCases: [string, string, boolean][] = [
  ['any disk at the shared directory', '8:48 / /shared rw - xfs /dev/sdd', true],
  ['the shared disk at another directory', '8:32 / /mnt rw - xfs /dev/sdc', true],
  ['the shared Btrfs under another of its devices', '0:40 / /mnt rw - btrfs /dev/sdb', true],
  ['another Btrfs at another directory', '0:40 / /mnt rw - btrfs /dev/sdd', false],
];

for (const [name, mount, isSecond] of secondMountCases)
  test(`for both the set-up and a move, ${name} is ${isSecond ? 'a' : 'no'} second mount`, async (t) => {
    const cib = await cibWith('/dev/sdc');
    hostWith(t, mount);
    t.equal(secondMountProblem('/shared', readMounts(), '/dev/sdc') !== undefined, isSecond, 'the set-up');
    t.equal(diskMountPoints(cib, '/shared').length > 0, isSecond, 'a move');
  });
