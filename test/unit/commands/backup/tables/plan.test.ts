import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { findingText } from '../../../../../lib/findings/finding';
import { tableStores } from '../../../../../lib/resources/database/tables/stores';
import { description, sqlitePair, withReplacedHost } from './pair';

const withExtraVip = { options: { ...description.options, extraVips: ['10.1.0.100/24,eth1'] } };

test('a former address is replaced where it is a server, and the new name stays trusted', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('nodelist', "UPDATE nodelist SET comments = '10.0.0.100' WHERE node = 'cn3'");
  const saved = pair.contents();
  const source = await pair.backUp();
  pair.sql('site', "UPDATE site SET value = '10.0.0.101' WHERE key = 'master'");
  pair.sql('noderes', 'DELETE FROM noderes');
  await pair.carryOut(await pair.plan(source, { options: { ip: '10.0.0.101', hostname: 'head' } }));
  t.strictSame(pair.contents(), {
    ...saved,
    site: saved.site.replace('10.0.0.100', '10.0.0.101'),
    noderes: 'all|10.0.0.101|10.1.0.100\n',
    policy: `${saved.policy}1.5|head|trusted\n`,
  });
});

test('the rule and the interface of a new host are kept only if a host was replaced', async (t) => {
  const pair = sqlitePair(t);
  const saved = pair.contents();
  const source = await pair.backUp();
  pair.sql('policy', "INSERT INTO policy VALUES ('1.5', 'mn3', 'trusted'), ('3', 'guest', 'allow')");
  pair.sql('site', "UPDATE site SET value = 'mn1|eth0;mn3|ens3' WHERE key = 'dhcpinterfaces'");
  const { site } = pair.contents();
  await pair.carryOut(await pair.plan(source, withReplacedHost));
  t.strictSame(pair.contents(), { ...saved, site, policy: `${saved.policy}1.5|mn3|trusted\n` });
  await pair.carryOut(await pair.plan(source));
  t.strictSame(pair.contents(), saved);
});

test('a host that is a node of xCAT keeps its new address', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('hosts', "INSERT INTO hosts VALUES ('mn1', '10.0.0.1'), ('mn2', '10.0.0.2')");
  const { hosts } = pair.contents();
  const source = await pair.backUp();
  pair.sql('hosts', "UPDATE hosts SET ip = '10.0.0.3'");
  const [mn1, mn3] = withReplacedHost.records;
  await pair.carryOut(await pair.plan(source, { records: [mn1, { ...mn3, node: 'mn2' }] }));
  t.equal(pair.contents().hosts, hosts.replace('10.0.0.2', '10.0.0.3'));
});

test('after an upgrade of xCAT, the tables keep their new columns', async (t) => {
  const pair = sqlitePair(t);
  const source = await pair.backUp();
  pair.sql('hosts', 'DROP TABLE hosts; CREATE TABLE hosts (aliases TEXT, node TEXT PRIMARY KEY, ip TEXT)');
  pair.sql('noderes', 'DROP TABLE noderes; CREATE TABLE noderes (node TEXT PRIMARY KEY, xcatmaster TEXT)');
  const plan = await pair.plan(source, { versions: { xcatVersion: '2.18.0' } });
  t.match(plan.warnings.map(findingText), ['xcatconfig -u', 'no longer has these columns: noderes.nfsserver']);
  await pair.carryOut(plan);
  t.has(pair.contents(), { hosts: 'NULL|cn1|10.0.0.11\nNULL|gpu||10.0.1.($1)|\n', noderes: 'all|10.0.0.100\n' });
});

test('a backup that is older than a further address gets the command that enters it', async (t) => {
  const pair = sqlitePair(t);
  const { warnings } = await pair.plan(await pair.backUp(), withExtraVip);
  t.match(warnings.map(findingText), [/older than the virtual address 10\.1\.0\.100: .* xcatha-setup$/]);
});

test('a retired address is refused only if a table names it', async (t) => {
  const pair = sqlitePair(t);
  const wayOut =
    /10\.1\.0\.100 or its name as a server in noderes.*--extra-vip 10\.1\.0\.100\/24,eth1.*retire --extra-vip/;
  await t.rejects(pair.plan(await pair.backUp(withExtraVip)), wayOut);
  pair.sql('noderes', 'UPDATE noderes SET nfsserver = NULL');
  t.strictSame((await pair.plan(await pair.backUp(withExtraVip))).warnings, []);
});

test('a retired address is also found by its name, unless the pair still has that', async (t) => {
  const pair = sqlitePair(t);
  const withVip = (text: string) => ({ options: { ...description.options, extraVips: [text] } });
  pair.sql('site', "INSERT INTO site VALUES ('domain', 'cluster')");
  for (const name of ['head-ib', 'HEAD-IB.cluster']) {
    pair.sql('noderes', `UPDATE noderes SET nfsserver = '${name}'`);
    const source = await pair.backUp(withVip('10.1.0.100/24,eth1,head-ib'));
    await t.rejects(pair.plan(source), /10\.1\.0\.100 or its name as a server in noderes/);
    await t.resolves(pair.plan(source, withVip('10.1.0.200/24,eth1,head-ib')));
  }
});

test('a dry run shows the plan while a change is open, and a run does not', async (t) => {
  const pair = sqlitePair(t);
  const source = await pair.backUp();
  pair.sql('nodelist', "DELETE FROM nodelist WHERE node = 'cn1'");
  const writer = spawn('sqlite3', [join(pair.directory, 'etc/xcat/hosts.sqlite')]);
  writer.stdin.write("BEGIN; DELETE FROM hosts; SELECT 'locked';\n");
  await once(writer.stdout, 'data');
  const { sqlite } = tableStores;
  const { transactions } = sqlite;
  // Without the wait for the lock.
  sqlite.transactions = (...args) => transactions(...args).map((one) => ({ ...one, begin: 'BEGIN IMMEDIATE;\n' }));
  try {
    t.strictSame((await pair.plan(source, {}, undefined, true)).difference.returningNodes, ['cn1']);
    await t.rejects(pair.plan(source), /cannot lock hosts/);
  } finally {
    sqlite.transactions = transactions;
    writer.stdin.end();
  }
});

test('a backup of another data set is accepted only if that was the predecessor of this one', async (t) => {
  const pair = sqlitePair(t);
  await t.rejects(pair.plan(await pair.backUp({ set: 'two' })), /is a backup of another pair/);
  const older = await pair.backUp({ set: 'two', created: '2020-01-01T03:00:00.000Z' });
  t.match((await pair.plan(older)).warnings, ['of an earlier pair with the same certificates']);
  writeFileSync(join(pair.directory, 'etc/xcat/cert/ca.pem'), 'another authority');
  await t.rejects(pair.plan(older), /is a backup of another pair/);
});

const unusable = [
  ['of another engine', { database: 'postgresql' }, [], /has its tables in postgresql/],
  ['of a newer xCAT', { versions: { xcatVersion: '2.19.0' } }, [], /upgrade xCAT on both nodes first/],
  ['without a site table', {}, ['site', 'DELETE FROM site'], /has no master/],
  ['with another master', {}, ['site', "UPDATE site SET value = '10.0.0.1'"], /site\.master=10\.0\.0\.1,/],
  [
    'that denies the group of root',
    {},
    ['policy', "UPDATE policy SET name = '%root', rule = 'deny'"],
    /root out: rule 1 /,
  ],
  ['that denies root', {}, ['policy', "UPDATE policy SET rule = 'deny'"], /would lock root out: rule 1 /],
] as const;

for (const [title, changes, [table, statement], message] of unusable) {
  test(`a backup ${title} is refused`, async (t) => {
    const pair = sqlitePair(t);
    if (table) pair.sql(table, statement);
    await t.rejects(pair.plan(await pair.backUp(changes)), { name: 'Refusal', message });
  });
}

test('a dump of dumpxCATdb, and a damaged table, are refused with the way out', async (t) => {
  const pair = sqlitePair(t);
  await t.rejects(pair.plan({ path: '/dump' }), { name: 'Refusal', message: /restorexCATdb/ });
  const source = await pair.backUp();
  writeFileSync(join(pair.directory, 'etc/xcat/hosts.sqlite'), 'x'.repeat(4096));
  await t.rejects(pair.plan(source), { name: 'Refusal', message: /hosts\.sqlite.*emergencies\.md/ });
});
