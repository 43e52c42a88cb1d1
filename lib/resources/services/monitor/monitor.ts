import { uptimeSeconds } from '../../../host/clock';
import { listeningPorts } from '../../../host/network/ports';
import type { ActionContext, Outcome } from '../../../ocf/agent';
import { raceTimeout } from '../../../ocf/deadline';
import { exitReasons } from '../../../ocf/exit-reasons';
import { type Problem, tryCall } from '../../../ocf/failure';
import { hasStuckStorageRequest } from '../../../xcat/attached-data';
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

// A monitor observes here, decides in diagnosis.ts, and acts in side-effects.ts. While all is well, depth 0 reads only /proc and /run.

const skipped = { request: 'skipped' } as const;

/** Waits for work that the result does not depend on, but returns `otherwise` before the monitor runs out of time. */
function ifInTime<T>(work: Promise<T>, otherwise: T, { deadline }: ActionContext): Promise<T> {
  return raceTimeout(work, deadline.reserving(evaluationMs / 8).remaining(), otherwise);
}

export async function monitorServices(watch: MonitorTarget, context: ActionContext): Promise<Outcome> {
  const { instance, depth } = context;
  const starts =
    depth >= 10 && (await (await import('./side-effects.js')).startRepairedServices(watch.expected(), context));
  const seen = await observe(watch, starts === 'tried', context);
  for (const observation of seen) remember(observation, context);
  if (depth >= 10 || seen.some(shouldEndRestarts))
    await ifInTime((await import('./side-effects.js')).remediate(seen, watch, context), undefined, context);
  const isHealthy = !seen.some(diagnoseService);
  const outcome = monitorOutcome(seen, await resourceFacts(watch, isHealthy, context));
  return { ...outcome, isLogged: isSameReasonAsBefore(instance, depth, outcome.reason) };
}

/** A service that was down keeps its diagnosis until a start has been tried. */
async function observe(watch: MonitorTarget, hasTriedStarts: boolean, action: ActionContext): Promise<Observation[]> {
  const { expected, critical } = watch;
  const { instance, depth } = action;
  const context = { ...action, deadline: action.deadline.reserving(evaluationMs / 4) };
  // After a long wait, a request would fail only for lack of time.
  const timeToAsk = context.deadline.within(context.deadline.remaining() / 2);
  const deep = depth >= 10 ? await import('./requests.js') : undefined;
  const view = () => {
    const [since, known] = [uptimeSeconds(), expected()];
    return { since, known, listening: listeningPorts(known.listeners) };
  };
  const first = view();
  const ask = deep?.healthRequestSender(watch, context.deadline);

  /** Looks at a service again for as long as it changes meanwhile. Returns nothing if it is no longer this resource's. */
  const look = async (name: ServiceName, { since, known, listening } = first): Promise<Observation[]> => {
    const service = known.services.find((one) => one.name === name);
    if (!service) return [];
    const isCritical = critical.includes(name);
    const stillStarting = isCritical ? undefined : await whyStillStarting(service, context);
    const loss = stillStarting ?? serviceProblem(service, known, listening);
    const answer = ask && !loss ? (timeToAsk.passed() ? skipped : await ask(service, known)) : {};
    const remembered = loss && !hasTriedStarts ? diagnosesOf(instance)[name]?.down : undefined;
    const symptoms = { name, service, isCritical, loss, remembered, ...answer };
    if (!problemOf(symptoms) || (!ask && hasKnownCause(symptoms))) return [symptoms];
    const { investigateCause } = await import('./causes.js');
    const found = await ifInTime(investigateCause(symptoms, since, known, context), undefined, action);
    // If the search was cut short or could not read the shared data, the last diagnosis stands.
    const isSearched = found !== undefined && (hasKnownCause(found) || !hasStuckStorageRequest());
    const seen: Observation = isSearched
      ? found
      : { ...(found ?? symptoms), remembered: diagnosesOf(instance)[name]?.down };
    return seen.hasChanged && !(loss ? context.deadline : timeToAsk).passed() ? look(name, view()) : [seen];
  };
  const seen = (await Promise.all(first.known.services.map(({ name }) => look(name)))).flat();
  return deep ? ifInTime(deep.addConfigReviews(seen, expected().site, context), seen, action) : seen;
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
function remember(seen: Observation, { instance }: ActionContext): void {
  const { name, service, loss, request } = seen;
  const before = diagnosesOf(instance)[name] ?? {};
  const diagnosis = diagnoseService(seen);
  const reason = diagnosis && { id: diagnosis.id, message: diagnosis.message };
  const down = loss && (diagnosis?.row.result === 'down' ? reason : before.down);
  // Only another request tells whether the last one would still fail.
  const wasAsked = typeof request === 'object' ? request.id !== 'service-unchecked' : request === 'answered';
  const hasFailed = typeof request === 'object' && !exitReasons[request.id].onlyDegrades;
  const unanswered = wasAsked ? (hasFailed ? reason : undefined) : before.unanswered;
  const restartingSince = loss || unanswered ? before.restartingSince : undefined;
  cacheDiagnosis(instance, name, { down, unanswered, restartingSince });
  if (!loss && service.wasIdle) tryCall(() => recordStarted(instance, name, { name, units: service.units }));
}

async function resourceFacts(watch: MonitorTarget, isHealthy: boolean, context: ActionContext): Promise<ResourceFacts> {
  const { instance, depth, node, deadline } = context;
  const known = watch.expected();
  const { services, replaced = [], restoreWarnings = [] } = known;
  const missing = (known.missing ?? []).filter(({ name }) => watch.asked.names.includes(name));
  const notes = diagnosesOf(instance);
  return {
    missing:
      missing.length > 0
        ? [(await import('../required/required-services.js')).missingServicesText(missing, instance)]
        : [],
    elsewhere:
      depth >= 10 && isHealthy
        ? await (await import('../xcatd/health-check.js')).xcatdOnOtherNodeNotice(node, known, deadline)
        : [],
    bootAccess: depth >= 10 && isHealthy ? await bootAccessProblems(known, context) : [],
    replaced: [...replaced, ...services.flatMap(({ name }) => notes[name]?.replaced?.message ?? [])],
    outdated: services.flatMap(({ name, outdated }) => (outdated ? `${name} may lack entries: ${outdated}` : [])),
    notRestored: restoreWarnings,
  };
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
