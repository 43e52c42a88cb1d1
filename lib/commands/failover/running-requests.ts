import type { StepIo } from '../../changes/runner/step';
import { readClusterStatus } from '../../cluster/state/status';
import { problem, toFailure } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { listOf } from '../../host/files/json';
import { textLine } from '../../host/files/text-validators';
import { staticHostname } from '../../host/names/static-hostname';
import { hasEnded } from '../../host/programs/processes';
import { killedProcessesText } from '../../inspection/rules/data';
import { Deadline, pollUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Options } from '../../options';
import { readRecords } from '../../pacemaker/attribute-records';
import { pacemakerRuns } from '../../pacemaker/installation';
import { nodeAttributes } from '../../pacemaker/node-attributes';
import {
  isFlash,
  publishedRequests,
  requestsText,
  runningRequests,
  withWriters,
  type XcatdRequests,
} from '../../resources/services/xcatd/requests';
import { processesEndedByMove } from '../../resources/shared-data/disk-users';
import { dataSetInUse } from '../../xcat/attached-data';
import { holdNewRequests } from './hold-requests';
import type { FailoverPlan } from './plan';

/** The active node publishes its requests every second. */
const everyMs = 1000;
const defaultWaitMs = 600_000;
/** New requests are held back only for those that have run for less than this. */
const shortSeconds = 10;
const moveAdvice = 'nothing was moved: try again later, give --wait-for-requests a longer time, or add --force';

type Stopping = NonNullable<FailoverPlan['stops']>;

/** The xCAT requests and the writers that the move would cut off; undefined where the active node does not report them. */
async function requestsOn({ node, isHere }: Stopping): Promise<XcatdRequests | undefined> {
  const published = pacemakerRuns() || !isHere ? await publishedRequests(node, Deadline.in(5000)) : undefined;
  if (!isHere) return published;
  // Only a watch over time can tell a writer.
  return withWriters(
    runningRequests(),
    published?.oldest.filter(({ pid, isWriter }) => isWriter && !hasEnded(pid)) ?? [],
  );
}

/** Whether a request is running that may go on for long. Holding back new requests would not shorten the wait for a writer either. */
function hasLongOne({ oldest }: XcatdRequests): boolean {
  return oldest.some((one) => one.isWriter || isFlash(one) || Date.now() / 1000 - one.began >= shortSeconds);
}

function flashRisk({ oldest }: XcatdRequests): string {
  return oldest.some(isFlash) ? '; cutting off rflash can ruin a BMC' : '';
}

/** The warning for a move whose requests are unknown, or that does not wait for them: a forced one, or a dry run. */
export async function abortedRequestsWarning(
  { stops }: Pick<FailoverPlan, 'stops'>,
  wouldWait = false,
): Promise<string | undefined> {
  if (!stops) return undefined;
  const requests = await requestsOn(stops);
  if (!requests) return `${stops.node} does not report its xCAT requests, so the move may cut off some, even an rflash`;
  if (requests.count === 0) return undefined;
  const effect = wouldWait
    ? 'the move would wait until none runs'
    : `the move aborts requests that still run 30 s after xcatd is told to stop${flashRisk(requests)}`;
  return `${stops.node} is running ${requestsText(requests)}; ${effect}`;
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

/** Makes a move wait for the requests that change something. All waits of one move share the limit. */
export class RequestWait {
  private readonly limitMs: number;
  private deadline: Deadline | undefined;

  constructor(
    private readonly options: Pick<Options, 'waitForRequests' | 'force'>,
    private readonly say: (line: string) => void,
    private readonly stop?: AbortSignal,
    private readonly advice = moveAdvice,
  ) {
    this.limitMs = options.waitForRequests ?? (options.force ? 0 : defaultWaitMs);
  }

  /**
   * Returns whether it has waited. The caller then plans anew, and calls this again. If new requests have come by then, further ones are
   * held back. With --force, the move goes ahead after the limit. @throws Failure `requests-running`, `requests-unknown`.
   */
  async untilIdle({ stops }: Pick<FailoverPlan, 'stops'>): Promise<boolean> {
    if (!stops || (this.options.force && (this.limitMs === 0 || this.deadline?.passed()))) return false;
    let first = await requestsOn(stops);
    if (first?.count && !hasLongOne(first) && this.deadline?.passed() === false)
      first = await this.drain(stops, this.deadline);
    const last = first?.count ? await this.watch(stops, first) : first;
    const isFinal = !last || this.deadline?.passed();
    if (isFinal && !this.options.force && !this.stop?.aborted) this.requireIdle(stops.node, last);
    return Boolean(first?.count) && !this.stop?.aborted;
  }

  /** Lets short requests end while new ones are held back. If they all do, the hold stays for the stop of xcatd. */
  private async drain(stops: Stopping, deadline: Deadline): Promise<XcatdRequests | undefined> {
    this.say(`requests keep coming on ${stops.node}: holding back new ones for a few seconds`);
    const limit = deadline.within(shortSeconds * 1000);
    const release = await holdNewRequests(stops);
    const isOver = (now: XcatdRequests | undefined) => !now?.count || hasLongOne(now) || this.stop?.aborted === true;
    const last = await pollUntil(() => requestsOn(stops), isOver, limit, everyMs / 4);
    if (last?.count !== 0 || this.stop?.aborted) release();
    return last;
  }

  /** Waits for these requests, and for any long one. */
  private watch(stops: Stopping, first: XcatdRequests): Promise<XcatdRequests | undefined> {
    this.deadline ??= Deadline.in(this.limitMs);
    const seconds = Math.round(this.deadline.remaining() / 1000);
    this.say(`waiting up to ${seconds} s: ${stops.node} is running ${requestsText(first)}`);
    let oldest = first.oldest[0]?.pid;
    const look = async () => {
      const now = await requestsOn(stops);
      if (now?.count && now.oldest[0]?.pid !== oldest) this.say(`now waiting for ${requestsText(now)}`);
      oldest = now?.oldest[0]?.pid;
      return now;
    };
    const awaited = first.oldest.map(({ pid }) => pid);
    const mustWait = (now: XcatdRequests) => hasLongOne(now) || now.oldest.some(({ pid }) => awaited.includes(pid));
    return pollUntil(look, (now) => !now || !mustWait(now) || this.stop?.aborted === true, this.deadline, everyMs);
  }

  private requireIdle(node: string, requests: XcatdRequests | undefined): void {
    if (!requests && this.options.waitForRequests !== undefined) {
      const advice = remedy`run on ${node}: ${{ command: 'xcatha-failover --deactivate' }}; or add --force`;
      throw toFailure('requests-unknown', problem(`${node} does not report its xCAT requests`, advice));
    }
    if (!requests?.count) return;
    const text = `after ${this.limitMs / 1000} s, ${node} is still running ${requestsText(requests)}${flashRisk(requests)}`;
    throw new Failure('requests-running', `${text}; ${this.advice}`);
  }
}

/** The same wait, for a change by xcatha-setup that stops xcatd. @throws Failure `requests-running`; Error if it is interrupted. */
export async function awaitRequests({ say, stop }: Pick<StepIo, 'say' | 'stop'>): Promise<void> {
  const status = pacemakerRuns() ? await readClusterStatus().catch(() => undefined) : undefined;
  const node = status?.activeNode;
  const stops = {
    node: node ?? staticHostname() ?? 'localhost',
    isHere: node === undefined || dataSetInUse() !== undefined,
  };
  const advice = 'try again later, or end them: ps shows a request as "xcatd SSL: COMMAND"';
  const requests = new RequestWait({}, say, stop, advice);
  while (await requests.untilIdle({ stops }));
  if (stop.aborted) throw new Error('interrupted while waiting for running commands');
}
