import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { examineSavedTables } from '../../../../lib/commands/backup/saved-tables';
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

test('tables that could not be restored are a flaw', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('site', 'DELETE FROM site');
  const { path } = await pair.backUp();
  t.match(await examine(path), { flaw: 'site table has no master', rows: { noderes: [{ node: 'all' }] } });
  writeFileSync(join(path, 'sqlite.tar'), 'damaged');
  t.match(await examine(path), { flaw: /^its tables cannot be read: / });
});
