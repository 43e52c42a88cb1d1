import { test } from 'tap';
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
  limit,
  moveAsideCommand,
  runNightlyJob,
  stepsOf,
  type,
  waitStopped,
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

  const [dryRun = '', stop = '', restore = ''] = guideCommands('Damaged data on a healthy disk');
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

  await t.test('damaged data is restored without formatting', async (t) => {
    const preview = await shell(mn1, `${dryRun} 2>&1`);
    t.comment(preview.stdout);
    t.match(preview, { code: 2, stdout: /extract xcat\.tar.*this plan cannot run yet.*crm resource stop g-xcat/s });
    const moveAside = moveAsideCommand(preview.stdout);
    t.match(await shell(mn1, moveAside), { code: 1, stdout: /^not done/ }, 'not while the group runs');
    t.match(await site.xcat(mn1, 'lsxcatd', '-d'), 'dbengine');

    await type(mn1, stop);
    await waitStopped(mn1);
    t.match(await shell(mn2, moveAside), { code: 1, stdout: /^not done/ }, 'not on the other host');
    await type(mn1, moveAside);
    t.match(await shell(mn1, moveAside), { code: 1, stdout: /^not done/ }, 'not twice');
    t.match(await type(mn1, `ls -A ${directory}`), /^before-restore\.\w+\ninstall\nlost\+found\ntftpboot\n$/);
    const plan = await type(mn1, dryRun);
    t.comment(plan);
    t.same(stepsOf(preview.stdout), stepsOf(plan), 'the plan was whole while the pair ran');

    t.comment(await type(mn1, restore));
    const active = await site.waitActive();
    await assertRestored(t, site, active, before);
    t.equal(await type(active, 'cat /etc/xcat/mark /install/media'), 'newest\nmedia\n');
  });

  await t.test('the newest backup is known after a new file system and a restart of the cluster', async (t) => {
    const stopDisk = guideBlocks('storage.md', 'Working on the disk by hand')[0]?.join('; ');
    const startDisk = guideCommands('A new file system on a destroyed disk');
    await type(mn1, `rm -r ${newest}; ${stop}; ${stopDisk}`);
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
