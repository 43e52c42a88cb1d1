import { closeSync, openSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { readLocalFile } from '../../../../lib/host/files/local-file';
import { readOpenFile } from '../../../../lib/host/files/scratch-file';
import { readTextFile } from '../../../../lib/host/files/text-file';

test('a file beyond the limit is not read, and the error says so', async (t) => {
  const path = join(t.testdir({ exports: '' }), 'exports');
  truncateSync(path, 256 * 1024 * 1024 + 1);
  const message = `${path} is larger than the limit of 256 MiB`;
  t.throws(() => readLocalFile(path)?.length, { message });
  t.throws(() => readTextFile(path)?.length, { message });
  const file = openSync(path, 'r');
  t.teardown(() => closeSync(file));
  t.throws(() => readOpenFile(file).length, /is larger than the limit of 256 MiB/);
});
