import { run } from '../../../host/programs/run';
import { unitName } from '../../../host/programs/unit-files';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { stallTimeoutMs } from '../../../host/stall';
import { isAwaitingStorage } from '../../../host/storage/delays';
import type { ActionContext } from '../../../ocf/agent';
import { type Deadline, raceTimeout } from '../../../ocf/deadline';
import { Failure, type Problem } from '../../../ocf/failure';
import { hasStuckStorageRequest } from '../../../xcat/attached-data';
import { catalogue } from '../catalogue';
import { cacheDiagnosis } from '../faults/diagnosis-cache';
import type { ServiceInstance } from '../selection';

// A service that is not critical must not hold up a takeover: on a busy host, Pacemaker starts the database and xcatd only after
// xcat-network. Such a service gets a short wait. systemd then goes on with its start, and the resource is degraded until that has ended.

const shortWaitSeconds = 30;
const systemctlMs = 5000;
const pending = Symbol();

/** How long a start waits for a service that is not critical. */
export function shortWaitMs({ name }: ServiceInstance): number {
  if (catalogue[name].isAwaitedInFull) return stallTimeoutMs();
  return Math.min(shortWaitSeconds * 1000, stallTimeoutMs());
}

/**
 * Gives the start of a service the short wait. A pause of the shared storage does not count, because it holds up all other services too.
 * That excuses at most `stall_timeout`.
 * @throws Failure `service-waits` if the start is still under way then; what `start` throws.
 */
export async function awaitStartBriefly<T>(
  service: ServiceInstance,
  start: Promise<T>,
  deadline: Deadline,
): Promise<T> {
  let seconds = 0;
  let excusedSeconds = 0;
  while ((seconds - excusedSeconds) * 1000 < shortWaitMs(service)) {
    const result = await raceTimeout(start, 1000, pending);
    if (result !== pending) return result;
    seconds++;
    const isPaused = isAwaitingStorage() || hasStuckStorageRequest();
    if (isPaused && excusedSeconds * 1000 < stallTimeoutMs()) excusedSeconds++;
  }
  await releaseLaterUnits(service, deadline);
  const advice = `see systemctl status ${service.units[0]}`;
  throw new Failure('service-waits', `${service.name} has not finished starting in ${seconds} s; ${advice}`);
}

/** Whether awaitStartBriefly has given up with this error. */
export function isUnfinishedStart(error: unknown): error is Failure {
  return error instanceof Failure && error.id === 'service-waits';
}

/** Records an unfinished start. The monitors report it until the service is up, and the deep one repeats it if systemd gives up. */
export function leaveToMonitor({ name }: ServiceInstance, { id, message }: Problem, { instance }: ActionContext): void {
  cacheDiagnosis(instance, name, { down: { id, message } });
}

/**
 * Units that are ordered after this one wait for its job, as Ubuntu's DHCP servers do for chrony's. Cancelling a job that systemd has begun
 * releases them, and leaves the unit starting.
 */
async function releaseLaterUnits({ units: [unit = ''] }: ServiceInstance, deadline: Deadline): Promise<void> {
  const { state, job } = await unitActivity(unit, deadline);
  if (state === 'activating' && job) await run('systemctl', ['cancel', job], { deadline, timeoutMs: systemctlMs });
}

/**
 * Returns a problem if a service's unit has processes, but systemd does not count it as started. In /proc, it looks like one that runs.
 * If systemd does not answer, the `earlier` problem stands.
 */
export async function unfinishedStartProblem(
  { name, units: [unit = ''] }: ServiceInstance,
  deadline: Deadline,
  earlier?: Problem,
): Promise<Problem | undefined> {
  if (unitProcesses(unit).length === 0) return undefined;
  const { state } = await unitActivity(unit, deadline);
  if (state === '') return earlier;
  if (!['activating', 'deactivating', 'failed'].includes(state)) return undefined;
  return new Failure('service-waits', `${name} has not finished starting: unit ${unit} is in the state "${state}"`);
}

interface UnitActivity {
  /** Its ActiveState. Empty if systemd does not answer. */
  readonly state: string;
  /** The id of its job, if it has one. */
  readonly job: string | undefined;
}

async function unitActivity(unit: string, deadline: Deadline): Promise<UnitActivity> {
  const words = ['show', '--property=ActiveState,Job', unitName(unit)];
  const { stdout } = await run('systemctl', words, { deadline, timeoutMs: systemctlMs });
  return { state: /^ActiveState=(.*)$/m.exec(stdout)?.[1] ?? '', job: /^Job=([1-9]\d*)/m.exec(stdout)?.[1] };
}
