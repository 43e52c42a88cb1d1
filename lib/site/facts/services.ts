import { registeredParameters } from '../../cluster/state/group';
import type { Deadline } from '../../ocf/deadline';
import type { Expected } from '../../xcat/services/chosen';
import { installedServices, missingServices } from '../../xcat/services/expected';
import { running } from '../../xcat/services/running';
import { roleServices } from '../../xcat/services/takeover';
import type { Cluster } from './cluster';

export interface RoleServiceFacts {
  /** The services that the management node runs, on whichever node. */
  readonly running: readonly Expected[];
  /** Those that it runs, or was to start here, and that this node has not installed. */
  readonly missing: readonly Expected[];
}

/** Undefined where the group is not registered, or nothing tells its services. `directory`: the shared one, if this node can read it. */
export async function roleServiceFacts(
  cluster: Cluster | undefined,
  directory: string | undefined,
  deadline: Deadline,
): Promise<RoleServiceFacts | undefined> {
  const parameters = cluster && registeredParameters(cluster.cib);
  const services = parameters && (await roleServices(parameters, cluster.situation.activeNode, directory, deadline));
  if (!services) return undefined;
  const expected = [...services.running, ...running.all().flatMap(({ missing = [] }) => missing)];
  return { running: services.running, missing: missingServices(expected, services.asked, installedServices()) };
}
