import { type Test, test } from 'tap';
import { exportsWithoutFsid } from '../../../../../lib/inspection/facts/services';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { nfs, reexport } from '../../../../../lib/resources/services/nfs/service';
import { recordAttachedDataSet } from '../../../../../lib/xcat/attached-data';
import { machine } from '../../../agents/machine';

const attachments = ['/install', '/tftpboot'].map((path) => ({ path, source: `/shared${path}` }));

function activeNode(t: Test, files: Readonly<Record<string, string>>): void {
  machine(t, { files });
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments });
}

test('an export is recognised under the name that exportfs gives it', async (t) => {
  activeNode(t, {
    '/etc/exports': '/install/ *(ro)\n/tftpboot *(ro)\n/install/post one(ro) two(ro)\n',
    '/etc/exports.d/.hidden.exports': '/install/old *(ro)\n',
    '/var/lib/nfs/etab': '/install\t*(ro)\n/shared/tftpboot\t*(ro)\n',
  });
  t.equal(nfs.problem?.()?.message, 'nfs: no longer exported: /install/post');
});

test('fsid= counts as an option of each client, in /etc/exports and /etc/exports.d', async (t) => {
  activeNode(t, {
    '/etc/exports': '/install/a *(ro) # fsid=1\n/install/b one(fsid=2) two(ro)\n/install/c -fsid=3 one two\n/srv *\n',
    '/etc/exports.d/xcat.exports': '/tftpboot *(ro)\r\n/install/d \\\r\n *(fsid=4)\r\n',
    '/etc/exports.d/xcat.exports.bak': '/install/e *(ro)\n',
  });
  t.strictSame(exportsWithoutFsid(attachments), ['/install/a', '/install/b', '/tftpboot']);
});

test('the storage is not blamed if exportfs does not finish, as while it waits for the names of clients', async (t) => {
  machine(t, { programs: { exportfs: () => null }, simulatedTime: true });
  await t.rejects(reexport(Deadline.in(60_000)), { id: 'command-timeout', message: /^exportfs -ra timed out/ });
});
