import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { commandsMatching } from '../../lab/command-lines';
import { releasePackage } from '../../packaging/releases';
import { otherDatabases } from '../sites/other-databases';
import { assertRestored, backups, createSiteData, freshSite, limit, loseStorage, type } from '../support/backup-steps';
import { backUp, restoreTables, tableContents } from '../support/table-steps';

// A server's databases, an edited image and media, in a backup of today's format and in one that 0.11.0 makes, which has format 1.

const root = '/install/netboot/edited/rootimg';
const media = '/install/rhels9/x86_64';

const makeImage = `
  mkdir -p ${root}/etc ${root}/proc ${media}/BaseOS ${media}/AppStream
  echo vim >/install/edited.pkglist
  head -c 2M /dev/zero >${root}/../rootimg.cpio.gz
  echo iso | tee ${media}/BaseOS/repomd.xml >${media}/AppStream/iso.rpm
  printf %032d, 0 >${media}/.fingerprint
  . /etc/profile.d/xcat.sh
  chtab imagename=edited osimage.provmethod=netboot osimage.osvers=rhels9 osimage.osarch=x86_64
  chtab imagename=edited linuximage.pkglist=/install/edited.pkglist linuximage.pkgdir=${media} linuximage.rootimgdir=/install/netboot/edited`;

const editImage = `
  echo own | tee ${root}/etc/motd ${media}/BaseOS/repomd.xml >${media}/BaseOS/added.rpm
  chown 1234 ${root}/etc/motd
  python3 -c "import os; os.setxattr('${root}/etc/motd', 'user.mark', b'own')"`;

const surveyImage = `
  cat ${root}/etc/motd ${media}/*/*; stat -c '%u %s' ${root}/etc/motd ${root}/../rootimg.cpio.gz; ls -A ${root}/proc
  python3 -c "import os; print(os.getxattr('${root}/etc/motd', 'user.mark'))"`;

export async function restoreFormats(t: Test, engine: keyof typeof otherDatabases): Promise<void> {
  const site = await freshSite(t, `restore-formats-${engine}`, {
    engine,
    movedBy: 'setup',
    words: ['--prefer', 'mn1'],
  });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  const mn1 = await site.waitActive('mn1');
  const { client, create, change, survey, surveyOfRoles, intoScratch } = otherDatabases[engine];
  const query = (input: string) => mn1.run(['sh', '-c', client], { ...limit, input });
  const script = (node: LabNode, text: string) => node.run(['bash', '-ec', text], limit);
  const restore = async (backup: string) => {
    await loseStorage(site, mn1);
    await type(mn1, `crm resource stop g-xcat; mkdir -p ${site.directory}`);
    const output = await type(mn1, `xcatha-setup restore ${backup}`);
    t.comment(output);
    await site.waitActive('mn1');
    return output;
  };

  const before = await createSiteData(site, mn1);
  await query(create);
  const databases = await query(survey);
  const roles = await query(surveyOfRoles);
  execFileSync('dpkg-deb', ['--extract', await releasePackage('1ffc02ca'), join(site.lab.sharedDirectory, 'release')]);
  const old = (await mn1.run(['/shared/release/usr/sbin/xcatha-setup', 'backup', '/root/old'], limit)).trim();
  t.match(await mn1.readFile(`${old}/backup.json`), '"format": 1,');

  await script(mn1, makeImage);
  const weekly = (await mn1.run(['xcatha-setup', 'backup', backups, '--with-install'], limit)).trim();
  await script(mn1, editImage);
  const image = await script(mn1, surveyImage);
  await mn1.run(['mount', '-t', 'proc', 'proc', `${root}/proc`]);
  await query('CREATE DATABASE Größe;');
  const nightly = await backUp(mn1, backups);
  await mn1.run(['umount', `${root}/proc`]);

  await t.test('no file of a backup changes a live database when it is loaded into a scratch database', async (t) => {
    await query(`CREATE DATABASE scratch; ${change}`);
    await site.xcat(mn1, 'chtab', 'key=later', 'site.value=1');
    const live = async () => [await query(survey), await tableContents(site, mn1)];
    const changed = await live();
    await script(mn1, `for file in ${nightly}/*.sql; do ${intoScratch} <"$file" || true; done`);
    t.strictSame(await live(), changed);
    t.match(await script(mn1, `echo 'SELECT * FROM site; SELECT * FROM job;' | ${intoScratch}`), /xcatdport/);
  });

  await t.test('the tables come back from both formats', async (t) => {
    for (const backup of [nightly, old]) {
      await site.xcat(mn1, 'chtab', 'key=later', 'site.value=1');
      t.match(await restoreTables(mn1, backup), { code: 0 });
      t.notMatch((await tableContents(site, mn1)).site, /^later/m);
    }
  });

  await t.test("today's format is restored whole, with the media of the weekly backup", async (t) => {
    const output = await restore(nightly);
    t.strictSame([await query(survey), await query(surveyOfRoles)], [databases, roles]);
    t.match(output, weekly);
    t.match(output, 'packimage edited');
    t.equal(await script(mn1, surveyImage), image);
    await script(mn1, `echo iso >${media}/BaseOS/repomd.xml; touch -d 2020-01-01 ${media}/BaseOS/repomd.xml`);
    await type(mn1, commandsMatching(output, /tar -xi/)[0]);
    t.equal(await script(mn1, surveyImage), image, 'the printed command repairs what copycds overwrites');
  });

  await t.test('format 1 is restored whole', async (t) => {
    await restore(old);
    t.equal(await query(survey), databases);
    await assertRestored(t, site, mn1, before);
  });
}
