import type { ServerEngine } from '../../xcat/database-servers';
import type { DatabaseEngine } from '../../xcat/layout';
import type { Database } from './database';
import { databaseServer } from './database-server';
import { mariadb } from './mariadb/server';
import { postgresql } from './postgresql/server';
import type { ServerKind } from './server-kind';
import { sqlite } from './sqlite/database';

export const serverKinds: Readonly<Record<ServerEngine, ServerKind>> = { postgresql, mariadb };

/** The engine of this name. */
export function databaseFor(engine: DatabaseEngine): Database {
  return engine === 'sqlite' ? sqlite : databaseServer(serverKinds[engine]);
}
