import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, ends, succeeds } from '../agent-node';
import { fault } from '../faults';
import { act, agent, below, type Cases, monitorUntil, never, running, startBelow, units } from './stage';

/** Lifecycle cases that apply to all services. */
export const life: Cases = {
  'start and stop are idempotent': startAndStop,
  'the monitor detects a stopped or killed service': losses,
  'systemd restarts a killed network service or console server, and no other': restartedBySystemd,
  'the deep monitor detects a web server that does not serve /install': webServer,
  'DNS and DHCP servers that do not answer degrade the resource, and fail it after stall_timeout': silentServers,
  'the parameter services selects what is started': chosenServices,
  'stop ends suspended and stray xcatd processes': stopsStrayProcesses,
  'stop also ends a service that xCAT restarts meanwhile': startedMeanwhile,
  'after a power cut nothing is active, and nothing has started at boot': powerCut,
  'start fails if the shared data is not attached': ownData,
};

/** named runs on, so its housekeeping must not pass for progress. */
async function silentServers(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start'));
  const freezer = '/sys/fs/cgroup/system.slice/isc-dhcp-server.service/cgroup.freeze';
  const freeze = (state: number) => node.run(['sh', '-c', `echo ${state} >${freezer}`]);
  const ask = (stall_timeout: string, timeoutMs: number) =>
    agents.call(agent, 'monitor', { stall_timeout }, { interval: 60_000, depth: 10, timeoutMs });
  await node.run(['nft', 'add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }']);
  await node.run(['nft', 'add rule inet deaf in ip daddr 10.88.0.100 udp dport 53 drop']);
  await freeze(1);
  const [early, late] = [await ask('120s', 8000), await ask('10s', 120_000)];
  await freeze(0);
  await node.run(['nft', 'delete table inet deaf']);
  t.match(early, { code: 190, reason: /named has not answered .*dhcpd has not answered/ });
  t.match(late, { code: 1, reason: /named hangs: no answer and no progress .*dhcpd hangs/ });
  succeeds(t, await agents.monitor(agent, {}, 10));
}

async function startAndStop(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  ends(t, await act(agents, 'monitor'), 7, undefined, 'probe');
  succeeds(t, await act(agents, 'stop'), 'stop with nothing started');
  for (const turn of ['start', 'start again']) {
    succeeds(t, await act(agents, 'start'), turn);
    succeeds(t, await agents.monitor(agent), 'monitor');
    succeeds(t, await agents.monitor(agent, {}, 10), 'monitor at depth 10');
    succeeds(t, await act(agents, 'monitor'), 'probe');
  }
  t.match(await node.run(['dig', '+short', '@10.88.0.100', 'cn1.xl.test']), '10.88.0.11', 'DNS knows the compute node');
  t.match(await node.run(['grep', '-r', '52:54:00:00:00:11', '/var/lib/dhcp', '/etc/dhcp']), /52:54/, 'so does DHCP');
  for (const unit of units) {
    t.match((await node.exec(['systemctl', 'is-enabled', unit])).stdout, 'disabled', `${unit} does not start at boot`);
    const shown = await node.run(['systemctl', 'show', unit, '-p', 'Restart,RestartForceExitStatus,Before']);
    const isDhcp = unit.includes('dhcp');
    const policy = { xcatd: 'no', 'conserver-server': 'on-abort' }[unit] ?? (isDhcp ? 'on-failure' : 'always');
    t.match(shown, new RegExp(`^Restart=${policy}$`, 'm'), `who restarts ${unit}`);
    if (isDhcp) t.match(shown, /^RestartForceExitStatus=.*TERM/m, 'also after SIGTERM');
    t.match(shown, /^Before=.*resource-agents-deps\.target/m, `${unit} ends after pacemaker at shutdown`);
  }
  const dropIns = await node.run([
    'sh',
    '-c',
    'stat -c %a /run/systemd/system/*.d /run/systemd/system/*.d/50-xcatha.conf',
  ]);
  t.strictSame([...new Set(dropIns.trim().split('\n'))], ['755', '644'], 'the drop-ins are world-readable');
  for (const turn of ['stop', 'stop again']) {
    succeeds(t, await act(agents, 'stop'), turn);
    ends(t, await act(agents, 'monitor'), 7, undefined, 'probe');
  }
  const mounts = await node.run(['cat', '/proc/self/mountinfo']);
  t.notMatch(mounts, / \/(etc|var\/lib)\/(bind|dhcp) /, 'the DNS and DHCP directories are detached');
}

async function losses(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', never));
  const lose: readonly [what: string, words: string[], code: number, id: string][] = [
    ['a web server was stopped', ['systemctl', 'stop', 'apache2'], 190, 'service-degraded'],
    ['the name server was stopped', ['systemctl', 'stop', 'named'], 190, 'service-stopped'],
    [
      'the main process of xcatd was killed (-9)',
      ['pkill', '-KILL', '--full', '^xcatd: SSL listener'],
      1,
      'service-down',
    ],
  ];
  for (const [what, words, code, id] of lose) {
    await node.run(words);
    fault(t, await monitorUntil(agents, code), {
      agent,
      situation: what,
      action: 'monitor',
      code,
      id,
    });
    succeeds(t, await act(agents, 'start', never), `${what}: a start brings it back`);
    succeeds(t, await agents.monitor(agent), 'monitor');
  }
}

/** The restart affects neither the other services nor the monitor. */
async function restartedBySystemd(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const pidOf = async (unit: string) =>
    (await node.run(['systemctl', 'show', '-p', 'MainPID', '--value', unit])).trim();
  const pids = () => Promise.all(units.map(pidOf));
  succeeds(t, await act(agents, 'start'));
  for (const unit of ['named', 'isc-dhcp-server', 'apache2', 'conserver-server']) {
    const before = await pids();
    await node.run(['systemctl', 'kill', '-s', 'KILL', unit]);
    succeeds(t, await agents.call(agent, 'monitor', {}, { interval: 20_000, timeoutMs: 30_000 }), `${unit} was killed`);
    const after = await pids();
    const others = units.filter((_unit, index) => before[index] !== after[index]);
    t.strictSame(others, [unit], 'only that unit was restarted');
  }
}

/** Nodes install from the web server; that it runs is not enough. */
async function webServer(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const file = '/etc/apache2/conf-enabled/xcat.conf';
  const configure = async (text: string) => {
    await node.writeFile(file, text);
    await node.run(['systemctl', 'reload', 'apache2']);
  };
  const few = { ...never, services: 'xcatd,http' };
  succeeds(t, await act(agents, 'start', few));
  await configure('Alias /install /install\n<Directory /install>\nRequire all granted\n</Directory>\n');
  succeeds(t, await agents.monitor(agent, few, 10));
  await configure('Redirect 404 /install\n');
  succeeds(t, await agents.monitor(agent, few), 'it runs');
  const situation = 'the web server runs but does not serve /install';
  const said = { situation, action: 'monitor 10' } as const;
  fault(t, await monitorUntil(agents, 190, 10), { agent, ...said, code: 190, id: 'service-degraded' });
  const important = { ...few, critical: 'xcatd,http' };
  const named = `${agent} (critical=xcatd,http)`;
  fault(t, await agents.monitor(agent, important, 10), { agent: named, ...said, code: 1, id: 'http-install' });
  await node.run(['rm', file]);
}

async function chosenServices(t: Test, agents: AgentNode): Promise<void> {
  const situation = 'a service that the parameter services names is not installed';
  const outcome = await act(agents, 'start', { services: 'xcatd goconserver' });
  fault(t, outcome, { agent, situation, action: 'start', code: 5, id: 'service-absent' });
  t.strictSame(await running(agents.node), [], 'nothing was started');
  const few = { services: 'named', regenerate: 'never' };
  succeeds(t, await act(agents, 'start', few));
  t.strictSame(
    (await running(agents.node)).filter((name) => units.includes(name)),
    ['xcatd', 'named'],
  );
  succeeds(t, await agents.monitor(agent, few));
  succeeds(t, await act(agents, 'stop', few));
}

async function stopsStrayProcesses(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', never));
  // One process that cannot handle SIGTERM, and one that was started outside the unit.
  await node.run(['pkill', '-STOP', '--full', '^xcatd: SSL listener']);
  await node.run(['sh', '-c', `setsid bash -c 'exec -a "xcatd: stray" sleep 600' </dev/null >/dev/null 2>&1 &`]);
  await node.run(['ip', 'address', 'delete', '10.88.0.100/24', 'dev', 'eth0']);
  succeeds(t, await act(agents, 'stop'), 'stop without the address');
  t.strictSame(await running(node), []);
  await startBelow(t, agents);
}

/** Simulates a killed start, whose xCAT command keeps running in xcatd and finally restarts the service. */
async function startedMeanwhile(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start'), 'start, with all made anew');
  for (const afterMs of [200, 800, 1400]) {
    succeeds(t, await act(agents, 'start', never), 'start');
    const command = '. /etc/profile.d/xcat.sh; setsid makedhcp -n </dev/null >/dev/null 2>&1 &';
    await node.run(['bash', '-c', command]);
    await new Promise((resolve) => setTimeout(resolve, afterMs));
    succeeds(t, await act(agents, 'stop'), `stop, ${afterMs} ms after makedhcp was called`);
    const hasEnded = async () =>
      (await node.exec(['pgrep', '--full', 'makedhcp'])).code === 1 &&
      !(await node.run(['systemctl', 'list-jobs'])).includes('.service');
    await waitUntil(hasEnded, 120_000, 'makedhcp and the jobs that it queued have ended');
    t.strictSame(await running(node), [], 'and none of them comes back');
  }
}

async function powerCut(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await act(agents, 'start'));
  await agents.losePower();
  ends(t, await act(agents, 'monitor'), 7, undefined, 'probe');
  t.strictSame(await running(agents.node), []);
  await startBelow(t, agents);
  const reloads = async () => {
    const journal = await agents.node.run(['journalctl', '--boot', '--output=cat', '--no-pager', '_PID=1']);
    return journal.split('\n').filter((line) => line.startsWith('Reloading')).length;
  };
  const before = await reloads();
  succeeds(t, await act(agents, 'start', never));
  t.equal(await reloads(), before, 'a takeover needs no daemon-reload');
}

async function ownData(t: Test, agents: AgentNode): Promise<void> {
  for (const [name, parameters] of below.slice(1).reverse()) succeeds(t, await agents.call(name, 'stop', parameters));
  ends(t, await act(agents, 'start'), 1, 'data-not-attached');
  t.strictSame(await running(agents.node), [], 'xcatd was not started');
  await startBelow(t, agents);
}
