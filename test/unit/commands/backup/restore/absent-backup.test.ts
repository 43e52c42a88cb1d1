import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import * as refusal from '../../../../../lib/changes/runner/refusal';
import { findingText } from '../../../../../lib/findings/finding';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { Failure } from '../../../../../lib/ocf/failure';
import { printedCommands } from '../../../printed';
import { clusterOf } from '../../check/samples';

const lib = '../../../../../lib';
const backupOf = (directory: string, day: number) => join(directory, `xcatha-2027010${day}T030000Z`);

/** A pair seen from mn1. `read` gives the record of the last backup on the storage. */
function pair(t: Test, read: () => Promise<unknown>) {
  const lastBackup = t.mockRequire(`${lib}/cluster/last-backup`, {
    [`${lib}/xcat/records/last-backup`]: { lastBackupFile: () => ({ read }) },
  });
  const { chooseSource } = t.mockRequire(`${lib}/commands/backup/restore/choice`, {
    [`${lib}/changes/runner/refusal`]: refusal,
    [`${lib}/commands/backup/restore/fetch`]: { fetchBackup: () => Promise.reject(new Error('no ssh')) },
    [`${lib}/cluster/last-backup`]: lastBackup,
    [`${lib}/cluster/state/joining`]: { awaitJoin: async () => {} },
    [`${lib}/pacemaker/access`]: { queryCib: async () => (await clusterOf({})).cib, thisNode: async () => 'mn1' },
    [`${lib}/commands/backup/restore/source`]: {
      openSource: async (path: string) => ({ path, backup: { created: '2027-01-01T03:00:00.000Z' } }),
    },
  });
  return { lastBackup, choose: (given: string) => chooseSource(given, new AbortController().signal, () => {}) };
}

test('a named backup that this host lacks is fetched itself, whichever is the last one', async (t) => {
  const directory = t.testdir();
  const named = backupOf(directory, 1);
  const lastOf = (node: string) => ({ created: '2027-01-02T03:00:00.000Z', node, path: backupOf(directory, 2) });
  for (const last of [lastOf('mn1'), lastOf('mn2'), undefined]) {
    const { problems } = await pair(t, async () => last)
      .choose(named)
      .catch((error) => error);
    t.match(printedCommands(problems[0]), [`mn2:${named}`]);
    t.notMatch(findingText(problems[0]), 'xcatha-20270102');
  }
  mkdirSync(named);
  writeFileSync(join(named, 'xcat.tar'), '');
  t.equal((await pair(t, async () => lastOf('mn2')).choose(named)).path, named);
});

test('a record of the last backup that cannot be read is a warning, and one that is absent is not', async (t) => {
  const directory = t.testdir();
  const hung = pair(t, () => Promise.reject(new Failure('storage-hung', 'the storage has not answered')));
  const { warnings } = await hung.choose(directory);
  t.match(warnings, [/not known whether this is the newest backup.*the storage has not answered/]);
  t.equal(await hung.lastBackup.readLastBackup(undefined, directory, Deadline.in(1000)), undefined, 'for status');
  t.strictSame((await pair(t, async () => undefined).choose(directory)).warnings, []);
});
