import type { Cib } from '../../pacemaker/cib';
import { type ClusterState, clusterState, type ResourceStatus } from '../../pacemaker/crm-mon';
import { retryableIds } from './group';

// When xcatha-retry.timer may change the cluster.

/** False if the timer is turned off, and during maintenance of the cluster, of one of the resources or of `node`. @throws as clusterState. */
export async function mayTimerAct(cib: Cib, node: string | undefined): Promise<boolean> {
  const state = await clusterState(['--inactive']);
  const isInMaintenance = state.nodes.some(({ name, maintenance }) => name === node && maintenance);
  return !isInMaintenance && resourcesToRetry(state, retryableIds(cib)).length > 0;
}

/** The resources `ids`. None if the cluster or an administrator prevents a start. */
export function resourcesToRetry(state: ClusterState, ids: readonly string[]): ResourceStatus[] {
  const resources = ids.flatMap((id) => state.resources.find((resource) => resource.id === id) ?? []);
  return !state.mayAct || state.maintenanceMode || resources.some(({ managed }) => !managed) ? [] : resources;
}
