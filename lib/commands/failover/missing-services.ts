import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { managedServices, serviceResources } from '../../resources/services/required/managed-services';
import { servicesInstalledOn } from '../../resources/services/required/reports';
import { installedServices, missingServices, packagesText } from '../../resources/services/required/required-services';
import type { RequiredService } from '../../resources/services/selection';
import type { FailoverState } from './failover-state';
import type { FailoverPlan } from './plan';
import { probeOnPassiveNode } from './probe';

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
  const { node, cib, parameters, situation } = found;
  // Where the management node is down, any node is better than none.
  if (situation.activeNode === undefined) return [];
  const services = await managedServices(parameters, situation.activeNode, directoryOf(parameters), deadline);
  if (!services) return [];
  const resources = serviceResources.filter((id) => id in parameters);
  const unknown: string[] = [];
  for (const target of targets) {
    if (target !== node && !isDryRun) await probeOnPassiveNode(resources, target, cib, deadline);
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
