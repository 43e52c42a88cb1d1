import { join } from 'node:path';
import { run } from '../lab/host';
import { ensureCached, type ImageOptions } from '../lab/image';
import { cacheDirectory } from '../lab/paths';

/** Returns a directory of the lab's cache with these packages of conda-forge, such as `postgresql=13`. They are installed on first use. */
export async function ensureCondaTree(packages: readonly string[], options: ImageOptions): Promise<string> {
  const tree = join(cacheDirectory(), 'conda', packages.join('+').replaceAll('=', '-'));
  const install = (partial: string) => installCondaPackages(packages, partial, tree);
  await ensureCached(tree, `${packages.join(', ')} of conda-forge`, install, options);
  return tree;
}

/** Installs packages into a new directory. The programs have their path built in, so `finalPath` says where they will run. */
export async function installCondaPackages(
  packages: readonly string[],
  directory: string,
  finalPath: string,
): Promise<void> {
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  const place = ['--prefix', directory, '--relocate-prefix', finalPath, '--always-copy'];
  await run('micromamba', ['create', '--yes', '--quiet', ...channel, ...place, ...packages]);
}
