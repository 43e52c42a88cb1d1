import { test } from 'tap';
import type { LabNode } from '../lab';
import {
  assertRestored,
  backups,
  confirmed,
  createSiteData,
  freshSite,
  guideCommands,
  killRestore,
  limit,
  stepsOf,
  type,
  waitStopped,
} from './support/backup-steps';

// Storage that both hosts mount, attached by symbolic links, with paths of --share. The backup has /install.

const shell = (node: LabNode, line: string) => node.exec(['sh', '-c', `exec 2>&1; ${confirmed(line)}`], limit);

test('damaged data on storage that both hosts mount is restored', async (t) => {
  const site = await freshSite(t, 'backup-restore-healthy', {
    attach: 'symlink',
    words: ['--share', '/srv/site', '--share', '/srv/named'],
  });
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const { directory } = site;
  await type(
    mn1,
    'mkdir /srv/site /srv/named /var/added; echo saved | tee /srv/site/state /srv/named/state; useradd ann',
  );
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await site.waitActive('mn1');
  const before = await createSiteData(site, mn1);
  await type(mn1, `xcatha-setup backup /shared/backups --with-install && cp -a /shared/backups ${backups}`);
  await type(mn2, `cp -a /shared/backups ${backups}`);
  await type(mn1, 'xcatha-setup --share /var/added --yes');
  await type(mn2, 'xcatha-setup');
  await type(
    mn1,
    `echo later | tee /srv/site/state /srv/named/state /var/added/state /install/later ${directory}/var/own; userdel ann`,
  );

  const [dryRun = '', restore = ''] = guideCommands('Damaged data');
  await type(mn1, 'crm configure property maintenance-mode=true');
  const inMaintenance = await shell(mn1, dryRun);
  t.comment(inMaintenance.stdout);
  t.match(inMaintenance, {
    code: 2,
    stdout: /stop g-xcat.*before-restore.*extract install\.tar.*maintenance-mode=false/s,
  });
  t.notMatch(inMaintenance.stdout, 'when the work is done');
  const asJson = await mn2.exec(['sh', '-c', `${dryRun} --json`], limit);
  t.equal(asJson.code, 2);
  t.match(JSON.stringify(JSON.parse(asJson.stdout)), 'restore-files', 'the passive node shows the plan too');

  await type(mn1, `crm resource stop g-xcat; crm configure property maintenance-mode=false`);
  await waitStopped(mn1);
  await type(mn1, `echo damaged >${directory}/.xcatha/manifest.json`);
  t.match(stepsOf(await type(mn2, dryRun)).join(), 'is set aside [to do]', 'also with a damaged manifest');

  await killRestore(mn2, 'links', '--replace --take-back /srv/named');
  t.match(await shell(mn1, restore), { code: 2, stdout: /restore on mn2 has not finished/ });
  await type(mn2, restore);
  const active = await site.waitActive();
  await assertRestored(t, site, active, before);
  t.equal(await type(active, `cat /srv/site/state /var/added/state ${directory}/var/own`), 'later\nlater\nlater\n');
  t.equal(await type(active, 'cat /srv/named/state'), 'saved\n', 'only the path that is named goes back');
  for (const node of [mn1, mn2]) t.notMatch(await node.readFile('/etc/passwd'), /^ann:/m, 'no deleted account returns');
  t.equal(await type(active, `test ! -e /install/later && cat ${directory}/before-restore.*/install/later`), 'later\n');
  const back = await shell(active, `xcatha-setup restore ${directory}/before-restore.* --replace`);
  t.match(back, { code: 2, stdout: /has no usable manifest/ }, 'there is no return to data that cannot start');
});
