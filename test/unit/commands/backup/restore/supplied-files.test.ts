import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { diffExtracted, installFiles } from '../../../../../lib/commands/backup/restore/install-files';
import { suppliedChanges } from '../../../../../lib/commands/backup/restore/supplied-files';
import { hostRecordFile } from '../../../../../lib/resources/host-files/host-record';
import { replaceMethod } from '../../../replace-method';
import { options, sampleContext } from '../../setup/samples';

/** Restores local.tar onto mn1 of a pair, which has only `edited`. `keys/own` stays on each host. */
async function restoreOnPair(t: Test, { madeOn = 'mn2', takeBack = [], index = undefined, agreed = [], moving = [] }) {
  const top = realpathSync(t.testdir({ site: { edited: 'later' } }));
  const [site, staging, directory] = ['site', 'staging', 'shared'].map((name) => join(top, name));
  const inSite = (name: string) => join(site, name);
  for (const name of ['edited', 'missing', 'keys/old', 'keys/own']) outputFileSync(staging + inSite(name), 'saved');
  const record = { origin: 'o', agreed: Object.fromEntries(agreed.map((name) => [inSite(name), 'a.b'])), untested: {} };
  outputFileSync(hostRecordFile, JSON.stringify(record));
  const files = Object.fromEntries(Object.entries(index ?? {}).map(([name, file]) => [inSite(name), file]));
  const stored = { origin: 'o', revision: 'r', files, parents: {}, distributed: [] };
  if (index) outputFileSync(join(directory, '.xcatha/luggage/host-files/index.json'), JSON.stringify(stored));
  replaceMethod(t, require('../../../../../lib/readiness/comparison/moving-files'), 'exclusionsOf', () => ({
    stays: (path: string) => path === inSite('keys/own'),
  }));
  const backup = {
    trees: {},
    node: madeOn,
    created: '2027-01-01T03:00:00Z',
    siteFiles: { moving: moving.map(inSite) },
  };
  const restore = { backup, hasSameHosts: true, aside: { place: join(top, 'aside'), paths: [] } };
  const context = sampleContext(join(top, 'journal'), {
    directory,
    options: { ...options, takeBack: takeBack.map(inSite), restore },
  });

  const changes = suppliedChanges(await diffExtracted(staging, { fixed: [], skipped: [] }), staging, context);
  await installFiles(changes, staging, join(top, 'copies'), new AbortController().signal);
  const listing = execFileSync('sh', ['-c', 'grep -r . | sort; find . -empty'], { cwd: site, encoding: 'utf8' });
  return { files: listing.trim().split('\n'), named: changes.refused.map((path) => relative(site, path)) };
}

test("a host of the pair keeps its files, and gets those that it has never had, apart from a host's own", async (t) => {
  t.strictSame(await restoreOnPair(t, {}), {
    files: ['edited:later', 'keys/old:saved', 'missing:saved'],
    named: ['edited', 'keys/own'],
  });
});

const withoutKeys = ['edited:later', 'missing:saved'];
for (const [evidence, pair, files] of [
  ['the index has it as deleted', { index: { 'keys/old': { version: 'absent' } } }, withoutKeys],
  ['this host has had it', { agreed: ['keys/old'] }, withoutKeys],
  ["the backup's index decides", { moving: ['keys'] }, withoutKeys],
  ['this host has made the backup', { madeOn: 'mn1' }, ['edited:later']],
] as const)
  test(`a missing file is not supplied if ${evidence}`, async (t) => {
    t.strictSame((await restoreOnPair(t, pair)).files, files);
  });

test('a path that is named goes back, and no other', async (t) => {
  t.strictSame(await restoreOnPair(t, { madeOn: 'mn1', takeBack: ['edited', 'keys'] }), {
    files: ['edited:saved', 'keys/old:saved', 'keys/own:saved'],
    named: ['missing'],
  });
});
