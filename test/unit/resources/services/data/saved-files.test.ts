import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { rootPublicKeyPaths } from '../../../../../lib/resources/saved-state/root-keys';
import { savedFiles } from '../../../../../lib/resources/services/data/saved-files';
import { watchedFiles } from '../../../../../lib/resources/services/data/watched-files';
import { sourceTree } from '../../../support';

test('exactly the files of the saved state are watched', async (t) => {
  const partlyWatched: Record<string, string[]> = { 'the flush hook': [], "root's ssh key": rootPublicKeyPaths };
  const inTable = savedFiles.flatMap(({ what, paths = [] }) => partlyWatched[what] ?? paths);
  t.strictSame(watchedFiles().sort(), inTable.sort());
});

test('a path unit watches one file, so that a missing file cannot hide the change of another', async (t) => {
  const watches = (unit: string) => readFileSync(join(sourceTree, 'packaging/units', unit), 'utf8').match(/^Path.*/gm);
  t.strictSame(watches('xcatha-carry.path'), ['PathChanged=/etc/hosts']);
  t.strictSame(watches('xcatha-carry@.path'), ['PathChanged=%f']);
});
