import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { check } from './support/check-results';
import { Site } from './support/site';

// Databases that the set-up must refuse, and database faults on a running pair.

const postgresqlWal = '/var/lib/postgresql/15/main/pg_wal';
const mariadbSettings = '/etc/mysql/conf.d/site.cnf';

test('on MariaDB, database files outside the shared paths and missing privileges are detected', async (t) => {
  const site = await Site.fresh('database-files', (line) => t.comment(line), { engine: 'mariadb', movedBy: 'setup' });
  await t.test('the set-up refuses database files outside the shared paths', (t) => refusesOutsideFiles(t, site));
  await t.test('the set-up refuses an account without privileges while xCAT still runs', (t) =>
    refusesWeakAccount(t, site),
  );
  for (const name of ['mn1', 'mn2']) await site.setUp(name);
  const active = await site.waitActive();
  await t.test('check reports a table that was later moved out of the shared paths', (t) =>
    reportsOutsideFiles(t, site, active),
  );
  await t.test('stop with an invalid parameter ends the server', (t) => stopsServer(t, active));
});

/** Runs the set-up on mn1, expects it to fail without having stopped xcatd, and returns its error. */
async function failedSetup(t: Test, site: Site, engine: string): Promise<{ code: number | null; stderr: string }> {
  const node = site.lab.node('mn1');
  const xcatdStart = () => node.run(['systemctl', 'show', '--property=ActiveState,InvocationID', 'xcatd']);
  const before = await xcatdStart();
  const words = site.setupCommand.map((word) => (word === 'mariadb' ? engine : word));
  const { code, stderr } = await node.exec([...words, ...(await site.passwordWords(node))], { timeoutMs: 300_000 });
  t.equal(await xcatdStart(), before, 'xcatd was not stopped');
  t.equal(await node.run(['find', site.directory, '-type', 'f', '!', '-name', 'owner.*']), '', 'nothing was copied');
  return { code, stderr };
}

/** Moves a file or directory to /srv, and leaves a link. Returns the function that undoes it. */
async function linkAway(node: LabNode, path: string): Promise<() => Promise<unknown>> {
  await node.run(['sh', '-ec', 'mv "$1" /srv/moved; ln -s /srv/moved "$1"', 'sh', path]);
  return () => node.run(['sh', '-ec', 'rm "$1"; mv /srv/moved "$1"', 'sh', path]);
}

async function refusesOutsideFiles(t: Test, site: Site): Promise<void> {
  const node = site.lab.node('mn1');
  const refuses = async (engine: string, stderr: RegExp) =>
    t.match(await failedSetup(t, site, engine), { code: 2, stderr });
  const psql = (statement: string) => node.run(['runuser', '-u', 'postgres', '--', 'psql', '-c', statement]);

  const restoreWal = await linkAway(node, postgresqlWal);
  await refuses('postgresql', /\/srv\/moved \(symbolic link \S+pg_wal\)/);
  await restoreWal();

  await node.run(['install', '-d', '-o', 'postgres', '/srv/fast']);
  await node.run(['systemctl', 'start', 'postgresql@15-main']);
  await psql("CREATE TABLESPACE fast LOCATION '/srv/fast'");
  await refuses('postgresql', /\/srv\/fast \(tablespace fast\)/);
  await node.run(['systemctl', 'stop', 'postgresql@15-main']);

  await node.run(['install', '-d', '-o', 'mysql', '/srv/mysql']);
  await node.writeFile(mariadbSettings, '[mysqld]\nlog-bin=/srv/mysql/bin\n');
  await refuses('mariadb', /\/srv\/mysql\/bin \(log_bin\)/);
  await node.run(['systemctl', 'start', 'mariadb']);
  await node.run(['rm', mariadbSettings]);
  await refuses('mariadb', /\/srv\/mysql\/bin \(log_bin_basename\)/);
  await node.run(['systemctl', 'restart', 'mariadb']);

  const restoreTable = await linkAway(node, '/etc/xcat/nodelist.sqlite');
  await refuses('sqlite', /\/srv\/moved \(symbolic link \/etc\/xcat\/nodelist\.sqlite\)/);
  await restoreTable();
}

async function refusesWeakAccount(t: Test, site: Site): Promise<void> {
  const node = site.lab.node('mn1');
  const input = `CREATE USER backup@localhost IDENTIFIED BY '${site.secret}'; GRANT SELECT ON *.* TO backup@localhost`;
  await node.run(['mariadb'], { input });
  await node.writeFile('/root/.my.cnf', `[client]\nuser=backup\npassword=${site.secret}\n`, 0o600);
  const stderr = /as backup@localhost, which lacks CREATE USER, .*\/root\/\.my\.cnf/;
  t.match(await failedSetup(t, site, 'mariadb'), { code: 2, stderr }, 'with the server running');
  await node.run(['systemctl', 'stop', 'mariadb']);
  t.match(await failedSetup(t, site, 'mariadb'), { code: 1, stderr }, 'with the server stopped');
  t.equal((await node.exec(['pgrep', '-x', 'mariadbd'])).code, 1, 'the server is stopped again');
  await node.run(['rm', '/root/.my.cnf']);
}

async function reportsOutsideFiles(t: Test, site: Site, active: LabNode): Promise<void> {
  const finding = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'database-files');
  for (const node of site.lab.nodes) t.match(await finding(node), { state: 'ok' }, node.name);
  await active.run(['install', '-d', '-o', 'mysql', '/srv/mysql']);
  await active.run(['mariadb', 'xcatdb', '-e', "CREATE TABLE extra (a INT) DATA DIRECTORY='/srv/mysql'"]);
  const reported = { state: 'problem', evidence: /\/srv\/mysql\/xcatdb\/extra\.ibd \(DATA DIRECTORY/ };
  for (const node of site.lab.nodes) t.match(await finding(node), reported, node.name);
}

async function stopsServer(t: Test, node: LabNode): Promise<void> {
  const agent = (action: string, database: string) =>
    node.run(['env', `OCF_RESKEY_database=${database}`, '/usr/lib/ocf/resource.d/xcat/xcat-db', action], {
      timeoutMs: 300_000,
    });
  const runs = async (program: string) => (await node.exec(['pgrep', '-x', program])).code === 0;
  await node.run(['crm_attribute', '--name', 'maintenance-mode', '--update', 'true']);
  await node.run(['systemctl', 'start', 'postgresql@15-main']);
  await agent('stop', 'mariadbb');
  t.equal(await runs('mariadbd'), false);
  await node.run(['systemctl', 'start', 'mariadb']);
  await agent('stop', 'postgresql');
  t.equal(await runs('mariadbd'), false, 'also one that was started by hand on the shared data');
  t.equal(await runs('postgres'), true, "the site's own server still runs");
}
