import type { Test } from 'tap';
import { type AgentNode, succeeds } from '../agent-node';
import { call, type ServerUnderTest } from './stage';

/** Describes Debian's server of a series. */
export function mariadb(series: string): ServerUnderTest {
  return {
    engine: 'mariadb',
    name: 'MariaDB',
    unit: 'mariadb',
    program: 'mariadbd',
    data: '/var/lib/mysql',
    versionFile: Number.parseInt(series, 10) >= 11 ? 'mariadb_upgrade_info' : 'mysql_upgrade_info',
    otherVersion: '99.1.2-MariaDB',
    vital: { file: 'ibdata1', words: /ERROR\] InnoDB: .*(ibdata1|Corrupted page)/ },
    sql: (text, database = 'mysql') => ['mariadb', '-u', 'root', database, '-e', text],
    fewConnections: ['SET GLOBAL max_connections = 10'],
    manyConnections: ['SET GLOBAL max_connections = 151'],
    needsRestart: false,
    holdConnection: ['mariadb', '-u', 'root', '--unbuffered', '-Ne', "SELECT 'held'; SELECT SLEEP(61)"],
    connections: 10,
    client: ['mariadb', 'xcatdb'],
    lockChains: [
      ['LOCK TABLES site WRITE'],
      ['BEGIN; SELECT COUNT(*) FROM site', "ALTER TABLE site COMMENT ''"],
      [
        'BEGIN; UPDATE other SET a = 2',
        'BEGIN; SELECT COUNT(*) FROM site; UPDATE other SET a = 3',
        "ALTER TABLE site COMMENT ''",
      ],
    ],
    settledSessions: `SELECT COUNT(*) FROM information_schema.processlist WHERE db = 'xcatdb' AND user = 'root' AND time_ms > 200`,
    mistakes: [
      ['/etc/mysql/mariadb.conf.d/60-site.cnf', '[mysqld]\nmax_conections = 5'],
      ['/etc/mysql/mariadb.conf.d/60-site.cnf', '[mysqld]\nlog_error\nmax_conections = 5'],
      ['/etc/mysql/mariadb.conf.d/60-site.cnf', '[mysqld]\ninnodb_buffer_pool_size = 1Q'],
      ['/etc/mysql/conf.d/site.cnf', '[mysqld]\nmax-connections = 1,000'],
    ],
    lackOfHost: ['/etc/mysql/conf.d/site.cnf', '[mysqld]\nplugin_load_add = absent\nabsent = force'],
    cases: { 'start removes a blank or discarded tc.log, and no other': staleCoordinatorLog },
  };
}

/** Version 11.8 refuses to start with any of these files. Versions 10.5 and 10.11 ignore them. */
async function staleCoordinatorLog(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  const file = `${server.data}/tc.log`;
  const asServer = ['runuser', '-u', 'mysql', '--'];
  await node.run([...asServer, 'truncate', '--size=24K', file]);
  succeeds(t, await call(agents, server, 'start'), 'start');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  t.notOk(await agents.has(file), 'the blank file is gone');

  await node.run([...asServer, 'truncate', '--size=24K', file]);
  await node.run(['dd', `of=${file}`, 'conv=notrunc'], { input: 'A\x23\x05\x74\x02' });
  succeeds(t, await call(agents, server, 'start'), 'start after an interrupted shutdown');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  t.notOk(await agents.has(file), 'the discarded file is gone');

  await node.run([...asServer, 'truncate', '--size=24K', file]);
  await node.run(['dd', `of=${file}`, 'seek=1', 'conv=notrunc'], { input: 'a transaction' });
  await call(agents, server, 'start');
  t.match(await node.readFile(file), 'a transaction', 'a damaged file with contents stays');
  await node.run(['rm', file]);
}
