import { uptimeSeconds } from '../../../host/clock';
import { listeningPorts } from '../../../host/network/ports';
import { recentLogMs, unitError, wasStoppedOnRequest } from '../../../host/programs/unit-log';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { unitStateSummary } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import type { Problem } from '../../../ocf/failure';
import { xcatdUnit } from '../../../xcat/layout';
import { openSavedState } from '../../saved-state/saved-state';
import { catalogue, type ServiceName, unitsOf } from '../catalogue';
import { isGeneratorRunning } from '../faults/configuration';
import { cacheDiagnosis, diagnosesOf } from '../faults/diagnosis-cache';
import { sharedFault } from '../faults/shared-fault';
import type { ServiceInstance } from '../selection';
import type { StartedState } from '../started-services';
import { xcatdProcesses } from '../xcatd/service';
import { hasKnownCause, problemOf } from './diagnosis';
import { type Observation, serviceProblem } from './processes';
import { refreshSiteSettings } from './side-effects';

// Gathers the facts that may explain a service's problem.

const noRestart = { restart: 'none', fault: undefined } as const;

/** The monitor began to look at `since`, in seconds after boot. A service that is being restarted may take the rest of its time. */
export async function investigateCause(
  symptoms: Observation,
  since: number,
  known: StartedState,
  context: ActionContext,
): Promise<Observation> {
  const { name, service, loss, isCritical } = symptoms;
  const { instance, node, depth, deadline } = context;
  const problem = problemOf(symptoms);
  const restarting = () => ({ ...symptoms, restartSeconds: restartSeconds(instance, name, since) });
  const changed = () => ({ ...restarting(), hasChanged: true });
  const hasSiteChanged = () => refreshSiteSettings(known, context).catch(() => false);
  if (problem?.id === 'site-changed' && (await hasSiteChanged())) return changed();
  if (!problem || hasKnownCause(symptoms)) return symptoms;

  const findFault = async () => {
    // A service that is not critical may stay down for days, and its cause changes no return code. Only a start can generate a
    // configuration that is pending.
    if ((!isCritical && depth < 10) || known.pendingConfig?.includes(name)) return undefined;
    return sharedFault(service, problem, known.site, await openSavedState(node, deadline).catch(() => undefined));
  };
  const isHung = problem.id === 'xcatd-hung' || problem.id === 'service-hung';
  const { restart, fault } = isHung ? noRestart : await awaitRestart(service, since, findFault, context);
  const afterWait = restart === 'over' ? changed() : restart === 'unfinished' ? restarting() : symptoms;
  if (hasKnownCause(afterWait)) return afterWait;

  const shared = fault ?? (await findFault());
  if (!shared && isCritical && catalogue[name].externalReason && (await hasSiteChanged())) return changed();
  const mayBeStopped = !shared && isCritical && restart === 'none' && problem.id === 'service-down';
  const logged = (one: Problem | undefined) => withLoggedError(service, one, deadline);
  const seen = {
    ...afterWait,
    isLooping: restart === 'looping',
    wasStopped: mayBeStopped && (await awaitsStart(service, known, context)),
    sharedFault: await logged(shared),
    loss: isCritical && !shared ? await logged(loss) : loss,
  };
  const hasComeBack = loss && !seen.isLooping && !serviceProblem(service, known, listeningPorts());
  return hasComeBack ? changed() : seen;
}

/**
 * Recognises a stop by an administrator, or by an xCAT command that then failed. Pacemaker's recovery would interrupt the other services
 * and count towards a move, so the deep monitor first gets one try to start it.
 */
async function awaitsStart(
  { name, units }: ServiceInstance,
  { pendingConfig = [] }: StartedState,
  { instance, isProbe, deadline }: ActionContext,
): Promise<boolean> {
  const wasTried = diagnosesOf(instance)[name]?.down?.id === 'service-stopped';
  const canStart = !pendingConfig.includes(name) && units.every((unit) => unitsOf(name).includes(unit));
  if (isProbe || wasTried || !canStart) return false;
  // xcatd's unit is also inactive after a SIGTERM, and after the crash of an xcatd that restartxcatd has started outside it.
  if (name === 'xcatd')
    return xcatdProcesses().length === 0 && wasStoppedOnRequest(xcatdUnit, Date.now() - recentLogMs, deadline);
  if (catalogue[name].supervisor !== 'systemd') return false;
  // systemd would have restarted the unit after anything else.
  const { isStopped, hasCrashed } = await unitStateSummary(units, Number.POSITIVE_INFINITY, deadline);
  return isStopped && !hasCrashed;
}

/** Adds the error from the journal of a unit that has ended. */
async function withLoggedError(
  { name, units }: ServiceInstance,
  problem: Problem | undefined,
  deadline: Deadline,
): Promise<Problem | undefined> {
  if (problem?.id !== 'service-down' && problem?.id !== 'fails-everywhere') return problem;
  const unit = catalogue[name].inKernel ? undefined : units.find((one) => unitProcesses(one).length === 0);
  const cause = unit && (await unitError(unit, Date.now() - recentLogMs, deadline));
  return cause ? { id: problem.id, message: `${problem.message}: ${cause}` } : problem;
}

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
async function awaitRestart(
  { name, units }: ServiceInstance,
  since: number,
  findFault: () => Promise<Problem | undefined>,
  { instance, deadline }: ActionContext,
): Promise<{ readonly restart: Restart; readonly fault?: Problem }> {
  const patience = deadline.reserving(finalCheckMs);
  for (let hasWaited = false; ; hasWaited = true) {
    const after = hasWaited || patience.passed() ? Number.POSITIVE_INFINITY : since;
    const { isChanging, isStopped, hasCrashed, restarts } = await unitStateSummary(units, after, deadline);
    // makedns -n keeps named stopped while it writes the zones.
    const isUnderWay = isChanging || catalogue[name].isStarting?.(after) || (isStopped && isGeneratorRunning(name));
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
function restartSeconds(resource: string, name: ServiceName, since: number): number {
  const { restartingSince = since } = diagnosesOf(resource)[name] ?? {};
  cacheDiagnosis(resource, name, { restartingSince });
  return uptimeSeconds() - restartingSince;
}

/** Counts across monitors, because a service that comes up between its crashes passes some of them. */
function isCrashLoop(resource: string, name: ServiceName, restarts: number): boolean {
  const { crash } = diagnosesOf(resource)[name] ?? {};
  const at = uptimeSeconds();
  if (crash && restarts >= crash.restarts && at - crash.at < crashLoop.seconds)
    return restarts - crash.restarts >= crashLoop.restarts;
  cacheDiagnosis(resource, name, { crash: { restarts, at } });
  return false;
}
