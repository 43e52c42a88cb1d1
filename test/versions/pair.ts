import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { undoMistake } from '../cluster/scenarios/restore-tables';
import {
  assertRestored,
  backups,
  createSiteData,
  freshSite,
  loseStorage,
  restoreInPlace,
  runNightlyJob,
  type SiteData,
  type,
} from '../cluster/support/backup-steps';
import { check } from '../cluster/support/check-results';
import { newHostsCommands } from '../cluster/support/guide-commands';
import type { Site, SiteChoices } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { ensureServerLayers } from './server-layer';
import type { ServerVersion } from './table';

/** What a site had when it was backed up. */
interface SavedSite {
  readonly data: SiteData;
  readonly rows: readonly string[];
}

/** A pair whose set-up migrates xCAT from SQLite to this server. */
export function testPair(server: ServerVersion): void {
  test(`a pair on ${server.engine} ${server.version} is set up, moved, backed up and restored`, async (t) => {
    await setUpMoveAndRestore(t, await siteWith(t, 'pair', server, 'setup'), server);
  });
}

/** A pair whose database xCAT's own program has made on the older server. Its backup is then restored on new hosts. */
export function testRestoreAcross(older: ServerVersion, newer: ServerVersion): void {
  test(`${older.engine} ${older.version} is restored into ${newer.version}`, async (t) => {
    const backupCopy = t.testdir();
    let saved: SavedSite;

    await t.test(`a pair on ${older.version} is set up, moved, backed up and restored`, async (t) => {
      const site = await siteWith(t, 'older', older, 'xcat');
      saved = await setUpMoveAndRestore(t, site, older);
      cpSync(join(site.lab.node('mn2').root, backups), backupCopy, { recursive: true });
    });

    await t.test(`its backup is restored on new hosts with ${newer.version}`, async (t) => {
      const site = await siteWith(t, 'newer', newer, 'setup');
      cpSync(backupCopy, join(site.lab.node('mn1').root, backups), { recursive: true });
      await restoreOnNewHosts(site);
      const active = await site.move('mn2');
      await assertComplete(t, site, active, newer, saved);
      if (newer.engine === 'postgresql') await repairClosedSchema(t, site, active);
    });
  });
}

async function siteWith(t: Test, name: string, server: ServerVersion, movedBy: SiteChoices['movedBy']): Promise<Site> {
  const { engine, profile } = server;
  const layers = await ensureServerLayers(server, { log: (line) => t.comment(line) });
  return freshSite(t, `versions-${name}-${engine}`, { engine, profile, layers, movedBy });
}

/** Leaves the backup on mn2. */
async function setUpMoveAndRestore(t: Test, site: Site, server: ServerVersion): Promise<SavedSite> {
  for (const { name } of site.lab.nodes) await site.setUp(name);
  const mn1 = await site.waitActive('mn1');
  await site.waitServed();
  await undoMistake(t, site);
  await site.xcat(mn1, 'chtab', 'node=cn1', 'nodelist.comments=Größe');
  const saved = { data: await createSiteData(site, mn1), rows: await allRows(site, mn1) };
  t.match(saved.rows.join('\n'), /^nodelist\.csv:"cn1"/m, 'the rows to compare have been read');

  const mn2 = await site.move('mn2');
  t.same(await runNightlyJob(mn2), { code: 0, output: '' }, 'the backup succeeds');
  await loseStorage(site, mn2);
  await restoreInPlace(mn2);
  await assertComplete(t, site, await site.waitActive(), server, saved);
  return saved;
}

async function restoreOnNewHosts(site: Site): Promise<void> {
  const { onFirst, onSecond } = newHostsCommands();
  for (const command of onFirst) await type(site.lab.node('mn1'), command);
  for (const command of onSecond) await type(site.lab.node('mn2'), command);
  await site.waitActive('mn1');
}

async function assertComplete(
  t: Test,
  site: Site,
  active: LabNode,
  server: ServerVersion,
  saved: SavedSite,
): Promise<void> {
  const version = await sql(site, active, 'SELECT version()');
  t.match(version, new RegExp(`^(PostgreSQL )?${server.version}\\.`), 'the intended version runs');
  t.strictSame(await allRows(site, active), saved.rows, 'every row is back');
  await assertRestored(t, site, active, saved.data);
  await assertCreatesTable(t, site, active);
}

/** The rows of all tables except the logs, each with the name of its table. */
async function allRows(site: Site, active: LabNode): Promise<string[]> {
  await site.xcat(active, 'dumpxCATdb', '-p', '/root/rows');
  const rows = await type(active, 'cd /root/rows && grep -a -v "^#" *.csv && rm -r /root/rows');
  return rows.split('\n').sort();
}

/** xCAT creates a missing table when it is first written, as it does with the new tables of a release. */
async function assertCreatesTable(t: Test, site: Site, active: LabNode): Promise<void> {
  await sql(site, active, 'DROP TABLE IF EXISTS passwd');
  await site.xcat(active, 'chtab', 'key=ipmi', 'passwd.username=created');
  t.equal(await sql(site, active, 'SELECT username FROM passwd'), 'created\n', 'xCAT can create a table');
}

/** Takes the privilege away again, which is the state of a site that has loaded the dump by hand. */
async function repairClosedSchema(t: Test, site: Site, active: LabNode): Promise<void> {
  const finding = async () => (await check(active)).find(({ id }) => id === 'database-schema');
  const ofOtherAccount = await sql(site, active, "SELECT has_schema_privilege('root', 'public', 'CREATE')");
  t.equal(ofOtherAccount, 'f\n', "the restore has opened the schema only to xCAT's account");

  await sql(site, active, 'REVOKE CREATE ON SCHEMA public FROM xcatadm');
  const found = await finding();
  t.match(found, { state: 'warning', evidence: 'xcatadm may not create tables' });
  await type(active, /runuser .*'/.exec(found.advice)[0]);
  t.equal((await finding()).state, 'ok', 'the printed command repairs it');
  await assertCreatesTable(t, site, active);
}

/** Runs a statement in xCAT's database as the server's administrator. */
function sql(site: Site, active: LabNode, statement: string): Promise<string> {
  if (site.engine.name === 'mariadb') return active.run(['mariadb', '-N', 'xcatdb', '-e', statement]);
  return active.run(['runuser', '-u', 'postgres', '--', 'psql', '-qAt', '-d', 'xcatdb', '-c', statement]);
}
