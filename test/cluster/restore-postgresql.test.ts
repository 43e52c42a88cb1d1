import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import {
  assertRestored,
  awaitNightlyBackup,
  backupStatus,
  backups,
  createSiteData,
  freshSite,
  heldTar,
  killRestore,
  limit,
  loseStorage,
  restoreInPlace,
  type,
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

  await t.test('a move ends the nightly backup, and the other node makes up for it', async (t) => {
    await mn1.writeFile('/usr/local/bin/tar', heldTar, 0o755);
    await mn1.run(['touch', '/run/hold']);
    await site.allowNightlyBackup();
    await waitUntil(async () => (await mn1.exec(['test', '-e', '/run/held'])).code === 0, 600_000, 'the backup runs');
    const mn2 = await site.move('mn2');
    t.strictSame(await backupStatus(mn2), { lastBackup: null, failedBackup: null });
    t.equal(await type(mn1, `rm /run/hold /usr/local/bin/tar; ls -A ${backups}`), '');
    const path = await awaitNightlyBackup(site, mn2);
    await site.move('mn1');
    t.match(await backupStatus(mn1), { lastBackup: { node: 'mn2', path } });
    const refused = await mn1.exec(['xcatha-setup', 'restore', backups, '--dry-run'], limit);
    t.match(refused, { code: 2, stderr: RegExp(`mn2\\s+wrote\\s+${path}`) });
    await type(mn2, `cp -a ${path} /shared/`);
    await type(mn1, `mv /shared/xcatha-2* ${backups}/`);
  });

  await loseStorage(site, mn1);
  await restoreInPlace(mn1, () => killRestore(mn1, 'restore-database'));
  await site.waitActive('mn1');
  t.same(await secretSightings(mn1, site.secret), [], 'the password is not exposed');
  const mn2 = await site.move('mn2');
  await assertRestored(t, site, mn2, before);
  t.equal(await psql(mn2, '\\c jobs', 'SELECT name FROM job'), 'Größe\n', "the site's other database");
  t.equal(await psql(mn2, 'SHOW work_mem'), '7MB\n', "the server's settings");
});
