import { type Test, test } from 'tap';
import { frozenMountProblems } from '../../../../lib/changes/transfer/frozen-mounts';
import { machine } from '../../agents/machine';

const root = '1 0 8:1 / / rw - ext4 /dev/sda1 rw';

/** What is refused on a host with these further lines of mountinfo, and this fstab. */
async function refused(t: Test, mounts: readonly string[], fstab = ''): Promise<string[]> {
  const lines = [root, ...mounts.map((line, at) => `${at + 2} 1 ${line}`)];
  const files = { '/proc/self/mountinfo': `${lines.join('\n')}\n`, '/etc/fstab': fstab };
  machine(t, { files, programs: { systemctl: () => 'Id=default.target' } });
  return (await frozenMountProblems(['/install', '/tftpboot'])).map(({ evidence }) => evidence);
}

const disk = '8:16 / /install/repo rw - xfs /dev/sdb rw';

for (const [name, ...mounts] of [
  ['a bound directory', '8:1 /srv/repo /install/repo rw - ext4 /dev/sda1 rw'],
  ['a read-only bind', '8:1 /srv/repo /install/repo ro - ext4 /dev/sda1 rw'],
  ['a disk that is mounted elsewhere too', disk, '8:16 / /data rw - xfs /dev/sdb rw'],
  ['a disk of which a part is bound elsewhere', disk, '8:16 /el9 /var/www/el9 rw - xfs /dev/sdb rw'],
  ['an NFS export', '0:50 / /install/repo ro - nfs4 nas:/repo ro,hard'],
  ['a cluster file system', '8:16 / /install/repo rw - gfs2 /dev/sdb rw'],
  ['an automount', '0:51 / /install/repo rw - autofs systemd-1 rw'],
  ['an automount in use', '0:51 / /install/repo rw - autofs systemd-1 rw', '0:50 / /install/repo rw - nfs nas:/r rw'],
])
  test(`${name} below a shared path is refused`, async (t) => {
    t.match((await refused(t, mounts)).join('\n'), /^\/install\/repo \(\w+\) is a mount, .* shared \/install$/);
  });

for (const [name, ...mounts] of [
  ['a disk that is mounted only there', disk],
  ['/install as a file system of its own', '8:16 / /install rw - xfs /dev/sdb rw'],
  [
    'an ISO, also if it is mounted twice',
    '7:0 / /install/iso ro - iso9660 /dev/loop0 ro',
    '7:0 / /mnt ro - iso9660 /dev/loop0 ro',
  ],
  ['a subvolume', '0:30 /@home /home rw - btrfs /dev/sdc rw', '0:30 /@boot /install/netboot rw - btrfs /dev/sdc rw'],
  [
    'the leftovers of an image build',
    '0:5 / /install/i/sys rw - sysfs sysfs rw',
    '0:6 / /install/i/sys/fs/x rw - fuse x rw',
  ],
  ['a bind beside a shared path', '8:1 /srv/repo /installed/repo rw - ext4 /dev/sda1 rw'],
])
  test(`${name} is accepted`, async (t) => t.strictSame(await refused(t, mounts), []));

for (const [place, fstab] of [
  ['/install/repo', '/srv/repo /install/repo none bind 0 0\n'],
  ['/install/my repo', '\uFEFF# ours\r\nnas:/repo\t/install/my\\040repo/\tnfs\tnofail\r\n'],
  ['/tftpboot', 'LABEL=tftp /tftpboot xfs defaults 0 0'],
])
  test(`${place} is refused if it is in fstab and not mounted`, async (t) => {
    t.match((await refused(t, [], fstab)).join('\n'), `/etc/fstab mounts ${place} at boot, but it is not mounted now`);
  });

test('other lines of fstab are accepted', async (t) => {
  const fstab = `/dev/sdb /install/repo xfs defaults
/root/el9.iso /install/iso iso9660 noauto,loop
proc /install/i/proc proc defaults
#nas:/old /install/old nfs defaults
nas:/home /home nfs defaults`;
  t.strictSame(await refused(t, [disk], fstab), []);
});
