import { test } from 'tap';
import { inPlaceCopies } from '../../../../lib/changes/transfer/local-copy';
import { mountPlanLines } from '../../../../lib/changes/transfer/plan-lines';
import { mountFilters } from '../../../../lib/changes/transfer/rsync';
import { strayMounts } from '../../../../lib/host/storage/attach-detach';
import { fileTreeAt } from '../../../../lib/host/storage/local-tree';
import { parseMounts } from '../../../../lib/host/storage/mounts';

const host = `1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:16 / /shared rw - xfs /dev/sdb rw
3 1 7:0 / /install/iso ro - iso9660 /dev/loop0 ro
4 1 0:5 / /install/img[1]/dev rw - devtmpfs udev rw
5 4 0:6 / /install/img[1]/dev/pts rw - devpts devpts rw
6 1 0:7 / /installed/proc rw - proc proc rw
`;

test('a copy leaves out pseudo file systems, and touches none in its target', async (t) => {
  const mounts = parseMounts(host);
  t.strictSame(mountFilters('/install', '/shared/install', mounts), ['--filter=hide /img\\[1]/dev/*']);
  t.strictSame(mountFilters('/shared/install', '/install', mounts), [
    '--filter=exclude /img\\[1]/dev',
    '--filter=protect /img\\[1]',
  ]);
  t.strictSame(mountPlanLines('/install', mounts), [
    'skip /install/img[1]/dev (devtmpfs): a pseudo file system is mounted there',
    'copy the content of /install/iso (iso9660) too: unmount it first if that is not wanted',
  ]);
});

test('mounts that the bind mount hides, or that existed before the set-up, do not count as stray mounts', async (t) => {
  const mounts = parseMounts(`${host}7 2 8:32 / /shared/install/archive rw - xfs /dev/sdc rw
8 1 8:16 /install /install rw - xfs /dev/sdb rw
9 8 0:7 / /install/new/proc rw - proc proc rw
10 2 0:7 / /shared/install/new/proc rw - proc proc rw
`);
  const attachment = { path: '/install', source: '/shared/install', siteMounts: ['/shared/install/archive'] };
  t.strictSame(
    strayMounts(attachment, mounts).map(({ id }) => id),
    ['9', '10'],
  );
});

test('a removal updates a local disk below a path, and skips an NFS mount and a mounted image', async (t) => {
  const source = t.testdir({ disk: {}, filer: {}, iso: {} });
  const mounts = parseMounts(`${host}7 1 8:32 / /install/disk rw - xfs /dev/sdc rw
8 1 0:50 / /install/filer rw - nfs4 filer:/repos rw
`);
  const copies = inPlaceCopies({ path: '/install', source }, fileTreeAt('/install', mounts));
  t.strictSame(
    copies.map(({ to }) => to),
    ['/install', '/install/disk'],
  );
  t.strictSame(copies[0]?.untouched, ['/iso', '/img[1]/dev', '/img[1]/dev/pts', '/disk', '/filer']);
});
