import { endRestartLoop, stopAndResetUnits } from '../../../host/programs/units';
import { bootId } from '../../../host/run-state';
import type { ActionContext } from '../../../ocf/agent';
import { exitReasons } from '../../../ocf/exit-reasons';
import { errorText, Failure, succeeds, toProblem } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { failedNodes, recordFailedStart } from '../../saved-state/failed-starts';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue } from '../catalogue';
import { runOnStorage } from '../data/directories';
import {
  acceptedFilesForNode,
  backUpEdits,
  installFiles,
  readAcceptedConfig,
  readEditBackups,
  saveEditBackups,
} from '../faults/accepted-config';
import { readConfiguration } from '../faults/configuration';
import { cacheDiagnosis } from '../faults/diagnosis-cache';
import { failureOnAllNodes, mayFailOnBoth, RejectedConfig, sharedFault } from '../faults/shared-fault';
import type { ServiceInstance } from '../selection';
import { recordStarted } from '../started-services';
import { type NonXcatdService, startService } from './start-service';
import { isUnfinishedStart } from './unfinished-start';
import type { RetryContext } from './with-retries';

// What a start does about a service that does not come up.

export interface StartContext {
  readonly context: ActionContext;
  readonly retry: RetryContext;
  /** What the previous active node has left in the shared directory. */
  readonly savedState: SavedState | undefined;
  /** The latest site settings that were known when the start began. */
  readonly site: SiteTable;
}

/**
 * Starts a service on its configuration, or else on the last one that it accepted.
 * @throws the fault of the shared data that keeps it down, or as startService.
 */
export async function startOrFallBack(
  service: NonXcatdService,
  conditions: StartContext,
): Promise<ServiceInstance | undefined> {
  const { retry, savedState, site, context } = conditions;
  let fault: Failure | undefined;
  const isFutile = async (error: unknown) => {
    fault = error instanceof Failure ? await sharedFault(service, error, site, savedState) : undefined;
    return fault !== undefined;
  };
  try {
    return await startService(service, site, 'asItIs', { ...retry, isFutile });
  } catch (error) {
    // A start that is still under way has rejected no configuration.
    if (isUnfinishedStart(error)) throw error;
    try {
      const cause = fault instanceof RejectedConfig ? fault.complaint : errorText(fault ?? error);
      const started = await startOnAccepted(service, cause, conditions);
      if (started) return started;
    } catch (again) {
      context.log.warning(
        `${service.name} does not start on its last accepted configuration either: ${errorText(again)}`,
      );
      // Both configurations fail, so the edit is not the cause. A zone file still may be, because zones are never reverted.
      if (fault?.id !== 'zone-rejected') throw error;
    }
    throw fault ?? error;
  }
}

/**
 * Sets the edited files aside, and starts on the accepted ones. Returns undefined if there are none, or if this is no takeover: the
 * administrator may then still be editing. If the start fails, the edits are put back. @throws as startService; Failure `storage-*`.
 */
async function startOnAccepted(
  service: NonXcatdService,
  cause: string,
  { retry, savedState, site, context }: StartContext,
): Promise<ServiceInstance | undefined> {
  const { name, units } = service;
  const { deadline, log, node } = context;
  const accepted = savedState && (await readAcceptedConfig(service, savedState));
  const current = accepted && (await readConfiguration(service, site, deadline));
  if (!savedState || !accepted || !current || current.digest === accepted.digest) return undefined;
  const isTakeover =
    accepted.boot !== bootId() || (await failedNodes(name, savedState)).some((other) => other !== node);
  if (!isTakeover && !current.isLost) return undefined;

  const files = await acceptedFilesForNode(service, accepted, site, savedState);
  const { kept, edits } = await backUpEdits(service, files, savedState);
  const paths = Object.keys(edits);
  const fallback = `${name} runs on its last accepted configuration: ${cause}`;
  const message = `${fallback}; the edit is kept in ${kept}; delete that to end this notice`;
  log.warning(`trying the last configuration that ${name} accepted; edited files are kept in ${kept}`);
  const earlier = await readEditBackups(name, savedState);
  try {
    await saveEditBackups(name, [...earlier, { message, kept, paths }], savedState);
    await stopAndResetUnits(units, deadline);
    await installFiles(service, files, savedState);
    const started = await startService(service, site, 'asItIs', { ...retry, retries: 1 });
    log.warning(paths.length > 0 ? message : fallback);
    return started;
  } catch (error) {
    await installFiles(service, edits, savedState);
    await runOnStorage(savedState.storage, ['/bin/rm', '-rf', '--', kept]);
    throw error;
  }
}

/** Records a failed start. Returns whether the resource may start all the same, because a failover would not help. Throws system errors. */
export async function tolerateFailedStart(
  service: ServiceInstance,
  error: unknown,
  { savedState, context }: StartContext,
): Promise<boolean> {
  const { instance, node, deadline, log } = context;
  if (!(error instanceof Failure) || !savedState) return false;
  let fault = exitReasons[error.id].cause === 'shared data' ? error : undefined;
  if (!fault && mayFailOnBoth(service, error)) {
    if (node) await succeeds(recordFailedStart(service.name, node, savedState));
    fault = await failureOnAllNodes(service, error, savedState).catch(() => undefined);
  }
  if (!fault) return false;
  log.warning(`continuing, because a failover would not help: ${fault.message}`);
  cacheDiagnosis(instance, service.name, { failedAtStart: true });
  if (service.name === 'xcatd') {
    cacheDiagnosis(instance, service.name, { unanswered: toProblem(fault) });
    return true;
  }
  await endRestartLoop(service.units, deadline);
  // Kea's other daemons are monitored only if they are configured.
  const companions = catalogue[service.name].companionUnits?.() ?? [];
  const units = service.units.filter((unit, index) => index === 0 || companions.includes(unit));
  recordStarted(instance, service.name, { ...service, units });
  cacheDiagnosis(instance, service.name, { down: toProblem(fault) });
  return true;
}
