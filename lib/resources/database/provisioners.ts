import type { ServerEngine } from '../../xcat/database-servers';
import type { DatabaseEngine } from '../../xcat/layout';
import { mariadbProvisioner } from './mariadb/provision';
import { postgresqlProvisioner } from './postgresql/provision';
import type { ServerProvisioner } from './provision';

/** Returns an engine's provisioning, or undefined for SQLite, which has no server. */
export function provisionerFor(engine: ServerEngine): ServerProvisioner;
export function provisionerFor(engine: DatabaseEngine): ServerProvisioner | undefined;
export function provisionerFor(engine: DatabaseEngine): ServerProvisioner | undefined {
  return { sqlite: undefined, postgresql: postgresqlProvisioner, mariadb: mariadbProvisioner }[engine];
}
