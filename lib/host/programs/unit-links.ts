import { existsSync, mkdirSync, readlinkSync, statSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import { listDir } from '../files/local-file';
import { run } from './run';
import { isGenerated, unitDirectories } from './unit-files';

// The symbolic links that enable units.

export interface Symlink {
  readonly path: string;
  readonly target: string;
}

export interface UnitLink extends Symlink {
  /** The unit that it enables, or the alias that it defines. */
  readonly name: string;
  /** The unit in whose directory `.wants`, `.requires` or `.upholds` it is; undefined for an alias. */
  readonly wantedBy: string | undefined;
  /** It is where `systemctl enable` puts links. The others belong to packages and generators. */
  readonly isConfigured: boolean;
}

const configuredDirectories = ['/etc/systemd/system', '/run/systemd/system'];

/**
 * All links in the unit directories, except masks and the links that they hide. A daemon-reload replaces the generated ones, so they are read
 * again if one has interfered. @throws Failure `timeout` if that goes on until the deadline; system errors.
 */
export async function unitLinks(deadline: Deadline): Promise<UnitLink[]> {
  do {
    const before = generationTimes();
    // systemd answers only when a running reload has finished.
    const { timedOut } = await run('systemctl', ['is-system-running'], { deadline, timeoutMs: 10_000 });
    const links = readLinks();
    if (!timedOut && generationTimes() === before) return links;
  } while (!deadline.passed());
  throw new Failure('timeout', 'the enabled units cannot be read while systemd keeps reloading; try again later');
}

/** A text that changes with each daemon-reload. */
function generationTimes(): string {
  const directories = unitDirectories.filter(isGenerated);
  return directories.map((path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs).join();
}

function readLinks(): UnitLink[] {
  const links = unitDirectories.flatMap((directory) =>
    listDir(directory).flatMap((entry) => {
      const wantedBy = /^(.+)\.(wants|requires|upholds)$/.exec(entry)?.[1];
      const place = join(directory, entry);
      const paths = wantedBy === undefined ? [place] : listDir(place).map((name) => join(place, name));
      const isConfigured = configuredDirectories.includes(directory);
      return paths.flatMap((path) => {
        const target = tryCall(() => readlinkSync(path), 'EINVAL', 'ENOENT');
        return target === undefined ? [] : [{ path, target, name: basename(path), wantedBy, isConfigured }];
      });
    }),
  );
  const masks = links.filter(({ target }) => target === '/dev/null');
  return links.filter(({ name, wantedBy }) => !masks.some((mask) => mask.name === name && mask.wantedBy === wantedBy));
}

/** Creates links again, unless their unit file is gone or something has taken their place. Throws system errors. */
export function restoreLinks(links: readonly Symlink[]): void {
  for (const { path, target } of links) {
    if (!existsSync(resolve(dirname(path), target))) continue;
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    tryCall(() => symlinkSync(target, path), 'EEXIST');
  }
}
