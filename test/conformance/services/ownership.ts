import type { Test } from 'tap';
import { type AgentNode, ends, succeeds } from '../agent-node';
import { fault } from '../faults';
import { act, agent, type Cases, never, running, startBelow, stopBelow, xcat } from './stage';

/** Daemons that run on the wrong data, and restarts from outside the cluster. */
export const ownership: Cases = {
  'daemons that were started on local data are restarted': startedBefore,
  'the deep monitor fails if xcatd has other tables open than those in /etc/xcat': otherTables,
  'a manual restart does not fail the monitor': restartedByHand,
  'a changed site.master only degrades the resource': otherMaster,
};

/** The daemons that an xCAT upgrade or an administrator may have started on a passive node. */
const daemons = ['xcatd', 'named', 'isc-dhcp-server', 'conserver-server'] as const;

async function startedBefore(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await stopBelow(t, agents);
  // Only while the package manager has its lock may xCAT's commands run on a passive node.
  const upgrade = 'systemctl start xcatd; chtab key=whose site.value=of-the-passive-node; makedhcp -n';
  await xcat(node, 'sh', '-ec', 'exec 9>>/var/lib/dpkg/lock; sh -ec "$0" 9>&-; exit', upgrade);
  for (const unit of daemons.slice(1)) await node.exec(['systemctl', 'start', unit]);
  const before = await mainPids(agents);
  t.not(before.named, '0', 'named runs');
  await startBelow(t, agents);
  t.strictSame(
    (await running(node)).filter((name) => name.startsWith('xcatd')),
    [],
    'xcatd ends before the data comes',
  );
  succeeds(t, await act(agents, 'start'));
  const after = await mainPids(agents);
  for (const unit of daemons) if (before[unit] !== '0') t.not(after[unit], before[unit], `${unit} was restarted`);
  t.notMatch(await xcat(node, 'tabdump', 'site'), 'of-the-passive-node', 'xcatd works on the shared tables');
  succeeds(t, await agents.monitor(agent, {}, 10), 'monitor at depth 10');
  succeeds(t, await act(agents, 'start', never), 'start again');
  t.strictSame(await mainPids(agents), after, 'what was started on this data stays');
}

async function mainPids({ node }: AgentNode): Promise<Record<string, string>> {
  const pids = daemons.map(async (unit) => {
    const { stdout } = await node.exec(['systemctl', 'show', '--property=MainPID', '--value', unit]);
    return [unit, stdout.trim()] as const;
  });
  return Object.fromEntries(await Promise.all(pids));
}

/** Replaces the tables while xcatd keeps the original ones open. */
async function otherTables(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const alone = { ...never, services: 'xcatd' };
  succeeds(t, await act(agents, 'start', alone));
  const place = (await node.run(['readlink', '-f', '/etc/xcat'])).trim();
  const copy = '/root/xcat-copy';
  await node.run(['cp', '-a', place, copy]);
  await node.run(['mount', '--bind', copy, place]);
  const outcome = await agents.monitor(agent, alone, 10);
  await node.run(['umount', place]);
  await node.run(['rm', '-r', copy]);
  const situation = 'xcatd has other tables open than those in /etc/xcat';
  fault(t, outcome, { agent, situation, action: 'monitor 10', code: 1, id: 'wrong-data' });
  succeeds(t, await agents.monitor(agent, alone, 10));
}

async function restartedByHand(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start'));
  // The delays make the monitor coincide with the stop or the start of xcatd. It must pass in every case.
  for (const [depth, afterMs] of [
    [0, 100],
    [10, 2500],
  ] as const) {
    await node.run(['systemctl', 'restart', '--no-block', 'xcatd', 'named']);
    await new Promise((resolve) => setTimeout(resolve, afterMs));
    const outcome = await agents.call(agent, 'monitor', {}, { interval: 20_000, depth, timeoutMs: 120_000 });
    ends(t, outcome, 0, undefined, `depth ${depth}, ${afterMs} ms after systemctl restart`);
  }
}

/** It does not take the management node down, neither at once nor at its next start. */
async function otherMaster(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  succeeds(t, await act(agents, 'start'));
  await xcat(node, 'chtab', 'key=master', 'site.value=10.88.0.250');
  const told = async (situation: string) =>
    fault(t, await agents.monitor(agent, {}, 10), {
      ...{ agent, situation, action: 'monitor 10', code: 190, id: 'master-changed' },
    });
  await told('site.master was changed to another address');
  succeeds(t, await act(agents, 'stop'));
  succeeds(t, await act(agents, 'start'), 'a start with it');
  t.match(await node.run(['dig', '+short', '@10.88.0.100', 'cn1.xl.test']), '10.88.0.11', 'DNS answers');
  await told('site.master was changed before the start');
  await xcat(node, 'chtab', 'key=master', 'site.value=10.88.0.100');
  succeeds(t, await agents.monitor(agent, {}, 10), 'corrected, all is well');
}
