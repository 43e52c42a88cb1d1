import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';

const lib = '../../../../lib';
const rows = [{ key: 'xcatdport', value: '3001' }];

/** Reads the site table on a node at 10.0.0.1, where the database server runs and xcatd does not. */
function readSiteWith(t: Test, cfgloc: string) {
  const { readLocalTable } = t.mockRequire(`${lib}/inspection/facts/local-xcat`, {
    [`${lib}/host/files/local-file`]: { readLocalFile: () => cfgloc },
    [`${lib}/host/network/local-ips`]: { localIps: () => ['127.0.0.1', '10.0.0.1'] },
    [`${lib}/host/programs/unit-processes`]: { unitProcesses: () => [] },
    [`${lib}/resources/database/engines`]: { databaseFor: () => ({ runningUnits: () => ['postgresql'] }) },
    [`${lib}/xcat/client`]: { readTableFile: async () => rows },
  });
  return readLocalTable('site', Deadline.in(60_000));
}

test("the tables are unknown while the database's address is not up", async (t) => {
  await t.rejects(readSiteWith(t, 'Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|x'), /10\.0\.0\.100, which is not up/);
});

test('a database on this node is read without xcatd', async (t) => {
  for (const host of [';host=10.0.0.1', ';host=127.0.1.1', ';host=localhost', ''])
    t.strictSame(await readSiteWith(t, `Pg:dbname=xcatdb${host}|xcatadm|x`), rows, `xcatdb${host}`);
  t.strictSame(await readSiteWith(t, ''), rows, 'SQLite');
});
