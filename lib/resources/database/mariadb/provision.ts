import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { problem } from '../../../findings/finding';
import { onlyIf, remedy } from '../../../findings/remedy';
import { removeFile, replaceFile } from '../../../host/files/atomic-file';
import { listPaths, readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { ipFamily, prefixLength, sameNetwork } from '../../../host/network/ip-address';
import { failureCause, run } from '../../../host/programs/run';
import { shellWord } from '../../../host/programs/shell-word';
import { installedUnit } from '../../../host/programs/unit-files';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { restartUnit, startUnit } from '../../../host/programs/units';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, Failure } from '../../../ocf/failure';
import { wordsOf } from '../../../ocf/parameters';
import { cfglocFile } from '../../../xcat/cfgloc';
import { dbServerPaths } from '../../../xcat/database-servers';
import { addedListenIps, listensOn, virtualListenAddresses } from '../listeners';
import { type DatabaseSpec, databaseName, listedDatabases, runStatements, type ServerProvisioner } from '../provision';
import { fillTables } from '../sqlite-migration';
import { rootPasswordAdvice } from './errors';
import { isYes, likePattern, missingPrivileges } from './grants';
import { configuredLocations, locationsQuery, parseVariablePaths } from './locations';
import { allCharacters, mariadbUnit, mariadbUnits, refuseMysql, runMariadb, sqlString } from './server';

const account = 'xcatadmin';

/** The option file directories of Debian and of the other distributions. The last file by name takes precedence. */
const settingsDirectories = ['/etc/mysql/mariadb.conf.d', '/etc/my.cnf.d'];
const settingsName = 'zz-xcatha.cnf';
const listenEverywhere = 'write [mysqld] and bind-address=0.0.0.0 into /etc/my.cnf.d/zz-site.cnf, on both nodes';
/** The data directory of a new installation on Ubuntu 26.04. An upgraded one keeps the usual directory. */
const newDefaultData = '/var/lib/mariadb';

/** Provisions MariaDB for xCAT. mysqlsetup is not used, because it puts passwords in arguments and grants access only to its own node. */
export const mariadbProvisioner: ServerProvisioner = {
  account,
  passwordVariable: 'XCATMYSQLADMIN_PW',
  missing(virtualIp) {
    if (installedUnit(mariadbUnits()) === undefined) {
      return [`MariaDB is not installed (no unit ${mariadbUnits().join(' or ')}): install the package mariadb-server`];
    }
    const { data } = dbServerPaths('mariadb');
    if (holdsData(newDefaultData) && !holdsData(data)) {
      const move = onlyIf(
        '! systemctl is-active mariadb',
        `mv -T ${newDefaultData} ${shellWord(data)}`,
        'MariaDB is running',
      );
      const advice = remedy`on both nodes, stop MariaDB, write [mysqld] and datadir=${data} into ${join(dirname(settingsFile()), 'zz-site.cnf')}, and run: ${move}`;
      return [problem(`MariaDB's data is in ${newDefaultData}, but xcatha shares ${data}`, advice)];
    }
    const address = settingsAreShared() ? undefined : configuredAddress();
    const listeners = listenersIn(address ?? '');
    // A host name may stand for the virtual address.
    const hasName = listeners.some((one) => one !== 'localhost' && ipFamily(one) === undefined);
    if (hasName || listensOn(listeners, virtualIp)) return [];
    return [`MariaDB of this node listens at ${address} only: ${listenEverywhere}`];
  },
  plan: ({ address, clients }) => [
    'start MariaDB',
    ...(settingsAreShared() ? [`${settingsFile()}: listen on all addresses`] : []),
    `CREATE DATABASE ${databaseName}; let ${account} in from ${[address, ...clients].join(', ')}`,
  ],
  location: ({ address, password }) => `mysql:dbname=${databaseName};host=${address}|${account}|${password}`,
  before: async () => ({ unit: mariadbUnit() }),
  isInitialized: async () => holdsData(dbServerPaths('mariadb').data),
  locallyConfiguredFiles: async (deadline) => (settingsAreShared() ? [] : configuredLocations(deadline)),
  start: ({ unit }, deadline) => startUnit(unit, deadline),
  manualListenSetting: () => (settingsAreShared() ? undefined : listenEverywhere),
  hosts: accountHosts,
  admit,
  // It listens on all addresses.
  addAddress: admit,
  dropAddress: (address, deadline) => dropAccounts((host) => host === address, deadline),
  withoutAccess: async (addresses, deadline) => addressesWithoutAccess(await accounts(deadline), addresses),
  exists: async (deadline) =>
    listedDatabases('MariaDB', await runSql('SHOW DATABASES', deadline)).includes(databaseName) ||
    (await accountHosts(deadline)).length > 0,
  fill: async (tables, wanted, deadline, stop) =>
    fillTables(tables, {
      schema: 'DATABASE()',
      settings: `SET NAMES ${await driverCharacterSet(wanted, deadline)}; SET SESSION sql_mode = 'STRICT_ALL_TABLES'`,
      name: (name) => `\`${name}\``,
      text: sqlString,
      sql: (statements) => runSql(statements, deadline, databaseName, stop),
    }),
  drop,

  async rightsProblem(deadline) {
    let answer: string;
    try {
      answer = await runSql('SELECT CURRENT_USER(); SHOW GRANTS', deadline);
    } catch (error) {
      const advice = /access denied/i.test(errorText(error))
        ? rootPasswordAdvice
        : 'check that the command mariadb works for root';
      return `root cannot log in to mariadb (${errorText(error)}): ${advice}`;
    }
    const missing = missingPrivileges(answer);
    if (missing.length === 0) return undefined;
    const advice = 'grant that, or name an account with all privileges in /root/.my.cnf, on both nodes';
    return `root logs in to MariaDB as ${answer.split('\n', 1)[0]}, which lacks ${missing.join(', ')}: ${advice}`;
  },

  async fileLocations(deadline) {
    await refuseMysql(deadline);
    const isRunning = unitProcesses(mariadbUnit()).length > 0;
    const inUse = isRunning ? parseVariablePaths(await runSql(locationsQuery, deadline)) : [];
    return [...inUse, ...(await configuredLocations(deadline))];
  },

  async missingListeners(virtual, deadline) {
    const now = await nextListeners(deadline);
    return addedListenIps(now, await virtualListenAddresses(now, virtual, deadline), virtual);
  },

  /**
   * Makes MariaDB listen on all addresses, and on those of IPv6 if it had one. Before 10.11 it can bind only one or all, and it does not
   * start if an address is missing.
   */
  async listen(_virtual, deadline) {
    if (!settingsAreShared()) return;
    const hasIpv6 = (await nextListeners(deadline)).some(
      (one) => one === '*' || (ipFamily(one) === 6 && one !== '::1'),
    );
    await replaceFile(
      settingsFile(),
      `# Made by xcatha-setup: xCAT reaches it at the virtual address.\n[mysqld]\nbind-address = ${hasIpv6 ? '*' : '0.0.0.0'}\n`,
    );
  },

  async open(_wanted, { unit }, deadline) {
    if (settingsAreShared()) await restartUnit(unit, deadline);
  },

  async close(before, hosts, deadline) {
    await startUnit(before.unit, deadline);
    await dropAccounts((host) => !hosts.includes(host), deadline);
    removeFile(settingsFile());
    await restartUnit(before.unit, deadline);
  },

  async localize({ address, clients, password }, before, hosts, deadline) {
    await startUnit(before.unit, deadline);
    await admit({ address: 'localhost', clients: [], password }, deadline);
    const isOurs = (host: string) => [address, ...clients].includes(host) && !hosts?.includes(host);
    // If xCAT had no account before the set-up, all accounts are ours, including those of service nodes.
    await dropAccounts((host) => (hosts?.length === 0 ? host !== 'localhost' : isOurs(host)), deadline);
    removeFile(settingsFile());
    await restartUnit(before.unit, deadline);
  },

  async create({ address, clients, password }, deadline) {
    await drop(deadline);
    await runSql(`CREATE DATABASE ${databaseName} DEFAULT CHARACTER SET utf8mb4`, deadline);
    await grantAccess(['localhost', address, ...clients], password, deadline);
  },
};

function holdsData(directory: string): boolean {
  return existsSync(join(directory, 'mysql'));
}

function settingsFile(): string {
  const directory = settingsDirectories.find((path) => existsSync(path)) ?? '/etc';
  return join(directory, settingsName);
}

/**
 * Whether the option files are on the shared directory. If not, a file written here would be missing on the other node, so the site must
 * make the server listen on all addresses (see `missing`).
 */
function settingsAreShared(): boolean {
  return isBelow(settingsFile(), dbServerPaths('mariadb').shared);
}

/** Returns the bind-address from /etc/my.cnf and /etc/my.cnf.d. On SUSE the directory is read last. */
function configuredAddress(): string | undefined {
  const files = ['/etc/my.cnf', ...listPaths('/etc/my.cnf.d', /\.cnf$/)];
  const text = files.map((file) => readLocalFile(file) ?? '').join('\n');
  return [...text.matchAll(/^\s*bind[-_]address\s*=\s*(\S+)/gm)].at(-1)?.[1];
}

/** Without a bind-address, and with ::, MariaDB listens on all addresses of both families. */
function listenersIn(bindAddress: string): string[] {
  const value = bindAddress.replace(/["']/g, '');
  return ['', 'NULL', '::'].includes(value) ? ['*'] : wordsOf(value);
}

/** The addresses that the server will listen on after its next start. */
async function nextListeners(deadline: Deadline): Promise<string[]> {
  const ours = /^bind-address = (.+)/m.exec(readLocalFile(settingsFile()) ?? '')?.[1];
  return listenersIn(ours ?? (await runSql('SELECT @@bind_address', deadline)));
}

/**
 * Returns the character set that Perl's driver uses for xCAT's connection (docs/xcat.md, section 3). xCAT sends UTF-8 regardless, so text
 * written with another character set would be read back corrupted. @throws Failure `db-provision`.
 */
async function driverCharacterSet(wanted: DatabaseSpec, deadline: Deadline): Promise<string> {
  const script =
    'use DBI; chomp(my @login = <STDIN>); print DBI->connect(@login, {RaiseError => 1})->selectrow_array(q(SELECT @@character_set_client))';
  const login = `dbi:${mariadbProvisioner.location(wanted).replaceAll('|', '\n')}\n`;
  const result = await run('perl', ['-e', script], { deadline, timeoutMs: 60_000, input: login });
  if (result.code === 0 && /^\w+$/.test(result.stdout)) return result.stdout;
  throw new Failure(
    'db-provision',
    `Perl's driver for MariaDB does not reach xCAT's database: ${failureCause(result)}`,
  );
}

async function admit({ address, clients, password }: DatabaseSpec, deadline: Deadline): Promise<void> {
  await grantAccess(addressesWithoutAccess(await accounts(deadline), [address, ...clients]), password, deadline);
}

/** Creates an account for each host. An exact host takes precedence over any wildcard account. */
async function grantAccess(hosts: readonly string[], password: string, deadline: Deadline): Promise<void> {
  if (hosts.length > 0 && password === '') {
    const advice = `give it one, and write that into the third field of ${cfglocFile}`;
    throw new Failure('db-provision', `${account} is not let in from another host without a password: ${advice}`);
  }
  for (const host of new Set(hosts)) {
    await runSql(`CREATE USER IF NOT EXISTS '${account}'@'${host}' IDENTIFIED BY ${sqlString(password)}`, deadline);
    await runSql(`GRANT ALL ON ${databaseName}.* TO '${account}'@'${host}'`, deadline);
  }
}

async function drop(deadline: Deadline): Promise<void> {
  await runSql(`DROP DATABASE IF EXISTS ${databaseName}`, deadline);
  await dropAccounts(() => true, deadline);
}

async function dropAccounts(whom: (host: string) => boolean, deadline: Deadline): Promise<void> {
  for (const host of (await accountHosts(deadline)).filter(whom)) {
    await runSql(`DROP USER '${account}'@'${host}'`, deadline);
  }
}

/** Returns the hosts for which xCAT's account exists. */
async function accountHosts(deadline: Deadline): Promise<string[]> {
  return (await accounts(deadline)).map(({ host }) => host);
}

async function accounts(deadline: Deadline): Promise<Account[]> {
  const rights = ['select', 'insert', 'update', 'delete', 'create', 'alter'].map((right) => isYes(`${right}_priv`));
  const grant = `SELECT 1 FROM mysql.db d WHERE d.user = u.user AND d.host = u.host AND '${databaseName}' LIKE d.db AND ${rights.join(' AND ')}`;
  const everywhere = `SELECT 1 FROM mysql.user e WHERE e.user = u.user AND e.host = u.host AND ${rights.join(' AND ')}`;
  const found = await runSql(
    `SELECT u.host, EXISTS (${grant}) OR EXISTS (${everywhere}) FROM mysql.user u WHERE u.user = '${account}'`,
    deadline,
  );
  const lines = found.split('\n').filter(Boolean);
  return lines.map((line) => line.split('\t')).map(([host = '', may]) => ({ host, mayUse: may === '1' }));
}

/** One of xCAT's accounts in MariaDB. */
export interface Account {
  /** The host part: an address, a name, a pattern with % and _, or a network with its mask. */
  readonly host: string;
  /** Whether it has all the privileges that xCAT needs on its database. */
  readonly mayUse: boolean;
}

/**
 * Returns the addresses from which xCAT cannot use its database. MariaDB uses only the most specific account that matches a client,
 * whatever privileges the others have (its documentation, "CREATE USER", "Host Name Component"). mysqlsetup leaves an account for `%`,
 * which anybody can log in to but which has no privileges.
 */
export function addressesWithoutAccess(accounts: readonly Account[], addresses: readonly string[]): string[] {
  const exactFirst = [...accounts].sort((one, other) => exactness(other) - exactness(one));
  return addresses.filter((address) => !exactFirst.find(({ host }) => fits(host, address))?.mayUse);
}

/** Ranks an account by the length of its host before the first wildcard. A host without wildcards ranks highest. */
function exactness({ host }: Account): number {
  const wildcard = host.search(/[%_]/);
  return wildcard < 0 ? Number.MAX_SAFE_INTEGER : wildcard;
}

function fits(host: string, address: string): boolean {
  const [network = '', mask] = host.split('/');
  if (mask !== undefined) return sameNetwork(network, address, prefixLength(mask) ?? 32);
  return new RegExp(likePattern(host), 'i').test(address);
}

/** Runs statements as root, who is authenticated through the socket. */
export function runSql(statements: string, deadline: Deadline, database?: string, stop?: AbortSignal): Promise<string> {
  const words = ['--batch', '--skip-column-names', '--protocol=socket', allCharacters, ...(database ? [database] : [])];
  return runStatements('MariaDB', (options) => runMariadb(words, options), statements, deadline, stop);
}
