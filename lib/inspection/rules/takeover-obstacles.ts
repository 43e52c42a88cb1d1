import { groupId } from '../../cluster/configuration/model';
import { groupFailures } from '../../cluster/state/failures';
import type { NodeStatus } from '../../cluster/state/status';
import { addHeading, type Finding, listText, mergeFindings, problem, unknown, warning } from '../../findings/finding';
import { onlyIfNodeGone, type Remedy, reasonsPage, remedy } from '../../findings/remedy';
import { exitReasons, type ReasonId } from '../../ocf/exit-reasons';
import { type Cib, clusterProperty, isFalse, isTrue } from '../../pacemaker/cib';
import { isReleaseBefore, releaseNumber } from '../../pacemaker/release';
import { type Fact, valueIfKnown } from '../fact';
import { type Cluster, hostsInCib, passiveNodes } from '../facts/cluster';
import { groupObstacles } from '../placement/group-obstacles';
import { notSetUpFinding, probeFinding } from '../placement/placement-causes';
import type { Simulation, SimulationResult } from '../placement/simulation';
import { clusterOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { promotionObstacles } from './fence-peer';
import { fencingFindings, votesFinding } from './node-loss';
import { replicaFinding } from './replication';

/** Something that keeps a node from taking over. */
export interface Obstacle extends Finding {
  /** The check that reports it, or `siteObstacleId`. */
  readonly id: string;
  /** A move that is forced ignores it. */
  readonly isOverridable?: true;
}

/**
 * What keeps a node from taking over, in the event that the forecast is for. `status`, `check`, the metrics, the readiness test, a move
 * and the drill all go by this, and only filter it.
 */
export function takeoverObstacles(cluster: Cluster, forecast: Simulation, node: string): Obstacle[] {
  const status = cluster.situation.nodes.find(({ name }) => name === node);
  const state = nodeFinding(node, status);
  const notSetUp = notSetUpFinding(cluster.cib, node);
  const general = [
    ...reportedBy('cluster-in-charge', groupObstacles(cluster)),
    ...reportedBy('cluster-nodes', [state]),
    ...reportedBy('group-nodes', [notSetUp]),
  ];
  const unstartable = groupFailures(cluster).degraded.flatMap(({ reason, problems }) =>
    problems.flatMap(({ id }) => exitReasonObstacle(id, reason) ?? []),
  );
  if (state || notSetUp) return general;
  // The scheduler assumes that fencing succeeds, and does not know the state of a copy. What it makes of these causes would only repeat them.
  const known = [
    ...general,
    ...reportedBy('cluster-nodes', restartObstacles(cluster)),
    ...copyObstacles(cluster, node),
  ];
  const outcome = forecast.outcomeOn(node);
  const placement = [...(known.length > 0 ? known : placementObstacles(cluster, outcome, node)), ...unstartable];
  const ofSite = reportedSiteObstacles(cluster);
  const { loss } = forecast;
  if (!loss) return [...placement, ...ofSite];
  const after = placement.length === 0 ? valueIfKnown(outcome)?.resources : undefined;
  return [
    ...placement,
    ...ofSite.slice(0, 1).map(besideReport),
    ...reportedBy('cluster-survivor', [votesFinding(cluster, loss)]),
    ...reportedBy('drbd-settings', promotionObstacles(cluster, node)),
    ...fencingFindings(cluster, loss, after).map((finding) => ({ id: 'fencing-devices', ...finding })),
  ];
}

const startRemedies: Partial<Record<ReasonId, Remedy>> = {
  'db-access': remedy`if the password of xCAT's account was changed, write the new one into /etc/xcat/cfgloc on the management node, after the second |, and run there: ${{ command: 'systemctl restart xcatd' }}; if the database was dropped, create it empty and restore the tables, as db-access in ${reasonsPage} says; otherwise run xcatha-setup on that node again, which gives the nodes access`,
  'db-config': 'correct that line on the management node',
};

/** The obstacle, if the running group has a problem with which it could not start again. */
export function exitReasonObstacle(id: ReasonId | undefined, reason: string): Obstacle | undefined {
  if (!id || !exitReasons[id].preventsStart) return undefined;
  const finding = problem(`no start can succeed: ${reason}`, startRemedies[id] ?? `see ${id} in ${reasonsPage}`);
  return { ...finding, id: 'group-degraded', isOverridable: true };
}

/** No check reports this obstacle as such: group-degraded has the monitor's report, with the command that restores the table. */
export const siteObstacleId = 'site-invalid';

/** The obstacle for a mistake in the site table. The group would start in spite of it, but without a working xcatd. */
export function siteObstacle(mistake: string): Obstacle {
  const advice = `correct or restore table site first, and give the monitor a minute to notice: see site-invalid in ${reasonsPage}`;
  const finding = problem(`xcatd would not work after a move: ${mistake}`, advice);
  return { ...finding, id: siteObstacleId, isOverridable: true };
}

/** `status` and `check` show the mistake itself in the monitor's report. */
function besideReport(obstacle: Obstacle): Obstacle {
  const advice = 'correct or restore that table, and give the monitor a minute to notice';
  return { ...obstacle, ...problem('xcatd would not work after a move, because of a mistake in table site', advice) };
}

/** After the loss of the node that has reported the mistake, DNS and DHCP without xcatd are better than nothing. */
function reportedSiteObstacles(cluster: Cluster): Obstacle[] {
  const isUp = (node: string) => cluster.situation.nodes.some((one) => one.name === node && one.online && !one.unclean);
  return groupFailures(cluster)
    .degraded.filter(({ node }) => isUp(node))
    .flatMap(({ problems }) => problems)
    .filter(({ id }) => id === 'site-invalid')
    .map(({ message }) => siteObstacle(message));
}

/** A host that joined the cluster without its packages has no copy either, but the repair begins with the packages. */
function copyObstacles(cluster: Cluster, node: string): Obstacle[] {
  const copy = replicaFinding(cluster, node);
  const probe = copy && probeFinding(cluster.cib, node);
  return probe ? reportedBy('cluster-nodes', [probe]) : reportedBy('drbd-replication', [copy]);
}

function reportedBy(id: string, findings: readonly (Finding | undefined)[]): Obstacle[] {
  return findings.flatMap((finding) => (finding ? [{ ...finding, id }] : []));
}

/** Why the scheduler has given no answer, and what to do about it. */
export function simulationFailure({ situation: { release } }: Cluster, node: string, error: string): Finding {
  const question = `it is not known whether the cluster would start ${groupId} on ${node}`;
  if (isReleaseBefore(release, '2.1.0')) {
    return unknown(
      `${question}: the crm_simulate of Pacemaker ${releaseNumber(release)} cannot tell`,
      'upgrade Pacemaker to 2.1.0 or later on all nodes; until then, xcatha-failover needs --force',
    );
  }
  return unknown(
    `${question}: ${error}`,
    remedy`look for errors in the configuration: ${{ command: 'crm_verify --live-check --verbose' }}`,
  );
}

function placementObstacles(cluster: Cluster, outcome: Fact<SimulationResult>, node: string): Obstacle[] {
  const id = 'group-nodes';
  if (!('known' in outcome)) return [{ id, ...simulationFailure(cluster, node, outcome.why), isOverridable: true }];
  const { missing, causes, leavesAgain } = outcome.known;
  if (missing.length === 0) return [];
  const unexplained = problem(
    `the cluster would not run ${listText(missing)} on ${node}`,
    remedy`see the scores: ${{ command: 'crm_simulate --live-check --show-scores' }}`,
  );
  return (causes.length > 0 ? causes : [unexplained]).map((cause) =>
    leavesAgain
      ? { id, ...addHeading('it would move away again at once', cause), isOverridable: true }
      : { id, ...cause },
  );
}

/** The other nodes that can take over from a node, and why the rest cannot. */
export function failoverTargets(cluster: Cluster, node: string, obstaclesOf: (other: string) => readonly Obstacle[]) {
  const others = hostsInCib(cluster).filter((name) => name !== node);
  const alone =
    cluster.clusterNodes.length > 1
      ? problem('no other node is set up', 'run xcatha-setup on the second management host')
      : problem('the cluster has only this node', 'add a second one');
  return {
    fit: others.filter((name) => obstaclesOf(name).length === 0),
    why: others.length === 0 ? alone : mergeFindings(...others.flatMap(obstaclesOf)),
  };
}

/** It does not block the takeover after a failure, or a move. */
export function shutdownLockFinding(cib: Cib): Finding | undefined {
  if (!isTrue(clusterProperty(cib, 'shutdown-lock'))) return undefined;
  return warning(
    'shutdown-lock=true, so the management node stops and does not move when its node is shut down or rebooted',
    remedy`move it before each shutdown, or ${{ setProperty: { name: 'shutdown-lock', value: 'false' } }}`,
  );
}

/** Whether a node that boots alone may start the group while another node runs it. */
export function startupFencingFinding(cib: Cib): Finding | undefined {
  if (!isFalse(clusterProperty(cib, 'startup-fencing'))) return undefined;
  return problem('startup-fencing=false, so a node that boots alone assumes that the other nodes are off', {
    setProperty: { name: 'startup-fencing', value: 'true' },
  });
}

/** The nodes that await fencing. Until it succeeds, Pacemaker stops resources when it is asked to, but starts none on any node. */
export function awaitingFencing({ situation }: Pick<Cluster, 'situation'>): NodeStatus[] {
  return situation.fencingEnabled ? situation.nodes.filter(({ unclean }) => unclean) : [];
}

/** Why resources of the management node that run on a healthy node would stay down if they were stopped now. None if there are no such resources. */
export function restartObstacles({ situation }: Pick<Cluster, 'situation'>): Finding[] {
  const unfenced = awaitingFencing({ situation });
  const isHealthy = (node: string) => !unfenced.some(({ name }) => name === node);
  if (!situation.resources.some(({ nodes }) => nodes.some(isHealthy))) return [];
  return unfenced.flatMap((node) => nodeFinding(node.name, node) ?? []);
}

/** Whether the state of a node keeps it from running resources. */
export function nodeFinding(name: string, node: NodeStatus | undefined): Finding | undefined {
  const confirm = remedy`switch ${name} off by hand, and only when it is certainly off, confirm that: ${onlyIfNodeGone(name, `stonith_admin --confirm ${name}`)}`;
  if (node?.isUnseen) {
    return problem(
      `${name} has not joined the cluster, and is not known to be off`,
      remedy`start it, or the cluster fences it as soon as it has quorum; only if that fails, ${confirm}`,
    );
  }
  if (node?.unclean) {
    const advice = remedy`check the fencing devices: ${{ command: "stonith_admin --history '*' --verbose" }}`;
    const effect = 'the management node may be down if it ran there, and no node takes over before fencing succeeds';
    const evidence = `${name} has failed and is not yet fenced`;
    return problem({ evidence, effect }, node.online ? advice : remedy`${advice}, or ${confirm}`);
  }
  const start = remedy`switch ${name} on; if it is on, start the cluster ${{ command: 'systemctl start pacemaker', host: name }}`;
  if (!node?.online) return warning(`${name} is not online`, start);
  if (node.standby) return warning(`${name} is in standby`, remedy`when the work is done, ${{ unstandby: name }}`);
  if (!node.maintenance) return undefined;
  return warning(`${name} is in maintenance`, remedy`when the work is done, ${{ endNodeMaintenance: name }}`);
}

/** The obstacles to a takeover by the passive nodes that this check reports. */
export function obstaclesForCheck(id: string, facts: Facts): Obstacle[] {
  const cluster = clusterOrSkip(facts);
  const { forecast } = facts;
  const all = forecast ? passiveNodes(cluster).flatMap((node) => takeoverObstacles(cluster, forecast, node)) : [];
  return all.filter((obstacle) => obstacle.id === id);
}
