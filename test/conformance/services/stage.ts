import { type Test, test } from 'tap';
import { keysSnapshot, namesSnapshot } from '../../cluster/support/snapshots';
import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import {
  type AgentName,
  type AgentNode,
  agentNode,
  type CallResult,
  casesOf,
  ends,
  type Parameters,
  runtimes,
  sharedDirectory,
  succeeds,
} from '../agent-node';

export const agent = 'xcat-services';
/** The units that the cluster owns, in the catalogue's order. The lab's own chrony runs on every node. */
export const units = ['xcatd', 'named', 'isc-dhcp-server', 'conserver-server', 'apache2'];
/** Skips regeneration, which cuts the start to a third of the time. */
export const never: Parameters = { regenerate: 'never' };

/** The members of the group before this one. */
export const below: readonly [AgentName, Parameters][] = [
  ['xcat-vip', { ip: '10.88.0.100', nic: 'eth0', hostname: 'xcatmn', conflict_check: 'no' }],
  ['xcat-shareddata', { directory: sharedDirectory }],
  ['xcat-db', {}],
];

/** The cases by title. Each begins with only the preceding group members started, and must leave them started. */
export type Cases = Readonly<Record<string, (t: Test, agents: AgentNode) => Promise<void>>>;

/** Tests both builds with these cases, in a lab of this name. CONFORMANCE_CASE selects cases by parts of their names, separated by `|`. */
export function testServices(labName: string, cases: Cases): void {
  const lab = agentNode(labName, { setUp: true });
  const chosen = process.env.CONFORMANCE_CASE;
  for (const runtime of runtimes) {
    test(`xcat-services, built for ${runtime}`, async (t) => {
      const agents = await lab;
      await agents.install(runtime);
      await onStage(t, agents, async () => {
        for (const [name, run] of casesOf(runtime, cases)) {
          if (chosen && !chosen.split('|').some((words) => name.includes(words))) continue;
          await t.test(name, (t) => perform(t, agents, run));
        }
      });
    });
  }
}

/** Starts the preceding members, runs the cases and stops the members. Asserts that the local files are unchanged. */
async function onStage(t: Test, agents: AgentNode, play: () => Promise<void>): Promise<void> {
  const before = await ownSnapshot(agents.node);
  await startBelow(t, agents);
  await play();
  await stopBelow(t, agents);
  t.equal(await ownSnapshot(agents.node), before, "the node's own names and keys are as before, byte for byte");
}

/** Runs a case, stops the services, and asserts that nothing is left. */
async function perform(t: Test, agents: AgentNode, run: Cases[string]): Promise<void> {
  const asManagementNode = await namesSnapshot(agents.node);
  const keys = await keysSnapshot(agents.node);
  await run?.(t, agents).catch(async (error: unknown) => {
    t.error(error);
    // An aborted case must not fail the next one.
    await startBelow(t, agents);
  });
  succeeds(t, await act(agents, 'stop'), 'stop');
  ends(t, await act(agents, 'monitor'), 7, undefined, 'probe');
  t.strictSame(await running(agents.node), [], 'none of the services is left');
  t.equal(await namesSnapshot(agents.node), asManagementNode, 'the name files are as before its start');
  t.equal(await keysSnapshot(agents.node), keys, "so are root's keys");
}

async function ownSnapshot(node: LabNode): Promise<string> {
  return `${await namesSnapshot(node)}\n${await keysSnapshot(node)}`;
}

export async function startBelow(t: Test, agents: AgentNode): Promise<void> {
  for (const [name, parameters] of below) succeeds(t, await agents.call(name, 'start', parameters), name);
}

export async function stopBelow(t: Test, agents: AgentNode): Promise<void> {
  for (const [name, parameters] of [...below].reverse()) {
    succeeds(t, await agents.call(name, 'stop', parameters), name);
  }
}

/** An action with the time that the agent advertises; a monitor is a probe. */
export function act(
  agents: AgentNode,
  action: 'start' | 'stop' | 'monitor',
  parameters: Parameters = {},
): Promise<CallResult> {
  return agents.call(agent, action, parameters, { timeoutMs: action === 'start' ? 600_000 : 300_000 });
}

/** Which of the units have processes or wait to be started again. */
export async function running(node: LabNode, among: readonly string[] = units): Promise<string[]> {
  const states = (await node.exec(['systemctl', 'is-active', ...among])).stdout.split('\n');
  const active = among.filter((_unit, index) => !['inactive', 'failed'].includes(states[index] ?? ''));
  const stray = await node.exec(['pgrep', '--full', '--list-full', '^xcatd: ']);
  return [...active, ...stray.stdout.split('\n').filter(Boolean)];
}

/** Repeats the monitor until it returns this code. A killed process takes a moment to exit. */
export function monitorUntil(agents: AgentNode, code: number, depth = 0): Promise<CallResult> {
  const monitor = () => agents.monitor(agent, {}, depth);
  return waitFor(monitor, (outcome) => outcome.code === code, `the monitor returns ${code}`);
}

/** What the agent has logged since a moment that the clock of the node names. */
export async function logSince(node: LabNode, since: string): Promise<string> {
  return (await node.exec(['journalctl', '-t', `${agent}(${agent})`, '-o', 'cat', '--since', since])).stdout;
}

/** Now, by the clock of the node. */
export async function clock(node: LabNode): Promise<string> {
  return (await node.run(['date', '+@%s'])).trim();
}

/** Runs an xCAT command with the environment of a login. */
export function xcat(node: LabNode, ...words: string[]): Promise<string> {
  return node.run(['bash', '-c', '. /etc/profile.d/xcat.sh; exec "$@"', 'bash', ...words]);
}
