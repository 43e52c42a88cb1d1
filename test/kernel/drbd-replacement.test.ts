import { test } from 'tap';
import {
  assertRestored,
  createSiteData,
  guideCommands,
  returnCommand,
  runNightlyJob,
  type,
} from '../cluster/support/backup-steps';
import { newcomer } from '../cluster/support/replacement-steps';
import { blankPair, rejoin, setUpReplicated, waitPromotable, waitReplicated } from './drbd-pair';
import { replaceHost } from './replacement';

test('a pair on DRBD recovers from the loss of each host in turn, and of its file system', async (t) => {
  const site = await blankPair(t, 'drbd-replacement', { dataDiskMb: 256 });
  const first = await setUpReplicated(site);
  const second = site.other(first);

  await t.test('a host is replaced by one with the same name', async (t) => {
    await replaceHost(t, site, first);
    await rejoin(site, first);
  });
  await t.test('the other host is replaced by one with another name and address', (t) =>
    replaceHost(t, site, second, true),
  );

  await t.test('a backup is restored onto a new file system', async (t) => {
    await second.boot();
    await site.lab.cluster.waitQuorate({ nodes: [second.name, newcomer.name] });
    await waitReplicated(second);
    await waitPromotable(second);
    await type(first, 'xcatha-failover --deactivate');
    await site.waitActive(second.name);
    const before = await createSiteData(site, second);
    for (const node of [first, second]) t.same(await runNightlyJob(node), { code: 0, output: '' });

    const [stop = '', ...commands] = guideCommands('Destroyed storage', 'restoring.md');
    await type(second, `set -e; ${stop}; crm resource stop fs-xcat; crm_resource --wait`);
    await type(second, 'set -e; mkfs.ext4 -qF /dev/drbd0; crm resource start fs-xcat; crm_resource --wait');
    for (const command of commands) t.comment(await type(second, command));
    await assertRestored(t, site, await site.waitActive(second.name), before);
  });

  await t.test('the running pair goes back to that backup, and returns', async (t) => {
    await type(second, 'touch /etc/xcat/newer');
    const output = await type(second, guideCommands('Damaged data').at(-1) ?? '');
    t.notMatch(await type(await site.waitActive(second.name), 'ls /etc/xcat'), 'newer');
    await type(second, returnCommand(output));
    t.match(await type(await site.waitActive(second.name), 'ls /etc/xcat'), 'newer');
  });
});
