import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, ends, type Parameters, succeeds } from '../agent-node';
import { fault } from '../faults';
import { act, agent, type Cases, monitorUntil, never, running, xcat } from './stage';

/** Runs only xcatd. */
const alone: Parameters = { ...never, services: 'xcatd' };

/** Faults of xcatd that systemd does not detect, each with its own exit reason. */
export const daemon: Cases = {
  'the monitor fails if a child process of xcatd dies': lostChildren,
  'the monitor fails if xcatd is suspended or does not answer': stopped,
  'the deep monitor waits for a busy xcatd': busy,
  'start fails if xcatd cannot connect to its database': waiting,
  'start fails if another program listens on a port of xcatd': takenPorts,
  'the deep monitor fails if certificates are missing or from different CAs': certificates,
};

async function lostChildren(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await act(agents, 'start', alone));
  const children: readonly [words: string[], what: string, id: string, says: RegExp][] = [
    [['--full', '^xcatd: DB Access'], 'DB Access', 'xcatd-child', /"xcatd: DB Access"/],
    [['--full', '^xcatd: UDP listener'], 'UDP listener', 'xcatd-child', /"xcatd: UDP listener" and "xcatd: Disc/],
    [['in.tftpd'], 'in.tftpd', 'xcatd-tftp', /in\.tftpd \(udp port 69\)/],
  ];
  for (const [words, what, id, says] of children) {
    await agents.node.run(['pkill', '-KILL', ...words]);
    const outcome = await monitorUntil(agents, 1);
    const situation = `a process of xcatd died: ${what}`;
    // Right after a start, a missing child may still appear.
    fault(t, outcome, { agent, situation, action: 'monitor', code: 1, id });
    t.match(outcome.reason, says);
    await agents.node.run(['systemctl', 'restart', 'xcatd']);
    succeeds(t, await monitorUntil(agents, 0), 'after a restart of xcatd, as the cluster does it, all is well');
  }
  await lostInstallMonitor(t, agents);
}

/** From xCAT 2.19, xcatd replaces this one process, here after 5 s or more. */
async function lostInstallMonitor(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const isReplaced = !/'2\.1[0-8]\./.test(await node.readFile('/opt/xcat/lib/perl/xCAT/Version.pm'));
  // For its first seconds, any missing process may still appear.
  const isOld = async () => (await node.exec(['pgrep', '--older', '6', '--full', '^xcatd: SSL listener'])).code === 0;
  await waitUntil(isOld, 120_000, 'xcatd has finished its start');
  await node.run(['pkill', '-KILL', '--full', '^xcatd: install monitor']);
  const first = await act(agents, 'monitor', alone);
  t.equal(first.code === 1, !isReplaced, 'the monitor fails only if xcatd does not replace its install monitor');
  if (!isReplaced) await node.run(['systemctl', 'restart', 'xcatd']);
  succeeds(t, await monitorUntil(agents, 0));
}

async function stopped(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', alone));
  await node.run(['pkill', '-STOP', '--full', '^xcatd: SSL listener']);
  const short = await agents.monitor(agent);
  const hung = { agent, code: 1, id: 'xcatd-hung' } as const;
  fault(t, short, { ...hung, situation: 'xcatd is suspended (SIGSTOP)', action: 'monitor' });
  t.match(short.reason, /is stopped \(SIGSTOP\): xcatd: SSL listener/);
  await node.run(['pkill', '-CONT', '--full', '^xcatd: SSL listener']);
  succeeds(t, await agents.monitor(agent));
  // Drop the packets to the port, so that requests are never answered.
  await node.run(['nft', 'add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }']);
  await node.run(['nft', 'add rule inet deaf in tcp dport 3001 drop']);
  const situation = 'xcatd accepts requests and never answers them';
  // Depth 0 only reads /proc.
  fault(t, await agents.monitor(agent), { agent, situation, action: 'monitor', code: 0 });
  const ask = (parameters: Parameters, timeoutMs: number) =>
    agents.call(agent, 'monitor', parameters, { interval: 60_000, depth: 10, timeoutMs });
  const early = await ask({}, 8000);
  // The registered timeout: the time in which the client waits for a processor does not count as a standstill.
  const late = await ask({ stall_timeout: '3s' }, 60_000);
  await node.run(['nft', 'delete table inet deaf']);
  fault(t, early, { agent, situation, action: 'monitor 10', code: 190, id: 'xcatd-busy' });
  fault(t, late, { ...hung, situation: `${situation}, for longer than stall_timeout`, action: 'monitor 10' });
  succeeds(t, await agents.monitor(agent, {}, 10));
}

/** Each request of `rpower` waits 14 s for a BMC that does not answer, and only few are served at a time. */
async function busy(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await xcat(node, 'chtab', 'key=xcatmaxconnections', 'site.value=2');
  succeeds(t, await act(agents, 'start', alone));
  const many =
    '. /etc/profile.d/xcat.sh; for i in $(seq 7); do setsid rpower cn1 stat </dev/null >/dev/null 2>&1 & done';
  await node.run(['bash', '-c', many]);
  const clients = async () => Number((await node.exec(['pgrep', '--count', '--exact', 'rpower'])).stdout);
  const connections = async () => (await node.run(['ss', '-Htn', 'state', 'established', 'dport = :3001'])).split('\n');
  await waitUntil(async () => (await connections()).filter(Boolean).length >= 7, 120_000, 'all clients are connected');
  const outcome = await agents.call(agent, 'monitor', alone, { interval: 60_000, depth: 10, timeoutMs: 120_000 });
  t.ok((await clients()) <= 3, 'the monitor has waited for two rounds of requests');
  await node.exec(['pkill', '--exact', 'rpower']);
  const situation = 'xcatd is at its limit of concurrent requests, and answers late';
  fault(t, outcome, { agent, situation, action: 'monitor 10', code: 0 });
  await xcat(node, 'chtab', '-d', 'key=xcatmaxconnections', 'site');
}

async function waiting(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const cfgloc = '/etc/xcat/cfgloc';
  await node.writeFile(cfgloc, 'Pg:dbname=xcatdb;host=10.88.0.100|xcatadm|VerySecret7\n', 0o600);
  const outcome = await agents.call(agent, 'start', { ...alone, database: 'postgresql' }, { timeoutMs: 30_000 });
  await node.run(['rm', cfgloc]);
  const situation = "the database refuses xcatd's connection";
  fault(t, outcome, { agent, situation, action: 'start', code: 1, id: 'xcatd-waits' });
  t.match(outcome.reason, /waits for its database on 10\.88\.0\.100/);
  t.notMatch(outcome.reason, 'VerySecret7');
  t.strictSame(await running(node), [], 'no waiting xcatd is left');
}

async function takenPorts(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  for (const port of ['3001', '3002']) {
    await occupy(agents, port);
    const outcome = await act(agents, 'start', { ...alone, retries: '1' });
    const situation = 'another program has a port of xcatd';
    fault(t, outcome, { agent, situation, action: 'start', code: 1, id: 'port-taken' });
    t.match(outcome.reason, new RegExp(`tcp port ${port} .* process \\d+ \\(python3\\)`));
    t.strictSame(await running(node), [], 'nothing was started');
    await free(agents, port);
  }
  succeeds(t, await act(agents, 'start', { ...never, services: 'xcatd,http' }));
  await node.run(['pkill', '-KILL', 'in.tftpd']);
  await node.run(['systemctl', 'stop', 'apache2']);
  await occupy(agents, '80');
  const outcome = await agents.monitor(agent);
  ends(t, outcome, 1, 'service-down', 'two losses at once, one of them critical');
  t.match(outcome.reason, /in\.tftpd.*; http: unit apache2 has no process/);
  await node.run(['systemctl', 'restart', 'xcatd']);
  const situation = 'a non-critical service is down';
  const said = { code: 190, id: 'service-degraded' } as const;
  fault(t, await agents.monitor(agent), { agent, situation, action: 'monitor', ...said });
  await free(agents, '80');
}

/** Another program on a port. */
async function occupy({ node }: AgentNode, port: string): Promise<void> {
  const script = 'python3 -m http.server "$1" --bind 0.0.0.0 </dev/null >/dev/null 2>&1 &';
  await node.run(['sh', '-c', script, 'sh', port]);
  const listens = async () => (await node.run(['ss', '-Hltn', `sport = :${port}`])) !== '';
  await waitUntil(listens, 120_000, `another program listens on port ${port}`);
}

async function free({ node }: AgentNode, port: string): Promise<void> {
  await node.run(['pkill', '--full', `http.server ${port}`]);
  const isFree = async () => (await node.run(['ss', '-Hltn', `sport = :${port}`])) === '';
  await waitUntil(isFree, 120_000, `port ${port} is free`);
}

async function certificates(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  // Use mn2's credentials: each node was configured with its own certificate authority.
  const foreign = '/root/.xcat-of-mn2';
  const others = join(agents.lab.node('mn2').root, 'root');
  const there = ['.xcat.xcatha-local', '.xcat'].map((name) => join(others, name)).find((path) => existsSync(path));
  cpSync(there ?? '', join(node.root, foreign), { recursive: true });
  succeeds(t, await act(agents, 'start', alone));
  const damages: readonly [what: string, path: string, says: RegExp, instead?: string][] = [
    ['a mount hides the server certificate', '/etc/xcat/cert', /\/etc\/xcat\/cert cannot be read/],
    [
      "a mount hides root's client certificate",
      '/root/.xcat',
      /root's client certificate in \/root\/\.xcat is missing/,
    ],
    ["root's client certificate is from another CA", '/root/.xcat', /signed by different authorities/, foreign],
  ];
  for (const [what, path, says, instead] of damages) {
    // A mount over the place that the path leads to hides what is there.
    const place = (await node.run(['readlink', '-f', path])).trim();
    await node.run(['mount', ...(instead ? ['--bind', instead, place] : ['-t', 'tmpfs', 'none', place])]);
    succeeds(t, await agents.monitor(agent), `${what}: depth 0 succeeds`);
    const outcome = await agents.monitor(agent, {}, 10);
    await node.run(['umount', place]);
    const situation = `the certificates of xcatd do not work: ${what}`;
    fault(t, outcome, { agent, situation, action: 'monitor 10', code: 1, id: 'xcatd-certificates' });
    t.match(outcome.reason, says);
    succeeds(t, await agents.monitor(agent, {}, 10), 'and well again when they are back');
  }
  await node.run(['rm', '-r', foreign]);
}
