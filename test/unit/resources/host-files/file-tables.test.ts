import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { runFiles } from '../../../../lib/host/run-state';
import { Deadline } from '../../../../lib/ocf/deadline';
import { copiedFileTables, copyFileTables, markedTables } from '../../../../lib/resources/host-files/file-tables';
import { machine } from '../../agents/machine';

const tables = {
  site: '#key,value\n"master","10.88.0.100"',
  osimage: '#imagename,synclists\n"one","/install/one.synclist"',
  policy: '#priority,name\n"1","root"',
};
const copy = () => copyFileTables(['osimage', 'policy'], Deadline.in(60_000));

/** Returns the tables that xcatd is asked for. It fails for `failing`. `database` gives what the database's program prints. */
function activeNode(t: Test, database: () => string, failing?: string): string[] {
  const requests: string[] = [];
  const tabdump = ([table]: readonly string[]) => {
    requests.push(table);
    return table === failing ? { code: 1, stderr: 'Error: no answer' } : tables[table];
  };
  machine(t, { programs: { tabdump, perl: database } });
  return requests;
}

const stored = () =>
  Object.entries(tables)
    .map(([name, text]) => `${name}\n${text}\0`)
    .join('');

test('xcatd gets one request for several tables, and none for no table', async (t) => {
  const requests = activeNode(t, stored);
  await copyFileTables([], Deadline.in(60_000));
  t.strictSame(requests, []);
  await copy();
  t.strictSame([requests, Object.keys(copiedFileTables()), markedTables()], [['site'], ['osimage', 'policy'], []]);
});

test('a table that xCAT changes during the reading stays marked', async (t) => {
  activeNode(t, () => {
    mkdirSync(dirname(runFiles.changedTable('policy')), { recursive: true });
    writeFileSync(runFiles.changedTable('policy'), '');
    return stored();
  });
  await copy();
  t.strictSame(markedTables(), ['policy']);
});

test('without the database, what xcatd has given before a failure is kept', async (t) => {
  activeNode(t, () => '', 'policy');
  await t.rejects(copy(), /no answer/);
  t.strictSame(Object.keys(copiedFileTables()), ['osimage']);
});
