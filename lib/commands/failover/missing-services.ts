import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { managedServices } from '../../resources/services/required/managed-services';
import { installedServices, missingServices, packagesText } from '../../resources/services/required/required-services';
import type { RequiredService } from '../../resources/services/selection';
import type { FailoverPlan } from './plan';

/** The recorded services that this node lacks, for a failover without Pacemaker. */
export async function locallyMissingServices(
  parameters: FailoverPlan['parameters'],
  deadline: Deadline,
): Promise<RequiredService[]> {
  const services = await managedServices(parameters, undefined, parameters['xcat-shareddata']?.directory, deadline);
  return services ? missingServices(services.running, services.asked, installedServices()) : [];
}

/** @throws Failure `target-incomplete` unless `missing` is empty. */
export function requireNoMissingService(node: string, missing: readonly RequiredService[]): void {
  if (missing.length === 0) return;
  const advice = 'install the missing packages there, or add --force to move anyway';
  throw new Failure('target-incomplete', `${node} lacks ${packagesText(missing)}: ${advice}`);
}
