import { test } from 'tap';
import { runSelectionScenarios } from './scenarios/restore-selection';
import { freshSite } from './support/backup-steps';
import { deviceChoices, setUpOnDevice } from './support/device-pair';

test('some nodes or tables of a pair on PostgreSQL with --device are restored', async (t) => {
  const site = await freshSite(t, 'selection-postgresql', { ...deviceChoices, engine: 'postgresql', movedBy: 'setup' });
  await setUpOnDevice(site);
  await runSelectionScenarios(t, site);
});
