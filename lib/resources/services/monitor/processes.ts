import { type ListeningPorts, listenersOfPids, listeningPorts } from '../../../host/network/ports';
import { isSuspended } from '../../../host/programs/processes';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { Failure } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { catalogue, type ServiceName, serviceNames, unitsOf } from '../catalogue';
import { isConsoleServer } from '../consoles';
import type { ConfigReview } from '../faults/configuration';
import { type RequestedServices, type ServiceInstance, toServiceNames } from '../selection';
import { isAnyStartRunning, latestSite, type StartedState } from '../started-services';
import { type DatabaseQuestions, isXcatdUp, portOwnerText } from '../xcatd/service';
import { diagnoseService, type ServiceFacts } from './diagnosis';

// What a monitor expects, and what /proc shows of it.

/** Time of a monitor reserved for evaluating a request, ms. */
export const evaluationMs = 2000;

/** `wasIdle`: the resource's state does not list it yet. */
export type WatchedService = ServiceInstance & { readonly wasIdle?: boolean };

/** The expected state of a resource on this node. `database` is the engine from the parameter of that name. */
export interface MonitoredState extends StartedState {
  readonly services: readonly WatchedService[];
  readonly database: string;
}

/** What a monitor is to watch. `expected` may change while it runs. */
export interface MonitorTarget {
  readonly expected: () => MonitoredState;
  readonly asked: RequestedServices;
  /** The services whose loss is a failure. */
  readonly critical: readonly string[];
  readonly database: DatabaseQuestions;
}

/** The facts about a service, and what the monitor needs besides in order to act on its diagnosis. */
export interface Observation extends ServiceFacts {
  readonly name: ServiceName;
  readonly service: WatchedService;
  /** The service or the site table has changed while the monitor was looking, so the facts are out of date. */
  readonly hasChanged?: boolean;
  /** It keeps crashing, and systemd keeps restarting it. */
  readonly isLooping?: boolean;
  /** The site table that came with its answer. */
  readonly site?: SiteTable;
  readonly review?: ConfigReview | undefined;
}

/** Whether systemd should stop trying to restart a service. */
export function shouldEndRestarts(seen: Observation): boolean {
  return seen.isLooping === true || (seen.loss !== undefined && diagnoseService(seen)?.row.result === 'down');
}

/**
 * Returns what a monitor expects, by the latest site settings. It leaves out services that now belong to another resource, and those that
 * wait for xcatd or a start to generate their configuration.
 */
export function monitoredState(state: StartedState, asked: RequestedServices, database: string): MonitoredState {
  const { pendingConfig = [] } = state;
  const site = latestSite(state);
  const arePending = pendingConfig.length > 0 && (isAnyStartRunning() || !isXcatdUp(site));
  const services = watchedServices(state)
    .filter(({ name }) => asked.names.includes(name))
    .filter(({ name }) => !(arePending && pendingConfig.includes(name)));
  return { ...state, site, services, database };
}

/**
 * Returns the services that a resource has started, and those that were idle then and work now: xCAT starts a console server when the first
 * console is defined. Leaves out those that other hosts provide, and TFTP if xcatd has started its own server meanwhile.
 */
export function watchedServices(state: StartedState): WatchedService[] {
  const { services, idle = [], tftp } = state;
  const site = latestSite(state);
  const isIdle = (name: ServiceName) => idle.includes(name) || (isConsoleServer(name) && idle.some(isConsoleServer));
  const woken = serviceNames
    .filter((name) => isIdle(name) && !toServiceNames(services).includes(name))
    .map((name) => ({ name, units: unitsOf(name).filter((unit) => unitProcesses(unit).length > 0), wasIdle: true }))
    .filter(({ name, units }) => units.length > 0 && catalogue[name].idleReason?.() === undefined)
    .filter((service) => !serviceProblem(service, { site, tftp }, listeningPorts()));
  const isLeftToXcatd = ({ name, units }: ServiceInstance) =>
    units.flatMap(unitProcesses).length === 0 && catalogue[name].isRunByXcatd?.();
  return [...services, ...woken].filter((one) => !catalogue[one.name].externalReason?.(site) && !isLeftToXcatd(one));
}

/** Checks a service's processes and ports in /proc, without running any program. Returns the problem, if any. */
export function serviceProblem(
  { name, units }: ServiceInstance,
  { site, tftp }: Pick<StartedState, 'site' | 'tftp'>,
  listening: ListeningPorts,
): Failure | undefined {
  const { processProblem, inKernel, problem } = catalogue[name];
  if (processProblem) return processProblem(site, tftp, listening);
  const processes = units.map(unitProcesses);
  const idle = units.find((_unit, at) => processes[at]?.length === 0 && !(at === 0 && inKernel));
  if (idle) {
    const message = `${name}${idle === name ? '' : `: unit ${idle}`} has no process`;
    return new Failure('service-down', message).withDetails({ unit: idle });
  }
  const stopped = processes.flatMap((pids) => pids.slice(0, 1)).find(isSuspended);
  if (stopped !== undefined) {
    return new Failure('service-hung', `${name} hangs: its process ${stopped} is stopped (SIGSTOP)`);
  }
  return portProblem({ name, units }, site, listening, processes.flat()) ?? problem?.();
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
    const holder = ports.map((port) => portOwnerText(protocol, port)).find((found) => found !== undefined);
    if (holder) return new Failure('port-taken', `${name}: ${text} is held by ${holder}; stop it`);
    if (portOf && listenersOfPids(pids).length > 0)
      return new Failure('site-changed', `${name} runs, but not on ${text}, which the site table tells nodes to use`);
    const notListening = `no process listens on ${text}`;
    return new Failure('service-down', `${name}: ${notListening}`).withDetails({ notListening });
  }
  return undefined;
}
