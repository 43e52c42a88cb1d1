import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Runtime } from '../packages/common';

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

/** The main licences that Bun's notice gives for Bun and the libraries that it links statically. Review them when upgrading Bun. */
const bunLicenses = [
  'MIT',
  'LGPL-2.0-only',
  'LGPL-2.1-only',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ICU',
  'IJG',
  'Zlib',
];

/** The runtime dependencies in the lock file of the source tree `top`, and Bun if it is the runtime. Throws if one has no licence. */
export function embeddedComponents(top: string, runtime: Runtime): Component[] {
  const read = (...path: string[]) => readFileSync(join(top, ...path), 'utf8');
  const { packages } = JSON.parse(read('package-lock.json')) as { packages: Record<string, LockedPackage> };
  const libraries = Object.entries(packages)
    .filter(([path, { dev }]) => path !== '' && !dev)
    .map(([path, { version, license }]): Component => {
      const files = readdirSync(join(top, path)).filter((name) => /^(licen[cs]e|copying|notice)/i.test(name));
      if (!license || files.length === 0) throw new Error(`${path} declares no licence, or has no licence file`);
      const notice = files
        .sort()
        .map((file) => read(path, file))
        .join('\n');
      return { name: path.replace(/.*node_modules\//, ''), version, licenses: [license], notice };
    });
  if (runtime === 'node') return libraries;
  const { version } = JSON.parse(read('node_modules/bun/package.json')) as LockedPackage;
  // Of Bun's npm packages only this one has the notice, as a page of the manual.
  const page = read('node_modules/bun-types/docs/project', 'license.mdx').replace(/^---\n.*?\n---\n/s, '');
  const notice = `Source code: https://github.com/oven-sh/bun, tag bun-v${version}\n${page}`;
  return [{ name: 'Bun', version, licenses: bunLicenses, notice }, ...libraries];
}

/** The text of THIRD-PARTY-NOTICES. */
export function noticesText(components: readonly Component[]): string {
  const sections = components.map(({ name, version, notice }) => {
    const title = `${name} ${version}`;
    return `${title}\n${'='.repeat(title.length)}\n\n${notice.replaceAll('\r\n', '\n').trim()}\n`;
  });
  return ['The xcatha program contains the following software, each under its own licence.\n', ...sections].join('\n');
}
