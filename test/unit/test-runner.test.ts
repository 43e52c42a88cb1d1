import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { chmodSync, copySync, outputFileSync, readdirSync, truncateSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { Progress } from '../runner/progress';
import { sourceTree } from './support';

function commit(tree: string): void {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  for (const args of [['init'], ['add', '.'], [...identity, 'commit', '--message=test']])
    execFileSync('git', args, { cwd: tree, stdio: 'pipe' });
}

test('a result is reused only for the same commit and settings, in an unchanged tree', async (t) => {
  const tree = t.testdir({ '.gitignore': 'build' });
  const open = (env = {}) => Progress.open<number>(tree, () => undefined, env);
  commit(tree);
  open()?.savePassed('cluster/tie', 7);
  t.equal(open()?.passed('cluster/tie'), 7);
  t.equal(open()?.passed('cluster/drill'), undefined);
  t.equal(open({ LAB_XCAT: '/real' })?.passed('cluster/tie'), undefined);
  outputFileSync(join(tree, 'new.ts'), '');
  t.equal(open(), undefined, 'with an uncommitted file');
  commit(tree);
  t.equal(open()?.passed('cluster/tie'), undefined, 'at the next commit');

  open()?.savePassed('cluster/tie', 8);
  const directory = open()?.directory ?? '';
  for (const file of readdirSync(directory)) truncateSync(join(directory, file));
  t.equal(open()?.passed('cluster/tie'), undefined, 'an incomplete record');
});

/** Runs .ci/run with a `make` that runs the shell code given for each target. Returns the exit code and the last line. */
function ci(t: Test, first: string, second: string): unknown[] {
  const top = t.testdir({ make: `#!/bin/sh\ncase $2 in test) ${first} ;; test-ci) ${second} ;; esac\n` });
  chmodSync(join(top, 'make'), 0o755);
  copySync(join(sourceTree, '.ci'), join(top, '.ci'));
  const { status, stdout } = spawnSync(join(top, '.ci/run'), {
    env: { PATH: `${top}:/usr/bin:/bin` },
    encoding: 'utf8',
  });
  return [status, stdout.trimEnd().split('\n').at(-1)];
}

test('.ci/run ends with the totals of both targets, and fails if either does', async (t) => {
  const passes = 'echo 3 passed, 0 failed';
  t.strictSame(ci(t, passes, passes), [0, '6 passed, 0 failed']);
  t.strictSame(ci(t, passes, 'echo 1 passed, 2 failed; exit 2'), [2, '4 passed, 2 failed']);
  t.strictSame(ci(t, 'echo lint error; exit 2', passes), [2, '0 passed, 1 failed']);
});
