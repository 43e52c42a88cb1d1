import { takeOverUnits } from '../../host/programs/owned-units';
import { identify } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import { disableAtBoot } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import { raceTimeout } from '../../ocf/deadline';
import { Failure, messageOf } from '../../ocf/failure';
import { openRoleState, type RoleState, restoreOrWarn } from '../../role-state/role-state';
import { restoreRootKeys } from '../../role-state/root-keys';
import { restoreHostsEntries } from '../../role-state/saved-hosts';
import { readSavedSite, saveSite } from '../../role-state/saved-site';
import { readSite, type SiteTable, unknownSite } from '../../xcat/client';
import { catalogue, roleUnits, type ServiceName, unitsOf } from '../catalogue';
import { startClientTracking } from '../clients/client-tracker-unit';
import { saveConsoleServer } from '../consoles';
import { backUpConfiguration } from '../data/directories';
import { restoreServiceData } from '../data/restore';
import { watchForChanges } from '../data/save-state';
import { adoptInterfaces } from '../dhcp/adopt-interfaces';
import { nfsRuns } from '../nfs/service';
import { prepareNfs, startWithoutNfs, takeOverNfs } from '../nfs/start';
import { restoreTimeConfig } from '../ntp/time-config';
import { recordServices } from '../required/reports';
import { missingAtStart, missingReason, readServiceRecord } from '../required/required-services';
import {
  cacheSiteTable,
  isSiteCached,
  type Running,
  recallRunning,
  recordStarted,
  running,
  updateState,
} from '../running';
import {
  chooseServices,
  needsNoXcatd,
  ownedUnitNames,
  ownedUnits,
  type RequestedServices,
  requestedForAction,
  type ServiceInstance,
  type ServiceOptions,
  serviceNamesOf,
  withChosenDhcp,
} from '../selection';
import { updateTftp } from '../tftp';
import { installFlushHook } from '../xcatd/flush-hook';
import { runsTftp, xcatdIsUp } from '../xcatd/service';
import { correctDhcp, generateConfigurations, servicesPendingConfig } from './pending-config';
import {
  isConfigurationAtFault,
  isNonXcatd,
  type NonXcatdService,
  startService,
  stopConflictingUnits,
} from './start-service';
import { startXcatd } from './start-xcatd';
import { type ServiceContext, serviceContext } from './with-retries';

// The steps of a start of xcat-services. start-service.ts has the start of a single service.

/** How long a service waits for another whose start hangs: DHCP for a server of boot files, NFS for DNS, ms. */
const otherServiceMs = 30_000;

interface Startup {
  readonly options: ServiceOptions;
  readonly context: ActionContext;
  readonly retry: ServiceContext;
  readonly roleState: RoleState | undefined;
  readonly asked: RequestedServices;
  readonly services: readonly ServiceInstance[];
  readonly site: SiteTable;
  /** Why critical services did not come up. */
  readonly failures: string[];
}

/** Chooses the services, and takes over their units for the cluster, unless that was done at boot. */
export async function prepareStart(options: ServiceOptions, context: ActionContext): Promise<Startup> {
  const { deadline, log, instance } = context;
  const roleState = await openRoleState(context.node, deadline);
  const known = running.recall(instance);
  const [saved, record] = await Promise.all([
    known?.site ?? readSavedSite(roleState),
    roleState && readServiceRecord(instance, roleState),
  ]);
  const asked = requestedForAction(options, context, record?.asked);
  const runsXcatd = asked.names.includes('xcatd');
  const site = runsXcatd ? saved : ((await currentSite(saved, context)) ?? saved);
  const missing = record ? missingAtStart(record, asked, site) : [];
  if (missing.length > 0) log.warning(missingReason(missing, instance));
  // A site that writes the configurations itself may have one for the other DHCP server.
  const isTried = (name: ServiceName) => options.regenerate === 'never' && unitsOf(name).length > 0;
  const names = asked.names.filter((name) => !missing.some((one) => one.name === name) || isTried(name));
  const ofNfs = await prepareNfs(asked, options.except ?? [], roleState, context);
  const chosen = await chooseServices({ ...asked, names }, roleState, deadline);
  // The resource that runs xcatd skips any service that another resource runs, whatever the parameters say, so that no service has two
  // owners.
  const others = runsXcatd ? running.all(instance).flatMap((other) => serviceNamesOf(other.services)) : [];
  const own = chosen.filter(({ name }) => !others.includes(name));
  const services = site.master === '' ? own : withChosenDhcp(own, site, log);
  const now = {
    node: context.node,
    asked,
    missing,
    starter: identify(process.pid),
    ...{ services, site, databaseHost: known?.databaseHost, unmade: [], knowledge: known?.knowledge ?? [] },
    nfsRanBefore: known?.nfsRanBefore ?? (services.some(({ name }) => name === 'nfs') && (await nfsRuns(deadline))),
    ...ofNfs,
    ...{ settled: known?.settled ?? false, tftp: false, listeners: [] },
  } satisfies Running;
  running.remember(instance, now);
  await takeOverUnits(ownedUnits(services), deadline);
  return { options, context, retry: serviceContext(options, context), roleState, asked, services, site, failures: [] };
}

/** Services that do not need xcatd start at once, on their data from the previous node. Meanwhile xcatd starts, then what depends on it. */
export async function startServices(startup: Startup): Promise<void> {
  const plain = startup.services.filter(isNonXcatd);
  const bootServers = plain.filter(({ name }) => catalogue[name].servesBootFiles);
  const others = plain.filter((service) => !bootServers.includes(service));
  const { bootServersUp, bootFiles } = startBootServers(bootServers, startup);
  const restored = restoreAll(others, startup);
  const results = await Promise.allSettled([
    bootServersUp,
    startWithoutNfs(startup.asked, startup.context),
    restored.then(() => startAll(others.filter(needsNoXcatd), startup, bootFiles)),
    // It resets the previous node's connections, whose clients then find the web server up.
    startup.roleState && bootFiles.then(() => startClientTracking(startup.asked, startup.context)),
    hasXcatd(startup) ? startXcatdAndConsoles(restored, startup) : undefined,
  ]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  await followTimeConfig(startup);
}

/** Last, because DNS and DHCP must not wait for a restart of the time service. The node keeps the time without it. */
async function followTimeConfig({ services, roleState, context: { log } }: Startup): Promise<void> {
  if (!roleState || !serviceNamesOf(services).includes('ntp')) return;
  await restoreTimeConfig(roleState, log).catch((error: unknown) =>
    log.warning(`the configuration of makentp was not installed: ${messageOf(error)}`),
  );
}

/** `bootFiles` is what DHCP waits for: a server that fails or hangs does not hold it back. */
function startBootServers(services: readonly NonXcatdService[], startup: Startup) {
  let onRetry = () => {};
  const failedOnce = new Promise<void>((resolve) => {
    onRetry = resolve;
  });
  const bootServersUp = startAll(services, { ...startup, retry: { ...startup.retry, onRetry } });
  return {
    bootServersUp,
    bootFiles: raceTimeout(Promise.race([bootServersUp, failedOnce]), otherServiceMs, undefined),
  };
}

/**
 * Has xCAT generate the configurations that were not in the shared data. If that is not allowed, the services start on the existing ones.
 */
export async function generateMissingConfig(startup: Startup): Promise<void> {
  const { options, context, retry, roleState, failures } = startup;
  const { deadline, log, instance } = context;
  const { unmade = [] } = running.recall(instance) ?? {};
  if (!hasXcatd(startup) && (unmade.length === 0 || !xcatdIsUp(startup.site))) return;
  // xcatd may have just started, with its site table not read yet.
  if (!isSiteCached()) await cacheSiteTable(await readSite(deadline), context);
  const { site = unknownSite, hasWrongMaster } = recallRunning(instance) ?? {};
  correctDhcp(site, log);
  if (options.regenerate === 'never' || hasWrongMaster) {
    const own = servicesPendingConfig(instance);
    updateState(instance, () => ({ unmade: [] }));
    return startAll(own, { ...startup, options: { ...options, regenerate: 'never' } });
  }
  const { services = [] } = running.recall(instance) ?? {};
  if (roleState) {
    const regeneratesDhcp = running.all().some((resource) => resource.unmade?.includes('dhcpd'));
    await adoptInterfaces(roleState, regeneratesDhcp, context).catch((error: unknown) =>
      log.warning(`xCAT's tables may not name this node's interfaces: ${messageOf(error)}`),
    );
  }
  const made = await generateConfigurations(site, roleState, retry);
  for (const [name, problem] of made) {
    if (problem === undefined) continue;
    // A service of the other resource is reported by that one's monitor.
    const isOwn = services.some((service) => service.name === name);
    if (isOwn && options.critical.includes(name)) failures.push(problem);
    else log.warning(`continuing without ${name}`);
  }
  if (roleState) await saveConsoleServer(roleState);
  // Some of xCAT's commands enable what they start.
  if (made.size > 0) await disableAtBoot(roleUnits(), deadline);
}

/** @throws Failure `services-failed` if a critical service did not come up. */
export async function finishStart({ context, asked, services, failures }: Startup): Promise<void> {
  // An upgrade may have enabled them since, as some of xCAT's commands do.
  await disableAtBoot(ownedUnitNames(services), context.deadline);
  updateState(context.instance, () => ({ tftp: runsTftp() }));
  if (failures.length > 0) throw new Failure('services-failed', failures.join('; '));
  const started = running.recall(context.instance);
  if (started) await recordServices(started, asked, context);
}

function hasXcatd({ services }: Startup): boolean {
  return serviceNamesOf(services).includes('xcatd');
}

/** Reads the current site table if xcatd already runs. Returns undefined if it does not, as in a takeover. */
async function currentSite(saved: SiteTable, context: ActionContext): Promise<SiteTable | undefined> {
  if (!xcatdIsUp(saved)) return undefined;
  const told = await readSite(context.deadline).catch(() => undefined);
  return told && (await cacheSiteTable(told, context)).site;
}

/**
 * Restores the services' data, and records those whose configuration xCAT must generate. A service that has been running since the shared
 * data was attached is left alone.
 */
async function restoreAll(
  services: readonly NonXcatdService[],
  { options, context, roleState }: Startup,
): Promise<void> {
  const { deadline, log, instance } = context;
  await Promise.all(services.map((service) => stopConflictingUnits(service, deadline)));
  const idle = services.filter(({ units }) => units.every((unit) => unitProcesses(unit).length === 0));
  const generated = (those: readonly NonXcatdService[]) =>
    serviceNamesOf(those).filter((name) => catalogue[name].generator !== undefined);
  const unfit = roleState ? await restoreServiceData(instance, idle, roleState, log) : generated(idle);
  const pendingConfig = { never: [], auto: unfit, always: generated(services) };
  updateState(instance, () => ({ unmade: pendingConfig[options.regenerate] }));
}

/**
 * Starts in parallel the services that need no new configuration: DHCP once `bootFiles` are served, and NFS after DNS. If a service rejects
 * its old configuration, regeneration is scheduled.
 */
async function startAll(
  services: readonly NonXcatdService[],
  startup: Startup,
  bootFiles?: Promise<void>,
): Promise<void> {
  const { options, context, retry, failures } = startup;
  const { instance, log } = context;
  const startOne = async (service: NonXcatdService) => {
    if (service.name === 'dhcpd') await bootFiles;
    const canRegenerate = catalogue[service.name].generator !== undefined && options.regenerate !== 'never';
    const { site = unknownSite, missing = [] } = recallRunning(instance) ?? {};
    let isToRegenerate = false;
    const startOrGiveUp = () =>
      startService(service, site, 'asItIs', { ...retry, retries: 1 }).catch(async (error: unknown) => {
        isToRegenerate = await isConfigurationAtFault(service, site, error, context.deadline);
        if (isToRegenerate || retry.retries <= 1) throw error;
        return startService(service, site, 'asItIs', { ...retry, retries: retry.retries - 1 });
      });
    try {
      const start = canRegenerate ? startOrGiveUp : () => startService(service, site, 'asItIs', retry);
      const started = await (service.name === 'nfs'
        ? takeOverNfs(service, startup.roleState, context, start)
        : start());
      recordStarted(instance, service.name, started);
    } catch (error) {
      if (isToRegenerate && (await scheduleRegeneration(service, messageOf(error), startup))) return;
      if (missing.some(({ name }) => name === service.name)) recordStarted(instance, service.name, undefined);
      else if (options.critical.includes(service.name)) failures.push(messageOf(error));
      else log.warning(`${service.name} is not critical: continuing without it`);
    }
  };
  const { unmade = [] } = running.recall(instance) ?? {};
  const ready = services.filter(({ name }) => !unmade.includes(name));
  const named = Promise.all(ready.filter(({ name }) => name === 'named').map(startOne));
  // NFS would refuse clients whose names it cannot resolve.
  const startOther = async (service: NonXcatdService) => {
    if (service.name === 'nfs') await raceTimeout(named, otherServiceMs, undefined);
    await startOne(service);
  };
  await Promise.all([named, ...ready.filter(({ name }) => name !== 'named').map(startOther)]);
}

/**
 * Schedules regeneration for a service that does not start on its old configuration. That configuration may have manual edits, so xCAT must
 * not overwrite it unless it has been backed up. Returns whether regeneration was scheduled.
 */
async function scheduleRegeneration(
  service: NonXcatdService,
  problem: string,
  { context, roleState }: Startup,
): Promise<boolean> {
  const { log, instance } = context;
  const { knowledge: attached = [] } = running.recall(instance) ?? {};
  const notices: string[] = [];
  try {
    const kept = roleState && (await backUpConfiguration(service, attached, roleState));
    if (kept !== undefined) notices.push(`${service.name}'s bad configuration is kept in ${kept}: ${problem}`);
  } catch (error) {
    log.warning(`${service.name} keeps its configuration, which could not be backed up: ${messageOf(error)}`);
    return false;
  }
  for (const text of notices) log.warning(text);
  updateState(instance, ({ unmade = [], replaced = [], backedUp = [] }) => ({
    unmade: [...unmade, service.name],
    replaced: [...replaced, ...notices],
    backedUp: [...backedUp, service.name],
  }));
  return true;
}

/** Starts xcatd on the expected data, restores names and keys, and starts the console server. */
async function startXcatdAndConsoles(restored: Promise<void>, startup: Startup): Promise<void> {
  const { options, context, retry, roleState } = startup;
  const { deadline, log, instance } = context;
  if (roleState) {
    await installFlushHook().catch((error: unknown) =>
      log.warning(`a power cut may lose the results of xCAT's last commands: ${messageOf(error)}`),
    );
  }
  const warnings: string[] = [];
  const keys = roleState && restoreOrWarn("root's ssh key", restoreRootKeys(roleState, log), warnings);
  // The console server only needs a running xcatd, so it does not wait for the queries that follow, which take a second.
  let consoles: Promise<void> | undefined;
  const startConsoles = () => {
    consoles ??= restored.then(() => startAll(consolesOf(instance), startup));
    consoles.catch(() => undefined);
  };
  const [{ site: told, databaseHost }] = await Promise.all([
    startXcatd(options.database, startup.site, retry, startConsoles),
    keys,
  ]);
  const { site, hasWrongMaster } = await cacheSiteTable(told, context);
  updateState(instance, () => ({ databaseHost }));
  if (roleState) await saveSite(site, roleState);
  await updateTftp(site, deadline).catch((error: unknown) => log.warning(messageOf(error)));
  const makehosts = hasWrongMaster ? 'never' : options.regenerate;
  const { settled = false } = running.recall(instance) ?? {};
  const names = restoreHostsEntries(site, makehosts, settled, roleState, deadline);
  const [namesRestored] = await Promise.all([restoreOrWarn('names in /etc/hosts', names, warnings), consoles]);
  updateState(instance, () => ({ settled: namesRestored, lacking: warnings }));
  if (roleState) await watchForChanges(site, deadline);
}

function consolesOf(instance: string): NonXcatdService[] {
  const { services = [] } = running.recall(instance) ?? {};
  return services.filter(isNonXcatd).filter((service) => !needsNoXcatd(service));
}
