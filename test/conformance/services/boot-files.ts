import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, succeeds } from '../agent-node';
import { act, agent, type Cases, running, xcat } from './stage';

export const bootFiles: Cases = {
  'boot files are served for as long as DHCP makes offers': aroundDhcp,
};

/** Prints the sender and the data of the first answer to a request. */
const client = `
import socket
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
client.settimeout(60)
client.sendto(b'\\0\\1boot-file\\0octet\\0', ('10.88.0.100', 69))
packet, server = client.recvfrom(600)
client.sendto(b'\\0\\4\\0\\1', server)
print(packet[4:].decode(), 'from', server[0], end='')`;

const [tftp, http, dhcp] = ['xcatha-tftp', 'apache2', 'isc-dhcp-server'];

async function aroundDhcp(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const services = 'dhcpd,http';
  const withXcatd = { services, except: 'network' };
  const beside = { env: { OCF_RESOURCE_INSTANCE: 'xcat-network' }, timeoutMs: 300_000 };
  const network = (action: string) => agents.call(agent, action, { services, except: 'xcatd,consoles' }, beside);
  const fetched = () => agents.lab.outside.run(['python3', '-c', client]);
  await node.writeFile('/tftpboot/boot-file', 'usual');
  // Debian's package enables this server, which serves another directory.
  await node.run(['systemctl', 'restart', 'tftpd-hpa']);

  succeeds(t, await network('start'));
  t.equal(await fetched(), 'usual from 10.88.0.100', 'TFTP needs no xcatd');
  const server = await property(node, tftp, 'InvocationID');
  succeeds(t, await act(agents, 'start', withXcatd));
  succeeds(t, await act(agents, 'stop', withXcatd));
  t.equal(await property(node, tftp, 'InvocationID'), server, 'xcatd ends it neither at its start nor at its stop');

  await node.run(['pkill', '-KILL', 'IN.tftpd']);
  const isRestarted = async () => (await property(node, tftp, 'NRestarts')).trim() === '1';
  await waitUntil(
    async () => (await isRestarted()) && (await property(node, tftp, 'SubState')).trim() === 'running',
    120_000,
    'systemd restarts it',
  );

  const since = await node.run(['date', '+@%s.%6N']);
  succeeds(t, await network('stop'));
  succeeds(t, await network('start'));
  const journal = await node.run(['journalctl', '_PID=1', '-o', 'cat', '--since', since.trim()]);
  const events = journal.match(/^(Start|Stopp)(ing|ed) [\w-]+/gm) ?? [];
  const isBefore = (one: string, other: string) => events.includes(one) && events.indexOf(one) < events.indexOf(other);
  for (const unit of [tftp, http]) {
    t.ok(isBefore(`Stopped ${dhcp}`, `Stopping ${unit}`), `${unit} stops after DHCP`, { events });
    t.ok(isBefore(`Started ${unit}`, `Starting ${dhcp}`), `${unit} starts before DHCP`, { events });
  }
  const stops = (await node.readFile('/var/log/apache2/error.log')).match(/caught SIG\w+/g);
  t.equal(stops?.at(-1), 'caught SIGTERM', 'the web server did not stop gracefully, which waits for downloads');

  await node.run(['sh', '-c', 'mkdir "/tftpboot/new root" && printf other >"/tftpboot/new root/boot-file"']);
  await xcat(node, 'chtab', 'key=tftpflags', 'site.value=-l -s "/tftpboot/new root"');
  succeeds(t, await act(agents, 'start', withXcatd));
  t.equal(await fetched(), 'other from 10.88.0.100', 'it follows the site table');
  await xcat(node, 'chtab', '-d', 'key=tftpflags', 'site');
  succeeds(t, await act(agents, 'start', withXcatd));
  t.equal(await fetched(), 'usual from 10.88.0.100');

  succeeds(t, await network('stop'));
  t.notMatch((await running(node, [tftp, 'xcatha-clients'])).join(), /xcatha/, "xcatha's own units are stopped");
  await node.run(['rm', '-r', '/tftpboot/boot-file', '/tftpboot/new root']);
}

function property(node: LabNode, unit: string, name: string): Promise<string> {
  return node.run(['systemctl', 'show', '--value', `--property=${name}`, unit]);
}
