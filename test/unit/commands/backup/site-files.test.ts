import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { type BackupIndex, excludedPathLines } from '../../../../lib/commands/backup/format';
import { renewBootFiles } from '../../../../lib/commands/backup/restore/boot-files';
import { saveSiteFiles } from '../../../../lib/commands/backup/site-files';
import { readLocalFile } from '../../../../lib/host/files/local-file';
import { Deadline } from '../../../../lib/ocf/deadline';
import { savedStateDirectory } from '../../../../lib/resources/saved-state/saved-state';
import { unfinishedImages } from '../../../../lib/xcat/files/images';
import { missingFileLines, missingFiles } from '../../../../lib/xcat/files/missing';
import { livedInFiles, writeFiles } from './lived-in-files';

const stop = new AbortController().signal;

async function backUp(t: Test, site: ReturnType<typeof livedInFiles>, withInstall = false) {
  const { top, directory, install, tftp, tables } = site;
  const target = join(top, 'site/keys/backups/new');
  mkdirSync(target, { recursive: true });
  const warnings: string[] = [];
  const saving = {
    directory,
    target,
    withInstall,
    stop,
    say: t.fail,
    warn: (text: string) => warnings.push(text),
  };
  const siteFiles = await saveSiteFiles(tables, { shared: [install, tftp], install: [install, tftp] }, saving);
  /** Lists an archive's members, without directories. */
  const members = (name: string) =>
    execFileSync('tar', ['-tf', join(target, name)], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.startsWith(`.${top}/`) && !line.endsWith('/'))
      .map((line) => line.slice(top.length + 2))
      .sort();
  return { siteFiles, target, members, warnings };
}

test("a backup contains all of the site's own files, and reports what it leaves out", async (t) => {
  const site = livedInFiles(t);
  const { siteFiles, members, warnings } = await backUp(t, site);
  const inSite = [
    'by variable',
    'callback.pm',
    'current.tmpl',
    'etc/a.conf',
    'gpu.synclist',
    'keys/key',
    'nodes/cn1.part',
  ];
  inSite.push('of-disabled-row', 'of-profile', 'partitions.sh', 'postinstall', 'pre.sh', 'v2/gpu.tmpl');
  t.same(members('local.tar'), ['mirror/repodata', ...inSite.map((name) => `site/${name}`)]);
  t.notMatch(siteFiles.local.join(' '), /\/bin\b/, 'a link into the operating system is not followed');
  t.same(
    members('boot.tar').filter((name) => !/^install\/(custom|own)\/|^tftp\/(pxelinux.cfg|xcat\/xnba)\//.test(name)),
    [
      'images/captured/rootimg.cpio.gz',
      'images/g[p]u/kernel',
      'images/g[p]u/notes',
      'post/otherpkgs/tool.rpm',
      'postscripts/syslog',
      'prescripts/own',
      'rhels9/x86_64/AppStream/driver.rpm',
    ].map((name) => `install/${name}`),
  );
  t.equal(members('boot.tar').length, 20);
  t.match(
    excludedPathLines(siteFiles.leftOut).map((line) => line.replace(site.top, 'TOP')),
    [
      /^left out: TOP\/install\/images\/g\[p\]u\/rootimg.cpio.gz: packed image gpu \(packimage\), (9\d|10\d) KiB$/,
      /^left out: TOP\/install\/rhels9\/x86_64: installation media \(copycds\), [23]\d\d KiB$/,
      /^left out: TOP\/tftp\/xcat\/osimage\/gpu: kernel and initrd of gpu \(nodeset\), \d/,
      /^left out: TOP: a general directory of the host$/,
      /^left out: [34]\d\d KiB in total$/,
    ],
  );
  t.same(warnings, []);
});

test('with --with-install, the files outside are saved too; a list that is too large is reported', async (t) => {
  const site = livedInFiles(t);
  writeFiles(site.top, { 'site/gpu.synclist': '#\n'.repeat(600_000) });
  const { siteFiles, target, members, warnings } = await backUp(t, site, true);
  const [piece, ...others] = readdirSync(target).sort();
  t.same(others, ['local.tar']);
  t.ok(members(piece).includes('site/gpu.synclist'));
  t.same([siteFiles.trees, siteFiles.leftOut.filter(({ isReproducible }) => isReproducible)], [[], []]);
  t.match(warnings, [/gpu\.synclist is larger than the limit of 1 MiB/]);
});

test("a restore copies only installation media and images from the node's local disk", async (t) => {
  const site = livedInFiles(t);
  const { top, install, tftp } = site;
  const { siteFiles, target } = await backUp(t, site);
  const restored = async (xcatVersion: string) => {
    const directory = join(top, xcatVersion);
    writeFiles(savedStateDirectory(directory), {
      'site.json': JSON.stringify({ installDirectory: install, tftpDirectory: tftp }),
    });
    const old = [
      'custom/gpu.pkglist',
      'custom/deleted',
      'own/mirror/was-a-directory',
      'postscripts/packaged',
      'rhels9/x86_64/media.rpm',
    ];
    writeFiles(directory + install, Object.fromEntries(old.map((name) => [name, 'old'])));
    writeFiles(directory + tftp, { 'pxelinux.cfg/cn9': '#install rhels9\n' });
    const backup = { siteFiles, files: ['boot.tar'], versions: { xcatVersion: '2.19.0' } } as unknown as BackupIndex;
    const restore = { path: target, backup, kept: [], shares: [], records: [] };
    await renewBootFiles(restore, { directory, copied: [install, tftp], xcatVersion }, { stop });
    t.match(readFileSync(`${directory}${install}/custom/gpu.pkglist`, 'utf8'), /^vim/);
    t.notMatch(readLocalFile(`${directory}${tftp}/pxelinux.cfg/cn9`) ?? '', 'install');
    return old.slice(1).filter((name) => existsSync(join(directory, install, name)));
  };
  t.same(await restored('2.19.0'), ['rhels9/x86_64/media.rpm']);
  t.same(
    await restored('2.20.0'),
    ['postscripts/packaged', 'rhels9/x86_64/media.rpm'],
    'another release keeps its own files',
  );
});

test('missing files are listed with the attribute or file that refers to them', async (t) => {
  const { top, directory, tables } = livedInFiles(t);
  const missing = async () =>
    missingFileLines(await missingFiles(tables, directory, Deadline.in(60_000)))
      .map((line) => line.replaceAll(top, ''))
      .sort();
  t.same(await missing(), [], 'unused images, disabled rows and unmatched wildcards are ignored');
  const lost = [
    'site/by variable',
    'site/v2',
    'site/keys',
    'install/custom/nested.pkglist',
    'install/prescripts',
    'install/images',
    'tftp/xcat/osimage',
  ];
  for (const name of lost) rmSync(join(top, name), { recursive: true });
  t.match(await missing(), [
    '/install/custom/nested.pkglist (include in /install/custom/lists/base.pkglist) is missing',
    '/install/images/g[p]u/kernel (image gpu) is missing',
    '/install/images/g[p]u/rootimg.cpio.gz (/tftp/xcat/xnba/nodes/cn1) is missing',
    '/install/prescripts/own (prescripts.begin of cn1',
    '/site/by variable (include in /install/custom/gpu.pkglist) is missing',
    '/site/current.tmpl (linuximage.template of gpu) is missing',
    '/site/keys (source in /site/gpu.synclist) is missing',
    '/tftp/xcat/osimage/gpu/initrd-stateless.gz (/tftp/pxelinux.cfg/cn2) is missing',
    '/tftp/xcat/osimage/gpu/kernel (/tftp/pxelinux.cfg/cn2 and 1 more) is missing',
  ]);
  t.equal((await missing()).length, 9);
});

test("Ubuntu's ISO is missing only if a node is set to install from it", async (t) => {
  const { directory, install, tftp, tables } = livedInFiles(t);
  const missing = async () => (await missingFiles(tables, directory, Deadline.in(60_000))).map(({ path }) => path);
  const iso = 'ubuntu24.04/x86_64/install.iso';
  writeFiles(install, { [iso]: '-> /root/of-the-other-host.iso' });
  t.strictSame(await missing(), []);
  writeFiles(tftp, {
    'xcat/ipxe/nodes/cn6': `imgargs kernel netboot=url url=http://[2001:db8::1]:80${install}/${iso} quiet\n`,
  });
  t.strictSame(await missing(), [`${install}/${iso}`]);
});

test('a file whose name xcatd has garbled is not called missing', async (t) => {
  const { directory, tables } = livedInFiles(t);
  const notification = [{ filename: '/root/J??rg.pm' }, { filename: '/root/absent.pm' }];
  const missing = await missingFiles({ ...tables, notification }, directory, Deadline.in(60_000));
  t.strictSame(
    missing.map(({ path }) => path),
    ['/root/absent.pm'],
  );
});

test('an image whose packimage was cut off is listed as unfinished', async (t) => {
  const { install, directory, tables } = livedInFiles(t);
  const image = join(install, 'images/g[p]u');
  const after = (file: string, content: string, mode: number) => {
    writeFiles(image, { [file]: content });
    chmodSync(join(image, file), mode);
    return unfinishedImages(tables, directory);
  };
  t.same(after('rootimg.cpio.gz', 'half', 0o600), [{ name: 'gpu', path: `${image}/rootimg.cpio.gz` }]);
  t.same(after('rootimg.cpio.gz', 'whole', 0o644), []);
  t.same(after('rootimg.sfs', '\0\0\0\0half', 0o644), [{ name: 'gpu', path: `${image}/rootimg.sfs` }]);
  t.same(after('rootimg.sfs', 'hsqs whole', 0o644), []);
});
