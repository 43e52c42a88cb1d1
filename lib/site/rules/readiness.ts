import { commandsFor, groupId } from '../../cluster/configuration/model';
import { groupResources } from '../../cluster/configuration/resources';
import { bans, stoppedOnPurpose } from '../../cluster/state/group';
import { failCounts } from '../../cluster/state/history';
import type { NodeStatus, ResourceStatus } from '../../cluster/state/situation';
import { type Cib, clusterProperty, findResource, isFalse, valuesOf } from '../../host/cluster/cib';
import { corosyncConf, keepsQuorumAlone } from '../../host/corosync';
import type { Cluster } from '../facts/cluster';

// What the cluster can do with the group. xcatha-failover refuses by these rules, `check` and `status` show them.

/** Something that is not well, and what to do about it. */
export interface Obstacle {
  readonly text: string;
  readonly advice: string;
}

/** What keeps the surviving one of two nodes from taking over, by corosync.conf; undefined where nothing does. */
export function quorumObstacle(cib: Cib, corosync: string): Obstacle | undefined {
  if (keepsQuorumAlone(corosync) || ignoresQuorum(cib)) return undefined;
  return {
    text: 'when one node is lost, the other one has no quorum, and stops all resources',
    advice: `add "two_node: 1" to the section quorum of ${corosyncConf}, on both nodes, and restart the cluster`,
  };
}

/** Why a node that boots alone may start the group beside a node that has it; undefined where it does not. */
export function startupObstacle(cib: Cib): Obstacle | undefined {
  if (!isFalse(clusterProperty(cib, 'startup-fencing'))) return undefined;
  return {
    text: 'startup-fencing=false: a node that boots alone takes those that it does not see for switched off',
    advice: 'crm configure property startup-fencing=true',
  };
}

function ignoresQuorum(cib: Cib): boolean {
  return clusterProperty(cib, 'no-quorum-policy') === 'ignore';
}

/** What keeps the cluster from starting or moving the group, whichever node it is to go to. `id` is that of the failover's refusal. */
export function groupObstacles({ cib, situation }: Pick<Cluster, 'cib' | 'situation'>) {
  const found: (Obstacle & { readonly id: 'no-quorum' | 'group-unmanaged' | 'group-stopped' })[] = [];
  // Not by crm_mon: it says nothing of it while the cluster elects who decides.
  if (cib.configuration.parent?.attributes['have-quorum'] === '0' && !ignoresQuorum(cib)) {
    const advice =
      'bring the other nodes back (corosync-quorumtool and corosync-cfgtool -s show them), or go on without them: docs/guide/troubleshooting.md, "A node or the network"';
    found.push({ id: 'no-quorum', text: 'this part of the cluster has no quorum, so it starts nothing', advice });
  }
  const isKept = ({ nodes }: ResourceStatus) =>
    situation.nodes.some((one) => one.maintenance && nodes.includes(one.name));
  const unmanaged = situation.resources.filter(({ managed }) => !managed);
  const blocked = unmanaged.filter((resource) => resource.blocked);
  const others = unmanaged.filter((resource) => !resource.blocked && !isKept(resource)).map(({ id }) => id);
  const whenDone = 'when the work is done,';
  if (situation.maintenanceMode) {
    const advice = `${whenDone} crm configure property maintenance-mode=false`;
    found.push({ id: 'group-unmanaged', text: 'the cluster is in maintenance mode, so nothing fails over', advice });
  } else if (blocked.length > 0) {
    const names = blocked.map(({ id }) => id);
    const advice = `look at why, then ${commandsFor('crm resource cleanup', names)}`;
    found.push({
      id: 'group-unmanaged',
      text: `did not stop, so the cluster leaves it alone: ${names.join(', ')}`,
      advice,
    });
  } else if (others.length > 0) {
    const manage = commandsFor('crm resource manage', others);
    const advice = `${whenDone} ${manage}, ${commandsFor('crm resource maintenance', others, ' off')}`;
    found.push({ id: 'group-unmanaged', text: `unmanaged, so it does not move: ${others.join(', ')}`, advice });
  } else if (unmanaged.length > 0) {
    const node = situation.nodes.find(({ maintenance, name }) => maintenance && unmanaged[0]?.nodes.includes(name));
    const { text = '', advice = '' } = nodeObstacle(node) ?? {};
    found.push({ id: 'group-unmanaged', text: `${node?.name} ${text}, so the management node does not move`, advice });
  }
  for (const id of stoppedOnPurpose(cib)) {
    const text = `${id} has been stopped by an administrator`;
    found.push({ id: 'group-stopped', text, advice: `crm resource start ${id}` });
  }
  return found;
}

/** Why the cluster cannot run the group on a node, to be read behind its name; undefined where it can. */
export function nodeObstacle(node: NodeStatus | undefined): Obstacle | undefined {
  if (node?.unclean) {
    const confirm = node.online
      ? ''
      : `, or, if ${node.name} is certainly switched off, stonith_admin --confirm ${node.name}`;
    const advice = `no takeover before fencing succeeds: look at the fencing devices (stonith_admin --history '*')${confirm}`;
    return { text: 'has failed and is not yet known to be off', advice };
  }
  if (!node?.online) return { text: 'is not online', advice: 'until it is back, nothing can fail over to it' };
  if (node.standby) return { text: 'is in standby', advice: `when its repair is done, crm node online ${node.name}` };
  if (!node.maintenance) return undefined;
  return { text: 'is in maintenance', advice: `when the work is done, crm node ready ${node.name}` };
}

/** Why a node cannot become the management node, to be read behind its name: its state, a constraint, or failures; undefined where it can. */
export function unfitness({ cib, situation }: Pick<Cluster, 'cib' | 'situation'>, name: string): string | undefined {
  const ban = bans(cib).find(({ node }) => node === name);
  const obstacle = nodeObstacle(situation.nodes.find((node) => node.name === name));
  const barring = failCounts(cib).find(
    ({ node, resource, count }) => node === name && isInGroup(resource) && hasFailedTooOften(cib, resource, count),
  );
  if (obstacle ?? ban) return obstacle?.text ?? `is kept off by the constraint ${ban?.id}`;
  return (
    barring && `is kept off by failures of ${barring.resource} (after the repair: crm resource cleanup ${groupId})`
  );
}

function isInGroup(resource: string): boolean {
  return groupResources.some(({ name }) => name === resource);
}

/** A failed start counts as infinitely many failures. */
function hasFailedTooOften(cib: Cib, resource: string, count: string): boolean {
  const members = [findResource(cib, resource), findResource(cib, groupId)].filter((one) => one !== undefined);
  const [threshold] = members.flatMap((one) => valuesOf(one, 'meta_attributes')['migration-threshold'] ?? []);
  const limit = Number(threshold) || Number.POSITIVE_INFINITY;
  return count === 'INFINITY' || Number(count) >= limit;
}

/** The other nodes that can become the management node, and why the rest cannot. */
export function successors(cluster: Cluster, node: string): { readonly fit: readonly string[]; readonly why: string } {
  const others = cluster.clusterNodes.filter((name) => name !== node);
  const unfit = others.filter((name) => unfitness(cluster, name) !== undefined);
  const why = unfit.map((name) => `${name} ${unfitness(cluster, name)}`).join(', ');
  return { fit: others.filter((name) => !unfit.includes(name)), why: why || 'the cluster has only this one' };
}
