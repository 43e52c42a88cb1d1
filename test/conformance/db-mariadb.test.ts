import { testServer } from './server-life';

testServer(
  {
    engine: 'mariadb',
    name: 'MariaDB',
    unit: 'mariadb',
    program: 'mariadbd',
    data: '/var/lib/mysql',
    versionFile: 'mysql_upgrade_info',
    otherVersion: '99.1.2-MariaDB',
    vital: { file: 'ibdata1', words: /ERROR\] InnoDB: .*ibdata1/ },
    sql: (text, database = 'mysql') => ['mariadb', '-u', 'root', database, '-e', text],
    fewConnections: ['SET GLOBAL max_connections = 10'],
    manyConnections: ['SET GLOBAL max_connections = 151'],
    needsRestart: false,
    holdConnection: ['mariadb', '-u', 'root', '--unbuffered', '-Ne', "SELECT 'held'; SELECT SLEEP(61)"],
    connections: 10,
    cases: {},
  },
  'node',
);
