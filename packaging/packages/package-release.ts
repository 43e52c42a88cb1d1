import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** `git archive` writes the commit's time into this file (.gitattributes). */
const archivedTime = 'packaging/packages/commit-time';

/**
 * The part of a package's version after the hyphen, TIME.COUNT, which is higher for a later commit.
 *
 * TIME is the newest commit time in the history, in UTC. It leads because a shallow clone and an archive know it too. COUNT is the number
 * of commits; it orders those with the same time, as after a rebase, and those made with a clock that was behind.
 */
export function packageRelease(top: string, warn: (text: string) => void): string {
  const times = commitTimes(top);
  if (times.length > 0) return `${timestamp(Math.max(...times))}.${times.length}`;
  warn('these sources are neither a git clone nor from git archive, so the time of the newest file sets the version');
  return `${timestamp(newestFileTime(top))}.0`;
}

function commitTimes(top: string): number[] {
  // Only the tree's own repository: an archive may be unpacked inside another one.
  const text = existsSync(join(top, '.git'))
    ? execFileSync('git', ['log', '--no-show-signature', '--format=%ct'], { cwd: top, encoding: 'utf8' })
    : readFileSync(join(top, archivedTime), 'utf8');
  return (text.match(/^\d+$/gm) ?? []).map(Number);
}

function newestFileTime(top: string): number {
  const paths = readdirSync(top)
    .filter((name) => !['build', 'node_modules'].includes(name))
    .map((name) => join(top, name))
    .flatMap((path) =>
      statSync(path).isDirectory()
        ? readdirSync(path, { recursive: true, encoding: 'utf8' }).map((name) => join(path, name))
        : [path],
    );
  const files = paths.map((path) => statSync(path)).filter((stats) => stats.isFile());
  return Math.max(...files.map(({ mtimeMs }) => mtimeMs / 1000));
}

function timestamp(seconds: number): string {
  return new Date(seconds * 1000).toISOString().slice(0, 19).replace(/\D/g, '');
}
