import { readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Deadline } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';
import { listDir, readLocalFile } from './files/local-file';
import { matchesDigest } from './files/package-digest';
import { sortedUnique } from './lists';
import { queryOptions, queryPackages } from './package-query';
import { isHostFile } from './programs/process-search';
import { openFiles } from './programs/processes';
import { isInstalled, run, runForOutput } from './programs/run';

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

/** A symbolic link of a package. dpkg does not record the type of a path, so there it is any path that may be one. */
export interface PackagedLink {
  readonly path: string;
  readonly package: string;
  /** Undefined with dpkg, where only the link itself has it. */
  readonly target: string | undefined;
  /** A link with a later time is not the one that the package has installed. In seconds since the epoch. */
  readonly latestTime: number;
}

const dpkgDirectory = '/var/lib/dpkg/info';
const rpmDirectories = ['/var/lib/rpm', '/usr/lib/sysimage/rpm'];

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

/** The paths of the installed deb packages whose names match that have neither a digest nor paths below them. Throws system errors. */
export function debLinks(names: RegExp): PackagedLink[] {
  const files = debFiles(names);
  const regular = new Set(files.map(({ path }) => path));
  return listDir(dpkgDirectory).flatMap((entry) => {
    const name = /^([^:]+)(?::.*)?\.list$/.exec(entry)?.[1];
    if (name === undefined || !names.test(name)) return [];
    const list = join(dpkgDirectory, entry);
    const built = files.find((file) => file.package === name)?.built ?? 0;
    const latestTime = Math.max(built, Math.floor(statSync(list).mtimeMs / 1000));
    const paths = readLocalFile(list)?.match(/^\/.+$/gm) ?? [];
    const directories = new Set(paths.map(dirname));
    return paths
      .filter((path) => !regular.has(path) && !directories.has(path))
      .map((path) => ({ path, package: name, target: undefined, latestTime }));
  });
}

/** What rpm prints in this format for the installed packages whose names match. @throws Failure as runOk. */
async function rpmListing(names: RegExp, format: string, deadline: Deadline): Promise<string> {
  if (!isInstalled('rpm')) return '';
  const everyName = ['--query', '--queryformat=%{NAME}\\n', '--all', '--nodigest', '--nosignature'];
  const installed = (await queryPackages('rpm', everyName, deadline)).split('\n').filter((name) => names.test(name));
  if (installed.length === 0) return '';
  return queryPackages('rpm', ['--query', `--queryformat=%{NAME}\\n${format}`, ...installed], deadline);
}

/** The links of the installed rpm packages whose names match. @throws Failure as runOk. */
export async function rpmLinks(names: RegExp, deadline: Deadline): Promise<PackagedLink[]> {
  const format = '[%{=NAME} %{=INSTALLTIME} %{FILEMTIMES} %{FILENAMES}\\t%{FILELINKTOS}\\n]';
  const lines = (await rpmListing(names, format, deadline)).matchAll(/^(\S+) (\d+) (\d+) (\/.*)\t(.+)$/gm);
  return [...lines].map(([, name = '', installed, modified, path = '', target]) => ({
    path,
    package: name,
    target,
    latestTime: Math.max(Number(installed), Number(modified)),
  }));
}

/** The files of the installed rpm packages whose names match. @throws Failure as runOk. */
export async function rpmFiles(names: RegExp, deadline: Deadline): Promise<PackagedFile[]> {
  const format = '[%{=NAME} %{=BUILDTIME} %{FILEMTIMES} %{FILEDIGESTS} %{FILENAMES}\\n]';
  const files = await rpmListing(names, format, deadline);
  const lines = [...files.matchAll(/^(\S+) (\d+) (\d+) ([0-9a-f]{64}|[0-9a-f]{32}) (.+)$/gm)];
  return lines.map(([, name = '', begun, modified, digest = '', path = '']) => ({
    path,
    digest,
    package: name,
    // BUILDTIME is when the build began.
    built: Math.max(Number(begun), Number(modified)),
  }));
}

/**
 * Whether a process installs packages on this host. dpkg and rpm then keep their lock open, whichever program has called them. The lock
 * of an image or a container does not count.
 */
export function holdsPackageLock(pid: number): boolean {
  return openFiles(pid).some(({ fd, target }) => isPackageLock(target) && isHostFile(pid, `fd/${fd}`));
}

function isPackageLock(path: string): boolean {
  if (!/\/(lock|\.rpm\.lock)$/.test(path)) return false;
  const locks = ['/var/lib/dpkg/lock', ...rpmDirectories.map((directory) => join(directory, '.rpm.lock'))];
  return locks.some((lock) => path === lock || path === tryCall(() => realpathSync(lock)));
}

/** The files that change when a package is installed or removed. */
export const packageDatabases = [
  '/var/lib/dpkg/status',
  ...rpmDirectories.flatMap((directory) =>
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
    const stdout = await queryPackages(program, words, deadline);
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
  const listings: string[] = [];
  if (isInstalled('dpkg-query'))
    listings.push(await queryPackages('dpkg-query', ['--show', `--showformat=\${Conffiles}\\n`], deadline));
  if (isInstalled('rpm')) {
    const format = '--queryformat=[ %{FILENAMES} %{FILEDIGESTS}\\n]';
    // rpm fails if one of the files is in no package.
    const { stdout, timedOut } = await run(
      'rpm',
      ['--query', format, '--file', ...paths],
      queryOptions('rpm', deadline),
    );
    if (timedOut) throw new Error('rpm --query does not answer');
    listings.push(stdout);
  }
  const lines = listings.join('\n').matchAll(/^ (\/.*) ([0-9a-f]{64}|[0-9a-f]{32})\b/gm);
  const digests = new Map([...lines].map(([, path = '', digest = '']) => [path, digest]));
  // dpkg lists the files that are not configuration files separately.
  if (paths.some((path) => !digests.has(path))) for (const { path, digest } of debFiles(/./)) digests.set(path, digest);
  return paths.filter((path) => {
    const digest = digests.get(path);
    return digest === undefined || !matchesDigest(readFileSync(path), digest);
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
    const stdout = await queryPackages(program, words, deadline);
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
  const stdout = await runForOutput('apt-config', ['dump'], { deadline, timeoutMs: 10_000 });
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
