import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchedPackage } from '../../lab/extra-packages';
import { run } from '../../lab/host';
import { ensureImage } from '../../lab/image';
import { projectRoot } from '../../lab/paths';
import { profiles } from '../../lab/profiles';
import { runScriptIn, withThrowawayRoot } from '../../lab/throwaway-root';
import { ensureServerLayers } from '../server-layer';
import { nameOf, recordingsDirectory, type Subject, subjects } from './recording';

// Usage, as root: node build/js/test/versions/answers/record.js [NAME...]
// Records what real database servers answer to xcat-db. Each runs without systemd on a throwaway copy of its lab image, with a network
// and processes of its own.

async function record(subject: Subject): Promise<string> {
  const options = { log: console.log };
  const image = await ensureImage(profiles[subject.profile], options);
  const layers = [...(await ensureServerLayers(subject, options)), image];
  return withThrowawayRoot(layers, async (root) => {
    if (subject.engine === 'postgresql' && subject.locale) await addTranslations(root, subject);
    return runScriptIn(root, 'test/versions/answers/inside.js', nameOf(subject));
  });
}

/** The images have neither translations nor locales. */
async function addTranslations(root: string, { version, profile, from, locale }: Subject): Promise<void> {
  const { suite } = profiles[profile];
  await run('dpkg-deb', ['--extract', await fetchedPackage(from ?? suite, `postgresql-${version}`), root]);
  await run('dpkg-deb', ['--extract', await fetchedPackage(suite, 'locales'), root]);
  await run('chroot', [root, 'localedef', `--inputfile=${locale}`, '--charmap=UTF-8', `${locale}.UTF-8`]);
}

async function main(names: readonly string[]): Promise<void> {
  const known = subjects.map(nameOf);
  if (!names.every((name) => known.includes(name))) throw new Error(`the names are: ${known.join(', ')}`);
  for (const subject of subjects.filter((one) => names.length === 0 || names.includes(nameOf(one)))) {
    const file = join(recordingsDirectory, `${nameOf(subject)}.json`);
    writeFileSync(join(projectRoot(), file), await record(subject));
    console.log(`wrote ${file}`);
  }
}

main(process.argv.slice(2)).catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
