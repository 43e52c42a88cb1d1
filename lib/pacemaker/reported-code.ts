import { PerResourceState, runRecords } from '../host/run-state';
import type { Deadline } from '../ocf/deadline';
import { type Problem, tryCall } from '../ocf/failure';
import { ReturnCode } from '../ocf/return-codes';
import { publishDegraded, type ResourceAction, unpublishDegraded } from './degraded-attribute';

/*
 * Pacemaker's scheduler reads 190 as success, but its controller records it as a failure. That does harm in three cases, in which Pacemaker
 * is therefore not told that a resource is degraded:
 *
 * - A probe. Only one that has returned 0 stands for a start. After one with 190, a changed parameter would restart nothing.
 * - A monitor whose entry is still pending (degraded-attribute.ts).
 * - A monitor of a resource whose other monitor has failed. A resource has one entry for its last failure, so 190 would overwrite the real
 *   one and cancel the recovery. The executor reports only changes, and would not send that failure again.
 */

/** The result of an action that Pacemaker has run. */
export interface ActionResult extends ResourceAction {
  readonly action: string;
  readonly code: ReturnCode;
  readonly problems: readonly Problem[];
}

/** A failure that a recurring monitor has reported to Pacemaker, and not withdrawn. */
interface MonitorFailure {
  readonly code: ReturnCode;
  /** The monitor now finds the resource only degraded, and repeats the code because the other monitor still fails. */
  readonly isOver?: true;
}

/** The failures of a resource's monitors, by interval. */
type Failures = Readonly<Record<string, MonitorFailure>>;

const failedMonitors = new PerResourceState<Failures>(runRecords.failedMonitors, 'xcat-services', {});

/** Returns the code that Pacemaker is to get, and records the result for later actions and for `status`. Never throws. */
export async function codeForPacemaker(result: ActionResult, deadline: Deadline): Promise<ReturnCode> {
  const { action, resource, interval, code } = result;
  if (action === 'monitor' && interval > 0) return codeOfRecurringMonitor(result, deadline);

  // Pacemaker probes a resource only if it has no history of it, so a probe ends earlier failures as a restart does.
  if (['start', 'stop', 'monitor'].includes(action)) storeFailures(resource, {});
  if (action === 'stop' && code === ReturnCode.success) await unpublishDegraded(result, deadline);
  return code === ReturnCode.degraded ? ReturnCode.success : code;
}

async function codeOfRecurringMonitor(result: ActionResult, deadline: Deadline): Promise<ReturnCode> {
  const { resource, interval, code, problems } = result;
  const { [interval]: ownFailure, ...otherFailures } = failedMonitors.recall(resource) ?? {};

  if (code !== ReturnCode.degraded) {
    storeFailures(resource, code === ReturnCode.success ? otherFailures : { ...otherFailures, [interval]: { code } });
    await unpublishDegraded(result, deadline);
    return code;
  }

  const isPending = await publishDegraded(result, problems, deadline);
  if (Object.values(otherFailures).every(({ isOver }) => isOver)) {
    storeFailures(resource, {});
    return isPending ? ReturnCode.success : code;
  }
  if (!ownFailure) return ReturnCode.success;

  // Both monitors have failed. Pacemaker's entry may be that of this one, whose success would then cancel the recovery too.
  storeFailures(resource, { ...otherFailures, [interval]: { ...ownFailure, isOver: true } });
  return ownFailure.code;
}

/** Writes nothing while the resource stays healthy. */
function storeFailures(resource: string, failures: Failures): void {
  if (Object.keys(failures).length > 0) tryCall(() => failedMonitors.remember(resource, failures));
  else if (failedMonitors.recall(resource)) tryCall(() => failedMonitors.forget(resource));
}
