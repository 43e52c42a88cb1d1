import { uptimeSeconds } from '../../host/clock';
import { findProcesses } from '../../host/programs/processes';
import { unitActivity } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import type { Failure } from '../../ocf/failure';
import { catalogue, type ServiceName } from '../catalogue';
import { note, notesOf } from '../faults/notes';
import type { ServiceInstance } from '../selection';
import { xcatdIsStarting } from '../xcatd/service';

// Administrators, packages and xCAT's commands restart services. A monitor that meets a restart must not count it as a failure.

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;
const pollMs = 300;
/** This many automatic restarts within this time are a crash loop. */
const crashLoop = { restarts: 4, seconds: 60 };

/**
 * Waits while a service is being restarted. Its problem was found after `since`, in seconds after boot. `isFutile` is asked whenever
 * systemd is about to retry a start. Returns `over` if the service should be checked again, `unfinished` if a deliberate restart outlasts
 * the monitor, `looping` if the service keeps crashing, and `none` if no restart explains the problem.
 */
export async function awaitRestart(
  { name, units }: ServiceInstance,
  problem: Failure,
  since: number,
  isFutile: () => Promise<boolean>,
  { instance, deadline }: ActionContext,
): Promise<'none' | 'over' | 'unfinished' | 'looping'> {
  if (['xcatd-hung', 'service-hung'].includes(problem.id)) return 'none';
  const patience = deadline.reserving(finalCheckMs);
  for (let hasWaited = false; ; hasWaited = true) {
    const after = hasWaited || patience.passed() ? Number.POSITIVE_INFINITY : since;
    const { isChanging, isStopped, hasCrashed, restarts } = await unitActivity(units, after, deadline);
    // makedns -n keeps named stopped while it writes the zones.
    const isUnderWay = isChanging || (name === 'xcatd' ? xcatdIsStarting(after) : isStopped && isBeingConfigured(name));
    if (!isUnderWay) return hasWaited ? 'over' : 'none';
    if (isChanging && hasCrashed && isCrashLoop(instance, name, restarts)) return 'looping';
    if (isChanging && hasCrashed && (patience.passed() || (await isFutile()))) return 'none';
    if (patience.passed()) return 'unfinished';
    await patience.sleep(pollMs);
  }
}

/** Counts across monitors, because a service that comes up between its crashes passes some of them. */
function isCrashLoop(resource: string, name: ServiceName, restarts: number): boolean {
  const { crash } = notesOf(resource)[name] ?? {};
  const at = uptimeSeconds();
  if (crash && restarts >= crash.restarts && at - crash.at < crashLoop.seconds)
    return restarts - crash.restarts >= crashLoop.restarts;
  note(resource, name, { crash: { restarts, at } });
  return false;
}

/** Whether xcatd is running the command that writes a service's configuration. */
export function isBeingConfigured(name: ServiceName): boolean {
  const commands = catalogue[name].generator?.before.map(([command]) => command) ?? [];
  return commands.some((command) => findProcesses((words) => words.startsWith(`xcatd SSL: ${command}`)).length > 0);
}
