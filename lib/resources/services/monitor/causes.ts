import { uptimeSeconds } from '../../../host/clock';
import { listeningPorts } from '../../../host/network/ports';
import { recentLogMs, unitError, wasStoppedOnRequest } from '../../../host/programs/unit-log';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { unitStateSummary } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import { type Problem, succeeds, toProblem } from '../../../ocf/failure';
import { databaseInUse, readSite } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import { openSavedState } from '../../saved-state/saved-state';
import { catalogue, type ServiceName, unitsOf } from '../catalogue';
import { isGeneratorRunning } from '../faults/configuration';
import { cacheDiagnosis, diagnosesOf } from '../faults/diagnosis-cache';
import { sharedFault } from '../faults/shared-fault';
import type { ServiceInstance } from '../selection';
import type { StartedState } from '../started-services';
import { type DatabaseQuestions, xcatdProcesses } from '../xcatd/service';
import { hasKnownCause, problemOf } from './diagnosis';
import { type Observation, serviceProblem } from './processes';
import { refreshSiteSettings } from './side-effects';

// Gathers the facts that may explain a service's problem.

/** The search for the cause of one service's problem. */
interface Investigation {
  readonly symptoms: Observation;
  readonly problem: Problem;
  /** When the monitor began to look at the service, in seconds after boot. */
  readonly since: number;
  readonly expectedState: StartedState;
  readonly database: DatabaseQuestions;
  readonly context: ActionContext;
}

/** The monitor began to look at `since`, in seconds after boot. A service that is being restarted may take the rest of its time. */
export async function investigateCause(
  symptoms: Observation,
  since: number,
  expectedState: StartedState,
  database: DatabaseQuestions,
  context: ActionContext,
): Promise<Observation> {
  const { name } = symptoms;
  const problem = problemOf(symptoms);
  if (!problem) return symptoms;
  const investigation: Investigation = { symptoms, problem, since, expectedState, database, context };

  // A name server may be waiting for its forwarders because it was asked for a former site.domain.
  const mayBeSiteChange =
    problem.id === 'site-changed' || (catalogue[name].resolvesNames && problem.id === 'service-waits');
  if (mayBeSiteChange && (await adoptSiteChanges(investigation))) return markChanged(investigation);
  if (hasKnownCause(symptoms)) return symptoms;

  const wait = await awaitRestart(investigation);
  const afterWait = observationAfter(wait.restart, investigation);
  if (hasKnownCause(afterWait)) return afterWait;

  const fault = wait.fault ?? (await findSharedFault(investigation));
  // Only now, because with a mistake in the site table no replacement would come.
  if (!fault && problem.details?.isBeingReplaced) return awaitReplacement(investigation);
  return addFinalFacts(afterWait, { ...wait, ...(fault && { fault }) }, investigation);
}

/** For a problem that no restart has ended. */
async function addFinalFacts(
  afterWait: Observation,
  { restart, fault }: RestartWait,
  investigation: Investigation,
): Promise<Observation> {
  const { symptoms, problem, expectedState, context } = investigation;
  const { service, loss, isCritical } = symptoms;
  const wouldFail = isCritical && !fault;
  if (wouldFail && (await isProblemOutdated(investigation))) return markChanged(investigation);

  const mayBeStopped = wouldFail && restart === 'none' && problem.id === 'service-down';
  const observation = {
    ...afterWait,
    isLooping: restart === 'looping',
    wasStopped: mayBeStopped && (await awaitsStart(service, expectedState, context)),
    sharedFault: await withLoggedError(service, fault, context.deadline),
    loss: wouldFail ? await withLoggedError(service, loss, context.deadline) : loss,
  };
  const hasComeBack = loss && !observation.isLooping && !serviceProblem(service, expectedState, listeningPorts());
  return hasComeBack ? markChanged(investigation) : observation;
}

/** Reads the site table again, and saves it if it has changed. Returns whether it has. */
function adoptSiteChanges({ expectedState, context }: Investigation): Promise<boolean> {
  return refreshSiteSettings(expectedState, context).catch(() => false);
}

/** The last look before a problem counts as a failure. */
async function isProblemOutdated(investigation: Investigation): Promise<boolean> {
  const { symptoms, problem, context } = investigation;
  // The site may have moved the service to other hosts.
  if (catalogue[symptoms.name].externalReason) return adoptSiteChanges(investigation);
  // A table or a certificate may have been repaired between xcatd's refusal and the search for its cause.
  if (problem.id !== 'xcatd-denies' && problem.id !== 'xcatd-certificates') return false;
  const deadline = context.deadline.reserving(finalCheckMs);
  return succeeds(Promise.all([databaseInUse(deadline), readSite(deadline)]));
}

async function findSharedFault({
  symptoms,
  problem,
  expectedState,
  database,
  context,
}: Investigation): Promise<Problem | undefined> {
  // A service that is not critical may stay down for days, and its cause changes no return code.
  if (!symptoms.isCritical && context.depth < 10) return undefined;
  // Only a start can generate a configuration that is pending.
  if (expectedState.pendingConfig?.includes(symptoms.name)) return undefined;
  // An xcatd on the wrong data must fail, so that it is stopped.
  const ofDatabase = symptoms.name === 'xcatd' && problem.id !== 'wrong-data' && (await database.whyUnusable());
  if (ofDatabase) return (await import('../xcatd/health-check.js')).hasSqliteSiteOpen() ? undefined : ofDatabase;
  const savedState = await openSavedState(context.node, context.deadline).catch(() => undefined);
  return sharedFault(symptoms.service, problem, expectedState.site, savedState);
}

function observationAfter(restart: Restart, investigation: Investigation): Observation {
  if (restart === 'over') return markChanged(investigation);
  if (restart === 'unfinished') return markRestarting(investigation);
  return investigation.symptoms;
}

/** Waits briefly for a process that the service replaces by itself. After that, the wait counts like a restart. */
async function awaitReplacement(investigation: Investigation): Promise<Observation> {
  const { symptoms, expectedState, context } = investigation;
  const isOver = () => !serviceProblem(symptoms.service, expectedState, listeningPorts())?.details?.isBeingReplaced;
  const patience = context.deadline.reserving(finalCheckMs).within(replacementMs);
  return (await waitUntil(isOver, patience, pollMs)) ? markChanged(investigation) : markRestarting(investigation);
}

/** Records that the service is being restarted, and adds to its symptoms for how long. The first call starts the count at `since`. */
function markRestarting({ symptoms, since, context }: Investigation): Observation {
  const { restartingSince = since } = diagnosesOf(context.instance)[symptoms.name] ?? {};
  cacheDiagnosis(context.instance, symptoms.name, { restartingSince });
  return { ...symptoms, restartSeconds: uptimeSeconds() - restartingSince };
}

/** Has the monitor observe the service again. If no time is left for that, the service counts as being restarted. */
function markChanged(investigation: Investigation): Observation {
  return { ...markRestarting(investigation), hasChanged: true };
}

/**
 * Recognises a stop by an administrator, or by an xCAT command that then failed. Pacemaker's recovery would interrupt the other services
 * and count towards a move, so the deep monitor first gets one try to start it.
 */
async function awaitsStart(
  { name, units }: ServiceInstance,
  { pendingConfig = [] }: StartedState,
  { instance, deadline }: ActionContext,
): Promise<boolean> {
  const wasTried = diagnosesOf(instance)[name]?.down?.id === 'service-stopped';
  const canStart = !pendingConfig.includes(name) && units.every((unit) => unitsOf(name).includes(unit));
  if (wasTried || !canStart) return false;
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
  return cause ? { ...toProblem(problem), message: `${problem.message}: ${cause}` } : problem;
}

// Administrators, packages and xCAT's commands restart services. A monitor that meets a restart must not count it as a failure.

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;
const pollMs = 300;
/** xcatd waits 5 s for its first replacement of a process, and looks at the time every 5 s. */
const replacementMs = 12_000;
/** This many automatic restarts within this time are a crash loop. */
const crashLoop = { restarts: 4, seconds: 60 };

/** `over`: the service should be checked again. `unfinished`: a deliberate restart outlasts the monitor. `looping`: it keeps crashing. */
type Restart = 'none' | 'over' | 'unfinished' | 'looping';

/** How the wait for a restart has ended. */
interface RestartWait {
  readonly restart: Restart;
  /** The fault of the shared data that makes systemd's further tries futile. */
  readonly fault?: Problem;
}

/** Waits while a service is being restarted. A service that hangs is not waited for. */
async function awaitRestart(investigation: Investigation): Promise<RestartWait> {
  const { symptoms, problem, since, context } = investigation;
  if (problem.id === 'xcatd-hung' || problem.id === 'service-hung') return { restart: 'none' };

  const patience = context.deadline.reserving(finalCheckMs);
  // The first check also counts a restart that has ended since the problem was found, if there is time to observe the service again.
  const changedAfter = patience.passed() ? Number.POSITIVE_INFINITY : since;
  let activity = await restartActivity(symptoms.service, changedAfter, context.deadline);
  if (!activity) return { restart: 'none' };

  while (activity) {
    const end = await reasonToStopWaiting(activity, patience, investigation);
    if (end) return end;
    await patience.sleep(pollMs);
    activity = await restartActivity(symptoms.service, Number.POSITIVE_INFINITY, context.deadline);
  }
  return { restart: 'over' };
}

/** A restart that is under way. */
interface RestartActivity {
  /** systemd is trying again after a crash. Otherwise the restart is deliberate. */
  readonly followsCrash: boolean;
  /** systemd's count of automatic restarts. */
  readonly restarts: number;
}

/** Returns undefined if the service is not being restarted. A change later than `changedAfter`, in seconds after boot, counts too. */
async function restartActivity(
  { name, units }: ServiceInstance,
  changedAfter: number,
  deadline: Deadline,
): Promise<RestartActivity | undefined> {
  const { isChanging, isStopped, hasCrashed, restarts } = await unitStateSummary(units, changedAfter, deadline);
  // makedns -n keeps named stopped while it writes the zones.
  const isUnderWay =
    isChanging || catalogue[name].isStarting?.(changedAfter) || (isStopped && isGeneratorRunning(name));
  return isUnderWay ? { followsCrash: isChanging && hasCrashed, restarts } : undefined;
}

/** A deliberate restart gets all the time there is. After a crash, a crash loop or a fault of the shared data ends the wait earlier. */
async function reasonToStopWaiting(
  { followsCrash, restarts }: RestartActivity,
  patience: Deadline,
  investigation: Investigation,
): Promise<RestartWait | undefined> {
  if (!followsCrash) return patience.passed() ? { restart: 'unfinished' } : undefined;
  if (isCrashLoop(investigation.context.instance, investigation.symptoms.name, restarts)) return { restart: 'looping' };
  if (patience.passed()) return { restart: 'none' };
  const fault = await findSharedFault(investigation);
  return fault && { restart: 'none', fault };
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
