import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Deadline } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';
import { listDir, readLocalFile } from './files/local-file';
import { sortedUnique } from './lists';
import { isInstalled, run, runOk } from './programs/run';

// Queries the package managers.

/** A regular file as recorded by the package manager. */
export interface PackagedFile {
  readonly path: string;
  /** MD5 or SHA-256, in hex. */
  readonly digest: string;
  readonly package: string;
  /** When the package was built, in seconds since the epoch. */
  readonly built: number;
}

const dpkgDirectory = '/var/lib/dpkg/info';

/** The files of the installed deb packages whose names match. Throws system errors. */
export function debFiles(names: RegExp): PackagedFile[] {
  return listDir(dpkgDirectory).flatMap((entry) => {
    const name = /^([^:]+)(?::.*)?\.md5sums$/.exec(entry)?.[1];
    if (name === undefined || !names.test(name)) return [];
    const list = join(dpkgDirectory, entry);
    // dpkg unpacks this list with the time that it has in the package.
    const built = Math.floor(statSync(list).mtimeMs / 1000);
    const lines = [...(readLocalFile(list) ?? '').matchAll(/^([0-9a-f]{32}) [ *](.+)$/gm)];
    return lines.map(([, digest = '', path = '']) => ({ path: join('/', path), digest, package: name, built }));
  });
}

/** The files of the installed rpm packages whose names match. @throws Failure as runOk. */
export async function rpmFiles(names: RegExp, deadline: Deadline): Promise<PackagedFile[]> {
  if (!isInstalled('rpm')) return [];
  const query = async (format: string, words: readonly string[]) =>
    (await runOk('rpm', ['--query', `--queryformat=${format}`, ...words], { deadline, timeoutMs: 20_000 })).stdout;
  const all = await query('%{NAME}\\n', ['--all', '--nodigest', '--nosignature']);
  const installed = all.split('\n').filter((name) => names.test(name));
  if (installed.length === 0) return [];
  const files = await query('[%{=NAME} %{=BUILDTIME} %{FILEMTIMES} %{FILEDIGESTS} %{FILENAMES}\\n]', installed);
  const lines = [...files.matchAll(/^(\S+) (\d+) (\d+) ([0-9a-f]{64}|[0-9a-f]{32}) (.+)$/gm)];
  return lines.map(([, name = '', begun, modified, digest = '', path = '']) => ({
    path,
    digest,
    package: name,
    // BUILDTIME is when the build began.
    built: Math.max(Number(begun), Number(modified)),
  }));
}

/** Whether this is the file that dpkg or rpm keeps open and locked while it installs packages, whichever program has called it. */
export function isPackageLock(path: string): boolean {
  return path === '/var/lib/dpkg/lock' || path.endsWith('/.rpm.lock');
}

/** The files that change when a package is installed or removed. */
export const packageDatabases = [
  '/var/lib/dpkg/status',
  ...['/var/lib/rpm', '/usr/lib/sysimage/rpm'].flatMap((directory) =>
    ['Packages', 'Packages.db', 'rpmdb.sqlite'].map((name) => join(directory, name)),
  ),
];

/**
 * The versions of the installed packages by name; some, such as the kernel, have several. And by path, the package of each wanted file.
 * @throws Failure as runOk.
 */
export async function installedPackages(isWanted: (path: string) => boolean, deadline: Deadline) {
  const rpmFormat = '--queryformat=installed %{NAME} %{VERSION}-%{RELEASE}\\n[ %{FILENAMES}\\n]';
  const queries = {
    'dpkg-query': ['--show', `--showformat=\${db:Status-Status} \${Package} \${Version}\\n\${db-fsys:Files}`],
    rpm: ['--query', '--all', '--nodigest', '--nosignature', rpmFormat],
  };
  const versions = new Map<string, string[]>();
  const owners: Record<string, string> = {};
  for (const [program, words] of Object.entries(queries).filter(([name]) => isInstalled(name))) {
    const { stdout } = await runOk(program, words, { deadline, timeoutMs: 20_000 });
    for (const [, name = '', version = '', files = ''] of stdout.matchAll(/^installed (\S+) (\S+)((?:\n .*)*)/gm)) {
      versions.set(name, [...(versions.get(name) ?? []), version]);
      for (const path of files.split('\n ').filter(isWanted)) owners[path] = name;
    }
  }
  return { versions: new Map([...versions].map(([name, all]) => [name, sortedUnique(all).join(' and ')])), owners };
}

/** Those of the files that no package has installed, or that have been edited since. @throws Failure as runOk; system errors. */
export async function modifiedOrUnownedFiles(paths: readonly string[], deadline: Deadline): Promise<string[]> {
  if (paths.length === 0) return [];
  const limit = { deadline, timeoutMs: 20_000 };
  const listings: string[] = [];
  if (isInstalled('dpkg-query'))
    listings.push((await runOk('dpkg-query', ['--show', `--showformat=\${Conffiles}\\n`], limit)).stdout);
  if (isInstalled('rpm')) {
    const format = '--queryformat=[ %{FILENAMES} %{FILEDIGESTS}\\n]';
    // rpm fails if one of the files is in no package.
    const { stdout, timedOut } = await run('rpm', ['--query', format, '--file', ...paths], limit);
    if (timedOut) throw new Error('rpm --query does not answer');
    listings.push(stdout);
  }
  const lines = listings.join('\n').matchAll(/^ (\/.*) ([0-9a-f]{64}|[0-9a-f]{32})\b/gm);
  const digests = new Map([...lines].map(([, path = '', digest = '']) => [path, digest]));
  // dpkg lists the files that are not configuration files separately.
  if (paths.some((path) => !digests.has(path))) for (const { path, digest } of debFiles(/./)) digests.set(path, digest);
  return paths.filter((path) => {
    const digest = digests.get(path);
    if (digest === undefined) return true;
    const hash = createHash(digest.length === 32 ? 'md5' : 'sha256');
    return hash.update(readFileSync(path)).digest('hex') !== digest;
  });
}

/** By path, the MD5 or SHA-256 that each wanted file has in its package; empty for a link or a directory. @throws Failure as runOk. */
export async function packagedDigests(
  isWanted: (path: string) => boolean,
  deadline: Deadline,
): Promise<Record<string, string>> {
  const queries = {
    'dpkg-query': ['--show', `--showformat=\${db-fsys:Files}\${Conffiles}\\n`],
    rpm: ['--query', '--all', '--nodigest', '--nosignature', '--queryformat=[ %{FILENAMES} %{FILEDIGESTS}\\n]'],
  };
  const digests: Record<string, string> = {};
  for (const [program, words] of Object.entries(queries).filter(([name]) => isInstalled(name))) {
    const { stdout } = await runOk(program, words, { deadline, timeoutMs: 20_000 });
    for (const [, path = '', digest = ''] of stdout.matchAll(/^ (\/.*?)(?: ([0-9a-f]{64}|[0-9a-f]{32})?)?$/gm))
      if (isWanted(path)) digests[path] ||= digest;
  }
  // dpkg lists the files that are not configuration files separately.
  for (const { path, digest } of debFiles(/./)) if (isWanted(path)) digests[path] = digest;
  return digests;
}

/** Those of these package name prefixes that apt's unattended-upgrades does not exclude; none where it is off. @throws Failure as runOk. */
export async function autoUpgradedPackages(prefixes: readonly string[], deadline: Deadline): Promise<string[]> {
  if (!isInstalled('unattended-upgrade')) return [];
  const { stdout } = await runOk('apt-config', ['dump'], { deadline, timeoutMs: 10_000 });
  const valuesOf = (key: string) =>
    [...stdout.matchAll(new RegExp(`^${key} "(.+)";$`, 'gim'))].map(([, value = '']) => value);
  const [enabled = '1'] = valuesOf('APT::Periodic::Enable');
  const [interval = '0'] = valuesOf('APT::Periodic::Unattended-Upgrade');
  if (enabled === '0' || interval === '0') return [];
  // Each entry is a regular expression for the beginning of a name.
  const entries = valuesOf('Unattended-Upgrade::Package-Blacklist::\\S*');
  const excludes = (entry: string, prefix: string) =>
    entry.startsWith(prefix) || tryCall(() => prefix.match(`^(?:${entry})`));
  return prefixes.filter((prefix) => !entries.some((entry) => excludes(entry, prefix)));
}
