import { once } from 'node:events';
import { readdirSync, renameSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { type Test, test } from 'tap';
import * as refusal from '../../../../lib/changes/runner/refusal';
import * as destinations from '../../../../lib/commands/backup/destination';
import { listBackups, readIndex } from '../../../../lib/commands/backup/format';

const lib = '../../../../lib';
const stop = new AbortController().signal;
const sizes = { whole: 10, withoutImages: 1 };

/** An active node whose destination has `room` above the reserve, and `quota` in all. */
function activeNode(t: Test, { room = 100, quota = 100, flaw = '', hasImages = true } = {}) {
  const destination = t.testdir({});
  const [runs, warnings] = [[], []];
  let used = 0;
  const saveContents = async ({ withoutImages, stop }) => {
    used = withoutImages ? sizes.withoutImages : sizes.whole;
    if (used > quota) throw new Error('tar: Disk quota exceeded');
    // Lasts until the free space has been seen, if anybody looks.
    if (used > room) await Promise.race([once(stop, 'abort'), sleep(1000)]);
    stop.throwIfAborted();
    return { trees: {}, siteFiles: { leftOut: hasImages ? [{ path: '/install/a', isReproducible: true }] : [] } };
  };
  const pair = { node: 'mn1', set: 's', database: 'sqlite', versions: {}, options: {}, records: [], shares: [] };
  const { backUp } = t.mockRequire(`${lib}/commands/backup/backup`, {
    [`${lib}/commands/backup/contents`]: { saveContents },
    [`${lib}/commands/backup/destination`]: {
      ...destinations,
      checkDestination() {},
      finishBackup: async (from, to) => renameSync(from, to),
      lackOfRoom: async () => (used > room ? 'no room' : undefined),
    },
    [`${lib}/commands/backup/running-pair`]: {
      describePair: async () => ({ manifest: pair, pair }),
      heldClaim: async () => 'claim',
    },
    [`${lib}/resources/services/data/save-state`]: { saveBeforeBackup: async () => {} },
    [`${lib}/cluster/last-backup`]: {
      recordBackupInCluster: async () => {},
      recordBackupRun: async ({ failure }) => runs.push(failure?.reason.replace(/;.*/, '') ?? 'night done'),
    },
    [`${lib}/inspection/queries`]: { factQueries() {} },
    [`${lib}/pacemaker/access`]: { thisNode: async () => 'mn1' },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({ directory: '/shared' }) },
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
    backUp({ destination, keep: 1, ...request }, { stop, warn: (text) => warnings.push(text) });
  const made = () => listBackups(destination).map((path) => (readIndex(path).withoutImages ? 'small' : 'whole'));
  return { destination, run, made, runs, warnings };
}

const lacking = 'the backup lacks the images and media';

test('a backup that fits is whole', async (t) => {
  const { run, made, runs, warnings } = activeNode(t, { room: sizes.whole });
  await run();
  t.strictSame([made(), runs, warnings], [['whole'], [], []]);
});

test('without room for the images, the timer saves the rest once, and fails', async (t) => {
  const { run, made, runs } = activeNode(t, { room: sizes.withoutImages });
  await run({ isNightly: true });
  t.strictSame([made(), runs], [['small'], ['night done', `${lacking}: no room`]]);
});

test('the timer leaves the reserve alone, and will try again', async (t) => {
  const { destination, run, runs } = activeNode(t, { room: 0 });
  await t.rejects(run({ isNightly: true }), /no backup was made: no room.*nightly-directory/);
  t.strictSame([readdirSync(destination), runs], [[], []]);
});

test('the command uses the reserve for all but the images, and warns', async (t) => {
  const { run, made, runs, warnings } = activeNode(t, { room: 0 });
  await run();
  t.strictSame([made(), runs], [['small'], [`${lacking}: no room`]]);
  t.match(warnings, [lacking]);
});

test('a site without images or media is not told that they are lacking', async (t) => {
  const { run, runs, warnings } = activeNode(t, { room: 0, hasImages: false });
  await run();
  t.strictSame([runs, warnings], [[], []]);
});

test('a quota costs only the images, and --with-install saves all or nothing', async (t) => {
  const { run, made } = activeNode(t, { quota: sizes.withoutImages });
  await t.rejects(run({ withInstall: true }), /quota/);
  await run();
  t.strictSame(made(), ['small']);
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
