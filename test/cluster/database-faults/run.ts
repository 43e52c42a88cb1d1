import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Test, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor, waitUntil } from '../../lab/processes';
import { sourceTree } from '../../unit/support';
import { countedFailures, runMonitors } from '../ordinary-day/monitors';
import { confirmed, freshSite, limit } from '../support/backup-steps';
import { check } from '../support/check-results';
import type { Site } from '../support/site';
import { statusOn } from '../support/status-text';
import { backUp, restoreTables } from '../support/table-steps';

// Faults in xCAT's files and tables, which must not stop the database server, and faults that keep the server from starting.

const cfgloc = '/etc/xcat/cfgloc';
const waitMs = 240_000;

interface Pair {
  readonly site: Site;
  readonly backup: string;
}

const runsOf = (node: LabNode, ...units: string[]) =>
  node.run(['systemctl', 'show', '--property=InvocationID', ...units]);
const serverRuns = (site: Site, node: LabNode) => runsOf(node, site.engine.server.unit, site.names.named);
const isActive = async (node: LabNode, unit: string) => (await node.exec(['systemctl', 'is-active', unit])).code === 0;
const status = async (node: LabNode) => (await statusOn(node)).stdout;
const settle = (node: LabNode) => node.run(['crm_resource', '--wait'], limit);

/** Runs the deep monitors, and returns the failures that were counted before and by them. */
async function monitor(site: Site, node: LabNode): Promise<string[]> {
  const earlier = await countedFailures(node);
  await runMonitors(site, node);
  return [...earlier, ...(await countedFailures(node))];
}

function asSuperuser({ engine }: Site, node: LabNode, statement: string): Promise<string> {
  const client = engine.name === 'mariadb' ? ['mariadb', '-Ne'] : ['runuser', '-u', 'postgres', '--', 'psql', '-Atc'];
  return node.run([...client, statement]);
}

/** Runs the command of the manual that begins with these words. */
function runFromManual(node: LabNode, start: string, backup: string): Promise<string> {
  const lines = readFileSync(join(sourceTree, 'docs/exit-reasons.md'), 'utf8').split('\n');
  const command = lines.find((line) => line.startsWith(`    ${start}`)) ?? 'false';
  return node.run(['bash', '-c', confirmed(command.replace('BACKUP', backup))], limit);
}

async function worksAgain(t: Test, site: Site, node: LabNode): Promise<void> {
  await runMonitors(site, node);
  await site.waitServed();
  t.match(await site.xcat(node, 'lsxcatd', '-d'), /dbengine=(mysql|Pg)/, 'xcatd works on the server');
  t.match(await site.xcat(node, 'lsdef', 'cn1', '-i', 'ip'), 'ip=10.88.0.11', 'with its nodes');
}

async function wrongCfgloc(t: Test, { site, backup }: Pair): Promise<void> {
  const active = await site.waitActive();
  const good = await active.readFile(cfgloc);
  const before = [await serverRuns(site, active), await runsOf(active, 'xcatd')];
  for (const [text, report] of [
    [undefined, /\[bad-cfgloc\] \S+ is missing; a backup has it in xcat\.tar/],
    ['SQLite:/etc/xcat\n', /\[database-mismatch\]/],
    [good.replace(site.lab.vip, '10.88.0.250'), /\[bad-cfgloc\] \S+ names a host that does not answer/],
    [good.replace('|', ';port=3999|'), /\[bad-cfgloc\] \S+ names port 3999/],
    [good.replace(';', ','), /\[bad-cfgloc\] \S+ has a wrong separator/],
  ] as const) {
    await (text === undefined ? active.run(['rm', cfgloc]) : active.writeFile(cfgloc, text, 0o600));
    t.strictSame(await monitor(site, active), [], 'no failure is counted');
    t.match(await status(active), report);
    if (text !== undefined) continue;
    t.notMatch(JSON.stringify(await check(active)), /NaN|says SQLite/);
    const saved = await active.exec(['xcatha-setup', 'backup', dirname(backup), '--keep', '1'], limit);
    t.match(saved, { code: 1, stderr: /unusable does not count as a backup: \S+cfgloc is missing/ });
    t.equal((await active.exec(['test', '-d', backup])).code, 0, '--keep leaves the backup that has the file');
  }
  await active.writeFile(cfgloc, good, 0o600);
  await worksAgain(t, site, active);
  t.strictSame([await serverRuns(site, active), await runsOf(active, 'xcatd')], before, 'nothing was restarted');
}

async function withoutCfgloc(t: Test, { site, backup }: Pair): Promise<void> {
  const first = await site.waitActive();
  const before = await serverRuns(site, first);
  await first.run(['rm', cfgloc]);
  await first.exec(['systemctl', 'restart', 'xcatd'], limit);
  await runMonitors(site, first);
  await waitUntil(async () => !(await isActive(first, 'xcatd')), waitMs, 'the xcatd on the old tables is stopped');
  await settle(first);
  t.equal(await serverRuns(site, first), before, 'the server and DNS keep running');

  const active = await site.move(site.other(first).name);
  await runMonitors(site, active);
  t.equal(await asSuperuser(site, active, 'SELECT 1'), '1\n', 'the other node starts the server');
  t.notOk(await isActive(active, 'xcatd'), 'but no xcatd');
  t.match(await status(active), /xcatd cannot use its database .* is missing/);
  await runFromManual(active, 'tar ', backup);
  await worksAgain(t, site, active);
}

async function changedPassword(t: Test, { site }: Pair): Promise<void> {
  const active = await site.waitActive();
  await active.run(['crm_resource', '--cleanup']);
  await settle(active);
  const before = await serverRuns(site, active);
  const accounts = "SELECT CONCAT('xcatadmin@', QUOTE(host)) FROM mysql.user WHERE user = 'xcatadmin'";
  if (site.engine.name === 'postgresql') await asSuperuser(site, active, "ALTER ROLE xcatadm PASSWORD 'another'");
  else
    for (const account of (await asSuperuser(site, active, accounts)).trim().split('\n'))
      await asSuperuser(site, active, `ALTER USER ${account} IDENTIFIED BY 'another'`);
  t.strictSame(await monitor(site, active), [], 'no failure is counted');
  t.match(await status(active), /\[db-access\]/);
  await active.run(['sed', '-i', 's/|[^|]*$/|another/', cfgloc]);
  await active.run(['systemctl', 'restart', 'xcatd'], limit);
  await worksAgain(t, site, active);
  t.equal(await serverRuns(site, active), before, 'the server and DNS were never stopped');
}

async function droppedDatabase(t: Test, { site, backup }: Pair): Promise<void> {
  const active = await site.waitActive();
  const isMariadb = site.engine.name === 'mariadb';
  const before = await serverRuns(site, active);
  await asSuperuser(site, active, `DROP DATABASE xcatdb${isMariadb ? '' : ' WITH (FORCE)'}`);
  t.strictSame(await monitor(site, active), [], 'no failure is counted');
  t.match(await status(active), /create it empty/);
  await runFromManual(active, isMariadb ? 'mariadb ' : 'runuser ', backup);
  t.strictSame(await monitor(site, active), [], 'nor for the empty database');
  await runFromManual(active, 'xcatha-setup restore ', backup);
  await worksAgain(t, site, active);
  t.equal(await serverRuns(site, active), before, 'the server and DNS were never stopped');
}

async function rootWithPassword(t: Test, { site, backup }: Pair): Promise<void> {
  const active = await site.waitActive();
  const backUpAgain = () => active.exec(['xcatha-setup', 'backup', '/shared/more-backups'], limit);
  await asSuperuser(site, active, "ALTER USER root@localhost IDENTIFIED BY 'of-root'");
  for (const { code, stderr } of [await backUpAgain(), await restoreTables(active, backup)]) {
    t.not(code, 0);
    t.match(stderr, '/root/.my.cnf');
  }
  await active.writeFile('/root/.my.cnf', '[client]\npassword=of-root\n', 0o600);
  t.match(await backUpAgain(), { code: 0 });
  await site.xcat(active, 'rmdef', 'cn1');
  t.match(await restoreTables(active, backup), { code: 0 });
  t.match(await site.xcat(active, 'nodels'), 'cn1');
  await asSuperuser(site, active, 'ALTER USER root@localhost IDENTIFIED VIA unix_socket');
}

async function startsNowhere(t: Test, { site }: Pair): Promise<void> {
  const first = await site.waitActive();
  const second = site.other(first);
  await first.run(['crm_resource', '--cleanup']);
  await settle(first);
  const file = '/etc/mysql/mariadb.conf.d/50-server.cnf';
  await first.run(['sed', '-i', 's/^#log_bin/log_bin/', file]);
  await first.exec(['systemctl', 'restart', 'mariadb'], limit);
  const hasFailedTwice = (text: string) => /\[fails-everywhere\] database failed on mn\d and mn\d/.test(text);
  await waitFor(() => status(second), hasFailedTwice, 'both nodes have failed');
  await site.lab.cluster.waitActive('xcat-network', { node: second.name, timeoutMs: waitMs });
  const dns = await runsOf(second, site.names.named);
  const retries = async () =>
    (await second.run(['journalctl', '-u', 'xcatha-retry'])).split(`fail count of xcat-db on ${second.name}`).length -
    1;
  await waitUntil(async () => (await retries()) > 1, waitMs, 'the second retry');
  await settle(second);

  await second.run(['sed', '-i', 's/^log_bin/#log_bin/', file]);
  t.equal((await site.waitActive()).name, second.name, 'the repaired server starts by itself');
  await site.waitServed();
  t.equal(await runsOf(second, site.names.named), dns, 'DNS has moved only once');

  await second.writeFile('/etc/my.cnf', '[mysqld]\nlog_bin = /absent/bin.log\n');
  await second.exec(['systemctl', 'restart', 'mariadb'], limit);
  await site.waitActive(first.name);
  await t.resolves(site.waitServed(), 'a later fault of one host fails over');
}

async function otherPort(t: Test, { site }: Pair): Promise<void> {
  const first = await site.waitActive();
  await first.run(['sh', '-c', "sed -i 's/^port = 5432/port = 5444/' /etc/postgresql/*/main/postgresql.conf"]);
  const moved = (await first.readFile(cfgloc)).replace('|', ';port=5444|');
  await first.run(['rm', cfgloc]);
  const active = await site.move(site.other(first).name);
  t.equal(await active.run(['runuser', '-u', 'postgres', '--', 'psql', '-p', '5444', '-Atc', 'SELECT 1']), '1\n');
  await active.writeFile(cfgloc, moved, 0o600);
  await worksAgain(t, site, active);
}

const ofBoth = {
  'a wrong cfgloc stops nothing': wrongCfgloc,
  'without cfgloc the server runs on either node, and xcatd only after the repair': withoutCfgloc,
  'a changed password needs only a restart of xcatd': changedPassword,
  // Unlike xCAT, the stand-in creates each table that it reads, so its database does not stay empty.
  ...(process.env.LAB_XCAT && { 'a dropped database is created empty and restored': droppedDatabase }),
};
const ofMariadb = {
  "backup and restore name the file for root's password": rootWithPassword,
  'a server that starts on neither node moves the group once': startsNowhere,
};
const ofPostgresql = { 'a server on another port starts without cfgloc': otherPort };

/** Runs all cases on a new pair, or those whose titles match CASES. */
export function databaseFaultTests(engine: 'mariadb' | 'postgresql'): void {
  test(`faults of xCAT's database on ${engine}`, async (t) => {
    const site = await freshSite(t, `db-faults-${engine}`, { engine, movedBy: 'setup' });
    for (const { name } of site.lab.nodes) await site.setUp(name);
    const backup = await backUp(await site.waitActive(), '/shared/backups');
    const cases = Object.entries({ ...ofBoth, ...(engine === 'mariadb' ? ofMariadb : ofPostgresql) });
    for (const [title, run] of cases.filter(([title]) => title.match(process.env.CASES ?? '')))
      await t.test(title, (one) => run(one, { site, backup }));
  });
}
