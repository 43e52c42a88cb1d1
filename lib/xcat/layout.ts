import { join } from 'node:path';
import { readLocalFile } from '../host/files/local-file';
import { trimSlash } from '../host/files/paths';
import type { SharedPath } from '../host/storage/shared-path';
import { dbServerPaths, type ServerEngine, serverEngines } from './database-servers';
import { defaultPaths, xcatDirectories } from './directories';
import type { Distribution } from './distribution';

export type DatabaseEngine = 'sqlite' | ServerEngine;

/** The engine that an option names before it has been validated; the default if it names none. */
export function toEngine(text: string | undefined): DatabaseEngine {
  return databaseEngines.find((engine) => engine === text) ?? 'sqlite';
}

export const databaseEngines: readonly DatabaseEngine[] = ['sqlite', ...serverEngines];

export const xcatdUnit = 'xcatd';

export const xcatRoot = xcatDirectories.programs.path;

/** Where xCAT's build puts its version: `'Version '    . '2.19.0' . ' (git commit …`. */
export const versionFile = `${xcatDirectories.perl.path}/xCAT/Version.pm`;

/** The version of this node's xCAT, if its files state one. Throws system errors. */
export function installedVersion(): string | undefined {
  return parseXcatVersion(readLocalFile(versionFile) ?? '');
}

/** An unknown version counts as recent. Throws system errors. */
export function isXcatAtLeast(major: number, minor: number): boolean {
  const [ownMajor = Number.POSITIVE_INFINITY, ownMinor = 0] = installedVersion()?.match(/\d+/g)?.map(Number) ?? [];
  return ownMajor > major || (ownMajor === major && ownMinor >= minor);
}

/** Extracts the version from the text of `versionFile`. */
export function parseXcatVersion(text: string): string | undefined {
  return /'Version '\s*\.\s*'(\d[^'\s]*)'/.exec(text)?.[1];
}

/** The directory of xCAT's configuration, and with SQLite of its tables. */
export const configurationDirectory: string = xcatDirectories.configuration.path;

/** What belongs on the shared directory whatever the database. */
const commonPaths = defaultPaths('isShared');

/** Those from which compute nodes load files, and to which packages and the site's jobs write. */
export const bootFileDirs: readonly string[] = defaultPaths('isServed');

/** The local paths of xCAT that belong on the shared directory (docs/xcat.md, sections 6 and 10). */
export function standardPaths(engine: DatabaseEngine, distribution?: Distribution): readonly string[] {
  if (engine === 'sqlite') return commonPaths;
  return [...commonPaths, ...dbServerPaths(engine, distribution).shared];
}

/** Whether a path belongs to the database server. */
export function isDatabaseServerPath(path: string, engine: DatabaseEngine): boolean {
  return !commonPaths.includes(path) && standardPaths(engine).includes(path);
}

/** See records/baselines.ts. The name is that of earlier releases. */
export const baselinesDirectory = '/var/lib/xcatha/listings';

/** Where each path's data is on the shared directory: below it, under the same name, such as /etc/xcat -> /shared/etc/xcat. */
export function toSharedPaths(directory: string, paths: readonly string[]): SharedPath[] {
  return paths.map(trimSlash).map((path) => ({ path, source: join(directory, path) }));
}

/** Like toSharedPaths, for a site's own paths. They are always bind mounts: programs that replace a file would silently replace a link. */
export function customSharedPaths(directory: string, paths: readonly string[]): SharedPath[] {
  return toSharedPaths(directory, paths).map((attachment) => ({ ...attachment, by: 'bind' }));
}

/** All that xcat-shareddata attaches by its parameters `links` and `shares`. */
export function configuredSharedPaths(
  directory: string,
  links: readonly string[],
  shares: readonly string[] = [],
): SharedPath[] {
  const own = customSharedPaths(directory, shares);
  return [...toSharedPaths(directory, links).filter(({ path }) => !own.some((one) => one.path === path)), ...own];
}

/** Where xcatha keeps its own records on the shared directory. */
export function recordsDirectory(directory: string): string {
  return join(directory, '.xcatha');
}
