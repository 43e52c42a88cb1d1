import { dirname, join } from 'node:path';
import { withSecretFile } from '../../../host/files/secret-file';
import { type CommandResult, isInstalled, type RunOptions, run } from '../../../host/programs/run';
import { installedUnit } from '../../../host/programs/unit-files';
import { runningUnits } from '../../../host/programs/unit-processes';
import { sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { ReturnCode } from '../../../ocf/return-codes';
import { databaseServers, dbConfigDirectories, dbServerPaths } from '../../../xcat/database-servers';
import { type UnitNames, unitNames } from '../../../xcat/distribution';
import type { DatabaseContext } from '../database';
import { type AskServer, isOlderVersion, type ServerKind } from '../server-kind';
import { classifyError, errorBoilerplate } from './errors';
import { configuredErrorLog } from './locations';

export const namesOfUnit: UnitNames = {
  debian: ['mariadb', 'mysql'],
  redHat: ['mariadb', 'mysqld'],
  suse: ['mariadb', 'mysql'],
  unknown: ['mariadb', 'mysqld', 'mysql'],
};

/** The names of MariaDB's programs, the current one first. Enterprise Linux 8 has the server only outside the PATH. */
const programNames = {
  client: ['mariadb', 'mysql'],
  server: ['mariadbd', 'mysqld', '/usr/libexec/mariadbd', '/usr/libexec/mysqld'],
  dump: ['mariadb-dump', 'mysqldump'],
  upgrade: ['mariadb-upgrade', 'mysql_upgrade'],
} as const;

/** At the end of a clean shutdown, the server replaces the first byte of tc.log with "A", and then deletes the file. */
const discardedLogSignature = 'A\x23\x05\x74';

/** The name that a program has on this node, or its last name if it is not installed. */
export function mariadbProgram(role: keyof typeof programNames): string {
  return programNames[role].find(isInstalled) ?? programNames[role].at(-1) ?? '';
}

/** MariaDB, as configured by mysqlsetup. */
export const mariadb: ServerKind = {
  engine: 'mariadb',
  name: databaseServers.mariadb.title,
  account: 'mysql',
  client: { names: programNames.client, from: { deb: 'mariadb-client', rpm: 'mariadb', suse: 'mariadb-client' } },
  isServer: (words) => /^\S*(mariadbd|mysqld)(\s|$)/.test(words),
  unitSettings: [],
  listenSetting: 'bind-address in its configuration on this node',
  bootUnits: (unit) => [unit ?? installedUnit(mariadbUnits()) ?? 'mariadb'],
  runningUnits: () => runningUnits((unit) => mariadbUnits().includes(unit)),
  find: async (_port, _deadline, unit) => ({ unit: unit ?? mariadbUnit(), data: dbServerPaths('mariadb').data }),
  dataBelow: async (directory) => [{ unit: 'mariadb', data: `${directory}${dbServerPaths('mariadb').data}` }],
  version: installedVersion,
  async ownLog({ data }, deadline) {
    const file = await configuredErrorLog(data, deadline);
    const lines = file ? sharedStorage(dirname(file), deadline).run(['/usr/bin/tail', '--lines=20', file]) : undefined;
    return (await lines?.catch(() => undefined))?.stdout ?? '';
  },
  adminQuery: (question, _connection, { deadline, statementTimeoutMs }) =>
    runMariadb(['--batch', '--skip-column-names', '--protocol=socket', '-e', question], {
      deadline,
      timeoutMs: statementTimeoutMs + 1000,
    }),
  endSessionCommand: (id) => printedCommand(`KILL ${id}`),
  listSessionsCommand: () => printedCommand('SHOW PROCESSLIST'),
  keyColumn: '`key`',
  // The latest writes are lost in a crash if the log is not flushed at each commit, or if a table does not use InnoDB.
  riskySettingsQuery: `SELECT CONCAT('innodb_flush_log_at_trx_commit=', @@innodb_flush_log_at_trx_commit) FROM DUAL WHERE @@innodb_flush_log_at_trx_commit = 0 OR @@innodb_flush_log_at_trx_commit = 2
    UNION ALL SELECT CONCAT('table ', table_name, ' has ENGINE=', engine) FROM information_schema.tables WHERE table_schema = DATABASE() AND engine <> 'InnoDB'`,
  errorBoilerplate,
  classifyError,

  /** Requires a server at least as new as the data. It can upgrade older data, but must never open that of a newer version. */
  async requireFittingVersion({ data }, context) {
    const { deadline } = context;
    const kinds = await sharedStorage(data, deadline).kinds([join(data, 'mysql')]);
    if (kinds[0] !== 'directory') {
      throw new Failure(
        'db-no-data',
        `${data} is not a data directory of MariaDB (no ${data}/mysql); is the right data attached?`,
      );
    }
    const ofData = await versionOfData(data, context);
    const installed = await installedVersion(context);
    if (!ofData || !installed || !isOlderVersion(installed, ofData)) return;
    const versions = `${data} is of MariaDB ${ofData}, this node has ${installed}`;
    throw new Failure('db-version', `${versions}; install the same version on both nodes`);
  },

  /**
   * The server refuses to start, on either node, if the transaction coordinator's log lacks its signature. An interrupted start can leave
   * a file of zeros, which records no transaction. An interrupted shutdown can leave one that the server was about to delete.
   */
  async removeStaleFiles({ data }, { deadline, log }) {
    const path = join(data, 'tc.log');
    const contents = await sharedStorage(data, deadline).read(path);
    if (contents === null) return;
    const isBlank = !/[^\0]/.test(contents);
    if (!isBlank && !contents.startsWith(discardedLogSignature)) return;
    log.info(`removing ${path}, which an interrupted ${isBlank ? 'start' : 'shutdown'} has left`);
    await sharedStorage(data, deadline).remove(path);
  },

  /** The server reads its options before it prints its help. The other arguments keep it away from the files of the one that runs. */
  async checkConfig(_server, deadline, ask) {
    // Enterprise Linux keeps the option files on each host.
    if (dbConfigDirectories('mariadb').length === 0) return '';
    const words = ['--help', '--verbose', '--datadir=/proc', '--skip-log-bin'];
    const { stderr } = await run(mariadbProgram('server'), words, { deadline, timeoutMs: 5000 });
    return withoutPluginOptions(stderr, ask);
  },

  /** Runs a query over xCAT's connection, with a timeout. */
  async query(question, connection, context) {
    const { deadline, statementTimeoutMs } = context;
    const { host, port, user, database, password } = connection;
    const seconds = Math.max(1, Math.ceil(statementTimeoutMs / 1000));
    const secret = `[client]\nuser=${quoted(user)}\npassword=${quoted(password)}\ndefault-character-set=utf8mb4\n`;
    const limited = `SET STATEMENT max_statement_time=${seconds} FOR ${question}`;
    return withSecretFile(secret, async (file) => {
      // --defaults-file must be the first option. It also keeps root's own option files from being read.
      const words = [`--defaults-file=${file}`, '--batch', '--skip-column-names', '--protocol=tcp'];
      const place = [`--connect-timeout=${seconds}`, '-h', host, '-P', String(port), '-e', limited, database];
      return runMariadb([...words, ...place], { deadline, timeoutMs: statementTimeoutMs + 1000 });
    });
  },

  /**
   * InnoDB names the holder of a row lock. Without a plugin, nothing names that of a metadata lock or of LOCK TABLES, so every session that
   * does not wait for one itself may be the holder. That includes a scheduled event, and a killed session that is still rolling back.
   */
  lockQuery({ user }) {
    return `WITH RECURSIVE
    sessions AS (SELECT id, user, command, trx_id, COALESCE(state, '') RLIKE '^Waiting for .*(lock|table flush)$' AS is_queued
      FROM information_schema.processlist LEFT JOIN information_schema.innodb_trx ON trx_mysql_thread_id = id
      WHERE id <> CONNECTION_ID() AND command NOT IN ('Daemon', 'Binlog Dump')),
    waits AS (SELECT w.id AS waiter, h.id AS holder FROM sessions w, sessions h WHERE w.is_queued AND NOT h.is_queued
      OR (w.trx_id, h.trx_id) IN (SELECT requesting_trx_id, blocking_trx_id FROM information_schema.innodb_lock_waits)),
    chain AS (SELECT holder FROM waits JOIN sessions ON id = waiter WHERE user = ${sqlString(user)}
      UNION SELECT waits.holder FROM waits JOIN chain ON waiter = chain.holder)
    SELECT CONCAT(id, IF(command = 'Sleep', ' idle', ' busy'), ' session of ', user) FROM sessions JOIN chain ON id = holder
    WHERE id NOT IN (SELECT waiter FROM waits)`;
  },
};

/** The command line with which root runs a statement. The socket needs no TLS, and `optionalTls` is too long for an exit reason. */
export function printedCommand(statement: string): string {
  return `${mariadbProgram('client')} --skip-ssl -e '${statement}'`;
}

/**
 * Away from the data, the checker does not know the options of plugins that were installed with SQL. Only a running server can list those;
 * for one that is down, the log of its start decides.
 */
async function withoutPluginOptions(complaints: string, ask?: AskServer): Promise<string> {
  const unknownOption = /unknown (?:variable|option) '([\w-]+).*/g;
  if (!complaints.match(unknownOption)) return complaints;
  const listed = await ask?.('SELECT plugin_name FROM information_schema.plugins WHERE plugin_library IS NOT NULL');
  if (listed?.code !== 0) return complaints.replace(unknownOption, '');
  const plugins = (listed.stdout.match(/\w+/g) ?? []).map((name) => new RegExp(name.replaceAll('_', '[-_]'), 'i'));
  return complaints.replace(unknownOption, (complaint, option: string) =>
    plugins.some((plugin) => plugin.test(option)) ? '' : complaint,
  );
}

/** The units that may run it on this distribution. */
export function mariadbUnits(): readonly string[] {
  return unitNames(namesOfUnit);
}

/** @throws Failure `db-no-server`. */
export function mariadbUnit(): string {
  const unit = installedUnit(mariadbUnits());
  if (unit) return unit;
  throw new Failure(
    'db-no-server',
    `MariaDB is not installed on this node (no unit ${mariadbUnits().join(' or ')})`,
    ReturnCode.installed,
  );
}

/** The upgrade of the system tables that is due because the installed server is of a newer series than the data. @throws Failure `storage-*`. */
export async function pendingUpgrade(
  data: string,
  context: DatabaseContext,
): Promise<Readonly<Record<'server' | 'data' | 'command', string>> | undefined> {
  const ofData = await versionOfData(data, context);
  const installed = await installedVersion(context);
  if (!ofData || !installed || !isOlderVersion(ofData, installed)) return undefined;
  return { server: installed, data: ofData, command: mariadbProgram('upgrade') };
}

/** Returns the version that mariadb-upgrade recorded in the data directory, under the file's current or former name. */
async function versionOfData(data: string, { deadline }: DatabaseContext): Promise<string | undefined> {
  for (const name of ['mariadb_upgrade_info', 'mysql_upgrade_info']) {
    const version = versionIn((await sharedStorage(data, deadline).read(join(data, name))) ?? '');
    if (version) return version;
  }
  return undefined;
}

/** The series, such as 10.11. */
function versionIn(text: string): string | undefined {
  return /(\d+\.\d+)\.\d+/.exec(text)?.[1];
}

async function installedVersion({ deadline }: DatabaseContext): Promise<string | undefined> {
  return versionIn(await versionBanner(deadline));
}

/** MySQL's programs and units have MariaDB's former names. @throws Failure `db-provision` if it is installed in place of MariaDB. */
export async function refuseMysql(deadline: Deadline): Promise<void> {
  const banner = await versionBanner(deadline);
  const version = versionIn(banner);
  if (version === undefined || /mariadb/i.test(banner)) return;
  const found = `this node has MySQL ${version} in place of MariaDB, and xcatha does not support MySQL`;
  throw new Failure('db-provision', `${found}: use MariaDB or PostgreSQL for xCAT's tables, on both nodes`);
}

async function versionBanner(deadline: Deadline): Promise<string> {
  return (await run(mariadbProgram('server'), ['--version'], { deadline, timeoutMs: 5000 })).stdout;
}

/** Quotes a text for SQL. */
export function sqlString(value: string): string {
  return `'${value.replace(/[\\']/g, '\\$&')}'`;
}

/** From 11.4 on, the clients refuse a server without TLS, even at its socket. With this option they use TLS if it is offered, as before. */
export const optionalTls = '--skip-ssl-verify-server-cert';

/** The default depends on the locale and the option files. The server replaces each character that it lacks, in data and in errors. */
export const allCharacters = '--default-character-set=utf8mb4';

export function runMariadb(args: readonly string[], options: RunOptions): Promise<CommandResult> {
  // The first place is kept for --defaults-file.
  return run(mariadbProgram('client'), args.toSpliced(1, 0, optionalTls), options);
}

/** Quotes a value for an option file (MariaDB's documentation, "Configuring MariaDB with Option Files"). */
function quoted(value: string): string {
  return `"${value.replace(/[\\"]/g, '\\$&')}"`;
}
