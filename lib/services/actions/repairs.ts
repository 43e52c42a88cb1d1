import { unitProcesses } from '../../host/programs/unit-processes';
import { startUnit } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { openRoleState } from '../../role-state/role-state';
import { requireSharedData } from '../../xcat/attached';
import { catalogue } from '../catalogue';
import { clearFailedStarts } from '../faults/failed-starts';
import { note, notesOf } from '../faults/notes';
import { xcatdIsStarting, xcatdProcesses } from '../xcatd/service';
import { type MonitoredState, type Problems, verdictMs } from './health';
import { isBeingConfigured } from './restarts';
import { pendingRejection, reviewConfiguration } from './review-config';

// How the monitor of depth 10 finds faults of the shared data early, and clears those that have been repaired.

const startLimitMs = 10_000;

/**
 * Starts the services that are down without a failure that Pacemaker would recover, unless their checker still objects.
 * @throws Failure `data-not-attached`.
 */
export async function startRepaired(
  { services, site }: MonitoredState,
  { instance, deadline, log }: ActionContext,
): Promise<void> {
  const limit = deadline.within(startLimitMs);
  for (const service of services.filter(({ name }) => notesOf(instance)[name]?.down && !isBeingConfigured(name))) {
    const stopped = service.units.filter((unit) => unitProcesses(unit).length === 0);
    // An NFS server must not start without the previous node's clients.
    if (stopped.length === 0 || catalogue[service.name].inKernel) continue;
    if ((await pendingRejection(service, site, limit))?.id === 'config-invalid') continue;
    if (await isUnmanaged(instance, limit)) return;
    if (service.name === 'xcatd') {
      // A package upgrade may have started it outside its unit.
      if (xcatdProcesses().length > 0 || xcatdIsStarting(Number.POSITIVE_INFINITY)) continue;
      requireSharedData(log);
    }
    for (const unit of stopped.reverse())
      if (await succeeds(startUnit(unit, limit))) log.info(`started ${unit}, which was down`);
  }
}

/** Pacemaker goes on monitoring an unmanaged resource, whose administrator may be editing the leases or zones of a stopped server. */
async function isUnmanaged(resource: string, deadline: Deadline): Promise<boolean> {
  const { stateIfKnown } = await import('../../pacemaker/fencing/node-state.js');
  return (await stateIfKnown(deadline))?.resources.some(({ id, managed }) => id === resource && !managed) ?? false;
}

/** Reviews each service that has no problem so far, and returns all problems. */
export async function withReviews(
  found: Problems,
  { services, site }: MonitoredState,
  context: ActionContext,
): Promise<Problems> {
  const { instance, node } = context;
  const deadline = context.deadline.reserving(verdictMs);
  // After a slow request, a child that is merely out of time would look like hung storage.
  if (deadline.remaining() < startLimitMs || [...found.values()].some(({ id }) => id.startsWith('storage-')))
    return found;
  const problems = new Map(found);
  for (const service of services.filter(({ name }) => !found.has(name))) {
    const { name } = service;
    const roleState = notesOf(instance)[name]?.failedAtStart && (await openRoleState(node, deadline));
    if (roleState && (await succeeds(clearFailedStarts(name, roleState))))
      note(instance, name, { failedAtStart: undefined });
    const problem = await reviewConfiguration(service, site, { ...context, deadline });
    if (problem) problems.set(name, problem);
  }
  return problems;
}
