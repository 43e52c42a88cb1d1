import { isActiveHere, mustRunXcatHere } from '../../../changes/runner/membership';
import { type SetupContext, type Step, StepPlan, type StepRun } from '../../../changes/runner/step';
import { registeredParameters } from '../../../cluster/state/group';
import type { Finding } from '../../../findings/finding';
import {
  discardOriginalFiles,
  hasOriginalFiles,
  restoreOriginalFiles,
  saveOriginalFiles,
} from '../../../host/files/original-files';
import {
  clusterManagedUnits,
  hasOutdatedDropIns,
  isKeptOnIsolate,
  keepOnIsolate,
  type OwnedUnit,
  releaseUnits,
  takeOverUnits,
  updateDropIns,
} from '../../../host/programs/owned-units';
import { disableIfEnabled, enableAtBoot, restartUnit, startUnit } from '../../../host/programs/units';
import { activatorFacts } from '../../../inspection/facts/units';
import { managedActivatorFindings } from '../../../inspection/rules/unit-activators';
import { bootUnits, runningServices, stoppedPerNodeUnits, stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { readOnDiskCib } from '../../../pacemaker/access';
import { expectedDatabaseUnits } from '../../../resources/database/expected-unit';
import { readSavedSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { generatedFiles, unitsOf } from '../../../resources/services/catalogue';
import { outdatedClientTracker } from '../../../resources/services/clients/client-tracker-unit';
import { hasOutdatedWatches, updateWatches } from '../../../resources/services/data/watched-files';
import { runningDhcp } from '../../../resources/services/dhcp/configuration';
import { enabledExports, saveInitialExports, withdrawExports } from '../../../resources/services/nfs/exports';
import { stopServer } from '../../../resources/services/nfs/server';
import { exportsOnlyShared, hasEditedExports, nfs, nfsRuns } from '../../../resources/services/nfs/service';
import { unitsToManage } from '../../../resources/services/unit-settings';
import { localSetId } from '../../../xcat/records/local-data-set';
import {
  applyExports,
  enabledAmong,
  placesOf,
  restoreExports,
  type ServicesMemo,
  serviceOperationMs,
} from './service-state';

/** From now on the cluster alone starts and stops the services of the management node. */
export const servicesStep: Step<ServicesMemo> = {
  id: 'services',
  name: 'the services',
  title: (context) =>
    isActiveHere(context) || context.mode === 'create'
      ? 'services do not start at boot'
      : 'services are stopped and do not start at boot',

  async check(context) {
    const problems = await managedUnitProblems(context);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const running = runningHere(context);
    const enabled = await enabledAmong(bootUnits(context.database));
    const isOutdated = hasOutdatedDropIns(unitsToManage());
    const dhcp = await dhcpToRestart(context);
    const tracker = outdatedClientTracker();
    const exported = exportsToWithdraw(context);
    const unspared = siteUnitsOf(context).filter((unit) => !isKeptOnIsolate(unit));
    const plan = [
      ...[...running].reverse().map((unit) => `systemctl stop ${unit}`),
      ...enabled.map((unit) => `systemctl disable ${unit}`),
      ...(needsConfigBackup(context) ? ["back up this node's DNS, DHCP and console configuration"] : []),
      ...exported.map((line) => `leave this NFS export to the active node: ${line}`),
      ...(exported.length > 0 ? ['stop the NFS server, unless this node has exports of its own'] : []),
      ...(isOutdated ? ['update the systemd drop-ins of an earlier release'] : []),
      ...unspared.map((unit) => `add a drop-in, so that systemctl isolate does not stop ${unit}`),
      ...(hasOutdatedWatches() ? ['update the path units that watch local files such as /etc/hosts'] : []),
      ...(tracker ? [`systemctl restart ${tracker}, which still runs the earlier release`] : []),
      ...(dhcp ? [`systemctl restart ${dhcp}, so that DHCP hands out the virtual addresses`] : []),
    ];
    return StepPlan.todoOr(plan, StepPlan.done(bootUnits(context.database).join(', ')));
  },

  async run(work) {
    const { context, memo, note } = work;
    const savedState = savedStateIn(context.directory, Deadline.in(serviceOperationMs));
    const isExporting = exportsToWithdraw(context).length > 0;
    const before = await servicesBefore(context, memo, isExporting);
    await note(before);
    if (isExporting || (before.withdraws && !isActiveHere(context))) {
      if (context.mode === 'create') await saveInitialExports(placesOf(context), savedState);
      await withdrawExports(placesOf(context));
      await applyExports();
      await stopUnusedNfs(work, before);
    }
    if (before.keeps)
      await saveOriginalFiles(generatedFiles(context.relayed?.site ?? (await readSavedSite(savedState))));
    if (!isActiveHere(context) && !mustRunXcatHere(context)) await stopServices(context.database);
    const ofDatabase = await passiveDatabaseUnits(context);
    // Do this now and at each boot, because reloading systemd would slow down a takeover.
    await keepOnIsolate([...unitsOf('ntp'), ...siteUnitsOf(context)], Deadline.in(serviceOperationMs));
    await takeOverUnits([...unitsToManage(), ...ofDatabase], Deadline.in(serviceOperationMs));
    await updateDropIns(Deadline.in(serviceOperationMs));
    await updateWatches(Deadline.in(serviceOperationMs));
    const tracker = outdatedClientTracker();
    if (tracker) await restartUnit(tracker, Deadline.in(serviceOperationMs));
    const dhcp = await dhcpToRestart(context);
    if (dhcp) await restartUnit(dhcp, Deadline.in(serviceOperationMs));
    await disableBootUnits(context);
  },

  async undo({ memo: { enabled, running, owned = [], keeps, withdraws } }) {
    if (withdraws) await restoreExports();
    const added = clusterManagedUnits().filter((unit) => !owned.includes(unit));
    await releaseUnits(added, Deadline.in(serviceOperationMs));
    if (keeps) {
      await restoreOriginalFiles();
      discardOriginalFiles();
    }
    await enableAtBoot(enabled, Deadline.in(serviceOperationMs));
    for (const unit of running) await startUnit(unit, Deadline.in(serviceOperationMs));
  },
};

function siteUnitsOf({ units }: SetupContext): string[] {
  return units.map(({ name }) => name);
}

/** Returns the state that an undo restores. What an interrupted run has recorded takes precedence over what it left behind. */
async function servicesBefore(
  context: SetupContext,
  memo: ServicesMemo | undefined,
  isExporting: boolean,
): Promise<ServicesMemo> {
  const withdraws = memo?.withdraws ?? (isExporting && !hasEditedExports());
  const enabledNow = await enabledAmong(bootUnits(context.database));
  return {
    enabled: [...new Set([...(memo?.enabled ?? []), ...enabledNow])],
    running: memo?.running ?? runningHere(context),
    idle: memo?.idle ?? stoppedPerNodeUnits(),
    owned: memo?.owned ?? clusterManagedUnits(),
    keeps: memo?.keeps ?? needsConfigBackup(context),
    withdraws,
  };
}

/** Stops the NFS server if it has nothing left to serve without the exports of the shared paths. Records its units for an undo first. */
async function stopUnusedNfs({ context, note }: StepRun<ServicesMemo>, before: ServicesMemo): Promise<void> {
  const enabledNow = await enabledAmong(bootUnits(context.database));
  const unused = exportsOnlyShared() && (await nfsRuns(Deadline.in(serviceOperationMs))) ? nfs.units() : [];
  await note({
    ...before,
    enabled: [...new Set([...before.enabled, ...enabledNow])],
    running: [...new Set([...before.running, ...unused])],
  });
  if (unused.length > 0) await stopServer(unused, Deadline.in(serviceOperationMs));
}

/** @throws Error if a unit would still start at boot. */
async function disableBootUnits({ database }: SetupContext): Promise<void> {
  await disableIfEnabled(bootUnits(database), Deadline.in(serviceOperationMs));
  const stillEnabled = await enabledAmong(bootUnits(database));
  if (stillEnabled.length > 0) throw new Error(`still enabled at boot: ${stillEnabled.join(', ')}`);
}

function exportsToWithdraw(context: SetupContext): string[] {
  return isActiveHere(context) || nfs.units().length === 0 ? [] : enabledExports(placesOf(context));
}

/** The unit of a DHCP server that an earlier release has started, and that still names this node's own address. */
async function dhcpToRestart(context: SetupContext): Promise<string | undefined> {
  const dhcp = isActiveHere(context)
    ? await runningDhcp(context.directory, Deadline.in(serviceOperationMs))
    : undefined;
  return dhcp?.faults.length ? dhcp.unit : undefined;
}

/**
 * Whether to back up the services' configuration. That must happen before the node first becomes active, when xCAT's commands rewrite the
 * files.
 */
function needsConfigBackup({ set }: SetupContext): boolean {
  return !hasOriginalFiles() && localSetId() !== set;
}

/** The database's unit on a passive node. On the first node and on the active one, the start of xcat-db takes it over. */
async function passiveDatabaseUnits(context: SetupContext): Promise<OwnedUnit[]> {
  if (context.mode === 'create' || isActiveHere(context)) return [];
  const cib = await readOnDiskCib();
  return expectedDatabaseUnits(context.database, cib && registeredParameters(cib)?.['xcat-db']?.unit);
}

/** Returns the running services that the cluster does not control. On the first node, other steps stop them. */
function runningHere(context: SetupContext): string[] {
  return isActiveHere(context) || context.mode === 'create' ? [] : runningServices(context.database);
}

/** What could start the units of xcat-services and xcat-db outside the cluster, one sentence each. */
async function managedUnitProblems({ database, units: all }: SetupContext): Promise<Finding[]> {
  const { managed } = await activatorFacts(database, all, Deadline.in(serviceOperationMs));
  return managed.flatMap(managedActivatorFindings);
}
