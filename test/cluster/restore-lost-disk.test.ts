import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import {
  assertRestored,
  backups,
  confirmed,
  createSiteData,
  guideCommands,
  killRestore,
  limit,
  runNightlyJob,
  type,
} from './support/backup-steps';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';

// "A lost disk" in the guide, on a pair with PostgreSQL.

const directory = '/srv/xcat';
const [oldPath, newPath, thirdPath] = [SanDisk.path, '/dev/new', '/dev/third'];
const shell = (node: LabNode, line: string) => node.exec(['sh', '-c', `exec 2>&1; ${confirmed(line)}`], limit);
const registered = async (node: LabNode) => (await type(node, 'crm_resource -r fs-xcat -g device')).trim();
const constraints = (node: LabNode) => type(node, 'cibadmin --query --scope constraints');
/** The lab's containers have no programs for XFS. */
const commandsFor = (path: string) =>
  guideCommands('A lost disk').map((line) => line.replace('/dev/mapper/new', path).replace('mkfs.xfs', 'mkfs.ext4'));

const image = '/install/netboot/gpu';
const makeImage = `mkdir -p ${image}/rootimg; touch ${image}/rootimg/file ${image}/rootimg.cpio.gz /install/gpu.pkglist
  chtab imagename=gpu osimage.provmethod=netboot
  chtab imagename=gpu linuximage.pkglist=/install/gpu.pkglist linuximage.rootimgdir=${image}`;

test('a pair whose disk is lost is restored onto a new one', async (t) => {
  const words = ['--device', oldPath, '--fstype', 'ext4', '--serve-at-once'];
  const choices = { directory, words, engine: 'postgresql', movedBy: 'setup' } as const;
  const site = await Site.fresh('restore-lost-disk', (line) => t.comment(line), choices);
  const disks: SanDisk[] = [];
  t.teardown(async () => {
    await site.lab.down();
    for (const disk of disks) await disk.detach();
  });
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const path of [oldPath, newPath, thirdPath]) disks.push(await SanDisk.attach(site.lab, path));
  for (const node of [mn1, mn2]) await type(node, `mkdir -p ${directory}`);
  await type(mn1, `mount ${oldPath} ${directory}`);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1');
  const before = await createSiteData(site, mn1);
  await site.xcat(mn1, 'sh', '-ec', makeImage);
  t.same(await runNightlyJob(mn1), { code: 0, output: '' });
  await type(mn1, `cp -a ${backups} /shared/backups`);
  await type(mn2, `cp -a /shared/backups ${backups}`);
  const [mkfs = '', restore = ''] = commandsFor(newPath);
  const usual = await constraints(mn1);

  await t.test('only an empty file system is taken', async (t) => {
    await type(mn2, `mount ${newPath} /mnt`);
    t.match(await shell(mn1, restore), { code: 2, stdout: /on mn2, .*\/dev\/new/s }, 'the other host has it mounted');
    await type(mn2, 'mkdir /mnt/home; umount /mnt');
    t.match(await shell(mn2, restore), { code: 2, stdout: /holds data \(home\)/ });
    await type(mn2, `wipefs -a ${newPath}`);
    t.match(await shell(mn2, restore), { code: 2, stdout: /has no file system/ });
    await type(mn2, mkfs);
    const plan = await type(mn2, `${restore} --dry-run`);
    t.comment(plan);
    t.match(plan, /\[to do\]\n +the management node goes down, and back to/);
    t.equal(await registered(mn1), oldPath);
  });

  await t.test('a rollback returns to the old disk', async (t) => {
    await killRestore(mn2, 'restore-files', `--device ${newPath}`);
    t.equal(await registered(mn1), newPath);
    t.comment(await type(mn2, 'xcatha-setup rollback'));
    t.equal(await registered(mn1), oldPath);
    t.match(await site.xcat(await site.waitActive(), 'nodels'), 'cn7');
    t.equal(await constraints(mn1), usual);
  });

  await t.test('the disk is gone', async (t) => {
    for (const node of [mn1, mn2]) await type(node, `rm ${oldPath}`);
    await type(mn1, 'crm --wait resource stop fs-xcat; crm resource start fs-xcat');
    const failures = () => type(mn1, 'crm_mon -1rf');
    await waitUntil(async () => /Failed Resource Actions/.test(await failures()), 300_000, 'it cannot be mounted');
    t.comment(await type(mn2, restore));
    const active = await site.waitActive();
    const status = async () => (await shell(active, 'xcatha-setup status')).stdout;
    t.match(await status(), /not packed since the restore.*packimage gpu/s);
    await type(active, `touch ${image}/rootimg.cpio.gz`);
    t.notMatch(await status(), 'packimage');
    await assertRestored(t, site, active, before);
    t.equal(await constraints(mn1), usual);
    await site.move(site.other(active).name);
    t.match(await site.xcat(site.other(active), 'nodels'), 'cn7', 'the other host takes over');
    t.match(await type(site.other(active), 'xcatha-setup'), /nothing to do/);
  });

  await t.test('the other host is off, and the first run is killed', async (t) => {
    await type(mn2, 'systemctl stop pacemaker corosync');
    await site.waitActive('mn1');
    await killRestore(mn1, 'restore-disk', `--device ${thirdPath}`);
    t.match(await shell(mn1, restore), { code: 2, stdout: /onto \/dev\/third was interrupted/ });
    const output = await type(mn1, commandsFor(thirdPath)[1] ?? '');
    t.comment(output);
    t.match(output, 'mn2 has not tested /dev/third');
    t.same(await site.xcat(await site.waitActive('mn1'), 'nodels', 'cn7'), 'cn7\n');
    t.equal(await registered(mn1), thirdPath);
  });
});
