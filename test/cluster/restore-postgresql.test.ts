import { test } from 'tap';
import type { LabNode } from '../lab';
import {
  assertRestored,
  createSiteData,
  freshSite,
  killRestore,
  loseStorage,
  restoreInPlace,
  runNightlyJob,
} from './support/backup-steps';
import { secretSightings } from './support/secret-search';

// Restored on the first node, whose own server still has xCAT's tables from before the set-up.

function psql(node: LabNode, ...statements: string[]): Promise<string> {
  const commands = statements.flatMap((statement) => ['-c', statement]);
  return node.run(['runuser', '-u', 'postgres', '--', 'psql', '-qAt', '-v', 'ON_ERROR_STOP=1', ...commands]);
}

test('a pair on PostgreSQL is restored', async (t) => {
  const site = await freshSite(t, 'backup-restore-postgresql', { engine: 'postgresql', words: ['--prefer', 'mn1'] });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  const mn1 = await site.waitActive('mn1');
  const before = await createSiteData(site, mn1);
  await psql(mn1, 'CREATE DATABASE jobs', '\\c jobs', "CREATE TABLE job AS SELECT 'Größe' AS name");
  await psql(mn1, "ALTER SYSTEM SET work_mem = '7MB'");
  t.same(await runNightlyJob(mn1), { code: 0, output: '' });

  await loseStorage(site, mn1);
  await restoreInPlace(mn1, () => killRestore(mn1, 'restore-database'));
  await site.waitActive('mn1');
  t.same(await secretSightings(mn1, site.secret), [], 'the password is not exposed');
  const mn2 = await site.move('mn2');
  await assertRestored(t, site, mn2, before);
  t.equal(await psql(mn2, '\\c jobs', 'SELECT name FROM job'), 'Größe\n', "the site's other database");
  t.equal(await psql(mn2, 'SHOW work_mem'), '7MB\n', "the server's settings");
});
