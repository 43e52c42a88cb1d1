import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { chmodSync, lstatSync, outputFileSync, readFileSync, renameSync, writeFileSync } from 'fs-extra';
import { wrapped } from '../documents/roff';
import { noticesText, type Runtime } from '../notices/components';
import {
  dependencies,
  filesBelow,
  gzipped,
  type PackageMetadata,
  programLicenses,
  recommended,
  removalGuard,
  runSystemTool,
} from './common';

const maintainer = 'The xcatha authors <xcatha@localhost>';

/** What only some sites need: ndisc6 detects duplicate IPv6 addresses, and resource-agents-extra has Ubuntu's Filesystem agent. */
const suggested = ['ndisc6', 'resource-agents-extra'];

/** Makes the package of the tree at `stage`; returns its path. */
export function makeDeb(facts: PackageMetadata, runtime: Runtime, stage: string, target: string): string {
  const architecture = runtime === 'node' ? 'all' : runSystemTool('dpkg', ['--print-architecture'], 'dpkg').trim();
  const documents = join(stage, 'usr/share/doc/xcatha');
  writeFileSync(join(documents, 'copyright'), copyrightFile(facts));
  writeFileSync(join(documents, 'changelog.gz'), gzipped(facts.changelog));
  const control = join(stage, 'DEBIAN');
  outputFileSync(join(control, 'md5sums'), sumsOf(stage));
  writeFileSync(join(control, 'prerm'), removalScript);
  chmodSync(join(control, 'prerm'), 0o755);
  writeFileSync(join(control, 'postrm'), afterRemovalScript(facts));
  chmodSync(join(control, 'postrm'), 0o755);
  if (runtime === 'bun') {
    // It runs before anything is unpacked: when it fails, an installed version stays as it is.
    writeFileSync(join(control, 'preinst'), installationScript(facts));
    chmodSync(join(control, 'preinst'), 0o755);
  }
  writeFileSync(join(control, 'control'), controlFile(facts, runtime, architecture, sizeOf(stage)));
  const file = join(target, `xcatha_${debianVersion(facts)}_${architecture}.deb`);
  const draft = join(stage, '..', 'draft.deb');
  runSystemTool('dpkg-deb', ['--root-owner-group', '-Zxz', '-z1', '--build', stage, draft], 'dpkg');
  renameSync(draft, file);
  return file;
}

/** Returns the control file. `installedKiB` is the package's size on disk. */
function controlFile(facts: PackageMetadata, runtime: Runtime, architecture: string, installedKiB: number): string {
  const fields: readonly (readonly [string, string])[] = [
    ['Package', 'xcatha'],
    ['Version', debianVersion(facts)],
    ['Architecture', architecture],
    ['Maintainer', maintainer],
    ['Installed-Size', String(installedKiB)],
    ['Depends', dependencies(runtime, 'deb').join(', ')],
    ['Recommends', recommended.deb],
    ['Suggests', suggested.join(', ')],
    ['Section', 'admin'],
    ['Priority', 'optional'],
    ['Description', `${facts.summary}\n ${wrapped(facts.description, 78).join('\n ')}`],
  ];
  return `${fields.map(([name, value]) => `${name}: ${value}`).join('\n')}\n`;
}

/** dpkg also calls it with `abort-upgrade`, to return to this version: that must not fail. */
function installationScript({ cpuCheck }: PackageMetadata): string {
  return cpuCheck.replace('\n', '\n[ "$1" = abort-upgrade ] && exit 0\n');
}

/** The prerm script. dpkg passes `remove`, or `upgrade` when another version replaces this one. */
const removalScript = `#!/bin/sh
set -e
if [ "$1" = remove ]; then
${removalGuard}
fi
`;

/** The postrm script. An older version may not know the guard; if it does, its timer sets it again. */
function afterRemovalScript(facts: PackageMetadata): string {
  const isDowngrade = `{ [ "$1" = upgrade ] && dpkg --compare-versions "$2" lt ${debianVersion(facts)}; }`;
  return facts.diskGuardRemoval.replace('\n', () => `\n[ "$1" = remove ] || ${isDowngrade} || exit 0\n`);
}

function debianVersion({ version, release }: PackageMetadata): string {
  return `${version}-${release}`;
}

/** Returns the copyright file in Debian's machine-readable format. */
function copyrightFile(facts: PackageMetadata): string {
  const indented = (text: string) =>
    text
      .trimEnd()
      .split('\n')
      .map((line) => (line.trim() === '' ? ' .' : ` ${line}`))
      .join('\n');
  return `Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: xcatha

Files: *
Copyright: the xcatha authors
License: ${facts.license}
${indented(facts.licenseText)}

Files: usr/lib/xcatha/xcatha
Copyright: the xcatha authors, and the authors named below
License: ${programLicenses(facts).join(' and ')}
${indented(noticesText(facts.components))}
`;
}

/** Returns the contents of DEBIAN/md5sums. */
function sumsOf(top: string): string {
  const files = filesBelow(top).filter((name) => !name.startsWith('DEBIAN/') && lstatSync(join(top, name)).isFile());
  const sum = (name: string) =>
    createHash('md5')
      .update(readFileSync(join(top, name)))
      .digest('hex');
  return files.map((name) => `${sum(name)}  ${name}\n`).join('');
}

/** Returns the size of the files on disk, in KiB. */
function sizeOf(top: string): number {
  return filesBelow(top).reduce((sum, name) => sum + Math.ceil(lstatSync(join(top, name)).size / 1024), 0);
}
