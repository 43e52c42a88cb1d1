import { join } from 'node:path';
import tap from 'tap';
import { ensurePrograms } from '../lab/prerequisites';
import { shortDirectory } from '../unit/changes/transfer/switch/support';

const timeout = 300_000;

// The mounts of these tests end with their namespace.
tap.test('paths are switched and copied among real mounts', { timeout }, async (t) => {
  await ensurePrograms({ python3: 'python3', rsync: 'rsync' }, (line) => t.comment(line));
  const words = ['--mount', process.execPath, ...process.execArgv, join(__dirname, 'switching.js'), shortDirectory(t)];
  await t.spawn('unshare', words, { timeout }, 'switching');
});
