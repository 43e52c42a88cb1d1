import { uptimeSeconds } from '../../host/clock';
import { type ListeningPorts, listeningPorts } from '../../host/network/ports';
import { acceptsConnections } from '../../host/network/service-requests';
import { commandLine, isSuspended, openFiles } from '../../host/programs/processes';
import { run } from '../../host/programs/run';
import { unitError } from '../../host/programs/unit-log';
import { unitProcesses } from '../../host/programs/unit-processes';
import { changingUnits } from '../../host/programs/units';
import { sharedStorage } from '../../host/storage/storage';
import type { ActionContext, Outcome } from '../../ocf/agent';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure, messageOf } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { corosyncNodes } from '../../pacemaker/corosync';
import { differsFromSaved } from '../../role-state/saved-site';
import { predatesSharedData } from '../../xcat/attached';
import { engineOf } from '../../xcat/cfgloc';
import { type DatabaseInUse, databaseInUse, readSite, type SiteTable } from '../../xcat/client';
import { configurationDirectory, xcatdUnit } from '../../xcat/layout';
import { catalogue, type ServiceName } from '../catalogue';
import { isStarting, type Running } from '../running';
import type { RequestedServices, ServiceInstance } from '../selection';
import { holderText, xcatdIsStarting, xcatdIsUp, xcatdProblem, xcatdProcesses } from '../xcatd/service';

/** Time of a monitor reserved for evaluating a request, ms. */
const verdictMs = 2000;

/** The expected state of a resource on this node. `database` is the engine from the parameter of that name. */
type MonitoredState = Running & { readonly database: string };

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
  const idle = (catalogue[name].inKernel ? units.slice(1) : units).find((unit) => unitProcesses(unit).length === 0);
  if (idle) return new Failure('service-down', `${name}: unit ${idle} has no process`);
  const stopped = units.flatMap((unit) => unitProcesses(unit).slice(0, 1)).find(isSuspended);
  if (stopped !== undefined) {
    return new Failure('service-hung', `${name} hangs: its process ${stopped} is stopped (SIGSTOP)`);
  }
  return portProblem({ name, units }, site, listening) ?? catalogue[name].problem?.();
}

/** Returns a failure if a service does not hold one of its ports. */
export function portProblem(
  { name, units }: ServiceInstance,
  site: SiteTable,
  listening: ListeningPorts = listeningPorts(),
): Failure | undefined {
  const { inKernel, tcp, udp, portOf } = catalogue[name];
  const own = portOf?.(site);
  const pids = units.flatMap(unitProcesses);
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

/** Sends the service's own request, if it has one and the address of the management node is known. */
export async function askService(
  name: ServiceName,
  site: SiteTable,
  deadline: Deadline,
  limitMs?: number,
): Promise<Failure | undefined> {
  return site.master === '' ? undefined : catalogue[name].ask?.(site, deadline, limitMs);
}

/** Asks xcatd over TLS. */
async function answerProblem({ site, ...expected }: MonitoredState, limit: Deadline): Promise<Failure | undefined> {
  const deadline = limit.reserving(verdictMs);
  const wrongData = await wrongDataProblem(deadline);
  if (wrongData) return wrongData;
  // In parallel: on a busy xcatd each request waits.
  const [inUse, told] = await Promise.all([databaseInUse(deadline), readSite(deadline)]);
  const { master } = told;
  // The next node starts on the saved settings, and no watched file changes with a table.
  if (differsFromSaved({ ...told, master: site.master })) {
    await run('systemctl', ['start', '--no-block', 'xcatha-carry.service'], { deadline, timeoutMs: 5000 });
  }
  const problem = databaseProblem(inUse, expected);
  if (problem || master === site.master) return problem;
  const text = `site.master is ${master}, but the virtual address is ${site.master}`;
  return new Failure('master-changed', `${text}: chdef -t site master=${site.master}`);
}

/** Returns a failure if xcatd reports a different database engine or host than expected. */
export function databaseProblem(
  inUse: DatabaseInUse,
  { database, databaseHost }: Pick<MonitoredState, 'database' | 'databaseHost'>,
): Failure | undefined {
  if (engineOf(inUse.engine) !== database) {
    return new Failure('wrong-data', `xcatd works on ${inUse.engine}, expected ${database}; check /etc/xcat/cfgloc`);
  }
  if (databaseHost === undefined || inUse.host === databaseHost) return undefined;
  const text = `xcatd works on the database of host ${inUse.host}, /etc/xcat/cfgloc says ${databaseHost}`;
  return new Failure('wrong-data', text);
}

/**
 * Returns a failure if xcatd does not use the data that is attached now. Its answers do not reveal that: it keeps its table files open from
 * its start, wherever /etc/xcat points now (docs/xcat.md, section 4). So its open files are compared with the current ones. @throws Failure
 * `storage-*`.
 */
export async function wrongDataProblem(deadline: Deadline): Promise<Failure | undefined> {
  const pids = xcatdProcesses().filter((pid) => commandLine(pid).startsWith('xcatd: '));
  if (pids.some(predatesSharedData)) {
    const text = 'xcatd was started before the shared data was attached, and still uses the local data';
    return new Failure('wrong-data', text);
  }
  const open = new Map(pids.flatMap(openTables));
  const names = [...open.keys()];
  // Stat the directory too: if xcatd has no table open, hung storage would otherwise look like an unresponsive xcatd.
  const asked = [configurationDirectory, ...names, ...new Set(open.values())];
  const words = ['/usr/bin/stat', '-L', '--format=%d:%i %n', '--', ...asked];
  const { stdout } = await sharedStorage(configurationDirectory, deadline).run(words);
  const files = new Map(stdout.split('\n').map((line) => line.split(' ').reverse() as [string, string]));
  // A file that was closed meanwhile has no line; a missing table shows in xcatd's own answer.
  const isReplaced = (name: string) => {
    const [own, there] = [files.get(name), files.get(open.get(name) ?? '')];
    return own !== undefined && there !== undefined && own !== there;
  };
  const other = names.find(isReplaced);
  if (other === undefined) return undefined;
  const what = `${open.get(other)} has been replaced since it was opened`;
  return new Failure('wrong-data', `xcatd is not using the tables in ${configurationDirectory}: ${what}`);
}

/** Returns the table files that a process has open, each as its path in /proc and the table's path in /etc/xcat. */
function openTables(pid: number): [open: string, table: string][] {
  return openFiles(pid).flatMap(({ fd, target }) => {
    const file = /([^/]+\.sqlite)( \(deleted\))?$/.exec(target)?.[1];
    return file === undefined ? [] : [[`/proc/${pid}/fd/${fd}`, `${configurationDirectory}/${file}`]];
  });
}

/** Time of a monitor reserved for a final check of services that were being restarted, ms. */
const finalCheckMs = 3000;

type Problems = ReadonlyMap<ServiceName, Failure>;

/**
 * Checks the services, and returns undefined if all are healthy. A service that an administrator, a package or an xCAT command is
 * restarting may take the rest of the action's time: a restart must not count as a failure, since the third within an hour moves the
 * management node. `critical` names the services whose loss is a failure. @throws the Failure of such a service; `service-down` for several
 * problems.
 */
export async function watchServices(
  known: MonitoredState,
  critical: readonly string[],
  isDatabaseSilent: () => Promise<boolean>,
  context: ActionContext,
): Promise<Outcome | undefined> {
  for (;;) {
    const since = uptimeSeconds();
    const problems = await problemsNow(known, isDatabaseSilent, context);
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

async function problemsNow(
  known: MonitoredState,
  isDatabaseSilent: () => Promise<boolean>,
  { depth, deadline }: ActionContext,
): Promise<Problems> {
  const problems = new Map<ServiceName, Failure>();
  const listening = listeningPorts(known.listeners);
  for (const service of known.services) {
    const problem = serviceProblem(service, known, listening);
    if (problem) problems.set(service.name, problem);
  }
  if (depth < 10) return problems;
  const well = known.services.filter(({ name }) => !problems.has(name));
  const hung = well.some(({ name }) => name === 'http') ? await hungStorage(deadline) : undefined;
  if (hung) problems.set(well.some(({ name }) => name === 'xcatd') ? 'xcatd' : 'http', hung);
  await Promise.all(
    (hung ? [] : well).map(async ({ name }) => {
      const answer = name === 'xcatd' ? answerProblem(known, deadline) : askService(name, known.site, deadline);
      const problem = await answer.catch((error: unknown) =>
        error instanceof Failure ? error : new Failure('xcatd-silent', messageOf(error)),
      );
      if (problem) problems.set(name, problem);
    }),
  );
  const why = well.some(({ name }) => name === 'xcatd') ? problems.get('xcatd') : undefined;
  if (why && (await isDatabaseSilent())) {
    // Leave the failure to xcat-db, which can repair it, so that it is counted only once.
    const text = `${why.message}: its database does not answer, which xcat-db handles`;
    problems.set('xcatd', new Failure('xcatd-waits', text));
  }
  return problems;
}

/**
 * Checks the storage before the web server is queried. On hung storage the server would block, perhaps unkillably, and the stop would fail.
 */
async function hungStorage(deadline: Deadline): Promise<Failure | undefined> {
  const words = ['/usr/bin/stat', '-L', '--', `${configurationDirectory}/.`];
  try {
    await sharedStorage(configurationDirectory, deadline).run(words);
    return undefined;
  } catch (error) {
    return error instanceof Failure ? error : undefined;
  }
}

/** Problems that neither a restart nor a failover would solve. They are reported as degraded. */
const tolerable = ['xcatd-busy', 'xcatd-waits', 'master-changed', 'storage-delayed'];

function verdict(problems: Problems, critical: readonly string[]): Outcome | undefined {
  if (problems.size === 0) return undefined;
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

const connectTimeoutMs = 1000;

/**
 * Returns degraded if xcatd also runs on another cluster node, where it uses that node's local tables. An upgrade of xCAT starts it on
 * every node (docs/xcat.md, section 8). No monitor runs on a passive node, so the active node checks over the network.
 */
export async function xcatdElsewhere(
  thisNode: string | undefined,
  { services, site }: Running,
): Promise<Outcome | undefined> {
  if (thisNode === undefined || !services.some(({ name }) => name === 'xcatd')) return undefined;
  const all = corosyncNodes();
  const others = all.filter(({ name, address }) => name !== undefined && name !== thisNode && address !== undefined);
  const answers = await Promise.all(
    others.map(({ address = '' }) => acceptsConnections(address, site.xcatdPort, connectTimeoutMs)),
  );
  const found = others.filter((_node, index) => answers[index]);
  if (found.length === 0) return undefined;
  const names = found.map(({ name }) => name).join(', ');
  // The advice comes first, because Pacemaker keeps only 128 characters.
  const reason = `on passive node ${names}, stop xcatd or whatever else listens on its port ${site.xcatdPort}; an upgrade of xCAT starts it`;
  return { code: ReturnCode.degraded, id: 'xcatd-elsewhere', reason };
}
