import type { Test } from 'tap';
import { addPackages } from '../lab/extra-packages';
import { waitFor } from '../lab/processes';
import { type AgentNode, type CallResult, ends, type Parameters, succeeds } from './agent-node';
import { ip, ip6, placesOf, vip, vip6, vipTests, withOtherHost } from './vip-node';

// Another host has the address (RA #913).

vipTests('vip-conflicts', {
  'an address that another host answers for is refused': takenAddress,
  'a duplicate address that appears later degrades the resource': duplicateAddress,
  'without arping, ping detects a conflict': withoutArping,
  'with an incompatible arping, ping detects a conflict': otherArping,
  'an IPv6 address that another host answers for is refused': takenIpv6,
  'an IPv6 conflict is detected although duplicate address detection is off': detectionOff,
  'an IPv6 address that another host claims later is given up by the kernel': givenUp,
  'a duplicate IPv6 address that appears later degrades the resource if ndisc6 is installed': duplicateIpv6,
});

/** The first problem that the deep monitor reports. Right after a start it does not probe the network again. */
function firstComplaint(agents: AgentNode, parameters: Parameters): Promise<CallResult> {
  const monitor = () => agents.monitor('xcat-vip', parameters, 10);
  return waitFor(monitor, ({ code }) => code !== 0, 'the monitor finds the other host');
}

async function takenAddress(t: Test, agents: AgentNode): Promise<void> {
  await withOtherHost(agents, `${ip}/24`, async (mac) => {
    const refused = await agents.call('xcat-vip', 'start', vip);
    ends(t, refused, 1, 'vip-taken');
    t.match(refused.reason, mac, 'it names the other host');
    t.equal(await placesOf(agents), '');
    ends(t, await agents.call('xcat-vip', 'monitor', vip), 7, undefined, 'probe');
    succeeds(t, await agents.call('xcat-vip', 'stop', vip));
    succeeds(
      t,
      await agents.call('xcat-vip', 'start', { ...vip, conflict_check: 'no' }),
      'start with conflict_check=no',
    );
    succeeds(t, await agents.call('xcat-vip', 'stop', vip));
  });
}

async function duplicateAddress(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip));
  await withOtherHost(agents, `${ip}/24`, async (mac) => {
    const warned = await firstComplaint(agents, vip);
    succeeds(t, await agents.monitor('xcat-vip', vip), 'depth 0 does not ask the network');
    ends(t, warned, 190, 'vip-duplicate');
    t.match(warned.reason, mac);
    await agents.node.run(['hostname', 'somebody']);
    ends(t, await agents.monitor('xcat-vip', vip, 10), 190, 'vip-duplicate', 'the more severe problem is reported');
    await agents.node.run(['hostname', 'xcatmn']);
  });
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
}

async function withoutArping(t: Test, agents: AgentNode): Promise<void> {
  await agents.node.run(['mv', '/usr/bin/arping', '/root/arping']);
  await askedByPing(t, agents);
  await agents.node.run(['mv', '/root/arping', '/usr/bin/arping']);
}

async function askedByPing(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip));
  succeeds(t, await agents.monitor('xcat-vip', vip, 10), "the node's own address is not a conflict");
  succeeds(t, await agents.call('xcat-vip', 'stop', vip));
  await withOtherHost(agents, `${ip}/24`, async (mac) => {
    const refused = await agents.call('xcat-vip', 'start', vip);
    ends(t, refused, 1, 'vip-taken');
    t.match(refused.reason, mac, 'it names the other host');
  });
}

/** Debian has two arping programs. This one gives -D another meaning, and never names a host. */
async function otherArping(t: Test, agents: AgentNode): Promise<void> {
  await addPackages(agents.node, 'bookworm', ['arping', 'libnet1', 'libpcap0.8']);
  t.match((await agents.node.exec(['/usr/sbin/arping', '--help'])).stdout, 'Habets');
  await askedByPing(t, agents);
  await agents.node.run(['rm', '/usr/sbin/arping']);
}

async function takenIpv6(t: Test, agents: AgentNode): Promise<void> {
  await withOtherHost(agents, `${ip6}/64`, async (mac) => {
    const refused = await agents.call('xcat-vip', 'start', vip6);
    ends(t, refused, 1, 'vip-taken');
    t.equal(await placesOf(agents, ip6), '', 'the address that the kernel gave up is removed');
    ends(t, await agents.call('xcat-vip', 'monitor', vip6), 7, undefined, 'probe');
    succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
    await agents.node.run(['ip', 'address', 'add', 'fd00:88::1/64', 'dev', 'eth0', 'nodad']);
    const named = await agents.call('xcat-vip', 'start', vip6);
    ends(t, named, 1, 'vip-taken');
    t.match(named.reason, mac, 'with an address of its own in that network the node can name the other host');
    await agents.node.run(['ip', 'address', 'delete', 'fd00:88::1/64', 'dev', 'eth0']);
    succeeds(
      t,
      await agents.call('xcat-vip', 'start', { ...vip6, conflict_check: 'no' }),
      'start with conflict_check=no',
    );
    succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
  });
}

async function detectionOff(t: Test, agents: AgentNode): Promise<void> {
  const set = (value: number) =>
    agents.node.run(['sh', '-c', `echo ${value} >/proc/sys/net/ipv6/conf/eth0/accept_dad`]);
  await set(0);
  await agents.node.run(['ip', 'address', 'add', 'fd00:88::1/64', 'dev', 'eth0', 'nodad']);
  await withOtherHost(agents, `${ip6}/64`, async (mac) => {
    const refused = await agents.call('xcat-vip', 'start', vip6);
    ends(t, refused, 1, 'vip-taken');
    t.match(refused.reason, mac, 'the reason names the host from the neighbour table');
    t.equal(await placesOf(agents, ip6), '');
  });
  await agents.node.run(['ip', '-6', 'neighbour', 'flush', 'dev', 'eth0']);
  succeeds(t, await agents.call('xcat-vip', 'start', vip6), 'nobody answers any more');
  succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
  await agents.node.run(['ip', 'address', 'delete', 'fd00:88::1/64', 'dev', 'eth0']);
  await set(1);
}

async function givenUp(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const keepAddresses = (value: number) =>
    node.run(['sh', '-c', `echo ${value} >/proc/sys/net/ipv6/conf/eth0/keep_addr_on_down`]);
  succeeds(t, await agents.call('xcat-vip', 'start', vip6));
  await withOtherHost(agents, `${ip6}/64`, async () => {
    // The kernel repeats duplicate address detection when an interface comes up with its former addresses.
    await keepAddresses(1);
    await node.run(['ip', 'link', 'set', 'eth0', 'down']);
    await node.run(['ip', 'link', 'set', 'eth0', 'up']);
    await keepAddresses(0);
    await node.run(['sh', '-c', 'until ip -6 address show dev eth0 | grep -q dadfailed; do sleep 0.2; done']);
    ends(t, await agents.monitor('xcat-vip', vip6), 1, 'vip-taken');
    ends(t, await agents.call('xcat-vip', 'monitor', vip6), 1, 'vip-taken', 'a probe of the started resource agrees');
    ends(t, await agents.call('xcat-vip', 'start', vip6), 1, 'vip-taken', 'start tries again');
    t.equal(await placesOf(agents, ip6), '');
    succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
    await node.run(['ip', 'address', 'add', `${ip6}/64`, 'dev', 'eth0']);
    await node.run(['sh', '-c', 'until ip -6 address show dev eth0 | grep -q dadfailed; do sleep 0.2; done']);
  });
  succeeds(t, await agents.call('xcat-vip', 'start', vip6), 'start replaces an address in the state dadfailed');
  succeeds(t, await agents.monitor('xcat-vip', vip6));
  succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
}

async function duplicateIpv6(t: Test, agents: AgentNode): Promise<void> {
  succeeds(t, await agents.call('xcat-vip', 'start', vip6));
  await withOtherHost(agents, `${ip6}/64`, async (mac) => {
    await addPackages(agents.node, 'bookworm', ['ndisc6']);
    const warned = await firstComplaint(agents, vip6);
    await agents.node.run(['mv', '/usr/bin/ndisc6', '/root/ndisc6']);
    succeeds(t, await agents.monitor('xcat-vip', vip6, 10), 'without ndisc6, the conflict is not detected');
    await agents.node.run(['mv', '/root/ndisc6', '/usr/bin/ndisc6']);
    ends(t, warned, 190, 'vip-duplicate');
    t.match(warned.reason, mac);
  });
  succeeds(t, await agents.monitor('xcat-vip', vip6, 10), "the node's own address is not a conflict");
  succeeds(t, await agents.call('xcat-vip', 'stop', vip6));
  await agents.node.run(['rm', '/usr/bin/ndisc6']);
}
