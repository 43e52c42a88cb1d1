import { spawnSync } from 'node:child_process';
import { test } from 'tap';
import * as programs from '../../../../lib/host/programs/run';
import { Deadline } from '../../../../lib/ocf/deadline';
import { insertStatements, lostRows, rowCountQuery } from '../../../../lib/resources/database/sqlite-migration';
import * as layout from '../../../../lib/xcat/layout';

const spelling = { name: (name: string) => `"${name}"`, text: (text: string) => `'${text.replaceAll("'", "''")}'` };

test('rows are inserted in one transaction, and empty values become NULL in nullable columns', async (t) => {
  const tables = [
    {
      name: 'passwd',
      columns: ['key', 'username', 'password', 'of-a-former-release'],
      rows: [
        ['system', 'root', "o'clock", ''],
        ['omapi', '', '', 'x'],
      ],
    },
    { name: 'zone', columns: ['zonename'], rows: [] },
  ];
  const columns = ['passwd.key|NO', 'passwd.username|NO', 'passwd.password|YES', 'zone.zonename|NO'].join('\n');
  t.equal(
    insertStatements(tables, columns, spelling),
    `BEGIN;
INSERT INTO passwd ("key", "username", "password") VALUES
('system', 'root', 'o''clock'),
('omapi', '', NULL);
COMMIT`,
  );
});

test('a large table is split into several INSERT statements', async (t) => {
  const rows = Array.from({ length: 450 }, (_row, at) => [`cn${at}`]);
  const text = insertStatements([{ name: 'mac', columns: ['node'], rows }], 'mac.node|NO', spelling);
  t.equal(text.split('INSERT').length - 1, 3);
  t.equal(text.split("('cn").length - 1, 450);
});

test('tables that are missing or have fewer rows after the migration are reported', async (t) => {
  t.equal(
    rowCountQuery(['site', 'mac']),
    "SELECT CONCAT('site', '|', COUNT(*)) FROM site UNION ALL SELECT CONCAT('mac', '|', COUNT(*)) FROM mac",
  );
  const table = (name: string, rows: number) => ({ name, columns: ['node'], rows: Array(rows).fill(['cn1']) });
  const tables = [table('site', 40), table('nodelist', 10_000), table('hosts', 3)];
  t.same(lostRows(tables, 'site|40\nnodelist|10000\nhosts|3'), []);
  t.same(lostRows(tables, 'site|41\nnodelist|9999'), [
    'nodelist (10000 rows, 9999 arrived)',
    'hosts (3 rows, 0 arrived)',
  ]);
});

test("root's .sqliterc does not change the rows that are read", async (t) => {
  const directory = t.testdir({ sqliterc: '.nullvalue NULL\n' });
  spawnSync('sqlite3', [`${directory}/site.sqlite`, "CREATE TABLE site (a, b); INSERT INTO site VALUES ('x', NULL)"]);
  const { readTables } = t.mockRequire('../../../../lib/resources/database/sqlite-migration', {
    '../../../../lib/xcat/layout': { ...layout, configurationDirectory: directory },
    '../../../../lib/host/programs/run': {
      ...programs,
      // The last -init counts, as it does over the file in the home directory.
      run: (program, args, options) => programs.run(program, ['-init', `${directory}/sqliterc`, ...args], options),
    },
  });
  t.strictSame(await readTables(['site'], Deadline.in(60_000), new AbortController().signal), [
    { name: 'site', columns: ['a', 'b'], rows: [['x', '']] },
  ]);
});
