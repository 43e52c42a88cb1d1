import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type CommandResult, failureCause, run, silenceFailure } from '../../../host/programs/run';
import { Deadline } from '../../../ocf/deadline';
import { redact } from '../../../ocf/secrets';
import { readConnection } from '../../../xcat/cfgloc';
import { portableMariadbDump } from '../dump-compatibility';
import { accountsName, type Dump, definitionsName, dumpMs, dumpsOf, scriptHeading } from '../dump-files';
import { withRootLoginAdvice } from './errors';
import { isYes } from './grants';
import { allCharacters, mariadbProgram, optionalTls, runMariadb } from './server';

const queryMs = 60_000;
const triggersName = 'triggers.sql';
const clientFlags = ['--batch', '--protocol=socket', allCharacters];

/** These belong to the installation: another version cannot use them, and root has to keep its access while it loads the dump. */
const systemDatabases = ['information_schema', 'performance_schema', 'mysql', 'sys'];
const systemAccounts = "'', 'root', 'mysql', 'mariadb.sys', 'debian-sys-maint'";

function requireSuccess(what: string, result: CommandResult): void {
  if (result.code !== 0) throw new Error(withRootLoginAdvice(`${what}: ${failureCause({ ...result, stdout: '' })}`));
}

/** Returns the lines of the result. */
async function query(input: string, stop: AbortSignal): Promise<string[]> {
  const result = await runMariadb([...clientFlags, '--raw', '--skip-column-names'], {
    input,
    timeoutMs: queryMs,
    stop,
  });
  requireSuccess("cannot read MariaDB's databases and accounts", result);
  return result.stdout.split('\n').filter(Boolean);
}

/** Routines, triggers and events can name a database, and an event runs by itself. So they are in scripts, and not in a database's dump. */
export async function dumpMariadb(directory: string, stop: AbortSignal): Promise<Dump[]> {
  // MariaDB shows a directory such as lost+found under this prefix.
  const databases = (await query('SHOW DATABASES;', stop)).filter(
    (name) => !systemDatabases.includes(name) && !name.startsWith('#mysql50#'),
  );
  const dumps = dumpsOf(databases, (await readConnection(Deadline.in(queryMs))).database);
  const writeScript = (file: string, flags: readonly string[]) =>
    writeDump(
      join(directory, file),
      ['--no-data', '--no-create-info', '--databases', ...flags, '--', ...databases],
      stop,
      scriptHeading,
    );
  await writeScript(definitionsName, ['--add-drop-database', '--routines']);
  for (const dump of dumps) await dumpMariadbDatabase(directory, dump, [], stop);
  await writeScript(triggersName, ['--no-create-db', '--triggers', '--events']);
  writeFileSync(join(directory, accountsName), scriptHeading + (await accounts(stop)), { mode: 0o600 });
  return [{ file: definitionsName }, ...dumps, { file: triggersName }, { file: accountsName }];
}

/** Writes the tables and views of one database, as they are at one moment. @throws Error. */
export function dumpMariadbDatabase(
  directory: string,
  { file, database }: Required<Dump>,
  flags: readonly string[],
  stop: AbortSignal,
): Promise<void> {
  return writeDump(join(directory, file), ['--add-drop-table', ...flags, '--', database], stop);
}

async function writeDump(
  outputFile: string,
  args: readonly string[],
  stop: AbortSignal,
  outputHeading = '',
): Promise<void> {
  const usual = ['--protocol=socket', optionalTls, '--single-transaction', '--hex-blob', '--no-tablespaces'];
  // Root's option file may turn these on.
  const onlyTables = ['--skip-databases', '--skip-routines', '--skip-triggers', '--skip-events'];
  const program = mariadbProgram('dump');
  const options = { outputFile, outputHeading, timeoutMs: dumpMs, stop };
  // With comments, even the dump of an empty database has some text.
  const result = await run(program, [...usual, '--comments', allCharacters, ...onlyTables, ...args], options);
  requireSuccess(`${program} failed`, result);
  if (statSync(outputFile).size === Buffer.byteLength(outputHeading)) throw silenceFailure(result);
}

/** The statements that create the site's roles and accounts, with their password hashes and privileges. */
async function accounts(stop: AbortSignal): Promise<string> {
  const roles = await query(`SELECT QUOTE(user) FROM mysql.user WHERE ${isYes('is_role')} AND user <> 'PUBLIC';`, stop);
  const users = await query(
    `SELECT CONCAT(QUOTE(user), '@', QUOTE(host)) FROM mysql.user
    WHERE NOT (${isYes('is_role')}) AND user NOT IN (${systemAccounts}, SUBSTRING_INDEX(CURRENT_USER(), '@', 1));`,
    stop,
  );
  const requests = [
    ...users.map((user) => `SHOW CREATE USER ${user};`),
    ...[...roles, ...users].map((name) => `SHOW GRANTS FOR ${name};`),
  ];
  const statements = [
    ...roles.map((role) => `CREATE ROLE IF NOT EXISTS ${role}`),
    ...(await query(requests.join('\n'), stop)),
  ];
  return statements.map((line) => `${line.replace(/^CREATE USER/, 'CREATE OR REPLACE USER')};\n`).join('');
}

export async function loadMariadb(directory: string, dumps: readonly Dump[], stop: AbortSignal): Promise<string[]> {
  const load = ({ file, database }: Dump, flag = '--max-allowed-packet=1G') =>
    runMariadb([...clientFlags, flag, ...(database === undefined ? [] : [`--database=${database}`])], {
      input: Readable.from(portableMariadbDump(join(directory, file)), { objectMode: false }),
      timeoutMs: dumpMs,
      stop,
    });
  // A view may use a database that comes later. Views are last in a dump, so all tables exist at the second attempt.
  const postponed: Dump[] = [];
  for (const dump of dumps.filter(({ file }) => file !== accountsName)) {
    if (dump.database === undefined) {
      for (const one of [...postponed.splice(0), dump]) requireSuccess(`MariaDB rejected ${one.file}`, await load(one));
    } else if ((await load(dump)).code !== 0) postponed.push(dump);
  }
  // A missing authentication plugin must not keep xCAT's own account from being created.
  const result = await load({ file: accountsName }, '--force');
  const lines = [...result.stderr.matchAll(/^ERROR .*? at line (\d+)/gm)].map(([, line]) => line);
  // The errors from 2000 on are the client's own, such as a lost connection. With --force it may still exit with 0.
  const brokeOff = /^ERROR 2\d{3} .*/m.exec(result.stderr)?.[0];
  if (brokeOff) throw new Error(`cannot load ${accountsName}: ${redact(brokeOff)}`);
  if (lines.length === 0 || result.code === undefined) requireSuccess(`cannot load ${accountsName}`, result);
  return lines.length === 0 ? [] : [`MariaDB rejected these lines of ${accountsName}: ${lines.join(', ')}`];
}
