import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { type Test, test } from 'tap';
import { deleteOldBackups } from '../../../../lib/commands/backup/destination';
import {
  backupName,
  pieceKey,
  readIndex,
  verifyBackup,
  writeIndexAndChecksums,
} from '../../../../lib/commands/backup/format';
import { saveInPieces } from '../../../../lib/commands/backup/pieces';
import { editWarnings, restoreMedia, withMediaSource } from '../../../../lib/commands/backup/restore/media';
import { missingDataWarnings } from '../../../../lib/commands/backup/restore/missing-data';
import { openSource, unpackArchive } from '../../../../lib/commands/backup/restore/source';
import { saveSiteFiles } from '../../../../lib/commands/backup/site-files';
import { listTrees } from '../../../../lib/host/files/listing';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { printedCommands } from '../../printed';
import { compiledProgram } from '../../support';
import { finishCopycds, livedInFiles, writeFiles } from './lived-in-files';

const stop = new AbortController().signal;
const MiB = 1024 * 1024;
const longAgo = new Date('2020-01-01');
const shell = (line: string, cwd = '/') => execFileSync('sh', ['-ec', line], { cwd, encoding: 'latin1' });

/** Names, types, modes, link counts, times and contents of a tree. */
const survey = (tree: string) =>
  shell("find . -printf '%p %y %m %n %T@ %l\\n' | sort; find . -type f -size -9M -exec cksum {} + | sort", tree);

/** File times advance in ticks of some milliseconds. */
const nextTick = () => new Promise((resolve) => setTimeout(resolve, 25));

function siteWithBackups(t: Test) {
  const site = livedInFiles(t);
  const { top, directory, install, tftp, tables } = site;
  const warnings: string[] = [];
  let nights = 0;
  const backUp = async (withInstall = false, set = 'set-1', withoutImages?: true) => {
    await nextTick();
    const created = new Date(Date.UTC(2027, 0, ++nights));
    const path = join(top, 'backups', backupName(created));
    const target = join(top, 'backups/.partial');
    mkdirSync(target, { recursive: true });
    const job = {
      directory,
      target,
      withInstall,
      withoutImages,
      stop,
      // The directories above `top` are saved too, and other tests change them.
      say: (text: string) => text.includes(top) && t.fail(text),
      warn: (text: string) => warnings.push(text),
    };
    if (withInstall) await saveInPieces('install.tar', directory, [listTrees(directory, [install], {}, stop)], job);
    const siteFiles = await saveSiteFiles(tables, { shared: [install, tftp], install: [install, tftp] }, job);
    const pair = { node: 'mn1', set, database: 'sqlite', versions: {}, options: { ip: set }, records: [], shares: [] };
    const trees = withInstall ? { 'install.tar': [install] } : {};
    await writeIndexAndChecksums(
      target,
      { created: created.toISOString(), ...pair, trees, siteFiles, withoutImages },
      stop,
    );
    renameSync(target, path);
    return path;
  };
  /** Returns the new shared directory, and the restore that has filled it. */
  const restore = async (path: string) => {
    const shared = join(top, `restored-${crypto.randomUUID()}`);
    const details = { ...(await withMediaSource(await openSource(path, stop), [], stop)), kept: [] };
    mkdirSync(`${shared}/staging`, { recursive: true });
    setSelfCommand(compiledProgram);
    await restoreMedia(details, shared, `${shared}/staging`, { stop, warn: () => {} });
    await unpackArchive(details, 'boot.tar', shared, 'numbers', stop);
    return { shared, details, restored: shared + install };
  };
  const [root, media] = [`${install}/images/g[p]u/rootimg`, `${install}/rhels9/x86_64`];
  return { ...site, root, media, warnings, backUp, restore };
}

const piecesOf = (backup: string) =>
  readdirSync(backup)
    .filter(pieceKey)
    .map((name) => join(backup, name));
const ownPieces = (backup: string) => piecesOf(backup).filter((piece) => statSync(piece).nlink === 1);

test('every kind of edit in the root of an image is restored, from a backup that is left alone', async (t) => {
  const { root, backUp, restore } = siteWithBackups(t);
  writeFiles(root, { 'etc/motd': 'one', 'etc/gone': '', 'etc/mode': '', 'etc/link': '-> /etc/motd' });
  shell(String.raw`ln bin/sh bin/bash; truncate -s 20G sparse; mkdir proc; echo x >"$(printf 'caf\351\nb\\n')"`, root);
  utimesSync(`${root}/etc/motd`, longAgo, longAgo);
  const first = await backUp();
  writeFiles(root, { 'etc/motd': 'two', 'etc/new': 'by hand' });
  utimesSync(`${root}/etc/motd`, longAgo, longAgo);
  rmSync(`${root}/etc/gone`);
  chmodSync(`${root}/etc/mode`, 0o4750);
  const second = await backUp();
  rmSync(first, { recursive: true });
  shell('sha256sum --check --quiet SHA256SUMS', second);
  const { shared, details } = await restore(second);
  t.equal(survey(shared + root), survey(root));
  t.ok(statSync(`${shared}${root}/sparse`).blocks < 100, 'a sparse file stays sparse');
  t.match(editWarnings(details, shared), [{ remedy: [/afterwards/, { command: 'packimage gpu' }] }]);
  // The clean-up of the test directory cannot handle this name.
  for (const tree of [root, shared + root]) shell('rm caf*', tree);
});

test('what has not changed is linked, and an edit costs only its piece', async (t) => {
  const { top, install, root, backUp } = siteWithBackups(t);
  writeFiles(root, { 'etc/motd': 'one' });
  for (const file of [`${root}/a`, `${root}/b`, `${root}/c`]) {
    await nextTick();
    writeFileSync(file, 'x');
    truncateSync(file, 64 * MiB);
  }
  for (const file of [`${install}/post/otherpkgs/big.rpm`, `${top}/mirror/big.rpm`])
    writeFileSync(file, Buffer.alloc(MiB, 1));
  const first = await backUp();
  const second = await backUp();
  t.strictSame(ownPieces(second), []);
  t.equal(piecesOf(second).length, piecesOf(first).length);
  for (const name of ['boot.tar', 'local.tar']) t.ok(statSync(join(second, name)).size < MiB, name);
  writeFiles(root, { 'etc/motd': 'two' });
  const members = ownPieces(await backUp())
    .map((piece) => shell(`tar -tf '${piece}'`))
    .join('');
  t.match(members, 'etc/motd');
  t.notMatch(members, /big\.rpm|rootimg\/[abc]$/m);
});

test('a damaged piece is not inherited, and a restore can do without it', async (t) => {
  const { warnings, backUp, restore } = siteWithBackups(t);
  const damage = (piece: string) => writeFileSync(piece, readFileSync(piece).fill(7, 0, 1));
  const first = await backUp();
  const [overwritten, rotten] = piecesOf(first);
  await nextTick();
  damage(overwritten);
  await verifyBackup(await backUp(), stop);
  t.match(warnings.splice(0), [/is damaged in .*saves its files again/]);

  damage(rotten);
  utimesSync(rotten, longAgo, longAgo);
  const inAWeek = Date.now() + 7 * 24 * 3600_000;
  const clock = mock.method(Date, 'now', () => inAWeek);
  await verifyBackup(await backUp().finally(() => clock.mock.restore()), stop);
  t.match(warnings, [/is damaged/], 'damage that leaves no trace is found within a week');

  await t.rejects(restore(first), /is damaged.*move it out of the backup/);
  await t.resolves(openSource(first, stop, false), 'the tables need no piece');
  for (const piece of [overwritten, rotten]) rmSync(piece);
  const [refused] = await openSource(first, stop).then(
    () => [],
    ({ problems }) => problems,
  );
  t.match(refused?.evidence, /\.tar is missing, and 1 more$/);
  await t.resolves(openSource(first, stop, false));
  shell(printedCommands(refused)[0]);
  t.match(
    missingDataWarnings((await restore(first)).details, [], 'mn1').join(),
    `not restored: ${overwritten}, ${rotten}`,
  );
});

/** Backups of /tree, which has a directory with one large file. `meanwhile` runs between the listing and tar. */
function treeWithBackups(t: Test) {
  const top = t.testdir({ tree: { mirror: { 'a.rpm': 'a'.repeat(MiB) } }, other: { 'a.rpm': 'b'.repeat(MiB) } });
  let nights = 0;
  const backUp = async (meanwhile = '') => {
    const target = join(top, 'backups', backupName(new Date(Date.UTC(2027, 0, ++nights))));
    mkdirSync(target, { recursive: true });
    async function* listing() {
      yield* listTrees(top, ['/tree'], {}, stop);
      shell(meanwhile, top);
    }
    await saveInPieces('boot.tar', top, [listing()], { target, stop, say() {}, warn: t.fail });
    await writeIndexAndChecksums(target, {}, stop);
    return target;
  };
  const savedIn = (backup: string) => shell('cat boot*.tar | tar -xiO | head -c 1', backup);
  return { top, backUp, savedIn };
}

for (const [change, meanwhile, back] of [
  ['renamed', 'mv tree/mirror aside', 'mv aside tree/mirror'],
  ['exchanged', 'mv tree/mirror aside; mv other tree/mirror', 'mv tree/mirror other; mv aside tree/mirror'],
]) {
  test(`a directory that was ${change} during one backup is in the later ones`, async (t) => {
    const { top, backUp, savedIn } = treeWithBackups(t);
    t.not(savedIn(await backUp(meanwhile)), 'a');
    shell(back, top);
    const later = [await backUp(), await backUp()];
    t.strictSame(later.map(savedIn), ['a', 'a']);
    t.strictSame(later.flatMap(ownPieces), [], 'the complete piece is linked');
  });
}

test('a piece of release 0.12.0 is linked only if it has all its files', async (t) => {
  for (const members of ['./tree/mirror/a.rpm', '--files-from=/dev/null']) {
    const { top, backUp, savedIn } = treeWithBackups(t);
    const { ino, size, mtimeMs, ctimeMs } = statSync(`${top}/tree/mirror/a.rpm`);
    const key = createHash('sha256').update(`${ino} ${size} ${mtimeMs} ${ctimeMs} /tree/mirror/a.rpm\0`).digest('hex');
    const old = `${top}/backups/xcatha-20260101T030000Z`;
    shell(`mkdir -p ${old}; tar -cf ${old}/boot.files-${key.slice(0, 32)}.tar ${members}`, top);
    await writeIndexAndChecksums(old, {}, stop);
    const backup = await backUp();
    t.equal(savedIn(backup), 'a');
    t.equal(ownPieces(backup).length, members.includes('rpm') ? 0 : 1);
    shell('sha256sum --check --quiet SHA256SUMS', backup);
  }
});

test('a backup without images says what it lacks, and never displaces the last that has them', async (t) => {
  const { root, media, backUp } = siteWithBackups(t);
  rmSync(`${media}/.fingerprint`);
  const [older, full] = [await backUp(), await backUp()];
  const small = await backUp(false, 'set-1', true);
  t.strictSame(piecesOf(small), []);
  const leftOut = readIndex(small).siteFiles.leftOut.map(({ path }) => path);
  t.ok(leftOut.includes(root) && leftOut.includes(media));
  deleteOldBackups(small, 1);
  t.strictSame([older, full].map(existsSync), [false, true]);
  deleteOldBackups(await backUp(), 2);
  t.strictSame([full, small].map(existsSync), [false, true]);
  deleteOldBackups(await backUp(), 2);
  t.notOk(existsSync(small), 'it goes in its turn once there is room again');
});

test('a backup without images gets them from the newest backups that have them', async (t) => {
  const { root, media, backUp, restore } = siteWithBackups(t);
  rmSync(`${media}/AppStream/driver.rpm`);
  writeFiles(media, { 'BaseOS/base.rpm': 'iso' });
  finishCopycds(media);
  writeFiles(root, { 'etc/gone': '' });
  const weekly = await backUp(true);
  await backUp();
  rmSync(`${root}/etc/gone`);
  writeFiles(root, { 'etc/motd': 'by hand' });
  writeFiles(media, { 'AppStream/added.rpm': 'own' });
  const nightly = await backUp();
  await backUp(false, 'another pair');
  await backUp(false, 'set-1', true);
  const small = await backUp(false, 'set-1', true);
  const { shared, details } = await restore(small);
  t.strictSame([details.media?.path, details.images?.path], [weekly, nightly]);
  t.equal(survey(shared + root), survey(root));
  t.equal(survey(shared + media), survey(media));
  t.match(missingDataWarnings(details, [], 'mn1').join(), `are taken from ${nightly}`);
  t.match(
    editWarnings(details, shared).map(({ remedy }) => remedy.at(-1).command),
    ['packimage gpu', nightly],
  );
  t.equal((await restore(nightly)).details.images, undefined, 'a backup that has the roots needs no others');

  rmSync(weekly, { recursive: true });
  t.equal(survey((await restore(small)).shared + root), survey(root), 'without a weekly backup');
  writeFiles(root, { 'etc/motd': 'later' });
  await backUp(true);
  t.equal(survey((await restore(small)).shared + root), survey(root), 'a newer weekly backup wins');
});

test('media are not taken from an incomplete copy', async (t) => {
  const { backUp, restore } = siteWithBackups(t);
  const [complete, incomplete] = [await backUp(true), await backUp(true)];
  rmSync(piecesOf(incomplete)[0]);
  const { details } = await restore(await backUp());
  t.equal(details.media?.path, complete);
  t.match(details.warnings, [/cannot be taken from .*\.tar is missing$/]);
});

test('a packed image is saved if its root is gone', async (t) => {
  const { root, backUp, restore } = siteWithBackups(t);
  rmSync(root, { recursive: true });
  t.ok(existsSync(`${(await restore(await backUp())).shared}${root}.cpio.gz`));
});

test('of the media, only what may have changed since copycds is saved', async (t) => {
  const { media, backUp, restore } = siteWithBackups(t);
  const saved = async () =>
    shell("find . -name '*.rpm' ! -name driver.rpm | sort", (await restore(await backUp())).shared + media)
      .split('\n')
      .join(' ')
      .trim();
  const copy = () => shell(`cp -a ${media} ${media}.new; rm -r ${media}; mv ${media}.new ${media}`);
  writeFiles(media, { 'BaseOS/Packages/base.rpm': 'iso', 'Other/other.rpm': 'iso' });
  finishCopycds(media);
  t.equal(await saved(), '');

  writeFiles(media, { 'Other/other.rpm': 'own' });
  utimesSync(`${media}/Other/other.rpm`, longAgo, longAgo);
  t.equal(await saved(), './Other/other.rpm', 'overwritten, with an old time');

  shell('mkdir BaseOS/extra; touch -d 2020-01-01 BaseOS/extra/added.rpm BaseOS/extra', media);
  copy();
  t.match(await saved(), './BaseOS/extra/added.rpm', 'added with an old time, before the copy of the set-up');
  t.notMatch(await saved(), 'big.rpm');

  rmSync(`${media}/.fingerprint`);
  t.match(await saved(), 'big.rpm', 'all, if it is unknown');
  t.notMatch(JSON.stringify(readIndex(await backUp()).siteFiles?.leftOut), 'installation media');
});

test('the printed command puts changes of the media back after copycds', async (t) => {
  const { media, backUp, restore } = siteWithBackups(t);
  writeFiles(media, { 'BaseOS/repomd.xml': 'iso' });
  finishCopycds(media);
  await nextTick();
  writeFiles(media, { 'BaseOS/repomd.xml': 'own', 'BaseOS/added.rpm': 'own' });
  const { shared, details } = await restore(await backUp());
  t.equal(shell('cat BaseOS/*', shared + media), 'ownown');
  shell(
    'printf iso >BaseOS/repomd.xml; touch -d 2020-01-01 BaseOS/repomd.xml; printf later >BaseOS/added.rpm',
    shared + media,
  );
  const { command } = editWarnings(details, shared).at(-1).remedy.at(-1);
  for (const _twice of [1, 2]) shell(command);
  t.equal(shell('cat BaseOS/*', shared + media), 'laterown');
});

test("media and packed images come from the pair's newest intact backup that has them", async (t) => {
  const { install, tftp, root, media, backUp, restore } = siteWithBackups(t);
  rmSync(`${media}/AppStream/driver.rpm`);
  writeFiles(media, { 'BaseOS/base.rpm': 'iso' });
  finishCopycds(media);
  writeFiles(root, { 'etc/gone': '' });
  const weekly = await backUp(true);
  truncateSync(join(await backUp(true), 'install.tar'), 1);
  await backUp(true, 'another pair');
  rmSync(`${root}/etc/gone`);
  rmSync(`${install}/own/tool`);
  writeFiles(media, { 'AppStream/added.rpm': '' });
  const { shared, details, restored } = await restore(await backUp());
  t.equal(details.media?.path, weekly);
  t.match(details.warnings, [/cannot be taken from .*install\.tar is damaged/]);
  t.equal(survey(shared + media), survey(media));
  t.equal(survey(shared + root), survey(root));
  t.strictSame([`${shared}${root}.cpio.gz`, `${restored}/own/tool`].map(existsSync), [true, false]);
  t.equal(
    (await withMediaSource(await openSource(details.path, stop), [install, tftp], stop)).media,
    undefined,
    '/install stays',
  );
});
