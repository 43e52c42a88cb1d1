import { test } from 'tap';

const lib = '../../../../../lib';

test('restore --tables refuses a cfgloc that xCAT cannot use, also if it means the right engine', async (t) => {
  const find = (database: string, cfgloc: string | null) => {
    const { findTarget } = t.mockRequire(`${lib}/commands/backup/tables/target.js`, {
      [`${lib}/xcat/records/local-data-set.js`]: { isSetUp: () => true },
      [`${lib}/xcat/attached-data.js`]: { dataSetInUse: () => ({ directory: '/shared' }) },
      [`${lib}/inspection/queries.js`]: { factQueries: () => ({ registered: async () => undefined }) },
      [`${lib}/xcat/cfgloc.js`]: { ...require(`${lib}/xcat/cfgloc`), readCfgloc: async () => cfgloc },
      [`${lib}/xcat/records/unfinished-restore.js`]: { unfinishedRestoreFile: () => ({ read: async () => undefined }) },
      [`${lib}/commands/backup/running-pair.js`]: {
        heldClaim: async () => 'claim',
        describePair: async () => ({ pair: { database } }),
      },
    });
    return findTarget();
  };
  const line = 'Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|secret\n';
  for (const first of ['\n', '# moved\n'])
    await t.rejects(find('postgresql', first + line), {
      name: 'Refusal',
      message: /begins with an empty line or a comment/,
    });
  t.match(await find('postgresql', line), { database: { connection: { user: 'xcatadm' } } });
  for (const none of [null, '']) t.match(await find('sqlite', none), { claim: 'claim' });
});
