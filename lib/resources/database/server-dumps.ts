import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type CommandResult, failureCause, run, runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { redact } from '../../ocf/secrets';
import { dbConfigDirectories, type ServerEngine } from '../../xcat/database-servers';
import { mariadbDumpProblem, portableMariadbDump, postgresqlDumpProblem } from './dump-compatibility';
import { withRootLoginAdvice } from './mariadb/errors';
import { runSql as mariadbSql } from './mariadb/provision';
import { mariadbProgram, optionalTls, runMariadb } from './mariadb/server';
import { pgdgProgram, pgdgVersionOf, psqlProgram } from './postgresql/installed-servers';
import { localServer, runAsPostgres, xcatConnection } from './postgresql/provision';

/** Dumps and loads a running server with its own tools. A dump includes all databases, because all of them are on the shared storage. */
interface ServerDumps {
  /** Writes database.sql, and possibly more, into a directory. @throws Error. */
  dump(directory: string, stop: AbortSignal): Promise<void>;
  /** Loads the dump, replacing databases of the same names. Returns warnings about what was skipped. @throws Error. */
  load(directory: string, stop: AbortSignal): Promise<string[]>;
  /** Returns why the dump in `directory`, made by server version `saved`, cannot be loaded into version `installed`. @throws Error. */
  problem(directory: string, saved: string, installed: string): Promise<string | undefined>;
  /** The server's configuration files that move with the management node. */
  configuration(): Promise<string[]>;
}

export const dumpTools: Readonly<Record<ServerEngine, ServerDumps>> = {
  postgresql: {
    dump: (directory, stop) => runPostgresqlDump('pg_dumpall', ['--clean', '--if-exists'], directory, stop),
    load: loadPostgresql,
    problem: (directory, ...versions) => postgresqlDumpProblem(join(directory, dumpName), ...versions),
    configuration: postgresqlConfiguration,
  },
  mariadb: {
    dump: dumpMariadb,
    load: loadMariadb,
    problem: (directory, ...versions) => mariadbDumpProblem(join(directory, dumpName), ...versions),
    configuration: async () => dbConfigDirectories('mariadb'),
  },
};

export const dumpName = 'database.sql';
const accountsName = 'accounts.sql';
const dumpMs = 24 * 3600_000;
const queryMs = 60_000;

const dumpWarning = `-- WARNING: do not load this file into a server that is in use, not even into a scratch database.
-- It selects its databases by their own names, whichever one the client was given, and overwrites them:
-- that of xCAT, and any other that it contains, such as that of Slurm.
-- To take back nodes or tables, use xcatha-setup restore --tables with --only-nodes or --only-tables.

`;

function requireSuccess(what: string, result: CommandResult): void {
  if (result.code !== 0) throw new Error(`${what}: ${failureCause({ ...result, stdout: '' })}`);
}

function requireMariadbSuccess(what: string, result: CommandResult): void {
  if (result.code !== 0) throw new Error(withRootLoginAdvice(`${what}: ${failureCause({ ...result, stdout: '' })}`));
}

/** Writes database.sql into a directory, with one of the dump programs of xCAT's server. @throws Error. */
export async function runPostgresqlDump(
  program: 'pg_dumpall' | 'pg_dump',
  args: readonly string[],
  directory: string,
  stop: AbortSignal,
): Promise<void> {
  const deadline = Deadline.in(queryMs);
  const version = pgdgVersionOf((await localServer(deadline)).unit);
  const tool = version === undefined ? program : pgdgProgram(version, program);
  const port = String((await xcatConnection(deadline)).port);
  const words = [tool, '--no-password', '--port', port, ...args];
  const options = { outputFile: join(directory, dumpName), outputHeading: dumpWarning, timeoutMs: dumpMs, stop };
  requireSuccess(`${program} failed`, await runAsPostgres(words, options));
}

/**
 * Every dump fails to drop and create the role that loads it. That is harmless: the next statement sets the attributes of the existing
 * role.
 */
const expectedError = /current user cannot be dropped|role ".*" (already exists|cannot be dropped)/;

/** Without ON_ERROR_STOP, a psql that does not know the dump's \restrict line reports it and continues. */
async function loadPostgresql(directory: string, stop: AbortSignal): Promise<string[]> {
  const port = String((await xcatConnection(Deadline.in(queryMs))).port);
  const words = [psqlProgram(), '-X', '-w', '-q', '-p', port, '-d', 'postgres'];
  const env = { PGOPTIONS: '-c lc_messages=C' };
  const result = await runAsPostgres(words, { inputFile: join(directory, dumpName), env, timeoutMs: dumpMs, stop });
  const error = result.stderr.split('\n').find((line) => /\bERROR: /.test(line) && !expectedError.test(line));
  if (error !== undefined) throw new Error(`PostgreSQL rejected the dump: ${redact(error)}`);
  requireSuccess('PostgreSQL rejected the dump', result);
  return [];
}

/** The data directory holds the settings made with ALTER SYSTEM and, except on Debian, all other settings too. */
async function postgresqlConfiguration(): Promise<string[]> {
  const { data } = await localServer(Deadline.in(queryMs));
  const names = (await runOk('ls', ['-1', '--', `${data}/`])).stdout.split('\n');
  const files = names.filter((name) => /\.(conf|crt|key)$|^conf\.d$/.test(name));
  return [...dbConfigDirectories('postgresql'), ...files.map((name) => join(data, name))];
}

/** These belong to the installation: another version cannot use them, and root has to keep its access while it loads the dump. */
const systemDatabases = ['information_schema', 'performance_schema', 'mysql', 'sys'];
const systemAccounts = "'', 'root', 'mysql', 'mariadb.sys', 'debian-sys-maint'";

async function dumpMariadb(directory: string, stop: AbortSignal): Promise<void> {
  const listed = await mariadbSql('SHOW DATABASES', Deadline.in(queryMs)).catch((error: unknown) => {
    throw new Error(withRootLoginAdvice(errorText(error)));
  });
  const all = listed.split('\n');
  // MariaDB shows a directory such as lost+found under this prefix.
  const databases = all.filter((name) => !systemDatabases.includes(name) && !name.startsWith('#mysql50#'));
  await runMariadbDump(['--routines', '--events', '--add-drop-database'], databases, directory, stop);
  writeFileSync(join(directory, accountsName), await mariadbAccounts(stop), { mode: 0o600 });
}

/** Writes database.sql into a directory. @throws Error. */
export async function runMariadbDump(
  flags: readonly string[],
  databases: readonly string[],
  directory: string,
  stop: AbortSignal,
): Promise<void> {
  const usual = ['--protocol=socket', optionalTls, '--single-transaction', '--hex-blob', '--no-tablespaces'];
  const args = [...usual, ...flags, '--databases', '--', ...databases];
  const options = { outputFile: join(directory, dumpName), outputHeading: dumpWarning, timeoutMs: dumpMs, stop };
  const program = mariadbProgram('dump');
  requireMariadbSuccess(`${program} failed`, await run(program, args, options));
}

/** The statements that create the site's accounts, with their password hashes and privileges. */
async function mariadbAccounts(stop: AbortSignal): Promise<string> {
  const query = async (input: string) => {
    const result = await runMariadb(['--batch', '--raw', '--skip-column-names', '--protocol=socket'], { input, stop });
    requireSuccess("cannot read MariaDB's accounts", result);
    return result.stdout.split('\n').filter(Boolean);
  };
  const accounts = await query(`SELECT CONCAT(QUOTE(user), '@', QUOTE(host)) FROM mysql.user
    WHERE is_role = 'N' AND user NOT IN (${systemAccounts}, SUBSTRING_INDEX(CURRENT_USER(), '@', 1));`);
  const statements = await query(accounts.map((one) => `SHOW CREATE USER ${one}; SHOW GRANTS FOR ${one};`).join('\n'));
  return statements.map((line) => `${line.replace(/^CREATE USER/, 'CREATE OR REPLACE USER')};\n`).join('');
}

async function loadMariadb(directory: string, stop: AbortSignal): Promise<string[]> {
  const load = (name: string, ...flags: string[]) =>
    runMariadb(['--batch', '--protocol=socket', ...flags], {
      input: Readable.from(portableMariadbDump(join(directory, name)), { objectMode: false }),
      timeoutMs: dumpMs,
      stop,
    });
  requireMariadbSuccess('MariaDB rejected the dump', await load(dumpName, '--max-allowed-packet=1G'));
  // A rejected role grant or a missing authentication plugin must not keep xCAT's own account from being created.
  const result = await load(accountsName, '--force');
  const lines = [...result.stderr.matchAll(/^ERROR .*? at line (\d+)/gm)].map(([, line]) => line);
  // The errors from 2000 on are the client's own, such as a lost connection. With --force it may still exit with 0.
  const brokeOff = /^ERROR 2\d{3} .*/m.exec(result.stderr)?.[0];
  if (brokeOff) throw new Error(`cannot load ${accountsName}: ${redact(brokeOff)}`);
  if (lines.length === 0 || result.code === undefined) requireSuccess(`cannot load ${accountsName}`, result);
  return lines.length === 0 ? [] : [`MariaDB rejected these lines of ${accountsName}: ${lines.join(', ')}`];
}
