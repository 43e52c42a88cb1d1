import { setTimeout as sleep } from 'node:timers/promises';
import type { LabNode } from '../lab';
import { argumentsOf, childrenOf, identify, isAlive, kill, type ProcessId } from '../lab/processes';

/**
 * Waits for an agent action on a node and then for `first`, and kills that agent or the next one that runs long enough. Returns a
 * description of what was killed, or says that no agent ran within 15 s.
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

/** Identifies a child of the executor as an agent, once it has executed the agent's program. */
function agentOf(pid: number): { id: ProcessId; name: string; action: string } | undefined {
  const [path = '', action = ''] = argumentsOf(pid);
  const [, name] = /\/resource\.d\/xcat\/(.+)$/.exec(path) ?? [];
  const id = identify(pid);
  return id && name ? { id, name, action } : undefined;
}
