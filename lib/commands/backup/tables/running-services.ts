import { services } from '../../../cluster/configuration/resources';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { stopAndResetUnits } from '../../../host/programs/units';
import { Deadline } from '../../../ocf/deadline';
import { queryCib } from '../../../pacemaker/access';
import { stopsBefore } from '../../../pacemaker/planned-stops';
import type { ServiceName } from '../../../resources/services/catalogue';
import { startedState } from '../../../resources/services/started-services';

// The cluster may stop or move the services at any moment of a restore. From then on, xcatd would run on this host's own tables.

const queryMs = 60_000;

/** The cluster has stopped xcatd's resource on this node, or is about to. */
export class ServicesStopping extends Error {}

/** Whether a resource runs the service on this node, and its stop has not begun. */
export function isRunByCluster(service: ServiceName): boolean {
  return startedState.all().some((state) => state.services.some(({ name }) => name === service));
}

/** `node` is this node's name in the cluster. @throws ServicesStopping. */
export async function requireServicesStay(node: string): Promise<void> {
  if ((await isStopPlanned(node)) || !isRunByCluster('xcatd')) throw new ServicesStopping();
}

/** Without an answer, as on a node that runs without Pacemaker, the node's own state decides. */
async function isStopPlanned(node: string): Promise<boolean> {
  const deadline = Deadline.in(queryMs);
  try {
    return (await stopsBefore(await queryCib({ deadline }), [services.name], node, deadline)) !== undefined;
  } catch {
    return false;
  }
}

/**
 * Calls `restart` if the cluster runs the service here. No lock keeps the agent's stop from ending just before the restart, so this stops
 * the unit again if that stop has begun meanwhile. Throws what `restart` throws.
 */
export async function restartIfRunByCluster(
  service: ServiceName,
  unit: string,
  restart: () => Promise<void>,
): Promise<void> {
  if (!isRunByCluster(service)) return;
  try {
    await restart();
  } finally {
    if (!isRunByCluster(service) && unitProcesses(unit).length > 0)
      await stopAndResetUnits([unit], Deadline.in(queryMs));
  }
}
