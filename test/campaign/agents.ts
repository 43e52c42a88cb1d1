import { setTimeout as sleep } from 'node:timers/promises';
import type { LabNode } from '../lab';
import { argumentsOf, childrenOf, identify, isAlive, kill, type ProcessId } from '../lab/processes';

/**
 * Waits until the cluster runs an action of one of our agents on a node, then for `first`, and kills the agent, or the first one after
 * that which lives so long. Returns what it has killed; where there was nothing within 15 s, it says so.
 */
export async function killAgent(
  node: LabNode,
  actions: readonly string[],
  first?: () => Promise<unknown>,
): Promise<string> {
  // A child of pacemakerd, or of init where that one has been killed.
  const children = childrenOf(node.initPid());
  const executor = [...children, ...children.flatMap(childrenOf)].find((pid) =>
    argumentsOf(pid)[0]?.endsWith('/pacemaker-execd'),
  );
  // A monitor runs for some 10 ms, a start or stop for much longer.
  const pollMs = actions.includes('monitor') ? 3 : 10;
  const deadline = performance.now() + 15_000;
  while (executor !== undefined && identify(executor) && performance.now() < deadline) {
    const agent = childrenOf(executor)
      .map(agentOf)
      .find((found) => found && actions.includes(found.action));
    if (agent) await first?.();
    if (agent && isAlive(agent.id)) {
      kill(agent.id);
      return `${agent.name} ${agent.action}`;
    }
    await sleep(pollMs);
  }
  return `no ${actions.join(' or ')}`;
}

/** A child of the executor is an agent as soon as it has become that program. */
function agentOf(pid: number): { id: ProcessId; name: string; action: string } | undefined {
  const [path = '', action = ''] = argumentsOf(pid);
  const [, name] = /\/resource\.d\/xcat\/(.+)$/.exec(path) ?? [];
  const id = identify(pid);
  return id && name ? { id, name, action } : undefined;
}
