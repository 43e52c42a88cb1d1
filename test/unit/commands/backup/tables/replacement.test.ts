import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { verifyBackup } from '../../../../../lib/commands/backup/format';
import { closingAdvice } from '../../../../../lib/commands/backup/tables/steps';
import { remedyText } from '../../../../../lib/findings/remedy';
import { tableStores } from '../../../../../lib/resources/database/tables/stores';
import { remedyLines } from '../../../printed';
import { never, sqlitePair } from './pair';

async function afterMistake(t: Test) {
  const pair = sqlitePair(t);
  const saved = pair.contents();
  const source = await pair.backUp();
  pair.sql('nodelist', "DELETE FROM nodelist WHERE node = 'cn1'; INSERT INTO nodelist VALUES ('new1', 'all', NULL)");
  pair.sql('hosts', 'DELETE FROM hosts');
  const record = join(pair.directory, '.xcatha/unfinished-restore.json');
  return { pair, saved, source, record, mistaken: pair.contents() };
}

test('the tables come back byte for byte in their own files, and the copy undoes that', async (t) => {
  const { pair, saved, source, record, mistaken } = await afterMistake(t);
  pair.sql('auditlog', "INSERT INTO auditlog VALUES ('2')");
  const inode = () => statSync(join(pair.directory, 'etc/xcat/nodelist.sqlite')).ino;
  const before = inode();
  const plan = await pair.plan(source);
  t.strictSame(pair.contents(), mistaken, 'the plan changes nothing');
  t.hasStrict(plan.difference, {
    tables: [
      { name: 'hosts', presentRows: 0, counts: { added: 2, changed: 0, removed: 0 } },
      { name: 'nodelist', presentRows: 3, counts: { added: 1, changed: 0, removed: 1 } },
    ],
    returningNodes: ['cn1'],
    disappearingNodes: ['new1'],
    // cn2 gets its address from the row of its group.
    outdatedNodes: ['cn1', 'cn2'],
  });

  const replacement = await pair.carryOut(plan);
  t.strictSame(pair.contents(), saved);
  t.equal(inode(), before, 'xcatd keeps the file open');
  t.equal(pair.sql('auditlog', 'SELECT * FROM auditlog'), '1\n2\n', 'the log stays');
  t.ok(existsSync(record));
  await replacement.finish();
  t.notOk(existsSync(record));
  t.strictSame((await pair.plan(source)).difference.tables, []);

  const path = replacement.undoCopy;
  const commands = remedyLines(closingAdvice(replacement)).filter((line) => line.startsWith(' '));
  t.match(commands, ["makehosts 'cn[1-2]'", "makedns 'cn[1-2]'", "makedhcp 'cn[1-2]'", path]);
  t.equal(statSync(path).mode & 0o077, 0, 'the copy has passwords');
  for (const name of readdirSync(path)) t.equal(statSync(join(path, name)).mode & 0o777, 0o600, name);
  await pair.carryOut(await pair.plan({ path, backup: await verifyBackup(path, never) }));
  t.strictSame(pair.contents(), mistaken);
});

test('the closing advice names the nodes whose entries are left, and only then', async (t) => {
  const pair = sqlitePair(t);
  const source = await pair.backUp();
  const adviceAfter = async (sql: string) => {
    pair.sql('nodelist', sql);
    return remedyText(closingAdvice(await pair.carryOut(await pair.plan(source))));
  };
  const advice = await adviceAfter("INSERT INTO nodelist VALUES ('new1', 'all', NULL)");
  t.match(advice, 'still in /etc/hosts, DNS and DHCP: new1 (1)');
  t.notMatch(advice, 'no restored node needs');
  t.match(await adviceAfter("UPDATE nodelist SET comments = 'later'"), /^no restored node needs/);
});

test('nothing can be written to a table between its copy and its replacement', async (t) => {
  const { pair, source } = await afterMistake(t);
  await pair.carryOut(await pair.plan(source), () => {
    t.throws(() => pair.sql('hosts', "INSERT INTO hosts VALUES ('lost', NULL)"), /database is locked/);
    t.equal(pair.sql('nodelist', 'SELECT count(*) FROM nodelist'), '3\n', 'it can still be read');
  });
});

test('a change that the plan has not shown fails the run', async (t) => {
  const { pair, source } = await afterMistake(t);
  const plan = await pair.plan(source);
  pair.sql('nodelist', "INSERT INTO nodelist VALUES ('new2', 'all', NULL)");
  pair.sql('noderes', 'DELETE FROM noderes');
  const changed = pair.contents();
  await t.rejects(pair.carryOut(plan), /the plan did not include table noderes and node new2/);
  t.strictSame(pair.contents(), changed);
  t.strictSame(readdirSync(join(pair.directory, '.xcatha/kept')), []);
});

test('no table is replaced if the management node has moved', async (t) => {
  const { pair, source, record, mistaken } = await afterMistake(t);
  const move = () => Object.assign(pair.cluster, { claim: 'another start' });
  await t.rejects(pair.carryOut(await pair.plan(source), move), /was stopped or moved/);
  t.strictSame(pair.contents(), mistaken);
  t.notOk(existsSync(record));
});

test('no copy is saved if the management node has moved while the tables were being locked', async (t) => {
  const { pair, source } = await afterMistake(t);
  const replacement = pair.replacementOf(await pair.plan(source));
  await replacement.lock(never);
  pair.cluster.claim = 'another start';
  await t.rejects(replacement.save(never), /was stopped or moved meanwhile; no table was changed/);
  await replacement.close();
  t.notOk(existsSync(join(pair.directory, '.xcatha/kept')));
});

test('no table is replaced if a later one rejects a row', async (t) => {
  const { pair, source, mistaken } = await afterMistake(t);
  pair.sql('nodelist', "CREATE TRIGGER no BEFORE INSERT ON nodelist BEGIN SELECT RAISE(FAIL, 'rejected'); END");
  await t.rejects(pair.carryOut(await pair.plan(source)), /cannot load nodelist, so no table was changed: .*rejected/);
  t.strictSame(pair.contents(), mistaken);
});

test('a commit that fails says that some tables may have been replaced', async (t) => {
  const { pair, saved, source, record, mistaken } = await afterMistake(t);
  // A deferred constraint fails only at the commit.
  const constraint = 'CREATE TABLE child (node REFERENCES nodelist DEFERRABLE INITIALLY DEFERRED)';
  pair.sql('nodelist', `${constraint}; INSERT INTO child VALUES ('new1')`);
  const { sqlite } = tableStores;
  const { transactions } = sqlite;
  t.teardown(() => Object.assign(sqlite, { transactions }));
  sqlite.transactions = (...args) =>
    transactions(...args).map((one) => ({ ...one, begin: `PRAGMA foreign_keys = ON;\n${one.begin}` }));
  const message = /cannot commit nodelist, so some tables may have been replaced.*restore \S+kept\/tables-/;
  await t.rejects(pair.carryOut(await pair.plan(source)), message);
  t.strictSame(pair.contents(), { ...mistaken, hosts: saved.hosts });
  t.ok(existsSync(record));
});

test('a node that changes while the question is open is among the changes that are reported', async (t) => {
  const { pair, source } = await afterMistake(t);
  const plan = await pair.plan(source);
  pair.sql('nodelist', "UPDATE nodelist SET comments = 'meanwhile' WHERE node = 'cn3'");
  t.strictSame([plan.difference.changingNodes, (await pair.carryOut(plan)).difference.changingNodes], [[], ['cn3']]);
});

test("a run that completes an interrupted one keeps that one's undo and nodes", async (t) => {
  const { pair, saved, source, record } = await afterMistake(t);
  const first = await pair.carryOut(await pair.plan(source));
  // As if the commit of this table had been missed.
  pair.sql('hosts', "DELETE FROM hosts WHERE node = 'cn1'");
  const unfinished = JSON.parse(readFileSync(record, 'utf8'));
  const second = await pair.carryOut(await pair.plan(source, {}, unfinished));
  t.strictSame(pair.contents(), saved);
  const commands = remedyLines(closingAdvice(second)).filter((line) => line.startsWith(' '));
  t.match(commands, ["makehosts 'cn[1-2]'", 'makedns', 'makedhcp', first.undoCopy, second.undoCopy]);
});

test('no undo is offered for tables that would lock root out', async (t) => {
  const { pair, source } = await afterMistake(t);
  pair.sql('policy', 'DELETE FROM policy');
  const advice = remedyLines(closingAdvice(await pair.carryOut(await pair.plan(source)))).join('\n');
  t.match(advice, 'saved, but cannot be put back');
  t.notMatch(advice, 'xcatha-setup restore');
});

test('a table that is missing is created, and one that the backup lacks is emptied', async (t) => {
  const pair = sqlitePair(t);
  const saved = pair.contents();
  pair.sql('noderes', 'ALTER TABLE noderes RENAME TO aside');
  const source = await pair.backUp();
  pair.sql('noderes', 'ALTER TABLE aside RENAME TO noderes');
  rmSync(join(pair.directory, 'etc/xcat/hosts.sqlite'));
  await pair.carryOut(await pair.plan(source));
  t.strictSame(pair.contents(), { ...saved, noderes: '' });
});

test("xcatd's own notification stays if the backup was made while it was stopped, and a site's goes", async (t) => {
  const pair = sqlitePair(t);
  const whileStopped = await pair.backUp();
  pair.sql('notification', "INSERT INTO notification VALUES ('montbhandler.pm', 'monsetting'), ('later.pm', 'mac')");
  await pair.carryOut(await pair.plan(whileStopped));
  const expected = 'montbhandler.pm|monsetting\nsite.pm|nodelist\n';
  t.equal(pair.contents().notification, expected);

  const whileRunning = await pair.backUp();
  pair.sql('notification', 'DELETE FROM notification');
  await pair.carryOut(await pair.plan(whileRunning));
  t.equal(pair.contents().notification, expected, 'the row comes back after a mistake');
});
