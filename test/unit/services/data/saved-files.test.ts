import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { savedFiles } from '../../../../lib/resources/services/data/saved-files';
import { sourceTree } from '../../support';

test('xcatha-carry.path watches exactly the files of the saved state', async (t) => {
  const unit = readFileSync(join(sourceTree, 'packaging/units/xcatha-carry.path'), 'utf8');
  const inUnit = [...unit.matchAll(/^PathChanged=(.*)$/gm)].map(([, path]) => path);
  const partlyWatched: Record<string, string[]> = { 'the flush hook': [], "root's ssh key": ['/root/.ssh/id_rsa.pub'] };
  const inTable = savedFiles.flatMap(({ what, paths = [] }) => partlyWatched[what] ?? paths);
  t.strictSame(inUnit.sort(), inTable.sort());
});
