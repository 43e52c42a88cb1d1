import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, type CallResult, ends, succeeds } from '../agent-node';
import { fault } from '../faults';
import { agent, call, faulty, mainPid, monitor, type ServerCases, type ServerUnderTest } from './stage';

/** Cases in which a restart or a failover would not help, and their opposites. */
export const waits: ServerCases = {
  'a lock degrades the deep monitor without a time limit, and the printed command releases it': locks,
  'a stall degrades the deep monitor until stall_timeout, and the server is then killed': standstill,
  'an error in the shared configuration is reported until it is repaired, and fails no monitor': mistakes,
};

function impatient({ engine }: ServerUnderTest, stall_timeout = '1s') {
  return { database: engine, statement_timeout: '2s', stall_timeout };
}

/** Runs statements in a session that then stays open, as a forgotten client does. */
async function leaveOpen({ node }: AgentNode, server: ServerUnderTest, statements: string): Promise<void> {
  const script = 'sql=$1; shift; { echo "$sql;"; sleep 600; } | "$@"';
  const session = ['sh', '-c', script, 'sh', statements, ...server.client];
  await node.run(['systemd-run', '--collect', '--slice=forgotten.slice', ...session]);
}

/** Leaves a session open for each item of `chain`, and returns what the deep monitor then finds. */
async function monitorBehind(
  agents: AgentNode,
  server: ServerUnderTest,
  chain: readonly string[],
): Promise<CallResult> {
  const { node } = agents;
  for (const [index, statements] of chain.entries()) {
    await leaveOpen(agents, server, statements);
    const count = async () => /^\s*(\d+)$/m.exec(await node.run(server.sql(server.settledSessions)))?.[1];
    await waitUntil(async () => Number(await count()) === index + 1, 120_000, `${statements} holds or waits`);
  }
  let locked!: CallResult;
  const isNamed = async () => {
    locked = await agents.monitor(agent, impatient(server, '120s'), 10);
    return !/db-(waits|busy)/.test(locked.reason ?? '');
  };
  await waitUntil(isNamed, 120_000, 'the monitor has an answer');
  return locked;
}

async function endSessions({ node }: AgentNode, server: ServerUnderTest): Promise<void> {
  await node.run(['systemctl', 'stop', 'forgotten.slice']);
  const areGone = async () => /^\s*0$/m.test(await node.run(server.sql(server.settledSessions)));
  await waitUntil(areGone, 120_000, 'the sessions have ended');
}

async function locks(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  succeeds(t, await call(agents, server, 'start'));
  const pid = await mainPid(agents, server);
  await node.run(server.sql('CREATE TABLE other (a INT PRIMARY KEY); INSERT INTO other VALUES (1)', 'xcatdb'));
  for (const chain of server.lockChains) {
    const locked = await monitorBehind(agents, server, chain);
    const situation = faulty(server, "a forgotten session holds a lock on xCAT's tables");
    fault(t, locked, { ...situation, action: 'monitor 10', code: 190, id: 'db-locked' });
    const [, command = 'false'] = /idle session of \w+ holds a lock; run: (.*)/.exec(locked.reason.slice(0, 128)) ?? [];
    await node.run(['sh', '-c', command]);
    if (chain.length < 3) succeeds(t, await monitor(agents, server, 10), `after ${command}`);
    else t.not((await monitor(agents, server, 10)).reason, locked.reason, 'the head of the chain has been ended');
    await endSessions(agents, server);
  }
  if (server.client[0] === 'mariadb') await uncertainHolder(t, agents, server);
  await node.run(server.sql('DROP TABLE other', 'xcatdb'));
  t.equal(await mainPid(agents, server), pid);
}

/** MariaDB does not say which of two idle sessions has locked a table. */
async function uncertainHolder(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { reason } = await monitorBehind(agents, server, ['SELECT 1', 'LOCK TABLES site WRITE']);
  const [, command = 'false'] = /one of 2 sessions holds a lock; run: (.*)/.exec(reason.slice(0, 128)) ?? [];
  const sessions = await agents.node.run(['sh', '-c', command]);
  t.equal(sessions.match(/\bxcatdb\tSleep\b/g)?.length, 2, `${command} lists both sessions`);
  await endSessions(agents, server);
}

async function standstill(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  succeeds(t, await call(agents, server, 'start'));
  const group = (await node.run(['systemctl', 'show', '--value', '--property=ControlGroup', server.unit])).trim();
  const freeze = (value: string) => node.run(['tee', `/sys/fs/cgroup${group}/cgroup.freeze`], { input: value });
  await freeze('1');
  const paused = await agents.monitor(agent, impatient(server, '1h'), 10);
  const situation = faulty(server, 'the database server gives no answer, for less than stall_timeout');
  fault(t, paused, { ...situation, action: 'monitor 10', code: 190, id: 'db-waits' });
  t.match(paused.reason, /no answer within 2000 ms; no progress for \d+ s; load \d/);
  const hung = faulty(server, 'the database server gives no answer, for longer than stall_timeout');
  const failed = await agents.monitor(agent, impatient(server), 10);
  fault(t, failed, { ...hung, action: 'monitor 10', code: 1, id: 'db-silent' });
  // A graceful stop would take half of this hour.
  const stopped = await agents.call(agent, 'stop', impatient(server), { timeoutMs: 3_600_000 });
  fault(t, stopped, { ...hung, action: 'stop', code: 0 });
  succeeds(t, await call(agents, server, 'start'));
}

async function mistakes(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  /** Appends lines. Returns the place of the last, and the function that removes them. */
  const append = async (file: string, lines: string) => {
    const was = (await agents.has(file)) ? await node.run(['cat', file]) : '';
    const text = `${was.trimEnd()}\n${lines}`;
    await node.run(['tee', file], { input: `${text}\n` });
    return { place: `${file}:${text.split('\n').length}: `, undo: () => node.run(['tee', file], { input: was }) };
  };
  succeeds(t, await call(agents, server, 'start'));
  const situation = faulty(server, 'the configuration of the database server has an error');
  const named = { ...situation, code: 190, id: 'db-config' } as const;
  for (const [index, [file, lines]] of server.mistakes.entries()) {
    const { place, undo } = await append(file, lines);
    const pending = await monitor(agents, server, 10);
    fault(t, pending, { ...named, action: 'monitor 10' });
    t.match(pending.reason, place, lines);
    // The first three are also loaded.
    if (index < 3) {
      await node.exec(['systemctl', 'restart', server.unit]);
      const refused = await call(agents, server, 'start');
      fault(t, refused, { ...named, action: 'start', code: 6 });
      t.match(refused.reason, place);
      const down = await monitor(agents, server);
      fault(t, down, { ...named, action: 'monitor' });
      t.match(down.reason, place);
    }
    await undo();
    if (index >= 3) continue;
    ends(t, await monitor(agents, server), 190, 'db-config', 'repaired, and not yet started');
    succeeds(t, await monitor(agents, server, 10), 'the deep monitor starts it');
  }
  const { undo } = await append(...server.lackOfHost);
  await node.exec(['systemctl', 'restart', server.unit]);
  ends(t, await monitor(agents, server), 1, 'db-down', 'the other host may have what this one lacks');
  await undo();
}
