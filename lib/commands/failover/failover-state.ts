import { groupId } from '../../cluster/configuration/model';
import { disabledResourceIds, type MoveConstraint, registeredParameters } from '../../cluster/state/group';
import { addHeading, mergeFindings, toFailure } from '../../findings/finding';
import { runQueries, valueIfKnown } from '../../inspection/fact';
import { type Cluster, requiredCluster } from '../../inspection/facts/cluster';
import { groupObstacles } from '../../inspection/placement/group-obstacles';
import type { Simulation } from '../../inspection/placement/simulation';
import { factQueries } from '../../inspection/queries';
import {
  exitReasonObstacle,
  failoverTargets,
  type Obstacle,
  siteObstacle,
  siteObstacleId,
  takeoverObstacles,
} from '../../inspection/rules/takeover-obstacles';
import { groupStartObstacles, type SetupStateFacts } from '../../inspection/rules/unfinished-setup';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { alreadyOnNodeFailure, type ClassifiedMoves, classifyMoves, refuseMoveConflict } from './constraint';
import type { FailoverAction } from './plan';
import { cleanupsFor } from './second-try';
import { querySiteTable, type SiteAnswer } from './site-mistake';

/** The cluster's state, move constraints and resource parameters before a failover. */
export interface FailoverState extends Cluster, ClassifiedMoves {
  readonly parameters: Record<string, Record<string, string>>;
  /** The state of the data set. Looked at only if the group is down or was stopped. */
  readonly data?: SetupStateFacts | undefined;
  /** What a query of the database server has just shown. Its monitor may take another minute to report it. */
  readonly database?: Obstacle | undefined;
  /** The same for the site table, which only the active node can read. It replaces the monitor's report. */
  readonly siteTable?: SiteAnswer | undefined;
}

/** Slow storage must not use up the time for the cluster. */
const databaseMs = 20_000;

/**
 * Queries the cluster. With `force`, it does not wait for xcatd.
 * @throws Failure `cluster-down`, `cluster-refused`, `not-set-up` if the group is not registered.
 */
export async function readFailoverState(deadline: Deadline, force = false): Promise<FailoverState> {
  const site = factQueries(deadline);
  const cluster = requiredCluster(await site.cluster());
  const parameters = registeredParameters(cluster.cib);
  if (!parameters) {
    throw new Failure('not-set-up', `the cluster has no group ${groupId}: run xcatha-setup on both nodes first`);
  }
  const { role, settings, storage, unfinished } = site;
  const isDown = cluster.situation.resources.every(({ nodes }) => nodes.length === 0);
  const data =
    isDown || disabledResourceIds(cluster.cib).length > 0
      ? await runQueries({ cluster: site.cluster, role, settings, storage, unfinished })
      : undefined;
  const hasServer = cluster.situation.activeNode !== undefined && (await settings())?.database !== 'sqlite';
  const answer = hasServer ? valueIfKnown(await factQueries(deadline.within(databaseMs)).databaseAnswer()) : undefined;
  const database = exitReasonObstacle(answer?.id, answer?.problem ?? '');
  const siteTable = force ? undefined : await querySiteTable(deadline);
  // Read the constraints last, so that a move that already shows in the resource states is reported as a move.
  return { ...cluster, parameters, data, database, siteTable, ...classifyMoves(await queryCib({ deadline })) };
}

/** Returns other users' move constraints that conflict with the requested direction. */
export function conflictingMoves({ node, others }: FailoverState, direction: FailoverAction): MoveConstraint[] {
  const wantsItHere = (constraint: MoveConstraint) => (constraint.way === 'to') === (constraint.node === node);
  return others.filter((constraint) => wantsItHere(constraint) !== (direction === 'activate'));
}

/** Whether there is nothing to do: all resources run on this node (activate), or none does (deactivate). */
export function isAlreadyDone({ node, situation }: FailoverState, direction: FailoverAction): boolean {
  if (direction === 'activate') return situation.activeNode === node;
  return situation.resources.every((resource) => !resource.nodes.includes(node));
}

/**
 * Checks that the cluster can move the group, and returns the possible target nodes. `forecast` is that of this move.
 * @throws Failure `move-under-way`, `already-there`, `no-quorum`, `group-unmanaged`, `group-stopped`, `node-unfit`, `no-other-node`.
 */
export function requireTargetNodes(
  failoverState: FailoverState,
  direction: FailoverAction,
  forecast: Simulation,
  force = false,
): readonly string[] {
  refuseMoveConflict(failoverState.others);
  const { node, situation } = failoverState;
  const [obstacle] = failoverState.data
    ? groupStartObstacles(failoverState, failoverState.data)
    : groupObstacles(failoverState);
  if (obstacle) {
    const id = groupObstacles(failoverState)[0]?.id ?? 'group-stopped';
    throw toFailure(id satisfies 'no-quorum' | 'group-unmanaged' | 'group-stopped', obstacle);
  }
  const obstaclesOf = (name: string) =>
    currentObstacles(failoverState, forecast, name).filter((obstacle) => !(force && obstacle.isOverridable));
  if (direction === 'deactivate') {
    const { fit, why } = failoverTargets(failoverState, node, obstaclesOf);
    if (fit.length > 0) return fit;
    throw toFailure('no-other-node', addHeading('no other node can become the management node', why));
  }
  const why = obstaclesOf(node);
  if (why.length > 0)
    throw toFailure('node-unfit', addHeading(`${node} cannot become the management node`, mergeFindings(...why)));
  // crm_resource refuses to move a group to its current node, even if the group is only partly started.
  if (isGroupOn(node, situation) && cleanupsFor(failoverState, [node]).length === 0)
    throw alreadyOnNodeFailure(node, situation.resources);
  return [node];
}

/** Whether a part of the group is started on this node, and none on another. */
export function isGroupOn(node: string, { resources }: Cluster['situation']): boolean {
  const places = new Set(resources.flatMap(({ nodes }) => nodes));
  return places.size === 1 && places.has(node);
}

/** The obstacles that the cluster knows of, brought up to date with the answers of the database and of xcatd. */
function currentObstacles(failoverState: FailoverState, forecast: Simulation, node: string): Obstacle[] {
  const { database, siteTable } = failoverState;
  const reported = takeoverObstacles(failoverState, forecast, node);
  return [
    ...(siteTable ? reported.filter(({ id }) => id !== siteObstacleId) : reported),
    ...(database ? [database] : []),
    ...(siteTable?.mistake ? [siteObstacle(siteTable.mistake)] : []),
  ];
}
