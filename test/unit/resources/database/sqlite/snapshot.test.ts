import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { snapshotTables } from '../../../../../lib/resources/database/sqlite/snapshot';

const never = new AbortController().signal;

function sql(directory: string, table: string, statements: string): string {
  return execFileSync('sqlite3', [join(directory, `${table}.sqlite`), statements], { encoding: 'utf8' }).trim();
}

function tables(t: Test, ...names: string[]) {
  const top = t.testdir();
  const [from, to] = [join(top, 'from'), join(top, `it's a "copy" \\`)];
  for (const directory of [from, to]) mkdirSync(directory);
  for (const name of names) sql(from, name, 'CREATE TABLE t (n); INSERT INTO t VALUES (0)');
  return { from, to };
}

test('a table that changes after it was copied is copied again', async (t) => {
  const { from, to } = tables(t, 'hosts', 'site');
  // The copy of site waits for this lock. Meanwhile hosts, which was copied before it, changes too.
  const change = 'UPDATE t SET n = 1';
  const meanwhile = `echo locked
until test -s '${from}'/../it*/hosts.sqlite; do sleep 0.05; done
sqlite3 -cmd '.timeout 60000' '${from}/hosts.sqlite' '${change}'`;
  writeFileSync(join(from, 'meanwhile'), meanwhile);
  const writer = spawn('sqlite3', ['site.sqlite'], { cwd: from });
  writer.stdin.end(`BEGIN EXCLUSIVE; ${change};\n.shell sh meanwhile\nCOMMIT;\n`);
  await once(writer.stdout, 'data');

  t.same(await snapshotTables(from, to, never), { copied: ['hosts.sqlite', 'site.sqlite'], restless: [] });
  t.same([sql(to, 'hosts', 'SELECT n FROM t'), sql(to, 'site', 'SELECT n FROM t')], ['1', '1']);
});

test('a damaged table fails the snapshot, and the error names it', async (t) => {
  const { from, to } = tables(t, 'hosts', 'site');
  writeFileSync(join(from, 'mac.sqlite'), 'x'.repeat(4096));
  await t.rejects(snapshotTables(from, to, never), /from\/mac\.sqlite/);
});
