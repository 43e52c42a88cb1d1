import { hostname } from 'node:os';
import { extname, resolve } from 'node:path';
import { failureText, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { dbServerPaths } from '../../../xcat/database-servers';
import type { FileLocation } from '../provision';

/** Settings that name a file or directory which the server needs to start or to recover. Relative paths start at datadir. */
const pathSettings = [
  'datadir',
  'innodb_data_home_dir',
  'innodb_log_group_home_dir',
  'innodb_undo_directory',
  'aria_log_dir_path',
  'rocksdb_datadir',
  'rocksdb_wal_dir',
  'log_bin',
  'log_bin_basename',
  'log_bin_index',
  'relay_log',
  'relay_log_index',
];

/** A list such as `ibdata1:12M;ibdata2:12M:autoextend`. Relative paths start at innodb_data_home_dir. */
const systemTablespace = 'innodb_data_file_path';

const quotedNames = [...pathSettings, systemTablespace].map((name) => `'${name}'`);

/** Asks a running server for these settings; parseVariablePaths reads the answer. */
export const locationsQuery = `SHOW GLOBAL VARIABLES WHERE variable_name IN (${quotedNames.join(', ')})`;

export function parseVariablePaths(answer: string): FileLocation[] {
  const rows = [...answer.matchAll(/^(\w+)\t(.+)$/gm)];
  return locationsOf(new Map(rows.map(([, name = '', value = '']) => [name, value])));
}

/** Where the option files of this node will put the files at the server's next start. @throws Failure `db-provision`. */
export async function configuredLocations(deadline: Deadline): Promise<FileLocation[]> {
  const result = await run('my_print_defaults', ['--mysqld'], { deadline, timeoutMs: 15_000 });
  if (result.code === 0 || result.missing) return parseOptionPaths(result.stdout);
  throw new Failure('db-provision', `cannot read the option files of MariaDB: ${failureText(result)}`);
}

/** The file that `log_error` names, with the server's defaults for its parts. Without that option, errors go to the journal. */
export async function configuredErrorLog(data: string, deadline: Deadline): Promise<string | undefined> {
  const { stdout } = await run('my_print_defaults', ['--mysqld'], { deadline, timeoutMs: 2000 });
  const settings = parseOptions(stdout);
  const name = settings.get('log_error');
  if (name === undefined) return undefined;
  const namedAfter = name || settings.get('pid_file') || settings.get('log_basename') || hostname();
  return resolve(data, extname(name) ? name : `${namedAfter.replace(/\.[^/]*$/, '')}.err`);
}

export function parseOptionPaths(options: string): FileLocation[] {
  return locationsOf(parseOptions(options));
}

/** Reads the output of my_print_defaults: one option per line, and the last one of a name wins. */
function parseOptions(options: string): Map<string, string> {
  const settings = new Map<string, string>();
  for (const [, negation, name = '', value = ''] of options.matchAll(
    /^--(?:loose[-_])?(skip[-_]|disable[-_])?([\w-]+)=?(.*)$/gm,
  )) {
    if (negation) settings.delete(name.replaceAll('-', '_'));
    else settings.set(name.replaceAll('-', '_'), value);
  }
  return settings;
}

function locationsOf(settings: ReadonlyMap<string, string>): FileLocation[] {
  const datadir = resolve('/', settings.get('datadir') || dbServerPaths('mariadb').data);
  const named = pathSettings.flatMap((what) => {
    const value = what === 'datadir' ? datadir : settings.get(what);
    return value ? [{ what, path: resolve(datadir, value) }] : [];
  });
  const home = resolve(datadir, settings.get('innodb_data_home_dir') ?? '');
  const files = settings.get(systemTablespace)?.split(';').filter(Boolean) ?? [];
  return [...named, ...files.map((file) => ({ what: systemTablespace, path: resolve(home, file.replace(/:.*/, '')) }))];
}
