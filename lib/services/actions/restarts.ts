import { findProcesses } from '../../host/programs/processes';
import { unitActivity } from '../../host/programs/units';
import type { Deadline } from '../../ocf/deadline';
import type { Failure } from '../../ocf/failure';
import { catalogue, type ServiceName } from '../catalogue';
import type { ServiceInstance } from '../selection';
import { xcatdIsStarting } from '../xcatd/service';

// Administrators, packages and xCAT's commands restart services. A monitor that meets a restart must not count it as a failure.

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;
const pollMs = 300;

/**
 * Waits while a service is being restarted. Its problem was found after `since`, in seconds after boot. `isFutile` is asked whenever
 * systemd is about to retry a start. Returns `over` if the service should be checked again, `unfinished` if a deliberate restart outlasts
 * the monitor, and `none` if no restart explains the problem.
 */
export async function awaitRestart(
  { name, units }: ServiceInstance,
  problem: Failure,
  since: number,
  isFutile: () => Promise<boolean>,
  deadline: Deadline,
): Promise<'none' | 'over' | 'unfinished'> {
  if (['xcatd-hung', 'service-hung'].includes(problem.id)) return 'none';
  const patience = deadline.reserving(finalCheckMs);
  for (let hasWaited = false; ; hasWaited = true) {
    const after = hasWaited || patience.passed() ? Number.POSITIVE_INFINITY : since;
    const { isChanging, isStopped, hasCrashed } = await unitActivity(units, after, deadline);
    // makedns -n keeps named stopped while it writes the zones.
    const isUnderWay = isChanging || (name === 'xcatd' ? xcatdIsStarting(after) : isStopped && isBeingConfigured(name));
    if (!isUnderWay) return hasWaited ? 'over' : 'none';
    if (isChanging && hasCrashed && (patience.passed() || (await isFutile()))) return 'none';
    if (patience.passed()) return 'unfinished';
    await patience.sleep(pollMs);
  }
}

/** Whether xcatd is running the command that writes a service's configuration. */
export function isBeingConfigured(name: ServiceName): boolean {
  const commands = catalogue[name].generator?.before.map(([command]) => command) ?? [];
  return commands.some((command) => findProcesses((words) => words.startsWith(`xcatd SSL: ${command}`)).length > 0);
}
