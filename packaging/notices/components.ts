import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A way to run the program: the self-contained executable, or the script for Node. */
export type Runtime = 'bun' | 'node';

/** Third-party software that is compiled into the program. */
export interface Component {
  readonly name: string;
  readonly version: string;
  /** SPDX expressions, all of which apply. */
  readonly licenses: readonly string[];
  /** The authors' own copyright and licence text. */
  readonly notice: string;
}

interface LockedPackage {
  readonly version: string;
  readonly license?: string;
  readonly dev?: boolean;
}

/** The runtime dependencies in the lock file of the source tree `top`, and Bun if it is the runtime. Throws if one has no licence. */
export function embeddedComponents(top: string, runtime: Runtime): Component[] {
  const read = (...path: string[]) => readFileSync(join(top, ...path), 'utf8');
  const { packages } = JSON.parse(read('package-lock.json')) as { packages: Record<string, LockedPackage> };
  const libraries = Object.entries(packages)
    .filter(([path, { dev }]) => path !== '' && !dev)
    .map(([path, { version, license }]): Component => {
      const notice = licenceText(join(top, path));
      if (!license || !notice) throw new Error(`${path} declares no licence, or has no licence file`);
      return { name: path.replace(/.*node_modules\//, ''), version, licenses: [license], notice };
    });
  return runtime === 'node' ? libraries : [bunComponent(top), ...libraries];
}

/** A package's licence files or, without any, the section of its README that has the copyright notice. */
function licenceText(directory: string): string | undefined {
  const textOf = (pattern: RegExp) =>
    readdirSync(directory)
      .filter((name) => pattern.test(name))
      .sort()
      .map((name) => readFileSync(join(directory, name), 'utf8'))
      .join('\n');
  const section = /^#+ licen[cs]e\n([^#]*copyright[^#]*)/im;
  return textOf(/^(licen[cs]e|copying|notice)/i) || section.exec(textOf(/^readme/i))?.[1];
}

/**
 * Bun and the software in it. Bun's own notice only names the licences, so bun/ adds the copyright notices, and the text of each licence in
 * a file named after its SPDX id. Review both when upgrading Bun.
 */
function bunComponent(top: string): Component {
  const read = (...path: string[]) => readFileSync(join(top, ...path), 'utf8');
  const { version } = JSON.parse(read('node_modules/bun/package.json')) as LockedPackage;
  // Of Bun's npm packages only this one has the notice, as a page of the manual.
  const page = read('node_modules/bun-types/docs/project', 'license.mdx').replace(/^---\n.*?\n---\n/s, '');
  const holders = read('packaging/notices/bun/holders.txt');
  const named = [...holders.matchAll(/^\S.* \[(.+)\]$/gm)].flatMap(([, ids = '']) => ids.split(', '));
  const licenses = [...new Set(named)].sort();
  const notice = [
    `Source code: https://github.com/oven-sh/bun, tag bun-v${version}\n${page}`,
    `## Copyright notices\n\n${holders}`,
    ...licenses.map((id) => `## Licence text: ${id}\n\n${read('packaging/notices/bun/licenses', `${id}.txt`)}`),
  ].join('\n');
  return { name: 'Bun', version, licenses, notice };
}

/** The text of THIRD-PARTY-NOTICES. */
export function noticesText(components: readonly Component[]): string {
  const sections = components.map(({ name, version, notice }) => {
    const title = `${name} ${version}`;
    return `${title}\n${'='.repeat(title.length)}\n\n${notice.replaceAll('\r\n', '\n').trim()}\n`;
  });
  return ['The xcatha program contains the following software, each under its own licence.\n', ...sections].join('\n');
}
