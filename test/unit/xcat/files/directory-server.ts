import { versionFile } from '../../../../lib/xcat/layout';

/** A getent that knows these lines, and prints those that it is asked for. */
export function directoryServer(databases: Readonly<Record<'passwd' | 'group', string>>) {
  return ([database, ...names]: readonly string[]): string =>
    databases[database].replace(/^([^:]*):.*\n/gm, (line, name) => (names.includes(name) ? line : ''));
}

/** The file that tells which release of xCAT is installed. */
export function xcatRelease(version: string): Record<string, string> {
  return { [versionFile]: `my $version = 'Version ' . '${version}';\n` };
}
