import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { type ClusterAccess, queryCib, runToolOk, waitForIdleCluster } from '../../pacemaker/access';
import { type Cib, findResource, nvpairValues, primitives, type XmlElement } from '../../pacemaker/cib';
import { groupBy } from '../../xcat/references/change';
import { agentDefinitions } from '../configuration/resources';
import { allOperations, isProbe, type OperationRecord } from '../state/history';
import { readClusterStatus } from '../state/status';
import { addOrderCopies, removeOrderCopies } from './order-copies';

// Pacemaker restarts a resource for a changed parameter only if it has the former value on record, with a start or with a probe that has
// returned 0. The controller keeps such a probe as the resource's last failure, so a degraded result replaces it, and it leaves the CIB
// when the next node joins.

/** Longer than any probe, ms. */
const probeMs = 120_000;

/**
 * The ids of the resources that are in both configurations, and must restart for their new parameters. A reloadable parameter does not
 * count: the next monitor gets its value anyway, and after a probe Pacemaker would restart the resource for it.
 */
export function reconfiguredIds(before: Cib, after: Cib): string[] {
  const parametersOf = (resource: XmlElement) => {
    const agent = agentDefinitions.find(({ name }) => name === resource.attributes.type);
    const values = Object.entries(nvpairValues(resource, 'instance_attributes'));
    return JSON.stringify(values.filter(([name]) => !agent?.parameters[name]?.reloadable).sort());
  };
  return primitives(after).flatMap((resource) => {
    const { id = '' } = resource.attributes;
    const former = findResource(before, id);
    return former && parametersOf(former) !== parametersOf(resource) ? [id] : [];
  });
}

/**
 * Makes sure that Pacemaker will act when the parameters of these resources are changed: it probes those again that run without a record of
 * their parameters. Unlike a stop by target-role, that leaves nothing stopped if the command is killed. @throws Failure `cluster-*`.
 */
export async function repeatLostProbes(ids: readonly string[], access: ClusterAccess): Promise<void> {
  if (ids.length === 0 || access.cibFile !== undefined) return;
  const lostIn = (cib: Cib) => lostProbes(cib).filter(({ resource }) => ids.includes(resource));
  const cib = await queryCib(access);
  const lost = lostIn(cib);
  if (lost.length === 0) return;
  // Pacemaker does not probe a node in maintenance, and would take the resource for stopped.
  const { nodes } = await readClusterStatus(access);
  const unprobed = lost.find(({ node }) => nodes.some(({ name, maintenance }) => name === node && maintenance));
  if (unprobed) throw ignoredChange(unprobed.resource, `end the maintenance of ${unprobed.node}`);

  await addOrderCopies(cib, access);
  // A refresh would cancel a monitor whose first result the cluster is waiting for, which then counts as timed out.
  await waitForIdleCluster(probeMs);
  for (const { resource, node } of lost) {
    await runToolOk('crm_resource', ['--refresh', '--resource', resource, '--node', node], access);
    await waitForIdleCluster(probeMs);
  }
  const probed = await queryCib(access);
  await removeOrderCopies(probed, access);

  const [stillLost] = lostIn(probed);
  if (stillLost) throw ignoredChange(stillLost.resource, `repair what degrades it on ${stillLost.node}`);
}

function ignoredChange(resource: string, advice: string): Failure {
  const effect = `Pacemaker would not restart ${resource} for its new parameters`;
  return new Failure('cluster-refused', `${effect}: ${advice}, and run this again`);
}

/** The resources whose history on a node has only recurring monitors and degraded probes. */
export function lostProbes(cib: Cib): Pick<OperationRecord, 'resource' | 'node'>[] {
  const histories = groupBy(allOperations(cib), ({ resource, node }) => `${resource} ${node}`);
  const recordsNoParameters = (operation: OperationRecord) =>
    operation.interval > 0 || (isProbe(operation) && operation.code === ReturnCode.degraded);
  return [...histories.values()]
    .filter((history) => history.every(recordsNoParameters))
    .flatMap(([first]) => (first ? [{ resource: first.resource, node: first.node }] : []));
}
