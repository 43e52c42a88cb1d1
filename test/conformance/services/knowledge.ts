import type { Test } from 'tap';
import { type AgentNode, ends, sharedDirectory, succeeds } from '../agent-node';
import { act, agent, type Cases, clock, logSince, startBelow, stopBelow, xcat } from './stage';

/** DNS, DHCP and console data is kept on the shared storage. One host simulates both nodes. */
export const knowledge: Cases = {
  'DNS and DHCP data survives a power cut without being regenerated': powerCut,
  "the DHCP configuration is adapted to this node's interface names": otherInterfaces,
  'manual edits are overwritten only with regenerate=always, and a copy is kept': keptEdits,
  'an empty console configuration is generated once, and the first console survives a move': laterConsoles,
  'a lost DNS configuration is regenerated once xcatd is back': regeneratesOnceXcatdIsBack,
  'DNS keeps running after a stop of xcat-services if xcat-network has taken it over': takenOver,
};

const few = { services: 'xcatd,named,dhcpd' };
const notes = `${sharedDirectory}/.xcatha/luggage`;

async function powerCut(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', few));
  const made = await madeAt(agents);
  const update = 'server 127.0.0.1\nzone xl.test\nupdate add fresh.xl.test 600 A 10.88.0.99\nsend\n';
  await node.writeFile('/run/update', update);
  await node.run(['nsupdate', '-k', '/etc/xcat/ddns.key', '/run/update']);
  await xcat(node, 'mkdef', '-t', 'node', 'cn7', 'groups=all', 'ip=10.88.0.17', 'mac=52:54:00:00:00:17');
  await xcat(node, 'makehosts', 'cn7');
  await xcat(node, 'makedhcp', 'cn7');
  await agents.losePower();
  t.notMatch(await node.readFile('/etc/hosts'), 'cn7', 'this host has its own names back');
  // On the other host, the name server's account has another uid.
  const before = (await node.run(['id', '-u', 'bind'])).trim();
  await node.run(['sed', '-i', `s/^bind:x:${before}:/bind:x:777:/`, '/etc/passwd']);
  await startBelow(t, agents);
  succeeds(t, await act(agents, 'start', few), 'the next management node');
  t.equal(await madeAt(agents), made, 'nothing was regenerated');
  t.equal(
    (await node.run(['dig', '+short', '@10.88.0.100', 'fresh.xl.test'])).trim(),
    '10.88.0.99',
    'a dynamic update',
  );
  t.match(await xcat(node, 'makedhcp', '-q', 'cn7'), '10.88.0.17', 'a host of makedhcp');
  t.match(await node.readFile('/etc/hosts'), /^10\.88\.0\.17 cn7 /m, 'a line of makehosts');
  const owners = await node.run(['find', '/var/lib/bind', '-user', before]);
  t.equal(owners, '', 'no file has the former uid');
  succeeds(t, await agents.monitor('xcat-services', few, 10));
  succeeds(t, await act(agents, 'stop', few));
  await node.run(['sed', '-i', `s/^bind:x:777:/bind:x:${before}:/`, '/etc/passwd']);
  await node.run([
    'sh',
    '-c',
    `rm -r ${notes}/service-*.json ${sharedDirectory}/var/lib/bind ${sharedDirectory}/etc/bind`,
  ]);
  succeeds(t, await act(agents, 'start', few), 'start without saved data');
  t.not(await madeAt(agents), made, 'the configuration is regenerated');
}

/** When makedns has written its configuration. */
async function madeAt({ node }: AgentNode): Promise<string> {
  return node.run(['stat', '-c', '%y', '/etc/bind/named.conf', '/etc/dhcp/dhcpd.conf']);
}

async function otherInterfaces(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', few));
  const note = `${notes}/service-dhcpd.json`;
  t.match(await node.readFile(note), '"interfaces":["eth0"]');
  const [configuration, defaults] = ['/etc/dhcp/dhcpd.conf', '/etc/default/isc-dhcp-server'];
  await node.run(['sed', '-i', '$a # by hand', configuration]);
  const texts = () => node.run(['cat', configuration, defaults]);
  const before = await texts();
  for (const [which, name] of Object.entries({
    'that this node lacks': 'ens9',
    'that faces another network here': 'lo',
  })) {
    succeeds(t, await act(agents, 'stop', few));
    // Except in the example that a comment gives.
    const edit = `s/eth0/${name}/g; s/"${name} eth1/"eth0 eth1/`;
    await node.run(['sed', '-i', edit, note, defaults, sharedDirectory + configuration]);
    await stopBelow(t, agents);
    await startBelow(t, agents);
    succeeds(t, await act(agents, 'start', few));
    t.equal(await texts(), before, `an interface ${which} is renamed, and the rest stays`);
    t.match(await node.readFile(note), '"interfaces":["eth0"]');
  }
}

async function keptEdits(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const dns = { services: 'xcatd,named', retries: '1' };
  const configuration = `${sharedDirectory}/etc/bind/named.conf`;
  const obstacle = '/run/systemd/system/named.service.d/obstacle.conf';
  succeeds(t, await act(agents, 'start', dns));
  await node.run(['sed', '-i', '$a // by hand', configuration]);
  succeeds(t, await act(agents, 'stop', dns));
  await node.writeFile(obstacle, '[Service]\nExecStartPre=/bin/false\n');
  await node.run(['systemctl', 'daemon-reload']);
  ends(t, await act(agents, 'start', dns), 1, 'services-failed', 'named fails for a reason of this host');
  t.match(await node.readFile(configuration), '// by hand', 'its configuration is not regenerated');
  await node.run(['sh', '-c', `rm ${obstacle}; systemctl daemon-reload; systemctl reset-failed named`]);
  succeeds(t, await act(agents, 'stop', dns));

  const since = await clock(node);
  succeeds(t, await act(agents, 'start', { ...dns, regenerate: 'always' }));
  t.notMatch(await node.readFile(configuration), '// by hand', 'on request it is');
  const [, copy] = /named; the former one is kept in (\S+)/.exec(await logSince(node, since)) ?? [];
  t.match(await node.readFile(`${copy}/etc/bind/named.conf`), '// by hand', 'and the log names a copy');
}

async function laterConsoles(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const consoles = { services: 'xcatd,conserver' };
  const file = '/etc/conserver.cf';
  const writtenAt = () => node.run(['stat', '-c', '%y', file]);
  succeeds(t, await act(agents, 'start', consoles));
  await xcat(node, 'chdef', '-t', 'node', 'cn1', 'cons=');
  succeeds(t, await act(agents, 'stop', consoles));
  await node.run(['rm', `${notes}/service-conserver.json`]);
  succeeds(t, await act(agents, 'start', consoles), 'no node has a console');
  const written = await writtenAt();
  succeeds(t, await agents.monitor(agent, consoles), 'the monitor does not expect a console server');
  succeeds(t, await act(agents, 'stop', consoles));
  succeeds(t, await act(agents, 'start', consoles), 'the next management node');
  t.equal(await writtenAt(), written, 'the configuration was not regenerated');

  await xcat(node, 'chdef', '-t', 'node', 'cn1', 'cons=ipmi');
  await xcat(node, 'makeconservercf');
  succeeds(t, await act(agents, 'stop', consoles));
  await node.run(['rm', file]);
  succeeds(t, await act(agents, 'start', consoles), 'the next one, with the first console');
  t.match(await node.readFile(file), 'console cn1 ');
  t.equal((await node.exec(['systemctl', 'is-active', 'conserver-server'])).stdout, 'active\n');
}

/** Only xcatd can regenerate the configuration, and only this monitor would notice that it has not. */
async function regeneratesOnceXcatdIsBack(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const others = { except: 'network' };
  const network = { except: 'xcatd,consoles' };
  const beside = { env: { OCF_RESOURCE_INSTANCE: 'xcat-network' }, timeoutMs: 300_000 };
  const monitor = () => agents.call(agent, 'monitor', network, { ...beside, interval: 20_000 });
  succeeds(t, await act(agents, 'start', others));
  succeeds(t, await agents.call(agent, 'start', network, beside));
  succeeds(t, await agents.call(agent, 'stop', network, beside));
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['rm', `${sharedDirectory}/etc/bind/named.conf`, `${notes}/accepted-named.json`]);
  succeeds(t, await agents.call(agent, 'start', network, beside), 'the other services start');
  succeeds(t, await monitor(), 'the monitor succeeds while xcatd is down, which xcat-services reports');
  await node.run(['systemctl', 'start', 'xcatd']);
  ends(t, await monitor(), 1, 'service-down', 'the monitor fails once xcatd could regenerate the configuration');
  succeeds(t, await agents.call(agent, 'stop', network, beside));
  succeeds(t, await agents.call(agent, 'start', network, beside), "the cluster's restart");
  t.match(await node.run(['dig', '+short', '@10.88.0.100', 'cn1.xl.test']), '10.88.0.11');
  succeeds(t, await monitor());
  succeeds(t, await agents.call(agent, 'stop', network, beside));
}

/** As when xcatha-setup adds xcat-network to a running group of an earlier release. */
async function takenOver(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const beside = { env: { OCF_RESOURCE_INSTANCE: 'xcat-network' }, timeoutMs: 300_000 };
  const network = (action: string) => agents.call(agent, action, { ...few, except: 'xcatd,consoles' }, beside);
  const isAttached = async () => (await node.exec(['mountpoint', '/var/lib/bind'])).code === 0;
  succeeds(t, await act(agents, 'start', few));
  succeeds(t, await network('start'));
  succeeds(t, await act(agents, 'stop', { ...few, except: 'network' }));
  t.ok(await isAttached(), 'the zones stay attached');
  t.match(await node.run(['dig', '+short', '@10.88.0.100', 'cn1.xl.test']), '10.88.0.11');
  succeeds(t, await network('stop'));
  t.notOk(await isAttached(), 'until xcat-network stops');
}
