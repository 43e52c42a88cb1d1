import type { Test } from 'tap';
import { waitUntil } from '../lab/processes';
import { type AgentNode, succeeds } from './agent-node';
import { testServer } from './server-life';
import type { ServerUnderTest } from './servers/stage';

const parameters = { database: 'postgresql' };

const postgresql: ServerUnderTest = {
  engine: 'postgresql',
  name: 'PostgreSQL',
  unit: 'postgresql@15-main',
  program: 'postgres',
  data: '/var/lib/postgresql/15/main',
  versionFile: 'PG_VERSION',
  otherVersion: '14',
  vital: { file: 'global/pg_control', words: /: (FATAL|PANIC): / },
  sql: (text, database = 'postgres') => ['runuser', '-u', 'postgres', '--', 'psql', '-q', '-d', database, '-c', text],
  // Three of these connections are reserved for superusers.
  fewConnections: ['ALTER SYSTEM SET max_connections = 5', 'ALTER SYSTEM SET max_wal_senders = 0'],
  manyConnections: ['ALTER SYSTEM RESET ALL'],
  needsRestart: true,
  // By default it writes a WAL record 15 s after its start, and visits a database for autovacuum every 20 s.
  idleSettings: {
    file: '/etc/postgresql/15/main/conf.d/idle.conf',
    text: 'autovacuum = off\nwal_level = minimal\nmax_wal_senders = 0\nrecovery_init_sync_method = syncfs\n',
  },
  holdConnection: ['psql', '-d', 'xcatdb', '-Atc', "SELECT 'held'", '-c', 'SELECT pg_sleep(61)'],
  connections: 2,
  client: ['runuser', '-u', 'postgres', '--', 'psql', '-d', 'xcatdb'],
  lockChains: [
    ['BEGIN; SELECT COUNT(*) FROM site', 'VACUUM FULL site'],
    ['BEGIN; UPDATE other SET a = 2', 'BEGIN; SELECT COUNT(*) FROM site; UPDATE other SET a = 3', 'VACUUM FULL site'],
    // This also blocks every login to the database.
    ['BEGIN; LOCK pg_class'],
  ],
  settledSessions: `SELECT COUNT(*) FROM pg_stat_activity WHERE datname = 'xcatdb' AND usename = 'postgres' AND backend_type = 'client backend'
    AND (wait_event_type = 'Lock' OR state = 'idle in transaction' AND query !~ '^BEGIN')`,
  mistakes: [
    ['/etc/postgresql/15/main/postgresql.conf', 'max_connections = 1,000'],
    ['/etc/postgresql/15/main/pg_hba.conf', 'host all all 10.0.0.1/32 md6'],
    ['/etc/postgresql/15/main/conf.d/site.conf', '# shared_buffers\nshared_buffers = 1G'],
    ['/etc/postgresql/15/main/postgresql.conf', "include 'missing.conf'"],
  ],
  lackOfHost: ['/etc/postgresql/15/main/conf.d/site.conf', "lc_time = 'xx_YY.UTF-8'"],
  cases: {
    'start succeeds if a stale pid file names another process of the same user': recycledPid,
  },
};

testServer(postgresql, 'bun');

async function recycledPid(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await node.run(['sh', '-c', 'setsid runuser -u postgres -- sleep 612 </dev/null >/dev/null 2>&1 &']);
  let stranger = '';
  const isThere = async () => {
    stranger = (await node.exec(['pgrep', '-u', 'postgres', '-x', 'sleep'])).stdout.trim();
    return stranger !== '';
  };
  await waitUntil(isThere, 120_000, 'another process of the user runs');
  const file = `${postgresql.data}/postmaster.pid`;
  const lines = [stranger, postgresql.data, '1700000000', '5432', '/var/run/postgresql', 'localhost', '  1 2', 'ready'];
  await node.run(['sh', '-c', 'cat >"$1"; chown postgres: "$1"', 'sh', file], { input: `${lines.join('\n')}\n` });
  succeeds(t, await agents.call('xcat-db', 'start', parameters, { timeoutMs: 60_000 }), 'start');
  succeeds(t, await agents.monitor('xcat-db', parameters, 10), 'monitor at depth 10');
  t.equal((await node.exec(['kill', '-0', stranger])).code, 0, 'the other process lives on');
  await node.run(['kill', stranger]);
}
