import { registeredParameters } from '../../cluster/state/group';
import { findProcesses } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Deadline } from '../../ocf/deadline';
import { hasFlushHook } from '../../services/flush-hook';
import { installedServices, missingServices } from '../../services/required-services';
import { roleServices } from '../../services/role-services';
import { isStarting, running } from '../../services/running';
import type { Expected } from '../../services/selection';
import { xcatdTitles } from '../../services/xcatd';
import { cachingFileSystems, flushUnit } from '../../shared-data/flush';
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

/** What protects recent writes from a power cut. */
export interface FlushingFacts {
  /** xcatd flushes before it reports a command as done. */
  readonly commands: boolean;
  /** Other writes are flushed every second, or by the file system itself. */
  readonly otherWrites: boolean;
}

/** Undefined unless the cluster runs xcatd on this node. */
export function flushingFacts(): FlushingFacts | undefined {
  const listeners = findProcesses((title) => title.startsWith(xcatdTitles[0]));
  if (listeners.length === 0 || isStarting() || !running.all().some(({ settled }) => settled)) return undefined;
  return {
    commands: listeners.some(hasFlushHook),
    otherWrites: cachingFileSystems().length === 0 || unitProcesses(flushUnit).length > 0,
  };
}
