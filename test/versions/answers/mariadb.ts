import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { mariadb } from '../../../lib/resources/database/mariadb/server';
import { Observer, ServerProcess, withSessions, withText } from './observer';
import type { Recording, Subject } from './recording';

const connection = { host: '127.0.0.1', port: 3306, database: 'xcatdb', user: 'xcatadmin', password: 'secret' };
const account = "xcatadmin@'127.0.0.1'";
const data = '/var/lib/mysql';
const siteFile = '/etc/mysql/mariadb.conf.d/99-site.cnf';
const session = ['mariadb', '--unbuffered', 'xcatdb'];
/** The lowest that the server accepts. It admits one more session of root. */
const maxConnections = 10;

const server = new ServerProcess(['mariadbd', '--user=mysql'], 'SIGTERM', () => /socket: '.*port: /i.test(server.log));

/** Puts MariaDB into each situation. It does not listen during a recovery, so that is a closed port. */
export async function recordMariadb(subject: Subject): Promise<Recording> {
  const observer = await prepare(subject);
  await observer.observe('healthy');
  await refuseAccess(observer);
  await holdSessions(observer);
  await mistype(observer);
  await observer.observe('closed port');
  await withText(siteFile, '[mysqld]\nskip-ssl\n', async () => {
    await server.restart();
    await observer.observe('without TLS');
  });
  await server.restart();
  await withText(`${data}/xcatdb/site.frm`, 'x'.repeat(1024), () => observer.observe('damaged data'));
  await server.stop();
  return observer.recording;
}

function sql(input: string): string {
  return execFileSync('mariadb', ['--skip-column-names'], { input, encoding: 'utf8' }).trim();
}

async function prepare({ locale = 'en_US' }: Subject): Promise<Observer> {
  const settings = ['[mysqld]', 'skip-name-resolve', `max_connections=${maxConnections}`, `lc_messages=${locale}`];
  writeFileSync('/etc/mysql/mariadb.conf.d/90-recorder.cnf', `${settings.join('\n')}\n`);
  writeFileSync(siteFile, '');
  execFileSync('install', ['-d', '-o', 'mysql', '/run/mysqld']);
  await server.restart();
  sql(`CREATE DATABASE xcatdb; CREATE TABLE xcatdb.site (\`key\` text); INSERT INTO xcatdb.site VALUES ('xcatdport');
    GRANT ALL ON xcatdb.* TO ${account} IDENTIFIED BY 'secret'`);
  return new Observer(mariadb, { unit: 'mariadb', data }, connection, sql('SELECT VERSION()'));
}

async function refuseAccess(observer: Observer): Promise<void> {
  await observer.observe('wrong password', { password: 'wrong' });
  await observer.observe('unknown database', { database: 'other' });
  const alter = `ALTER USER ${account}`;
  for (const [name, change, undo] of [
    ['refused host', `RENAME USER ${account} TO other@localhost`, `RENAME USER other@localhost TO ${account}`],
    ['locked account', `${alter} ACCOUNT LOCK`, `${alter} ACCOUNT UNLOCK`],
    ['expired password', `${alter} PASSWORD EXPIRE`, `${alter} IDENTIFIED BY 'secret'`],
    ['limit of the account', `${alter} WITH MAX_USER_CONNECTIONS -1`, `${alter} WITH MAX_USER_CONNECTIONS 0`],
    ['no privilege', `REVOKE SELECT ON xcatdb.* FROM ${account}`, `GRANT SELECT ON xcatdb.* TO ${account}`],
    ['no table', 'RENAME TABLE xcatdb.site TO xcatdb.other', 'RENAME TABLE xcatdb.other TO xcatdb.site'],
  ]) {
    sql(change);
    await observer.observe(name);
    sql(undo);
  }
}

async function holdSessions(observer: Observer): Promise<void> {
  for (const [name, count, statements] of [
    ['lock', 1, 'LOCK TABLES site WRITE;'],
    ['only reserved connections', maxConnections, ''],
    ['no free connection', maxConnections + 1, ''],
  ] as const) {
    await withSessions(Array(count).fill(session), statements, () => observer.observe(name));
  }
}

/** Leaves the server down. */
async function mistype(observer: Observer): Promise<void> {
  for (const [name, file, line] of [
    ['mistyped name', siteFile, 'max_conections=5'],
    ['mistyped value', siteFile, 'max_allowed_packet=4XB'],
    // In an included file, the server would pass over it.
    ['mistyped syntax', '/etc/mysql/mariadb.cnf', '[mysqld'],
  ]) {
    await server.restart();
    await withText(file, `[mysqld]\n${line}\n`, async () => {
      await observer.observe(name);
      await server.restart();
      await observer.observeFailedStart(`${name}, at a start`, server.log);
    });
  }
}
