import { problem, toFailure } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { listOf } from '../../host/files/json';
import { textLine } from '../../host/files/text-validators';
import { killedProcessesText } from '../../inspection/rules/data';
import { Deadline, pollUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { readRecords } from '../../pacemaker/attribute-records';
import { nodeAttributes } from '../../pacemaker/node-attributes';
import {
  isFlash,
  publishedRequests,
  requestsText,
  runningRequests,
  type XcatdRequests,
} from '../../resources/services/xcatd/requests';
import { processesEndedByMove } from '../../resources/shared-data/disk-users';
import { dataSetInUse } from '../../xcat/attached-data';
import type { FailoverPlan } from './plan';

/** The active node publishes its requests every second. */
const everyMs = 1000;

const flashRisk = 'cutting off rflash can ruin a BMC';

type Stopping = NonNullable<FailoverPlan['stops']>;

/** The xCAT requests that the move would cut off; undefined where the active node does not report them. */
async function requestsOn({ node, isHere }: Stopping): Promise<XcatdRequests | undefined> {
  return isHere ? runningRequests() : publishedRequests(node, Deadline.in(5000));
}

/** The warning for a move that would cut off requests, if it would. */
export async function abortedRequestsWarning({ stops }: Pick<FailoverPlan, 'stops'>): Promise<string | undefined> {
  if (!stops) return undefined;
  const requests = await requestsOn(stops);
  if (!requests) return `${stops.node} does not report its xCAT requests, so the move may cut off some, even an rflash`;
  if (requests.count === 0) return undefined;
  const effect =
    'the move aborts requests that still run 30 s after xcatd is told to stop; --wait-for-requests waits first';
  return `${stops.node} is running ${requestsText(requests)}; ${effect}`;
}

/** Refuses a move that would cut off a firmware update. @throws Failure `requests-running`. */
export async function requireNoFlash({ stops }: Pick<FailoverPlan, 'stops'>): Promise<void> {
  const requests = stops && (await requestsOn(stops));
  if (!stops || !requests?.oldest.some(isFlash)) return;
  const evidence = `${stops.node} is running ${requestsText(requests)}; ${flashRisk}`;
  throw new Failure(
    'requests-running',
    `${evidence}, so nothing was moved: try again when it has ended, or add --force`,
  );
}

/** The warning for a move that may end processes to free the shared disk, if it may. */
export async function killedProcessesWarning({ stops }: Pick<FailoverPlan, 'stops'>): Promise<string | undefined> {
  if (!stops) return undefined;
  const directory = stops.isHere ? dataSetInUse()?.directory : undefined;
  const processes = directory ? await processesEndedByMove(directory) : await publishedDiskHolders(stops.node);
  if (processes === undefined)
    return `the cluster did not say in time whether the move ends processes on ${stops.node}`;
  return processes.length > 0 ? `on ${stops.node}, ${killedProcessesText(processes)}` : undefined;
}

/** Undefined if the cluster does not answer. */
function publishedDiskHolders(node: string): Promise<readonly string[] | undefined> {
  return readRecords(nodeAttributes.diskHolders, listOf(textLine), Deadline.in(5000)).then(
    (records) => records.get(node) ?? [],
    () => undefined,
  );
}

/**
 * Waits up to `waitMs` until the active node runs no request. With `force` the move goes ahead in any case.
 * @throws Failure `requests-running`, `requests-unknown`.
 */
export async function waitForRequests(
  { stops }: Pick<FailoverPlan, 'stops'>,
  waitMs: number,
  force: boolean,
  say: (line: string) => void,
): Promise<void> {
  if (!stops) return;
  const ask = () => requestsOn(stops);
  const first = await ask();
  if (first?.count) say(`waiting up to ${waitMs / 1000} s: ${stops.node} is running ${requestsText(first)}`);
  const requests = first?.count ? await pollUntil(ask, (now) => !now?.count, Deadline.in(waitMs), everyMs) : first;
  if (force || requests?.count === 0) return;
  if (!requests) {
    const advice = remedy`run on ${stops.node}: ${{ command: 'xcatha-failover --deactivate' }}; or add --force`;
    throw toFailure('requests-unknown', problem(`${stops.node} does not report its xCAT requests`, advice));
  }
  const text = `after ${waitMs / 1000} s, ${stops.node} is still running ${requestsText(requests)}`;
  const risk = requests.oldest.some(isFlash) ? `; ${flashRisk}` : '';
  throw new Failure('requests-running', `${text}${risk}; nothing was moved: try again later, or add --force`);
}
