import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitUntil } from '../lab/processes';
import {
  assertRestored,
  backups,
  confirmed,
  createSiteData,
  freshSite,
  guideCommands,
  killRestore,
  limit,
  returnCommand,
  runNightlyJob,
  type,
} from './support/backup-steps';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { guideBlocks } from './support/guide-commands';

// A pair on PostgreSQL and --device, whose backups are on each host's own disk.

const choices = { ...deviceChoices, engine: 'postgresql', movedBy: 'setup' } as const;
const shell = (node: LabNode, line: string) => node.exec(['sh', '-c', confirmed(line)], limit);

test('a pair on a shared disk goes back to its newest backup', async (t) => {
  const site = await freshSite(t, 'backup-restore-device', choices);
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const { directory } = site;
  await setUpOnDevice(site);
  await site.waitActive('mn1');
  const before = await createSiteData(site, mn1);
  t.same(await runNightlyJob(mn1), { code: 0, output: '' });
  const older = (await type(mn1, `ls -d ${backups}/*`)).trim();
  await site.move('mn2');
  await type(mn2, 'echo newest >/etc/xcat/mark');
  t.same(await runNightlyJob(mn2), { code: 0, output: '' });
  const newest = (await type(mn2, `ls -d ${backups}/*`)).trim();
  await site.move('mn1');
  await site.xcat(mn1, 'rmdef', 'cn7');
  await type(mn1, 'rm /etc/xcat/mark; echo media >/install/media');

  const [dryRun = '', replace = ''] = guideCommands('Damaged data');
  const restore = `xcatha-setup restore ${backups}`;
  const isMounted = async (node: LabNode) => (await node.exec(['mountpoint', '-q', directory])).code === 0;
  const takeNewest = async () => {
    await type(mn2, `cp -a ${newest} /shared/`);
    await type(mn1, `mv /shared/xcatha-2* ${backups}/`);
  };

  await t.test('the host with the older backup names the newer one', async (t) => {
    const refused = await shell(mn1, dryRun);
    t.comment(refused.stderr);
    t.match(refused, { code: 2, stdout: /^$/, stderr: /lacks the newest backup/ });
    t.match(commandsMatching(refused.stderr, /rsync/), [`mn2:${newest}`]);
    t.match(await shell(mn2, dryRun), { code: 2, stderr: /mounted the storage on mn1/ });
    await takeNewest();
  });

  await t.test('a running pair is restored only with --replace', async (t) => {
    const refused = await shell(mn1, `${restore} 2>&1`);
    t.comment(refused.stdout);
    t.match(refused, { code: 2, stdout: /never overwrites data.*--tables.*--replace/s });
    t.ok(refused.stdout.trimEnd().split('\n').length <= 10, 'the refusal fits in ten lines');
    const plan = await shell(mn1, dryRun);
    t.comment(plan.stderr + plan.stdout);
    t.match(plan, { code: 0, stdout: /^.*\n +the management node goes down, and back to .*\d\d:\d\d\n.*--tables/ });
    t.match(await site.xcat(mn1, 'lsxcatd', '-d'), 'dbengine');
  });

  const assertDamaged = async (t: Test) => {
    await site.waitActive('mn1');
    t.notMatch(await site.xcat(mn1, 'nodels'), 'cn7', 'the pair runs on the data from before the restore');
    t.notMatch(await type(mn1, 'cibadmin --query --scope constraints'), 'keeps', 'and may move');
  };

  await t.test('a killed restore is rolled back to the old data', async (t) => {
    // This leaves target-role=Started on the member, and the preference would take the disk from a stopped group.
    await type(mn1, 'crm_resource -r xcat-vip --force --meta --set-parameter target-role --parameter-value Started');
    await type(mn1, 'crm configure location prefer g-xcat 50: mn2');
    // The restored data is complete by then. That step clears the failures before it enables the group.
    await killRestore(mn1, 'start-group', '--replace');
    await type(mn1, 'crm configure delete prefer');
    t.match(await type(mn1, 'xcatha-setup rollback'), 'rolling back: setting the present data aside');
    await assertDamaged(t);
    t.notMatch(await type(mn1, `ls ${directory}`), 'before-restore');
  });

  await t.test('damaged data is restored by one command, and another returns to it', async (t) => {
    const output = await type(mn1, replace);
    t.comment(output);
    await assertRestored(t, site, await site.waitActive('mn1'), before);
    t.equal(await type(mn1, 'cat /etc/xcat/mark /install/media'), 'newest\nmedia\n');

    const returned = await type(mn1, returnCommand(output));
    t.comment(returned);
    await assertDamaged(t);
    t.match(await shell(mn1, returnCommand(output)), { code: 2, stderr: /holds no data/ }, 'not twice');
    await type(mn1, returnCommand(returned));
    t.match(await site.xcat(await site.waitActive('mn1'), 'nodels'), 'cn7', 'the restored data was kept too');
  });

  await t.test('the newest backup is known after a new file system and a restart of the cluster', async (t) => {
    const stopDisk = guideBlocks('emergencies.md', 'Repairing the file system')[0]?.join('; ');
    const startDisk = ['crm resource start fs-xcat', 'crm resource cleanup fs-xcat'];
    await type(mn1, `rm -r ${newest}; crm resource stop g-xcat; ${stopDisk}`);
    await waitUntil(async () => !(await isMounted(mn1)) && !(await isMounted(mn2)), 300_000, 'it is unmounted');
    await Promise.all([mn1, mn2].map((node) => type(node, 'systemctl stop pacemaker')));
    await type(mn1, 'mkfs.ext4 -qF /shared/disk');
    await Promise.all([mn1, mn2].map((node) => type(node, 'systemctl start pacemaker')));
    await site.lab.cluster.waitQuorate();
    // mn2 is gone for good.
    await type(mn2, 'systemctl stop pacemaker corosync');
    for (const command of startDisk) await type(mn1, command);
    await waitUntil(() => isMounted(mn1), 300_000, 'mn1 has mounted it');

    t.match(await shell(mn1, restore), { code: 2, stderr: RegExp(`mn2\\s+wrote\\s+${newest}`) });
    t.equal(JSON.parse((await shell(mn1, 'xcatha-setup status --json')).stdout).lastBackup.path, newest);
    t.match(await type(mn1, `xcatha-setup restore ${older}`), /warning: this is not the newest backup/);
    await site.waitActive('mn1');
    t.match(await site.xcat(mn1, 'nodels'), 'cn7');
  });
});
