import { groupStarts, latest, type OperationRecord } from '../../cluster/state/history';
import type { Notice } from '../../cluster/state/log';
import type { FencingEvent } from '../../cluster/state/situation';
import { epochSecondsOf, localTime, localTimeOf } from '../../pacemaker/time';

/** A moment of a move. */
export interface MoveEvent {
  /**
   * How it began: `lost` (a node has left the cluster), `failed` (a resource), `asked` (the first stop), `begun` (where nothing
   * before the first start is known). Then `fenced`, `stopped`, and what is up again: `address`, `data`, `DNS`, `database`, `xcatd`.
   */
  readonly event: string;
  /** In seconds since 1970; undefined where the cluster does not remember it, as of what was restarted since. */
  readonly at: number | undefined;
  /** Whether that has parts of a second. */
  readonly exact: boolean;
}

/** How the management node came to where it is. */
export interface LastMove {
  /** When its first resource was started there, in seconds since 1970. */
  readonly at: number;
  /** Where it was before; undefined where it is not known, or it was nowhere. */
  readonly from: string | undefined;
  readonly to: string;
  readonly why: string;
  /** What took how long, in order. */
  readonly course: readonly MoveEvent[];
}

const first = 'xcat-vip';
const last = 'xcat-services';
/** What happened longer than this before a start has not led to it, s: stopping everything takes minutes at most. */
const windowSeconds = 900;
/** After a fencing there is nothing left to stop: the group starts as soon as its storage is there, s. */
const fencingSeconds = 300;
/** The cluster begins at once to stop what has failed or is to move, s. */
const causeSeconds = 30;
/** Why a group that is well leaves a node, by what is noticed of that. */
const departures: Partial<Record<Notice['what'], string>> = {
  standby: 'was put in standby',
  leaving: 'was shut down cleanly, or Pacemaker was stopped there',
  unreachable: 'could not reach the network',
};

/**
 * How the management node came to the node where it is active, as far as there is evidence: what failed, was fenced or was requested
 * between its previous start and this one. `members`: the resources of the group, a site's own too. Undefined where no start is on record.
 */
export function lastMove(
  history: readonly OperationRecord[],
  fencing: readonly FencingEvent[],
  active: string,
  notices: readonly Notice[] = [],
  members: readonly string[] = [],
): LastMove | undefined {
  const start = groupStarts(history, active)[0];
  if (start?.code !== 0) return undefined;
  const { since: at, exact = false } = start;
  const own = history.filter(
    ({ resource }) => members.includes(resource) || milestones.some(([id]) => id === resource),
  );
  const is = (one: OperationRecord, task: string, resource: string) => one.task === task && one.resource === resource;
  // The log has a gap before that, in which the group may have been anywhere.
  const began = notices.findLast((one) => one.what === 'began' && one.at <= at && one.at >= at - windowSeconds);
  const previous = latest(own.filter((one) => is(one, 'start', first) && one.code === 0 && one.ended < at));
  const isRecent = (time: number) => time <= at && time >= (began?.at ?? at - windowSeconds);
  const registered = notices.findLast(
    (one) => one.what === 'registered' && isRecent(one.at) && one.at >= (previous?.since ?? 0),
  );
  const before = (time: number) => isRecent(time) && time >= (registered?.at ?? previous?.since ?? 0);
  const failures = own.filter((one) => hasFailed(one) && before(one.since));
  // A node on which the group started only in part was never the active one.
  const wasThere = (node: string) => {
    const ends = own.filter((one) => one.resource === last && one.node === node);
    return ends.length === 0 || ends.some((one) => one.task === 'stop' && isRecent(one.since));
  };
  const move = (from: string | undefined, why: string, beginning: readonly MoveEvent[]): LastMove => {
    const begun = beginning.length > 0 ? beginning : [{ event: 'begun', at, exact }];
    return { at, from, to: active, why, course: [...begun, ...milestonesOf(history, active, at)] };
  };
  // After a longer pause the group may have run on a node whose history is gone.
  const mayCount = ({ node, ended }: OperationRecord) => node !== active || ended >= at - pauseSeconds;
  const stop = latest(
    own.filter((one) => is(one, 'stop', first) && before(one.since) && wasThere(one.node) && mayCount(one)),
  );
  const here = latest(failures.filter((one) => one.node === active && one.task !== 'start' && mayCount(one)));
  // What was stopped or has failed after a fencing shows that the group ran again meanwhile.
  const since = Math.max(at - fencingSeconds, previous?.since ?? 0, stop?.since ?? 0, here?.since ?? 0);
  const fenced = [...fencing, ...loggedFencing(notices)].find(({ target, status, at: text }) => {
    const ended = epochSecondsOf(text);
    // A node of which something is known since had come back before: the start did not take anything over from it.
    const isBack = history.some((one) => one.node === target && one.since > ended && one.since <= at);
    return target !== active && status === 'success' && ended <= at && ended >= since && !isBack;
  });
  if (fenced) return move(fenced.target, ...explainFencing(fenced, own.filter(hasFailed), notices));
  // What failed here after the stop there had come here before: it was restarted since.
  const restarted = here !== undefined && here.since > (stop?.since ?? 0);
  const elsewhere = latest(failures.filter(({ node }) => node !== active));
  // It was to leave, and came back since it could not start there.
  const cameBack = stop?.node === active && elsewhere !== undefined && elsewhere.since > stop.since;
  if (stop && !restarted && !cameBack) {
    const [why, beginning] = explainDeparture(stop, active, own, failures, notices);
    return move(stop.node, stop.node === active ? `restarted in place: ${why}` : why, beginning);
  }
  if (here) return move(active, `restarted in place: ${failureText(here)}`, [failed(here)]);
  if (elsewhere) return move(undefined, failureText(elsewhere), [failed(elsewhere)]);
  if (registered) return withoutDns(move(undefined, 'first start after the set-up', []));
  const gap = began ? `before Pacemaker started on this node (${localTime(began.at)})` : 'that led to this start';
  return move(undefined, `cause unknown: nothing is on record ${gap}`, []);
}

/** The start of xcat-network brings no DNS where named does not run, nor at the first start, when xCAT has yet to configure it. */
export function withoutDns(move: LastMove): LastMove {
  return { ...move, course: move.course.filter(({ event }) => event !== 'DNS') };
}

/** The newest first. The log keeps what `stonith_admin --cleanup --history` removes. */
function loggedFencing(notices: readonly Notice[]): FencingEvent[] {
  return notices
    .toReversed()
    .flatMap(({ what, subject: target, at, details: [action = '', by = '', client = ''] = [] }) =>
      what === 'fenced' && action !== 'on'
        ? [{ target, action, status: 'success', by, client, at: localTime(at) }]
        : [],
    );
}

/** A probe may find that it does not run (7); 190 is "degraded". */
function hasFailed({ code, interval }: OperationRecord): boolean {
  return code !== 0 && code !== 190 && !(code === 7 && interval === 0);
}

const failed = (failure: OperationRecord) => moveEventOf('failed', failure);

/** Why a node was fenced, and what came before the start elsewhere. The cluster's log distinguishes a lost node from a failed stop. */
function explainFencing(
  event: FencingEvent,
  failures: readonly OperationRecord[],
  notices: readonly Notice[],
): [why: string, beginning: readonly MoveEvent[]] {
  const { target, action, by, client } = event;
  const whole = epochSecondsOf(event.at);
  const logged = notices.find((one) => one.what === 'fenced' && one.subject === target && Math.abs(one.at - whole) < 2);
  const at = logged?.at ?? whole;
  const isShortlyBefore = (time: number) => time <= at && time >= at - fencingSeconds;
  const lost = notices.findLast((one) => one.what === 'lost' && one.subject === target && isShortlyBefore(one.at));
  const isCause = ({ node, task, reason }: OperationRecord) =>
    (node === target && task === 'stop') || reason.startsWith(`[owned] ${target} may still write`);
  const failure = latest(failures.filter((one) => isCause(one) && isShortlyBefore(one.ended)));
  // A node that is fenced for a failure is lost as well, by the fencing.
  const ownReason = failure ? failureText(failure) : lost ? 'the cluster had lost it' : 'cause unknown';
  const why = client === 'pacemaker-controld' ? ownReason : `${client} asked for it`;
  const beginning = failure ? [failed(failure)] : lost ? [{ event: 'lost', at: lost.at, exact: lost.exact }] : [];
  return [
    `${target} was fenced (${action}${by === '' ? '' : ` by ${by}`}, ${localTimeOf(event.at)}): ${why}`,
    [...beginning, { event: 'fenced', at, exact: logged?.exact ?? false }],
  ];
}

/** Why the group has left a node without being fenced, and what came before the start elsewhere. */
function explainDeparture(
  stop: OperationRecord,
  to: string,
  history: readonly OperationRecord[],
  failures: readonly OperationRecord[],
  notices: readonly Notice[],
): [why: string, beginning: readonly MoveEvent[]] {
  const asked = firstStopOf(history, stop);
  // A later one than that was not what began it, and an earlier one had been dealt with.
  const isCause = (time: number) => time <= asked.since + 1 && time >= asked.since - causeSeconds;
  const failure = latest(failures.filter(({ node, ended }) => node === stop.node && isCause(ended)));
  const request = notices.findLast((one) => isCause(one.at) && requestText(one, stop.node, to) !== undefined);
  const stopped = moveEventOf('stopped', stop);
  if (failure && !(request && request.at > failure.ended)) return [failureText(failure), [failed(failure), stopped]];
  return [
    (request && requestText(request, stop.node, to)) ?? `cause unknown: it was stopped cleanly on ${stop.node}`,
    [moveEventOf('asked', { ...asked, ended: asked.since }), stopped],
  ];
}

/** The stop with which the departure began that ended with this one: they follow one another, with no start between them. */
function firstStopOf(history: readonly OperationRecord[], next: OperationRecord): OperationRecord {
  const own = history.filter(({ node }) => node === next.node);
  const before = latest(own.filter(({ task, since }) => since < next.since && (task === 'stop' || task === 'start')));
  return before?.task === 'stop' && next.since - before.ended < causeSeconds ? firstStopOf(history, before) : next;
}

/** How a notice explains a move; undefined where it does not. */
function requestText({ what, subject }: Notice, from: string, to: string): string | undefined {
  const leadsAway = (subject.startsWith('cli-prefer-') && from !== to) || subject.endsWith(`-on-${from}`);
  if (what === 'constraint') return leadsAway ? `moved by an administrator (${subject})` : undefined;
  if (what === 'joined') return subject === to ? `${to} had just come back` : undefined;
  return subject === from && departures[what] ? `${from} ${departures[what]}` : undefined;
}

function failureText({ resource, task, node, reason, code }: OperationRecord): string {
  return `${task} of ${resource} failed on ${node}: ${reason || `return code ${code}`}`;
}

/** What clients have again when a resource has started. */
const milestones: readonly (readonly [resource: string, event: string])[] = [
  ['xcat-vip', 'address'],
  ['xcat-shareddata', 'data'],
  ['xcat-network', 'DNS'],
  ['xcat-db', 'database'],
  ['xcat-services', 'xcatd'],
];
/** Those that start one after the other; xcat-network only waits for the data. */
const chain = milestones.map(([id]) => id).filter((id) => id !== 'xcat-network');

/** Between one start and the next: the cluster decides, and looks at the one before. What comes later was started again since, s. */
const pauseSeconds = 60;

/** What was up again when, after the group's first start on a node at `at`. */
function milestonesOf(history: readonly OperationRecord[], node: string, at: number): MoveEvent[] {
  // Before there was xcat-network, xcat-services had DNS too.
  const hasNetwork = history.some(({ resource }) => resource === 'xcat-network');
  const starts = history
    .filter((one) => one.node === node && one.task === 'start' && one.code === 0 && one.since >= Math.floor(at))
    .sort((one, other) => one.since - other.since);
  const startOf = (id: string) =>
    starts.find(({ resource }) => resource === (id === 'xcat-network' && !hasNetwork ? 'xcat-services' : id));
  // The cluster writes a reload down as a start, which is later than that of a resource behind it.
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

/** When an operation ended. */
function moveEventOf(event: string, { ended, exact = false }: Pick<OperationRecord, 'ended' | 'exact'>): MoveEvent {
  return { event, at: ended, exact };
}

/** When each moment was, counted from the first one: with parts of a second only where all of it is known to them. */
export function elapsedSeconds(course: readonly MoveEvent[]): (string | undefined)[] {
  const isExact = course.every(({ at, exact }) => exact || at === undefined);
  const start = course[0]?.at ?? 0;
  return course.map(({ at }) => (at === undefined ? undefined : (at - start).toFixed(isExact ? 1 : 0)));
}
