import { takeOverUnits } from '../../../host/programs/owned-units';
import { identityOf } from '../../../host/programs/processes';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { disableIfEnabled, stopUnit } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import { raceTimeout } from '../../../ocf/deadline';
import { errorText, Failure, type Problem } from '../../../ocf/failure';
import { asWarning } from '../../../ocf/log';
import { pacemakerRuns } from '../../../pacemaker/installation';
import type { SiteTable } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import { readWorkingSite } from '../../../xcat/working-site';
import { readSavedSite, saveSite } from '../../saved-state/saved-site';
import { openSavedState } from '../../saved-state/saved-state';
import { updateSshSource } from '../../vip/ssh-source';
import { catalogue, groupUnits, type ServiceName, unitsOf } from '../catalogue';
import { startClientTracking } from '../clients/client-tracker-unit';
import { isConsoleServer, saveConsoleServer } from '../consoles';
import { restoreServiceData } from '../data/restore';
import { startWatching } from '../data/watched-files';
import { reportEditBackups } from '../faults/accepted-config';
import { readConfiguration } from '../faults/configuration';
import { cacheDiagnosis, clearDiagnoses } from '../faults/diagnosis-cache';
import { sharedFault } from '../faults/shared-fault';
import { updateBeforeXcatd } from '../packaged-files/schedule';
import { saveAndReportServices } from '../required/reports';
import { missingAtStart, missingServicesText, readServiceRecord } from '../required/required-services';
import {
  chooseServices,
  isNetworkService,
  type RequestedServices,
  type ServiceInstance,
  type ServiceOptions,
  servicesForAction,
  toServiceNames,
  unitsToDisable,
  withChosenUnits,
} from '../selection';
import {
  cachedSite,
  cacheSiteTable,
  recordStarted,
  type StartedState,
  startedState,
  updateStartedState,
} from '../started-services';
import { ownedUnits } from '../unit-settings';
import { type DatabaseQuestions, isXcatdUp, xcatdRunsTftp, xcatdStopTimeoutMs } from '../xcatd/service';
import { adoptOrStopDaemons } from './adoption';
import { installHostFiles, startWithArrivedCode } from './host-files';
import { restoreNamesAndKeys } from './names-and-keys';
import { allOwnSteps, ownSteps } from './own-steps';
import { cancelGeneration, generateConfigurations, markOutdated, switchToChosenUnits } from './pending-config';
import { saveSuccessfulStart } from './review-config';
import { type StartContext, startOrFallBack, tolerateFailedStart } from './start-recovery';
import { isNonXcatd, type NonXcatdService, startService, stopConflictingUnits } from './start-service';
import { startXcatd } from './start-xcatd';
import { stopService } from './stop-service';
import { isUnfinishedStart, leaveToMonitor } from './unfinished-start';
import { retryContext } from './with-retries';

// The steps of a start of xcat-services. start-service.ts has the start of a single service.

/** How long a service waits for another whose start hangs: DHCP for a server of boot files, NFS for DNS, any for xcatd, ms. */
const otherServiceMs = 30_000;

/** What the steps of one start have in common. */
interface Startup extends StartContext {
  readonly options: ServiceOptions;
  readonly database: DatabaseQuestions;
  /** Why the start goes on without xcatd, if it does. */
  readonly databaseFault: Promise<Problem | undefined>;
  /** The services that the parameters request. `state` has those that this node starts. */
  readonly asked: RequestedServices;
  /** The resource's state before any service was touched. */
  readonly state: StartedState;
  /** The services with data that were already running on it. */
  readonly adopted: readonly ServiceName[];
  /** Why critical services did not come up. */
  readonly failures: string[];
  /** The services that did not come up, critical or not. */
  readonly failed: Set<ServiceName>;
}

/** Chooses the services, and takes over their units for the cluster, unless that was done at boot. */
export async function prepareStart(
  options: ServiceOptions,
  context: ActionContext,
  database: DatabaseQuestions,
): Promise<Startup> {
  const { deadline, log, instance } = context;
  const savedState = await openSavedState(context.node, deadline);
  const earlierState = startedState.recall(instance);
  const [saved, record] = await Promise.all([
    earlierState?.site ?? readSavedSite(savedState),
    savedState && readServiceRecord(instance, savedState),
  ]);
  const asked = servicesForAction(options, context, record?.asked);
  const runsXcatd = asked.names.includes('xcatd');
  const databaseFault = findDatabaseFault(asked, database);
  const site = runsXcatd ? saved : ((await currentSite(saved, context)) ?? saved);
  const missing = record ? missingAtStart(record, asked, site) : [];
  if (missing.length > 0) log.warning(missingServicesText(missing, instance));
  // A site that writes the configurations itself may have one for the other DHCP server.
  const isTried = (name: ServiceName) => options.regenerate === 'never' && unitsOf(name).length > 0;
  const names = asked.names.filter((name) => !missing.some((one) => one.name === name) || isTried(name));
  // The resource that runs xcatd skips any service that another resource runs, whatever the parameters say, so that no service has two
  // owners.
  const others = runsXcatd ? startedState.all(instance).flatMap((other) => toServiceNames(other.services)) : [];
  const ownNames = names.filter((name) => !others.includes(name));
  const states = [earlierState ?? [], startedState.all(instance)].flat();
  // First, because a running console server is preferred, and a stop saves the files of any recorded service that runs.
  const adopted = await adoptOrStopDaemons(ownNames, states, savedState, context);
  const ownFields: Partial<StartedState> = {};
  for (const { beforeChoice } of allOwnSteps)
    Object.assign(ownFields, await beforeChoice?.(asked, options.except ?? [], earlierState, savedState, context));
  const chosen = await chooseServices({ ...asked, names }, savedState, deadline);
  const own = chosen.filter(({ name }) => ownNames.includes(name));
  const services = site.master === '' ? own : withChosenUnits(own, site, log);
  for (const { afterChoice } of allOwnSteps)
    Object.assign(ownFields, await afterChoice?.(services, earlierState, deadline));
  const state: StartedState = {
    node: context.node,
    asked,
    missing,
    starter: identityOf(process.pid),
    services,
    site,
    databaseHost: earlierState?.databaseHost,
    pendingConfig: [],
    attachedDirectories: earlierState?.attachedDirectories ?? [],
    unshared: adopted.filter((name) => states.some(({ unshared }) => unshared.includes(name))),
    nfsRanBefore: false,
    ...ownFields,
    hostsRestored: earlierState?.hostsRestored ?? false,
    tftp: false,
    listeners: [],
  };
  startedState.remember(instance, state);
  if (!earlierState) clearDiagnoses(instance);
  await takeOverUnits(ownedUnits(services), deadline);
  const retry = retryContext(options, context);
  return {
    options,
    database,
    databaseFault,
    context,
    retry,
    savedState,
    asked,
    state,
    adopted,
    site: cachedSite()?.site ?? site,
    failures: [],
    failed: new Set<ServiceName>(),
  };
}

/** Finds none without Pacemaker, because no monitor would start xcatd after the repair. */
async function findDatabaseFault(
  { names }: RequestedServices,
  database: DatabaseQuestions,
): Promise<Problem | undefined> {
  return names.includes('xcatd') && pacemakerRuns() ? database.whyUnusable() : undefined;
}

/**
 * Services that do not need xcatd start at once, on their data from the previous node. Meanwhile xcatd starts, then what depends on it.
 * Returns whether one of the former is left waiting for its configuration.
 */
export async function startServices(startup: Startup): Promise<boolean> {
  const { state, asked, context } = startup;
  const plain = state.services.filter(isNonXcatd);
  const bootServers = plain.filter(({ name }) => catalogue[name].servesBootFiles);
  const others = plain.filter((service) => !bootServers.includes(service));
  const { bootServersUp, bootFiles } = startBootServers(bootServers, startup);
  const pending = restoreAll(others, startup);
  const unconfigured = pending.then((names) => startAll(others.filter(isNetworkService), names, startup, bootFiles));
  const results = await Promise.allSettled([
    bootServersUp,
    ...allOwnSteps.map(({ besideStarts }) => besideStarts?.(state, asked, context)),
    unconfigured,
    // It resets the previous node's connections, whose clients then find the web server up.
    startup.savedState && bootFiles.then(() => startClientTracking(asked, context)),
    hasXcatd(startup) ? startXcatdAndConsoles(pending, startup) : undefined,
  ]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  if (startup.savedState)
    for (const service of state.services)
      await ownSteps[service.name]?.afterStarts?.(service, startup.savedState, context);
  return (await pending).length + (await unconfigured).length > 0;
}

/** `bootFiles` is what DHCP waits for: a server that fails or hangs does not hold it back. */
function startBootServers(services: readonly NonXcatdService[], startup: Startup) {
  let onRetry = () => {};
  const failedOnce = new Promise<void>((resolve) => {
    onRetry = resolve;
  });
  const bootServersUp = startAll(services, [], { ...startup, retry: { ...startup.retry, onRetry } });
  const bootFiles = raceTimeout(Promise.race([bootServersUp, failedOnce]), otherServiceMs, undefined);
  return { bootServersUp, bootFiles };
}

/**
 * Stops the console server if the site table turns out to select confluent. The server starts before xcatd has answered, on the saved
 * settings, which may be older than that choice or come from a release that did not read it. A failure is only a warning.
 */
export async function stopReplacedConsoleServer({ context: { instance, log }, retry }: Startup): Promise<void> {
  const site = cachedSite()?.site;
  for (const service of startedState.recall(instance)?.services ?? []) {
    const reason = site && isConsoleServer(service.name) && catalogue[service.name].externalReason?.(site);
    if (!reason) continue;
    log.info(`${service.name} is stopped again: ${reason}`);
    await stopService(service, retry).then(
      () => recordStarted(instance, service.name, undefined),
      asWarning(log, `${service.name} was not stopped`),
    );
  }
}

/**
 * Has xCAT generate the configurations that were not in the shared data. If that is not allowed, the services start on the existing ones.
 */
export async function generateMissingConfig(startup: Startup, isConfigPending: boolean): Promise<void> {
  const { options, context, retry, savedState } = startup;
  const { deadline, log, instance } = context;
  if (!hasXcatd(startup) && !(isConfigPending && isXcatdUp(startup.site))) return;
  // Another resource may have just started xcatd, and not read its site table yet.
  const { site, hasWrongMaster } = cachedSite() ?? (await cacheSiteTable(await readWorkingSite(deadline), context));
  switchToChosenUnits(site, log);
  if (options.regenerate === 'never' || hasWrongMaster || startup.failed.has('xcatd')) {
    await startOnExistingConfig({ ...startup, site });
    return;
  }
  if (savedState) await Promise.all(allOwnSteps.map(({ beforeGeneration }) => beforeGeneration?.(savedState, context)));
  const made = await generateConfigurations(site, savedState, retry);
  for (const [name, problem] of made) {
    if (problem === undefined) continue;
    // A service of the other resource is reported by that one's monitor.
    const own = startedState.recall(instance)?.services.find((service) => service.name === name);
    if (own) await giveUp(own, problem, startup);
    else log.warning(`continuing without ${name}`);
  }
  if (savedState) await saveConsoleServer(savedState);
  // Some of xCAT's commands enable what they start.
  if (made.size > 0) await disableIfEnabled(groupUnits(), deadline);
}

/** Starts the services that the resources have left to xCAT. If one of another resource fails, that resource's monitor reports it. */
async function startOnExistingConfig(startup: Startup): Promise<void> {
  const { options, context } = startup;
  for (const resource of startedState.resources()) {
    const services = cancelGeneration(resource);
    await startAll(services, [], {
      ...startup,
      options: { ...options, regenerate: 'never', critical: resource === context.instance ? options.critical : [] },
      context: { ...context, instance: resource },
    });
    if (startup.failed.has('xcatd') && options.regenerate !== 'never')
      markOutdated(resource, toServiceNames(services), 'it was not regenerated, because xcatd did not work');
  }
}

/** @throws Failure `services-failed` if a critical service did not come up. */
export async function finishStart({ context, asked, state, failures, failed, savedState }: Startup): Promise<void> {
  // An upgrade may have enabled them since, as some of xCAT's commands do.
  await disableIfEnabled(unitsToDisable(state.services), context.deadline);
  const started = updateStartedState(context.instance, () => ({ tftp: xcatdRunsTftp() }));
  if (started && savedState) {
    const site = cachedSite()?.site ?? started.site;
    const working = started.services.filter(({ name }) => !failed.has(name) && !started.pendingConfig?.includes(name));
    await Promise.all([
      ...working.map((service) => saveSuccessfulStart(service, site, savedState)),
      ...started.services.map(
        ({ name }) => catalogue[name].generator && reportEditBackups(name, savedState, context.instance),
      ),
    ]).catch(asWarning(context.log, 'the accepted configuration was not saved'));
  }
  if (failures.length > 0) throw new Failure('services-failed', failures.join('; '));
  if (started) await saveAndReportServices(started, asked, context);
}

function hasXcatd({ state }: Startup): boolean {
  return toServiceNames(state.services).includes('xcatd');
}

/** Reads the current site table if xcatd already runs. Returns undefined if it does not, as in a takeover. */
async function currentSite(saved: SiteTable, context: ActionContext): Promise<SiteTable | undefined> {
  if (!isXcatdUp(saved)) return undefined;
  const told = await readWorkingSite(context.deadline.within(otherServiceMs)).catch(() => undefined);
  return told && (await cacheSiteTable(told, context)).site;
}

/**
 * Restores the services' data, and records and returns those whose configuration xCAT must generate. An adopted service is left alone if it
 * still runs.
 */
async function restoreAll(
  services: readonly NonXcatdService[],
  { options, context, savedState, state, adopted }: Startup,
): Promise<readonly ServiceName[]> {
  const { deadline, log, instance } = context;
  await Promise.all(services.map((service) => stopConflictingUnits(service, deadline)));
  const idle = services.filter(
    ({ name, units }) => !adopted.includes(name) || units.every((unit) => unitProcesses(unit).length === 0),
  );
  const generated = (those: readonly NonXcatdService[]) =>
    toServiceNames(those).filter((name) => catalogue[name].generator !== undefined);
  const unfit = savedState ? await restoreServiceData(instance, idle, state.site, savedState, log) : generated(idle);
  const pendingConfig = { never: [], auto: unfit, always: generated(services) }[options.regenerate];
  updateStartedState(instance, () => ({ pendingConfig }));
  return pendingConfig;
}

/**
 * Starts in parallel the services that need no new configuration, each once the boot files or the names are served if it needs them.
 * Returns those that have lost their configuration, and now wait for a new one.
 */
async function startAll(
  services: readonly NonXcatdService[],
  pendingConfig: readonly ServiceName[],
  startup: Startup,
  bootFiles?: Promise<unknown>,
): Promise<ServiceName[]> {
  const ready = services.filter(({ name }) => !pendingConfig.includes(name));
  const dns = ready.find(({ name }) => catalogue[name].resolvesNames);
  const dnsStart = Promise.resolve(dns && startOne(dns, startup));
  const start = async (service: NonXcatdService) => {
    const { offersBootFiles, needsNames } = catalogue[service.name];
    if (offersBootFiles) await bootFiles;
    if (needsNames) await raceTimeout(dnsStart, otherServiceMs, undefined);
    return service === dns ? dnsStart : startOne(service, startup);
  };
  const results = await Promise.all(ready.map(start));
  return toServiceNames(ready.filter((_service, index) => results[index] === 'lost'));
}

/** Starts a service, and records the result. If it has no configuration or zone left to start on, xCAT is to generate one. */
async function startOne(service: NonXcatdService, startup: Startup): Promise<'lost' | undefined> {
  const { options, context, savedState, state, site } = startup;
  const { instance, deadline } = context;
  const { name } = service;
  const retry = { ...startup.retry, isOptional: !options.critical.includes(name) };
  const start = () =>
    catalogue[name].generator
      ? startOrFallBack(service, { ...startup, retry })
      : startService(service, site, 'asItIs', retry);
  try {
    const ownStart = ownSteps[name]?.start;
    recordStarted(instance, name, await (ownStart ? ownStart(service, state, savedState, context, start) : start()));
  } catch (error) {
    const current = await readConfiguration(service, site, deadline).catch(() => undefined);
    if ((current?.isLost || current?.lacksOwnZone) && options.regenerate !== 'never') {
      updateStartedState(instance, ({ pendingConfig = [] }) => ({ pendingConfig: [...pendingConfig, name] }));
      return 'lost';
    }
    if (state.missing?.some((one) => one.name === name)) recordStarted(instance, name, undefined);
    else await giveUp(service, error, startup);
  }
  return undefined;
}

/** Goes on without a service. The start will fail if the service is critical and may work on another node. */
async function giveUp(service: ServiceInstance, error: unknown, startup: Startup): Promise<void> {
  const { options, context, failed, failures } = startup;
  failed.add(service.name);
  if (isUnfinishedStart(error)) leaveToMonitor(service, error, context);
  if (!options.critical.includes(service.name))
    context.log.warning(`${service.name} is not critical: continuing without it`);
  else if (!(await tolerateFailedStart(service, error, startup))) failures.push(errorText(error));
}

/** Whether the start goes on although xcatd is down or refuses root's requests. One that refuses them still serves the compute nodes. */
async function excuseXcatd(failure: Failure, startup: Startup): Promise<boolean> {
  const xcatd = { name: 'xcatd', units: unitsOf('xcatd') } as const;
  const fault = await sharedFault(xcatd, failure, startup.site, startup.savedState);
  const isExcused = await tolerateFailedStart(xcatd, fault ?? failure, startup);
  if (isExcused) startup.failed.add('xcatd');
  return isExcused;
}

/** Whether the shared data explains a failure of xcatd. That it has failed on the other node too may be due to the same code. */
async function hasFaultyData(failure: Failure, { site, savedState }: Startup): Promise<boolean> {
  const fault = await sharedFault({ name: 'xcatd', units: unitsOf('xcatd') }, failure, site, savedState);
  return fault !== undefined && fault.id !== 'fails-everywhere';
}

/** Keeps xcatd down until the deep monitor finds the fault repaired. It would wait for its database in vain, or start on another one. */
async function goOnWithoutXcatd(fault: Problem, { context, failed, site }: Startup) {
  context.log.warning(`continuing without xcatd, because a failover would not help: ${fault.message}`);
  await stopUnit(xcatdUnit, context.deadline, xcatdStopTimeoutMs);
  failed.add('xcatd');
  cacheDiagnosis(context.instance, 'xcatd', { down: fault });
  return { site, databaseHost: undefined };
}

/** Restores names and keys, starts xcatd on the expected data, and starts the console server. */
async function startXcatdAndConsoles(pending: Promise<readonly ServiceName[]>, startup: Startup): Promise<void> {
  const { options, context, retry, savedState, state } = startup;
  const { deadline, log, instance } = context;
  const packagedFiles = savedState && updateBeforeXcatd(savedState, context);
  await Promise.all([savedState && installHostFiles(context), updateSshSource(context)]);
  const fault = await startup.databaseFault;
  // Without cfgloc, makehosts would read the SQLite tables that a migration has left.
  const makehosts = fault ? 'never' : options.regenerate;
  const firstTry = await restoreNamesAndKeys(startup.site, makehosts, savedState, context).finally(() => packagedFiles);
  // The console server only needs a running xcatd, so it does not wait for the queries that follow, which take a second.
  let consoles: Promise<unknown> | undefined;
  const startConsoles = () => {
    const servers = state.services.filter(isNonXcatd).filter((service) => !isNetworkService(service));
    consoles ??= pending.then((names) => startAll(servers, names, startup));
    consoles.catch(() => undefined);
  };
  const events = { onUp: startConsoles, whyDatabaseWaits: startup.database.whyWaiting };
  const start = () =>
    startXcatd(options.database, startup.site, retry, {
      ...events,
      isExcused: (failure) => excuseXcatd(failure, startup),
    });
  const trial = () =>
    startXcatd(
      options.database,
      startup.site,
      { ...retry, retries: Math.min(2, retry.retries) },
      {
        ...events,
        isExcused: async (failure) => (await hasFaultyData(failure, startup)) && excuseXcatd(failure, startup),
      },
    );
  const { site: reportedSite, databaseHost } = fault
    ? await goOnWithoutXcatd(fault, startup)
    : await startWithArrivedCode(trial, start, context);
  const { site } = await cacheSiteTable(reportedSite, context);
  updateStartedState(instance, () => ({ databaseHost }));
  if (savedState) await saveSite(site, savedState);
  for (const { update } of Object.values(catalogue)) await update?.(site, deadline).catch(asWarning(log));
  // If makehosts lacked the database, the start of xcatd has waited for it.
  const { key, names } = await restoreNamesAndKeys(site, makehosts, savedState, context, firstTry);
  updateStartedState(instance, ({ restoreWarnings = [] }) => ({
    restoreWarnings: [...key, ...names, ...restoreWarnings],
  }));
  startConsoles();
  await consoles;
  if (savedState) await startWatching(deadline);
}
