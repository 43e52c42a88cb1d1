import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'tap';
import { spawnInImage } from '../../conformance/in-image';
import { run } from '../../lab/host';
import { ensureCached } from '../../lab/image';
import { cacheDirectory } from '../../lab/paths';
import { ensurePrograms } from '../../lab/prerequisites';

// No daemon runs in the image. The shells only ask Pacemaker's daemons for their meta-data. Node needs libstdc++ and libatomic.
const options = [
  '--variant=essential',
  '--include=pcs,crmsh,pacemaker,libstdc++6,libatomic1',
  '--dpkgopt=force-unsafe-io',
  ...['man', 'locale', 'doc'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
];

/** Runs commands.ts with the shells of a Debian release. */
export function testShellsOf(suite: string): void {
  const timeout = 1_200_000;
  test(`pcs and crmsh of ${suite}`, { timeout }, async (t) => {
    const image = await ensureShellImage(suite, (line) => t.comment(line));
    await spawnInImage(t, image, join(__dirname, 'commands.js'), timeout);
  });
}

/** A root file system with pcs, crmsh and Pacemaker of a Debian release, which is built once. */
async function ensureShellImage(suite: string, log: (line: string) => void): Promise<string> {
  await ensurePrograms({ mmdebstrap: 'mmdebstrap' }, log);
  const recipe = createHash('sha256').update(options.join(' ')).digest('hex').slice(0, 8);
  const image = join(cacheDirectory(), `shells-${suite}-${recipe}`);
  // Only the main archive: mirrors may lack the security updates of an old release.
  const source = `deb http://deb.debian.org/debian ${suite} main`;
  const build = async (directory: string) => {
    await run('mmdebstrap', [...options, ...(await hostMirrorOptions()), suite, directory, source], {
      logFile: `${image}.log`,
    });
  };
  await ensureCached(image, `pcs and crmsh of ${suite}`, build, { log });
  return image;
}

/** The index of testing expires after a week. A host that uses a snapshot as its mirror tells apt so, but mmdebstrap does not read that. */
async function hostMirrorOptions(): Promise<string[]> {
  const setting = (await run('apt-config', ['dump', 'Acquire::Check-Valid-Until'])).trim();
  return setting ? [`--aptopt=${setting}`] : [];
}
