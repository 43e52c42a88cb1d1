import { corosyncNodes } from '../../pacemaker/corosync';
import { isSameNode } from '../../pacemaker/fencing/devices';
import type { Cluster } from '../facts/cluster';
import { type Finding, problem } from '../finding';

/**
 * Nodes that have been taken out of corosync.conf, and that Pacemaker still has. In some releases, such as 2.1.5, crm_node --remove does
 * not reach the controller, which enters the node again whenever another one joins. A node that awaits fencing does not count: it may
 * still be running.
 */
export function unlistedNodes({ situation }: Pick<Cluster, 'situation'>, corosync: string): string[] {
  const listed = corosyncNodes(corosync).map(({ name }) => name);
  if (listed.length === 0 || listed.includes(undefined)) return [];
  return situation.nodes
    .filter(({ name, isMember, unclean }) => !isMember && !unclean && !listed.some((one = '') => isSameNode(one, name)))
    .map(({ name }) => name);
}

export function unlistedFinding(node: string): Finding {
  return problem(
    `${node} is no longer in corosync.conf, but Pacemaker would wait to fence it after a restart of the cluster`,
    `run crm_node --force --remove ${node}; if it comes back, restart Pacemaker on each node while that is passive, and repeat it`,
  );
}
