import { test } from 'tap';
import { runSelectionScenarios } from './scenarios/restore-selection';
import { freshSite } from './support/backup-steps';

test('some nodes or tables of a pair on MariaDB are restored', async (t) => {
  const site = await freshSite(t, 'selection-mariadb', { engine: 'mariadb', movedBy: 'setup' });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await runSelectionScenarios(t, site);
});
