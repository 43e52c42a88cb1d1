import { basename, dirname, resolve } from 'node:path';
import { shortListText } from '../../findings/finding';
import { isBelow } from '../../host/files/paths';
import { errorLine } from '../../host/programs/error-line';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { cfglocFile, readCfgloc } from '../../xcat/cfgloc';
import { dbServerPaths, type ServerEngine } from '../../xcat/database-servers';
import { configurationDirectory, type DatabaseEngine } from '../../xcat/layout';
import { serverKinds } from './engines';
import type { FileLocation } from './provision';
import { provisionerFor } from './provisioners';

/** Where to inspect the database, and which paths move with the management node. */
export interface DatabaseLayout {
  readonly engine: DatabaseEngine;
  /** The local paths whose content is, or will be, on the shared directory. */
  readonly sharedPaths: readonly string[];
  /** The shared directory, once the data is there. */
  readonly directory: string | undefined;
  /** Whether this node's server uses that data: true on the active node and before the set-up. */
  readonly isLocal: boolean;
}

/** A symbolic link, or one of the `.isl` files that InnoDB writes for a table with DATA DIRECTORY. */
export interface DatabaseLink {
  readonly path: string;
  readonly target: string;
}

/** Links to logs, temporary files, sockets and TLS files hold no data. */
const holdsNoData = /^(log|pg_log|pg_stat_tmp|pgsql_tmp)$|\.(log|err|pid|sock|crt|key|pem)$/;

const walkLimitMs = 30_000;

/** The files of xCAT's database that the other node would not have. @throws Failure `db-no-server`, `db-provision`, `storage-*`. */
export async function unsharedFiles(layout: DatabaseLayout, deadline: Deadline): Promise<FileLocation[]> {
  const { engine, directory } = layout;
  if (engine === 'sqlite') {
    const links = await linksBelow([configurationDirectory], directory, deadline);
    const tables = links.filter(({ path }) => path.endsWith('.sqlite')).map(({ path }) => ({ what: 'table', path }));
    return unsharedLocations([...(await sqliteDirectory(directory, deadline)), ...tables], links, layout);
  }
  const links = await linksBelow(dbServerPaths(engine).shared, directory, deadline);
  return unsharedLocations(await serverLocations(engine, layout, deadline), links, layout);
}

/** For messages: `/srv/wal (symbolic link /var/lib/pgsql/data/pg_wal), ...`. */
export function locationsText(locations: readonly FileLocation[]): string {
  const texts = locations.map(({ what, path }) => `${path} (${what})`);
  return shortListText(texts, 5);
}

/** Follows `links` from `locations`, and returns the places that are reached outside the shared paths and the shared directory. */
export function unsharedLocations(
  locations: readonly FileLocation[],
  links: readonly DatabaseLink[],
  { sharedPaths, directory }: Pick<DatabaseLayout, 'sharedPaths' | 'directory'>,
): FileLocation[] {
  const outside: FileLocation[] = [];
  const followed = new Set<DatabaseLink>();
  const visit = ({ what, path: given }: FileLocation): void => {
    const path = resolve(given);
    if (directory !== undefined && isBelow(path, [directory])) {
      const local = path.slice(directory.length);
      if (isBelow(local, sharedPaths)) visit({ what, path: local });
    } else if (isBelow(path, sharedPaths)) {
      followLinksTo(path);
    } else if (!outside.some((listed) => isBelow(path, [listed.path]))) {
      outside.push({ what, path });
    }
  };
  const followLinksTo = (path: string): void => {
    for (const link of links) {
      if (followed.has(link) || !isOnTheWay(link, path)) continue;
      followed.add(link);
      visit(linkDestination(link));
    }
  };
  for (const location of locations) visit(location);
  return outside;
}

function linkDestination({ path, target }: DatabaseLink): FileLocation {
  const what = path.endsWith('.isl') ? `DATA DIRECTORY in ${path}` : `symbolic link ${path}`;
  return { what, path: resolve(dirname(path), target) };
}

/** Whether the server passes the link to reach `path` or the data below it. */
function isOnTheWay(link: DatabaseLink, path: string): boolean {
  return isBelow(path, [link.path]) || (isBelow(link.path, [path]) && !holdsNoData.test(basename(link.path)));
}

async function serverLocations(
  engine: ServerEngine,
  { directory, isLocal }: DatabaseLayout,
  deadline: Deadline,
): Promise<FileLocation[]> {
  const provision = provisionerFor(engine);
  if (isLocal || directory === undefined) return provision.fileLocations(deadline);
  const servers = await serverKinds[engine].dataBelow(directory, deadline);
  const data = servers.map(({ data: path }) => ({ what: 'data directory', path }));
  return [...data, ...(await provision.locallyConfiguredFiles(deadline))];
}

/** A cfgloc of the form `SQLite:/some/directory` makes xCAT keep its tables there. */
async function sqliteDirectory(directory: string | undefined, deadline: Deadline): Promise<FileLocation[]> {
  const text = await readCfgloc(deadline, directory);
  const path = /^SQLite:(\/.*)/i.exec(text?.trim() ?? '')?.[1];
  return path === undefined ? [] : [{ what: `named in ${cfglocFile}`, path }];
}

/**
 * Returns the links in these trees, by their local paths. They are read from the shared directory if one is given. @throws Failure
 * `storage-*`.
 */
export async function linksBelow(
  trees: readonly string[],
  directory: string | undefined,
  deadline: Deadline,
): Promise<DatabaseLink[]> {
  const root = directory ?? '';
  const symbolic = ['-type', 'l', '-printf', '%p\\0%l\\0'];
  const innodb = ['-name', '*.isl', '-printf', '%p\\0', '-exec', 'cat', '{}', ';', '-printf', '\\0'];
  // This entry comes first, so that an answer without links differs from no answer.
  const marker = ['-path', '/dev/null', '-printf', '%p\\0\\0'];
  const tops = ['/dev/null', ...trees.map((tree) => `${root}${tree}/`)];
  const words = ['/usr/bin/find', ...tops, ...marker, '-o', ...symbolic, '-o', ...innodb];
  const place = directory ?? trees.join(', ');
  const { stdout, stderr } = await sharedStorage(place, deadline, walkLimitMs).run(words);
  // A running server deletes files, and one that never ran may have no directory.
  const error = errorLine(stderr.replace(/^.*: No such file or directory$/gm, ''));
  if (error) throw new Failure('storage-error', `${place}: ${error}`);
  if (stdout === '') throw new Failure('storage-error', `${place}: find printed nothing`);
  return [...stdout.matchAll(/([^\0]+)\0([^\0]*)\0/g)].slice(1).map(([, path = '', target = '']) => ({
    path: path.slice(root.length),
    target: target.trimEnd(),
  }));
}
