import { uptimeSeconds } from '../../host/clock';
import { type ListeningPorts, listenersAmong, listeningPorts } from '../../host/network/ports';
import { isSuspended } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { ActionContext, Outcome } from '../../ocf/agent';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import type { SiteTable } from '../../xcat/client';
import { catalogue, type ServiceName } from '../catalogue';
import { isTolerable, note, notesOf, type Problem } from '../faults/notes';
import { isStarting, latestSite, type Running } from '../running';
import type { RequestedServices, ServiceInstance } from '../selection';
import { holderText, xcatdIsUp, xcatdProblem } from '../xcatd/service';

/** Time of a monitor reserved for evaluating a request, ms. */
export const verdictMs = 2000;

/** The expected state of a resource on this node. `database` is the engine from the parameter of that name. */
export type MonitoredState = Running & { readonly database: string };

/**
 * Returns what a monitor expects, by the latest site settings. It leaves out services that now belong to another resource or to other hosts,
 * and those that wait for xcatd or a start to generate their configuration.
 */
export function monitoredState(state: Running, asked: RequestedServices, database: string): MonitoredState {
  const { pendingConfig = [] } = state;
  const site = latestSite(state);
  const arePending = pendingConfig.length > 0 && (isStarting() || !xcatdIsUp(site));
  const services = state.services
    .filter(({ name }) => asked.names.includes(name) && !catalogue[name].externalReason?.(site))
    .filter(({ name }) => !(arePending && pendingConfig.includes(name)));
  return { ...state, site, services, database };
}

/** Checks a service's processes and ports in /proc, without running any program. Returns the problem, if any. */
export function serviceProblem(
  { name, units }: ServiceInstance,
  { site, tftp }: Pick<Running, 'site' | 'tftp'>,
  listening: ListeningPorts,
): Failure | undefined {
  if (name === 'xcatd') return xcatdProblem(site, tftp, listening);
  const processes = units.map(unitProcesses);
  const idle = units.find((_unit, at) => processes[at]?.length === 0 && !(at === 0 && catalogue[name].inKernel));
  if (idle) return new Failure('service-down', `${name}: unit ${idle} has no process`);
  const stopped = processes.flatMap((pids) => pids.slice(0, 1)).find(isSuspended);
  if (stopped !== undefined) {
    return new Failure('service-hung', `${name} hangs: its process ${stopped} is stopped (SIGSTOP)`);
  }
  return portProblem({ name, units }, site, listening, processes.flat()) ?? catalogue[name].problem?.();
}

/** Returns a failure if a service does not hold one of its ports. */
export function portProblem(
  { name, units }: ServiceInstance,
  site: SiteTable,
  listening: ListeningPorts = listeningPorts(),
  pids: readonly number[] = units.flatMap(unitProcesses),
): Failure | undefined {
  const { inKernel, tcp, udp, portOf } = catalogue[name];
  const own = portOf?.(site);
  for (const [protocol, ports] of [
    ['tcp', own === undefined ? tcp : [own]],
    ['udp', udp],
  ] as const) {
    const isHeld = (port: number) =>
      inKernel ? listening.has(protocol, port) : listening.heldBy(pids, protocol, port);
    if (!ports || ports.some(isHeld)) continue;
    const text = `${protocol} port ${ports.join(' or ')}`;
    const holder = ports.map((port) => holderText(protocol, port)).find((found) => found !== undefined);
    if (holder) return new Failure('port-taken', `${name}: ${text} is held by ${holder}; stop it`);
    if (portOf && listenersAmong(pids).length > 0)
      return new Failure('site-changed', `${name} runs, but not on ${text}, where the site table sends the nodes`);
    return new Failure('service-down', `${name}: no process listens on ${text}`);
  }
  return undefined;
}

export type Problems = ReadonlyMap<ServiceName, Failure>;

/**
 * Checks the services, and returns undefined if all are healthy. `critical` names those whose loss is a failure. `deepCheck` adds to the
 * problems that /proc shows. A service that is being restarted may take the rest of the action's time.
 * @throws the Failure of a critical service; `service-down` for several problems.
 */
export async function watchServices(
  expected: () => MonitoredState,
  critical: readonly string[],
  action: ActionContext,
  deepCheck?: (found: Problems, known: MonitoredState) => Promise<Problems>,
): Promise<Outcome | undefined> {
  const context = { ...action, deadline: action.deadline.reserving(verdictMs / 4) };
  // After a long wait, requests would fail only for lack of time.
  const timeForRequests = context.deadline.within(context.deadline.remaining() / 2);
  for (;;) {
    const [known, since] = [expected(), uptimeSeconds()];
    const found = problemsNow(known);
    const faults = knownFaults(known, found, context);
    const answered = deepCheck && !timeForRequests.passed() ? await deepCheck(found, known) : found;
    const problems = new Map<ServiceName, Problem>([...answered, ...faults]);
    if (problems.size === 0) return undefined;
    const areSettled = await Promise.all(
      known.services.map(async (service) => {
        const { name } = service;
        const problem = answered.get(name);
        if (!problem || faults.has(name) || (isTolerable(problem) && !deepCheck)) return true;
        const { diagnose } = await import('./diagnosis.js');
        const symptom = { service, problem, since, isDown: found.has(name), isCritical: critical.includes(name) };
        const explained = await diagnose(symptom, known, context);
        if (explained) problems.set(name, explained);
        // It may have come back while the monitor was looking for the cause.
        return explained && (!symptom.isDown || serviceProblem(service, known, listeningPorts()));
      }),
    );
    if (areSettled.every(Boolean) || context.deadline.passed()) return verdict(problems, critical);
  }
}

/** Returns the faults of the shared data that are known to keep services down. The deep monitor gets none, and so examines them anew. */
function knownFaults(
  { services }: MonitoredState,
  found: Problems,
  { instance, depth }: ActionContext,
): Map<ServiceName, Problem> {
  const notes = notesOf(instance);
  const faults = new Map<ServiceName, Problem>();
  for (const { name } of services) {
    const { down, restartingSince } = notes[name] ?? {};
    if (!found.has(name) && (down || restartingSince))
      note(instance, name, { down: undefined, restartingSince: undefined });
    else if (down && depth < 10) faults.set(name, down);
  }
  return faults;
}

function problemsNow(known: MonitoredState): Problems {
  const problems = new Map<ServiceName, Failure>();
  const listening = listeningPorts(known.listeners);
  for (const service of known.services) {
    const problem = serviceProblem(service, known, listening);
    if (problem) problems.set(service.name, problem);
  }
  return problems;
}

function verdict(problems: ReadonlyMap<ServiceName, Problem>, critical: readonly string[]): Outcome {
  const failed = [...problems].find(([name, problem]) => critical.includes(name) && !isTolerable(problem))?.[1];
  const all = [...problems.values()];
  const first = failed ?? all.find(isTolerable);
  const reason = [...new Set([first ?? [], all].flat())].map(({ message }) => message).join('; ');
  if (failed) throw problems.size === 1 ? failed : new Failure('service-down', reason);
  if (first) return { code: ReturnCode.degraded, id: first.id, reason };
  return { code: ReturnCode.degraded, id: 'service-degraded', reason };
}

/** Returns degraded if the start replaced a configuration, or could not generate or restore something; otherwise success. */
export function outdatedOutcome({ services, restoreWarnings = [], replaced = [] }: Running, resource: string): Outcome {
  const notes = notesOf(resource);
  const notices = [...replaced, ...services.flatMap(({ name }) => notes[name]?.replaced?.message ?? [])];
  if (notices.length > 0) return { code: ReturnCode.degraded, id: 'config-replaced', reason: notices.join('; ') };
  const made = services.filter(({ outdated }) => outdated !== undefined);
  const reasons = made.map(({ name, outdated }) => `${name} may lack entries: ${outdated}`);
  if (reasons.length > 0) {
    return { code: ReturnCode.degraded, id: 'make-outdated', reason: [...reasons, ...restoreWarnings].join('; ') };
  }
  if (restoreWarnings.length === 0) return { code: ReturnCode.success };
  const reason = `could not be restored on this node: ${restoreWarnings.join('; ')}`;
  return { code: ReturnCode.degraded, id: 'luggage-lost', reason };
}
