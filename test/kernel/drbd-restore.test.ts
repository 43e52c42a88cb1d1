import { test } from 'tap';
import {
  assertRestored,
  createSiteData,
  guideCommands,
  returnCommand,
  runNightlyJob,
  type,
} from '../cluster/support/backup-steps';
import { blankPair, setUpReplicated, waitPromotable } from './drbd-pair';

test('a pair on DRBD is restored from its nightly backup', async (t) => {
  const site = await blankPair(t, 'drbd-restore', { dataDiskMb: 256 });
  const active = await setUpReplicated(site);

  await t.test('a backup is restored onto a new file system', async (t) => {
    await waitPromotable(site.other(active));
    const before = await createSiteData(site, active);
    for (const node of [site.other(active), active]) t.same(await runNightlyJob(node), { code: 0, output: '' });

    const [stop = '', ...commands] = guideCommands('Destroyed storage', 'restoring.md');
    await type(active, `set -e; ${stop}; crm resource stop fs-xcat; crm_resource --wait`);
    await type(active, 'set -e; mkfs.ext4 -qF /dev/drbd0; crm resource start fs-xcat; crm_resource --wait');
    for (const command of commands) t.comment(await type(active, command));
    await assertRestored(t, site, await site.waitActive(active.name), before);
  });

  await t.test('the running pair goes back to that backup, and returns', async (t) => {
    await type(active, 'touch /etc/xcat/newer');
    const output = await type(active, guideCommands('Damaged data').at(-1) ?? '');
    t.notMatch(await type(await site.waitActive(active.name), 'ls /etc/xcat'), 'newer');
    await type(active, returnCommand(output));
    t.match(await type(await site.waitActive(active.name), 'ls /etc/xcat'), 'newer');
  });
});
