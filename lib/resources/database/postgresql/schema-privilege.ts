import { failureCause } from '../../../host/programs/run';
import { shellWord } from '../../../host/programs/shell-word';
import { databaseServers } from '../../../xcat/database-servers';
import type { DatabaseContext } from '../database';
import { sqlName } from '../sql-quoting';
import { runSql, xcatConnection } from './provision';
import { postgresql } from './server';

// From PostgreSQL 15 on, only the owner of a new database may create tables in its schema public. pgsqlsetup makes postgres the owner, and
// an earlier version's dump does not mention the former default. After such a dump is loaded, xCAT can use its tables but cannot add one.

/** A schema in which xCAT's account would create its tables, but lacks the privilege. */
export interface ClosedSchema {
  readonly schema: string;
  /** The account, the database and the port that cfgloc names. */
  readonly user: string;
  readonly database: string;
  readonly port: number;
}

/** Asks over xCAT's own connection, so that the account's search path and roles count. @throws Error if the query fails. */
export async function findClosedSchema(context: DatabaseContext): Promise<ClosedSchema | undefined> {
  const connection = await xcatConnection(context.deadline);
  const question = "SELECT current_schema() WHERE NOT has_schema_privilege(current_schema(), 'CREATE')";
  const result = await postgresql.query(question, connection, context);
  if (result.code !== 0) throw new Error(`cannot read the privileges of ${connection.user}: ${failureCause(result)}`);
  const { user, database, port } = connection;
  return result.stdout === '' ? undefined : { schema: result.stdout, user, database, port };
}

/** Lets xCAT's account create tables, if it cannot. No owner changes, and no other account gains anything. @throws Error. */
export async function allowCreatingTables(context: DatabaseContext): Promise<void> {
  const closed = await findClosedSchema(context);
  if (closed) await runSql(grantStatement(closed), context.deadline, closed.database);
}

/** The command line with which root does the same. */
export function grantCommand(closed: ClosedSchema): string {
  const port = closed.port === databaseServers.postgresql.port ? [] : ['-p', String(closed.port)];
  const psql = ['psql', ...port, '-d', closed.database, '-c', grantStatement(closed)];
  return ['runuser', '-u', 'postgres', '--', ...psql].map(shellWord).join(' ');
}

function grantStatement({ schema, user }: ClosedSchema): string {
  return `GRANT CREATE ON SCHEMA ${sqlName(schema)} TO ${sqlName(user)}`;
}
