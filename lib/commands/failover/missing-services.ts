import { endedOperations, failCounts, isProbe } from '../../cluster/state/history';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { queryCib, runToolOk } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { managedServices, serviceResources } from '../../resources/services/required/managed-services';
import { servicesInstalledOn } from '../../resources/services/required/reports';
import { installedServices, missingServices, packagesText } from '../../resources/services/required/required-services';
import type { RequiredService } from '../../resources/services/selection';
import type { FailoverState } from './failover-state';
import type { FailoverPlan } from './plan';

const probeMs = 20_000;

/**
 * Refuses a move to a node that lacks the package of a service in use. A dry run relies on the last probe instead of triggering one.
 * Returns the targets that do not report their packages. @throws Failure `target-incomplete`, `cluster-refused`.
 */
export async function requireTargetPackages(
  targets: readonly string[],
  found: FailoverState,
  isDryRun: boolean,
  deadline: Deadline,
): Promise<string[]> {
  const { node, parameters, situation } = found;
  // Where the management node is down, any node is better than none.
  if (situation.activeNode === undefined) return [];
  const services = await managedServices(parameters, situation.activeNode, directoryOf(parameters), deadline);
  if (!services) return [];
  const unknown: string[] = [];
  for (const target of targets) {
    if (target !== node && !isDryRun) await probe(target, found, deadline);
    const installed = target === node ? installedServices() : await servicesInstalledOn(target, deadline);
    if (installed) requireNoMissingService(target, missingServices(services.running, services.asked, installed));
    else unknown.push(target);
  }
  return unknown;
}

/** The recorded services that this node lacks, for a failover without Pacemaker. */
export async function locallyMissingServices(
  parameters: FailoverPlan['parameters'],
  deadline: Deadline,
): Promise<RequiredService[]> {
  const services = await managedServices(parameters, undefined, directoryOf(parameters), deadline);
  return services ? missingServices(services.running, services.asked, installedServices()) : [];
}

/** @throws Failure `target-incomplete` unless `missing` is empty. */
export function requireNoMissingService(node: string, missing: readonly RequiredService[]): void {
  if (missing.length === 0) return;
  const advice = 'install the missing packages there, or add --force to move anyway';
  throw new Failure('target-incomplete', `${node} lacks ${packagesText(missing)}: ${advice}`);
}

function directoryOf(parameters: FailoverPlan['parameters']): string | undefined {
  return parameters['xcat-shareddata']?.directory;
}

/**
 * Has Pacemaker probe a resource on a passive node, where no monitor runs: the probe reports what is installed now. A refresh also clears
 * the resource's fail count there, so one that has failed is left alone.
 */
async function probe(node: string, { cib, parameters }: FailoverState, deadline: Deadline): Promise<void> {
  const failed = failCounts(cib).filter((one) => one.node === node);
  const resource = serviceResources.find((id) => id in parameters && !failed.some((one) => one.resource === id));
  if (resource === undefined) return;
  const probeTimes = (state: Cib) =>
    endedOperations(state)
      .filter((one) => one.resource === resource && one.node === node && isProbe(one))
      .map(({ since }) => since);
  const before = probeTimes(cib);
  await runToolOk('crm_resource', ['--refresh', '--force', '--resource', resource, '--node', node], { deadline });
  const isProbed = async () => probeTimes(await queryCib({ deadline })).some((time) => !before.includes(time));
  await waitUntil(isProbed, deadline.within(probeMs), 200);
}
