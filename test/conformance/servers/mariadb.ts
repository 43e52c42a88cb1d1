import type { ServerUnderTest } from './stage';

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
    vital: { file: 'ibdata1', words: /ERROR\] InnoDB: .*ibdata1/ },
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
    cases: {},
  };
}
