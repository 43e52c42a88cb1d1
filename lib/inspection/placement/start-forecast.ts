import { groupId } from '../../cluster/configuration/model';
import { neededPrimitives } from '../../cluster/state/dependencies';
import { drbdClones, fencePeerBanId } from '../../cluster/state/drbd';
import { isInTransition, isStarted, type ResourceStatus } from '../../cluster/state/status';
import type { Deadline } from '../../ocf/deadline';
import { allNodes } from '../../pacemaker/cib';
import { simulate } from '../../pacemaker/scheduler';
import { type Fact, fact } from '../fact';
import { type Cluster, canRunResources } from '../facts/cluster';
import { groupObstacles } from './group-obstacles';
import { failureCauses, notSetUpFinding, type PossibleCause, possibleCauses } from './placement-causes';
import { necessary } from './simulation';

/** What the scheduler would do about a management node that is stopped, or started only in part. */
export interface StartForecast {
  /** The node on which it would start all resources, as things are. */
  readonly startsOn: string | undefined;
  /** What keeps it from doing so on the nodes that can run resources. Empty if that is not known. */
  readonly causes: readonly PossibleCause[];
}

/** Asks the scheduler why the management node does not run. Undefined if there is no need to ask. Never throws. */
export async function simulateStart(cluster: Cluster, deadline: Deadline): Promise<Fact<StartForecast> | undefined> {
  if (!needsExplanation(cluster)) return undefined;
  return fact(() => startForecast(cluster, deadline))();
}

/** Nothing is left to explain while the cluster is at work, waits for a fencing, or may not act on the group at all. */
function needsExplanation(cluster: Cluster): boolean {
  const { resources, allResources, activeNode, nodes } = cluster.situation;
  if (resources.length === 0 || activeNode !== undefined) return false;
  const needed = neededIds(cluster);
  if (allResources.some((resource) => needed.includes(resource.id) && isInTransition(resource))) return false;
  return !nodes.some(({ unclean }) => unclean) && groupObstacles(cluster).length === 0;
}

async function startForecast(cluster: Cluster, deadline: Deadline): Promise<StartForecast> {
  const { cib, clusterNodes } = cluster;
  const { resources } = await simulate(cib, {}, deadline);
  const startsOn = clusterNodes.find((node) => missingMembers(cluster, node, resources).length === 0);
  if (startsOn !== undefined) return { startsOn, causes: [] };

  const candidates = clusterNodes.filter((node) => canRunResources(cluster, node) && !notSetUpFinding(cib, node));
  const limit = deadline.within(deadline.remaining() / 2);
  const causes = await Promise.all(candidates.map((node) => causesOn(cluster, node, limit).catch(() => [])));
  return { startsOn, causes: causes.flat() };
}

/**
 * Finds the suspects without which the scheduler gets furthest on one node. It need not start everything: a stopped DRBD is never promoted
 * in a simulation, because only its agent sets the promotion score.
 */
async function causesOn(cluster: Cluster, node: string, deadline: Deadline): Promise<PossibleCause[]> {
  const otherNodes = allNodes(cluster.cib).filter((other) => other !== node);
  const added = otherNodes.map((other) => ({ rsc: groupId, node: other, score: '-INFINITY' }));
  const shortfallWithout = async (some: readonly PossibleCause[]) => {
    const removed = some.flatMap(({ elements }) => elements);
    const { resources } = await simulate(cluster.cib, { added, removed }, deadline);
    return shortfall(cluster, node, resources);
  };

  const suspects = suspectsFor(cluster, node);
  const least = await shortfallWithout(suspects);
  if (least >= (await shortfallWithout([]))) return [];
  return necessary(suspects, async (some) => (await shortfallWithout(some)) <= least);
}

/** A fatal failure on another node stops a resource here too. DRBD's own ban protects the data, so its removal must never be advised. */
function suspectsFor(cluster: Cluster, node: string): PossibleCause[] {
  const { cib, clusterNodes } = cluster;
  const elsewhere = clusterNodes.filter((other) => other !== node).flatMap((other) => failureCauses(cluster, other));
  const drbdBans = drbdClones(cib).flatMap((clone) =>
    clusterNodes.flatMap((one) => fencePeerBanId(cib, clone, one) ?? []),
  );
  const isDrbdBan = ({ elements }: PossibleCause) =>
    elements.some(({ attributes }) => drbdBans.includes(attributes.id ?? ''));
  return [...possibleCauses(cluster, node), ...elsewhere].filter((suspect) => !isDrbdBan(suspect));
}

/** How far the management node is from running on a node: 0 if it does, and more for each resource that it lacks. */
function shortfall(cluster: Cluster, node: string, resources: readonly ResourceStatus[]): number {
  const missing = missingMembers(cluster, node, resources);
  if (missing.length === 0) return 0;
  const runsNowhere = (id: string) => !resources.some((one) => one.id === id && one.nodes.length > 0);
  return missing.length + neededIds(cluster).filter(runsNowhere).length;
}

function missingMembers({ situation }: Cluster, node: string, resources: readonly ResourceStatus[]): ResourceStatus[] {
  const started = resources.filter((one) => isStarted(one) && one.nodes.join() === node).map(({ id }) => id);
  return situation.resources.filter(({ id }) => !started.includes(id));
}

/** The resources of the management node, and those that they wait for. */
function neededIds({ cib, situation }: Cluster): string[] {
  const awaited = neededPrimitives(cib).map(({ attributes: { id = '' } }) => id);
  return [...new Set([...situation.resources.map(({ id }) => id), ...awaited])];
}
