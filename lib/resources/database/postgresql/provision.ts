import { existsSync, lstatSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { readLocalFile } from '../../../host/files/local-file';
import { decodeLossless, encodeLossless } from '../../../host/files/lossless-text';
import { isBelow } from '../../../host/files/paths';
import { type CommandResult, failureCause, failureText, type RunOptions, run, runOk } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { restartUnit, startUnit } from '../../../host/programs/units';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, Failure, truncateText } from '../../../ocf/failure';
import { wordsOf } from '../../../ocf/parameters';
import { type DatabaseConnection, parseCfgloc, parseConnection, readCfgloc } from '../../../xcat/cfgloc';
import { dbServerPaths } from '../../../xcat/database-servers';
import { addedListenIps, listensOn, type VirtualAddresses, virtualListenAddresses } from '../listeners';
import {
  type DatabaseSpec,
  databaseName,
  listedDatabases,
  type OriginalServerState,
  runStatements,
  type ServerProvisioner,
} from '../provision';
import type { Server } from '../server-kind';
import { sqlString } from '../sql-quoting';
import { fillTables } from '../sqlite-migration';
import { pgdgProgram, pgdgVersionOf, pgdgVersions, psqlProgram } from './installed-servers';
import { postgresql, programOf, usesDebianClusters } from './server';

const account = 'xcatadm';
/** Marks our lines in pg_hba.conf: those of the set-up, and those that stay after its removal. */
const mark = ' # made by xcatha-setup';
const localMark = ' # made by xcatha-setup remove';

/**
 * Provisions PostgreSQL for xCAT. pgsqlsetup is not used: on Debian it supports no release after 9, and from 15 on it creates a database
 * that xCAT cannot use.
 */
export const postgresqlProvisioner: ServerProvisioner = {
  account,
  passwordVariable: 'XCATPGPW',
  plan: ({ address, clients }) => [
    'start PostgreSQL',
    `add ${address} to listen_addresses`,
    `pg_hba.conf: let ${account} in from ${[address, ...clients].join(', ')}`,
    `CREATE ROLE ${account}; CREATE DATABASE ${databaseName} OWNER ${account}`,
  ],
  editWarnings,
  location: ({ address, password }) => `Pg:dbname=${databaseName};host=${address}|${account}|${password}`,
  before,
  isInitialized: async (deadline) => existsSync(join((await localServer(deadline)).data, 'PG_VERSION')),
  // Its configuration moves with the data.
  locallyConfiguredFiles: async () => [],
  start,
  // PostgreSQL keeps the allowed hosts in pg_hba.conf, which `open` edits.
  hosts: async () => [],
  admit,
  fill: (tables, _wanted, deadline, stop) =>
    fillTables(tables, {
      schema: 'CURRENT_SCHEMA()',
      settings: 'SET standard_conforming_strings = on',
      name: (name) => `"${name}"`,
      text: sqlString,
      sql: (statements) => runSql(statements, deadline, databaseName, stop),
    }),
  drop,

  missing() {
    const program = usesDebianClusters() ? '/usr/bin/pg_lsclusters' : '/usr/bin/postgres';
    const packages = usesDebianClusters() ? 'postgresql' : 'postgresql-server';
    if (existsSync(program) || (!usesDebianClusters() && pgdgVersions().length > 0)) return [];
    return [`PostgreSQL is not installed (no ${program}): install the package ${packages}`];
  },

  async rightsProblem(deadline) {
    try {
      if ((await runSql('SHOW is_superuser', deadline)) === 'on') return undefined;
      return 'the role postgres is not a superuser of PostgreSQL: make it one (ALTER ROLE postgres SUPERUSER)';
    } catch (error) {
      const advice = 'allow login without a password, with "local all postgres peer" as the first rule of pg_hba.conf';
      return `the user postgres cannot log in to PostgreSQL (${errorText(error)}): ${advice}`;
    }
  },

  /** The WAL directory has no setting: it is a symbolic link in the data directory, as tablespaces are. */
  async fileLocations(deadline) {
    const { unit, data } = await localServer(deadline);
    const configured = { what: 'data directory', path: data };
    if (unitProcesses(unit).length === 0) return [configured];
    const answer = await runSql(
      `SELECT 'tablespace ' || spcname, pg_tablespace_location(oid) FROM pg_tablespace;
      SELECT name, setting FROM pg_settings WHERE name IN ('data_directory', 'config_file', 'hba_file')`,
      deadline,
    );
    return [
      ...[...answer.matchAll(/^(.+?)\|(\/.*)$/gm)].map(([, what = '', path = '']) => ({ what, path })),
      configured,
    ];
  },

  async missingListeners(virtual, deadline) {
    return addedListenIps(await nextListeners(deadline), await wantedListeners(virtual, deadline), virtual);
  },

  async listen(virtual, deadline) {
    const wanted = await wantedListeners(virtual, deadline);
    await editListeners(() => wanted, deadline);
  },

  async open({ address, clients }, { unit }, deadline) {
    await editHbaRules([mark], await hbaRules([address, ...clients], mark, deadline), deadline);
    await restartUnit(unit, deadline);
  },

  async addAddress(wanted, deadline) {
    await editListeners((now) => (listensOn(now, wanted.address) ? now : [...now, wanted.address]), deadline);
    await admit(wanted, deadline);
  },

  async dropAddress(address, deadline) {
    await editListeners((now) => now.filter((one) => one !== address), deadline);
    await editHbaRules(await hbaRules([address], mark, deadline), [], deadline);
    await runSql('SELECT pg_reload_conf()', deadline);
  },

  /**
   * Returns the addresses from which xCAT cannot log in, according to the server's own view of pg_hba.conf. The first matching rule applies,
   * and xCAT can authenticate only by password.
   */
  async withoutAccess(addresses, deadline) {
    if (addresses.length === 0) return [];
    const isAddress = (column: string) => `${column} ~ '^[0-9a-f.:]+$'`;
    const inNetwork = `(client & netmask::inet) = (address::inet & netmask::inet)`;
    const first = `SELECT auth_method FROM pg_hba_file_rules
    WHERE type LIKE 'host%' AND type <> 'hostssl' AND error IS NULL
      AND database && '{all,${databaseName}}' AND user_name && '{all,${account}}'
      AND (address = 'all' OR CASE WHEN ${isAddress('address')} AND family(address::inet) = family(client) THEN ${inNetwork} ELSE false END)
    ORDER BY line_number LIMIT 1`;
    const clients = addresses.map((address) => `('${address}'::inet)`).join(', ');
    const open = `('md5', 'scram-sha-256', 'password', 'trust')`;
    const answer = await runSql(
      `SELECT host(client) FROM (VALUES ${clients}) AS them (client) WHERE COALESCE((${first}) NOT IN ${open}, true)`,
      deadline,
    );
    return answer.split('\n').filter(Boolean);
  },

  async close(before, _hosts, deadline) {
    await start(before, deadline);
    await listenAt(before.listens, deadline);
    await restoreLanguage(before, deadline);
    await editHbaRules([mark], [], deadline);
    await restartUnit(before.unit, deadline);
  },

  async localize({ virtual }, before, _hosts, deadline) {
    await start(before, deadline);
    const original = before.listens === undefined ? await listenersInFile(deadline) : wordsOf(before.listens);
    const now = await nextListeners(deadline);
    // A value that the administrator has extended since the set-up stays.
    if (now.every((one) => ['localhost', ...virtual, ...original].includes(one)))
      await listenAt(original.some((one) => virtual.includes(one)) ? undefined : before.listens, deadline);
    await restoreLanguage(before, deadline);
    // Red Hat's default for localhost is ident authentication, which fails because xCAT runs as root, not as xcatadm.
    await editHbaRules([mark, localMark], await hbaRules(['127.0.0.1', '::1'], localMark, deadline), deadline);
    await restartUnit(before.unit, deadline);
  },

  async exists(deadline) {
    const names = `SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles`;
    return listedDatabases('PostgreSQL', await runSql(names, deadline)).some(
      (name) => name === databaseName || name === account,
    );
  },

  /** Creates the account and its database. The account must be the owner, because from PostgreSQL 15 on no other may create tables. */
  async create({ password }, deadline) {
    await drop(deadline);
    await runSql(`CREATE ROLE ${account} LOGIN PASSWORD ${sqlString(password)}`, deadline);
    await runSql(`CREATE DATABASE ${databaseName} OWNER ${account}`, deadline);
  },
};

/** xCAT's connection to PostgreSQL; one to the default port while xCAT uses another engine. */
export async function xcatConnection(deadline: Deadline): Promise<DatabaseConnection> {
  const cfgloc = (await readCfgloc(deadline)) ?? '';
  return parseConnection(parseCfgloc(cfgloc).engine === 'postgresql' ? cfgloc : 'Pg:');
}

export async function localServer(deadline: Deadline): Promise<Server> {
  return postgresql.find((await xcatConnection(deadline)).port, deadline);
}

async function before(deadline: Deadline): Promise<OriginalServerState> {
  const { unit, data } = await localServer(deadline);
  const own = alteredSetting(data, 'listen_addresses');
  return { unit, keepsLanguage: true, ...(own === undefined ? {} : { listens: own }) };
}

/** The value that ALTER SYSTEM has given a setting. */
function alteredSetting(data: string, name: string): string | undefined {
  const text = readLocalFile(join(data, 'postgresql.auto.conf')) ?? '';
  return new RegExp(`^${name} = '(.*)'`, 'm').exec(text)?.[1];
}

async function start({ unit }: OriginalServerState, deadline: Deadline): Promise<void> {
  await initialize(deadline);
  await startUnit(unit, deadline);
}

/** Adds pg_hba.conf rules for these addresses, and keeps the existing ones. */
async function admit({ address, clients }: DatabaseSpec, deadline: Deadline): Promise<void> {
  const lines = await hbaRules([address, ...clients], mark, deadline);
  await editHbaRules(lines, lines, deadline);
  await runSql('SELECT pg_reload_conf()', deadline);
}

async function wantedListeners(virtual: VirtualAddresses, deadline: Deadline): Promise<string[]> {
  const now = await nextListeners(deadline);
  // Earlier releases set this value, unless postgresql.conf had *, and so closed the other networks.
  const hidden = now.join() === `localhost,${virtual[0]?.ip}` ? await listenersInFile(deadline) : [];
  const lost = hidden.includes('*')
    ? []
    : addedListenIps(now, await virtualListenAddresses(hidden, virtual, deadline), virtual);
  // After a removal, xCAT connects to localhost.
  const local = listensOn(now, '127.0.0.1') ? [] : ['localhost'];
  return virtualListenAddresses([...local, ...now, ...lost], virtual, deadline);
}

/** The addresses that the server will listen on after its next start. */
async function nextListeners(deadline: Deadline): Promise<string[]> {
  return wordsOf((await before(deadline)).listens ?? (await runSql('SHOW listen_addresses', deadline)));
}

/** The value in postgresql.conf and its includes, which ALTER SYSTEM overrides. */
async function listenersInFile(deadline: Deadline): Promise<string[]> {
  const query = `SELECT setting FROM pg_file_settings
    WHERE name = 'listen_addresses' AND sourcefile NOT LIKE '%/postgresql.auto.conf' ORDER BY seqno DESC LIMIT 1`;
  return wordsOf(await runSql(query, deadline));
}

/** Changes the addresses that the server will listen on after its next start. */
async function editListeners(edit: (now: string[]) => string[], deadline: Deadline): Promise<void> {
  const now = await nextListeners(deadline);
  const wanted = [...new Set(edit(now))].join(',');
  if (wanted !== now.join(',')) await runSql(`ALTER SYSTEM SET listen_addresses = ${sqlString(wanted)}`, deadline);
}

async function hbaRules(addresses: readonly string[], ours: string, deadline: Deadline): Promise<string[]> {
  // An account that predates the current password_encryption still has an md5 password.
  const stored = `SELECT 'md5' FROM pg_authid WHERE rolname = '${account}' AND rolpassword LIKE 'md5%'`;
  const method = (await runSql(stored, deadline)) || (await runSql('SHOW password_encryption', deadline));
  if (!['md5', 'scram-sha-256'].includes(method)) {
    throw new Failure('db-provision', `PostgreSQL uses an unknown password encryption: ${truncateText(method, 40)}`);
  }
  return addresses.map((address) => hbaRule(account, address, method, ours));
}

async function editHbaRules(dropped: readonly string[], added: readonly string[], deadline: Deadline): Promise<void> {
  const file = await runSql('SHOW hba_file', deadline);
  await editAsPostgres(file, (text) => replaceHbaRules(text, dropped, added), deadline);
}

/**
 * Edits a file of the server's atomically. Its other bytes, mode and owner stay. The server supplies the path, so root must not trust it:
 * postgres reads and writes the file. @throws Failure `db-provision`; as runOk.
 */
async function editAsPostgres(path: string, edit: (text: string) => string, deadline: Deadline): Promise<void> {
  const limit = { deadline, timeoutMs: 15_000 };
  const file = (await editableTarget(path, limit)) ?? path;
  const next = `${file}.xcatha-next`;
  // A program's output is read as UTF-8, which a comment in the file need not be.
  const bytes = Buffer.from(await outputAsPostgres(['base64', file], limit), 'base64');
  if (bytes.length === 0 && (await runAsPostgres(['test', '-s', file], limit)).code !== 1)
    throw new Failure('db-provision', `cannot read ${file}: base64 printed nothing`);
  const input = Readable.from(encodeLossless(edit(decodeLossless(bytes))));
  // The file may hold the password for an LDAP or RADIUS server, so the new one begins private.
  await outputAsPostgres(['install', '--mode=0600', '/dev/null', next], limit);
  await outputAsPostgres(['dd', `of=${next}`, 'status=none', 'conv=fsync'], { ...limit, input });
  await outputAsPostgres(['cp', '--attributes-only', '--preserve=all', '--no-preserve=timestamps', file, next], limit);
  // Only root can give a file away. With these options it changes none that postgres does not own.
  await runOk('chown', ['--from=postgres', '--no-dereference', `--reference=${file}`, next], limit);
  await outputAsPostgres(['mv', next, file], limit);
}

/**
 * The real file behind a path. Undefined if a symbolic link has to be replaced instead, because its target would not move with the
 * management node, or postgres cannot replace it. @throws Failure `db-provision`.
 */
async function editableTarget(path: string, limit: RunOptions): Promise<string | undefined> {
  const paths = [path, dirname(path), ...dbServerPaths('postgresql').shared];
  const [target = '', ...moving] = (await outputAsPostgres(['realpath', ...paths], limit)).split('\n');
  if (!isBelow(target, moving)) return undefined;
  return (await runAsPostgres(['test', '-w', dirname(target)], limit)).code === 0 ? target : undefined;
}

async function editWarnings(deadline: Deadline): Promise<string[]> {
  const file = await runSql('SHOW hba_file', deadline).catch(() => usualHbaFile(deadline));
  const isLink = lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink();
  if (!isLink || (await editableTarget(file, { deadline }))) return [];
  return [
    `${file} is a symbolic link, and becomes a copy of ${readlinkSync(file)}, which is not shared or which postgres cannot replace: make later changes in the copy`,
  ];
}

/** For a server that cannot be asked, because it is not running. */
async function usualHbaFile(deadline: Deadline): Promise<string> {
  const { unit, data } = await localServer(deadline);
  return join(programOf(unit).configuration ?? data, 'pg_hba.conf');
}

/** Runs a command as postgres, and returns its output without the final newline. @throws Failure `db-provision`. */
async function outputAsPostgres(words: readonly string[], options: RunOptions): Promise<string> {
  const result = await runAsPostgres(words, options);
  if (result.code === 0) return result.stdout;
  throw new Failure('db-provision', `the account postgres cannot do this: ${failureText(result)}`);
}

/** Returns a pg_hba.conf rule that gives an account access to xCAT's database from one address or host name. It ends with `mark`. */
export function hbaRule(account: string, from: string, method: string, mark: string): string {
  return `host ${databaseName} ${account} ${sourceOf(from)} ${method}${mark}`;
}

/** PostgreSQL's documentation, "The pg_hba.conf File": an address needs its mask, a name must have none. */
function sourceOf(from: string): string {
  if (from.includes(':')) return `${from}/128`;
  return /^[\d.]+$/.test(from) ? `${from}/32` : from;
}

/**
 * Returns pg_hba.conf without the lines that end with a `dropped` mark, and with the `added` lines at the top, because the first matching
 * rule applies.
 */
export function replaceHbaRules(text: string, dropped: readonly string[], added: readonly string[]): string {
  const kept = text.split('\n').filter((line) => !dropped.some((mark) => line.endsWith(mark)));
  return [...new Set(added), ...kept].join('\n');
}

/** Creates the data directory if it is missing. Red Hat's packages leave that to the administrator. */
async function initialize(deadline: Deadline): Promise<void> {
  if (usesDebianClusters()) return;
  const server = await localServer(deadline);
  if (existsSync(join(server.data, 'PG_VERSION'))) return;
  const result = await initdb(server, { deadline, timeoutMs: 120_000 });
  if (result.code === 0) return;
  throw new Failure('db-provision', `${server.data} cannot be made: ${failureCause(result)}`);
}

/** Runs the package's own script where it has one, since that also sets the SELinux labels. */
function initdb({ unit, data }: Server, options: RunOptions): Promise<CommandResult> {
  const version = pgdgVersionOf(unit);
  const script = version === undefined ? '/usr/bin/postgresql-setup' : pgdgProgram(version, `${unit}-setup`);
  if (existsSync(script)) return run(script, [version === undefined ? '--initdb' : 'initdb'], options);
  const program = version === undefined ? 'initdb' : pgdgProgram(version, 'initdb');
  return runAsPostgres([program, '--auth=ident', '-D', data], options);
}

/** Drops the database and the account. Open sessions, such as those left by a killed run, would prevent that and are terminated first. */
async function drop(deadline: Deadline): Promise<void> {
  await runSql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${databaseName}'`, deadline);
  await runSql(`DROP DATABASE IF EXISTS ${databaseName}`, deadline);
  await runSql(`DROP ROLE IF EXISTS ${account}`, deadline);
}

/** Reverts the setting of `listen`. If `listens` is undefined, the value in postgresql.conf applies again. */
async function listenAt(listens: string | undefined, deadline: Deadline): Promise<void> {
  const setting = listens === undefined ? 'RESET listen_addresses' : `SET listen_addresses = '${listens}'`;
  await runSql(`ALTER SYSTEM ${setting}`, deadline);
}

/** Reverts the lc_messages = 'C' that the set-up of releases up to 0.7.0 has set. */
async function restoreLanguage({ keepsLanguage }: OriginalServerState, deadline: Deadline): Promise<void> {
  if (keepsLanguage) return;
  const { data } = await localServer(deadline);
  if (alteredSetting(data, 'lc_messages') === 'C') await runSql('ALTER SYSTEM RESET lc_messages', deadline);
}

/** Runs statements as the server's superuser. */
export async function runSql(
  statements: string,
  deadline: Deadline,
  database = 'postgres',
  stop?: AbortSignal,
): Promise<string> {
  const { port } = await xcatConnection(deadline);
  const flags = ['-X', '-w', '-q', '-A', '-t', '-v', 'ON_ERROR_STOP=1'];
  const words = [psqlProgram(), ...flags, '-p', String(port), '-d', database];
  return runStatements('PostgreSQL', (options) => runAsPostgres(words, options), statements, deadline, stop);
}

export function runAsPostgres(words: readonly string[], options: RunOptions): Promise<CommandResult> {
  return run('runuser', ['-u', 'postgres', '--', ...words], options);
}
