import { type Test, test } from 'tap';
import { namesSnapshot, treeSnapshot } from '../cluster/support/snapshots';
import type { FaultAction } from '../faults/table';
import { waitUntil } from '../lab/processes';
import { type AgentName, type AgentNode, agentNode, type CallResult, ends, type Parameters } from './agent-node';
import { fault } from './faults';
import { mounted } from './shareddata/stage';
import { stuckProcesses } from './sickstorage';
import { type Storage, storages } from './storages';

/** The group, in its order. */
const members = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'] as const;
const parameters: Readonly<Record<AgentName, Parameters>> = {
  'xcat-vip': { ip: '10.88.0.100', nic: 'eth0', hostname: 'xcatmn', conflict_check: 'no' },
  'xcat-shareddata': { directory: mounted, owner_timeout: '2s' },
  'xcat-db': {},
  'xcat-services': {},
};

/** Shorter than a monitor waits for the storage, so that its first wait is already too long. */
const impatient = { stall_timeout: '4s' };

const paths = ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'];

const lab = agentNode('storagefaults', { setUp: true });

for (const storage of storages) {
  test(storage.situation, async (t) => {
    const agents = await lab;
    const { node } = agents;
    await agents.install('bun');
    const before = await snapshot(agents);
    await storage.prepare(node);
    await t.test('the fault begins while the group is monitored', (t) => monitored(t, agents, storage));
    await t.test('the group is stopped under the fault', (t) => stopped(t, agents, storage));
    await t.test('each member is started under the fault', (t) => started(t, agents, storage));
    await t.test('stop removes the bind mounts of the failed storage', (t) => bound(t, agents, storage));
    await storage.remove(node);
    t.equal(await snapshot(agents), before, 'the node is as it was');
  });
}

test('a pause of the storage fails no monitor, and a stop waits for its end', async (t) => {
  const agents = await lab;
  const { node } = agents;
  const [storage] = storages;
  await storage.prepare(node);
  for (const agent of members) await succeed(t, agents, agent, 'start');
  await storage.injectFault(node);
  for (const agent of members.slice(1)) ends(t, await act(agents, agent, 'monitor 10'), 190, 'storage-waits', agent);
  const since = `@${Math.floor(Date.now() / 1000)}`;
  const log = () => node.run(['journalctl', '--since', since, '--output=cat']);
  const stop = agents.call('xcat-services', 'stop', {}, { ...limits('stop'), env: { HA_logfacility: 'daemon' } });
  await waitUntil(async () => (await log()).includes('waiting for the storage under'), 120_000, 'the stop waits');
  await recovers(agents, storage);
  t.equal((await stop).code, 0);
  t.notMatch(await log(), /SIGKILL|9\/KILL|was not saved/, 'the stop was graceful');
  for (const agent of [...members].reverse()) await succeed(t, agents, agent, 'stop');
  await storage.remove(node);
});

test('a stop of xcatd on hung storage does not block systemd, and xcatd has the variables of all its files', async (t) => {
  const agents = await lab;
  const { node } = agents;
  const [storage] = storages;
  const dropIns = '/etc/systemd/system/xcatd.service.d';
  await storage.prepare(node);
  for (const agent of members) await succeed(t, agents, agent, 'start');
  await node.writeFile('/etc/xcat/xcatroot.env', 'OF_XCAT=shared\nOF_SITE=replaced\n');
  await node.writeFile('/run/site.env', 'OF_SITE=own');
  await node.run(['mkdir', '-p', dropIns]);
  await node.writeFile(`${dropIns}/10-site.conf`, '[Service]\nEnvironmentFile=/run/site.env\n');
  await node.run(['sh', '-ec', 'systemctl daemon-reload; systemctl restart xcatd']);
  const variables = await node.run([
    'sh',
    '-c',
    'tr "\\0" "\\n" </proc/$(cat /run/xcatd.pid)/environ | grep ^OF_ | sort',
  ]);
  t.equal(variables, 'OF_SITE=own\nOF_XCAT=shared\n');
  await node.run(['sh', '-ec', `rm -r ${dropIns} /run/site.env /etc/xcat/xcatroot.env; systemctl daemon-reload`]);

  await storage.injectFault(node);
  const stop = 'systemctl stop --no-block xcatd; sleep 1; systemctl show --property=ActiveState xcatd';
  const answer = await node.exec(['timeout', '20', 'sh', '-ec', stop]);
  await recovers(agents, storage);
  t.match(answer, { code: 0, stdout: /^ActiveState=(deactivating|inactive)/ }, 'systemd answers during the stop');
  for (const agent of [...members].reverse()) await succeed(t, agents, agent, 'stop');
  await storage.remove(node);
});

test('stop fails while an xcatd process is blocked on hung storage', async (t) => {
  const agents = await lab;
  const { node } = agents;
  const [storage] = storages;
  if (!storage) throw new Error('there is no storage');
  await storage.prepare(node);
  for (const agent of members) await succeed(t, agents, agent, 'start');
  // The client's certificates are outside the shared storage, or the client itself would block on them.
  const home = '/run/client';
  await node.run(['mkdir', '-p', home]);
  await node.run(['cp', '-rL', '/root/.xcat', home]);
  await storage.injectFault(node);
  await node.run(['sh', '-c', `HOME=${home} setsid /opt/xcat/sbin/tabdump site </dev/null >/dev/null 2>&1 &`]);
  await waitUntil(() => isXcatdBlocked(agents), 120_000, 'xcatd waits for its tables');
  // That process cannot be killed, so its writes may reach the storage after another node has taken over.
  const outcome = await act(agents, 'xcat-services', 'stop');
  const situation = 'a process of xcatd waits for a shared directory that does not answer';
  fault(t, outcome, { agent: 'xcat-services', situation, action: 'stop', code: 1, id: 'services-stay' });
  await recovers(agents, storage);
  for (const agent of [...members].reverse()) await succeed(t, agents, agent, 'stop');
  await storage.remove(node);
});

test('monitor and stop work when /run is full', async (t) => {
  const agents = await lab;
  const { node } = agents;
  const storage = storages.at(-1);
  if (!storage) throw new Error('there is no storage');
  await storage.prepare(node);
  for (const agent of members) await succeed(t, agents, agent, 'start');
  await node.run(['mount', '-o', 'remount,size=64m', '/run']);
  t.not((await node.exec(['dd', 'if=/dev/zero', 'of=/run/filler', 'bs=4k'])).code, 0, 'it is full');
  // The storage is healthy, so all actions must have their normal results.
  const full = { ...storage, situation: 'the file system of /run is full', answers: {} };
  for (const agent of members)
    for (const action of ['monitor', 'monitor 10'] as const) await meets(t, agents, full, agent, action);
  const refused = await node.exec(['xcatha-setup', 'rollback', '--yes']);
  t.match(refused, {
    code: 2,
    stderr: /^xcatha-setup: cannot write \/run\/xcatha-setup\.lock: ENOSPC.*; free some space there/,
  });
  t.equal(
    await node.run(['find', '/run', '-maxdepth', '1', '-name', 'xcatha-setup.lock*']),
    '',
    'no lock file is left',
  );
  for (const agent of [...members].reverse()) await meets(t, agents, full, agent, 'stop');
  for (const agent of members) await meets(t, agents, full, agent, 'probe');
  await node.run(['rm', '/run/filler']);
  await storage.remove(node);
});

async function snapshot({ node }: AgentNode): Promise<string> {
  return [await namesSnapshot(node), await treeSnapshot(node, paths)].join('\n');
}

/** With all members started, each monitor in turn is the first to meet the fault. */
async function monitored(t: Test, agents: AgentNode, storage: Storage): Promise<void> {
  for (const agent of members) await succeed(t, agents, agent, 'start');
  for (const agent of members) {
    await storage.injectFault(agents.node);
    await meets(t, agents, storage, agent, 'monitor');
    await meets(t, agents, storage, agent, 'monitor 10');
    await meets(t, agents, storage, agent, 'monitor 10');
    await atMostOneStuck(t, agents, agent);
    await recovers(agents, storage);
    for (const action of ['monitor', 'monitor 10'] as const) await succeed(t, agents, agent, action);
  }
}

/** Such a process shows as in interruptible sleep until it is sent a fatal signal. */
async function isXcatdBlocked({ node }: AgentNode): Promise<boolean> {
  return /^request_wait_answer +xcatd\b/m.test(await node.run(['ps', '-eo', 'wchan:24=,args=']));
}

/**
 * Begins the fault, and runs all monitors. xcatha-clients reads xCAT's tables after a start, and a request that the fault catches blocks
 * xcatd. That has its own test, so the fault then begins anew.
 */
async function monitorUnderFault(agents: AgentNode, storage: Storage, attempts = 10): Promise<void> {
  await storage.injectFault(agents.node);
  for (const agent of members)
    for (const action of ['monitor', 'monitor 10'] as const) await act(agents, agent, action, storage);
  if (attempts === 1 || !(await isXcatdBlocked(agents))) return;
  await recovers(agents, storage);
  await monitorUnderFault(agents, storage, attempts - 1);
}

/** All monitors run under the fault, and then the group is stopped. */
async function stopped(t: Test, agents: AgentNode, storage: Storage): Promise<void> {
  await monitorUnderFault(agents, storage);
  await atMostOneStuck(t, agents, 'all together');
  for (const agent of [...members].reverse()) {
    await meets(t, agents, storage, agent, 'stop');
    await atMostOneStuck(t, agents, agent);
  }
  for (const agent of members) await meets(t, agents, storage, agent, 'probe');
  await recovers(agents, storage);
}

/** Each member is started under the fault, with its dependencies running. */
async function started(t: Test, agents: AgentNode, storage: Storage): Promise<void> {
  await succeed(t, agents, 'xcat-vip', 'start');
  for (const agent of ['xcat-shareddata', 'xcat-db', 'xcat-services'] as const) {
    await storage.injectFault(agents.node);
    await meets(t, agents, storage, agent, 'start');
    await succeed(t, agents, agent, 'stop');
    await atMostOneStuck(t, agents, agent);
    await recovers(agents, storage);
    await succeed(t, agents, agent === 'xcat-services' ? 'xcat-db' : agent, 'start');
  }
  for (const agent of [...members].reverse()) await succeed(t, agents, agent, 'stop');
  await storage.injectFault(agents.node);
  await meets(t, agents, storage, 'xcat-vip', 'start');
  await succeed(t, agents, 'xcat-vip', 'stop');
  await recovers(agents, storage);
}

/** Stop must also remove bind mounts of failed storage. */
async function bound(t: Test, agents: AgentNode, storage: Storage): Promise<void> {
  const call = (action: 'start' | 'stop') =>
    agents.call(
      'xcat-shareddata',
      action,
      { ...parameters['xcat-shareddata'], ...impatient, attach: 'bind' },
      limits(action),
    );
  t.equal((await call('start')).code, 0, 'start');
  await storage.injectFault(agents.node);
  const outcome = await call('stop');
  fault(t, outcome, { ...row(storage, 'xcat-shareddata', 'stop'), agent: 'xcat-shareddata (bind)' });
  await atMostOneStuck(t, agents, 'bind');
  const mounts = await agents.node.readFile('/proc/self/mountinfo');
  t.notMatch(mounts, / \/etc\/xcat /, 'nothing is mounted any more');
  await recovers(agents, storage);
}

/** Asserts an action's expected result, and records it for test/faults/faults.md. */
async function meets(
  t: Test,
  agents: AgentNode,
  storage: Storage,
  agent: AgentName,
  action: FaultAction,
): Promise<void> {
  fault(t, await act(agents, agent, action, storage), row(storage, agent, action));
}

function row({ situation, answers }: Storage, agent: AgentName, action: FaultAction) {
  const [code, id] = answers[agent]?.[action] ?? [action === 'probe' ? 7 : 0, undefined];
  // The engines behave differently under these faults, so the record names the one tested.
  const name = agent === 'xcat-db' ? 'xcat-db on SQLite' : agent;
  return { agent: name, situation, action, code, ...(id === undefined ? {} : { id }) };
}

async function succeed(t: Test, agents: AgentNode, agent: AgentName, action: FaultAction): Promise<void> {
  const { code, reason } = await act(agents, agent, action);
  t.equal(code, 0, `${agent} ${action}${reason === undefined ? '' : `: ${reason}`}`);
}

/** Under hung storage, and in every stop, the standstill may only be short. */
function act(agents: AgentNode, agent: AgentName, action: FaultAction, storage?: Storage): Promise<CallResult> {
  const given = { ...parameters[agent], ...((storage === storages[0] || action === 'stop') && impatient) };
  if (action === 'monitor' || action === 'monitor 10')
    return agents.monitor(agent, given, action === 'monitor' ? 0 : 10);
  return agents.call(agent, action === 'probe' ? 'monitor' : action, given, limits(action));
}

function limits(action: FaultAction): { timeoutMs: number } {
  return { timeoutMs: action === 'start' || action === 'stop' ? 300_000 : 20_000 };
}

/** Counts only the agents' children, since the daemons block on the storage too. */
async function atMostOneStuck(t: Test, { node }: AgentNode, what: string): Promise<void> {
  const stuck = (await stuckProcesses(node)).filter((line) => !/[ [](xcatd|dhcpd|named|xcatha-clients)/.test(line));
  t.ok(stuck.length <= 1, `${what}: at most one child waits for the storage: ${stuck.join('; ')}`);
}

async function recovers({ node }: AgentNode, storage: Storage): Promise<void> {
  await storage.recover(node);
  await waitUntil(async () => (await stuckProcesses(node)).length === 0, 120_000, 'nobody waits for the storage');
}
