import type { ActionContext } from '../../ocf/agent';
import { exitReasons } from '../../ocf/exit-reasons';
import { Failure, type Problem, succeeds } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { ReturnCode } from '../../ocf/return-codes';
import { clearFailedStarts, failedNodes, failsEverywhere, recordFailedStart } from '../saved-state/failed-starts';
import { openSavedState, type SavedState } from '../saved-state/saved-state';
import { isFaultOfXcat } from './diagnosis';

// What the cluster's start of a database server does if the server does not come up, or xCAT cannot use it.

/** Its name in the record of failed starts, and in the exit reason. */
const name = 'database';

/**
 * Waits for the start of a server. Returns the fault in xCAT's files or tables in spite of which the resource counts as started: the
 * server may hold other databases, and a restore needs it. `cfglocProblem` is what was known before the start.
 * @throws Failure `fails-everywhere`, or what `start` throws.
 */
export async function awaitServerStart(
  start: Promise<void>,
  cfglocProblem: Problem | undefined,
  node: string,
  { deadline, log }: ActionContext,
): Promise<Problem | undefined> {
  const opening = openSavedState(node, deadline).catch(() => undefined);
  let fault: Problem | undefined;
  try {
    await start;
  } catch (error) {
    if (!(error instanceof Failure) || error.id.startsWith('storage-')) throw error;
    const savedState = await opening;
    if (!savedState) throw error;
    const isShared = cfglocProblem !== undefined || error.id === 'db-tables';
    // A login or a port may be wrong for one host only, so the other one gets a try.
    const isTolerated = isFaultOfXcat(error) && (isShared || (await hasFailedBefore(savedState)));
    if (!isTolerated) throw await countFailure(error, node, savedState);
    fault = error;
  }
  const savedState = await opening;
  if (savedState) await clearFailedStarts(name, savedState).catch(asWarning(log, 'failed starts stay on record'));
  return fault;
}

async function hasFailedBefore(savedState: SavedState): Promise<boolean> {
  return (await failedNodes(name, savedState).catch(() => [])).length > 0;
}

/**
 * Records a failure that the retry timer will clear, and returns what to report. The group stays while both nodes have a fail count. Code 6
 * would also keep it from a node that has been repaired and cleaned up.
 */
async function countFailure(error: Failure, node: string, savedState: SavedState): Promise<Failure> {
  // The server refuses the connection that cfgloc names. That must be retried, since there may be no other node.
  const failure = error.id === 'bad-cfgloc' ? new Failure('db-silent', error.message) : error;
  if (failure.code !== ReturnCode.generic || !exitReasons[failure.id].isRetried) return failure;
  if (failure.id === 'node-stopping' || !(await succeeds(recordFailedStart(name, node, savedState)))) return failure;
  return (await failsEverywhere(name, failure.message, savedState).catch(() => undefined)) ?? failure;
}
