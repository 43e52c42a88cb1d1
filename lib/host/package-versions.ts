import { statSync } from 'node:fs';
import type { Deadline } from '../ocf/deadline';
import { queryPackages } from './package-query';
import { isInstalled, runForOutput, runToEnd } from './programs/run';

export interface InstalledPackage {
  readonly name: string;
  readonly manager: 'dpkg' | 'rpm';
  readonly version: string;
  /** When its files were written on this host, in ms since 1970. */
  readonly installed: number;
}

/** The packages whose names match, and whose files are all in place. @throws Failure as runOk; system errors. */
export async function packageVersions(names: RegExp, deadline: Deadline): Promise<InstalledPackage[]> {
  const query = async (program: string, words: readonly string[]) => {
    const stdout = isInstalled(program) ? await queryPackages(program, words, deadline) : '';
    const rows = stdout.split('\n').map((line) => line.split(' '));
    return rows.filter(([name = '']) => names.test(name));
  };
  const debFormat = `--showformat=\${Package} \${Version} \${binary:Package} \${db:Status-Status}\\n`;
  const debs = (await query('dpkg-query', ['--show', debFormat]))
    .filter(([, , , status = '']) => !/^(not-installed|half-installed|config-files)$/.test(status))
    .map(([name = '', version = '', id]): InstalledPackage => {
      return { name, manager: 'dpkg', version, installed: statSync(`/var/lib/dpkg/info/${id}.list`).mtimeMs };
    });
  const rpmFormat = '--queryformat=%{NAME} %{EPOCHNUM}:%{VERSION}-%{RELEASE} %{INSTALLTIME}\\n';
  const rpms = (await query('rpm', ['--query', '--all', '--nodigest', '--nosignature', rpmFormat])).map(
    ([name = '', version = '', time]): InstalledPackage => ({
      name,
      manager: 'rpm',
      version,
      installed: Number(time) * 1000,
    }),
  );
  return [...debs, ...rpms];
}

/** Asks the package manager whether a package is newer than another version of it. @throws Failure as runOk. */
export async function isNewerThan(
  { manager, version }: InstalledPackage,
  other: string,
  deadline: Deadline,
): Promise<boolean> {
  if (manager === 'dpkg')
    return (await runToEnd('dpkg', ['--compare-versions', version, 'gt', other], { deadline })).code === 0;
  // Before 4.16, rpm compares only one of epoch, version and release at a time.
  const theirs = other.split(/[:-]/);
  const [index, own] = [...version.split(/[:-]/).entries()].find(([at, part]) => part !== theirs[at]) ?? [];
  if (index === undefined || own === undefined) return false;
  const script = '%{lua:print(rpm.vercmp(os.getenv("OWN"), os.getenv("OTHER")))}';
  const env = { OWN: own, OTHER: theirs[index] ?? '0' };
  return Number(await runForOutput('rpm', ['--eval', script], { deadline, env })) > 0;
}
