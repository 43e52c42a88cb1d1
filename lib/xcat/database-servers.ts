import { existsSync } from 'node:fs';
import { readLocalFile } from '../host/files/local-file';
import { type Distribution, type DistributionFamily, thisDistribution } from './distribution';

/** Where a distribution keeps a database server. */
export interface DbServerPaths {
  /** The data directory, where the server's unit names no other; empty where several servers stand side by side, each with its own. */
  readonly data: string;
  /** The paths that belong on the shared directory. */
  readonly shared: readonly string[];
}

/** The basic properties of a database server that xCAT can use. lib/resources/database has the code that runs it. */
interface DatabaseServer {
  /** For messages. */
  readonly title: string;
  /** Its other names, in lower case, as used in cfgloc or by users. */
  readonly aliases: readonly string[];
  readonly port: number;
  /** The names of its processes. */
  readonly programs: readonly string[];
  /** The paths for each distribution family. On an unknown one they are detected. */
  readonly places: Readonly<Record<Exclude<DistributionFamily, 'unknown'>, DbServerPaths>> & {
    readonly unknown: () => DbServerPaths;
  };
}

/** Debian's postgresql-common: several servers, each with the unit postgresql@VERSION-NAME and its configuration outside of the data. */
const clusters: DbServerPaths = { data: '', shared: ['/var/lib/postgresql', '/etc/postgresql'] };

const postgresqlBelow = (home: string): DbServerPaths => ({ data: `${home}/data`, shared: [home] });
const singlePostgresql = postgresqlBelow('/var/lib/pgsql');

/** In every distribution the data is below the home of the account postgres. */
export function findPostgresql(
  hasClusters = existsSync('/usr/bin/pg_ctlcluster'),
  accounts = readLocalFile('/etc/passwd') ?? '',
): DbServerPaths {
  const home = /^postgres:.*$/m.exec(accounts)?.[0].split(':')[5];
  if (hasClusters) return clusters;
  return home ? postgresqlBelow(home.replace(/\/data\/?$/, '')) : singlePostgresql;
}

const mariadbDataOnly: DbServerPaths = { data: '/var/lib/mysql', shared: ['/var/lib/mysql'] };
/** Debian's MariaDB listens on localhost until its configuration says otherwise, so that belongs to the data. */
const mariadbWithConfig: DbServerPaths = { data: '/var/lib/mysql', shared: ['/var/lib/mysql', '/etc/mysql'] };
export function findMariadb(isConfigured = existsSync('/etc/mysql')): DbServerPaths {
  return isConfigured ? mariadbWithConfig : mariadbDataOnly;
}

/** The supported database servers. Parameters, options and messages are derived from this list. */
export const databaseServers = {
  postgresql: {
    title: 'PostgreSQL',
    aliases: ['pg', 'pgsql', 'postgres'],
    port: 5432,
    programs: ['postgres', 'postmaster'],
    places: {
      debian: clusters,
      redHat: singlePostgresql,
      suse: singlePostgresql,
      unknown: findPostgresql,
    },
  },
  mariadb: {
    title: 'MariaDB',
    aliases: ['mysql'],
    port: 3306,
    programs: ['mariadbd', 'mysqld'],
    places: { debian: mariadbWithConfig, redHat: mariadbDataOnly, suse: mariadbDataOnly, unknown: findMariadb },
  },
} as const satisfies Readonly<Record<string, DatabaseServer>>;

export type ServerEngine = keyof typeof databaseServers;

export const serverEngines = Object.keys(databaseServers) as readonly ServerEngine[];

/** Where a distribution, this node's unless given, keeps a server. */
export function dbServerPaths(engine: ServerEngine, { family }: Distribution = thisDistribution()): DbServerPaths {
  const { places } = databaseServers[engine];
  return family === 'unknown' ? places.unknown() : places[family];
}

/** The shared directories that hold a server's configuration apart from its data. */
export function dbConfigDirectories(engine: ServerEngine): string[] {
  return dbServerPaths(engine).shared.filter((path) => path.startsWith('/etc/'));
}
