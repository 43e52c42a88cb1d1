import { type ClusterAccess, queryCib } from '../../pacemaker/access';
import { type ClusterState, clusterState, type FailedAction, type ResourceStatus } from '../../pacemaker/crm-mon';
import { isAddressId, unitPrefix } from '../configuration/followers';
import { groupId } from '../configuration/model';
import { network, shareddata } from '../configuration/resources';
import { startsUnderWay } from './history';

export type { FailedAction, FencingEvent, NodeStatus, ResourceStatus } from '../../pacemaker/crm-mon';

/** The state of the cluster, as far as it concerns the management node. */
export interface Situation extends ClusterState {
  /** The resources of the group, the network resource and further addresses; none when they are not registered. */
  readonly resources: readonly ResourceStatus[];
  /** Every resource of the cluster, with one entry for each instance of a clone. */
  readonly allResources: readonly ResourceStatus[];
  /** The resources of the site's own units. */
  readonly units: readonly ResourceStatus[];
  /** The node on which all of `resources` are started. */
  readonly activeNode: string | undefined;
}

/** A failed action, in one line. */
export function failedText({ resource, task, node, reason, meaning }: FailedAction): string {
  return `${task} of ${resource} on ${node}: ${reason || meaning}`;
}

/**
 * Returns the state of the cluster, including stopped resources. A resource with a pending start gets the role `Starting`. crm_mon reports
 * it as `Started` if a monitor on its previous node is also recorded as pending, as happens after a degraded result.
 * @throws Failure `cluster-down`, `unreadable-xml`.
 */
export async function clusterSituation(access: ClusterAccess = {}): Promise<Situation> {
  const situation = situationOf(await clusterState(['--inactive', '--fence-history=2'], access));
  if (!situation.resources.some(({ pending }) => pending)) return situation;
  const starts = startsUnderWay(await queryCib(access));
  const isStarting = ({ id, nodes }: ResourceStatus) =>
    starts.some(({ resource, node }) => resource === id && nodes.includes(node));
  const resources = situation.resources.map((resource) =>
    isStarting(resource) ? { ...resource, role: 'Starting' } : resource,
  );
  return { ...situation, resources, activeNode: activeNodeOf(resources) };
}

export function situationOf(state: ClusterState): Situation {
  const resources = state.resources.filter(({ group }) => group === groupId);
  const addresses = state.resources.filter(({ id, group }) => isAddressId(id) && group !== groupId);
  if (resources.length > 0) resources.splice(1, 0, ...addresses);
  const beside = state.resources.find(({ id, group }) => id === network.name && group !== groupId);
  // List xcat-network after the data, in start order.
  if (beside && resources.length > 0)
    resources.splice(resources.findIndex(({ id }) => id === shareddata.name) + 1, 0, beside);
  const units = state.resources.filter(({ id }) => id.startsWith(unitPrefix));
  return { ...state, resources, allResources: state.resources, units, activeNode: activeNodeOf(resources) };
}

/** The one node where every resource is started, or undefined. */
function activeNodeOf(resources: readonly ResourceStatus[]): string | undefined {
  const first = resources[0]?.nodes[0];
  const isThere = (resource: ResourceStatus) =>
    isStarted(resource) && resource.nodes[0] === first && resource.nodes.length === 1;
  return resources.every(isThere) ? first : undefined;
}

/** Whether a resource is started and has not failed. After a failed start, the role remains `Started` until the cluster stops it. */
export function isStarted({ role, failed }: ResourceStatus): boolean {
  return role === 'Started' && !failed;
}

/** Whether a resource is being started, stopped or moved. */
export function isInTransition({ role }: { readonly role: string }): boolean {
  return /ing$/.test(role);
}
