import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, succeeds } from '../agent-node';
import type { ServerUnderTest } from './stage';

const parameters = { database: 'postgresql' };

/** Describes Debian's main cluster of a major version. */
export function postgresql(version: string): ServerUnderTest {
  const data = `/var/lib/postgresql/${version}/main`;
  const configuration = `/etc/postgresql/${version}/main`;
  const syncMethod = Number(version) >= 14 ? 'recovery_init_sync_method = syncfs\n' : '';
  return {
    engine: 'postgresql',
    name: 'PostgreSQL',
    unit: `postgresql@${version}-main`,
    program: 'postgres',
    data,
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
      file: `${configuration}/conf.d/idle.conf`,
      text: `autovacuum = off\nwal_level = minimal\nmax_wal_senders = 0\n${syncMethod}`,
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
      [`${configuration}/postgresql.conf`, 'max_connections = 1,000'],
      [`${configuration}/pg_hba.conf`, 'host all all 10.0.0.1/32 md6'],
      [`${configuration}/conf.d/site.conf`, '# shared_buffers\nshared_buffers = 1G'],
      [`${configuration}/postgresql.conf`, "include 'missing.conf'"],
    ],
    lackOfHost: [`${configuration}/conf.d/site.conf`, "lc_time = 'xx_YY.UTF-8'"],
    cases: {
      'start succeeds if a stale pid file names another process of the same user': (t, agents) =>
        recycledPid(t, agents, data),
    },
  };
}

async function recycledPid(t: Test, agents: AgentNode, data: string): Promise<void> {
  const { node } = agents;
  await node.run(['sh', '-c', 'setsid runuser -u postgres -- sleep 612 </dev/null >/dev/null 2>&1 &']);
  let stranger = '';
  const isThere = async () => {
    stranger = (await node.exec(['pgrep', '-u', 'postgres', '-x', 'sleep'])).stdout.trim();
    return stranger !== '';
  };
  await waitUntil(isThere, 120_000, 'another process of the user runs');
  const file = `${data}/postmaster.pid`;
  const lines = [stranger, data, '1700000000', '5432', '/var/run/postgresql', 'localhost', '  1 2', 'ready'];
  await node.run(['sh', '-c', 'cat >"$1"; chown postgres: "$1"', 'sh', file], { input: `${lines.join('\n')}\n` });
  succeeds(t, await agents.call('xcat-db', 'start', parameters, { timeoutMs: 60_000 }), 'start');
  succeeds(t, await agents.monitor('xcat-db', parameters, 10), 'monitor at depth 10');
  t.equal((await node.exec(['kill', '-0', stranger])).code, 0, 'the other process lives on');
  await node.run(['kill', stranger]);
}
