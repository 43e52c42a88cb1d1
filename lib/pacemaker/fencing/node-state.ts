import { Deadline } from '../../ocf/deadline';
import { thisNode } from '../access';
import { type ClusterState, clusterState } from '../crm-mon';
import { pacemakerRuns } from '../installation';

// What Pacemaker knows about the fencing of a node. Nothing here throws: a cluster that does not answer proves nothing.

/** Undefined when the cluster does not answer. */
export function tryClusterState(deadline: Deadline): Promise<ClusterState | undefined> {
  return clusterState([], { deadline: deadline.within(10_000) }).catch(() => undefined);
}

/** Whether this node is to be fenced although it is online, as after a failed stop. */
export async function isToBeFenced(): Promise<boolean> {
  const deadline = Deadline.in(5000);
  const [self, state] = await Promise.all([thisNode({ deadline }).catch(() => undefined), tryClusterState(deadline)]);
  return state?.nodes.some(({ name, isMember, unclean }) => name === self && isMember && unclean) ?? false;
}

/**
 * Pacemaker goes on monitoring an unmanaged resource, whose administrator may be working on the files of a stopped server. Undefined if
 * Pacemaker runs and does not answer.
 */
export async function isUnmanaged(resource: string, deadline: Deadline): Promise<boolean | undefined> {
  const state = await tryClusterState(deadline);
  if (!state) return pacemakerRuns() ? undefined : false;
  return state.resources.some(({ id, managed }) => id === resource && !managed);
}

/** What a cluster with fencing can guarantee about one of its nodes. */
export type NodeGuarantee =
  /** It is not online, and no fencing of it is pending. */
  | 'dead'
  /** It runs no part of the resource that is starting here: either the stop succeeded there, or the node was fenced. */
  | 'clear';

/** Whether the cluster guarantees `that` for the node. Always false without fencing. */
export async function queryNodeGuarantee(node: string, that: NodeGuarantee, deadline: Deadline): Promise<boolean> {
  const state = await tryClusterState(deadline);
  return state !== undefined && hasNodeGuarantee(state, node, that);
}

export function hasNodeGuarantee({ fencingEnabled, nodes }: ClusterState, node: string, that: NodeGuarantee): boolean {
  return (
    fencingEnabled && nodes.some((one) => one.name === node && !one.unclean && (that === 'clear' || !one.isMember))
  );
}

/** Whether the cluster has fencing and quorum, and neither it nor the node is in maintenance. The fencer checks none of this. */
export function isFencingAllowed(
  { fencingEnabled, mayAct, maintenanceMode, nodes }: ClusterState,
  node: string,
): boolean {
  return fencingEnabled && mayAct && !maintenanceMode && nodes.some((one) => one.name === node && !one.maintenance);
}
