import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mock } from 'node:test';
import { type Test, test } from 'tap';
import { lastRunFailure } from '../../../../lib/cluster/last-backup';
import { propertySets, propertySetXml } from '../../../../lib/cluster/property-set';
import { deleteOldBackups, requireMounted } from '../../../../lib/commands/backup/destination';
import { writeIndexAndChecksums } from '../../../../lib/commands/backup/format';
import { isLeftToOwnJob, startOfNight } from '../../../../lib/commands/backup/nightly';
import { failedBackupFinding } from '../../../../lib/commands/check/backups';
import { nightlySettings, ownBackupJobs } from '../../../../lib/commands/settings/nightly-backup';
import { lockHolder } from '../../../../lib/host/lock';
import { runFiles } from '../../../../lib/host/run-state';
import { printedCommands } from '../../printed';
import { clusterOf } from '../check/samples';

/** The runner gives this file a private /etc and /var. */
function write(t: Test, path: string, text: string | Buffer, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode });
  t.teardown(() => rmSync(path, { force: true }));
}

async function makeBackups(directory: string, days: readonly string[], isNightly?: true): Promise<string[]> {
  const paths = days.map((day) => join(directory, day.replace(/^\d/, 'xcatha-2027010$&T030000Z')));
  const about = { created: '', node: 'mn1', set: 's', database: 'sqlite', versions: {}, options: {} } as const;
  for (const path of paths) {
    mkdirSync(path);
    const index = { ...about, records: [], shares: [], trees: {}, isNightly };
    await writeIndexAndChecksums(path, index, new AbortController().signal);
  }
  return paths;
}

const daysIn = (directory: string) => readdirSync(directory).map((name) => name.replace(/^\D+2027010|T030000Z/g, ''));

test('only good backups of the same job count towards the number to keep', async (t) => {
  const directory = t.testdir();
  const [, , manual] = await makeBackups(directory, ['1', '2.unusable', '8']);
  const nightly = await makeBackups(directory, ['3', '4.unusable', '5', '6.unusable', '7.unusable', '9'], true);
  deleteOldBackups(nightly[5], 2);
  t.strictSame(daysIn(directory), ['1', '2.unusable', '5', '6.unusable', '7.unusable', '8', '9']);
  deleteOldBackups(manual, 1);
  t.strictSame(daysIn(directory), ['5', '6.unusable', '7.unusable', '8', '9']);
});

test('a destination on a file system of fstab needs it to be mounted', async (t) => {
  const top = t.testdir({ 'my nas': {}, old: {} });
  symlinkSync('my nas', join(top, 'link'));
  const lines = ['/dev/a / ext4', '/dev/b none swap', 'proc /proc proc', `#nas:/b ${top}/old nfs`];
  write(t, '/etc/fstab', [...lines, `nas:/a\t${top}/my\\040nas/ nfs noauto`].join('\r\n'));
  for (const name of ['my nas', 'my nas/xcat/new', 'link/xcat'])
    t.throws(() => requireMounted(join(top, name)), /my nas is in \/etc\/fstab, but is not mounted/, name);
  for (const path of [`${top}/my nas2`, `${top}/old`, top, '/proc/x']) t.doesNotThrow(() => requireMounted(path), path);
  t.notOk(existsSync(join(top, 'my nas/xcat')));
});

test('a backup becomes due at 03:00 local time', async (t) => {
  t.strictSame(startOfNight(new Date(2027, 0, 1, 2, 59)), new Date(2026, 11, 31, 3));
  t.strictSame(startOfNight(new Date(2027, 0, 1, 3)), new Date(2027, 0, 1, 3));
  t.strictSame(startOfNight(new Date(2027, 0, 1, 23, 59)), new Date(2027, 0, 1, 3));
});

test('the settings come from xcatha.conf, and a bad one is named with its line', async (t) => {
  t.strictSame(nightlySettings(), { isOn: true, directory: '/var/backups/xcat', keep: 14, exclude: [] });
  const read = (text: string) => {
    write(t, '/etc/xcatha.conf', text, 0o600);
    return nightlySettings();
  };
  const edited = '\ufeffkeep = 2\r\nNightly_Backup = Off\r\nnightly-directory = "/srv/b/" # NAS\r\nnightly-keep=30';
  t.strictSame(read(edited), { isOn: false, directory: '/srv/b', keep: 30, exclude: [] });
  t.strictSame(read('exclude = /install/repos\nEXCLUDE = "/srv/my data"').exclude, ['/install/repos', '/srv/my data']);
  const mistakes = {
    'nightly-backup = never': /line 1: nightly-backup "never" must be yes or no/,
    'nightly-keep = 0': /line 1: nightly-keep "0" must be a whole number/,
    'nightly-directory = backups': /line 1: nightly-directory "backups" must be an absolute path/,
    'exclude = repos': /line 1: exclude "repos" must be an absolute path/,
    'nightly-dir = /b': /line 1: unknown key nightly-dir/,
    'nightly-keep = 1\nnightly-keep = 9': /line 2: nightly-keep is already set in line 1/,
  };
  for (const [text, message] of Object.entries(mistakes)) t.throws(() => read(text), message);
});

test("only a job that runs xcatha-setup backup takes the timer's place", async (t) => {
  const job = '0 3 * * * root';
  const notJobs = [
    `#${job} xcatha-setup backup /b`,
    `${job} true # xcatha-setup backup /b`,
    `${job} dumpxCATdb -p /b`,
    `${job} xcatha-setup status; backup /b`,
    `${job} xcatha-setup restore backup --dry-run`,
  ];
  write(t, '/etc/cron.d/others', notJobs.join('\n'));
  write(t, '/etc/cron.d/old.rpmsave', `${job} xcatha-setup backup /b\n`);
  write(t, '/etc/systemd/system/own.service', '[Service]\nExecStart=/usr/sbin/xcatha-setup --keep 3 backup /b\n');
  write(t, '/etc/systemd/system/own.timer', '[Timer]\nOnCalendar=daily\n');
  t.strictSame(ownBackupJobs(), [], 'a timer that is not enabled does not count');

  write(t, '/etc/systemd/system/timers.target.wants/own.timer', '');
  write(t, '/opt/site/save', '#!/bin/sh\nxcatha-setup \\\n  backup "$1"\n', 0o755);
  write(
    t,
    '/etc/cron.d/xcatha-backup',
    `${job} /usr/sbin/xcatha-setup backup /b >/dev/null\n${job} /opt/site/save /b\n`,
  );
  t.strictSame(ownBackupJobs(), ['/etc/cron.d/xcatha-backup line 1', '/etc/cron.d/xcatha-backup line 2', 'own.timer']);
});

test("a site's own job replaces the timer only on the days on which it makes a backup", async (t) => {
  const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3600_000).toISOString();
  const week = 7 * 86_400;
  t.equal(isLeftToOwnJob(hoursAgo(24), undefined, week), true, 'a daily job');
  t.equal(isLeftToOwnJob(hoursAgo(27), undefined, 60), false, 'a weekly job, also after a move');
  const ofTimer = hoursAgo(23);
  t.equal(isLeftToOwnJob(ofTimer, ofTimer, week), false, 'the timer goes on until the job has run again');
  t.equal(isLeftToOwnJob(hoursAgo(1), ofTimer, week), true);
  t.equal(isLeftToOwnJob(undefined, undefined, 60), true, 'the job has not had its turn yet');
  t.equal(isLeftToOwnJob(undefined, undefined, week), false, 'the job never runs');
});

test('a failed run is shown until a good backup follows, and only for its own data set', async (t) => {
  const at = '2027-01-02T03:00:00.000Z';
  const xml = propertySetXml('xcatha-backup-runs', { set: 's', failed: at, node: 'mn2', reason: 'disk%20full' });
  const { cib } = await clusterOf({ cib: (text) => text.replace('</crm_config>', `${xml}$&`) });
  const backupOf = (day: number) => ({ created: `2027-01-0${day}T03:00:00.000Z`, node: 'mn1', path: '/b' });
  t.strictSame(lastRunFailure(cib, 's', undefined), { at, node: 'mn2', reason: 'disk full' });
  t.ok(lastRunFailure(cib, 's', backupOf(1)));
  t.equal(lastRunFailure(cib, 's', backupOf(3)), undefined);
  t.equal(lastRunFailure(cib, 'other', undefined), undefined);
});

test('the advice after a failed run names the directory of that run', async (t) => {
  const advice = async (directory?: string) => {
    let xml = '';
    const { recordBackupRun } = t.mockRequire('../../../../lib/cluster/last-backup', {
      '../../../../lib/cluster/property-set': {
        propertySets,
        async putPropertySet(id, values) {
          xml = propertySetXml(id, values);
        },
      },
    });
    await recordBackupRun({ failure: { at: '2027-01-02T03:00:00.000Z', node: 'mn2', reason: 'full', directory } }, 's');
    const { cib } = await clusterOf({ cib: (text) => text.replace('</crm_config>', `${xml}$&`) });
    return printedCommands(failedBackupFinding(lastRunFailure(cib, 's', undefined)));
  };
  t.strictSame(await advice('/mnt/my nas'), ["xcatha-setup backup '/mnt/my nas'"]);
  t.strictSame(await advice(), ['xcatha-setup backup /var/backups/xcat']);
  write(t, '/etc/xcatha.conf', 'nightly-directory = /dev/shm/xcat', 0o600);
  t.strictSame(await advice(), [], 'a backup in memory would hide the problem');
});

test('a run of the timer names its process, for which the command waits, and is not repeated at once', async (t) => {
  const lib = '../../../../lib';
  const holders = [];
  mkdirSync('/run', { recursive: true });
  const { cib } = await clusterOf({});
  const { backUpIfDue } = t.mockRequire(`${lib}/commands/backup/nightly`, {
    [`${lib}/commands/backup/backup`]: {
      async backUp() {
        holders.push(lockHolder(runFiles.nightlyBackup));
        throw new Error('full');
      },
      async recordFailure() {},
    },
    [`${lib}/inspection/facts/cluster`]: {
      queryCluster: async () => ({ cib, node: 'mn1', situation: { activeNode: 'mn1', resources: [] } }),
    },
    [`${lib}/pacemaker/node-attributes`]: { nodeAttributes: {}, readAttribute: async () => new Map() },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({ since: -3600 }) },
    [`${lib}/commands/settings/nightly-backup`]: { nightlySettings: () => ({ isOn: true }), ownBackupJobs: () => [] },
  });
  for (const _run of [1, 2]) await backUpIfDue(new AbortController().signal, (line) => t.comment(line));
  t.strictSame(holders, [process.pid]);
});

/** Whether the timer of mn1, which has been active for ten minutes, makes a backup. The newest is on mn2. */
async function runsAfterTakeover(t: Test, { isOtherOnline, lastRunAgoMs = 601_000, jobs = [] }): Promise<boolean> {
  const lib = '../../../../lib';
  const created = new Date(Date.now() - lastRunAgoMs).toISOString();
  mkdirSync('/run', { recursive: true });
  rmSync(runFiles.nightlyBackup, { force: true });
  const nodes = [
    { name: 'mn1', online: true },
    { name: 'mn2', online: isOtherOnline },
  ];
  let hasRun = false;
  const { backUpIfDue } = t.mockRequire(`${lib}/commands/backup/nightly`, {
    [`${lib}/commands/backup/backup`]: {
      async backUp() {
        hasRun = true;
        return { path: '/b', leftOut: [] };
      },
    },
    [`${lib}/cluster/last-backup`]: {
      readBackupRuns: () => (jobs.length > 0 ? {} : { nightly: created }),
      readLastBackup: async () => ({ created, node: 'mn2' }),
    },
    [`${lib}/inspection/facts/cluster`]: {
      queryCluster: async () => ({ node: 'mn1', situation: { activeNode: 'mn1', resources: [], nodes } }),
    },
    [`${lib}/host/clock`]: { uptimeSeconds: () => 1600 },
    [`${lib}/pacemaker/node-attributes`]: { nodeAttributes: {}, readAttribute: async () => new Map() },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({ since: 1000 }) },
    [`${lib}/commands/settings/nightly-backup`]: { nightlySettings: () => ({ isOn: true }), ownBackupJobs: () => jobs },
  });
  await backUpIfDue(new AbortController().signal, () => {});
  return hasRun;
}

test('the timer makes a backup at once if the host with the newest is offline', async (t) => {
  const noon = new Date(2027, 0, 15, 12);
  mock.timers.enable({ apis: ['Date'], now: noon });
  t.teardown(() => mock.timers.reset());
  t.equal(await runsAfterTakeover(t, { isOtherOnline: false }), true);
  t.equal(await runsAfterTakeover(t, { isOtherOnline: false, jobs: ['cron'] }), true, "also beside a site's own job");
  t.equal(await runsAfterTakeover(t, { isOtherOnline: true }), false, 'not after a move');
  t.equal(await runsAfterTakeover(t, { isOtherOnline: true, jobs: ['cron'] }), false);
  t.equal(
    await runsAfterTakeover(t, { isOtherOnline: false, lastRunAgoMs: 60_000 }),
    false,
    'nor after an unusable one',
  );
});
