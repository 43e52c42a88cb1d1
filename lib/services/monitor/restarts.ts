import { uptimeSeconds } from '../../host/clock';
import { unitActivity } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import type { Problem } from '../../ocf/failure';
import { catalogue, type ServiceName } from '../catalogue';
import { isBeingConfigured } from '../faults/configuration';
import { note, notesOf } from '../faults/notes';
import type { ServiceInstance } from '../selection';

// Administrators, packages and xCAT's commands restart services. A monitor that meets a restart must not count it as a failure.

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;
const pollMs = 300;
/** This many automatic restarts within this time are a crash loop. */
const crashLoop = { restarts: 4, seconds: 60 };

/** `over`: the service should be checked again. `unfinished`: a deliberate restart outlasts the monitor. `looping`: it keeps crashing. */
type Restart = 'none' | 'over' | 'unfinished' | 'looping';

/**
 * Waits while a service is being restarted. Its problem was found after `since`, in seconds after boot. Whenever systemd is about to retry
 * a start, `findFault` is asked for a reason why that is futile, which ends the wait.
 */
export async function awaitRestart(
  { name, units }: ServiceInstance,
  since: number,
  findFault: () => Promise<Problem | undefined>,
  { instance, deadline }: ActionContext,
): Promise<{ readonly restart: Restart; readonly fault?: Problem }> {
  const patience = deadline.reserving(finalCheckMs);
  for (let hasWaited = false; ; hasWaited = true) {
    const after = hasWaited || patience.passed() ? Number.POSITIVE_INFINITY : since;
    const { isChanging, isStopped, hasCrashed, restarts } = await unitActivity(units, after, deadline);
    // makedns -n keeps named stopped while it writes the zones.
    const isUnderWay = isChanging || catalogue[name].isStarting?.(after) || (isStopped && isBeingConfigured(name));
    if (!isUnderWay) return { restart: hasWaited ? 'over' : 'none' };
    const isRetried = isChanging && hasCrashed;
    if (isRetried && isCrashLoop(instance, name, restarts)) return { restart: 'looping' };
    if (patience.passed()) return { restart: isRetried ? 'none' : 'unfinished' };
    const fault = isRetried && (await findFault());
    if (fault) return { restart: 'none', fault };
    await patience.sleep(pollMs);
  }
}

/** Returns for how long a restart has been under way, in seconds. The first call starts the count at `since`. */
export function restartSeconds(resource: string, name: ServiceName, since: number): number {
  const { restartingSince = since } = notesOf(resource)[name] ?? {};
  note(resource, name, { restartingSince });
  return uptimeSeconds() - restartingSince;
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
