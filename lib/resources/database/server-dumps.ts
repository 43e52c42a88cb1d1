import { dbConfigDirectories, type ServerEngine } from '../../xcat/database-servers';
import { mariadbDumpProblem, postgresqlDumpProblem } from './dump-compatibility';
import type { Dump } from './dump-files';
import { dumpMariadb, loadMariadb } from './mariadb/dumps';
import { dumpPostgresql, loadPostgresql, postgresqlConfiguration } from './postgresql/dumps';

/** Dumps and loads a running server with its own tools. All databases are included, because all of them are on the shared storage. */
interface ServerDumps {
  /** Writes the dumps into a directory, and returns them in the order in which they are loaded. @throws Error. */
  dump(directory: string, stop: AbortSignal): Promise<Dump[]>;
  /** Loads the dumps, replacing databases of the same names. Returns warnings about what was skipped. @throws Error. */
  load(directory: string, dumps: readonly Dump[], stop: AbortSignal): Promise<string[]>;
  /** Returns why these files, written by server version `saved`, cannot be loaded into version `installed`. @throws Error. */
  problem(files: readonly string[], saved: string, installed: string): Promise<string | undefined>;
  /** The server's configuration files that move with the management node. */
  configuration(): Promise<string[]>;
}

export const dumpTools: Readonly<Record<ServerEngine, ServerDumps>> = {
  postgresql: {
    dump: dumpPostgresql,
    load: loadPostgresql,
    problem: postgresqlDumpProblem,
    configuration: postgresqlConfiguration,
  },
  mariadb: {
    dump: dumpMariadb,
    load: loadMariadb,
    problem: mariadbDumpProblem,
    configuration: async () => dbConfigDirectories('mariadb'),
  },
};
