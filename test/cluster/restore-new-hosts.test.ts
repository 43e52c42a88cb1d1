import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { generousMs } from './clients/client';
import { addAccount, addOwnResources, liveIn } from './sites/hand-edited';
import { firstSurvey, survey } from './sites/survey';
import {
  assertRestored,
  backups,
  createSiteData,
  freshSite,
  guideCommands,
  loseStorage,
  tablesOf,
  type,
} from './support/backup-steps';
import { problemsOf } from './support/check-results';
import { newHostsCommands } from './support/guide-commands';
import { Site } from './support/site';

// Both hosts are lost with the storage. Later the storage is lost again, and all that is left is a dumpxCATdb.

const choices = { engine: 'postgresql', movedBy: 'setup', words: ['--prefer', 'mn1'] } as const;

test('a site is restored on new hosts, and from dumpxCATdb', async (t) => {
  const old = await Site.fresh('backup-restore-old', (line) => t.comment(line), choices);
  t.teardown(() => old.lab.down());
  await liveIn(old, old.lab.node('mn1'));
  await addOwnResources(old.lab.node('mn1'));
  for (const { name } of old.lab.nodes) await old.setUp(name);
  const first = await old.waitActive('mn1');
  const before = await createSiteData(old, first);
  await type(first, 'echo image >/install/image; chown 1234:77 /install/image; setfacl -m u:4321:r /install/image');
  const image = await type(first, 'cat /install/image; getfacl -pn /install/image');
  const served = await firstSurvey(t, old, first, old.lab.vip);
  await type(first, 'xcatha-setup backup /shared/backups --with-install');
  const saved = t.testdir();
  cpSync(join(old.lab.sharedDirectory, 'backups'), saved, { recursive: true });
  await old.lab.down();

  const site = await freshSite(t, 'backup-restore-new', choices);
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  cpSync(saved, join(site.lab.sharedDirectory, 'backups'), { recursive: true });
  await type(mn1, `cp -a /shared/backups ${backups}`);

  await t.test('a backup is restored on new hosts', async (t) => {
    const { onFirst, onSecond } = newHostsCommands();
    await addAccount(mn1);
    t.match(
      await type(mn1, `xcatha-setup restore ${backups} --dry-run`),
      /not restored: the cluster resource licences/,
    );
    for (const command of onFirst) await type(mn1, command);
    t.equal(await site.lab.cluster.activeNode('xcat-services'), 'mn1', 'the first host serves at once');
    for (const command of onSecond) await type(mn2, command);
    await assertRestored(t, site, await site.waitActive('mn1'), before);
    await addOwnResources(mn1);
    t.strictSame(await survey(site, mn1, site.lab.vip), served, "the site's services and data are unchanged");
    t.equal(await type(mn1, 'cat /install/image; getfacl -pn /install/image'), image, 'with its owner and ACL');
  });

  await t.test('the tables are restored from dumpxCATdb', async (t) => {
    await site.xcat(mn1, 'chdef', 'cn1', 'usercomment=Jörg');
    await site.xcat(mn1, 'chdef', 'cn7', 'usercomment=Jörg 机房');
    const tables = await tablesOf(site, mn1);
    await site.xcat(mn1, 'dumpxCATdb', '-p', '/var/backups/xcatdb');
    t.match(await mn1.run(['cat', '-v', '/var/backups/xcatdb/nodelist.csv']), '"JM-vrg"', 'the dump has Latin-1');
    await mn1.writeFile('/var/backups/xcatdb/unknown.csv', '#key,value\n"a","b"\n');
    await loseStorage(site, mn1);
    await type(
      mn1,
      `crm resource stop g-xcat; mkdir -p ${site.directory}/install; echo kept >${site.directory}/install/own`,
    );
    await mn1.writeFile('/root/password', site.secret, 0o600);
    const output = await type(
      mn1,
      `${guideCommands('From dumpxCATdb', 'restoring.md')[0]} --database-password-file /root/password`,
    );
    t.match(output, /a dump has only the tables[\s\S]*table unknown was not restored[\s\S]*run xcatha-setup on mn2/);
    const active = await site.waitActive('mn1');
    await type(mn2, 'xcatha-setup');
    t.same(await tablesOf(site, active), tables, 'the tables are equal');
    const comments = "SELECT comments FROM nodelist WHERE node IN ('cn1', 'cn7') ORDER BY node";
    t.equal(
      await active.run(['runuser', '-u', 'postgres', '--', 'psql', '-Atc', comments, 'xcatdb']),
      'Jörg\nJörg 机房\n',
    );
    t.equal(await active.readFile('/install/own'), 'kept\n', '/install is the one that was on the storage');
    t.equal(await site.client.resolve(`cn7.${site.lab.domain}`, generousMs), '10.88.0.17', 'DNS is regenerated');
    t.same(await problemsOf(await site.move('mn2')), []);
  });
});
