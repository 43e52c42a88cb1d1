import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, succeeds } from '../agent-node';
import { fault } from '../faults';
import { call, faulty, monitor, type ServerCases, type ServerUnderTest, vip } from './stage';

/** Cases in which xCAT cannot log in to the server or reach it. */
export const access: ServerCases = {
  'exhausted connections degrade the deep monitor': noConnections,
  'a wrong password fails start and degrades the deep monitor': wrongPassword,
  'a missing site table fails the deep monitor and start': noTables,
  'start fails without the virtual address': noAddress,
  'start recovers a server that was started before the virtual address': startedBeforeAddress,
};

async function noConnections(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  const restart = async () => {
    if (!server.needsRestart) return;
    succeeds(t, await call(agents, server, 'stop'));
    succeeds(t, await call(agents, server, 'start'));
  };
  succeeds(t, await call(agents, server, 'start'));
  for (const text of server.fewConnections) await node.run(server.sql(text));
  await restart();
  // Connect all clients first: a monitor could briefly take the last connection, and a client would be refused.
  const hold = ['sh', '-c', 'setsid --fork "$@" </dev/null 2>/dev/null | grep -q held', 'sh', ...server.holdConnection];
  for (let held = 0; held < server.connections; held++)
    await waitUntil(async () => (await node.exec(hold)).code === 0, 120_000, 'a client holds a connection');
  const full = faulty(server, 'the database server has reached its connection limit');
  const said = { code: 190, id: 'db-connections' } as const;
  fault(t, await monitor(agents, server, 10), { ...full, ...said, action: 'monitor 10' });
  // Depth 0 does not connect.
  fault(t, await monitor(agents, server), { ...full, action: 'monitor', code: 0 });
  await node.run(['pkill', '-x', server.holdConnection[0] ?? '']);
  const asSuperuser = async () => (await node.exec(server.sql('SELECT 1'))).code === 0;
  await waitUntil(asSuperuser, 120_000, 'the others are gone');
  for (const text of server.manyConnections) await node.run(server.sql(text));
  await restart();
  succeeds(t, await monitor(agents, server, 10), 'a connection is available again');
}

async function wrongPassword(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const cfgloc = await agents.node.readFile('/etc/xcat/cfgloc');
  const secret = 'a:wrong\\"password';
  const wrong = `${cfgloc.split('|').slice(0, 2).join('|')}|${secret}\n`;
  await agents.node.writeFile('/etc/xcat/cfgloc', wrong, 0o600);
  const refused = await call(agents, server, 'start');
  const situation = faulty(server, 'the database server refuses the password in cfgloc');
  fault(t, refused, { ...situation, action: 'start', code: 1, id: 'db-access' });
  t.notMatch(refused.stderr, secret, 'the password is not printed');
  await agents.node.writeFile('/etc/xcat/cfgloc', cfgloc, 0o600);
  succeeds(t, await call(agents, server, 'start'), 'with the right one');
  // The password changes while xcatd runs, so a restarted xcatd could not log in on either node.
  await agents.node.writeFile('/etc/xcat/cfgloc', wrong, 0o600);
  const degraded = await monitor(agents, server, 10);
  fault(t, degraded, { ...situation, action: 'monitor 10', code: 190, id: 'db-access' });
  t.notMatch(degraded.reason, /\/secret\b|connection to server/, 'the reason omits internal details');
  fault(t, await monitor(agents, server), { ...situation, action: 'monitor', code: 0 });
  await agents.node.writeFile('/etc/xcat/cfgloc', cfgloc, 0o600);
  succeeds(t, await monitor(agents, server, 10), 'the right one again');
}

async function noTables(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  succeeds(t, await call(agents, server, 'start'));
  await node.run(server.sql('CREATE TABLE site_rows AS SELECT * FROM site; DELETE FROM site', 'xcatdb'));
  succeeds(t, await monitor(agents, server, 10), 'an empty table is no fault of the server');
  await node.run(server.sql('INSERT INTO site SELECT * FROM site_rows; DROP TABLE site_rows', 'xcatdb'));
  await node.run(server.sql('ALTER TABLE site RENAME TO site_away', 'xcatdb'));
  const empty = { ...faulty(server, "the database lacks xCAT's tables"), code: 1, id: 'db-tables' } as const;
  fault(t, await monitor(agents, server, 10), { ...empty, code: 190, action: 'monitor 10' });
  succeeds(t, await call(agents, server, 'stop'));
  fault(t, await call(agents, server, 'start'), { ...empty, action: 'start' });
  await node.run(server.sql('ALTER TABLE site_away RENAME TO site', 'xcatdb'));
}

async function noAddress(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'stop', vip(agents)), 'the address is stopped');
  const refused = await call(agents, server, 'start', 40_000);
  const situation = faulty(server, 'the virtual address is not on the node');
  fault(t, refused, { ...situation, action: 'start', code: 1, id: 'db-not-on-vip' });
  t.match(refused.reason, agents.lab.vip, 'the reason names the address');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  succeeds(t, await agents.call('xcat-vip', 'start', vip(agents)), 'the address is up');
}

async function startedBeforeAddress(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'stop', vip(agents)), 'the address is stopped');
  await agents.node.run(['systemctl', 'start', server.unit]);
  succeeds(t, await agents.call('xcat-vip', 'start', vip(agents)), 'the address is up');
  succeeds(t, await call(agents, server, 'start'), 'start');
  succeeds(t, await monitor(agents, server, 10), 'it answers there');
}
