import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { examineSavedTables } from '../../../../lib/commands/backup/saved-tables';
import { tableFiles } from '../../../../lib/xcat/files/table-files';
import { description, never, sqlitePair } from './tables/pair';

const examine = (target: string) => examineSavedTables({ target, pair: description, stop: never } as never);

test('the names of files come from the saved tables, with their text outside ASCII', async (t) => {
  const pair = sqlitePair(t);
  pair.sql(
    'linuximage',
    "CREATE TABLE linuximage (imagename, pkglist, template); INSERT INTO linuximage VALUES ('gpu', '/root/Jörg', NULL)",
  );
  const { path } = await pair.backUp();
  pair.sql('linuximage', 'DELETE FROM linuximage');
  const { rows, flaw } = await examine(path);
  t.strictSame(rows.linuximage, [{ imagename: 'gpu', pkglist: '/root/Jörg', template: '' }]);
  t.strictSame(rows.winimage, [], 'a table that xCAT has not created is empty');
  t.equal(flaw, undefined);
  t.notOk(existsSync(join(path, 'scratch')));
});

test('a name that looks encoded twice in MariaDB is decoded, and both forms are saved', async (t) => {
  const [name, twice] = ['/root/größe', '/root/grÃ¶ÃŸe'];
  const others = ['/root/Jörg', '/root/É…x€', '/root/Ãж'];
  const values = [twice, ...others].map((path) => `('${path}')`).join(',');
  const target = t.testdir({
    'database.sql': `CREATE TABLE \`firmware\` (\n  \`cfgfile\` text\n) ENGINE=InnoDB;\nINSERT INTO \`firmware\` VALUES ${values};\n`,
  });
  const job = {
    target,
    pair: { ...description, database: 'mariadb' },
    connection: { database: 'xcatdb' },
    stop: never,
  };
  t.strictSame(
    tableFiles((await examineSavedTables(job as never)).rows).map(({ path, isRequired }) => [path, isRequired]),
    [[twice, false], ...[name, ...others].map((path) => [path, true])],
  );
});

test('tables that could not be restored are a flaw', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('site', 'DELETE FROM site');
  const { path } = await pair.backUp();
  t.match(await examine(path), { flaw: 'site table has no master', rows: { noderes: [{ node: 'all' }] } });
  writeFileSync(join(path, 'sqlite.tar'), 'damaged');
  t.match(await examine(path), { flaw: /^its tables cannot be read: / });
});
