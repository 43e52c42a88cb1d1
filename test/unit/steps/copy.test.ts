import { test } from 'tap';
import { parseMounts } from '../../../lib/host/storage/mounts';
import { copyProgress, rsyncFlagsFor } from '../../../lib/steps/copy';

test("rsync's progress is told in bytes, rate and time left", async (t) => {
  const piece =
    '\r      1,048,576  12%   10.00MB/s    0:00:03  \r     52,428,800  45%   98.10MB/s    0:01:12  (xfr#5, to-chk=1/9)';
  t.equal(copyProgress(piece), '45 %, 50.0 MiB, 98.10MB/s, 0:01:12 left', 'the last one counts');
  t.equal(copyProgress('sending incremental file list'), undefined);
});

test('ACLs and capabilities are copied where the storage takes them: NFS does not, and would fail the copy', async (t) => {
  const mounts = parseMounts(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 0:42 / /nfs rw - nfs4 filer:/xcat rw
3 1 8:2 / /disk rw - xfs /dev/sdb rw
`);
  t.ok(rsyncFlagsFor('/disk/xcat/install', mounts).includes('-AX'));
  t.notOk(rsyncFlagsFor('/nfs/xcat/install', mounts).includes('-AX'));
});
