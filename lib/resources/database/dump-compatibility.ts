import { failureCause, requireOutput, run, runOk } from '../../host/programs/run';
import { openDump } from './dump-files';
import { isOlderVersion } from './server-kind';

// A dump may have to be loaded on a host with older packages than the one that wrote it.

const searchMs = 3600_000;

/**
 * Lines of mariadb-dump that change nothing in the data. Clients before 10.5.25, 10.6.18 and 10.11.8 reject the first, and servers from
 * 10.7 to 10.11.5 the second.
 */
const optionalLines =
  /(?<=^|\n)\/\*M?!(999999\\- enable the sandbox mode|\d+ SET (@OLD_)?NOTE_VERBOSITY=[^\n]*?) \*\/;? ?(?=\n)/g;

/** Streams a MariaDB dump with `optionalLines` blanked rather than removed, so that errors report the right line number. */
export async function* portableMariadbDump(file: string): AsyncGenerator<Buffer> {
  let rest = '';
  for await (const piece of openDump(file).setEncoding('latin1') as AsyncIterable<string>) {
    const end = piece.lastIndexOf('\n') + 1;
    if (end > 0) yield Buffer.from((rest + piece.slice(0, end)).replace(optionalLines, ''), 'latin1');
    rest = end > 0 ? piece.slice(end) : rest + piece;
  }
  yield Buffer.from(rest, 'latin1');
}

/** Features that a dump's definitions may use, each as a regular expression with the first MariaDB series that supports it. */
const mariadbFeatures = [
  ['` inet6\\b', '10.5'],
  ['` uuid\\b', '10.7'],
  ['` inet4\\b', '10.10'],
  ['\\b\\w+_uca1400_\\w+', '10.10'],
  ['\\butf8mb4_\\w*0900_\\w+', '11.4'],
  ['` vector\\(', '11.7'],
] as const;

/** Returns why a dump cannot be loaded into the `installed` series, if so. Most dumps from a newer series can be. @throws Error. */
export async function mariadbDumpProblem(
  files: readonly string[],
  saved: string,
  installed: string,
): Promise<string | undefined> {
  for (const [pattern, since] of mariadbFeatures.filter(([, first]) => isOlderVersion(installed, first))) {
    const [found] = await search(files, `^(CREATE |ALTER |/\\*!|\\) ENGINE|  \`).*?\\K${pattern}`, '--max-count=1');
    if (found !== undefined)
      return `it uses ${found.replace(/^` |\($/g, '')}, which MariaDB has since ${since}, and this node has ${installed}: install MariaDB ${saved}`;
  }
  return undefined;
}

/** Returns why a PostgreSQL dump cannot be loaded here: it needs the same or a later version, and its locales. @throws Error. */
export async function postgresqlDumpProblem(
  files: readonly string[],
  saved: string,
  installed: string,
): Promise<string | undefined> {
  if (isOlderVersion(installed, saved))
    return `it is from PostgreSQL ${saved}, and this node has ${installed}: install version ${saved} or later`;
  const statements = await search(files, '^CREATE DATABASE .* WITH TEMPLATE = template0 .*');
  const locales = statements
    .filter((statement) => !statement.includes('LOCALE_PROVIDER = builtin'))
    .flatMap((statement) => statement.match(/(?<= (LOCALE|LC_COLLATE|LC_CTYPE) = ')[^']+/g) ?? []);
  for (const locale of new Set(locales)) {
    // `locale` writes to standard error if it cannot set the locale.
    if ((await runOk('locale', ['charmap'], { env: { LC_ALL: locale } })).stderr !== '')
      return `it has a database with the locale ${locale}, which this node lacks: install or generate that locale on both nodes`;
  }
  return undefined;
}

async function search(files: readonly string[], pattern: string, ...flags: string[]): Promise<string[]> {
  const args = ['--text', '--no-filename', '--only-matching', '--perl-regexp', ...flags, '-e', pattern, '--', ...files];
  const result = requireOutput(await run('grep', args, { timeoutMs: searchMs }));
  if (result.code !== 0 && result.code !== 1) throw new Error(`cannot read the dump: ${failureCause(result)}`);
  return result.stdout.split('\n').filter(Boolean);
}
