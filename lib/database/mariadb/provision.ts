import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { removeFile, replaceFile } from '../../host/files/atomic-file';
import { namesIn, readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { prefixLength, sameNetwork } from '../../host/network/ip-address';
import { failureCause, run } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import { installedUnit, restartUnit, startUnit } from '../../host/programs/units';
import type { Deadline } from '../../ocf/deadline';
import { Failure, messageOf } from '../../ocf/failure';
import { noLog } from '../../ocf/log';
import { parseConnection } from '../../xcat/cfgloc';
import { serverPathsOf } from '../../xcat/database-servers';
import {
  databaseName,
  type FileLocation,
  type OriginalServerState,
  type Provision,
  runStatements,
  type WantedDatabase,
} from '../provision';
import { fillTables } from '../sqlite-migration';
import { missingPrivileges } from './grants';
import { configuredLocations, locationsInVariables, locationsQuery } from './locations';
import { mariadb, mariadbUnits, runMariadb } from './server';

const account = 'xcatadmin';

/** Where Debian's packages, or those of the others, look for settings; the last file by name wins. */
const settingsDirectories = ['/etc/mysql/mariadb.conf.d', '/etc/my.cnf.d'];
const settingsName = 'zz-xcatha.cnf';

/** MariaDB for xCAT. mysqlsetup works, but shows its passwords in arguments and gives rights to its own node alone. */
export const mariadbProvision: Provision = {
  account,
  passwordVariable: 'XCATMYSQLADMIN_PW',
  missing() {
    if (installedUnit(mariadbUnits()) === undefined) {
      return [`MariaDB is not installed (no unit ${mariadbUnits().join(' or ')}): install the package mariadb-server`];
    }
    const address = settingsAreShared() ? undefined : configuredAddress();
    if (address === undefined || !/^(127\.|localhost$|::1$)/.test(address)) return [];
    return [
      `MariaDB of this node listens at ${address} only: write [mysqld] and bind-address=0.0.0.0 into /etc/my.cnf.d/zz-site.cnf, on both nodes`,
    ];
  },
  plan: ({ address, clients }) => [
    'start MariaDB',
    ...(settingsAreShared() ? [`${settingsFile()}: bind-address = 0.0.0.0`] : []),
    `CREATE DATABASE ${databaseName}; let ${account} in from ${[address, ...clients].join(', ')}`,
  ],
  location: ({ address, password }) => `mysql:dbname=${databaseName};host=${address}|${account}|${password}`,
  before,
  isInitialized: async () => existsSync(join(serverPathsOf('mariadb').data, 'mysql')),
  rightsProblem,
  fileLocations,
  locallyConfiguredFiles: async (deadline) => (settingsAreShared() ? [] : configuredLocations(deadline)),
  start,
  open,
  hosts: accountHosts,
  admit: ({ address, clients, password }, deadline) => grantMissingAccess([address, ...clients], password, deadline),
  withoutAccess: async (addresses, deadline) => withoutAccess(await accounts(deadline), addresses),
  close,
  localize,
  exists: async (deadline) =>
    (await sql(`SHOW DATABASES LIKE '${databaseName}'`, deadline)) !== '' || (await accountHosts(deadline)).length > 0,
  create,
  fill: async (tables, wanted, deadline, stop) =>
    fillTables(tables, {
      schema: 'DATABASE()',
      settings: `SET NAMES ${await driverCharacterSet(wanted, deadline)}; SET SESSION sql_mode = 'STRICT_ALL_TABLES'`,
      name: (name) => `\`${name}\``,
      text,
      sql: (statements) => sql(statements, deadline, databaseName, stop),
    }),
  withdraw,
};

async function before(deadline: Deadline): Promise<OriginalServerState> {
  const { unit } = await mariadb.find(parseConnection('mysql:'), { deadline, log: noLog, statementTimeoutMs: 0 });
  return { unit };
}

async function rightsProblem(deadline: Deadline): Promise<string | undefined> {
  let answer: string;
  try {
    answer = await sql('SELECT CURRENT_USER(); SHOW GRANTS', deadline);
  } catch (error) {
    const advice = /access denied/i.test(messageOf(error))
      ? 'write its password into /root/.my.cnf, as password=… below [client], on both nodes'
      : 'check that the command mariadb works for root';
    return `root cannot log in to mariadb (${messageOf(error)}): ${advice}`;
  }
  const missing = missingPrivileges(answer);
  if (missing.length === 0) return undefined;
  const advice = 'grant that, or name an account with all privileges in /root/.my.cnf, on both nodes';
  return `root logs in to MariaDB as ${answer.split('\n', 1)[0]}, which lacks ${missing.join(', ')}: ${advice}`;
}

async function fileLocations(deadline: Deadline): Promise<FileLocation[]> {
  const { unit } = await before(deadline);
  const inUse = unitProcesses(unit).length > 0 ? locationsInVariables(await sql(locationsQuery, deadline)) : [];
  return [...inUse, ...(await configuredLocations(deadline))];
}

function settingsFile(): string {
  const directory = settingsDirectories.find((path) => existsSync(path)) ?? '/etc';
  return join(directory, settingsName);
}

/** Where they are not, the server has to listen on all addresses by itself (see `missing`): a file on this node would be none of the other one's. */
function settingsAreShared(): boolean {
  return isBelow(settingsFile(), serverPathsOf('mariadb').shared);
}

/** Where the server listens by /etc/my.cnf, which on SUSE reads its directory last. */
function configuredAddress(): string | undefined {
  const directory = '/etc/my.cnf.d';
  const all = namesIn(directory);
  const names = all.filter((name) => name.endsWith('.cnf')).sort();
  const files = ['/etc/my.cnf', ...names.map((name) => join(directory, name))];
  const text = files.map((file) => readLocalFile(file) ?? '').join('\n');
  return [...text.matchAll(/^\s*bind[-_]address\s*=\s*(\S+)/gm)].at(-1)?.[1];
}

async function start({ unit }: OriginalServerState, deadline: Deadline): Promise<void> {
  await startUnit(unit, deadline);
}

/** MariaDB listens on one address or on all: on the virtual one alone its own tools would not reach it. */
async function open(_wanted: WantedDatabase, { unit }: OriginalServerState, deadline: Deadline): Promise<void> {
  if (!settingsAreShared()) return;
  await replaceFile(
    settingsFile(),
    '# Made by xcatha-setup: xCAT reaches it at the virtual address.\n[mysqld]\nbind-address = 0.0.0.0\n',
  );
  await restartUnit(unit, deadline);
}

async function create({ address, clients, password }: WantedDatabase, deadline: Deadline): Promise<void> {
  await drop(deadline);
  await sql(`CREATE DATABASE ${databaseName} DEFAULT CHARACTER SET utf8mb4`, deadline);
  await grantAccess(['localhost', address, ...clients], password, deadline);
}

/**
 * The character set of the connection that Perl's driver makes for xCAT (docs/xcat.md, section 3). xCAT sends UTF-8 whatever it is: texts
 * that are written by another one come back damaged. @throws Failure `db-provision`.
 */
async function driverCharacterSet(wanted: WantedDatabase, deadline: Deadline): Promise<string> {
  const script =
    'use DBI; chomp(my @login = <STDIN>); print DBI->connect(@login, {RaiseError => 1})->selectrow_array(q(SELECT @@character_set_client))';
  const login = `dbi:${mariadbProvision.location(wanted).replaceAll('|', '\n')}\n`;
  const result = await run('perl', ['-e', script], { deadline, timeoutMs: 60_000, input: login });
  if (result.code === 0 && /^\w+$/.test(result.stdout)) return result.stdout;
  throw new Failure(
    'db-provision',
    `Perl's driver for MariaDB does not reach xCAT's database: ${failureCause(result)}`,
  );
}

async function grantMissingAccess(hosts: readonly string[], password: string, deadline: Deadline): Promise<void> {
  await grantAccess(withoutAccess(await accounts(deadline), hosts), password, deadline);
}

/** An account of its own for each host: that one counts, whatever others there are. */
async function grantAccess(hosts: readonly string[], password: string, deadline: Deadline): Promise<void> {
  for (const host of new Set(hosts)) {
    await sql(`CREATE USER IF NOT EXISTS '${account}'@'${host}' IDENTIFIED BY ${text(password)}`, deadline);
    await sql(`GRANT ALL ON ${databaseName}.* TO '${account}'@'${host}'`, deadline);
  }
}

function text(value: string): string {
  return `'${value.replace(/[\\']/g, '\\$&')}'`;
}

async function close(before: OriginalServerState, hosts: readonly string[], deadline: Deadline): Promise<void> {
  await start(before, deadline);
  await dropAccounts((host) => !hosts.includes(host), deadline);
  removeFile(settingsFile());
  await restartUnit(before.unit, deadline);
}

async function localize(
  { address, clients, password }: WantedDatabase,
  before: OriginalServerState,
  hosts: readonly string[] | undefined,
  deadline: Deadline,
): Promise<void> {
  await start(before, deadline);
  await grantMissingAccess(['localhost'], password, deadline);
  const isOurs = (host: string) => [address, ...clients].includes(host) && !hosts?.includes(host);
  // Where there was no account before, all are ours, those of service nodes too.
  await dropAccounts((host) => (hosts?.length === 0 ? host !== 'localhost' : isOurs(host)), deadline);
  removeFile(settingsFile());
  await restartUnit(before.unit, deadline);
}

async function drop(deadline: Deadline): Promise<void> {
  await sql(`DROP DATABASE IF EXISTS ${databaseName}`, deadline);
  await dropAccounts(() => true, deadline);
}

async function dropAccounts(whom: (host: string) => boolean, deadline: Deadline): Promise<void> {
  for (const host of (await accountHosts(deadline)).filter(whom)) {
    await sql(`DROP USER '${account}'@'${host}'`, deadline);
  }
}

/** From where the account is let in; none: there is no such account. */
async function accountHosts(deadline: Deadline): Promise<string[]> {
  return (await accounts(deadline)).map(({ host }) => host);
}

async function accounts(deadline: Deadline): Promise<Account[]> {
  const rights = ['select', 'insert', 'update', 'delete', 'create', 'alter'].map((right) => `${right}_priv = 'Y'`);
  const grant = `SELECT 1 FROM mysql.db d WHERE d.user = u.user AND d.host = u.host AND '${databaseName}' LIKE d.db AND ${rights.join(' AND ')}`;
  const everywhere = `SELECT 1 FROM mysql.user e WHERE e.user = u.user AND e.host = u.host AND ${rights.join(' AND ')}`;
  const found = await sql(
    `SELECT u.host, EXISTS (${grant}) OR EXISTS (${everywhere}) FROM mysql.user u WHERE u.user = '${account}'`,
    deadline,
  );
  const lines = found.split('\n').filter(Boolean);
  return lines.map((line) => line.split('\t')).map(([host = '', may]) => ({ host, mayUse: may === '1' }));
}

/** An account of xCAT's in MariaDB. */
export interface Account {
  /** From where it is let in: an address, a name, a pattern with % and _, or a network with its mask. */
  readonly host: string;
  /** Whether it may do all with xCAT's database. */
  readonly mayUse: boolean;
}

/**
 * Those of these addresses from where xCAT cannot use its database. Of the accounts that fit a client MariaDB takes the one that
 * names it most exactly, whatever another one may do (its documentation, "CREATE USER", "Host Name Component"): mysqlsetup
 * leaves `%`, which lets everybody in and allows nothing.
 */
export function withoutAccess(accounts: readonly Account[], addresses: readonly string[]): string[] {
  const exactFirst = [...accounts].sort((one, other) => exactness(other) - exactness(one));
  return addresses.filter((address) => !exactFirst.find(({ host }) => fits(host, address))?.mayUse);
}

/** How much of a host stands before its first wildcard; all of it counts most. */
function exactness({ host }: Account): number {
  const wildcard = host.search(/[%_]/);
  return wildcard < 0 ? Number.MAX_SAFE_INTEGER : wildcard;
}

function fits(host: string, address: string): boolean {
  const [network = '', mask] = host.split('/');
  if (mask !== undefined) return sameNetwork(network, address, prefixLength(mask) ?? 32);
  const pattern = host
    .replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
    .replaceAll('%', '.*')
    .replaceAll('_', '.');
  return new RegExp(`^${pattern}$`, 'i').test(address);
}

async function withdraw(before: OriginalServerState, deadline: Deadline): Promise<void> {
  await start(before, deadline);
  await drop(deadline);
  await close(before, [], deadline);
}

/** Runs statements as root, whom the server knows by its socket. */
export function sql(statements: string, deadline: Deadline, database?: string, stop?: AbortSignal): Promise<string> {
  const words = ['--batch', '--skip-column-names', '--protocol=socket', ...(database ? [database] : [])];
  return runStatements('MariaDB', (options) => runMariadb(words, options), statements, deadline, stop);
}
