import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { readLocalFile } from '../../../lib/host/files/local-file';
import { postgresql } from '../../../lib/resources/database/postgresql/server';
import { Observer, ServerProcess, withSessions, withText } from './observer';
import type { Recording, Subject } from './recording';

const connection = { host: '127.0.0.1', port: 5432, database: 'xcatdb', user: 'xcatadm', password: 'secret' };
const asPostgres = ['setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups'];
const superuserRule = 'local all postgres peer\n';
const maxConnections = 5;

/** Puts PostgreSQL into each situation. */
export async function recordPostgresql(subject: Subject): Promise<Recording> {
  const stage = await prepare(subject);
  await stage.observer.observe('healthy');
  await refuseAccess(stage);
  await useOtherRules(stage);
  await holdSessions(stage);
  await mistype(stage);
  await interruptService(stage);
  return stage.observer.recording;
}

async function prepare({ version, locale }: Subject) {
  const programs = `/usr/lib/postgresql/${version}/bin`;
  const data = `/var/lib/postgresql/${version}/main`;
  const configuration = `/etc/postgresql/${version}/main`;
  const [siteFile, hbaFile] = [`${configuration}/conf.d/site.conf`, `${configuration}/pg_hba.conf`];
  const settings = [
    `port = ${connection.port}`,
    `max_connections = ${maxConnections}`,
    'superuser_reserved_connections = 2',
    'max_wal_senders = 0',
    'fsync = off',
    `lc_messages = '${locale ?? 'C'}.UTF-8'`,
  ];
  appendFileSync(`${configuration}/postgresql.conf`, `${settings.join('\n')}\n`);
  writeFileSync(siteFile, '');
  writeFileSync(hbaFile, `${superuserRule}host all all 127.0.0.1/32 md5\n`);
  execFileSync('install', ['-d', '-o', 'postgres', '/run/postgresql', `/run/postgresql/${version}-main.pg_stat_tmp`]);

  const isReady = () => /^ready/m.test(readLocalFile(`${data}/postmaster.pid`) ?? '');
  // As under pg_ctlcluster, the environment has a locale, without which the log would be ASCII.
  const command = [...asPostgres, 'env', 'LANG=C.UTF-8', `${programs}/postgres`, '-D', configuration];
  const server = new ServerProcess(command, 'SIGINT', isReady);
  const client = [...asPostgres, `${programs}/psql`, '-XqAt', '-v', 'ON_ERROR_STOP=1'];
  const sql = (input: string, database = 'xcatdb') =>
    execFileSync(client[0], [...client.slice(1), database], { input, encoding: 'utf8' }).trim();
  await server.restart();
  sql("CREATE ROLE xcatadm LOGIN PASSWORD 'secret'; CREATE DATABASE xcatdb", 'postgres');
  sql("CREATE TABLE site (key text); INSERT INTO site VALUES ('xcatdport'); GRANT SELECT ON site TO xcatadm");
  const unit = `postgresql@${version}-main`;
  const observer = new Observer(postgresql, { unit, data }, connection, sql('SHOW server_version'));
  return { version, data, siteFile, hbaFile, server, session: [...client, 'xcatdb'], sql, observer };
}

async function refuseAccess({ observer, sql }): Promise<void> {
  await observer.observe('wrong password', { password: 'wrong' });
  await observer.observe('unknown database', { database: 'other' });
  for (const [name, change, undo] of [
    ['locked account', 'ALTER ROLE xcatadm NOLOGIN', 'ALTER ROLE xcatadm LOGIN'],
    ['limit of the account', 'ALTER ROLE xcatadm CONNECTION LIMIT 0', 'ALTER ROLE xcatadm CONNECTION LIMIT -1'],
    ['no privilege', 'REVOKE SELECT ON site FROM xcatadm', 'GRANT SELECT ON site TO xcatadm'],
    ['no table', 'ALTER TABLE site RENAME TO other', 'ALTER TABLE other RENAME TO site'],
  ]) {
    sql(change);
    await observer.observe(name);
    sql(undo);
  }
}

async function useOtherRules({ observer, server, hbaFile }): Promise<void> {
  for (const [name, rule] of [
    ['refused host', ''],
    ['rejecting rule', 'host all all all reject'],
    ['without TLS', 'hostnossl all all all password'],
  ]) {
    await withText(hbaFile, `${superuserRule}${rule}\n`, async () => {
      await server.restart();
      await observer.observe(name);
    });
  }
}

async function holdSessions({ observer, server, session }): Promise<void> {
  for (const [name, count, statements] of [
    ['lock', 1, 'BEGIN; LOCK TABLE site;'],
    ['only reserved connections', maxConnections - 2, ''],
    ['no free connection', maxConnections, ''],
  ] as const) {
    await server.restart();
    await withSessions(Array(count).fill(session), statements, () => observer.observe(name));
  }
}

async function mistype({ observer, server, siteFile, hbaFile }): Promise<void> {
  for (const [name, file, text] of [
    ['mistyped name', siteFile, '\nmax_conections = 5\n'],
    ['mistyped value', siteFile, "\nwork_mem = '4 XB'\n"],
    ['mistyped syntax', siteFile, '\nwork_mem = = 4\n'],
    ['mistyped rule', hbaFile, `${superuserRule}host all all all md6\n`],
    ['file missing on this host', hbaFile, `${superuserRule}host all @/srv/users all md5\n`],
  ]) {
    await server.restart();
    await withText(file, text, async () => {
      if (name.startsWith('mistyped')) await observer.observe(name);
      await server.restart();
      await observer.observeFailedStart(`${name}, at a start`, server.log);
    });
  }
}

/** Leaves the data unusable. */
async function interruptService({ observer, server, session, sql, data, siteFile, version }): Promise<void> {
  await server.restart();
  const directory = `${data}/base/${sql("SELECT oid FROM pg_database WHERE datname = 'xcatdb'")}`;
  await withText(`${directory}/pg_filenode.map`, 'x'.repeat(1024), () => observer.observe('damaged data'));

  await withSessions([session], '', () => {
    server.signal('SIGTERM');
    return observer.observe('shutdown');
  });
  await server.stop();
  await observer.observe('closed port');

  // A recovery that waits for its archive lasts long enough to be observed.
  const setting = "restore_command = 'touch /tmp/recovering; sleep 600'\n";
  writeFileSync(Number(version) < 12 ? `${data}/recovery.conf` : siteFile, setting);
  writeFileSync(`${data}/recovery.signal`, '');
  await server.restart(() => existsSync('/tmp/recovering'));
  await observer.observe('recovery');
  await server.stop();
}
