import { dirname } from 'node:path';
import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { addOwnResources, liveIn } from './sites/hand-edited';
import { firstSurvey, survey } from './sites/survey';
import {
  assertRestored,
  awaitNightlyBackup,
  backups,
  createSiteData,
  freshSite,
  heldTar,
  killRestore,
  limit,
  loseStorage,
  restoreInPlace,
  runNightlyJob,
  type SiteData,
  type,
} from './support/backup-steps';
import { check } from './support/check-results';
import type { Site } from './support/site';

// The shared storage of a pair on SQLite is lost, and restored on the second node, whose own certificates and keys are different ones.

const backup = ['xcatha-setup', 'backup', backups];
const restore = ['xcatha-setup', 'restore', backups, '--yes'];
const bootFile = '/tftpboot/xcat/xnba/nodes/cn1';
/** Its node is being installed at the time of the backup. */
const ipxeBootFile = '/tftpboot/xcat/ipxe/nodes/cn8';
const oldBootFile = '/tftpboot/xcat/xnba/nodes/cn9.uefi';
/** Without the time of the last cleanup, which Pacemaker writes there itself. */
const readCib = 'cibadmin -Q -o configuration | grep -v last-lrm-refresh';

/** An image with files below and outside /install, media that the node's own disk lacks, and a second user. */
const ownWork = `set -e; mkdir -p /install/custom /install/prescripts /install/rhels9/x86_64 /srv/gpu
  echo '#INCLUDE:/srv/gpu/more.pkglist#' >/install/custom/gpu.pkglist; echo vim >/srv/gpu/more.pkglist; echo saved >/srv/gpu/gpu.tmpl
  echo true >/install/prescripts/own; rm /install/old; head -c 2M /dev/zero >/install/rhels9/x86_64/big.rpm
  printf %032d, 0 >/install/rhels9/x86_64/.fingerprint
  chtab osdistroname=rhels9-x86_64 osdistro.dirpaths=/install/rhels9/x86_64
  chtab imagename=gpu linuximage.pkglist=/install/custom/gpu.pkglist linuximage.template=/srv/gpu/gpu.tmpl
  mkdir -p /srv/sync /etc/sudoers.d; echo saved | tee /srv/sync/edited /srv/sync/deleted; echo '#' | tee /etc/sudoers.d/old /etc/sudoers.d/kept
  echo '#revoked' >>/root/.ssh/authorized_keys
  printf '%s -> /tmp/\\n' '/srv/sync/*' '/etc/sudoers.d/*' /root/.ssh/authorized_keys >/install/custom/gpu.synclist
  chtab imagename=gpu osimage.synclists=/install/custom/gpu.synclist
  useradd -m bob; install -d -o bob /home/bob/.xcat; echo key >/home/bob/.xcat/client-cred.pem
  useradd -m alice; install -d -o alice /home/alice/.xcat; install -o alice -m 600 /root/.xcat/ca.pem /home/alice/.xcat/client-cred.pem`;
/** What the administrator changes after the backup. */
const laterWork = `set -e; echo later >/srv/sync/edited; rm /srv/sync/deleted /etc/sudoers.d/old
  sed -i /#revoked/d /root/.ssh/authorized_keys; usermod -L -e 1 alice`;
const ownFiles =
  'find install/custom install/prescripts /srv/gpu /home/alice/.xcat -type f -printf "%p %u %m " -exec md5sum {} \\; | sort -k4';

test('a pair is backed up, and restored after the loss of its storage', async (t) => {
  const site: Site = await freshSite(t, 'backup-restore', { words: ['--share', '/srv/site', '--prefer', 'mn1'] });
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await mn1.run(['mkdir', '/srv/site']);
  await liveIn(site, mn1);
  await addOwnResources(mn1);
  await mn2.writeFile(oldBootFile, '#!gpxe\nimgargs kernel inst.ks=http://mn2/install/autoinst/cn9\n');
  for (const node of [mn1, mn2]) await node.writeFile('/install/old', 'deleted after the set-up\n');
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await site.waitActive('mn1');
  const before: SiteData = await createSiteData(site, mn1);
  await mn1.writeFile('/srv/site/state', 'of the site\n');
  for (const file of [bootFile, `${bootFile}.uefi`]) await mn1.writeFile(file, '#!gpxe\n#boot\nexit\n');
  await mn1.run(['mkdir', '-p', dirname(ipxeBootFile)]);
  await mn1.writeFile(
    ipxeBootFile,
    '#!gpxe\n#install rhels9-x86_64-compute\nimgfetch -n kernel http://xcatmn/vmlinuz\n',
  );
  const listing = (node: LabNode) => type(node, `ls -A ${backups}`);

  await t.test('a backup is complete or absent', async (t) => {
    for (const inside of [`${site.directory}/backups`, '/install/backups'])
      t.match(await mn1.exec(['xcatha-setup', 'backup', inside]), { code: 2, stderr: /would be lost with it/ });
    await type(mn1, `mount --mkdir -t tmpfs -o size=64k tmpfs ${backups}`);
    t.match(await mn1.exec(backup, limit), { code: 1, stderr: /no backup was made: .*(full|No space)/ });
    t.equal(await listing(mn1), '', 'nothing stays on a full disk');
    await mn1.run(['umount', backups]);

    await mn1.writeFile('/usr/local/bin/tar', heldTar, 0o755);
    await mn1.run(['touch', '/run/hold']);
    await type(mn1, `${backup.join(' ')} & while kill -0 $! && ! rm /run/held; do sleep 0.2; done; kill -9 $!`);
    t.match(await listing(mn1), /^\.xcatha-partial-\S+\n$/, 'a killed run leaves a hidden directory');

    const held = mn1.exec(backup, limit);
    await waitUntil(async () => (await mn1.exec(['test', '-e', '/run/held'])).code === 0, 240_000, 'the backup runs');
    t.match(await mn1.exec(backup), { code: 2, stderr: /another backup/ });
    await site.move('mn2');
    t.match(await held, { code: 1, stderr: /no backup was made: the management node was stopped or moved/ });
    t.equal(await listing(mn1), '', 'and the next run has removed it');
    await mn1.run(['rm', '/run/hold', '/usr/local/bin/tar']);
  });

  await type(mn1, "mkdir -p /etc/sudoers.d; echo '#' >/etc/sudoers.d/kept");
  await site.xcat(mn2, 'sh', '-c', ownWork);
  const listOwnFiles = () => type(mn2, `cd ${site.directory}; ${ownFiles}`);
  const saved = await listOwnFiles();
  const served = await firstSurvey(t, site, mn2, site.lab.vip);
  const missing = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'data-missing');

  await t.test('a backup says what it leaves out', async (t) => {
    const { stdout, stderr } = await mn2.exec(['xcatha-setup', 'backup', '/root/backups'], limit);
    t.match(stdout, /^\/root\/backups\/xcatha-\w+\n$/);
    t.match(stderr, /left out: \/install\/rhels9\/x86_64: installation media \(copycds\), 2\.0 MiB/);
    t.match(await missing(mn2), { state: 'ok' });
  });

  await t.test('the timer backs the active node up', async (t) => {
    await awaitNightlyBackup(site, mn2);
    t.same(await runNightlyJob(mn1), { code: 0, output: '' }, "a site's own job does nothing on the passive node");
    t.equal(await listing(mn1), '');
    t.equal(await type(mn2, `find ${backups} -perm /077`), '', 'only root can read it');
    t.match(await type(mn2, `cd ${backups}/xcatha-* && sha256sum --check SHA256SUMS`), /sqlite\.tar: OK/);
    t.match(await mn2.exec(restore, limit), { code: 2, stderr: /holds data set .* never overwrites data/ });
  });

  await t.test('without the storage, the errors point to xcatha-setup restore', async (t) => {
    await type(mn2, laterWork);
    // That has the changes saved.
    await check(mn2);
    await loseStorage(site, mn2);
    await mn2.run(['mkdir', '-p', site.directory]);
    const failures = () => mn1.run(['crm_mon', '-1rf']);
    await waitUntil(
      async () => /\[no-manifest\].*xcatha-setup restore/.test(await failures()),
      300_000,
      'a start fails',
    );
    for (const node of [mn1, mn2]) t.match(await runNightlyJob(node), { code: 1, output: /no backup was made/ });
    for (const words of [[], ['remove']])
      t.match(await mn1.exec(['xcatha-setup', ...words], limit), { code: 2, stderr: /xcatha-setup restore/ });
  });

  await type(mn2, 'echo later >/srv/gpu/gpu.tmpl; rm -r /srv/gpu/more.pkglist /home/alice/.xcat; userdel -r bob');
  const changed = () => type(mn2, 'grep -r . /srv/gpu; ls -A /home/alice /var/lib/xcatha');
  const snapshot = () =>
    type(
      mn2,
      `${readCib}; find ${site.directory} /var/lib/xcatha/journal.json -type f ! -name 'owner.*' -exec md5sum {} +`,
    );
  const configuration = await type(mn2, readCib);

  await t.test('a damaged backup is refused with nothing changed', async (t) => {
    const unchanged = await snapshot();
    await type(
      mn2,
      `cp -a ${backups}/xcatha-* /root/damaged; printf X | dd of=/root/damaged/xcat.tar bs=1 seek=9000 conv=notrunc`,
    );
    const refused = await mn2.exec(['xcatha-setup', 'restore', '/root/damaged', '--yes'], limit);
    t.match(refused, { code: 2, stderr: /xcat\.tar is damaged/ });
    t.equal(await snapshot(), unchanged);
  });

  await t.test('a restore that is killed can be rolled back', async (t) => {
    const own = await changed();
    await killRestore(mn2, 'links', '--take-back /srv/gpu/gpu.tmpl');
    await mn2.run(['xcatha-setup', 'rollback', '--yes'], limit);
    t.equal(await changed(), own, "the node's own files are as they were");
    t.equal(await type(mn2, `ls ${site.directory}`), '', 'the storage is empty again');
    t.notMatch(await mn2.run(['cibadmin', '-Q', '-o', 'resources']), 'Stopped', 'and the group is not left stopped');
  });

  await t.test("the guide's commands bring the pair back, also after a kill", async (t) => {
    let planned: string[] = [];
    const output = await restoreInPlace(mn2, async () => {
      await killRestore(mn2, 'restore-files', '--take-back /srv/gpu/gpu.tmpl');
      planned = JSON.parse(await mn2.run(['xcatha-setup', 'restore', backups, '--dry-run', '--json'], limit)).warnings;
    });
    const printed = output
      .split(/^.*?warning: /m)
      .slice(1)
      .map((text) => text.replace(/\s+/g, ' ').slice(0, 30));
    t.same(
      printed,
      planned.map((text) => text.slice(0, 30)),
      'the plan had all warnings, and each is printed once',
    );
    t.match(
      output,
      /without what the backup has left out, except for what is on the disk of mn2: \/install, \/tftpboot/,
    );
    const active = await site.waitActive('mn1');
    t.notMatch(output, /make this again: \/install\/netboot/, 'an image without a root is saved');
    await assertRestored(t, site, active, before);
    t.strictSame(await survey(site, active, site.lab.vip), served, "the site's services and data are unchanged");
    t.notMatch(output, /has no account bob|copy them to the other node/);
    for (const node of [mn1, mn2]) {
      t.equal(await type(node, 'cat /srv/gpu/*'), 'saved\nvim\n', `${node.name}: a named and a lost file come back`);
      t.equal(await type(node, 'grep -r . /srv/sync'), '/srv/sync/edited:later\n', 'an edit and a deletion stay');
      const revoked = 'ls /etc/sudoers.d; cat /root/.ssh/authorized_keys; true';
      t.notMatch(await type(node, revoked), /^old$|#revoked/m, "so do those of the host's own files");
      const accounts = () => type(node, 'cat /etc/passwd /etc/shadow');
      await waitUntil(
        async () => !/^bob:/m.test(await accounts()),
        240_000,
        `${node.name} has lost the deleted account`,
      );
      t.match(await accounts(), /^alice:!.*:1:$/m, 'a locked account stays locked');
    }
    t.match(output, /make this again: \/install\/rhels9\/x86_64: installation media/);
    t.match(output, /\/install\/rhels9\/x86_64 \(osdistro\.dirpaths of rhels9-x86_64\) is missing/);
    t.equal(await listOwnFiles(), saved, "the site's own files");
    t.equal(
      await type(mn2, 'cat /var/lib/xcatha/replaced-by-*/srv/gpu/gpu.tmpl'),
      'later\n',
      'a replaced file is kept',
    );
    t.equal((await active.exec(['test', '-e', '/install/old'])).code, 1, 'a deleted file does not come back');
    t.match(await missing(active), { state: 'warning', evidence: /^(?!.*gpu\.tmpl).*rhels9\/x86_64/ });
    t.equal(await active.readFile('/srv/site/state'), 'of the site\n', 'a path of --share');
    t.match(await active.readFile(bootFile), '#boot', 'an installed node still boots from its disk');
    t.equal((await active.exec(['test', '-e', oldBootFile])).code, 1, 'and no old file reinstalls one');
    t.equal(await active.readFile(ipxeBootFile), '#!gpxe\n#boot\nexit\n', 'nor is an installation repeated');
    const settings = (text: string) => text.match(/<(nvpair|primitive|rsc_\w+) .*/g);
    t.same(settings(await type(mn2, readCib)), settings(configuration));
    t.match(await type(mn2, 'xcatha-setup'), /nothing to do/);
  });
});
