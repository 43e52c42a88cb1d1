import { unitError } from '../../../host/programs/unit-log';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { restartUnit, startUnit, stopUnit, waitWhileUnitIsBusy } from '../../../host/programs/units';
import { recallDelegations } from '../../../host/storage/delegations';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import { exitReasons } from '../../../ocf/exit-reasons';
import { errorText, Failure } from '../../../ocf/failure';
import { asWarning, type Log } from '../../../ocf/log';
import { startedBeforeAttach } from '../../../xcat/attached-data';
import { runMakeCommand, type SiteTable } from '../../../xcat/client';
import { catalogue, conflictingUnits, isClusterManaged, type ServiceName, sendHealthRequest } from '../catalogue';
import { portProblem } from '../monitor/processes';
import type { ServiceInstance } from '../selection';
import type { ConfigGenerator, Service } from '../service';
import { awaitStartBriefly, isUnfinishedStart, shortWaitMs, unfinishedStartProblem } from './unfinished-start';
import { type RetryContext, runWithRetries } from './with-retries';

/** How long a started service may take to bind its ports, and an already running one to answer, ms. */
const visibleLimitMs = 10_000;
const answerLimitMs = 2000;
/** How long conflicting units may take to stop, ms. */
const endLimitMs = 20_000;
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
 * @throws Failure `make-failed`, `unit-start`, or the problem found after the start; `service-waits` as awaitStartBriefly.
 */
export async function startService(
  service: NonXcatdService,
  site: SiteTable,
  basis: ConfigSource,
  context: RetryContext,
): Promise<ServiceInstance | undefined> {
  const work = async (deadline: Deadline) => {
    const began = Date.now();
    const start = () => bringUp(service, site, basis, deadline);
    try {
      return await startDuringNfsRecall(start, catalogue[service.name], site, deadline, context.log);
    } catch (error) {
      await addDaemonError(error, service.units[0] ?? '', began, deadline);
      throw error;
    }
  };
  const nothingToDo = await (context.isOptional
    ? tryBriefly(service, work, context)
    : runWithRetries('start', service.name, work, context));
  if (nothingToDo === undefined) return withRunningUnits(service);
  context.log.info(`${service.name} is not started: ${nothingToDo}`);
  return undefined;
}

/** Tries to start a service that is not critical. Each try gets the short wait, and none begins after that time. */
function tryBriefly<T>(
  service: NonXcatdService,
  work: (deadline: Deadline) => Promise<T>,
  context: RetryContext,
): Promise<T> {
  const trying = context.deadline.within(shortWaitMs(service));
  const oneTry = (deadline: Deadline) => awaitStartBriefly(service, work(deadline), deadline);
  const isFutile = async (error: unknown) =>
    isUnfinishedStart(error) || (await context.isFutile?.(error)) || trying.passed();
  return runWithRetries('start', service.name, oneTry, { ...context, isFutile });
}

/**
 * Starts a service while a dead node's NFSv4 delegations on its files are recalled. A service that only reads the files, such as named,
 * serves at once; one that fails during the recall is started again afterwards. Returns only after the recall, so that no monitor finds the
 * service blocked.
 */
export async function startDuringNfsRecall<T>(
  start: () => Promise<T>,
  { data, dataAt }: Pick<Service, 'data' | 'dataAt'>,
  site: SiteTable,
  deadline: Deadline,
  log: Log,
): Promise<T> {
  const directories = [...(data?.directories ?? []), ...(dataAt?.(site).siteDirectories ?? [])];
  const hadToWait = recallDelegations(directories, deadline).catch(asWarning(log));
  const [first] = await Promise.allSettled([start(), hadToWait]);
  if (first.status === 'fulfilled') return first.value;
  if (await hadToWait) return start();
  throw first.reason;
}

/** Adds the daemon's own error to a failure that lacks it: xCAT only says that a start failed, and some units start and then exit. */
async function addDaemonError(error: unknown, unit: string, since: number, deadline: Deadline): Promise<void> {
  if (!(error instanceof Failure) || !['make-failed', 'not-visible'].includes(error.id)) return;
  const cause = unitProcesses(unit).length === 0 ? await unitError(unit, since, deadline) : '';
  if (cause !== '') error.message = `${error.message}; ${unit}: ${cause}`;
}

/**
 * Has xCAT generate a service's configuration, and starts the service. Success is judged by the running service, because xCAT's commands
 * may return 0 on failure (docs/xcat.md, section 5). If generation fails, a service with `runsOnOldConfig` is started on its existing
 * configuration and marked as outdated. @throws Failure `make-failed`, or as startService.
 */
export async function generateAndStart(
  service: NonXcatdService,
  site: SiteTable,
  context: RetryContext,
): Promise<ServiceInstance | undefined> {
  if (!catalogue[service.name].generator?.runsOnOldConfig) return startService(service, site, 'madeAnew', context);
  const { deadline, log } = context;
  const kept = Math.min(fallbackReserveMs, deadline.remaining() / 4);
  try {
    return await startService(service, site, 'madeAnew', { ...context, deadline: deadline.reserving(kept) });
  } catch (error) {
    if (!(error instanceof Failure && error.id === 'make-failed')) throw error;
    log.warning(`${service.name} is started with its existing configuration`);
    try {
      await bringUp(service, site, 'asItIs', deadline);
    } catch (again) {
      log.warning(`${service.name} fails with its existing configuration too: ${errorText(again)}`);
      throw error;
    }
    return { ...withRunningUnits(service), outdated: error.message };
  }
}

/** Makes one try to start a service. If the service has nothing to do, it is not started, and the reason is returned. */
async function bringUp(
  service: NonXcatdService,
  site: SiteTable,
  basis: ConfigSource,
  deadline: Deadline,
): Promise<string | undefined> {
  const { idleReason, externalReason, afterStart, inKernel, prepare } = catalogue[service.name];
  const providedElsewhere = externalReason?.(site);
  if (providedElsewhere !== undefined) return providedElsewhere;

  await stopConflictingUnits(service, deadline);
  const generator = basis === 'asItIs' ? undefined : catalogue[service.name].generator;
  const nothingToGenerate = generator && (await configure(generator, site, deadline));
  const nothingToDo = nothingToGenerate ?? idleReason?.() ?? (await prepare?.(site, deadline));
  if (nothingToDo) return nothingToDo;

  if (!generator) await startCompanionUnits(service, deadline);
  const [unit = ''] = service.units;
  const isStarted = unitProcesses(unit).length > 0 && !(await unfinishedStartProblem(service, deadline));
  if (!isStarted) {
    await startUnit(unit, deadline);
  } else if (!generator && !inKernel) {
    // A service that ran before the virtual address was added may not listen on it.
    const problem = await sendHealthRequest(service.name, site, deadline, answerLimitMs);
    if (problem) await restartUnit(unit, deadline);
  }

  for (const command of generator?.after ?? []) await runMakeCommand(command, deadline);
  await afterStart?.(deadline, site);
  await requireServing(service, site, deadline);
  return undefined;
}

/** These start before the main unit: Kea sends the name of a lease to its DDNS server only once, by UDP. */
async function startCompanionUnits({ name, units }: NonXcatdService, deadline: Deadline): Promise<void> {
  for (const companion of catalogue[name].companionUnits?.() ?? []) {
    if (units.includes(companion)) await startUnit(companion, deadline);
  }
}

/** Runs the commands that write the configuration. Returns why there is nothing to generate, if so. @throws Failure `make-failed`. */
async function configure(generator: ConfigGenerator, site: SiteTable, deadline: Deadline): Promise<string | undefined> {
  const reason = generator.impossibleReason?.(site);
  if (reason) return reason;
  try {
    for (const command of generator.before) await runMakeCommand(command, deadline);
    return undefined;
  } catch (error) {
    if (generator.idleMessage?.test(errorText(error))) return 'no node has a console';
    throw error;
  }
}

/** Stops the units that conflict with a service, and the service itself if it was started on this node's local data. */
export async function stopConflictingUnits(service: NonXcatdService, deadline: Deadline): Promise<void> {
  const rivals = conflictingUnits(service).filter((rival) => unitProcesses(rival).length > 0);
  for (const other of [...rivals, ...unitsOnLocalData(service)]) await stopUnit(other, deadline, endLimitMs);
}

/** Returns the units that were started before the shared data was attached, and so use this node's local data. */
function unitsOnLocalData({ name, units }: NonXcatdService): readonly string[] {
  if (!isClusterManaged(name) || catalogue[name].inKernel) return [];
  return units.filter((unit) => unitProcesses(unit).some(startedBeforeAttach));
}

async function requireServing(service: NonXcatdService, site: SiteTable, deadline: Deadline): Promise<void> {
  const isListening = () => portProblem(service, site) === undefined;
  await waitUntil(isListening, deadline.within(visibleLimitMs), 50);
  await waitWhileUnitIsBusy(service.units[0] ?? '', isListening, visibleLimitMs, deadline);
  const answerProblem = async () => {
    const problem = await sendHealthRequest(service.name, site, deadline);
    if (problem?.id === 'storage-hung') throw problem;
    return problem && !exitReasons[problem.id].onlyDegrades ? problem : undefined;
  };
  const found = portProblem(service, site) ?? catalogue[service.name].problem?.() ?? (await answerProblem());
  if (found)
    throw new Failure('not-visible', `${service.name} was started, but ${found.message}`).withDetails(found.details);
}

/** Returns the service with only its running units, which are monitored from now on. */
function withRunningUnits({ name, units: [first = '', ...others] }: NonXcatdService): ServiceInstance {
  return { name, units: [first, ...others.filter((unit) => unitProcesses(unit).length > 0)] };
}
