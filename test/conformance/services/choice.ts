import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { type AgentNode, ends, succeeds } from '../agent-node';
import { act, agent, type Cases, clock, logSince, monitorUntil, never, running, xcat } from './stage';
import { goconserver } from './standins';

/** The selection of services and of their implementations. */
export const choice: Cases = {
  'named is not started without site.domain': withoutDomain,
  'an invalid name in /etc/hosts only degrades the resource': oddName,
  'site.dhcpbackend=kea replaces ISC dhcpd with Kea': kea,
  'start restarts a name server that does not listen on the virtual address': earlyNameServer,
  'the services start on an unknown distribution': unknownDistribution,
  'of two installed console servers, the one last used starts': consoleServers,
};

async function withoutDomain(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await xcat(node, 'chtab', 'key=domain', 'site.value=');
  const since = await clock(node);
  // makedhcp still runs. Whether it works without a domain is up to xCAT.
  const patience = { critical: 'xcatd,named', retries: '1' };
  succeeds(t, await act(agents, 'start', { services: 'xcatd,named,dhcpd', regenerate: 'always', ...patience }));
  await xcat(node, 'chtab', 'key=domain', 'site.value=xl.test');
  await xcat(node, 'makedhcp', '-n');
  const log = await logSince(node, since);
  t.match(log, /named is not started: site\.domain is not set/);
  t.match(log, /start dhcpd \[(Passed|Failed)\]/);
  t.strictSame(await runs(node, ['named']), []);
  const outcome = await agents.monitor(agent, { critical: 'xcatd' });
  t.notMatch(outcome.reason ?? '', 'named', 'the monitor does not report named');
}

/** named refuses the name, so makedns fails, but the start succeeds. */
async function oddName(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const few = { services: 'xcatd,named', retries: '1', regenerate: 'always' };
  succeeds(t, await act(agents, 'start', few), 'once without it: there is a zone');
  succeeds(t, await act(agents, 'stop', few));
  // The run with the other build has deleted the line, and a start would leave it out for that reason.
  await node.run(['rm', '-f', '/shared/xcat/.xcatha/luggage/hosts-history.json']);
  await node.run(['sed', '-i', '$a 10.88.0.44 printer-', '/etc/hosts']);
  succeeds(t, await act(agents, 'start', few), 'with it');
  const outcome = await agents.monitor(agent, few);
  ends(t, outcome, 190, 'make-outdated', 'the monitor reports the name');
  t.match(outcome.reason, /^\[make-outdated\] named may lack entries: .*printer-/);
  await node.run(['sed', '-i', '/printer-/d', '/etc/hosts']);
  succeeds(t, await act(agents, 'stop', few));
  succeeds(t, await act(agents, 'start', few), 'and without it again');
  succeeds(t, await agents.monitor(agent, few), 'all is well');
}

async function kea(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const units = ['isc-dhcp-server', 'kea-dhcp4-server'];
  const few = { services: 'xcatd,dhcpd' };
  succeeds(t, await act(agents, 'start', few));
  await xcat(node, 'chtab', 'key=dhcpbackend', 'site.value=kea');
  succeeds(t, await act(agents, 'start', few), 'with the other one running');
  t.strictSame(await runs(node, units), ['kea-dhcp4-server'], 'ISC dhcpd was stopped');
  t.match(await xcat(node, 'makedhcp', '-q', 'cn1'), '10.88.0.11', 'it knows the compute node');
  t.match(await node.run(['ss', '-Hlunp', 'sport = :67']), 'kea-dhcp4');
  for (const unit of units) t.not((await node.exec(['systemctl', 'is-enabled', unit])).stdout.trim(), 'enabled', unit);
  succeeds(t, await agents.monitor(agent, few));
  await node.run(['systemctl', 'stop', 'kea-dhcp4-server']);
  ends(t, await monitorUntil(agents, 190), 190, 'service-stopped', 'it is lost');
  succeeds(t, await act(agents, 'start', { ...few, ...never }), 'and comes back');
  await node.run(['rm', '/run/resource-agents/xcatha/services.json']);
  succeeds(t, await act(agents, 'stop', few));
  t.strictSame(await runs(node, units), [], 'stop ends the server even without its saved state');

  // The configured DHCP server is missing, so the installed one runs and the log says so.
  const files = ['/usr/lib/systemd/system/kea-dhcp4-server.service', '/etc/init.d/kea-dhcp4-server'];
  const hidden = 'for file; do mv "$file" "/run/away$(dirname "$file" | tr / _)"; done; systemctl daemon-reload';
  await node.run(['sh', '-c', hidden, 'sh', ...files]);
  const since = await clock(node);
  succeeds(t, await act(agents, 'start', { ...few, ...never }));
  t.match(await logSince(node, since), /DHCP by isc: kea \(site\.dhcpbackend says so\) is not installed/);
  t.strictSame(await runs(node, units), ['isc-dhcp-server']);
  const shown = 'for file; do mv "/run/away$(dirname "$file" | tr / _)" "$file"; done; systemctl daemon-reload';
  await node.run(['sh', '-c', shown, 'sh', ...files]);
  await xcat(node, 'chtab', '-d', 'key=dhcpbackend', 'site');
}

async function earlyNameServer(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start', { ...never, services: 'xcatd,named' }));
  // Make named listen on loopback only, as if it had scanned the interfaces before the address was added.
  const options = '/etc/bind/named.conf';
  const text = await node.readFile(options);
  t.match(text, 'directory "/var/lib/bind/";', 'the configuration is what makedns wrote');
  await node.run(['sed', '-i', 's#directory.*#&\\n\\tlisten-on { 127.0.0.1; };#', options]);
  await node.run(['rndc', 'reconfig']);
  await node.run(['sed', '-i', '/listen-on/d', options]);
  const before = await node.run(['systemctl', 'show', '-p', 'MainPID', 'named']);
  succeeds(t, await act(agents, 'start', { ...never, services: 'xcatd,named' }));
  const after = await node.run(['systemctl', 'show', '-p', 'MainPID', 'named']);
  t.not(after, before, 'named was restarted');
  t.match(await node.run(['dig', '+short', '@10.88.0.100', 'cn1.xl.test']), '10.88.0.11');
  succeeds(t, await act(agents, 'start', { ...never, services: 'xcatd,named' }));
  t.equal(await node.run(['systemctl', 'show', '-p', 'MainPID', 'named']), after, 'one that answers is left alone');
}

async function unknownDistribution(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await node.writeFile('/run/os-release', 'ID=frobix\nVERSION_ID=7\n');
  await node.run(['mount', '--bind', '/run/os-release', '/usr/lib/os-release']);
  succeeds(t, await act(agents, 'start', { ...never, services: 'xcatd,dhcpd,http' }));
  succeeds(t, await agents.monitor(agent, {}, 10));
  succeeds(t, await act(agents, 'stop'));
  await node.run(['umount', '/usr/lib/os-release']);
}

async function consoleServers(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await goconserver.install(node);
  await node.run(['touch', '/etc/conserver.cf']);
  const units = ['conserver-server', 'goconserver'];
  succeeds(t, await act(agents, 'start'));
  t.strictSame(
    await runs(node, units),
    ['conserver-server'],
    "xCAT's configuration for it is on this node, for the other there is none",
  );
  await xcat(node, 'sh', '-c', 'systemctl stop conserver-server && makegocons');
  ends(t, await monitorUntil(agents, 190), 190, 'service-degraded', 'an administrator changes to the other one');
  succeeds(t, await act(agents, 'stop'));
  t.strictSame(await runs(node, units), [], 'both are ended');
  t.equal((await node.exec(['systemctl', 'is-failed', 'goconserver'])).stdout, 'inactive\n', 'despite its exit code');
  succeeds(t, await act(agents, 'start'));
  t.strictSame(await runs(node, units), ['goconserver'], 'the next start knows which one was in use last');
  t.match(await node.readFile('/etc/goconserver/server.conf'), /^#generated by xcat/);
  succeeds(t, await agents.monitor(agent, {}, 10));
  for (const unit of units) t.not((await node.exec(['systemctl', 'is-enabled', unit])).stdout.trim(), 'enabled', unit);
  succeeds(t, await act(agents, 'stop'));
  await goconserver.remove(node);
  succeeds(t, await act(agents, 'start'));
  t.strictSame(await runs(node, units), ['conserver-server']);
  const trusted = (await node.readFile('/etc/conserver.cf')).split('\n').filter((line) => line.includes('trusted'));
  t.match(
    trusted.join(),
    /trusted 10\.88\.0\.100;.*xcatmn/,
    'its configuration trusts the management node by address and name',
  );
}

/** Which of these units run. */
async function runs(node: LabNode, among: readonly string[]): Promise<string[]> {
  return (await running(node, among)).filter((name) => among.includes(name));
}
