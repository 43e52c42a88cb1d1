import { answersPing } from '../../host/network/neighbours';
import { type ClusterAccess, queryCib } from '../../pacemaker/access';
import { type Cib, primitives } from '../../pacemaker/cib';
import type { ClusterState, FailedAction, ResourceStatus } from '../../pacemaker/crm-mon';
import { clusterState, resourceStatus } from '../../pacemaker/crm-mon';
import { isAddressId, unitIdPrefix } from '../configuration/colocated';
import { groupId } from '../configuration/model';
import { network, shareddata, vip } from '../configuration/resources';
import { registeredParameters } from './group';
import { allOperations, isStoppedAfter, latestOperation, pendingCode } from './history';

export type { FailedAction, FencingEvent, NodeStatus, ResourceStatus } from '../../pacemaker/crm-mon';

/** The state of the cluster, as far as it concerns the management node. */
export interface ClusterStatus extends ClusterState {
  /** The resources of the group, the network resource and further addresses; none when they are not registered. */
  readonly resources: readonly ResourceStatus[];
  /** Every resource of the cluster, with one entry for each instance of a clone. */
  readonly allResources: readonly ResourceStatus[];
  /** The resources of the site's own units. */
  readonly units: readonly ResourceStatus[];
  /** The node on which all of `resources` are started. */
  readonly activeNode: string | undefined;
  /** The node that has left the cluster while the group was unmanaged there. The role of such a resource is `Unknown`. */
  readonly absentNode?: string | undefined;
  /** Whether the virtual address still answers without that node, as when only Pacemaker was stopped there. Undefined if unknown. */
  readonly isAddressUp?: boolean | undefined;
}

/** A failed action, in one line. */
export function failedActionText({ resource, task, node, reason, meaning }: FailedAction): string {
  return `${task} of ${resource} on ${node}: ${reason || meaning}`;
}

/** Returns the state of the cluster, including stopped resources. @throws Failure `cluster-down`, `unreadable-xml`. */
export async function readClusterStatus(access: ClusterAccess = {}): Promise<ClusterStatus> {
  const state = await clusterState(['--inactive', '--fence-history=2'], access);
  const areAllPresent = state.nodes.every(({ isMember }) => isMember);
  const isAnyPending = state.resources.some(({ pending }) => pending);
  if (areAllPresent && !isAnyPending) return toClusterStatus(state);
  const cib = await queryCib(access);
  const situation = toClusterStatus({ ...state, resources: correctedResources(state, cib) });
  const ip = situation.absentNode && registeredParameters(cib)?.[vip.name]?.ip;
  return ip ? { ...situation, isAddressUp: await answersPing(ip) } : situation;
}

/**
 * Corrects crm_mon from the CIB. It calls an unmanaged resource `Started` on a node that has left, and up to 2.1.5 omits a group or clone
 * of such resources. A pending start is `Started` too, if a monitor on the previous node is still pending after a degraded result.
 */
function correctedResources(state: ClusterState, cib: Cib): ResourceStatus[] {
  const absent = state.nodes.filter(({ isMember }) => !isMember).map(({ name }) => name);
  const history = allOperations(cib).filter(({ interval }) => interval === 0);
  const historyOf = (id: string, node: string) => history.filter((one) => one.resource === id && one.node === node);
  const omitted = primitives(cib)
    .map(resourceStatus)
    .filter(({ id }) => !state.resources.some((one) => one.id === id))
    .map((one) => ({
      ...one,
      nodes: absent.filter((node) => !isStoppedAfter(latestOperation(historyOf(one.id, node)))),
    }));
  return [...state.resources, ...omitted].map((resource) => {
    const { id, managed, nodes } = resource;
    const isLeft = !managed && nodes.length > 0 && nodes.every((node) => absent.includes(node));
    if (isLeft) return { ...resource, role: 'Unknown' };
    const operations = nodes.flatMap((node) => historyOf(id, node));
    const isStarting = operations.some(({ task, code }) => task === 'start' && code === pendingCode);
    return isStarting ? { ...resource, role: 'Starting' } : resource;
  });
}

export function toClusterStatus(state: ClusterState): ClusterStatus {
  const resources = state.resources.filter(({ group }) => group === groupId);
  const beside = state.resources.filter(({ group }) => group !== groupId && resources.length > 0);
  // In start order: further addresses after the main one, and xcat-network after the data.
  resources.splice(1, 0, ...beside.filter(({ id }) => isAddressId(id)));
  const afterData = resources.findIndex(({ id }) => id === shareddata.name) + 1;
  resources.splice(afterData, 0, ...beside.filter(({ id }) => id === network.name));
  const units = state.resources.filter(({ id }) => id.startsWith(unitIdPrefix));
  const absentNode = resources[0]?.role === 'Unknown' ? resources[0].nodes[0] : undefined;
  return { ...state, resources, allResources: state.resources, units, activeNode: activeNodeOf(resources), absentNode };
}

/** Why the cluster cannot tell whether the management node runs. Undefined if it can. */
export function whyStateUnknown({ nodes, resources, absentNode, isAddressUp }: ClusterStatus): string | undefined {
  const lost = nodes.find(({ name, unclean }) => unclean && name === resources[0]?.nodes[0]);
  if (lost) return `it ran on ${lost.name}, which has failed and is not yet fenced`;
  if (absentNode === undefined || isAddressUp === false) return undefined;
  return `it ran on ${absentNode}, which has left the cluster${isAddressUp ? '; its address still answers' : ''}`;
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
