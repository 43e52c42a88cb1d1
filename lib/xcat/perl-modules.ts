import { statSync } from 'node:fs';
import { join } from 'node:path';
import { listPaths, readLocalFile } from '../host/files/local-file';
import { type LoadedModules, loadPerlModules } from '../host/programs/perl';
import type { Deadline } from '../ocf/deadline';
import { xcatDirectories } from './directories';
import type { DatabaseEngine } from './layout';

const directory = xcatDirectories.perl.path;
const daemon = `${xcatDirectories.programs.path}/sbin/xcatd`;
/** A larger file is not Perl source. */
const maxSourceBytes = 4_000_000;
/** Without one of these, xcatd does not start or answers no request. */
const essential = ['DBI', 'IO::Socket::SSL', 'XML::Simple', 'JSON'];
/** One driver is enough. */
const drivers: Readonly<Record<DatabaseEngine, readonly [string, ...string[]]>> = {
  sqlite: ['DBD::SQLite'],
  postgresql: ['DBD::Pg'],
  mariadb: ['DBD::mysql', 'DBD::MariaDB'],
};

/**
 * Returns the Perl modules that xcatd uses on this node: the essential ones, and those that xCAT's code names and that load here. Plugins
 * are not loaded, because some of them open tables at load time. @throws Error if Perl does not run.
 */
export async function modulesInUse(database: DatabaseEngine, deadline: Deadline): Promise<string[]> {
  const places = ['xCAT', 'xCAT_plugin', 'xCAT_monitoring'];
  const sources = places.flatMap((place) => listPaths(join(directory, place), /\.pm$/));
  const ofDaemon = modulesIn(daemon).filter((name) => !name.startsWith('xCAT_'));
  const ofOthers = sources.flatMap(modulesIn).filter((name) => !name.startsWith('xCAT'));
  const named = [...new Set([...drivers[database], ...ofDaemon, ...ofOthers])];
  const { loaded } = await loadPerlModules(named, { directory, all: true }, deadline);
  const driver = drivers[database].find((name) => loaded.includes(name)) ?? drivers[database][0];
  return [...new Set([...essential, driver, ...loaded.filter((name) => !name.startsWith('DBD::'))])];
}

/** Loads modules as xcatd would, up to the first failure. @throws Error if Perl does not run. */
export function loadXcatdModules(names: readonly string[], deadline: Deadline): Promise<LoadedModules> {
  return loadPerlModules(names, { directory, all: false }, deadline);
}

function modulesIn(file: string): string[] {
  if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > maxSourceBytes) return [];
  const statements = (readLocalFile(file, 'latin1') ?? '').matchAll(
    /(?:^|\{)[ \t]*(?:use|require) +((?:[A-Z]|xCAT)[\w:]*)/gm,
  );
  return [...statements].map(([, name = '']) => name);
}
