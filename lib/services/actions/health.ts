import { uptimeSeconds } from '../../host/clock';
import { type ListeningPorts, listeningPorts } from '../../host/network/ports';
import { isSuspended } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { ActionContext, Outcome } from '../../ocf/agent';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import type { SiteTable } from '../../xcat/client';
import { xcatdUnit } from '../../xcat/layout';
import { catalogue, type ServiceName } from '../catalogue';
import { isStarting, type Running } from '../running';
import type { RequestedServices, ServiceInstance } from '../selection';
import { holderText, xcatdIsStarting, xcatdIsUp, xcatdProblem } from '../xcatd/service';

/** Time of a monitor reserved for evaluating a request, ms. */
export const verdictMs = 2000;

/** The expected state of a resource on this node. `database` is the engine from the parameter of that name. */
export type MonitoredState = Running & { readonly database: string };

/** Leaves out services that now belong to another resource, and those that wait for xcatd or a start to generate their configuration. */
export function monitoredServices(
  { services, site, pendingConfig = [] }: Running,
  asked: RequestedServices,
): ServiceInstance[] {
  const arePending = pendingConfig.length > 0 && (isStarting() || !xcatdIsUp(site));
  return services.filter(({ name }) => asked.names.includes(name) && !(arePending && pendingConfig.includes(name)));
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
    return new Failure('service-down', `${name}: no process listens on ${text}`);
  }
  return undefined;
}

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;

export type Problems = ReadonlyMap<ServiceName, Failure>;

/**
 * Checks the services, and returns undefined if all are healthy. A service that an administrator, a package or an xCAT command is
 * restarting may take the rest of the action's time: a restart must not count as a failure, since the third within an hour moves the
 * management node. `critical` names the services whose loss is a failure. `deepCheck` adds to the problems that /proc shows.
 * @throws the Failure of a critical service; `service-down` for several problems.
 */
export async function watchServices(
  known: MonitoredState,
  critical: readonly string[],
  context: ActionContext,
  deepCheck?: (found: Problems) => Promise<Problems>,
): Promise<Outcome | undefined> {
  for (;;) {
    const since = uptimeSeconds();
    const found = problemsNow(known);
    const problems = deepCheck ? await deepCheck(found) : found;
    if (problems.size === 0) return undefined;
    const { changingUnits } = await import('../../host/programs/units.js');
    const units = known.services.filter(({ name }) => isLoss(problems.get(name))).flatMap((service) => service.units);
    const change = async (after: number) =>
      (units.includes(xcatdUnit) && xcatdIsStarting()) ||
      (await changingUnits(units, after, context.deadline)).length > 0;
    const patience = context.deadline.reserving(finalCheckMs);
    if (units.length === 0 || patience.passed() || !(await change(since)))
      return verdict(await withCauses(problems, known, critical, context.deadline), critical);
    await waitUntil(async () => !(await change(Number.POSITIVE_INFINITY)), patience, 300);
  }
}

/** Older log entries do not explain why a service has just ended, ms. */
const recentLogMs = 120_000;

/** Adds the error from its journal to the problem of each critical service whose unit has ended. */
async function withCauses(
  problems: Problems,
  { services }: MonitoredState,
  critical: readonly string[],
  deadline: Deadline,
): Promise<Problems> {
  const { unitError } = await import('../../host/programs/unit-log.js');
  const explained = new Map(problems);
  for (const { name, units } of services.filter((service) => critical.includes(service.name))) {
    const problem = problems.get(name);
    if (problem?.id !== 'service-down' || catalogue[name].inKernel) continue;
    const unit = units.find((one) => unitProcesses(one).length === 0);
    const cause = unit && (await unitError(unit, Date.now() - recentLogMs, deadline.reserving(verdictMs)));
    if (cause) explained.set(name, new Failure('service-down', `${problem.message}: ${cause}`));
  }
  return explained;
}

/** Whether the problem could be caused by a restart in progress. A hung process cannot. */
function isLoss(problem: Failure | undefined): boolean {
  return problem !== undefined && !['xcatd-hung', 'service-hung'].includes(problem.id);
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

/** Problems that neither a restart nor a failover would solve. They are reported as degraded. */
const tolerable = ['xcatd-busy', 'xcatd-waits', 'master-changed', 'storage-delayed'];

function verdict(problems: Problems, critical: readonly string[]): Outcome {
  const reason = [...problems.values()].map((problem) => problem.message).join('; ');
  const failed = [...problems].find(
    ([name, problem]) => critical.includes(name) && !tolerable.includes(problem.id),
  )?.[1];
  if (failed) throw problems.size === 1 ? failed : new Failure('service-down', reason);
  const [only] = problems.size === 1 ? problems.values() : [];
  if (only && tolerable.includes(only.id)) return { code: ReturnCode.degraded, id: only.id, reason };
  return { code: ReturnCode.degraded, id: 'service-degraded', reason };
}

/** Returns degraded if the start replaced a configuration, or could not generate or restore something; otherwise success. */
export function outdatedOutcome({ services, restoreWarnings = [], replaced = [] }: Running): Outcome {
  if (replaced.length > 0) return { code: ReturnCode.degraded, id: 'config-replaced', reason: replaced.join('; ') };
  const made = services.filter(({ outdated }) => outdated !== undefined);
  const reasons = made.map(({ name, outdated }) => `${name} may lack entries: ${outdated}`);
  if (reasons.length > 0) {
    return { code: ReturnCode.degraded, id: 'make-outdated', reason: [...reasons, ...restoreWarnings].join('; ') };
  }
  if (restoreWarnings.length === 0) return { code: ReturnCode.success };
  const reason = `could not be restored on this node: ${restoreWarnings.join('; ')}`;
  return { code: ReturnCode.degraded, id: 'luggage-lost', reason };
}
