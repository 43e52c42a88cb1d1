import { releaseUnits } from '../../../host/programs/owned-units';
import { unitProcesses } from '../../../host/programs/unit-processes';
import type { ActionContext } from '../../../ocf/agent';
import { errorText, Failure } from '../../../ocf/failure';
import { asWarning, type Log } from '../../../ocf/log';
import { dataSetInUse, isStorageResponsive } from '../../../xcat/attached-data';
import { isSetUp } from '../../../xcat/records/local-data-set';
import { saveHostsEntries } from '../../saved-state/saved-hosts';
import { openSavedState, type SavedState } from '../../saved-state/saved-state';
import { suppressPortRefusals } from '../../vip/packet-rules';
import { vipState } from '../../vip/state';
import { catalogue, conflictingUnits, type ServiceName, serviceNames } from '../catalogue';
import { stopClientTracking } from '../clients/client-tracker-unit';
import { detachServiceData, pathsNotUsedBy, saveServiceDirectories } from '../data/directories';
import { hostDirectoriesInUse } from '../data/host-data';
import { savedFiles, saveStateFiles } from '../data/saved-files';
import { stopWatching } from '../data/watched-files';
import { clearDiagnoses } from '../faults/diagnosis-cache';
import { keepDisabled } from '../monitor/side-effects';
import { lastServiceReport } from '../required/reports';
import {
  type RequestedServices,
  type ServiceInstance,
  type ServiceOptions,
  servicesForAction,
  servicesToStop,
  toServiceNames,
} from '../selection';
import { forgetSite, readStartedState, type StartedState, startedState, updateStartedState } from '../started-services';
import { requestsText, runningRequests } from '../xcatd/requests';
import { allOwnSteps, ownSteps } from './own-steps';
import { restartedServices, stopService } from './stop-service';
import { type RetryContext, retryContext, runWithRetries } from './with-retries';

// The steps of a stop of xcat-services. stop-service.ts has the stop of a single service.

/** What the steps of one stop have in common. */
interface Shutdown {
  readonly context: ActionContext;
  readonly retry: RetryContext;
  /** What the start has recorded, if there was one. */
  readonly state: StartedState | undefined;
  /** Undefined if the shared directory does not respond, or this node no longer owns it. */
  readonly savedState: SavedState | undefined;
  readonly storageAnswers: boolean;
  readonly asked: RequestedServices;
  /** Holds xcatd if this resource has to stop it, and is empty otherwise. */
  readonly xcatd: readonly ServiceInstance[];
  /** The other services to stop. */
  readonly others: readonly ServiceInstance[];
  /** The services to stop that this resource has started, and that still had processes when the stop began. */
  readonly active: readonly ServiceInstance[];
}

/** Saves the saved state for the next node while xcatd still runs, and finds out what has to be stopped. */
export async function prepareStop(options: ServiceOptions, context: ActionContext): Promise<Shutdown> {
  const { deadline, log, instance } = context;
  // A process that waits for dead storage does not end by itself.
  const [storageAnswers] = await Promise.all([isStorageResponsive(), suppressPortRefusals(vipState.all(), context)]);
  const retry = { ...retryContext(options, context), hurried: !storageAnswers };
  const state = readStartedState(instance);
  if (toServiceNames(state?.services ?? []).includes('xcatd')) await stopWatching(deadline).catch(asWarning(log));
  // On slow storage, saving must leave time for stopping.
  const saving = deadline.reserving(Math.min(90_000, deadline.remaining() / 3));
  const savedState = storageAnswers ? await openSavedState(context.node, saving).catch(() => undefined) : undefined;
  if (state?.hostsRestored) await saveBeforeStop(state, savedState, log);
  for (const { beforeStop } of allOwnSteps) await beforeStop?.(savedState, { ...context, deadline: saving });
  startedState.leave(instance);
  const started = state?.services ?? [];
  const ofOtherResources = startedState.all().flatMap((other) => other.services);
  const asked = servicesForAction(options, context, state?.asked);
  const services = servicesToStop(asked, started, ofOtherResources);
  const active = started.filter(
    ({ name, units }) =>
      toServiceNames(services).includes(name) && units.some((unit) => unitProcesses(unit).length > 0),
  );
  const xcatd = services.filter(({ name }) => name === 'xcatd');
  const others = services.filter(({ name }) => name !== 'xcatd');
  return { context, retry, state, savedState, storageAnswers, asked, xcatd, others, active };
}

/** The stop goes on where this fails. */
async function saveBeforeStop(
  { site, services }: StartedState,
  savedState: SavedState | undefined,
  log: Log,
): Promise<void> {
  try {
    if (!savedState) throw new Error('the shared directory does not respond, or this node no longer owns it');
    await saveStateFiles('stopping', { site, services: toServiceNames(services), savedState });
  } catch (error) {
    log.warning(`the state of the management node was not saved for the next node: ${errorText(error)}`);
  }
}

/** Stops the services; all of them, even if one does not stop. @throws Failure `services-stay`. */
export async function stopServices(shutdown: Shutdown, isDatabaseLost: () => Promise<boolean>): Promise<void> {
  const { context, retry, state, savedState, storageAnswers, asked, xcatd, others } = shutdown;
  const stopAll = async (services: readonly ServiceInstance[], how = retry) => {
    const stopOne = async (one: ServiceInstance) => {
      const { stop, finishTransfers } = ownSteps[one.name] ?? {};
      if (stop) return runWithRetries('stop', one.name, () => stop(one, state, savedState, context), how);
      if (state && storageAnswers)
        await finishTransfers?.(one, state.site, how.deadline).catch(
          asWarning(context.log, 'transfers may be cut off'),
        );
      return stopService(one, how);
    };
    const results = await Promise.allSettled(services.map(stopOne));
    return results.flatMap((result) => (result.status === 'rejected' ? [errorText(result.reason)] : []));
  };
  const stopOthers = async () => {
    // DHCP first, so that no node gets an offer for a boot file that is no longer served. Dead storage serves none anyway.
    const first = others.filter(({ name }) => catalogue[name].offersBootFiles && storageAnswers);
    const rest = others.filter((service) => !first.includes(service));
    const failures = await stopAll(first);
    const [more] = await Promise.all([stopAll(rest), stopClientTracking(state?.asked ?? asked, context)]);
    return [...failures, ...more];
  };
  const stopXcatd = async () => {
    const requests = xcatd.length > 0 ? runningRequests() : undefined;
    if (requests?.count) context.log.warning(`stopping xcatd while it is running ${requestsText(requests)}`);
    // On exit xcatd waits for its database, which is pointless if that is dead.
    const hurried = !storageAnswers || (xcatd.length > 0 && (await isDatabaseLost()));
    return stopAll(xcatd, { ...retry, hurried });
  };
  const failures = (await Promise.all([stopOthers(), stopXcatd()])).flat();
  if (failures.length === 0) failures.push(...(await stopAll(await restartedServices(others, retry.deadline))));
  // A failed stop makes the cluster fence the node.
  if (failures.length > 0) throw new Failure('services-stay', failures.join('; '));
}

/** Saves and detaches the services' data, and gives the node its own names and keys back. @throws Failure `path-busy`. */
export async function finishStop(shutdown: Shutdown): Promise<void> {
  const { context, state, savedState, storageAnswers, xcatd, others, active } = shutdown;
  const { deadline, log, instance } = context;
  const warn = asWarning(log, 'not everything was cleaned up');
  const { attachedDirectories: attached = [], idle = [] } = state ?? {};
  const restoreOwnFiles = async (service: ServiceName, savedHosts?: readonly string[]) => {
    for (const { restoreOwn } of savedFiles)
      if (restoreOwn?.after === service) await restoreOwn.run({ deadline, log, savedHosts }).catch(warn);
  };
  // xcatd lets a running makehosts finish.
  const savedLines =
    savedState && state?.hostsRestored ? await saveHostsEntries(state.site, savedState).catch(warn) : undefined;
  if (savedState && state) {
    // A service that every node needs is never stopped, so it is not among the active ones.
    const ran = [...toServiceNames(active), ...idle, ...toServiceNames(state.services).filter(isNeededByNode)];
    const services = ran.filter((name) => hostDirectoriesInUse(name, [state, ...startedState.all()]).length === 0);
    await saveStateFiles('stopped', { site: state.site, services, savedState }).catch(warn);
    await saveServiceDirectories(active, state, savedState, log).catch(warn);
  }
  // xcat-network may have taken over services that this resource started.
  const staying = startedState.all().flatMap(({ services }) => services);
  for (const name of serviceNames.filter(isNeededByNode))
    if (!toServiceNames(staying).includes(name)) await restoreOwnFiles(name);
  await detachServiceData(others, pathsNotUsedBy(staying, attached), dataSetInUse()?.directory, deadline, log);
  // Disabling reloads systemd, which can hang on dead storage (see releaseUnits).
  if (state && storageAnswers) await keepDisabled(state.services, deadline.within(15_000), log);
  // Where xcatha-setup has run, the cluster keeps the units: a reload of systemd would slow down each takeover.
  if (!isSetUp()) {
    const units = [...xcatd, ...others].flatMap((service) => [...service.units, ...conflictingUnits(service)]);
    await releaseUnits([...new Set(units)], deadline, storageAnswers).catch(warn);
  }
  if (xcatd.length > 0) {
    if (state?.hostsRestored) await endSaving(instance).catch(warn);
    forgetSite();
    await restoreOwnFiles('xcatd', savedLines);
  }
  clearDiagnoses(instance);
  lastServiceReport.forget(instance);
  startedState.forget(instance);
}

function isNeededByNode(name: ServiceName): boolean {
  return catalogue[name].supervisor === 'node';
}

/** A stop that is repeated must not save the node's own names and keys, which are about to return. Throws system errors. */
async function endSaving(instance: string): Promise<void> {
  updateStartedState(instance, () => ({ hostsRestored: false }));
  startedState.leave(instance);
}
