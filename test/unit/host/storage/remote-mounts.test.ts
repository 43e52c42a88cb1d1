import { test } from 'tap';
import { searchesAroundMounts } from '../../../../lib/host/files/find';
import { mayHang } from '../../../../lib/readiness/comparison/scan';
import { foreignMounts } from '../../../../lib/xcat/files/table-files';
import { machine } from '../../agents/machine';

const types = {
  '/': 'overlay',
  '/shared': 'fuse',
  '/home': 'xfs',
  '/run': 'tmpfs',
  '/srv/site/cloud': 'fuse.rclone',
  '/mnt/host': 'virtiofs',
  '/mnt/new': 'wekafs',
  '/mnt/nas': 'nfs4',
};
const mountinfo = Object.entries(types)
  .map(([path, type], at) => `${at + 1} 1 0:${at + 1} / ${path} rw - ${type} source rw\n`)
  .join('');
const remote = ['/srv/site/cloud', '/mnt/host', '/mnt/new', '/mnt/nas'];

test('only file systems that are known to be local are searched', async (t) => {
  machine(t, { files: { '/proc/self/mountinfo': mountinfo } });
  t.strictSame(mayHang({ directory: undefined, shared: [] }), ['/shared', ...remote]);
  t.strictSame(foreignMounts('/shared/xcat'), ['/run', ...remote]);
});

test('find is never given a tree that has such a mount in it', async (t) => {
  const files = { '/srv/.a': '', '/srv/site/b/c': '', '/srv/site/cloud/d': '' };
  machine(t, { files: { ...files, '/proc/self/mountinfo': mountinfo } });
  t.strictSame(searchesAroundMounts(['/srv', '/home'], remote), [
    { trees: ['/srv', '/srv/site'], options: ['-maxdepth', '0'] },
    { trees: ['/srv/.a', '/srv/site/b', '/home'], options: [] },
  ]);
  t.strictSame(searchesAroundMounts(['/shared'], remote), [{ trees: ['/shared'], options: [] }]);
});
