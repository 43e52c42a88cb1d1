import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { packageRelease } from '../../../packaging/packages/package-release';
import { sourceTree } from '../support';

const noon = '2026-03-01T12:00:00Z';

function git(top: string, args: readonly string[], date = noon): void {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  execFileSync('git', [...identity, ...args], {
    cwd: top,
    env: { ...process.env, GIT_COMMITTER_DATE: date },
    stdio: 'pipe',
  });
}

function repository(t: Test): string {
  const top = join(t.testdir(), 'repository');
  for (const file of ['.gitattributes', 'packaging/packages/commit-time']) {
    const text = readFileSync(join(sourceTree, file), 'utf8');
    // These sources may come from an archive themselves.
    outputFileSync(
      join(top, file),
      text.replace(/^\d+$/m, () => '$Format:%ct$'),
    );
  }
  git(top, ['init']);
  git(top, ['add', '.']);
  return top;
}

function commit(top: string, date: string): string {
  git(top, ['commit', '--allow-empty', '--message', 'change'], date);
  return releaseOf(top);
}

function releaseOf(top: string): string {
  return packageRelease(top, (text) => {
    throw new Error(text);
  });
}

test("each commit's package release is higher than its parent's, even within one second or with a clock that is behind", async (t) => {
  const top = repository(t);
  const dates = [noon, noon, '2025-01-01T00:00:00Z', '2026-03-01T04:00:01-08:00'];
  const releases = dates.map((date) => commit(top, date));
  t.strictSame(releases, ['20260301120000.1', '20260301120000.2', '20260301120000.3', '20260301120001.4']);
  for (const [index, release] of releases.entries()) {
    const before = `0.2.0-${releases[index - 1] ?? '1'}`;
    t.equal(spawnSync('dpkg', ['--compare-versions', `0.2.0-${release}`, 'gt', before]).status, 0);
  }
});

test("a shallow clone and a git archive derive the release from their commit's time", async (t) => {
  const top = repository(t);
  commit(top, noon);
  commit(top, '2026-03-02T12:00:00Z');
  git(top, ['clone', '--depth=1', `file://${top}`, '../shallow']);
  t.equal(releaseOf(join(top, '../shallow')), '20260302120000.1');

  git(top, ['archive', '--output=../sources.tar', 'HEAD']);
  mkdirSync(join(top, 'unpacked'));
  execFileSync('tar', ['--extract', '--file', join(top, '../sources.tar')], { cwd: join(top, 'unpacked') });
  commit(top, '2026-03-03T12:00:00Z');
  t.equal(releaseOf(join(top, 'unpacked')), '20260302120000.1', 'not that of the repository around it');
});

test('a plain copy takes the time of its newest source file, and says so', async (t) => {
  const top = repository(t);
  rmSync(join(top, '.git'), { recursive: true });
  utimesSync(join(top, '.gitattributes'), 0, 0);
  utimesSync(join(top, 'packaging/packages/commit-time'), 0, new Date(noon));
  outputFileSync(join(top, 'build/output'), '');
  const warnings: string[] = [];
  t.equal(
    packageRelease(top, (text) => warnings.push(text)),
    '20260301120000.0',
  );
  t.match(warnings, [/neither a git clone nor from git archive/]);
});
