import { uptimeSeconds } from '../../../host/clock';
import { type ListeningPorts, listeningPorts } from '../../../host/network/ports';
import type { ActionContext, Outcome } from '../../../ocf/agent';
import { type Deadline, raceTimeout } from '../../../ocf/deadline';
import { exitReasons } from '../../../ocf/exit-reasons';
import { type Problem, toProblem, tryCall } from '../../../ocf/failure';
import { dataSetInUse, hasStuckStorageRequest } from '../../../xcat/attached-data';
import type { ServiceName } from '../catalogue';
import { cacheDiagnosis, diagnosesOf, hasUnfinishedStart, isSameReasonAsBefore } from '../faults/diagnosis-cache';
import type { ServiceInstance } from '../selection';
import { recordStarted } from '../started-services';
import { diagnoseService, hasKnownCause, monitorOutcome, problemOf, type ResourceFacts } from './diagnosis';
import {
  evaluationMs,
  type MonitoredState,
  type MonitorTarget,
  type Observation,
  serviceProblem,
  shouldEndRestarts,
} from './processes';
import type { Answer, RequestSender } from './requests';

// A monitor observes here, decides in diagnosis.ts, and acts in side-effects.ts. While all is well, depth 0 reads only /proc and /run.

/** What the observations of all services in one monitor have in common. */
interface MonitorRun {
  readonly target: MonitorTarget;
  /** The action with its whole time. */
  readonly action: ActionContext;
  /** The same with an earlier deadline, which leaves time to evaluate the observations. */
  readonly context: ActionContext;
  /** A service that was down keeps its diagnosis until a start has been tried. */
  readonly hasTriedStarts: boolean;
  /** Only the deep monitor sends requests. */
  readonly sendRequest: RequestSender | undefined;
  /** No request is sent after this deadline, because it would fail only for lack of time. */
  readonly timeToAsk: Deadline;
}

/** What should be running at one moment, and which ports are open. */
interface Snapshot {
  /** In seconds after boot. */
  readonly takenAt: number;
  readonly expectedState: MonitoredState;
  readonly listening: ListeningPorts;
}

/** Waits for work that the result does not depend on, but returns `otherwise` before the monitor runs out of time. */
function ifInTime<T>(work: Promise<T>, otherwise: T, { deadline }: ActionContext): Promise<T> {
  return raceTimeout(work, deadline.reserving(evaluationMs / 8).remaining(), otherwise);
}

export async function monitorServices(target: MonitorTarget, context: ActionContext): Promise<Outcome> {
  const { instance, depth } = context;
  let hasTriedStarts = false;
  if (depth >= 10 && !(await mustXcatdStayDown(target, context))) {
    const { startRepairedServices } = await import('./side-effects.js');
    hasTriedStarts = (await startRepairedServices(target.expected(), context)) === 'tried';
  }

  const observations = await observe(target, hasTriedStarts, context);
  for (const observation of observations) remember(observation, context);

  if (depth >= 10 || observations.some(shouldEndRestarts)) {
    const { remediate } = await import('./side-effects.js');
    await ifInTime(remediate(observations, target, context), undefined, context);
  }

  const isHealthy = !observations.some(diagnoseService);
  const outcome = monitorOutcome(observations, await resourceFacts(target, isHealthy, context));
  return { ...outcome, isLogged: isSameReasonAsBefore(instance, depth, outcome.reason) };
}

/** Whether xcatd has a problem, and its database a fault with which it must not be started. That fault is then why it is down. */
async function mustXcatdStayDown({ database }: MonitorTarget, { instance }: ActionContext): Promise<boolean> {
  const { down, unanswered } = diagnosesOf(instance).xcatd ?? {};
  const fault = (down ?? unanswered) && (await database.whyUnusable());
  if (fault && down) cacheDiagnosis(instance, 'xcatd', { down: fault });
  return fault !== undefined;
}

/** Observes all services in parallel. The deep monitor then also reviews their configurations. */
async function observe(target: MonitorTarget, hasTriedStarts: boolean, action: ActionContext): Promise<Observation[]> {
  const deadline = action.deadline.reserving(evaluationMs / 4);
  const context = { ...action, deadline };
  const timeToAsk = deadline.within(deadline.remaining() / 2);
  const deepMonitor = action.depth >= 10 ? await import('./requests.js') : undefined;
  const snapshot = takeSnapshot(target);
  const sendRequest = deepMonitor?.healthRequestSender(target, deadline);
  const monitor: MonitorRun = { target, action, context, hasTriedStarts, sendRequest, timeToAsk };

  const { services } = snapshot.expectedState;
  const results = await Promise.all(services.map(({ name }) => observeService(name, snapshot, monitor)));
  const observations = results.filter((observation) => observation !== undefined);
  if (!deepMonitor) return observations;
  return ifInTime(deepMonitor.addConfigReviews(observations, target.expected().site, context), observations, action);
}

function takeSnapshot(target: MonitorTarget): Snapshot {
  const takenAt = uptimeSeconds();
  const expectedState = target.expected();
  return { takenAt, expectedState, listening: listeningPorts(expectedState.listeners) };
}

/** Observes a service, and begins again if it has changed meanwhile. Returns undefined if it no longer belongs to this resource. */
async function observeService(
  name: ServiceName,
  firstSnapshot: Snapshot,
  monitor: MonitorRun,
): Promise<Observation | undefined> {
  const { target, context, timeToAsk } = monitor;
  let snapshot = firstSnapshot;
  for (;;) {
    const service = snapshot.expectedState.services.find((expected) => expected.name === name);
    if (!service) return undefined;

    const symptoms = await findSymptoms(service, snapshot, monitor);
    if (!problemOf(symptoms)) return symptoms;
    if (context.depth < 10 && hasKnownCause(symptoms)) return symptoms;

    const observation = await addCause(symptoms, snapshot, monitor);
    if (!observation.hasChanged) return observation;

    // A loss can be checked again in /proc until the end, but a failed request needs the time for another one.
    const timeToRepeat = symptoms.loss ? context.deadline : timeToAsk;
    if (timeToRepeat.passed()) return observation;
    snapshot = takeSnapshot(target);
  }
}

/** Checks a service's processes and ports and, if none is missing, its answer to a request. */
async function findSymptoms(
  service: ServiceInstance,
  { expectedState, listening }: Snapshot,
  monitor: MonitorRun,
): Promise<Observation> {
  const { target, context, hasTriedStarts } = monitor;
  const { name } = service;
  const isCritical = target.critical.includes(name);
  const stillStarting = isCritical ? undefined : await whyStillStarting(service, context);
  const loss = stillStarting ?? serviceProblem(service, expectedState, listening);
  if (loss) {
    const remembered = hasTriedStarts ? undefined : diagnosesOf(context.instance)[name]?.down;
    return { name, service, isCritical, loss, remembered };
  }
  const answer = await requestResult(service, expectedState, monitor);
  return { name, service, isCritical, ...answer };
}

async function requestResult(
  service: ServiceInstance,
  expectedState: MonitoredState,
  { sendRequest, timeToAsk }: MonitorRun,
): Promise<Answer> {
  if (!sendRequest) return {};
  if (timeToAsk.passed()) return { request: 'skipped' };
  return sendRequest(service, expectedState);
}

/** Searches for the cause of a problem. If the search is cut short or cannot read the shared data, the last diagnosis stands. */
async function addCause(
  symptoms: Observation,
  { takenAt, expectedState }: Snapshot,
  { target, action, context }: MonitorRun,
): Promise<Observation> {
  const { investigateCause } = await import('./causes.js');
  const search = investigateCause(symptoms, takenAt, expectedState, target.database, context);
  const observation = await ifInTime(search, undefined, action);
  if (!observation) return withLastDiagnosis(symptoms, context);
  if (!hasKnownCause(observation) && hasStuckStorageRequest()) return withLastDiagnosis(observation, context);
  return observation;
}

function withLastDiagnosis(observation: Observation, { instance }: ActionContext): Observation {
  return { ...observation, remembered: diagnosesOf(instance)[observation.name]?.down };
}

/** Asks systemd about a service that the start has stopped waiting for. */
async function whyStillStarting(
  service: ServiceInstance,
  { instance, deadline }: ActionContext,
): Promise<Problem | undefined> {
  if (!hasUnfinishedStart(instance, service.name)) return undefined;
  const { unfinishedStartProblem } = await import('../actions/unfinished-start.js');
  return unfinishedStartProblem(service, deadline, diagnosesOf(instance)[service.name]?.down);
}

/** Keeps what later monitors and `status` need to know of a service. Never throws. */
function remember(observation: Observation, { instance }: ActionContext): void {
  const { name, service, loss } = observation;
  const before = diagnosesOf(instance)[name] ?? {};
  const down = whyDown(observation, before.down);
  const unanswered = whyUnanswered(observation, before.unanswered);
  const restartingSince = loss || unanswered ? before.restartingSince : undefined;
  cacheDiagnosis(instance, name, { down, unanswered, restartingSince });
  if (!loss && service.wasIdle) tryCall(() => recordStarted(instance, name, { name, units: service.units }));
}

/** Why a service is left down. The earlier reason holds until the service is back, or another one is found. */
function whyDown(observation: Observation, earlierReason: Problem | undefined): Problem | undefined {
  if (!observation.loss) return undefined;
  const diagnosis = diagnoseService(observation);
  if (diagnosis?.row.result !== 'down') return earlierReason;
  return toProblem(diagnosis);
}

/** Why a service's last request has failed. The earlier reason holds until another request has been sent. */
function whyUnanswered(observation: Observation, earlierReason: Problem | undefined): Problem | undefined {
  const { request } = observation;
  if (request === 'answered') return undefined;
  if (request === undefined || request === 'skipped' || request.id === 'service-unchecked') return earlierReason;
  if (exitReasons[request.id].onlyDegrades) return undefined;
  const diagnosis = diagnoseService(observation);
  return diagnosis && toProblem(diagnosis);
}

async function resourceFacts(
  target: MonitorTarget,
  isHealthy: boolean,
  context: ActionContext,
): Promise<ResourceFacts> {
  const { instance, depth, node, deadline } = context;
  const expectedState = target.expected();
  const { services, replaced = [], restoreWarnings = [] } = expectedState;
  const notes = diagnosesOf(instance);
  const facts: ResourceFacts = {
    missing: await missingServiceNotices(expectedState, target, instance),
    hostData: [],
    elsewhere: [],
    bootAccess: [],
    replaced: [...replaced, ...services.flatMap(({ name }) => notes[name]?.replaced?.message ?? [])],
    outdated: services.flatMap(({ name, outdated }) => (outdated ? `${name} may lack entries: ${outdated}` : [])),
    notRestored: restoreWarnings,
  };
  if (depth < 10 || !isHealthy) return facts;

  const { xcatdOnOtherNodeNotice } = await import('../xcatd/health-check.js');
  const elsewhere = await xcatdOnOtherNodeNotice(node, expectedState, deadline);
  const bootAccess = await bootAccessProblems(expectedState, context);
  const { hostDataProblem } = await import('../data/host-data.js');
  const hostData = await Promise.all(services.map(({ name }) => hostDataProblem(name, instance, deadline)));
  return {
    ...facts,
    hostData: hostData.filter((problem) => problem !== undefined),
    unlistedKey: await rootKeyNotice(expectedState, context),
    elsewhere,
    bootAccess,
  };
}

/** A fault of the storage is left to xcat-shareddata. */
async function rootKeyNotice({ services }: MonitoredState, { deadline }: ActionContext): Promise<string | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || !services.some(({ name }) => name === 'xcatd')) return undefined;
  const { unlistedKeyNotice } = await import('../../saved-state/root-keys.js');
  const { savedStateIn } = await import('../../saved-state/saved-state.js');
  return unlistedKeyNotice(savedStateIn(directory, deadline.reserving(evaluationMs))).catch(() => undefined);
}

/** Names the services that the start has found missing, if the resource is still asked to run them. */
async function missingServiceNotices(
  expectedState: MonitoredState,
  { asked }: MonitorTarget,
  instance: string,
): Promise<string[]> {
  const missing = (expectedState.missing ?? []).filter(({ name }) => asked.names.includes(name));
  if (missing.length === 0) return [];
  const { missingServicesText } = await import('../required/required-services.js');
  return [missingServicesText(missing, instance)];
}

async function bootAccessProblems({ services, site }: MonitoredState, { deadline }: ActionContext): Promise<Problem[]> {
  const { unreadableFiles } = await import('../boot-access.js');
  const problems: Problem[] = [];
  // One at a time, so that only one child blocks if the storage hangs.
  for (const service of services) {
    const problem = await unreadableFiles(service, site, deadline.reserving(evaluationMs));
    if (problem) problems.push(problem);
  }
  return problems;
}
