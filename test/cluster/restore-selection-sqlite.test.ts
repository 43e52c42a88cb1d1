import { test } from 'tap';
import { runSelectionScenarios } from './scenarios/restore-selection';
import { freshSite } from './support/backup-steps';

test('some nodes or tables of a pair on SQLite are restored', async (t) => {
  const site = await freshSite(t, 'selection-sqlite', {});
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await runSelectionScenarios(t, site);
});
