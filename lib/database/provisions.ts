import type { ServerEngine } from '../xcat/database-servers';
import type { DatabaseEngine } from '../xcat/layout';
import { mariadbProvision } from './mariadb/provision';
import { postgresqlProvision } from './postgresql/provision';
import type { Provision } from './provision';

const provisions: Readonly<Record<ServerEngine, Provision>> = {
  postgresql: postgresqlProvision,
  mariadb: mariadbProvision,
};

/** Returns an engine's provisioning, or undefined for SQLite, which has no server. */
export function provisionFor(engine: ServerEngine): Provision;
export function provisionFor(engine: DatabaseEngine): Provision | undefined;
export function provisionFor(engine: DatabaseEngine): Provision | undefined {
  return engine === 'sqlite' ? undefined : provisions[engine];
}
