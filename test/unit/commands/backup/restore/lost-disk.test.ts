import { type Test, test } from 'tap';

const lib = '../../../../../lib';
const old = { device: '/dev/old', type: 'xfs', options: 'noquota' };

/** `guarded` is the device of xcat-disk, which a pair with DRBD lacks. */
function pair(t: Test, { guarded = old.device as string | null, holders = ['mn1'], type = 'xfs' } = {}) {
  const { replacedDisk } = t.mockRequire(`${lib}/commands/backup/restore/lost-disk`, {
    [`${lib}/cluster/state/disk`]: { deviceToGuard: () => guarded ?? undefined },
    [`${lib}/commands/setup/new-disk/change`]: {
      registeredFileSystem: async () => old,
      nodesRunning: async () => holders,
    },
    [`${lib}/commands/setup/new-disk/preflight`]: { identifyDisk: async () => ({ type }) },
  });
  return async (device: string) => (await replacedDisk({ device }, { node: 'mn1' }))?.wanted;
}

test('the new disk keeps the mount options only for the same type of file system', async (t) => {
  t.strictSame(await pair(t)('/dev/new'), { ...old, device: '/dev/new' });
  t.strictSame(await pair(t, { type: 'ext4' })('/dev/new'), { device: '/dev/new', type: 'ext4' });
});

test('the registered name means a new disk only while nothing has it mounted', async (t) => {
  t.equal(await pair(t)(old.device), undefined);
  t.strictSame(await pair(t, { holders: [] })(old.device), old);
});

test('--device does not replace storage without xcat-disk, such as DRBD', async (t) => {
  await t.rejects(pair(t, { guarded: null })('/dev/new'), /replaces only a disk that xcat-disk guards/);
  t.equal(await pair(t, { guarded: null, holders: [] })(old.device), undefined);
});
