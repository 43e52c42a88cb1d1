import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, ends, succeeds } from '../agent-node';
import { fault } from '../faults';
import { attach, call, faulty, isGone, mainPid, monitor, type ServerCases, type ServerUnderTest, vip } from './stage';

/** A database server's start and stop, and the faults that end it. */
export const life: ServerCases = {
  'start and stop are idempotent': startAndStop,
  'a killed server fails the monitor and recovers at the next start': killedServer,
  'a dead server neither fails xcat-services nor delays its stop': servicesAbove,
  'a suspended server fails the monitor, and can be restarted and stopped': suspendedServer,
  'after a power cut nothing is active, and the server recovers at the next start': powerCut,
};

async function startAndStop(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  ends(t, await call(agents, server, 'monitor'), 7, undefined, 'probe');
  succeeds(t, await call(agents, server, 'stop'), 'stop with nothing started');
  let pid: string | undefined;
  for (const turn of ['start', 'start again']) {
    succeeds(t, await call(agents, server, 'start'), turn);
    pid ??= await mainPid(agents, server);
    t.equal(await mainPid(agents, server), pid, 'one server all the time');
    succeeds(t, await monitor(agents, server), 'monitor');
    succeeds(t, await monitor(agents, server, 10), 'monitor at depth 10');
    succeeds(t, await call(agents, server, 'monitor'), 'probe');
  }
  for (const turn of ['stop', 'stop again']) {
    succeeds(t, await call(agents, server, 'stop'), turn);
    await isGone(t, agents, server);
  }
}

async function killedServer(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await call(agents, server, 'start'));
  await agents.node.run(['kill', '-9', await mainPid(agents, server)]);
  const seen = async () => (await monitor(agents, server)).code === 1;
  await waitUntil(seen, 120_000, 'a monitor sees it');
  const killed = faulty(server, 'the database server was killed (-9)');
  const down = { ...killed, code: 1, id: 'db-down' } as const;
  fault(t, await monitor(agents, server), { ...down, action: 'monitor' });
  fault(t, await monitor(agents, server, 10), { ...down, action: 'monitor 10' });
  fault(t, await call(agents, server, 'stop'), { ...killed, action: 'stop', code: 0 });
  fault(t, await call(agents, server, 'start'), { ...killed, action: 'start', code: 0 });
  succeeds(t, await monitor(agents, server, 10), 'monitor at depth 10');
}

async function servicesAbove(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const xcatd = { database: server.engine, services: 'xcatd', regenerate: 'never' };
  succeeds(t, await call(agents, server, 'start'));
  succeeds(t, await agents.call('xcat-services', 'start', xcatd, { timeoutMs: 600_000 }));
  await agents.node.run(['kill', '-9', await mainPid(agents, server)]);
  await waitUntil(async () => (await monitor(agents, server)).code === 1, 120_000, 'a monitor sees it');
  const denied = await agents.monitor('xcat-services', xcatd, 10);
  ends(t, denied, 190, 'xcatd-waits');
  t.match(denied.reason, /xcat-db/);
  succeeds(t, await agents.call('xcat-services', 'stop', xcatd, { timeoutMs: 300_000 }));
  const journal = await agents.node.run(['journalctl', '--boot', '--output=cat', '_PID=1', 'UNIT=xcatd.service']);
  t.match(journal, /^Stopp/m);
  t.notMatch(journal, /timed out/, 'xcatd, which waits for its database, was ended without waiting for its timeout');
}

async function suspendedServer(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await call(agents, server, 'start'));
  await agents.node.run(['pkill', '-STOP', '-x', server.program]);
  const suspended = faulty(server, 'the database server hangs (SIGSTOP)');
  const hung = { ...suspended, code: 1, id: 'db-hung' } as const;
  fault(t, await monitor(agents, server), { ...hung, action: 'monitor' });
  fault(t, await monitor(agents, server, 10), { ...hung, action: 'monitor 10' });
  // A start kills the hung server and starts a new one.
  fault(t, await call(agents, server, 'start', 40_000), { ...suspended, action: 'start', code: 0 });
  await agents.node.run(['pkill', '-STOP', '-x', server.program]);
  fault(t, await call(agents, server, 'stop', 30_000), { ...suspended, action: 'stop', code: 0 });
}

async function powerCut(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await call(agents, server, 'start'));
  await agents.losePower();
  ends(t, await call(agents, server, 'monitor'), 7, undefined, 'probe');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  succeeds(t, await agents.call('xcat-vip', 'start', vip(agents)), 'the address is up');
  await attach(t, agents, server);
  succeeds(t, await call(agents, server, 'start'), 'start');
  succeeds(t, await monitor(agents, server, 10), 'monitor at depth 10');
}
