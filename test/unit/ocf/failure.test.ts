import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'tap';
import { errnoName, withPathInErrors } from '../../../lib/ocf/failure';

test('a system error names its file, once', async (t) => {
  const full = openSync('/dev/full', 'w');
  t.throws(() => withPathInErrors('/run/xcatha/value', () => writeFileSync(full, 'text')), {
    message: /^ENOSPC: .*: \/run\/xcatha\/value$/,
    code: 'ENOSPC',
  });
  closeSync(full);
  t.throws(() => withPathInErrors('/no/such', () => readFileSync('/no/such')), {
    message: /^ENOENT: [^/]*'\/no\/such'$/,
  });
  t.equal(errnoName(new Error('none')), undefined);
});
