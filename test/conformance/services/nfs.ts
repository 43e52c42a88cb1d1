import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, ends, sharedDirectory, succeeds } from '../agent-node';
import { act, agent, type Cases, monitorUntil, never } from './stage';
import { nfsLog, nfsServer } from './standins';

/** NFS, by a stand-in for exportfs and the unit. test/kernel has the real server and its clients. */
export const nfsExports: Cases = {
  'the NFS server is started and monitored only if shared data is exported': sharedExports,
  "an NFS server that also has the host's own exports keeps running after a stop": guest,
};

const started = 'start as xcat-management-node';

async function sharedExports(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await nfsServer.install(node);
  await node.writeFile('/etc/exports', '/srv *(ro)\n');
  succeeds(t, await act(agents, 'start', never));
  t.notOk(await isActive(agents), 'not where /etc/exports names nothing of the shared data');
  succeeds(t, await act(agents, 'stop'));

  await node.writeFile('/etc/exports', '/install *(rw,no_root_squash)\n/tftpboot 10.88.0.0/24(rw)\n');
  await node.run(['systemctl', 'enable', 'nfs-server']);
  succeeds(t, await act(agents, 'start', never));
  const attached = `/install is ${sharedDirectory}/install, clients are held`;
  t.strictSame(await log(agents), [`exportfs -r (${attached})`, started, `exportfs -ra (${attached})`]);
  t.notMatch(await node.run(['nft', 'list', 'tables']), 'xcatha_nfs', 'clients are served');
  t.not((await node.exec(['systemctl', 'is-enabled', 'nfs-server'])).stdout.trim(), 'enabled');
  succeeds(t, await agents.monitor(agent));
  await node.run(['systemctl', 'stop', 'nfs-mountd']);
  await says(t, agents, /unit nfs-mountd has no process/);
  await node.run(['systemctl', 'start', 'nfs-mountd']);
  await node.run(['exportfs', '-u', '*:/install']);
  await says(t, agents, /no longer exported: \/install$|no longer exported: \/install /);
  await node.run(['exportfs', '-ra']);
  succeeds(t, await agents.monitor(agent), 'well again');

  await node.run(['truncate', '--size=0', nfsLog]);
  succeeds(t, await act(agents, 'stop'));
  t.strictSame(await log(agents), ['stop', `exportfs -au (${attached})`], 'first the server, then the exports');
  t.notMatch(await node.readFile('/etc/exports'), /^\//m, 'the node would export nothing');
  t.notOk(await isActive(agents));
  t.equal(await node.readFile('/var/lib/nfs/etab'), '');
  await nfsServer.remove(node);
}

async function guest(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await nfsServer.install(node);
  await node.writeFile('/etc/exports', '/install *(rw,no_root_squash)\n/missing *(ro)\n');
  await node.run(['systemctl', 'enable', '--now', 'nfs-server']);
  await waitUntil(() => isActive(agents), 120_000, 'the NFS server runs');
  succeeds(t, await act(agents, 'start', never));
  succeeds(t, await agents.monitor(agent));
  t.match((await log(agents)).at(-1), /^exportfs -ra/, 'the attached paths are exported again');
  for (const end of ['with what start knew', 'with all forgotten']) {
    if (end !== 'with what start knew') await node.run(['rm', '/run/resource-agents/xcatha/services.json']);
    succeeds(t, await act(agents, 'stop'), end);
    t.ok(await isActive(agents), 'the server goes on');
    t.equal((await log(agents)).at(-1), started, 'after a restart');
    t.match(await node.readFile('/var/lib/nfs/etab'), /^\/missing\t[^\n]*\n$/, "the site's other exports remain");
    t.equal((await node.exec(['systemctl', 'is-enabled', 'nfs-server'])).stdout.trim(), 'enabled', 'as at boot');
    if (end === 'with what start knew') succeeds(t, await act(agents, 'start', never));
  }
  await node.run(['systemctl', 'stop', 'nfs-server']);
  await nfsServer.remove(node);
}

async function isActive({ node }: AgentNode): Promise<boolean> {
  return (await node.exec(['systemctl', 'is-active', 'nfs-server'])).stdout.trim() === 'active';
}

async function log({ node }: AgentNode): Promise<string[]> {
  return (await node.readFile(nfsLog)).trim().split('\n');
}

async function says(t: Test, agents: AgentNode, text: RegExp): Promise<void> {
  const outcome = await monitorUntil(agents, 190);
  ends(t, outcome, 190, 'service-degraded');
  t.match(outcome.reason?.replace(/^\[\S+\] /, ''), text);
}
