import type { Test } from 'tap';
import { waitUntil } from '../lab/processes';
import { type AgentNode, ends, type Parameters, succeeds } from './agent-node';
import { ip, ip6, nameFiles, placesOf, vip, vip6, vipTests } from './vip-node';

vipTests('vip', {
  'start adds the address, its names and the host name, and stop restores the node': startAndStop,
  'start and stop work with an IPv6 address': startAndStopIpv6,
  'omitted parameters are derived from the node': fillIn,
  "two addresses share the node's names in any start and stop order": twoAddresses,
  'start fails on a missing interface': absentInterface,
  'a link that is down fails monitor and start': linkDown,
  'the monitor detects a removed address': addressGone,
  'start announces the address to the network (RA #977)': announced,
  'connections to the address hang after stop, unless cut_connections resets them': connections,
  'a client that connects before its service has started waits for up to the hold time': earlyClient,
  "a UDP server that listens on all addresses replies from the request's destination address": udpReplies,
  'stop succeeds with invalid parameters or without its saved state': stopRegardless,
  'stop removes the address although ip prints nothing': silentIp,
  'after a power cut nothing is active, and stop restores the name resolution files': powerCut,
  'start and stop succeed after an action was killed': killed,
  'with an IPv6 address, start and stop succeed after an action was killed': killedIpv6,
});

async function startAndStop(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  ends(t, await agents.call('xcat-vip', 'monitor', vip), 7, undefined, 'probe');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'stop with nothing started');
  for (const turn of ['start', 'start again']) {
    succeeds(t, await agents.call('xcat-vip', 'start', vip), turn);
    succeeds(t, await agents.monitor('xcat-vip', vip), 'monitor');
    succeeds(t, await agents.monitor('xcat-vip', vip, 10), 'monitor at depth 10');
    succeeds(t, await agents.call('xcat-vip', 'monitor', vip), 'probe');
  }
  t.match(
    await node.run(['ip', '-o', '-4', 'address', 'show', 'dev', 'eth0']),
    /10\.88\.0\.100\/24 .*secondary eth0:0/,
  );
  t.equal((await node.run(['hostname'])).trim(), 'xcatmn');
  t.equal((await node.readFile('/etc/hostname')).trim(), 'mn1', 'the static host name is unchanged');
  t.match(await node.run(['getent', 'hosts', 'xcatmn']), ip);
  t.match(await node.readFile('/etc/resolv.conf'), /^(#.*\n)*nameserver 10\.88\.0\.100\n/);
  t.match(await node.readFile('/etc/nsswitch.conf'), /^hosts:\s+files dns$/m);
  t.equal(
    await node.run(['stat', '-c', '%a', ...nameFiles]),
    '644\n644\n644\n',
    'users can read them, whatever the umask',
  );
  for (const turn of ['stop', 'stop again']) {
    succeeds(t, await agents.call('xcat-vip', 'stop', vip), turn);
    ends(t, await agents.call('xcat-vip', 'monitor', vip), 7, undefined, 'probe');
  }
}

async function startAndStopIpv6(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  ends(t, await agents.call('xcat-vip', 'monitor', vip6), 7, undefined, 'probe');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip6), 'stop with nothing started');
  const otherwiseSpelt = { ...vip6, ip: 'fd00:88:0:0:0:0:0:100' };
  for (const parameters of [vip6, otherwiseSpelt]) {
    succeeds(t, await agents.call('xcat-vip', 'start', parameters), 'start');
    const there = await placesOf(agents, ip6);
    t.match(
      there,
      /^\d+: eth0 +inet6 fd00:88::100\/64 scope global deprecated \\/,
      'it is not used as a source address',
    );
    t.notMatch(there, 'tentative', 'it can be used at once');
    for (const depth of [0, 10])
      succeeds(t, await agents.monitor('xcat-vip', vip6, depth), `monitor at depth ${depth}`);
    succeeds(t, await agents.call('xcat-vip', 'monitor', vip6), 'probe');
  }
  t.equal((await node.run(['hostname'])).trim(), 'xcatmn');
  t.match(await node.run(['getent', 'ahostsv6', 'xcatmn']), ip6);
  t.match(await node.readFile('/etc/resolv.conf'), /^(#.*\n)*nameserver fd00:88::100\n/);
  for (const turn of ['stop', 'stop again']) {
    succeeds(t, await agents.call('xcat-vip', 'stop', otherwiseSpelt), turn);
    ends(t, await agents.call('xcat-vip', 'monitor', vip6), 7, undefined, 'probe');
  }
}

async function fillIn(t: Test, agents: AgentNode): Promise<void> {
  // The lab's /etc/hosts names the address, and eth0 is the interface whose network holds it.
  succeeds(t, await agents.call('xcat-vip', 'start', { ip }));
  t.match(await agents.node.run(['ip', '-o', 'address', 'show', 'to', ip]), /eth0 +inet 10\.88\.0\.100\/24/);
  t.equal((await agents.node.run(['hostname'])).trim(), 'xcatmn');
  succeeds(t, await agents.monitor('xcat-vip', { ip }));
  succeeds(t, await agents.call('xcat-vip', 'stop', { ip }));
  const chosen = { ip, nic: 'eth0:ha', cidr_netmask: '255.255.255.0', set_hostname: 'no', set_nameserver: 'off' };
  succeeds(t, await agents.call('xcat-vip', 'start', chosen));
  t.match(await agents.node.run(['ip', '-o', 'address', 'show', 'to', ip]), /10\.88\.0\.100\/24 .* eth0:ha/);
  t.equal((await agents.node.run(['hostname'])).trim(), 'mn1');
  t.notMatch(await agents.node.readFile('/etc/resolv.conf'), ip);
  succeeds(t, await agents.monitor('xcat-vip', chosen));
  succeeds(t, await agents.call('xcat-vip', 'stop', chosen));
  await agents.node.run(['sed', '-i.saved', '-e', `/${ip}/d`, '/etc/hosts']);
  ends(t, await agents.call('xcat-vip', 'start', { ip }), 2, 'no-hostname');
  t.equal(await placesOf(agents), '');
  await agents.node.run(['mv', '/etc/hosts.saved', '/etc/hosts']);
}

/** A dual-stack management node: each address is a resource of its own. */
async function twoAddresses(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const four = { id: 'xcat-vip', parameters: vip };
  const six = { id: 'xcat-vip6', parameters: vip6 };
  type Resource = typeof four | typeof six;
  const act = ({ id, parameters }: Resource, action: string, interval?: number) =>
    agents.call('xcat-vip', action, parameters, {
      env: { OCF_RESOURCE_INSTANCE: id },
      ...(interval !== undefined && { interval }),
    });
  const names = async () => {
    const servers = await node.run(['sed', '-n', 's/^nameserver //p', '/etc/resolv.conf']);
    const hosts = await node.run(['sh', '-c', 'getent ahosts xcatmn | cut -d" " -f1 | sort -u']);
    return { hostname: (await node.run(['hostname'])).trim(), servers: servers.split('\n'), hosts: hosts.split('\n') };
  };
  const alone = async (one: Resource, gone: Resource, message: string) => {
    succeeds(t, await act(one, 'monitor', 10_000), `${message}: monitor of ${one.id}`);
    ends(t, await act(gone, 'monitor'), 7, undefined, `${message}: probe of ${gone.id}`);
    const { hostname, servers, hosts } = await names();
    t.equal(hostname, 'xcatmn', message);
    t.equal(servers[0], one.parameters.ip, message);
    t.notOk(servers.includes(gone.parameters.ip), message);
    t.ok(hosts.includes(one.parameters.ip), message);
    if (gone === six) t.notOk(hosts.includes(ip6), message);
  };
  await node.run(['sed', '-i.saved', '-e', 's/^hosts:.*/hosts: dns files/', '/etc/nsswitch.conf']);
  for (const [first, second] of [
    [four, six],
    [six, four],
  ] as const) {
    for (const [leaves, stays] of [
      [first, second],
      [second, first],
    ] as const) {
      const order = `${first.id} came first, ${leaves.id} goes first`;
      succeeds(t, await act(first, 'start'), order);
      await alone(first, second, `${order}: before the other`);
      succeeds(t, await act(second, 'stop'), `${order}: stop of one that never ran here`);
      await alone(first, second, `${order}: after that stop`);
      succeeds(t, await act(second, 'start'), order);
      const both = await names();
      t.strictSame(both.servers.slice(0, 2).sort(), [ip, ip6], order);
      for (const each of [ip, ip6]) t.ok(both.hosts.includes(each), `${order}: ${each} has the name`);
      for (const each of [first, second]) succeeds(t, await act(each, 'monitor', 10_000), `${order}: ${each.id}`);
      succeeds(t, await act(leaves, 'stop'), order);
      await alone(stays, leaves, order);
      succeeds(t, await act(stays, 'stop'), order);
      t.equal((await node.run(['hostname'])).trim(), 'mn1', order);
      t.notMatch(await node.run(['cat', ...nameFiles]), 'BEGIN xcatha', order);
    }
  }
  for (const action of ['start', 'stop']) {
    const outcomes = await Promise.all([four, six].map((each) => act(each, action)));
    for (const outcome of outcomes) succeeds(t, outcome, `${action} of both at a time`);
    if (action === 'start') {
      for (const each of [four, six]) succeeds(t, await act(each, 'monitor', 10_000), 'both at a time');
    }
  }
  await node.run(['mv', '/etc/nsswitch.conf.saved', '/etc/nsswitch.conf']);
  // With two host names, the node takes the first, and switches to the second when the first address stops.
  const other = { id: six.id, parameters: { ...vip6, hostname: 'xcatmn6' } };
  for (const each of [four, other]) succeeds(t, await act(each, 'start'));
  t.equal((await node.run(['hostname'])).trim(), 'xcatmn');
  for (const each of [four, other]) succeeds(t, await act(each, 'monitor', 10_000), 'another name is no drift');
  succeeds(t, await act(four, 'stop'));
  t.equal((await node.run(['hostname'])).trim(), 'xcatmn6');
  succeeds(t, await act(other, 'monitor', 10_000));
  // After a power cut only one address starts here again, and the other must leave no trace.
  succeeds(t, await act(four, 'start'));
  await agents.losePower();
  succeeds(t, await act(four, 'start'));
  t.notMatch(await node.run(['cat', ...nameFiles]), ip6);
  succeeds(t, await act(four, 'monitor', 10_000));
  succeeds(t, await act(four, 'stop'));
}

async function absentInterface(t: Test, agents: AgentNode): Promise<void> {
  const elsewhere = { ip, nic: 'eth7' };
  ends(t, await agents.call('xcat-vip', 'start', elsewhere), 5, 'nic-absent');
  ends(t, await agents.call('xcat-vip', 'monitor', elsewhere), 7, undefined, 'probe');
  ends(t, await agents.monitor('xcat-vip', elsewhere), 7, 'nic-absent');
  succeeds(t, await agents.call('xcat-vip', 'stop', elsewhere));
  const nowhere = { ip: '192.0.2.7', hostname: 'xcatmn' };
  ends(t, await agents.call('xcat-vip', 'start', nowhere), 2, 'no-network');
}

async function linkDown(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip));
  await agents.node.run(['ip', 'link', 'set', 'eth0', 'down']);
  ends(t, await agents.monitor('xcat-vip', vip), 7, 'link-down');
  succeeds(t, await agents.monitor('xcat-vip', { ...vip, check_link: 'false' }));
  succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'stop');
  ends(t, await agents.call('xcat-vip', 'start', vip), 1, 'link-down');
  await agents.node.run(['ip', 'link', 'set', 'eth0', 'up']);
  succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'stop after the start that failed');
}

async function addressGone(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip));
  await agents.node.run(['ip', 'address', 'delete', `${ip}/24`, 'dev', 'eth0']);
  ends(t, await agents.monitor('xcat-vip', vip), 7, 'vip-gone');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
}

/** Counts ARP requests, ARP replies and neighbour advertisements for an address, until none has arrived for a while. */
const listener = `
import socket, sys
wanted = socket.inet_pton(socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET, sys.argv[1])
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.bind(('eth0', 0))
counts = {'request': 0, 'reply': 0, 'advertisement': 0}
print('listens', flush=True)
wire.settimeout(60)
try:
  while True:
    frame = wire.recv(2000)
    kind = None
    if frame[12:14] == b'\\x08\\x06' and frame[28:32] == wanted == frame[38:42]:
      kind = {1: 'request', 2: 'reply'}[frame[21]]
    if frame[12:14] == b'\\x86\\xdd' and frame[20] == 58 and frame[54] == 136 and frame[62:78] == wanted:
      kind = 'advertisement'
    if kind:
      counts[kind] += 1
      wire.settimeout(5)
except TimeoutError: print(*counts.values())`;

async function announced(t: Test, agents: AgentNode): Promise<void> {
  const { node, lab } = agents;
  const silent = async () => (await node.exec(['pgrep', '-f', 'internal announce'])).code !== 0;
  const told = async (parameters: Parameters): Promise<string> => {
    await waitUntil(silent, 120_000, 'nobody announces any more');
    let begin = () => {};
    const listens = new Promise<void>((resolve) => {
      begin = resolve;
    });
    const seen = lab.outside.run(['python3', '-c', listener, parameters.ip ?? ''], { onOutput: () => begin() });
    await listens;
    const count = { announce_count: '4', announce_interval: '100ms' };
    succeeds(t, await agents.call('xcat-vip', 'start', { ...parameters, ...count }));
    const counts = (await seen).trim().split('\n').at(-1) ?? '';
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters));
    return counts;
  };
  t.equal(await told(vip), '2 2 0', 'in both forms of ARP');
  t.equal(await told(vip6), '0 0 5', 'once by the kernel, and as often as was asked for');
  const sender = '/usr/libexec/heartbeat/send_ua';
  await node.run(['mv', sender, '/root/send_ua']);
  t.equal(await told(vip6), '0 0 1', 'by the kernel alone, where there is no program for it');
  await node.run(['mv', '/root/send_ua', sender]);
  succeeds(t, await agents.call('xcat-vip', 'start', { ...vip, announce_count: '1000', announce_interval: '50ms' }));
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
  await waitUntil(silent, 120_000, 'nobody announces an address that has gone');
}

/** A server in the node that lets its clients wait, and a client outside, which says how its connection ended. */
const waiting = `
import socket, sys
family = socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET
server = socket.socket(family)
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.bind(('', 7777))
server.listen()
held = []
while True: held.append(server.accept())`;
const client = `
import socket, sys
connection = socket.create_connection((sys.argv[1], 7777))
connection.settimeout(int(sys.argv[2]))
try: print('closed' if connection.recv(1) == b'' else 'answered')
except ConnectionResetError: print('cut')
except TimeoutError: print('hangs')`;

async function connections(t: Test, agents: AgentNode): Promise<void> {
  const { node, lab } = agents;
  await lab.outside.run(['ip', 'address', 'add', 'fd00:88::250/64', 'dev', 'eth0', 'nodad']);
  for (const [parameters, end] of [
    [vip, 'hangs'],
    [{ ...vip, cut_connections: 'true' }, 'cut'],
    [{ ...vip6, cut_connections: 'true' }, 'cut'],
  ] as const) {
    succeeds(t, await agents.call('xcat-vip', 'start', parameters));
    await node.run(['systemd-run', '--quiet', '--unit=waiting', 'python3', '-c', waiting, parameters.ip]);
    const connected = async () => (await node.run(['ss', '-Htn', 'sport = :7777'])) !== '';
    await waitUntil(
      async () => (await node.run(['ss', '-Hltn', 'sport = :7777'])) !== '',
      120_000,
      'the server listens',
    );
    const seen = lab.outside.run(['python3', '-c', client, parameters.ip, end === 'cut' ? '100' : '6']);
    await waitUntil(connected, 120_000, 'the client is connected');
    const stopped = await agents.call('xcat-vip', 'stop', parameters);
    succeeds(t, stopped, JSON.stringify(parameters));
    t.equal((await seen).trim(), end, JSON.stringify(parameters));
    t.equal(
      (await node.run(['systemctl', 'is-active', 'waiting'])).trim(),
      'active',
      'the listening server keeps running',
    );
    await node.run(['systemctl', 'stop', 'waiting']);
  }
  await lab.outside.run(['ip', 'address', 'delete', 'fd00:88::250/64', 'dev', 'eth0']);
}

async function earlyClient(t: Test, agents: AgentNode): Promise<void> {
  const { node, lab } = agents;
  const script = 'import socket, sys; socket.create_connection((sys.argv[1], 7777))';
  const connect = (address: string) => ['python3', '-c', script, address];
  await lab.outside.run(['ip', 'address', 'add', 'fd00:88::250/64', 'dev', 'eth0', 'nodad']);
  for (const parameters of [vip, vip6]) {
    succeeds(t, await agents.call('xcat-vip', 'start', { ...parameters, hold_time: '1h' }));
    t.match((await node.exec(connect(parameters.ip))).stderr, 'refused', "the node's own commands do not wait");
    const early = lab.outside.exec(connect(parameters.ip), { timeoutMs: 240_000 });
    const repeats = async () =>
      /timer:\(on,[^,]*,[1-9]/.test(await lab.outside.run(['ss', '-Htno', 'state', 'syn-sent']));
    await waitUntil(repeats, 120_000, 'the client has repeated its SYN');
    await node.run(['systemd-run', '--quiet', '--unit=waiting', 'python3', '-c', waiting, parameters.ip]);
    t.match(await early, { code: 0 }, `it is served at ${parameters.ip}`);
    await node.run(['systemctl', 'stop', 'waiting']);
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters));
    t.notMatch(await node.run(['nft', 'list', 'tables']), 'xcatha');
  }
  await lab.outside.run(['ip', 'address', 'delete', 'fd00:88::250/64', 'dev', 'eth0']);
  succeeds(t, await agents.call('xcat-vip', 'start', { ...vip, hold_time: '1s' }));
  const late = await lab.outside.exec(connect(ip), { timeoutMs: 240_000 });
  t.match(late.stderr, 'refused', 'the hold ends without any action');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
}

async function stopRegardless(t: Test, agents: AgentNode): Promise<void> {
  for (const parameters of [{ ip: '10.88.0.999' }, {}, { ip, nic: 'eth7', cidr_netmask: '99', hostname: '_' }]) {
    succeeds(t, await agents.call('xcat-vip', 'start', vip));
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters), JSON.stringify(parameters));
    t.equal(await placesOf(agents), '');
  }
  succeeds(t, await agents.call('xcat-vip', 'stop', {}), 'stop without parameters or saved state');
  for (const parameters of [vip, { ip }]) {
    succeeds(t, await agents.call('xcat-vip', 'start', parameters));
    await agents.node.run(['rm', '-r', '/run/resource-agents/xcatha']);
    succeeds(t, await agents.monitor('xcat-vip', parameters), 'the monitor needs no saved state');
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters));
    t.equal((await agents.node.run(['hostname'])).trim(), 'mn1', JSON.stringify(parameters));
  }
}

/** As under an SELinux policy that does not let `ip` write to the agent. */
async function silentIp(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const wrapper = '/usr/local/sbin/ip';
  const real = (await node.run(['sh', '-c', 'command -v ip'])).trim();
  const silently = async (work: () => Promise<void>) => {
    const input = `#!/bin/sh\nexec ${real} "$@" >/dev/null 2>&1\n`;
    await node.run(['sh', '-c', `cat >${wrapper} && chmod 755 ${wrapper}`], { input });
    await work().finally(() => node.run(['rm', wrapper]));
  };
  const isHeld = async ({ ip }: Parameters) => (await node.run([real, '-o', 'address'])).includes(` ${ip}/`);
  await node.run([real, 'link', 'add', 'quiet0', 'type', 'veth', 'peer', 'name', 'quiet1']);
  await silently(async () => {
    for (const parameters of [vip, vip6]) {
      ends(t, await agents.call('xcat-vip', 'monitor', parameters), 7, undefined, 'probe');
      for (const turn of ['start', 'start again'])
        succeeds(t, await agents.call('xcat-vip', 'start', parameters), turn);
      t.equal(await isHeld(parameters), true);
      for (const turn of ['stop', 'stop again']) succeeds(t, await agents.call('xcat-vip', 'stop', parameters), turn);
      t.equal(await isHeld(parameters), false);
    }
    const unlinked = { ...vip, nic: 'quiet0', cidr_netmask: '32', check_link: 'false', conflict_check: 'false' };
    succeeds(t, await agents.call('xcat-vip', 'start', unlinked), 'start on an interface that is down');
    t.equal(await isHeld(unlinked), true);
    succeeds(t, await agents.call('xcat-vip', 'stop', unlinked), 'stop on an interface that is down');
    t.equal(await isHeld(unlinked), false);

    await node.run([real, 'address', 'add', `${ip}/32`, 'dev', 'quiet0']);
    ends(
      t,
      await agents.call('xcat-vip', 'stop', vip),
      1,
      'command-failed',
      'stop fails if it cannot find the address',
    );
  }).finally(() => node.run([real, 'link', 'delete', 'quiet0']));
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
}

async function powerCut(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip));
  await agents.losePower();
  t.equal((await agents.node.run(['hostname'])).trim(), 'mn1');
  ends(t, await agents.call('xcat-vip', 'monitor', vip), 7, undefined, 'probe');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
}

async function killed(t: Test, agents: AgentNode): Promise<void> {
  await killedAt(t, agents, { ...vip, conflict_check: 'false' }, [25, 130]);
}

/** Includes a kill during duplicate address detection. */
async function killedIpv6(t: Test, agents: AgentNode): Promise<void> {
  await killedAt(t, agents, vip6, [200, 1500]);
}

async function killedAt(t: Test, agents: AgentNode, parameters: Parameters, moments: number[]): Promise<void> {
  for (const afterMs of moments) {
    await agents.kill('xcat-vip', 'start', parameters, afterMs);
    succeeds(t, await agents.call('xcat-vip', 'start', parameters), `start killed after ${afterMs} ms: start`);
    succeeds(t, await agents.monitor('xcat-vip', parameters), 'monitor');
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters), 'stop');
    await agents.kill('xcat-vip', 'start', parameters, afterMs);
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters), `start killed after ${afterMs} ms: stop`);
    t.equal(await placesOf(agents, parameters.ip), '');
    succeeds(t, await agents.call('xcat-vip', 'start', parameters), 'start');
    await agents.kill('xcat-vip', 'stop', parameters, afterMs);
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters), `stop killed after ${afterMs} ms: stop`);
    ends(t, await agents.call('xcat-vip', 'monitor', parameters), 7);
  }
  // A killed start may leave ndisc_notify set. That is harmless, and lasts until the next boot.
  await agents.node.run(['sh', '-c', 'echo 0 >/proc/sys/net/ipv6/conf/eth0/ndisc_notify']);
}

const udpEcho = `
import socket
server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
server.bind(('::', 7777))
while True: server.sendto(*server.recvfrom(100))`;

/** Asks each address from the same port, and prints the source of its reply. */
const udpClient = `
import select, socket, sys
for address in sys.argv[1:]:
  with socket.socket(socket.AF_INET6 if ':' in address else socket.AF_INET, socket.SOCK_DGRAM) as client:
    client.bind(('', 7778))
    reply = None
    while reply != address.encode():
      client.sendto(address.encode(), (address, 7777))
      if select.select([client], [], [], 5)[0]: reply, source = client.recvfrom(100)
    print(source[0])`;

async function udpReplies(t: Test, agents: AgentNode): Promise<void> {
  const { node, lab } = agents;
  const own6 = 'fd00:88::77';
  await node.run(['systemd-run', '--quiet', '--unit=echo', 'python3', '-c', udpEcho]);
  await lab.outside.run(['ip', 'address', 'add', 'fd00:88::250/64', 'dev', 'eth0', 'nodad']);
  for (const [parameters, own] of [
    [vip, node.address],
    [vip6, own6],
  ] as const) {
    succeeds(t, await agents.call('xcat-vip', 'start', parameters));
    // The kernel prefers the newest IPv6 address as a source.
    await node.run(['ip', 'address', 'add', `${own6}/64`, 'dev', 'eth0', 'nodad']);
    const asked = [parameters.ip, own, parameters.ip];
    const sources = await lab.outside.run(['python3', '-c', udpClient, ...asked], { timeoutMs: 240_000 });
    t.strictSame(sources.trim().split('\n'), asked);
    await node.run(['ip', 'address', 'delete', `${own6}/64`, 'dev', 'eth0']);
    succeeds(t, await agents.call('xcat-vip', 'stop', parameters));
    t.notMatch(await node.run(['nft', 'list', 'tables']), 'xcatha');
  }
  await lab.outside.run(['ip', 'address', 'delete', 'fd00:88::250/64', 'dev', 'eth0']);
  await node.run(['systemctl', 'stop', 'echo']);
}
