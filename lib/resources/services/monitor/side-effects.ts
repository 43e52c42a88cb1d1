import { updateDropIns } from '../../../host/programs/owned-units';
import { run } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { disableIfEnabled, endRestartLoop, startUnit } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import { asWarning, type Log } from '../../../ocf/log';
import { requireSharedData } from '../../../xcat/attached-data';
import { readSite } from '../../../xcat/client';
import { differsFromSaved, lastSavedSite, saveSite } from '../../saved-state/saved-site';
import { openSavedState } from '../../saved-state/saved-state';
import { nextStartProblem } from '../actions/review-config';
import { catalogue } from '../catalogue';
import { markConfigured } from '../data/record';
import { chooseDhcp, dhcpUnits } from '../dhcp/dhcpd';
import { reportEditBackups, saveAcceptedConfig } from '../faults/accepted-config';
import { isGeneratorRunning } from '../faults/configuration';
import { cacheDiagnosis, diagnosesOf } from '../faults/diagnosis-cache';
import { clearFailedStarts } from '../faults/shared-fault';
import { saveAndReportServices } from '../required/reports';
import { type ServiceInstance, toServiceNames, unitsToDisable } from '../selection';
import { readStartedState, recordStarted, type StartedState } from '../started-services';
import { updateTftp } from '../tftp';
import { unitsToManage } from '../unit-settings';
import { isXcatdStarting, isXcatdUp, xcatdProcesses } from '../xcatd/service';
import { diagnoseService } from './diagnosis';
import { type MonitoredState, type MonitorTarget, type Observation, shouldEndRestarts } from './processes';

// All that a monitor changes besides its own notes. Rule 3 of docs/design.md lists the same.

const startLimitMs = 10_000;
const readLimitMs = 5000;

/**
 * Starts the services that are down without a failure that Pacemaker would recover, unless their checker still objects. Returns
 * `postponed` if Pacemaker does not say whether the resource is managed. @throws Failure `data-not-attached`.
 */
export async function startRepairedServices(
  { services, site }: MonitoredState,
  { instance, deadline, log }: ActionContext,
): Promise<'tried' | 'postponed'> {
  for (const service of services.filter(({ name }) => diagnosesOf(instance)[name]?.down && !isGeneratorRunning(name))) {
    const stopped = service.units.filter((unit) => unitProcesses(unit).length === 0);
    // An NFS server must not start without the previous node's clients.
    if (stopped.length === 0 || catalogue[service.name].inKernel) continue;
    if ((await nextStartProblem(service, site, deadline.within(startLimitMs)))?.id === 'config-invalid') continue;
    const { isUnmanaged } = await import('../../../pacemaker/fencing/node-state.js');
    const unmanaged = await isUnmanaged(instance, deadline.within(readLimitMs));
    if (unmanaged === undefined) return 'postponed';
    if (unmanaged) break;
    if (service.name === 'xcatd') {
      // A package upgrade may have started it outside its unit.
      if (xcatdProcesses().length > 0 || isXcatdStarting(Number.POSITIVE_INFINITY)) continue;
      requireSharedData(log);
    }
    const starting = deadline.within(startLimitMs);
    for (const unit of stopped.reverse())
      if (await succeeds(startUnit(unit, starting))) log.info(`started ${unit}, which was down`);
  }
  return 'tried';
}

/** Acts on the diagnoses. Depth 0 only ends restart loops. What fails is logged, and tried again by the next monitor. */
export async function remediate(
  seen: readonly Observation[],
  watch: MonitorTarget,
  context: ActionContext,
): Promise<void> {
  const { instance, depth, deadline, log } = context;
  const step = (what: string, work: Promise<unknown>) => work.catch(asWarning(log, what));
  await Promise.all(seen.filter(shouldEndRestarts).map(({ service }) => endRestartLoop(service.units, deadline)));
  const state = readStartedState(instance);
  if (depth < 10 || !state) return;
  // The next node starts on the saved settings, and no watched file changes with a table.
  const { master } = watch.expected().site;
  if (seen.some(({ site }) => site && differsFromSaved({ ...site, master })))
    await run('systemctl', ['start', '--no-block', 'xcatha-carry.service'], { deadline, timeoutMs: 5000 });
  for (const one of seen) await step(`the configuration of ${one.name} was not saved`, recordReview(one, context));
  const diagnoses = seen.flatMap((one) => diagnoseService(one) ?? []);
  if (diagnoses.length === 0) {
    const services = seen.map(({ service }) => service);
    await keepDisabled(services, deadline, log);
    // As on a single host, new TFTP options wait for a start of xcatd.
    if (toServiceNames(services).includes('tftp')) await step('tftp was not updated', updateTftp(state.site, deadline));
    // After an upgrade of xcatha, services that keep running have the drop-ins of the earlier release.
    if (toServiceNames(services).includes('xcatd'))
      await step("the drop-ins of the cluster's units were not updated", updateDropIns(deadline, unitsToManage()));
  }
  if (!diagnoses.some(({ row }) => row.result === 'failed')) await saveAndReportServices(state, watch.asked, context);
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
 * other hosts, or switched to the other DHCP server. Returns whether anything has changed. @throws as readSite.
 */
export async function refreshSiteSettings(
  { site: known, services }: StartedState,
  { instance, node, deadline }: ActionContext,
): Promise<boolean> {
  if (!isXcatdUp(known) || deadline.remaining() < 2 * readLimitMs) return false;
  const site = { ...(await readSite(deadline.within(readLimitMs))), master: known.master };
  const savedState = await openSavedState(node, deadline);
  if (!savedState) return false;
  const hasChanged = lastSavedSite() !== undefined && JSON.stringify(site) !== JSON.stringify(known);
  if (hasChanged) await saveSite(site, savedState);
  const chosen = dhcpUnits(chooseDhcp(site.dhcpBackend).backend);
  const dhcp = { name: 'dhcpd', units: chosen.filter((unit) => unitProcesses(unit).length > 0) } as const;
  const isOther = services.some(({ name, units }) => name === 'dhcpd' && units[0] !== chosen[0]);
  if (!isOther || chosen.length === 0 || dhcp.units[0] !== chosen[0]) return hasChanged;
  await markConfigured(dhcp, savedState);
  recordStarted(instance, 'dhcpd', dhcp);
  return true;
}
