import { groupFailures } from '../../cluster/state/failures';
import { isBannedEverywhere } from '../../cluster/state/group';
import { type Finding, problem, warning, withoutRepeats } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { fencingSetting } from '../../pacemaker/cib';
import { readFencing } from '../../pacemaker/fencing/topology';
import { type Fact, valueIfKnown } from '../fact';
import { type Cluster, hostsInCib } from '../facts/cluster';
import { notSetUpFinding, type PossibleCause } from '../placement/placement-causes';
import type { StartForecast } from '../placement/start-forecast';
import { onlineReplicaFindings } from './replication';
import { nodeFinding, simulationFailure } from './takeover-obstacles';

// Why the management node does not run although the cluster may start it. `status` and `check` both go by this.

type Forecast = Fact<StartForecast> | undefined;

/** Whether the scheduler has named a cause for which it will not start the group. */
export function isStartRuledOut(forecast: Forecast): boolean {
  return forecast !== undefined && 'known' in forecast && forecast.known.causes.length > 0;
}

/** Whether the group's own failed actions keep it stopped, so that it needs a cleanup. They count unless the scheduler knows better. */
export function isStoppedByFailures(cluster: Cluster, forecast: Forecast): boolean {
  if (groupFailures(cluster).failed.length === 0) return false;
  const { startsOn, causes = [] } = (forecast && valueIfKnown(forecast)) ?? {};
  if (startsOn !== undefined) return false;
  return causes.length === 0 || causes.some((cause) => isFailedAction(cluster, cause));
}

/** The reasons other than those failed actions. None if the scheduler was not asked. */
export function startObstacles(cluster: Cluster, forecast: Forecast): Finding[] {
  if (!forecast || isBannedEverywhere(cluster.cib)) return [];
  const ofNodes = hostsInCib(cluster).map((node) => nodeObstacle(cluster, node));
  const unfit = ofNodes.filter((finding) => finding !== undefined);
  if (unfit.length === ofNodes.length) return unfit;
  if (!('known' in forecast)) return [...unfit, simulationFailure(cluster, 'any node', forecast.why)];

  const { startsOn, causes } = forecast.known;
  if (startsOn !== undefined) return [pendingStartFinding(startsOn)];
  const named = causes.filter((cause) => !isFailedAction(cluster, cause)).map(({ finding }) => finding);
  const isExplained = named.length > 0 || isStoppedByFailures(cluster, forecast);
  return [...(isExplained ? withoutRepeats(named) : remainingObstacles(cluster)), ...unfit];
}

function isFailedAction(cluster: Cluster, { failedResource }: PossibleCause): boolean {
  return groupFailures(cluster).failed.some(({ resource }) => resource === failedResource);
}

function nodeObstacle({ cib, situation }: Cluster, node: string): Finding | undefined {
  const status = situation.nodes.find(({ name }) => name === node);
  return nodeFinding(node, status) ?? notSetUpFinding(cib, node);
}

function pendingStartFinding(node: string): Finding {
  return warning(
    `the scheduler would start the management node on ${node}`,
    remedy`if that does not begin, see what the cluster has to do first: ${{ command: 'crm_simulate --live-check --run' }}`,
  );
}

/** The causes that consist in something missing, which the removal of a suspect from the CIB cannot show. */
function remainingObstacles(cluster: Cluster): Finding[] {
  const { cib } = cluster;
  if (fencingSetting(cib).enabled && readFencing(cib).devices.length === 0) {
    const evidence = 'fencing is enabled and there is no fencing device, so the cluster starts nothing';
    return [problem(evidence, 'add a device for each node: run xcatha-setup again with --fence')];
  }
  const copies = onlineReplicaFindings(cluster);
  if (copies.length > 0) return copies;
  const scores = remedy`see the scores: ${{ command: 'crm_simulate --live-check --show-scores' }}`;
  return [problem('the scheduler finds no node for the management node', scores)];
}
