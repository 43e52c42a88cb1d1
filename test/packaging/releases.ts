import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from '../lab/lock';
import { projectRoot } from '../lab/paths';
import { run } from './made';

/** The commits that sites may run, and must be able to upgrade from. */
export type Release =
  | '3e3a6b7'
  | '4ca9e03'
  | 'e528c78'
  | '9aee62a7'
  | '776a1100'
  | 'bed2fe81'
  | '6b39f865'
  | 'a0e2fe9f'
  | 'cb7f96ea'
  | '67f97c8f'
  | '2d6356f9'
  | '1ffc02ca'
  | '26465deb'
  | 'b6a2b45e';

/** CI tests the upgrade from this one. */
export const lastRelease: Release = 'b6a2b45e';

/** False in a shallow clone or an unpacked archive. */
export function hasRelease(release: Release): boolean {
  return spawnSync('git', ['cat-file', '-e', `${release}^{commit}`], { cwd: projectRoot() }).status === 0;
}

/** Builds the Debian package of a release from git, with that release's own Makefile and tools. Kept in build/releases. */
export async function releasePackage(release: Release): Promise<string> {
  const packages = join(projectRoot(), 'build/releases', release);
  await withLock(packages, async () => {
    if (existsSync(packages)) return;
    if (!hasRelease(release)) throw new Error(`this clone lacks the release ${release}: run git fetch --unshallow`);
    const sources = `${packages}.sources`;
    rmSync(sources, { recursive: true, force: true });
    mkdirSync(sources, { recursive: true });
    await run('git', ['archive', `--output=${sources}/sources.tar`, release]);
    await run('tar', ['--extract', '--file=sources.tar'], sources);
    await run('make', ['deb'], sources);
    renameSync(join(sources, 'build/packages'), packages);
    rmSync(sources, { recursive: true });
  });
  return join(packages, readdirSync(packages)[0] ?? '');
}
