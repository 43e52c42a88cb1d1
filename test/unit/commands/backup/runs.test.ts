import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import * as fsPromises from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { type Test, test } from 'tap';
import * as refusal from '../../../../lib/changes/runner/refusal';
import { excludedPathLines, listBackups, readIndex } from '../../../../lib/commands/backup/format';
import { renewBootFiles } from '../../../../lib/commands/backup/restore/boot-files';
import { restoreMedia, withMediaSource } from '../../../../lib/commands/backup/restore/media';
import { listMissingFilesStep, missingDataWarnings } from '../../../../lib/commands/backup/restore/missing-data';
import { findOldData } from '../../../../lib/commands/backup/restore/old-data';
import { openSource, restoredPaths } from '../../../../lib/commands/backup/restore/source';
import { stayingPaths } from '../../../../lib/commands/backup/restore/take-back';
import { findingText } from '../../../../lib/findings/finding';
import * as archive from '../../../../lib/host/files/archive';
import { identityOf } from '../../../../lib/host/programs/processes';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { runFiles } from '../../../../lib/host/run-state';
import { Deadline, sleep } from '../../../../lib/ocf/deadline';
import { savedStateDirectory } from '../../../../lib/resources/saved-state/saved-state';
import { compiledProgram } from '../../support';
import { livedInFiles, writeFiles } from './lived-in-files';

const lib = '../../../../lib';
const stop = new AbortController().signal;
const MiB = 1024 * 1024;
const reserveMiB = 64;

/**
 * An active node with real files. Its destination has `room` MiB above the reserve, and a `quota` in MiB. `whilePacking` is called with the
 * name of each archive.
 */
function activeNode(t: Test, { room = 100, quota = 1000, flaw = '', whilePacking = (_file: string) => {} } = {}) {
  const site = livedInFiles(t);
  const { top, directory, install, tftp, tables } = site;
  const [destination, share] = [`${top}/backups`, `${top}/srv`];
  const disk = { room, quota };
  writeFiles(directory, { '.xcatha/manifest.json': '{}', [`${share}/state`]: 'saved' });
  writeFiles(savedStateDirectory(directory), {
    'site.json': JSON.stringify({ installDirectory: install, tftpDirectory: tftp }),
  });
  setSelfCommand(compiledProgram);
  const [runs, warnings] = [[], []];
  const used = () => Number.parseInt(execFileSync('du', ['-sb', destination], { encoding: 'utf8' }), 10);
  const packFiles = async (file, ...rest) => {
    whilePacking(file);
    const change = await archive.packFiles(file, ...rest);
    if (used() > Math.min(disk.quota, disk.room + reserveMiB) * MiB)
      throw new Error('tar: Wrote only 4096 of 10240 bytes');
    return change;
  };
  const statfs = async () => ({ bsize: 1, blocks: 200 * MiB, bavail: (disk.room + reserveMiB) * MiB - used() });
  const manifest = { set: 's', database: 'sqlite', paths: [install, tftp, share] };
  const pair = { node: 'mn1', set: 's', database: 'sqlite', versions: {}, options: {}, records: [], shares: [] };
  const { backUp } = t.mockRequire(`${lib}/commands/backup/backup`, {
    'node:fs/promises': { ...fsPromises, statfs },
    [`${lib}/host/files/archive`]: { ...archive, packFiles },
    [`${lib}/resources/database/sqlite/snapshot`]: { archiveTables: async () => [] },
    [`${lib}/resources/services/data/directories`]: { sharedServiceDirectories: async () => [] },
    [`${lib}/commands/backup/saved-tables`]: { examineSavedTables: async () => ({ rows: tables }) },
    [`${lib}/commands/backup/running-pair`]: {
      describePair: async () => ({ manifest, pair }),
      heldClaim: async () => 'claim',
    },
    [`${lib}/resources/services/data/save-state`]: { saveBeforeBackup: async () => {} },
    [`${lib}/cluster/last-backup`]: {
      recordBackupInCluster: async () => {},
      recordBackupRun: async ({ failure }) => runs.push(failure?.reason.replace(/;.*/, '') ?? 'night done'),
    },
    [`${lib}/inspection/queries`]: { factQueries() {} },
    [`${lib}/pacemaker/access`]: { thisNode: async () => 'mn1' },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({ directory }) },
    [`${lib}/xcat/cfgloc`]: {
      readCfgloc() {},
      parseCfgloc() {},
      parseConnection() {},
      cfglocProblem: () => (flaw ? { message: flaw } : undefined),
    },
    [`${lib}/xcat/records/last-backup`]: { lastBackupFile: () => ({ write() {} }) },
    [`${lib}/xcat/records/local-data-set`]: { isSetUp: () => true, localSetId: () => 's' },
    [`${lib}/xcat/records/unfinished-restore`]: { unfinishedRestoreFile: () => ({ read() {} }) },
  });
  const run = (request = {}) =>
    backUp(
      { destination, keep: 1, exclude: [], ...request },
      { stop, say() {}, warn: (text) => text.includes('same file system') || warnings.push(text) },
    );
  const made = () => listBackups(destination).map((path) => (readIndex(path).withoutImages ? 'small' : 'whole'));
  /** Adds files of these sizes in MiB to the shared data. */
  const fill = (tree: string, sizes: Record<string, number>) => {
    for (const [name, size] of Object.entries(sizes)) {
      writeFiles(directory + tree, { [name]: '' });
      writeFileSync(join(directory, tree, name), randomBytes(size * MiB));
    }
  };
  const root = `${install}/images/g[p]u/rootimg`;
  return { ...site, destination, share, root, disk, fill, run, made, runs, warnings };
}

const lacking = 'the backup lacks the images and media';
const members = (backup: string) =>
  execFileSync('sh', ['-c', 'cat *.tar | tar -ti'], { cwd: backup, encoding: 'utf8' });
const omittedBy = ({ leftOut }) => leftOut.filter(({ omitted }) => omitted).map(({ path }) => path);

test('a backup that fits is whole', async (t) => {
  const { root, fill, run, made, runs, warnings } = activeNode(t, { room: 6 });
  fill(root, { large: 4 });
  const { path } = await run();
  t.strictSame([made(), runs, warnings, readIndex(path).tornShares], [['whole'], [], [], []]);
});

test('without room for the images, the timer saves the rest once, and fails', async (t) => {
  const { root, fill, run, made, runs } = activeNode(t, { room: 2 });
  fill(root, { large: 4 });
  await run({ isNightly: true });
  t.match([made(), runs], [['small'], ['night done', `${lacking}: it would leave less than 64.0 MiB free`]]);
});

test('the timer leaves the reserve alone, and will try again', async (t) => {
  const { destination, run, runs } = activeNode(t, { room: 0 });
  await t.rejects(run({ isNightly: true }), /no backup was made: it would leave less than.*nightly-directory/);
  t.strictSame([readdirSync(destination), runs], [[], []]);
});

test('the command uses the reserve for all but the images, and warns', async (t) => {
  const { install, fill, run, made, runs, warnings } = activeNode(t, { room: 0 });
  fill(install, { 'repos/a.rpm': 4 });
  t.match(members((await run()).path), 'repos/a.rpm');
  t.match([made(), runs, warnings], [['small'], [lacking], [lacking]]);
});

test('a site without images or media is not told that they are lacking', async (t) => {
  const { tables, run, runs, warnings } = activeNode(t, { room: 0 });
  Object.assign(tables, { osimage: [], linuximage: [] });
  await run();
  t.strictSame([runs, warnings], [[], []]);
});

test('a quota costs only the images, and --with-install saves all or nothing', async (t) => {
  const { root, fill, run, made } = activeNode(t, { quota: 2 });
  fill(root, { large: 4 });
  await t.rejects(
    run({ withInstall: true }),
    /no backup was made: \S+backups is full; free some space, or give another/,
  );
  await run();
  t.strictSame(made(), ['small']);
});

for (const [cause, limits, request] of [
  ["the timer's reserve", { room: 9 }, { isNightly: true }],
  ['a full disk', { room: 16 - reserveMiB }, {}],
  ['a quota', { quota: 9 }, {}],
] as const) {
  test(`with ${cause}, the backup has all but the largest directory, and names it`, async (t) => {
    const { install, root, fill, run, runs, warnings } = activeNode(t, limits);
    fill(install, { 'custom/mirror/a.rpm': 10, 'custom/mirror/b.rpm': 10, 'own/large': 2 });
    fill(root, { large: 2 });
    const result = await run(request);
    t.strictSame(omittedBy(result), [`${install}/custom/mirror`]);
    for (const name of ['postscripts/syslog', 'custom/gpu.pkglist', 'own/large', 'rootimg/large', 'srv/state'])
      t.match(members(result.path), name);
    t.notMatch(members(result.path), 'custom/mirror');
    t.match(excludedPathLines(result.leftOut).join('\n'), 'custom/mirror: no room for it, 20.0 MiB');
    t.match(warnings, [/^the backup lacks \S+custom\/mirror: .*"exclude = PATH"/]);
    t.match(runs.at(-1), 'custom/mirror');
    execFileSync('sha256sum', ['--check', '--quiet', 'SHA256SUMS'], { cwd: result.path });
  });
}

test("a share and a mirror on the host's own disk are left out too, and a postscript that cannot fit", async (t) => {
  const { top, install, share, fill, run } = activeNode(t, { room: 4 });
  fill(share, { 'home/large': 6 });
  fill(install, { 'postscripts/installer.bin': 5 });
  writeFileSync(`${top}/mirror/large.rpm`, randomBytes(7 * MiB));
  const result = await run({ isNightly: true });
  t.strictSame(omittedBy(result), [`${share}/home`, `${install}/postscripts/installer.bin`, `${top}/mirror/large.rpm`]);
  t.match(members(result.path), 'postscripts/syslog');
});

test('a large file among the postscripts is saved if it fits, although it is the largest', async (t) => {
  for (const limits of [{ room: 8 }, { quota: 8 }]) {
    await t.test(Object.keys(limits).join(), async (t) => {
      const { install, fill, run } = activeNode(t, limits);
      fill(install, { 'postscripts/installer.bin': 5, 'one/a.rpm': 4, 'two/a.rpm': 4 });
      t.strictSame(omittedBy(await run({ isNightly: true })).sort(), [`${install}/one`, `${install}/two`]);
    });
  }
});

test('an excluded path is no failure, by any of its names', async (t) => {
  const { directory, install, fill, run, runs, warnings } = activeNode(t, { room: 4 });
  fill(install, { 'dépôt/a.rpm': 6, 'dépôt2/b.rpm': 0 });
  const result = await run({ exclude: [`${directory}${install}/dépôt/`] });
  t.strictSame([omittedBy(result), runs, warnings], [[`${install}/dépôt`], [], []]);
  t.match(members(result.path), 'b.rpm');
  await run({ exclude: [`${install}/dépôt`, '/etc/xcat'] });
  t.match(warnings, ['excluding /etc/xcat has no effect']);
});

test('a partial backup deletes no last copy, and its restore takes the rest from there', async (t) => {
  const { top, install, tftp, destination, disk, fill, run } = activeNode(t);
  fill(install, { 'repos/a.rpm': 2 });
  const complete = await run({ isNightly: true });
  disk.room = 10;
  fill(install, { 'repos/b.rpm': 12, 'later/c.rpm': 2 });
  const withLater = await run({ isNightly: true });
  fill(install, { 'later/d.rpm': 12, 'new/e.rpm': 12 });
  await run({ isNightly: true });
  const newest = await run({ isNightly: true });
  t.strictSame(listBackups(destination), [newest.path, withLater.path, complete.path]);

  const directory = `${top}/restored`;
  writeFiles(savedStateDirectory(directory), {
    'site.json': JSON.stringify({ installDirectory: install, tftpDirectory: tftp }),
  });
  writeFiles(directory, { [`${install}/repos/stale.rpm`]: '', [`${install}/deleted`]: '', [`${tftp}/old`]: '' });
  const source = await openSource(destination, stop);
  const restore = { ...(await withMediaSource(source, [], stop)), kept: [] };
  await restoreMedia(restore, directory, `${top}/staging`, { stop, warn: () => {} });
  writeFiles(directory + install, { 'new/of-this-host.rpm': '' });
  await renewBootFiles(restore, { directory, copied: [install, tftp], xcatVersion: '' }, { stop });
  const listing = (name: string) => readdirSync(`${directory}${install}/${name}`);
  t.strictSame(['repos', 'later', 'new'].map(listing), [['a.rpm'], ['c.rpm'], ['of-this-host.rpm']]);
  t.notOk(existsSync(`${directory}${install}/deleted`));
  t.match(missingDataWarnings(restore, [], 'mn1').join('\n'), `taken from ${complete.path}: ${install}/repos`);
  t.equal((await withMediaSource(source, [install], stop)).supplements, undefined, 'none is needed if /install stays');

  const onPurpose = await run({
    isNightly: true,
    exclude: ['repos', 'later', 'new'].map((name) => `${install}/${name}`),
  });
  t.strictSame(listBackups(destination), [onPurpose.path], 'what is excluded holds no backup');
});

/** Restores onto new storage what other backups have for this one. Returns that storage, the plan, and what is to be made again. */
async function restoreFromOthers({ top }, path: string) {
  const directory = `${top}/restored-${crypto.randomUUID()}`;
  const restore = { ...(await withMediaSource(await openSource(path, stop), [], stop)), kept: [] };
  mkdirSync(directory);
  await restoreMedia(restore, directory, `${directory}/staging`, { stop, warn: () => {} });
  const context = { directory, mode: 'create', options: { restore }, journal: { entry() {} } };
  const { warnings } = await listMissingFilesStep.check(context);
  const toMake = warnings.map(findingText).filter((text) => text.startsWith('make this again'));
  return { directory, plan: missingDataWarnings(restore, [], 'mn1'), toMake: toMake.join('\n') };
}

test('the root of an image is taken from the newest backup that has it, or else reported as missing', async (t) => {
  const node = activeNode(t);
  const { install, root, disk, fill, run } = node;
  const night = (exclude: string[] = []) => run({ isNightly: true, keep: 5, exclude });
  fill(root, { early: 1 });
  const complete = await night();
  disk.room = 8;
  fill(root, { large: 12 });
  fill(install, { 'repos/a.rpm': 12 });
  const partial = await night();
  const small = await night([`${install}/repos`]);
  t.strictSame(
    [omittedBy(partial).sort(), node.made()],
    [
      [root, `${install}/repos`],
      ['small', 'whole', 'whole'],
    ],
  );
  rmSync(install, { recursive: true });

  const restored = await restoreFromOthers(node, small.path);
  t.ok(existsSync(`${restored.directory}${root}/early`));
  t.match(
    restored.plan.filter((text) => text.includes('taken from') && text.includes(root)),
    [complete.path],
  );
  // The warning has one line for an image, with the size of all that is missing of it.
  const withRoot = /g\[p\]u: image .*, 13\.\d MiB/;
  t.notMatch(restored.toMake, withRoot);
  rmSync(complete.path, { recursive: true });
  t.match((await restoreFromOthers(node, small.path)).toMake, withRoot);
});

test('a backup with --with-install does not stand in for what it has excluded', async (t) => {
  const node = activeNode(t);
  const { install, root, fill, run } = node;
  fill(install, { 'repos/a.rpm': 0 });
  const packed = `${root}.cpio.gz`;
  const exclude = [`${install}/repos`];
  const older = await run({ withInstall: true, exclude, keep: 2 });
  const weekly = await run({ withInstall: true, exclude: [...exclude, packed], keep: 2 });
  const nightly = await run({ isNightly: true, exclude });
  t.match((await restoreFromOthers(node, weekly.path)).toMake, `${install}/repos`, "the host's own copy is not used");
  rmSync(install, { recursive: true });

  const { directory, toMake } = await restoreFromOthers(node, nightly.path);
  t.match(toMake, `${install}/repos`);
  t.ok(existsSync(directory + packed), 'from the older one');
  t.notMatch(toMake, packed);
  rmSync(older.path, { recursive: true });
  t.match((await restoreFromOthers(node, nightly.path)).toMake, packed);
});

test('the plan says how to restore an /install of which a part is excluded', async (t) => {
  const { install, fill, run } = activeNode(t);
  fill(install, { 'repos/a.rpm': 0 });
  const source = await openSource((await run({ withInstall: true, exclude: [`${install}/repos`] })).path, stop);
  const plan = missingDataWarnings({ ...source, kept: [install] }, [], 'mn1').join('\n');
  t.match(plan, /none of its files is restored.*add --take-back \S+, and afterwards move back.*: \S+\/repos$/m);
});

/** What a full restore of a backup would do with the share on the storage. */
async function fateOfShare({ directory, share }, path: string) {
  const source = await openSource(path, stop);
  const staying = stayingPaths(source, {}, false);
  const { kept } = await findOldData(
    source,
    { directory, standard: [], shares: [share], staying },
    Deadline.in(60_000),
  );
  const isReplaced = restoredPaths({ ...source, kept }).includes(share);
  const warnings = missingDataWarnings({ ...source, kept }, [], 'mn1').filter((text) => text.includes(share));
  return { isReplaced, warnings: warnings.join('\n') };
}

test('a share that is written during its copy is torn, and replaces no data unasked', async (t) => {
  const node = activeNode(t, { whilePacking: (file) => file.endsWith('shares.tar') && appendFileSync(state, '+') });
  const state = `${node.directory}${node.share}/state`;
  const { path } = await node.run();
  t.strictSame([readIndex(path).tornShares, node.runs], [[node.share], []]);
  t.match(await fateOfShare(node, path), { isReplaced: false, warnings: /used as it is.*is torn.*add --take-back/ });
  rmSync(state);
  t.match(await fateOfShare(node, path), { isReplaced: true, warnings: /is torn.*check it/ }, 'an empty directory');
  renameSync(node.directory + node.share, `${node.directory}/aside`);
  t.match(await fateOfShare(node, path), { isReplaced: true, warnings: /is torn.*check it/ }, 'moved aside');
});

test('a share is torn while a file is open for writing, and restored as usual if it is only read', async (t) => {
  const node = activeNode(t);
  const backUpWithOpenFile = async (mode: string) => {
    const descriptor = openSync(`${node.directory}${node.share}/state`, mode);
    const { path } = await node.run().finally(() => closeSync(descriptor));
    return fateOfShare(node, path);
  };
  t.match(await backUpWithOpenFile('r+'), { isReplaced: false });
  t.strictSame(await backUpWithOpenFile('r'), { isReplaced: true, warnings: '' });
});

test('a share of which a part or all is left out stays on the storage', async (t) => {
  const node = activeNode(t);
  mkdirSync(`${node.directory}${node.share}/cache`);
  const partial = await node.run({ exclude: [`${node.share}/cache`] });
  t.match(await fateOfShare(node, partial.path), { isReplaced: false, warnings: 'is incomplete' });
  const without = await node.run({ exclude: [node.share] });
  t.match(await fateOfShare(node, without.path), { isReplaced: false, warnings: 'not in the backup' });
});

test('the timer refuses a directory in memory, and the command warns', async (t) => {
  const { top, run, warnings } = activeNode(t);
  const memory = mkdtempSync('/dev/shm/xcatha-test-');
  t.teardown(() => rmSync(memory, { recursive: true }));
  writeFiles(top, { link: `-> ${memory}`, 'backups/.keep': '' });
  for (const destination of [`${memory}/new`, `${top}/link/new`])
    await t.rejects(run({ destination, isNightly: true }), /is in memory/);
  t.strictSame(readdirSync(memory), []);
  await run({ destination: memory });
  t.match(warnings, [/is in memory.*copy this backup elsewhere/]);
});

test('the command waits until the process of the timer has ended', async (t) => {
  const { destination, run, made } = activeNode(t);
  const timer = spawn('sleep', ['60']);
  writeFiles('/', { [runFiles.nightlyBackup]: JSON.stringify(identityOf(timer.pid)) });
  const running = run();
  await sleep(1000);
  t.notOk(existsSync(destination), 'nothing is written meanwhile');
  timer.kill();
  await running;
  t.strictSame(made(), ['whole']);
});

test('an unusable backup deletes nothing, and is not repeated in the same night', async (t) => {
  const { destination, run, runs } = activeNode(t, { flaw: 'cfgloc is empty' });
  for (const _night of [1, 2]) await t.rejects(run({ isNightly: true }), /does not count as a backup: cfgloc is empty/);
  t.equal(readdirSync(destination).length, 2);
  t.strictSame(runs, ['night done', 'night done']);
});

test("the refusal of a site's job is recorded, unless another backup is running", async (t) => {
  const isRecorded = async (jobs: string[], holder?: number) => {
    let recorded = false;
    const { addBackupCommand } = t.mockRequire(`${lib}/commands/cli/backup`, {
      [`${lib}/changes/runner/refusal`]: refusal,
      [`${lib}/commands/backup/backup`]: {
        backUp: () => Promise.reject(new refusal.Refusal(['it is in the shared directory'])),
        recordFailure() {
          recorded = true;
        },
      },
      [`${lib}/commands/cli/errors`]: { describeError: () => ({ exitCode: undefined, messages: [] }) },
      [`${lib}/commands/settings/nightly-backup`]: { ownBackupJobs: () => jobs },
      [`${lib}/host/lock`]: { lockHolder: () => holder },
      [`${lib}/host/syslog`]: { openSyslog: () => () => {} },
    });
    const program = new Command();
    addBackupCommand(program);
    await program.parseAsync(['backup', '/shared/b'], { from: 'user' });
    return recorded;
  };
  t.capture(process, 'getuid', () => 0);
  t.strictSame([await isRecorded(['cron']), await isRecorded([]), await isRecorded(['cron'], 7)], [true, false, false]);
});

test("the command exits with 1 if a directory did not fit, but not for images or the site's exclusions", async (t) => {
  const exitCodeWith = async (leftOut: object) => {
    const { addBackupCommand } = t.mockRequire(`${lib}/commands/cli/backup`, {
      [`${lib}/commands/backup/backup`]: {
        backUp: async () => ({ path: '/b/1', leftOut: [{ path: '/a', reason: 'a reason', bytes: 1, ...leftOut }] }),
      },
      [`${lib}/commands/cli/terminal`]: { print() {}, printToStderr() {} },
      [`${lib}/host/syslog`]: { openSyslog: () => () => {} },
    });
    const program = new Command();
    addBackupCommand(program);
    await program.parseAsync(['backup', '/b'], { from: 'user' });
    const code = process.exitCode ?? 0;
    process.exitCode = 0;
    return code;
  };
  t.capture(process, 'getuid', () => 0);
  t.equal(await exitCodeWith({ omitted: 'too-large' }), 1);
  t.equal(await exitCodeWith({ omitted: 'excluded' }), 0);
  t.equal(await exitCodeWith({ isReproducible: true }), 0);
});
