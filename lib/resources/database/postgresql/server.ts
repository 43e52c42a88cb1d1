import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { listDir } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { withSecretFile } from '../../../host/files/secret-file';
import { errorLine } from '../../../host/programs/error-line';
import { identityOf } from '../../../host/programs/processes';
import { run } from '../../../host/programs/run';
import { runningUnits } from '../../../host/programs/unit-processes';
import { sharedStorage, storageTimeoutMs } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { ReturnCode } from '../../../ocf/return-codes';
import { readConnection } from '../../../xcat/cfgloc';
import { databaseServers, dbServerPaths } from '../../../xcat/database-servers';
import { sharedConfigError } from '../config-errors';
import type { DatabaseContext } from '../database';
import type { Server, ServerKind } from '../server-kind';
import { sqlString } from '../sql-quoting';
import { classifyError, errorBoilerplate } from './errors';
import { chooseServer, pgdgProgram, pgdgVersionOf, psqlProgram, serverOfUnit, serverUnits } from './installed-servers';

const template = 'postgresql';
const debianPrograms = '/usr/lib/postgresql';

/** PostgreSQL, as configured by pgsqlsetup. */
export const postgresql: ServerKind = {
  engine: 'postgresql',
  name: databaseServers.postgresql.title,
  account: 'postgres',
  get client() {
    return { names: [psqlProgram()], from: { deb: 'postgresql-client', rpm: 'postgresql' } };
  },
  isServer: (words) => /^\S*(postgres|postmaster)(:|\s|$)/.test(words),
  // An "immediate" shutdown (PostgreSQL's documentation, "Shutting Down the Server"); TERM and INT wait for clients or checkpoints.
  immediateStopSignal: 'QUIT',
  // Debian's unit stops the server with a program that reads its configuration, and so hangs on dead storage. SIGINT requests the same
  // "fast" shutdown, and is what Red Hat's unit already uses.
  unitSettings: ['ExecStop=', 'KillMode=mixed', 'KillSignal=SIGINT'],
  listenSetting: 'listen_addresses in postgresql.conf',
  runningUnits: () => runningUnits((unit) => unit.startsWith(template), template),
  find,
  // A rule that has an error but still a type, such as hostssl without SSL, does not prevent a start. Version 16 can include files.
  mistakesQuery: `SELECT COALESCE(to_json(r)->>'file_name', current_setting('hba_file')) || ':' || line_number || ': ' || error
    FROM pg_hba_file_rules r WHERE type IS NULL`,
  // A session that waits during its login is not yet in pg_stat_activity. Only a superuser sees the state of other accounts' sessions.
  // In version 10, an empty result of pg_blocking_pids does not equal '{}'.
  lockQuery: ({ user }) => `WITH RECURSIVE chain(pid) AS (
      SELECT unnest(pg_blocking_pids(pid)) FROM pg_locks
        WHERE NOT granted AND pid NOT IN (SELECT pid FROM pg_stat_activity WHERE usename <> ${sqlString(user)})
      UNION SELECT unnest(pg_blocking_pids(pid)) FROM chain)
    SELECT concat_ws(' ', pid, replace(substring(state FROM '^idle|^active'), 'active', 'busy'), 'session of', COALESCE(usename, 'PostgreSQL'))
    FROM chain JOIN pg_stat_activity USING (pid) WHERE cardinality(pg_blocking_pids(pid)) = 0 ORDER BY xact_start LIMIT 1`,
  endSessionCommand: (id, { port }) =>
    `runuser -u postgres -- psql${port === databaseServers.postgresql.port ? '' : ` -p ${port}`} -c 'SELECT pg_terminate_backend(${id})'`,
  keyColumn: '"key"',
  riskySettingsQuery: `SELECT name || '=off' FROM pg_settings WHERE name IN ('fsync', 'synchronous_commit', 'full_page_writes') AND setting = 'off'`,
  errorBoilerplate,
  classifyError,

  bootUnits(unit) {
    // Debian's postgresql unit starts all clusters at boot, and an administrator may also have enabled this cluster's own unit. Other
    // clusters' units are not ours.
    if (usesDebianClusters()) return unit === undefined ? [template] : [template, unit];
    // The data of all PGDG versions is in the one directory that is shared.
    return unit === undefined ? serverUnits() : [unit];
  },

  async dataBelow(directory, deadline) {
    if (!usesDebianClusters()) {
      const { port } = await readConnection(deadline, directory);
      const { unit, data } = await chooseServer(port, deadline, directory);
      return [{ unit, data: `${directory}${data}` }];
    }
    const top = `${directory}${dbServerPaths('postgresql').shared[0]}`;
    const words = ['/usr/bin/find', top, '-mindepth', '3', '-maxdepth', '3', '-name', 'PG_VERSION'];
    const found = await sharedStorage(directory, deadline).run(words);
    return found.stdout.split('\n').flatMap((file) => {
      const [, version, name] = /\/([\d.]+)\/([^/]+)\/PG_VERSION$/.exec(file) ?? [];
      return version ? [{ unit: `${template}@${version}-${name}`, data: `${top}/${version}/${name}` }] : [];
    });
  },

  async version(context, expected) {
    const units = usesDebianClusters() ? [] : serverUnits();
    // With several installed, this node's own data does not say which one the shared data needs.
    for (const unit of expected !== undefined && units.length > 1 ? units : []) {
      if ((await installedVersion(unit, context)) === expected) return expected;
    }
    const { unit } = await find(databaseServers.postgresql.port, context.deadline, context.unit);
    return installedVersion(unit, context);
  },

  /** PostgreSQL of one major version cannot work on the data of another. */
  async requireFittingVersion({ unit, data }, context) {
    const file = join(data, 'PG_VERSION');
    const ofData = (await sharedStorage(data, context.deadline).read(file))?.trim();
    if (ofData === undefined) {
      throw new Failure(
        'db-no-data',
        `${data} is not a data directory of PostgreSQL (no PG_VERSION); is the right data attached?`,
      );
    }
    const installed = await installedVersion(unit, context);
    if (installed === undefined || installed === ofData) return;
    // SUSE installs versions side by side; its unit starts the one that fits the data.
    if (existsSync(`/usr/lib/postgresql${ofData}/bin/postgres`)) return;
    throw new Failure(
      'db-version',
      `${data} is from PostgreSQL ${ofData}, this node has ${installed}; install the same version on both nodes`,
    );
  },

  /** Returns the end of the newest file of the logging collector, which writes one for each day of the week. */
  async ownLog({ data }, deadline) {
    const storage = sharedStorage(data, deadline);
    const onData = async (...words: string[]) => (await storage.run(words).catch(() => undefined))?.stdout ?? '';
    const [newest] = (await onData('/bin/ls', '-t', join(data, 'log'))).split('\n');
    return newest ? onData('/usr/bin/tail', '--lines=20', join(data, 'log', newest)) : '';
  },

  /**
   * Removes a postmaster.pid left by a crash if its PID has been reused, which would make PostgreSQL refuse to start. This is safe because no
   * server process uses the directory, and only this node has the data attached.
   */
  async removeStaleFiles({ data }, { deadline, log }) {
    const path = join(data, 'postmaster.pid');
    const pid = Number((await sharedStorage(data, deadline).read(path))?.split('\n')[0]);
    if (!(pid > 0) || identityOf(pid) === undefined) return;
    log.info(`${path} names process ${pid}, which is not PostgreSQL's (a crash left it): removing it`);
    await sharedStorage(data, deadline).remove(path);
  },

  /** With -C first, the server also runs as root, and only reads its settings. Its complaints are parsed, so they must be English. */
  async checkConfig({ unit, data }, deadline) {
    const { program, configuration = data } = programOf(unit);
    const words = ['-C', 'port', '-D', configuration, '-c', 'lc_messages=C'];
    return (await run(program, words, { deadline, timeoutMs: 5000 })).stderr;
  },

  /** Runs a read-only query over xCAT's connection, with a timeout. A verbose error includes its SQLSTATE. */
  query(question, connection, context) {
    const { deadline, statementTimeoutMs } = context;
    const { host, port, user, database, password } = connection;
    const words = ['-X', '-w', '-q', '-A', '-t', '-h', host, '-p', String(port), '-U', user, '-d', database];
    const settings = `-c statement_timeout=${statementTimeoutMs} -c default_transaction_read_only=on`;
    const secret = `*:*:*:*:${password.replace(/[\\:]/g, '\\$&')}\n`;
    return withSecretFile(secret, (file) =>
      run(queryProgram(), [...words, '-v', 'VERBOSITY=verbose', '-c', question], {
        deadline,
        timeoutMs: statementTimeoutMs + 1000,
        env: {
          PGPASSFILE: file,
          PGOPTIONS: settings,
          PGCLIENTENCODING: 'UTF8',
          PGCONNECT_TIMEOUT: String(Math.ceil(statementTimeoutMs / 1000)),
        },
      }),
    );
  },

  /** Uses setpriv, because runuser would write to the authentication log at every monitor. */
  adminQuery(question, { port }, context) {
    const psql = [queryProgram(), '-X', '-w', '-q', '-A', '-t', '-p', String(port), '-d', 'postgres', '-c', question];
    const options = { deadline: context.deadline, timeoutMs: context.statementTimeoutMs + 1000 };
    return run('setpriv', ['--reuid=postgres', '--regid=postgres', '--clear-groups', '--', ...psql], options);
  },
};

/** Whether the distribution manages PostgreSQL as several "clusters", as Debian does. */
export function usesDebianClusters(): boolean {
  return dbServerPaths('postgresql').data === '';
}

function find(port: number | undefined, deadline: Deadline, unit?: string): Promise<Server> {
  if (usesDebianClusters()) return findCluster(port, deadline, unit);
  return unit === undefined ? chooseServer(port, deadline) : serverOfUnit(unit, deadline);
}

/**
 * Lists Debian's clusters as pg_lsclusters does, with its module. That program also looks up the owners, and so hangs while an LDAP server
 * does. The last column is the time of the last checkpoint or shutdown.
 */
const listClusters = String.raw`
  use PgCommon;
  for my $version (get_versions()) {
    for my $name (get_version_clusters($version)) {
      my %info = cluster_info($version, $name);
      print join("\t", $version, $name, @info{'port', 'pgdata'}, (stat "$info{pgdata}/global/pg_control")[9]), "\n";
    }
  }`;

/** Finds the Debian cluster that has the unit that was named, or the port of xCAT's connection. Without either, the shared one that ran last. */
async function findCluster(port: number | undefined, deadline: Deadline, unit?: string): Promise<Server> {
  if (!existsSync('/usr/bin/pg_lsclusters'))
    throw new Failure('db-no-server', 'PostgreSQL is not installed on this node', ReturnCode.installed);
  const storage = sharedStorage('/etc/postgresql', deadline, storageTimeoutMs * 2);
  const answer = await storage.run(['/usr/bin/perl', '-e', listClusters]);
  const clusters = answer.stdout.split('\n').map((line) => line.split('\t'));
  const latestFirst = clusters.toSorted((one, other) => Number(other[4] ?? 0) - Number(one[4] ?? 0));
  const cluster = (port === undefined ? latestFirst : clusters).find(([version, name, itsPort, itsData = '']) => {
    if (unit !== undefined) return unit === `${template}@${version}-${name}`;
    return port === undefined ? isBelow(itsData, dbServerPaths('postgresql').shared) : itsPort === String(port);
  });
  const [version = '', name = '', , data = ''] = cluster ?? [];
  if (cluster) return { unit: `${template}@${version}-${name}`, data };
  const mistake = await sharedConfigError('postgresql', answer.stderr, deadline);
  if (mistake) throw new Failure('db-config', `${mistake}; PostgreSQL is down`);
  const unnamed = port === undefined ? 'in the shared data' : `with port ${port}, which /etc/xcat/cfgloc names`;
  const wanted = unit === undefined ? unnamed : `with the unit ${unit}`;
  const error = errorLine(answer.stderr);
  throw new Failure('db-no-server', `there is no cluster of PostgreSQL ${wanted} (${error || 'see pg_lsclusters'})`);
}

/**
 * The major version of the server behind a unit. Where it is not installed: "no server of version N", which fits no data and completes the
 * message. Undefined when the server does not say.
 */
async function installedVersion(unit: string, { deadline }: DatabaseContext): Promise<string | undefined> {
  const { program, version: named } = programOf(unit);
  if (named !== undefined) return existsSync(program) ? named : `no server of version ${named}`;
  const answer = await run('postgres', ['--version'], { deadline, timeoutMs: 5000 });
  return /\) (\d+)/.exec(answer.stdout)?.[1];
}

/** The server program of a unit. A cluster of Debian has its configuration outside the data directory. */
export function programOf(unit: string): { program: string; version?: string | undefined; configuration?: string } {
  const [, ofCluster, name] = /@([\d.]+)-(.+)/.exec(unit) ?? [];
  const version = ofCluster ?? pgdgVersionOf(unit);
  if (!ofCluster) return { program: version ? pgdgProgram(version, 'postgres') : 'postgres', version };
  return {
    program: `${debianPrograms}/${version}/bin/postgres`,
    version,
    configuration: `/etc/postgresql/${version}/${name}`,
  };
}

/** Debian's psql is a Perl script that runs the newest version. It takes five times as long, and fails on a mistake in postgresql.conf. */
function queryProgram(): string {
  const versions = listDir(debianPrograms).sort((one, other) => Number(other) - Number(one));
  return versions.map((version) => `${debianPrograms}/${version}/bin/psql`).find(existsSync) ?? psqlProgram();
}
