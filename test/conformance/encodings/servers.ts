import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { readLocalFile } from '../../../lib/host/files/local-file';
import { ServerProcess } from '../../versions/answers/observer';

/** How a site has set up its database server. */
export type Installation = MariadbInstallation | PostgresqlInstallation;

interface MariadbInstallation {
  readonly engine: 'mariadb';
  /** An option file that exists before the server is initialised. */
  readonly options: string;
  /** For a data directory that is there already, from an older version: whether mariadb-upgrade is run. */
  readonly olderData?: 'upgraded' | 'as it is';
}

interface PostgresqlInstallation {
  readonly engine: 'postgresql';
  readonly initdb: readonly string[];
}

/** Initialises the server of a throwaway root, and starts it. */
export function startServer(installation: Installation): Promise<ServerProcess> {
  return installation.engine === 'mariadb' ? startMariadb(installation) : startPostgresql(installation);
}

function command(program: string, ...args: string[]): void {
  execFileSync(program, args, { stdio: 'pipe' });
}

async function startMariadb({ options, olderData }: MariadbInstallation): Promise<ServerProcess> {
  const small = '[mysqld]\nskip-name-resolve\ninnodb_log_file_size=8M\n';
  writeFileSync('/etc/mysql/mariadb.conf.d/99-site.cnf', `${small}${options}\n`);
  command('install', '-d', '-o', 'mysql', '/run/mysqld');
  if (!olderData) {
    rmSync('/var/lib/mysql', { recursive: true });
    command('mariadb-install-db', '--user=mysql', '--datadir=/var/lib/mysql', '--skip-test-db');
  }
  const server = new ServerProcess(['mariadbd', '--user=mysql'], 'SIGTERM', () =>
    /socket: '.*port: /i.test(server.log),
  );
  await server.restart();
  if (olderData === 'upgraded') command('mariadb-upgrade');
  return server;
}

async function startPostgresql({ initdb }: PostgresqlInstallation): Promise<ServerProcess> {
  const [version] = readdirSync('/etc/postgresql');
  const [data, configuration] = [`/var/lib/postgresql/${version}/main`, `/etc/postgresql/${version}/main`];
  for (const directory of [data, configuration]) rmSync(directory, { recursive: true });
  mkdirSync('/run/postgresql', { recursive: true });
  command('chown', 'postgres', '/run/postgresql');
  command('pg_createcluster', '--port=5432', version, 'main', '--', '--no-sync', ...initdb);
  const asPostgres = ['setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups'];
  const program = [`/usr/lib/postgresql/${version}/bin/postgres`, '-D', configuration, '-F'];
  const isReady = () => /^ready/m.test(readLocalFile(`${data}/postmaster.pid`) ?? '');
  const server = new ServerProcess([...asPostgres, ...program], 'SIGINT', isReady);
  await server.restart();
  return server;
}
