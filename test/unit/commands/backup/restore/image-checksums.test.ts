import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { renewBootFiles } from '../../../../../lib/commands/backup/restore/boot-files';
import { writeMissingChecksums } from '../../../../../lib/commands/backup/restore/image-checksums';
import { restoreMedia } from '../../../../../lib/commands/backup/restore/media';
import { saveSiteFiles } from '../../../../../lib/commands/backup/site-files';
import { savedStateDirectory } from '../../../../../lib/resources/saved-state/saved-state';
import { livedInFiles, writeFiles } from '../lived-in-files';

const stop = new AbortController().signal;
const image = 'images/g[p]u';
const archive = 'rootimg.cpio.gz';

/** What packimage of xCAT 2.20 publishes. */
function published(content: string, name = archive) {
  return { [name]: content, [`${name}.sha256`]: `${createHash('sha256').update(content).digest('hex')}  ${name}\n` };
}

const ofRunningPackimage = { '.packimage-publish/owner': 'xcatmn 7\n', [`.packimage-xcatmn+a1B2c3_4/${archive}`]: '' };

/** The content of the files in a directory whose names match. */
function filesIn(directory: string, names = /^(rootimg\.|\.packimage)/) {
  const entries = readdirSync(directory, { withFileTypes: true }).filter(({ name }) => names.test(name));
  return Object.fromEntries(
    entries.map((one) => [one.name, one.isFile() ? readFileSync(join(directory, one.name), 'utf8') : 'directory']),
  );
}

/** A site with these further files in the directory of its image, and ways to back it up and restore it. */
function siteWith(t: Test, files: Record<string, string>) {
  const site = livedInFiles(t);
  const { top, directory, install, tftp, tables } = site;
  writeFiles(join(directory, install, image), files);
  let count = 0;
  const newDirectory = () => {
    const path = join(top, 'work', String(count++));
    mkdirSync(path, { recursive: true });
    return path;
  };

  const backUp = async (options = {}) => {
    const path = newDirectory();
    const job = { directory, target: path, withInstall: false, stop, say: t.fail, warn: t.fail, ...options };
    const siteFiles = await saveSiteFiles(tables, { shared: [install, tftp], install: [install, tftp] }, job);
    return { path, backup: { siteFiles, files: readdirSync(path), trees: {}, versions: { xcatVersion: '2.20.1' } } };
  };

  /** Up to 0.13.0, a backup had everything in the image's directory but the archive. */
  const backUpAsEarlier = async () => {
    const source = await backUp();
    const flags = ['-rf', join(source.path, 'boot.tar'), '-C', directory, `--exclude=g?p?u/${archive}`];
    execFileSync('tar', [...flags, `.${install}/images`]);
    return source;
  };

  /** What --with-install would have saved, when the image's directory had these files. */
  const mediaBackup = (older: Record<string, string>) => {
    const [path, content] = [newDirectory(), newDirectory()];
    writeFiles(join(content, install, image), older);
    execFileSync('tar', ['-cf', join(path, 'install.tar'), '-C', content, `.${install}`]);
    return { path, backup: { files: ['install.tar'] } };
  };

  /** Restores on a host whose own disk has `own` in the image's directory. Returns that directory. */
  const restore = async (source, own: Record<string, string>, media?) => {
    const target = newDirectory();
    const settings = JSON.stringify({ installDirectory: install, tftpDirectory: tftp });
    writeFiles(savedStateDirectory(target), { 'site.json': settings });
    writeFiles(join(target, install, image), { kernel: '', ...own });
    mkdirSync(target + tftp);
    const details = { ...source, media, kept: [], shares: [], records: [] };
    await restoreMedia(details, target, newDirectory(), { stop, warn: () => {} });
    await renewBootFiles(details, { directory: target, copied: [install, tftp], xcatVersion: '2.20.1' }, { stop });
    await writeMissingChecksums(details, target, stop);
    return join(target, install, image);
  };
  return { ...site, backUp, backUpAsEarlier, mediaBackup, restore };
}

function members({ path }: { path: string }, name = 'boot.tar'): string {
  const archives = readdirSync(path).filter((one) => one.startsWith(name.replace(/tar$/, '')));
  return archives.map((one) => execFileSync('tar', ['-tf', join(path, one)], { encoding: 'utf8' })).join('');
}

test("a backup has no checksum without its archive, and none of packimage's temporary files", async (t) => {
  const ofStatelite = published('lite', 'rootimg-statelite.gz');
  const site = siteWith(t, { ...published('new'), [`${archive}.metainfo`]: '', ...ofStatelite, ...ofRunningPackimage });
  writeFiles(join(site.install, 'images/captured'), published('only copy'));
  writeFiles(site.install, { 'custom/.packimage-notes': '' });
  const saved = members(await site.backUp());
  t.notMatch(saved, /u\/rootimg\.cpio|\.packimage-[px]/);
  for (const name of [`captured/${archive}.sha256`, 'u/rootimg-statelite.gz.sha256', 'custom/.packimage-notes'])
    t.match(saved, name);
});

test('the markers of an initrd are saved only with that initrd', async (t) => {
  const names = ['', '.rootimgcheck', '.uftp'].map((suffix) => `initrd-stateless.gz${suffix}`);
  const site = siteWith(t, Object.fromEntries(names.map((name) => [name, ''])));
  const whole = members(await site.backUp());
  for (const name of names) t.match(whole, `u/${name}\n`);
  t.notMatch(members(await site.backUp({ withoutImages: true })), 'u/initrd');
});

test("the checksum of an archive on the host's own disk is not saved either", async (t) => {
  const site = siteWith(t, {});
  writeFiles(site.top, { 'local/rootimg/bin/sh': '', 'local/notes': '' });
  writeFiles(join(site.top, 'local'), { ...published('new'), ...ofRunningPackimage });
  site.tables.linuximage[0].rootimgdir = join(site.top, 'local');
  const saved = members(await site.backUp(), 'local.tar');
  t.match(saved, 'local/notes');
  t.notMatch(saved, /rootimg\.cpio|\.packimage/);
});

for (const [release, method] of [
  ['this release', 'backUp'],
  ['0.13.0', 'backUpAsEarlier'],
] as const) {
  test(`after the restore of a backup of ${release}, each archive has its own checksum`, async (t) => {
    const site = siteWith(t, { ...published('new'), [`${archive}.metainfo`]: 'of new', ...ofRunningPackimage });
    const source = await site[method]();
    const after = async (own, media?) => filesIn(await site.restore(source, own, media));
    t.strictSame(await after(published('old')), published('old'), "from the host's disk");
    t.strictSame(await after({ [archive]: 'old' }), published('old'), 'packed before xCAT wrote checksums');
    t.strictSame(await after({}), {}, 'without an archive');

    const ofHost = { ...published('old'), [`${archive}.metainfo`]: 'of old' };
    const ofMedia = { ...published('media'), [`${archive}.metainfo`]: 'of media' };
    t.strictSame(await after(ofHost, site.mediaBackup(ofMedia)), ofMedia, 'from a backup with --with-install');
    t.strictSame(await after(ofHost, site.mediaBackup({ [archive]: 'media' })), published('media'), 'from an old one');
    t.strictSame(await after(ofHost, site.mediaBackup({ notes: '' })), ofHost, 'if that one lacks the image');
    const damaged = { ...published('old'), [archive]: 'damaged' };
    t.strictSame(await after(damaged), damaged, 'nodes still refuse an archive that is damaged');
  });
}

test('a restore writes no checksum for an xCAT that would not renew it', async (t) => {
  const site = siteWith(t, {});
  const source = await site.backUp();
  source.backup.versions.xcatVersion = '2.19.2';
  t.strictSame(filesIn(await site.restore(source, { [archive]: 'old' })), { [archive]: 'old' });
});

test('an archive that the backup has comes back with its checksum', async (t) => {
  const site = siteWith(t, published('only copy'));
  rmSync(join(site.install, image, 'rootimg'), { recursive: true });
  t.strictSame(filesIn(await site.restore(await site.backUp(), published('old'))), published('only copy'));
});
