import {
  endedOperations,
  groupStartRecords,
  isProbe,
  latestOperation,
  type OperationRecord,
} from '../../../cluster/state/history';
import { type ClusterLog, clusterLog, type LogEvent, logDelaySeconds, mergeHistory } from '../../../cluster/state/log';
import type { FencingEvent } from '../../../cluster/state/status';
import { listText } from '../../../findings/finding';
import { fields, flag, listOf, number, optional } from '../../../host/files/json';
import { safeName, textLine } from '../../../host/files/text-validators';
import { sortedUnique } from '../../../host/lists';
import { type Cluster, queryCluster } from '../../../inspection/facts/cluster';
import type { Deadline } from '../../../ocf/deadline';
import type { Problem } from '../../../ocf/failure';
import { parseReason } from '../../../ocf/problem-list';
import { publishRecord, readRecords } from '../../../pacemaker/attribute-records';
import { distinctEvents, isManualFence } from '../../../pacemaker/fencing/history';
import { nodeAttributes } from '../../../pacemaker/node-attributes';
import { crmTimeText, localTimeText, parseCrmTime } from '../../../pacemaker/time';
import { withFullExitReasons } from '../full-exit-reasons';

/** One event in the timeline of a move. */
export interface MoveEvent {
  /**
   * The first event is `lost` (a node left the cluster), `failed` (a resource failed), `asked` (the first stop began) or `begun` (nothing
   * is known before the first start). Then come `fenced`, `stopped`, and each part that is up again: `address`, `data`, `DNS`, `database`,
   * `xcatd`.
   */
  readonly event: string;
  /** Unix time. Undefined if the cluster no longer has it, for example because the resource has been restarted since. */
  readonly at?: number | undefined;
  /** Whether `at` has sub-second precision. */
  readonly exact: boolean;
}

/** How the management node came to run on the active node. */
export interface LastMove {
  /** Unix time at which the group's first resource was started there. */
  readonly at: number;
  /** The previous active node. Undefined if it is unknown, or there was none. */
  readonly from?: string | undefined;
  readonly to: string;
  readonly why: string;
  /** Whether `why` only says that the cause is unknown. */
  readonly isCauseUnknown?: boolean | undefined;
  /** The timeline of the move. */
  readonly course: readonly MoveEvent[];
}

const first = 'xcat-vip';
const last = 'xcat-services';
/** An event longer than this before a start is not its cause: stopping the whole group takes minutes at most. */
const windowSeconds = 900;
/**
 * The longest delay from a fencing to the start that it causes. Nothing is left to stop, so the group starts as soon as its storage is up.
 */
const fencingSeconds = 300;
/** The longest delay from a failure or a move request to the first stop. The cluster reacts immediately. */
const causeSeconds = 30;
/** The reasons why a healthy group leaves a node, by kind of log notice. */
const departures: Partial<Record<LogEvent['what'], string>> = {
  standby: 'was put in standby',
  leaving: 'was shut down cleanly, or Pacemaker was stopped there',
  unreachable: 'could not reach the network',
  'new-disk': 'stopped it to change the shared disk',
};

/** Publishes how the group came to this node, for a node that was down meanwhile. @throws Failure as queryCluster and runOk. */
export async function publishMove(deadline: Deadline): Promise<void> {
  const cluster = await queryCluster({ deadline });
  const facts = { cluster: { known: cluster }, log: await clusterLog(cluster.cib, new Date()) };
  const { log } = await withFullExitReasons(facts, deadline);
  const move = recordedMove(cluster, log, cluster.node);
  if (move) await publishRecord(nodeAttributes.lastMove, move, deadline);
}

/** None if the cluster does not answer in time. */
export function publishedMoves(deadline: Deadline): Promise<Map<string, LastMove>> {
  const course = listOf(fields<MoveEvent>({ event: safeName, at: optional(number), exact: flag }));
  const shape = fields<LastMove>({
    at: number,
    from: optional(safeName),
    to: safeName,
    why: textLine,
    isCauseUnknown: optional(flag),
    course,
  });
  return readRecords(nodeAttributes.lastMove, shape, deadline).catch(() => new Map());
}

/** Returns how the group came to `node`: as that node has published it in `moves`, or else according to the cluster and this node's log. */
export function recordedMove(cluster: Cluster, log: ClusterLog, node: string, moves?: Map<string, LastMove>) {
  const { cib, situation } = cluster;
  const isNode = (target: string) => situation.nodes.some(({ name }) => name === target);
  const history = mergeHistory(endedOperations(cib), log);
  const found = lastMove(
    history,
    distinctEvents(situation.fencing).filter(({ target }) => isNode(target)),
    node,
    log.notices.filter(({ what, subject }) => what !== 'fenced' || isNode(subject)),
    situation.resources.map(({ id }) => id),
    cluster.node,
  );
  const move = found && withDoubleMount(found, history, log.mounts ?? []);
  const published = moves?.get(node);
  if (!move || !published || Math.abs(published.at - move.at) >= logDelaySeconds) return move;
  // A node that was up at the time may know the cause that the active node has missed.
  const wasDown = log.notices.some(({ what, at }) => what === 'began' && at > move.at);
  return wasDown || !published.isCauseUnknown ? { ...published, from: published.from } : move;
}

/** A disk that was mounted twice matters more than any other cause. */
function withDoubleMount(
  move: LastMove,
  history: readonly OperationRecord[],
  mounts: readonly OperationRecord[],
): LastMove {
  const starts = history.filter((one) => one.resource === first && one.task === 'start' && one.ended < move.at);
  const why = doubleMountText(mounts, latestOperation(starts)?.since ?? 0, move.at);
  return why === undefined ? move : { ...move, why, isCauseUnknown: false };
}

/**
 * Reconstructs how the management node came to the active node, from the failures, fencings and requests between its previous start and
 * this one. `members` lists the group's resources, including the site's own. `notices` are from the log of `logNode`. Returns undefined if
 * no successful start is on record.
 */
export function lastMove(
  history: readonly OperationRecord[],
  fencing: readonly FencingEvent[],
  active: string,
  notices: readonly LogEvent[] = [],
  members: readonly string[] = [],
  logNode = 'this node',
): LastMove | undefined {
  const start = groupStartRecords(history, active)[0];
  if (start?.code !== 0) return undefined;
  const { since: at, exact = false } = start;
  const own = history.filter(
    ({ resource }) => members.includes(resource) || milestones.some(([id]) => id === resource),
  );
  const arrival: Arrival = { active, at, history, own, notices };
  const period = periodBefore(arrival);
  const clues = cluesIn(period, arrival);
  const toMove = ({ from, why, isCauseUnknown = false, beginning }: Explanation): LastMove => {
    const begun = beginning.length > 0 ? beginning : [{ event: 'begun', at, exact }];
    return { at, from, to: active, why, isCauseUnknown, course: [...begun, ...milestonesOf(history, active, at)] };
  };

  const fenced = [...fencing, ...loggedFencing(notices)].find((event) =>
    isTakeoverFencing(event, arrival, period, clues),
  );
  if (fenced) return toMove(explainFencing(fenced, history, notices));
  const explanation = explainEnabling(arrival, period, clues) ?? explainStopOrFailure(arrival, clues);
  if (explanation) return toMove(explanation);
  if (period.registered) return withoutDnsEvent(toMove({ why: 'first start after the set-up', beginning: [] }));
  return toMove({ why: unknownCauseText(period, logNode), isCauseUnknown: true, beginning: [] });
}

/** The start that is to be explained, and what is on record. */
interface Arrival {
  /** The node on which the group has started. */
  readonly active: string;
  /** Unix time at which that start began. */
  readonly at: number;
  /** The operations of all resources. */
  readonly history: readonly OperationRecord[];
  /** Those of the management node's resources. */
  readonly own: readonly OperationRecord[];
  readonly notices: readonly LogEvent[];
}

/** The period in which the cause of a start must lie, and the events that limit it. */
interface Period {
  /** The group's previous successful start, on any node. */
  readonly previous: OperationRecord | undefined;
  /** Pacemaker's start on this node shortly before. Until then the log has a gap, during which the group may have run anywhere. */
  readonly began: LogEvent | undefined;
  /** Pacemaker's next start on this node, which may have been down when the group started. */
  readonly rejoin: LogEvent | undefined;
  /** Unix time at which Pacemaker started on the active node while this one was down, or 0. */
  readonly restart: number;
  /** The registration of the group, if it has not run between that and this start. */
  readonly registered: LogEvent | undefined;
  /** Whether a time is shortly before the start, with no gap in the records between them. */
  isRecent(time: number): boolean;
  /** Whether a time is recent, and not before the previous start or the registration. */
  includes(time: number): boolean;
}

/** What has happened to the group in that period. */
interface Clues {
  readonly failures: readonly OperationRecord[];
  /** The last stop of the group on a node that was active. */
  readonly stop: OperationRecord | undefined;
  /** The last failure on the active node, other than that of a start. */
  readonly failureHere: OperationRecord | undefined;
  /** Unix time before which no fencing or request is the cause: that is too long ago, or the group has run since. */
  readonly earliest: number;
}

interface Explanation extends Pick<LastMove, 'from' | 'why' | 'isCauseUnknown'> {
  /** The events before the first start. */
  readonly beginning: readonly MoveEvent[];
}

/** The first resource's start begins that of the group, and its stop ends that of the group. */
function groupOperations({ own }: Arrival, task: 'start' | 'stop'): OperationRecord[] {
  return own.filter((one) => one.task === task && one.resource === first);
}

function periodBefore(arrival: Arrival): Period {
  const { active, at, history, notices } = arrival;
  const began = notices.findLast((one) => one.what === 'began' && one.at <= at && one.at >= at - windowSeconds);
  const previous = latestOperation(groupOperations(arrival, 'start').filter((one) => one.code === 0 && one.ended < at));
  const rejoin = notices.find((one) => one.what === 'began' && one.at > at);
  const restart = (rejoin && unloggedJoin(active, at, history, notices)) ?? 0;
  const isRecent = (time: number) => time <= at && time >= Math.max(began?.at ?? at - windowSeconds, restart);

  const previousAt = previous?.since ?? 0;
  const registered = notices.findLast((one) => one.what === 'registered' && isRecent(one.at) && one.at >= previousAt);
  const includes = (time: number) => isRecent(time) && time >= (registered?.at ?? previousAt);
  return { previous, began, rejoin, restart, registered, isRecent, includes };
}

function cluesIn(period: Period, arrival: Arrival): Clues {
  const { active, at, own } = arrival;
  // A node on which the group started only in part was never the active one.
  const wasOnActiveNode = ({ node }: OperationRecord) => {
    const ends = own.filter((one) => one.resource === last && one.node === node);
    return ends.length === 0 || ends.some((one) => one.task === 'stop' && period.isRecent(one.since));
  };
  // After a longer pause the group may have run on a node whose history is gone.
  // A change of the disk keeps it stopped on all nodes, for as long as the last copy takes.
  const isChangingDisk = arrival.notices.some((one) => one.what === 'new-disk' && period.includes(one.at));
  const mayCount = ({ node, ended }: OperationRecord) =>
    node !== active || isChangingDisk || ended >= at - pauseSeconds;

  const stops = groupOperations(arrival, 'stop').filter((one) => period.includes(one.since));
  const stop = latestOperation(stops.filter(wasOnActiveNode).filter(mayCount));
  const failures = own.filter((one) => hasFailed(one) && period.includes(one.since));
  const failureHere = latestOperation(
    failures.filter((one) => one.node === active && one.task !== 'start' && mayCount(one)),
  );
  const signsOfLife = [period.previous, stop, failureHere].map((one) => one?.since ?? 0);
  return { failures, stop, failureHere, earliest: Math.max(at - fencingSeconds, ...signsOfLife) };
}

/** Whether the start was a takeover from the target of this fencing. */
function isTakeoverFencing(event: FencingEvent, arrival: Arrival, period: Period, { earliest }: Clues): boolean {
  const { active, at, history } = arrival;
  const { target, status } = event;
  if (target === active || status !== 'success') return false;
  const fencedAt = parseCrmTime(event.at);
  const isInTime = fencedAt >= earliest && fencedAt <= at;
  const hadRejoined = history.some((one) => one.node === target && one.since > fencedAt && one.since <= at);
  return isInTime && !hadRejoined && mayHaveBeenActive(target, fencedAt, arrival, period);
}

/** The fencing of a passive node explains nothing. */
function mayHaveBeenActive(target: string, fencedAt: number, arrival: Arrival, period: Period): boolean {
  const { at, notices } = arrival;
  const { previous, rejoin, restart } = period;
  // The log of a node that has joined since does not cover this start.
  if (rejoin) return previous?.node === target && previous.since >= restart && fencedAt >= at - pauseSeconds;
  if (!previous || previous.node === target) return true;
  const hasLogGap = notices.some((one) => one.what === 'began' && one.at > previous.since);
  return hasLogGap || groupOperations(arrival, 'stop').some((one) => one.since > previous.since && one.since <= at);
}

/** Explains a start that was asked for. What happened while the group was disabled did not cause it. */
function explainEnabling(
  arrival: Arrival,
  period: Period,
  { failures, stop, earliest }: Clues,
): Explanation | undefined {
  const lastEvent = Math.max(earliest, ...failures.map((one) => one.since));
  const wasEnabled = arrival.notices.some(
    (one) => one.what === 'enabled' && period.includes(one.at) && one.at >= lastEvent,
  );
  if (!wasEnabled) return undefined;
  const beginning = stop ? explainDeparture(stop, arrival, failures).beginning : [];
  return { from: stop?.node, why: 'started by an administrator or by a restore', beginning };
}

function explainStopOrFailure(arrival: Arrival, { failures, stop, failureHere }: Clues): Explanation | undefined {
  const { active } = arrival;
  const failureElsewhere = latestOperation(failures.filter(({ node }) => node !== active));
  // A failure here after the last stop means that the group had already arrived, and was then restarted in place.
  const wasRestarted = failureHere !== undefined && failureHere.since > (stop?.since ?? 0);
  // The group left this node, and came back because it could not start on the other one.
  const cameBack = stop?.node === active && failureElsewhere !== undefined && failureElsewhere.since > stop.since;

  if (stop && !wasRestarted && !cameBack) {
    const departure = explainDeparture(stop, arrival, failures);
    return stop.node === active ? asRestart(departure, active) : departure;
  }
  if (failureHere) return asRestart(explainFailure(failureHere), active);
  return failureElsewhere && explainFailure(failureElsewhere);
}

function explainFailure(failure: OperationRecord): Explanation {
  return { why: failureText(failure), beginning: [moveEventOf('failed', failure)] };
}

function asRestart(explanation: Explanation, node: string): Explanation {
  return { ...explanation, from: node, why: `restarted in place: ${explanation.why}` };
}

function unknownCauseText({ rejoin, began }: Period, logNode: string): string {
  const logStart = rejoin ?? began;
  if (!logStart) return 'cause unknown: nothing is on record that led to this start';
  return `cause unknown: nothing is on record before Pacemaker started on ${logNode} (${localTimeText(logStart.at)})`;
}

/**
 * Returns when Pacemaker started on a node, if that was before `at` and this node's log has missed it. The CIB keeps the probes of that
 * moment for the resources that have not run there since, such as the node's own fencing device.
 */
function unloggedJoin(
  node: string,
  at: number,
  history: readonly OperationRecord[],
  notices: readonly LogEvent[],
): number | undefined {
  // The log adds earlier probes of xcatha's own resources.
  const probes = history.filter((one) => one.node === node && isProbe(one) && !one.resource.startsWith('xcat-'));
  const probed = Math.min(...probes.map(({ since }) => since));
  const isLogged = notices.some(
    (one) => one.what === 'joined' && one.subject === node && one.at <= probed + 1 && one.at >= probed - pauseSeconds,
  );
  return probed <= at && !isLogged ? probed : undefined;
}

/**
 * Removes the DNS event. Starting xcat-network provides no DNS if named is not in use, nor at the first start, before xCAT has configured
 * it.
 */
export function withoutDnsEvent(move: LastMove): LastMove {
  return { ...move, course: move.course.filter(({ event }) => event !== 'DNS') };
}

/** Returns the fencing events in the log, newest first. The log keeps those that `stonith_admin --cleanup --history` removes. */
function loggedFencing(notices: readonly LogEvent[]): FencingEvent[] {
  return notices
    .toReversed()
    .flatMap(({ what, subject: target, at, details: [action = '', by = '', client = ''] = [] }) =>
      what === 'fenced' && action !== 'on'
        ? [{ target, action, status: 'success', by, client, at: localTimeText(at) }]
        : [],
    );
}

/** Whether an operation failed. "Degraded" (190) is not a failure, nor is "not running" (7) from a probe. */
function hasFailed({ code, interval }: OperationRecord): boolean {
  return code !== 0 && code !== 190 && !(code === 7 && interval === 0);
}

/** Pacemaker's own daemons. The fencer appears as the client of a request that it relays for the target, whoever made it. */
const controller = /^(pacemaker-controld|crmd)$/;
const relay = /^(pacemaker-fenced|stonith-ng|)$/;
/** The scheduler's reasons for fencing a node that has left, and one that has not appeared since the cluster started. */
const lostReason = /^peer is no longer part of the cluster/;
const unseenReason = 'peer has not been seen by the cluster';
/** Its reason after maintenance mode. It names whichever resource of the absent node it meets first. */
const activeReason = /^\S+ is thought to be active there.*/;

/** Returns the previous active node, why it was fenced, and the events before the takeover. */
function explainFencing(
  event: FencingEvent,
  history: readonly OperationRecord[],
  notices: readonly LogEvent[],
): Explanation {
  const { target, client } = event;
  const whole = parseCrmTime(event.at);
  const logged = notices.find((one) => one.what === 'fenced' && one.subject === target && Math.abs(one.at - whole) < 2);
  const at = logged?.at ?? whole;
  const related = noticesLeadingTo(event, at, notices);
  const unclean = related.findLast(({ what }) => what === 'unclean');
  const reason = wasUnseen(target, at, notices) ? unseenReason : unclean?.details?.[0];
  // Every fenced node is logged as lost, so that is the cause only if nothing else is on record, and the node did not ask itself.
  const hasLeft = reason === undefined ? !relay.test(client) : lostReason.test(reason);
  const lost = hasLeft ? related.findLast(({ what }) => what === 'lost') : undefined;
  const cause = fencingCause(failureBehind(target, at, history), lost, reason);

  const beginning = [...cause.beginning, { event: 'fenced', at, exact: logged?.exact ?? false }];
  if (reason === unseenReason)
    return { why: `the cluster started without ${target}, which ${fencingText(event)}`, beginning };
  const isRequested = !(controller.test(client) || relay.test(client) || isManualFence(event));
  const why = isRequested ? `${client} asked for it` : cause.why;
  const isCauseUnknown = !isRequested && cause.isCauseUnknown;
  return { from: target, why: `${target} ${fencingText(event)}: ${why}`, isCauseUnknown, beginning };
}

/** The notices about the target that belong to its fencing at time `at`. A confirmation may come hours after the loss. */
function noticesLeadingTo(event: FencingEvent, at: number, notices: readonly LogEvent[]): LogEvent[] {
  const ofTarget = notices.filter((one) => one.subject === event.target && one.at <= at);
  if (!isManualFence(event)) return ofTarget.filter((one) => isShortlyBefore(one.at, at));
  const joined = ofTarget.findLast(({ what }) => what === 'joined')?.at ?? 0;
  return ofTarget.filter((one) => one.at > joined);
}

/** Why the cluster has fenced a node: for a failure, for its loss, or else for the scheduler's `reason`. */
function fencingCause(
  failure: OperationRecord | undefined,
  lost: LogEvent | undefined,
  reason: string | undefined,
): Explanation {
  if (failure) return explainFailure(failure);
  if (lost) return { why: 'contact with it was lost', beginning: [{ event: 'lost', at: lost.at, exact: lost.exact }] };
  const stated = reason?.replace(activeReason, 'it had left the cluster while resources ran on it');
  return { why: stated ?? 'cause unknown', isCauseUnknown: stated === undefined, beginning: [] };
}

function fencingText(event: FencingEvent): string {
  const { action, by, at } = event;
  if (isManualFence(event)) return `was confirmed to be off by an administrator (${crmTimeText(at)})`;
  return `was fenced (${action}${by === '' ? '' : ` by ${by}`}, ${crmTimeText(at)})`;
}

/** Whether a node had not joined between the start of Pacemaker here and time `at`. The scheduler does not always log that reason. */
function wasUnseen(node: string, at: number, notices: readonly LogEvent[]): boolean {
  const before = notices.filter((one) => one.at <= at);
  const began = before.findLast(({ what }) => what === 'began');
  const lost = before.findLast((one) => one.what === 'lost' && one.subject === node && one.at >= (began?.at ?? 0));
  if (lost?.details?.[0] === 'unknown' && isShortlyBefore(lost.at, at)) return true;
  // The controller logs the first members just before it logs its start.
  const since = (began?.at ?? 0) - causeSeconds;
  return began !== undefined && !before.some((one) => one.what === 'joined' && one.subject === node && one.at >= since);
}

/** The failure for which a node was fenced at time `at`: a stop of any resource there, or a start that asked for the fencing. */
function failureBehind(target: string, at: number, history: readonly OperationRecord[]): OperationRecord | undefined {
  const asksForFencing = ({ id, details }: Problem) => id === 'owned' && details?.subject === target;
  const isCause = ({ node, task, reason }: OperationRecord) =>
    (node === target && task === 'stop') || parseReason(reason).problems.some(asksForFencing);
  // The fencing history has whole seconds.
  return latestOperation(history.filter((one) => hasFailed(one) && isCause(one) && isShortlyBefore(one.ended, at + 1)));
}

function isShortlyBefore(time: number, fencedAt: number): boolean {
  return time <= fencedAt && time >= fencedAt - fencingSeconds;
}

/** Returns why the group left a node that was not fenced, and the events before the next start. */
function explainDeparture(stop: OperationRecord, arrival: Arrival, failures: readonly OperationRecord[]): Explanation {
  const { active: to, own, notices } = arrival;
  const asked = firstStopOf(own, stop);
  // The cause lies just before the first stop: a later event cannot have triggered it, and an older one had already been handled.
  const isCause = (time: number) => time <= asked.since + 1 && time >= asked.since - causeSeconds;
  const failure = latestOperation(failures.filter(({ node, ended }) => node === stop.node && isCause(ended)));
  const request = notices.findLast((one) => isCause(one.at) && requestText(one, stop.node, to) !== undefined);
  const stopped = moveEventOf('stopped', stop);
  if (failure && !(request && request.at > failure.ended))
    return { from: stop.node, why: failureText(failure), beginning: [moveEventOf('failed', failure), stopped] };
  const requested = request && requestText(request, stop.node, to);
  return {
    from: stop.node,
    why: requested ?? `cause unknown: it was stopped cleanly on ${stop.node}`,
    isCauseUnknown: requested === undefined,
    beginning: [moveEventOf('asked', { ...asked, ended: asked.since }), stopped],
  };
}

/** Returns the first stop in the unbroken sequence of stops that ends with `next`. */
function firstStopOf(history: readonly OperationRecord[], next: OperationRecord): OperationRecord {
  const own = history.filter(({ node }) => node === next.node);
  const before = latestOperation(
    own.filter(({ task, since }) => since < next.since && (task === 'stop' || task === 'start')),
  );
  return before?.task === 'stop' && next.since - before.ended < causeSeconds ? firstStopOf(history, before) : next;
}

/** Describes how a notice explains a move. Returns undefined if it does not. */
function requestText({ what, subject }: LogEvent, from: string, to: string): string | undefined {
  const leadsAway = (subject.startsWith('cli-prefer-') && from !== to) || subject.endsWith(`-on-${from}`);
  if (what === 'constraint') return leadsAway ? `moved by an administrator (${subject})` : undefined;
  if (what === 'joined') return subject === to ? `${to} had just come back` : undefined;
  return subject === from && departures[what] ? `${from} ${departures[what]}` : undefined;
}

/** Without the advice that may follow the first clause of the reason: the failure is past. */
function failureText({ resource, task, node, reason, code }: OperationRecord): string {
  return `${task} of ${resource} failed on ${node}: ${reason.split('; ')[0] || `return code ${code}`}`;
}

/** What the start of each resource restores for clients. */
const milestones: readonly (readonly [resource: string, event: string])[] = [
  ['xcat-vip', 'address'],
  ['xcat-shareddata', 'data'],
  ['xcat-network', 'DNS'],
  ['xcat-db', 'database'],
  ['xcat-services', 'xcatd'],
];
/** The resources that start in sequence. xcat-network waits only for the data. */
const chain = milestones.map(([id]) => id).filter((id) => id !== 'xcat-network');

/** The longest gap between consecutive starts, for the scheduler and the previous resource's first monitor. A later start is a restart. */
const pauseSeconds = 60;

/** Returns when each part came up, after the group began to start on `node` at `at`. */
function milestonesOf(history: readonly OperationRecord[], node: string, at: number): MoveEvent[] {
  // In releases without xcat-network, xcat-services also ran DNS.
  const hasNetwork = history.some(({ resource }) => resource === 'xcat-network');
  const starts = history
    .filter((one) => one.node === node && one.task === 'start' && one.code === 0 && one.since >= Math.floor(at))
    .sort((one, other) => one.since - other.since);
  const startOf = (id: string) =>
    starts.find(({ resource }) => resource === (id === 'xcat-network' && !hasNetwork ? 'xcat-services' : id));
  // Pacemaker records a reload as a start. It can be recognized by being later than the start of a dependent resource.
  const isReload = ({ since }: OperationRecord, id: string) =>
    chain.slice(chain.indexOf(id) + 1).some((next) => chain.includes(id) && since > (startOf(next)?.since ?? since));
  let lastUp = at;
  const moments = milestones.map(([id, event]): MoveEvent => {
    const start = startOf(id);
    if (!start || start.since > lastUp + pauseSeconds || isReload(start, id))
      return { event, at: undefined, exact: false };
    lastUp = Math.max(lastUp, start.ended);
    return moveEventOf(event, start);
  });
  const place = (one: MoveEvent) => one.at ?? Number.MAX_VALUE;
  return moments.sort((one, other) => place(one) - place(other));
}

/** Returns an event at the time when the operation ended. */
function moveEventOf(event: string, { ended, exact = false }: Pick<OperationRecord, 'ended' | 'exact'>): MoveEvent {
  return { event, at: ended, exact };
}

/** Returns the seconds from the first event to each event, with a decimal only if all known times have sub-second precision. */
export function elapsedSeconds(course: readonly MoveEvent[]): (string | undefined)[] {
  const isExact = course.every(({ at, exact }) => exact || at === undefined);
  const start = course[0]?.at ?? 0;
  return course.map(({ at }) => (at === undefined ? undefined : (at - start).toFixed(isExact ? 1 : 0)));
}

/**
 * Explains a start of the group at time `at`, if it is Pacemaker's recovery from a disk that it has found mounted twice. `mounts` are the
 * operations of the disks' Filesystem resources, and `since` is the time of the group's previous start.
 */
export function doubleMountText(mounts: readonly OperationRecord[], since: number, at: number): string | undefined {
  const before = mounts.filter((one) => one.since > since && one.since <= at);
  for (const probe of before.filter((one) => isProbe(one) && one.code === 0)) {
    const later = before.filter((one) => one.resource === probe.resource && one.ended >= probe.ended);
    const restart = Math.min(...later.filter(({ task }) => task === 'start').map((one) => one.since));
    // Pacemaker stops a resource only where it is active, or where its probe has failed.
    const failed = before.filter((one) => isProbe(one) && ![0, 7].includes(one.code)).map(({ node }) => node);
    const stops = later.filter((one) => one.task === 'stop' && one.since <= restart && !failed.includes(one.node));
    const nodes = sortedUnique(stops.map(({ node }) => node));
    if (nodes.length < 2) continue;
    const advice = 'check the file system, as "Repairing the file system" in docs/guide/emergencies.md describes';
    return `the disk of ${probe.resource} was mounted on both ${listText(nodes)}, which can damage it: ${advice}`;
  }
  return undefined;
}
