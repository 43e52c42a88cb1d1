import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { failureCause, runForOutput, silenceFailure } from '../../../host/programs/run';
import { Deadline } from '../../../ocf/deadline';
import { redact } from '../../../ocf/secrets';
import { dbConfigDirectories } from '../../../xcat/database-servers';
import { type Dump, definitionsName, dumpMs, dumpsOf, openDump, scriptHeading } from '../dump-files';
import { pgdgProgram, pgdgVersionOf, psqlProgram } from './installed-servers';
import { localServer, runAsPostgres, runSql, xcatConnection } from './provision';

const queryMs = 60_000;

/** The databases that pg_dumpall takes. A connection limit of -2 marks one whose DROP was interrupted. */
const listDatabases =
  'SELECT json_agg(datname ORDER BY datname) FROM pg_database WHERE datallowconn AND datconnlimit <> -2';

export async function dumpPostgresql(directory: string, stop: AbortSignal): Promise<Dump[]> {
  const deadline = Deadline.in(queryMs);
  const databases: string[] = JSON.parse(await runSql(listDatabases, deadline));
  const dumps = dumpsOf(databases, (await xcatConnection(deadline)).database);
  const write = await postgresqlDumper(directory, stop);
  await write('pg_dumpall', { file: definitionsName }, ['--schema-only', '--clean', '--if-exists']);
  const definitions = join(directory, definitionsName);
  writeFileSync(definitions, scriptHeading + withoutContents(readFileSync(definitions, 'latin1')), 'latin1');
  for (const dump of dumps) await write('pg_dump', dump, []);
  return [{ file: definitionsName }, ...dumps];
}

/**
 * Reduces the output of pg_dumpall to the roles, the tablespaces, and the empty databases with their owners, privileges and settings. No
 * option does that. Each object follows a comment with its name and type.
 */
function withoutContents(script: string): string {
  const ofDatabase =
    /^--\n-- Name: (.*; Type: DATABASE( PROPERTIES)?|DATABASE .*; Type: (ACL|COMMENT|SECURITY LABEL)); Schema: -;/;
  return script
    .split(/^(?=--\n-- (?:Name: |PostgreSQL database dump complete))/m)
    .filter((part) => !part.startsWith('--\n-- Name: ') || ofDatabase.test(part))
    .join('');
}

/** Returns a function that writes a file into a directory, with one of the dump programs of xCAT's server. Both throw Error. */
export async function postgresqlDumper(directory: string, stop: AbortSignal) {
  const deadline = Deadline.in(queryMs);
  const version = pgdgVersionOf((await localServer(deadline)).unit);
  const port = String((await xcatConnection(deadline)).port);
  return async (program: 'pg_dumpall' | 'pg_dump', dump: Dump, args: readonly string[]): Promise<void> => {
    const tool = version === undefined ? program : pgdgProgram(version, program);
    const options = { outputFile: join(directory, dump.file), env: connectingTo(dump), timeoutMs: dumpMs, stop };
    const result = await runAsPostgres([tool, '--no-password', '--port', port, ...args], options);
    if (result.code !== 0) throw new Error(`${program} failed: ${failureCause(result)}`);
    if (statSync(options.outputFile).size === 0) throw silenceFailure(result);
  };
}

/** As an argument, a name with "=" would be taken for a connection string. */
function connectingTo({ database = 'postgres' }: Dump): Record<string, string> {
  return { PGDATABASE: database };
}

/**
 * Every dump fails to drop and create the role that loads it. That is harmless: the next statement sets the attributes of the existing
 * role.
 */
const expectedError = /current user cannot be dropped|role ".*" (already exists|cannot be dropped)/;

/** Without ON_ERROR_STOP, a psql that does not know the dump's \restrict line reports it and continues. */
export async function loadPostgresql(directory: string, dumps: readonly Dump[], stop: AbortSignal): Promise<string[]> {
  const port = String((await xcatConnection(Deadline.in(queryMs))).port);
  const words = [psqlProgram(), '-X', '-w', '-q', '-p', port];
  for (const dump of dumps) {
    const env = { ...connectingTo(dump), PGOPTIONS: '-c lc_messages=C -c default_transaction_read_only=off' };
    const input = openDump(join(directory, dump.file));
    const result = await runAsPostgres(words, { input, env, timeoutMs: dumpMs, stop });
    const error = result.stderr.split('\n').find((line) => /\bERROR: /.test(line) && !expectedError.test(line));
    if (error !== undefined) throw new Error(`PostgreSQL rejected ${dump.file}: ${redact(error)}`);
    if (result.code !== 0)
      throw new Error(`PostgreSQL rejected ${dump.file}: ${failureCause({ ...result, stdout: '' })}`);
  }
  return [];
}

/** The data directory holds the settings made with ALTER SYSTEM and, except on Debian, all other settings too. */
export async function postgresqlConfiguration(): Promise<string[]> {
  const { data } = await localServer(Deadline.in(queryMs));
  const names = (await runForOutput('ls', ['-1', '--', `${data}/`])).split('\n');
  const files = names.filter((name) => /\.(conf|crt|key)$|^conf\.d$/.test(name));
  return [...dbConfigDirectories('postgresql'), ...files.map((name) => join(data, name))];
}
