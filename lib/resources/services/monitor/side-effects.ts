import { updateDropIns } from '../../../host/programs/owned-units';
import { run } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { disableIfEnabled, endRestartLoop, restartUnit, startUnit } from '../../../host/programs/units';
import { detachedPaths } from '../../../host/storage/shared-path';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, Failure, succeeds, toProblem } from '../../../ocf/failure';
import { asWarning, type Log } from '../../../ocf/log';
import { requireSharedData } from '../../../xcat/attached-data';
import { databaseInUse, type SiteTable } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import { readWorkingSite } from '../../../xcat/working-site';
import { clearFailedStarts } from '../../saved-state/failed-starts';
import { differsFromSaved, lastSavedSite } from '../../saved-state/saved-site';
import { openSavedState } from '../../saved-state/saved-state';
import { updateSshSource } from '../../vip/ssh-source';
import { nextStartProblem } from '../actions/review-config';
import { catalogue } from '../catalogue';
import { serviceSharedPaths } from '../data/directories';
import { markConfigured } from '../data/record';
import { hasUnsavedFiles, updateWatches } from '../data/watched-files';
import { reportEditBackups, saveAcceptedConfig } from '../faults/accepted-config';
import { isGeneratorRunning } from '../faults/configuration';
import { cacheDiagnosis, diagnosesOf } from '../faults/diagnosis-cache';
import { saveAndReportServices } from '../required/reports';
import { type ServiceInstance, toServiceNames, unitsToDisable } from '../selection';
import { readStartedState, recordStarted, type StartedState, saveRefreshedSite } from '../started-services';
import { unitsToManage } from '../unit-settings';
import { isXcatdStarting, isXcatdUp, xcatdProcesses } from '../xcatd/service';
import { siteFault } from '../xcatd/site-faults';
import { diagnoseService } from './diagnosis';
import { type MonitoredState, type MonitorTarget, type Observation, shouldEndRestarts } from './processes';

// All that a monitor changes besides its own notes. Rule 3 of docs/design.md lists the same.

const startLimitMs = 10_000;
const readLimitMs = 5000;

/**
 * Starts the services that are down without a failure that Pacemaker would recover, unless their checker still objects. Returns
 * `postponed` if Pacemaker does not say whether the resource is managed, the site table still has its mistake, or xcatd's restart
 * must wait for an rflash.
 * @throws Failure `data-not-attached`.
 */
export async function startRepairedServices(
  { services, site }: MonitoredState,
  context: ActionContext,
): Promise<'tried' | 'postponed'> {
  const { instance, deadline, log } = context;
  const result = await followSiteRepair(site, context);
  const downServices = services.filter(({ name }) => diagnosesOf(instance)[name]?.down && !isGeneratorRunning(name));
  for (const service of downServices) {
    const units = await startableUnits(service, site, deadline);
    if (units.length === 0) continue;

    const unmanaged = await isResourceUnmanaged(context);
    if (unmanaged === undefined) return 'postponed';
    if (unmanaged) break;

    if (service.name === 'xcatd') {
      // A package upgrade may have started it outside its unit.
      if (xcatdProcesses().length > 0 || isXcatdStarting(Number.POSITIVE_INFINITY)) continue;
      requireSharedData(log);
    }
    await tryStartUnits(units.toReversed(), deadline.within(startLimitMs), log);
  }
  return result;
}

async function isResourceUnmanaged({ instance, deadline }: ActionContext): Promise<boolean | undefined> {
  const { isUnmanaged } = await import('../../../pacemaker/fencing/node-state.js');
  return isUnmanaged(instance, deadline.within(readLimitMs));
}

/** xcatd reads its ports and its directory only when it starts. One that has started with a mistake in them is restarted after the repair. */
async function followSiteRepair(site: SiteTable, context: ActionContext): Promise<'tried' | 'postponed'> {
  const { instance, node, deadline, log } = context;
  const { down, unanswered } = diagnosesOf(instance).xcatd ?? {};
  if ((down ?? unanswered)?.id !== 'site-invalid') return 'tried';
  if (isXcatdUp(site) && (await succeeds(databaseInUse(deadline.within(startLimitMs))))) return 'tried';

  const savedState = await openSavedState(node, deadline.within(deadline.remaining() / 2)).catch(() => undefined);
  const fault = savedState ? await siteFault(savedState).catch(() => 'unknown' as const) : 'unknown';
  if (down && fault instanceof Failure) cacheDiagnosis(instance, 'xcatd', { down: toProblem(fault) });
  if (fault) return 'postponed';
  if (xcatdProcesses().length === 0 || isXcatdStarting(Number.POSITIVE_INFINITY)) return 'tried';

  // Without its restart, the problem that is left would count as a failure.
  if ((await isResourceUnmanaged(context)) !== false) return 'postponed';
  const { isFlashRunning } = await import('../xcatd/requests.js');
  if (isFlashRunning()) return 'postponed';
  log.info('restarting xcatd, because the site table has been repaired');
  await restartUnit(xcatdUnit, deadline.within(startLimitMs)).catch(asWarning(log));
  return 'tried';
}

/** Returns a service's units that have no process, or none if a monitor must not start the service. */
async function startableUnits(service: ServiceInstance, site: SiteTable, deadline: Deadline): Promise<string[]> {
  const stopped = service.units.filter((unit) => unitProcesses(unit).length === 0);
  if (stopped.length === 0) return [];
  // An NFS server must not start without the previous node's clients.
  if (catalogue[service.name].inKernel) return [];
  const objection = await nextStartProblem(service, site, deadline.within(startLimitMs));
  return objection?.id === 'config-invalid' ? [] : stopped;
}

async function tryStartUnits(units: readonly string[], deadline: Deadline, log: Log): Promise<void> {
  for (const unit of units) {
    if (await succeeds(startUnit(unit, deadline))) log.info(`started ${unit}, which was down`);
  }
}

/** Acts on the diagnoses. Depth 0 only ends restart loops. What fails is logged, and tried again by the next monitor. */
export async function remediate(
  observations: readonly Observation[],
  target: MonitorTarget,
  context: ActionContext,
): Promise<void> {
  const { instance, depth, deadline, log } = context;
  await Promise.all(
    observations.filter(shouldEndRestarts).map(({ service }) => endRestartLoop(service.units, deadline)),
  );
  const state = readStartedState(instance);
  if (depth < 10 || !state) return;

  // A change of the site table touches no watched file, and a path unit can miss an event.
  const { master } = target.expected().site;
  const hasUnsavedSite = observations.some(({ site }) => site && differsFromSaved({ ...site, master }));
  if (hasUnsavedSite || (state.hostsRestored && hasUnsavedFiles()))
    await run('systemctl', ['start', '--no-block', 'xcatha-carry.service'], { deadline, timeoutMs: 5000 });
  for (const observation of observations)
    await recordReview(observation, context).catch(
      asWarning(log, `the configuration of ${observation.name} was not saved`),
    );

  const services = observations.map(({ service }) => service);
  const diagnoses = observations.flatMap((observation) => diagnoseService(observation) ?? []);
  if (diagnoses.length === 0) await maintainUnits(services, state.site, context);
  if (!diagnoses.some(({ row }) => row.result === 'failed')) await saveAndReportServices(state, target.asked, context);
  if (services.some(({ name }) => name === 'xcatd')) await updateSshSource(context);
}

/** Keeps the units of healthy services disabled at boot and up to date. Failures are only logged. */
async function maintainUnits(
  services: readonly ServiceInstance[],
  site: SiteTable,
  { deadline, log }: ActionContext,
): Promise<void> {
  const names = toServiceNames(services);
  await keepDisabled(services, deadline, log);
  // This is the site table of the start: as on a single host, new options wait for a start of xcatd.
  for (const name of names)
    await catalogue[name].update?.(site, deadline).catch(asWarning(log, `${name} was not updated`));
  // After an upgrade of xcatha, services that keep running have the drop-ins of the earlier release.
  if (names.includes('xcatd')) {
    const warn = asWarning(log, "the drop-ins of the cluster's units were not updated");
    await updateDropIns(deadline, unitsToManage()).catch(warn);
    await updateWatches(deadline).catch(asWarning(log, 'the path units were not updated'));
  }
}

/** Records that a service works, and on which configuration. Ends the notice of an edit that was set aside. @throws Failure `storage-*`. */
async function recordReview({ name, service, review }: Observation, context: ActionContext): Promise<void> {
  if (!review) return;
  const { instance, node, deadline } = context;
  const { failedAtStart, replaced } = diagnosesOf(instance)[name] ?? {};
  const { accepted, objection, refusal } = review;
  cacheDiagnosis(instance, name, { refusal });
  const savedState = (failedAtStart || accepted || replaced) && (await openSavedState(node, deadline));
  if (!savedState) return;
  if (failedAtStart) await clearFailedStarts(name, savedState);
  cacheDiagnosis(instance, name, { failedAtStart: undefined });
  if (accepted) {
    await saveAcceptedConfig(service, accepted, savedState);
    cacheDiagnosis(instance, name, { reviewed: objection ? undefined : accepted.digest + accepted.zoneDigest });
  }
  if (replaced) await reportEditBackups(name, savedState, instance);
}

/** Some of xCAT's commands enable what they start. At its next boot this node would serve beside the active one. Never throws. */
export async function keepDisabled(services: readonly ServiceInstance[], deadline: Deadline, log: Log): Promise<void> {
  try {
    const disabled = await disableIfEnabled(unitsToDisable(services), deadline);
    if (disabled.length > 0) log.info(`${disabled.join(', ')}: disabled at boot; the cluster manages them`);
  } catch (error) {
    log.warning(`services may start at boot: ${errorText(error)}`);
  }
}

/**
 * Reads the site table before a monitor judges DNS or DHCP by older settings: the site may have changed its domain, moved the service to
 * other hosts, or switched to the other DHCP server. Returns whether anything has changed. @throws as readWorkingSite.
 */
export async function refreshSiteSettings(
  { site: earlierSite, services, attachedDirectories }: StartedState,
  { instance, node, deadline }: ActionContext,
): Promise<boolean> {
  if (!isXcatdUp(earlierSite) || deadline.remaining() < 2 * readLimitMs) return false;
  const site = { ...(await readWorkingSite(deadline.within(readLimitMs))), master: earlierSite.master };
  const savedState = await openSavedState(node, deadline);
  if (!savedState) return false;
  const hasChanged = lastSavedSite() !== undefined && JSON.stringify(site) !== JSON.stringify(earlierSite);
  if (hasChanged) await saveRefreshedSite(site, savedState);
  const switched = services.flatMap((service) => runningSuccessor(service, site) ?? []);
  for (const service of switched) {
    // A server that was installed after the start has its configuration on this host's disk, where the next start may not take it from.
    if (detachedPaths(serviceSharedPaths([service], savedState.directory, attachedDirectories)).length === 0)
      await markConfigured(service, savedState);
    recordStarted(instance, service.name, service);
  }
  return hasChanged || switched.length > 0;
}

/** The service with its running units, if the site table now selects another server for it, and that one runs. */
function runningSuccessor({ name, units }: ServiceInstance, site: SiteTable): ServiceInstance | undefined {
  const chosen = catalogue[name].chosenUnits?.(site).units ?? [];
  const running = chosen.filter((unit) => unitProcesses(unit).length > 0);
  return chosen.length > 0 && chosen[0] !== units[0] && running[0] === chosen[0] ? { name, units: running } : undefined;
}
