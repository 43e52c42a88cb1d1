import { spawnSync } from 'node:child_process';
import { test } from 'tap';

/** Runs a test file with test/runner/uncaught-errors.ts. Returns its exit code, and the results of its tests. */
function outcomeOf(tests: string): unknown[] {
  const script = `require('../runner/uncaught-errors'); const { test } = require('tap'); ${tests}`;
  const { status, stdout } = spawnSync(process.execPath, ['--eval', script], { cwd: __dirname, encoding: 'utf8' });
  return [status, ...stdout.match(/^(not )?ok \d - \w+/gm)];
}

for (const [kind, statement] of [
  ['an exception in a timer', "setTimeout(() => { throw new Error('lost'); })"],
  ['an unhandled rejection', "Promise.reject(new Error('lost'))"],
]) {
  test(`${kind} fails the test that has caused it, and the next test still runs`, async (t) => {
    const tests = `
      test('first', () => new Promise(() => { ${statement}; }));
      test('second', async (t) => t.ok(true));`;
    t.strictSame(outcomeOf(tests), [1, 'not ok 1 - first', 'ok 2 - second']);
  });

  test(`${kind} after the last test fails the file`, async (t) => {
    const tests = `test('only', async (t) => t.ok(true)); process.once('beforeExit', () => setImmediate(() => { ${statement}; }));`;
    t.strictSame(outcomeOf(tests), [1, 'ok 1 - only']);
  });
}
