import { withLockOrTimeout } from '../../host/lock';
import { listeningPorts } from '../../host/network/ports';
import { killProcess } from '../../host/programs/processes';
import { isInstalled, run } from '../../host/programs/run';
import { recentLines, unitError } from '../../host/programs/unit-log';
import { unitProcesses } from '../../host/programs/unit-processes';
import { restartUnit, startUnit, stopUnit } from '../../host/programs/units';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { attempt, Failure, messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { RoleState } from '../../role-state/role-state';
import { predatesSharedData } from '../../xcat/attached';
import { parseCfgloc, readCfgloc } from '../../xcat/cfgloc';
import { type DatabaseInUse, databaseInUse, make, readSite, type SiteTable } from '../../xcat/client';
import { xcatdUnit } from '../../xcat/layout';
import { belongsToRole, catalogue, conflictingUnits, type ServiceName } from '../catalogue';
import { startDuringRecall } from '../data/delegations';
import { backUpConfiguration, recordGenerated, restoreServiceData } from '../data/service-data';
import { recordStarted, running, updateState } from '../running';
import { type ServiceInstance, withChosenDhcp } from '../selection';
import type { ConfigGenerator } from '../service';
import { holderText, orphanedTftp, xcatdProblem, xcatdProcesses, xcatdStopTimeoutMs } from '../xcatd/service';
import { askService, databaseProblem, portProblem } from './health';
import { wakeSuspended } from './stop-service';
import { runWithRetries, type ServiceContext } from './with-retries';

/** How long a started service may take to bind its ports, and an already running one to answer, ms. */
const visibleLimitMs = 10_000;
const answerLimitMs = 2000;
/** How long conflicting units may take to stop, ms. */
const endLimitMs = 20_000;
const testLimitMs = 20_000;
/** The most time reserved for starting a service on its old configuration if generation fails, ms. */
const fallbackReserveMs = 25_000;

/** A service other than xcatd. */
export type NonXcatdService = ServiceInstance & { readonly name: Exclude<ServiceName, 'xcatd'> };

export function isNonXcatd(service: ServiceInstance): service is NonXcatdService {
  return service.name !== 'xcatd';
}

/** The configuration that a service starts on. */
type ConfigSource = 'asItIs' | 'madeAnew';

/**
 * Starts a service, and returns it with its running units. Returns undefined if it has nothing to do.
 * @throws Failure `make-failed`, `unit-start`, or the problem found after the start.
 */
export async function startService(
  service: NonXcatdService,
  site: SiteTable,
  basis: ConfigSource,
  context: ServiceContext,
): Promise<ServiceInstance | undefined> {
  const work = (deadline: Deadline) => {
    const began = Date.now();
    const start = () => bringUp(service, site, basis, deadline);
    return startDuringRecall(start, catalogue[service.name], site, deadline, context.log).catch(
      async (error: unknown) => {
        throw await withDaemonError(error, service, began, deadline);
      },
    );
  };
  const nothingToDo = await runWithRetries(`start ${service.name}`, work, context);
  if (nothingToDo === undefined) return withRunningUnits(service);
  context.log.info(`${service.name} is not started: ${nothingToDo}`);
  return undefined;
}

/** Adds the daemon's own error to a failure that lacks it: xCAT only says that a start failed, and some units start and then exit. */
async function withDaemonError(
  error: unknown,
  { units: [unit = ''] }: NonXcatdService,
  since: number,
  deadline: Deadline,
): Promise<unknown> {
  if (!(error instanceof Failure) || !['make-failed', 'not-visible'].includes(error.id)) return error;
  const cause = unitProcesses(unit).length === 0 ? await unitError(unit, since, deadline) : '';
  if (cause !== '') error.message = `${error.message}; ${unit}: ${cause}`;
  return error;
}

/**
 * Has xCAT generate a service's configuration, and starts the service. Success is judged by the running service, because xCAT's commands
 * may return 0 on failure (docs/xcat.md, section 5). If generation fails, a service with `runsOnOldConfig` is started on its existing
 * configuration and marked as outdated. @throws Failure `make-failed`, or as startService.
 */
async function generateAndStart(
  service: NonXcatdService,
  site: SiteTable,
  context: ServiceContext,
): Promise<ServiceInstance | undefined> {
  if (!catalogue[service.name].generator?.runsOnOldConfig) return startService(service, site, 'madeAnew', context);
  const { deadline, log } = context;
  const kept = Math.min(fallbackReserveMs, deadline.remaining() / 4);
  try {
    return await startService(service, site, 'madeAnew', { ...context, deadline: deadline.reserving(kept) });
  } catch (error) {
    if (!(error instanceof Failure && error.id === 'make-failed')) throw error;
    log.warning(`${service.name} is started on the configuration that it has`);
    try {
      await bringUp(service, site, 'asItIs', deadline);
    } catch (again) {
      log.warning(`${service.name} does not run on that one either: ${messageOf(again)}`);
      throw error;
    }
    return { ...withRunningUnits(service), outdated: error.message };
  }
}

/** Returns why there is nothing for the service to do, if so. */
async function bringUp(
  service: NonXcatdService,
  site: SiteTable,
  basis: ConfigSource,
  deadline: Deadline,
): Promise<string | undefined> {
  const {
    idleReason: idle,
    companionUnits: beside,
    externalReason: elsewhere,
    afterStart: finish,
    inKernel,
    prepare,
  } = catalogue[service.name];
  const provided = elsewhere?.(site);
  if (provided !== undefined) return provided;
  const generator = basis === 'asItIs' ? undefined : catalogue[service.name].generator;
  const [unit = ''] = service.units;
  await stopConflictingUnits(service, deadline);
  const unmade = generator && (await configure(generator, site, deadline));
  const reason = unmade ?? idle?.() ?? (await prepare?.(site, deadline));
  if (reason) return reason;
  // Start the companion units first: Kea sends the name of a lease to its DDNS server only once, by UDP.
  if (!generator)
    for (const other of beside?.() ?? []) if (service.units.includes(other)) await startUnit(other, deadline);
  if (unitProcesses(unit).length === 0) await startUnit(unit, deadline);
  // A service that ran before the virtual address was added may not listen on it.
  else if (!generator && !inKernel && (await askService(service.name, site, deadline, answerLimitMs))) {
    await restartUnit(unit, deadline);
  }
  for (const command of generator?.after ?? []) await make(command, deadline);
  await finish?.(deadline, site);
  await requireServing(service, site, deadline);
  return undefined;
}

/** Runs the commands that write the configuration. Returns why there is nothing to generate, if so. @throws Failure `make-failed`. */
async function configure(generator: ConfigGenerator, site: SiteTable, deadline: Deadline): Promise<string | undefined> {
  const reason = generator.impossibleReason?.(site);
  if (reason) return reason;
  try {
    for (const command of generator.before) await make(command, deadline);
    return undefined;
  } catch (error) {
    if (generator.idleMessage?.test(messageOf(error))) return 'no node has a console';
    throw error;
  }
}

/**
 * Whether a failed start may have been caused by the service's configuration. If not, for example when its port is taken, regenerating
 * would only lose the site's edits.
 */
export async function isConfigurationAtFault(
  { name, units: [unit = ''] }: NonXcatdService,
  site: SiteTable,
  error: unknown,
  deadline: Deadline,
): Promise<boolean> {
  const [program, ...args] = catalogue[name].generator?.test?.(unit, site) ?? [];
  // dhcpd's test does not look at the interfaces.
  if (
    program === undefined ||
    !isInstalled(program) ||
    /No subnet declaration|Not configured to listen/.test(messageOf(error))
  )
    return true;
  const { code, timedOut } = await run(program, args, { deadline, timeoutMs: testLimitMs });
  return code !== 0 && !timedOut;
}

/** Stops the units that conflict with a service, and the service itself if it was started on this node's local data. */
export async function stopConflictingUnits(service: NonXcatdService, deadline: Deadline): Promise<void> {
  const rivals = conflictingUnits(service).filter((rival) => unitProcesses(rival).length > 0);
  for (const other of [...rivals, ...unitsOnLocalData(service)]) await stopUnit(other, deadline, endLimitMs);
}

/** Returns the units that were started before the shared data was attached, and so use this node's local data. */
function unitsOnLocalData({ name, units }: NonXcatdService): readonly string[] {
  if (!belongsToRole(name) || catalogue[name].inKernel) return [];
  return units.filter((unit) => unitProcesses(unit).some(predatesSharedData));
}

async function requireServing(service: NonXcatdService, site: SiteTable, deadline: Deadline): Promise<void> {
  await waitUntil(() => portProblem(service, site) === undefined, deadline.within(visibleLimitMs), 50);
  const found =
    portProblem(service, site) ??
    catalogue[service.name].problem?.() ??
    (await askService(service.name, site, deadline));
  if (found) throw new Failure('not-visible', `${service.name} was started, but ${found.message}`);
}

/** Returns the service with only its running units, which are monitored from now on. */
function withRunningUnits({ name, units: [first = '', ...others] }: NonXcatdService): ServiceInstance {
  return { name, units: [first, ...others.filter((unit) => unitProcesses(unit).length > 0)] };
}

/**
 * Starts xcatd and verifies that it uses the expected database, since it would also start on a passive node's empty local tables. Calls
 * `onUp` as soon as xcatd listens, before that check. `saved` has the expected ports. Returns the site settings and the database host
 * (undefined with SQLite).
 * @throws Failure `wrong-data`, or the reason why xcatd does not start.
 */
export async function startXcatd(
  database: string,
  saved: SiteTable,
  context: ServiceContext,
  onUp: () => void,
): Promise<{ readonly site: SiteTable; readonly databaseHost: string | undefined }> {
  const [inUse, site] = await runWithRetries('start xcatd', (deadline) => tryStart(saved, deadline, onUp), context);
  const databaseHost = await hostInCfgloc(context.deadline);
  const problem = databaseProblem(inUse, { database, databaseHost });
  if (!problem) return { site, databaseHost };
  await stopUnit(xcatdUnit, context.deadline, xcatdStopTimeoutMs);
  throw problem;
}

/** The host of the database server that xcatd is to work on; undefined with SQLite. @throws Failure `storage-*`. */
async function hostInCfgloc(deadline: Deadline): Promise<string | undefined> {
  return parseCfgloc(await readCfgloc(deadline)).host;
}

async function tryStart(
  saved: SiteTable,
  deadline: Deadline,
  onUp: () => void,
): Promise<readonly [DatabaseInUse, SiteTable]> {
  const there = xcatdProcesses();
  if (there.length === 0) requireFreePorts(saved);
  // An incomplete xcatd, or one that works on this node's own data, is stopped first.
  else if (xcatdProblem(saved, false) || there.some(predatesSharedData)) {
    await stopUnit(xcatdUnit, deadline, xcatdStopTimeoutMs);
  }
  const stopping = Math.min(xcatdStopTimeoutMs, deadline.remaining() / 3);
  try {
    const patience = Math.min(300_000, Math.max(60_000, deadline.remaining() / 2));
    const isUp = unblockXcatdStart(startUnit(xcatdUnit, deadline.reserving(stopping).within(patience)));
    await untilListening(saved.xcatdPort, isUp, deadline);
    onUp();
    // Query sequentially: xCAT's clients are expensive, and other services have been waiting for xcatd too.
    const questions = databaseInUse(deadline).then(async (inUse) => [inUse, await readSite(deadline)] as const);
    const [answers] = await Promise.all([questions, isUp]);
    return answers;
  } catch (error) {
    const reason = (await databaseWaitFailure(deadline)) ?? error;
    await stopUnit(xcatdUnit, deadline, xcatdStopTimeoutMs);
    throw reason;
  }
}

/**
 * Waits until xcatd listens on its port, which happens half a second before its unit is up, or until the unit is up. Throws what `isUp`
 * throws.
 */
async function untilListening(port: number, isUp: Promise<void>, deadline: Deadline): Promise<void> {
  let hasEnded = false;
  const unitIsUp = isUp.finally(() => {
    hasEnded = true;
  });
  const listens = () => hasEnded || listeningPorts().has('tcp', port);
  await Promise.race([unitIsUp, waitUntil(listens, deadline, 200)]);
}

/**
 * Keeps systemd from waiting minutes for a broken start. If xcatd is killed while it starts, its leftover in.tftpd is killed too, so that
 * systemd sees the failure. Stopped xcatd processes (SIGSTOP) are continued. Throws what `isStarted` throws.
 */
async function unblockXcatdStart(isStarted: Promise<void>): Promise<void> {
  const help = () => {
    for (const pid of orphanedTftp()) killProcess(pid);
    wakeSuspended(xcatdUnit);
  };
  const look = setInterval(() => attempt(help), 1000);
  await isStarted.finally(() => clearInterval(look));
}

/** Without its database, xcatd retries for minutes, and `systemctl start` with it (docs/xcat.md, section 3). */
async function databaseWaitFailure(deadline: Deadline): Promise<Failure | undefined> {
  // Lines of earlier tries count too: the last one may have been too short to log anything.
  const lines = await recentLines(xcatdUnit, deadline);
  const isWaiting = /waiting the database|Failed to connect to site table/i;
  if (!lines.slice(-15).some(({ text }) => isWaiting.test(text))) return undefined;
  const databaseHost = await hostInCfgloc(deadline).catch(() => undefined);
  const where = databaseHost === undefined ? '' : ` on ${databaseHost}`;
  const advice = 'look whether that one answers, and at /etc/xcat/cfgloc';
  return new Failure('xcatd-waits', `xcatd does not start: it waits for its database${where}; ${advice}`);
}

/**
 * xcatd takes its ports over from an older xcatd, but fails with an obscure error if another program holds them. @throws Failure
 * `port-taken`.
 */
function requireFreePorts({ xcatdPort, installPort }: SiteTable): void {
  const listening = listeningPorts();
  for (const port of [xcatdPort, installPort]) {
    if (!listening.has('tcp', port)) continue;
    const holder = holderText('tcp', port) ?? 'another program';
    throw new Failure('port-taken', `tcp port ${port} of xcatd is held by ${holder}; stop it`);
  }
}

/**
 * Has xCAT generate the pending configurations of all resources on this node. They run one at a time, because in parallel they block each
 * other in xcatd (docs/xcat.md, section 5). Returns each service with its error, if any.
 */
export function generateConfigurations(
  site: SiteTable,
  roleState: RoleState | undefined,
  context: ServiceContext,
): Promise<ReadonlyMap<ServiceName, string | undefined>> {
  return withLockOrTimeout('/run/xcatha-making.lock', context.deadline, async () => {
    const problems = new Map<ServiceName, string | undefined>();
    for (const resource of running.resources()) {
      for (const service of servicesPendingConfig(resource)) {
        problems.set(service.name, undefined);
        try {
          // Where the site table names another DHCP server than expected, its directories are attached now.
          if (roleState) await restoreServiceData(resource, [service], roleState, context.log);
          const outdated = roleState && (await backUp(resource, service, roleState, context.log));
          const made = await (outdated
            ? startOnOldConfig(service, site, outdated, context)
            : generateAndStart(service, site, context));
          // A configuration that leaves the service idle also counts as generated, so the next start does not ask xCAT again.
          const isMade = made ? made.outdated === undefined : catalogue[service.name].idleReason?.() !== undefined;
          if (isMade && roleState) await recordGenerated(made ?? service, roleState);
          recordStarted(resource, service.name, made);
        } catch (error) {
          problems.set(service.name, messageOf(error));
        }
      }
    }
    return problems;
  });
}

/** Keeps a copy of the configuration that xCAT is about to replace. Returns why that has failed, if so. */
async function backUp(
  resource: string,
  service: NonXcatdService,
  roleState: RoleState,
  log: Log,
): Promise<string | undefined> {
  const { knowledge = [], backedUp = [] } = running.recall(resource) ?? {};
  try {
    const copy = backedUp.includes(service.name) ? undefined : await backUpConfiguration(service, knowledge, roleState);
    if (copy !== undefined)
      log.warning(`xCAT regenerates the configuration of ${service.name}; the former one is kept in ${copy}`);
    return undefined;
  } catch (error) {
    return `it was not regenerated, because it could not be backed up: ${messageOf(error)}`;
  }
}

async function startOnOldConfig(
  service: NonXcatdService,
  site: SiteTable,
  outdated: string,
  context: ServiceContext,
): Promise<ServiceInstance | undefined> {
  const started = await startService(service, site, 'asItIs', context);
  return started && { ...started, outdated };
}

/** Switches to the DHCP server that the site table selects, if the saved settings named the other, and schedules its configuration. */
export function correctDhcp(site: SiteTable, log: Log): void {
  for (const resource of running.resources()) {
    updateState(resource, ({ services, unmade = [] }) => {
      const chosen = withChosenDhcp(services, site, log);
      const isOther = chosen.some(({ units }, index) => units[0] !== services[index]?.units[0]);
      return isOther ? { services: chosen, unmade: [...new Set<ServiceName>([...unmade, 'dhcpd'])] } : {};
    });
  }
}

/** Returns the services of a resource whose configuration xCAT has yet to generate. */
export function servicesPendingConfig(resource: string): NonXcatdService[] {
  const { services = [], unmade = [] } = running.recall(resource) ?? {};
  return services.filter(isNonXcatd).filter(({ name }) => unmade.includes(name));
}
