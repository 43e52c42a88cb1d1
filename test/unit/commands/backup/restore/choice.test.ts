import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Test, test } from 'tap';
import * as refusal from '../../../../../lib/changes/runner/refusal';
import * as propertySets from '../../../../../lib/cluster/property-set';
import * as destination from '../../../../../lib/commands/backup/destination';
import { backupName, writeIndexAndChecksums } from '../../../../../lib/commands/backup/format';
import { findingText } from '../../../../../lib/findings/finding';
import * as programs from '../../../../../lib/host/programs/run';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { newArchiveDirectory } from '../../../../../lib/resources/services/data/directories';
import type { LastBackup } from '../../../../../lib/xcat/records/last-backup';
import { printedCommands } from '../../../printed';
import { clusterOf } from '../../check/samples';

const lib = '../../../../../lib';
const never = new AbortController().signal;

async function makeBackup(directory: string, node: string, day: number): Promise<LastBackup> {
  const created = `2027-01-0${day}T03:00:00.250Z`;
  const path = join(directory, backupName(new Date(created)));
  mkdirSync(path, { recursive: true });
  writeFileSync(join(path, 'xcat.tar'), 'an archive');
  const about = { created, node, set: 's', database: 'sqlite', versions: {}, options: {} } as const;
  await writeIndexAndChecksums(path, { ...about, records: [], shares: [], trees: {} }, never);
  return { created, node, path };
}

/** A pair seen from mn1. Each host has its own directory of backups, and mn1's has the backup of day 1. */
async function pair(t: Test) {
  const top = t.testdir({ shared: { '.xcatha': {} } });
  const [here, there] = [join(top, "mn1's backups"), join(top, 'mn2 "ö" 100%')];
  let properties = '';
  const lastBackup = t.mockRequire(`${lib}/cluster/last-backup`, {
    [`${lib}/cluster/property-set`]: {
      ...propertySets,
      putPropertySet: async (id, values) => {
        properties = propertySets.propertySetXml(id, values);
      },
    },
  });
  const edit = (text: string) =>
    text.replace('</crm_config>', `${properties}$&`).replaceAll('/shared/xcat', join(top, 'shared'));
  const setSsh = (script: string) => writeFileSync(join(top, 'ssh'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  setSsh('echo Permission denied >&2; exit 255');
  const env = { PATH: `${top}:/usr/bin:/bin` };
  const room = { free: Infinity, reserve: 5 };
  const fetch = t.mockRequire(`${lib}/commands/backup/restore/fetch`, {
    [`${lib}/commands/backup/destination`]: { ...destination, roomIn: async () => room },
    [`${lib}/host/programs/run`]: {
      ...programs,
      run: (name, words, options) => programs.run(name, words, { ...options, env }),
    },
  });
  const { chooseSource } = t.mockRequire(`${lib}/commands/backup/restore/choice`, {
    [`${lib}/commands/backup/restore/fetch`]: fetch,
    [`${lib}/changes/runner/refusal`]: refusal,
    [`${lib}/cluster/state/joining`]: { awaitJoin: async () => {} },
    [`${lib}/pacemaker/access`]: {
      queryCib: async () => (await clusterOf({ cib: edit })).cib,
      thisNode: async () => 'mn1',
    },
  });
  const choose = (given: string, how = {}) => chooseSource(given, never, () => {}, how);
  return {
    top,
    here,
    there,
    older: await makeBackup(here, 'mn1', 1),
    choose,
    room,
    /** Puts this machine in the place of mn2. */
    allowSsh: () => setSsh('while [ "$1" = -o ]; do shift 2; done; [ "$1" = mn2 ] && shift && exec sh -c "$*"'),
    refusalOf: (given: string) =>
      choose(given).then(
        () => t.fail(`${given} is accepted`),
        ({ problems }) => problems[0],
      ),
    recordInCluster: (last: LastBackup, set = 's') => lastBackup.recordBackupInCluster(last, set),
    lastBackupOf: async (set: string) =>
      lastBackup.readLastBackup((await clusterOf({ cib: edit })).cib, join(top, 'shared'), Deadline.in(60_000), set),
    recordOnStorage: (last: LastBackup) =>
      writeFileSync(join(top, 'shared/.xcatha/last-backup.json'), JSON.stringify(last)),
  };
}

/** Runs a printed command, with this machine in the place of mn2. */
function paste(top: string, command: string): void {
  writeFileSync(join(top, 'ssh'), '#!/bin/sh\n[ "$1" = mn2 ] && shift && exec sh -c "$*"\n', { mode: 0o755 });
  execFileSync('sh', ['-c', command], { env: { PATH: '/usr/bin:/bin', RSYNC_RSH: join(top, 'ssh') } });
}

test('a directory without the newest backup is refused, and accepted after the printed command', async (t) => {
  const { top, here, there, older, choose, refusalOf, recordInCluster } = await pair(t);
  const newer = await makeBackup(there, 'mn2', 2);
  await recordInCluster(newer);
  const refused = await refusalOf(here);
  t.match(refused.evidence, `${here} lacks the newest backup: mn2 wrote ${newer.path} at ${newer.created}; `);
  t.match(refused.evidence, /it cannot be fetched from mn2: .*Permission denied/);
  t.strictSame(readdirSync(here), [basename(older.path)]);
  t.match(findingText(refused), `if it is lost, or you want the older one, give ${older.path}`);
  const [command] = printedCommands(refused);
  paste(top, command);
  paste(top, command);
  t.hasStrict(await choose(here), { backup: { created: newer.created } });
  t.strictSame((await choose(here)).warnings, []);
});

test("the newest backup is fetched where root's ssh allows that, but not in place of a named one", async (t) => {
  const { here, there, older, choose, room, allowSsh, recordInCluster } = await pair(t);
  const newer = await makeBackup(there, 'mn2', 2);
  await recordInCluster(newer);
  allowSsh();
  t.equal((await choose(older.path)).path, older.path);
  await t.rejects(choose(here, { isDryRun: true }), /without --dry-run, the restore tries to fetch it/);
  room.free = 10;
  await t.rejects(choose(here), /has no room for/);
  room.free = Infinity;
  t.strictSame(readdirSync(here), [basename(older.path)]);
  t.hasStrict(await choose(here), { path: join(here, basename(newer.path)), backup: { created: newer.created } });
  t.strictSame(readdirSync(here), [basename(older.path), basename(newer.path)]);
});

test('a host that has no backups is told how to fetch the last one', async (t) => {
  const { top, there, refusalOf, recordInCluster } = await pair(t);
  await recordInCluster({ ...(await makeBackup(there, 'mn2', 2)), path: '/var/backups/xcat/xcatha-20270102T030000Z' });
  const refused = await refusalOf(join(top, 'absent'));
  t.match(refused.evidence, /^there is no backup at .*absent; .*mn2 wrote/);
  t.match(printedCommands(refused), [
    /^mkdir -p \/var\/backups\/xcat\/ &&\s+rsync .* mn2:\S+0Z[\s\\]+\/var\/backups\/xcat\/$/,
  ]);
});

test('an older backup that is named is restored with a warning', async (t) => {
  const { there, older, choose, recordInCluster } = await pair(t);
  const newer = await makeBackup(there, 'mn2', 2);
  await recordInCluster(newer);
  const { path, warnings } = await choose(older.path);
  t.equal(path, older.path);
  t.strictSame(warnings, [`this is not the newest backup: mn2 wrote ${newer.path} at ${newer.created}`]);
  t.strictSame((await choose(newer.path)).warnings, []);
});

test('a newer backup of this node is named, with nothing to fetch', async (t) => {
  const { here, there, refusalOf, recordInCluster } = await pair(t);
  const elsewhere = await makeBackup(there, 'mn1', 2);
  await recordInCluster(elsewhere);
  t.match(findingText(await refusalOf(here)), `give ${elsewhere.path} instead`);
  const deleted = await makeBackup(here, 'mn1', 3);
  await recordInCluster(deleted);
  rmSync(deleted.path, { recursive: true });
  t.match(findingText(await refusalOf(here)), 'put it back there');
});

test('the later record counts, whether it is in the cluster or on the storage', async (t) => {
  const { here, there, older, refusalOf, recordInCluster, recordOnStorage } = await pair(t);
  recordOnStorage(await makeBackup(there, 'mn2', 2));
  t.match((await refusalOf(here)).evidence, 'xcatha-20270102', 'of an earlier release');
  await recordInCluster(older);
  t.match((await refusalOf(here)).evidence, 'xcatha-20270102');
  await recordInCluster(await makeBackup(there, 'mn2', 3));
  t.match((await refusalOf(here)).evidence, 'xcatha-20270103');
});

test('a directory is accepted if no newer backup is known, and so is a dump', async (t) => {
  const { top, here, older, choose, recordInCluster } = await pair(t);
  t.equal((await choose(here)).path, older.path, 'without a record');
  await recordInCluster({ ...older, created: 'damaged', path: '/b/xcatha-20280101T000000Z' });
  t.equal((await choose(here)).path, older.path, 'with a damaged record');
  await recordInCluster(older);
  const unrecorded = await makeBackup(here, 'mn1', 2);
  t.equal((await choose(here)).path, unrecorded.path);
  for (const table of ['site', 'policy', 'nodelist']) writeFileSync(join(top, `${table}.csv`), '#a,b\n"1","2"\n');
  t.hasStrict(await choose(top), { path: top, backup: undefined });
});

test("the backup of an abandoned data set is not the pair's last one, but a restore still knows it", async (t) => {
  const { here, there, older, refusalOf, recordInCluster, recordOnStorage, lastBackupOf } = await pair(t);
  const abandoned = await makeBackup(there, 'mn2', 2);
  await recordInCluster(abandoned, 'abandoned');
  t.strictSame(await lastBackupOf('abandoned'), abandoned);
  t.equal(await lastBackupOf('s'), undefined);
  t.match((await refusalOf(here)).evidence, 'xcatha-20270102');
  recordOnStorage(older);
  t.strictSame(await lastBackupOf('s'), older);
});

test('the undo of --tables says where a full restore has moved its copy, and offers no other backup', async (t) => {
  const { top, older, choose, refusalOf, recordInCluster } = await pair(t);
  const shared = join(top, 'shared');
  const copy = newArchiveDirectory(shared, 'tables');
  cpSync(older.path, copy, { recursive: true });
  t.equal((await choose(copy)).path, copy, 'before the full restore');

  const aside = join(shared, 'before-restore.20270102T030000Z');
  mkdirSync(aside);
  renameSync(join(shared, '.xcatha'), join(aside, '.xcatha'));
  const expected = `${copy} does not exist: if a full restore has run since, give this copy's new path, in ${shared}/before-restore.TIME/.xcatha/kept`;
  t.equal(findingText(await refusalOf(copy)), expected);
  await recordInCluster(older);
  t.equal(findingText(await refusalOf(copy)), expected, 'although the last backup is known');
  const moved = copy.replace(shared, aside);
  t.equal((await choose(moved)).path, moved);
  t.match(findingText(await refusalOf(join(top, 'tables-1'))), /^there is no backup at/, 'another missing path');
});

test('an unusable backup is restored only if it is named', async (t) => {
  const { here, older, choose, refusalOf } = await pair(t);
  const { path } = await makeBackup(here, 'mn1', 2);
  const unusable = `${path}.unusable`;
  renameSync(path, unusable);
  t.match(await choose(here), { path: older.path, warnings: [`${unusable} is passed over`] });
  t.equal((await choose(unusable)).path, unusable);
  rmSync(older.path, { recursive: true });
  t.match(findingText(await refusalOf(here)), `give its path: ${unusable}`);
});
