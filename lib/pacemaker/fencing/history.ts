import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { parseXml } from '../cib';
import { type FencingEvent, fencingEvents } from '../crm-mon';
import { crmTimeText, parseCrmTime } from '../time';

const timeoutMs = 5000;
/** Longer than any uptime, and earlier than any date. */
const earliestDate = 1e9;

/** Pacemaker 2.1.2 stamps an event with the uptime of the node that recorded it, which reads as a date around 1970. */
export function isUndated({ at }: FencingEvent): boolean {
  return parseCrmTime(at) < earliestDate;
}

/** When an event ended, in this node's time zone. */
export function eventTimeText(event: FencingEvent): string {
  return isUndated(event) ? 'time unknown' : crmTimeText(event.at) || 'now';
}

/** Whether an event comes from `stonith_admin --confirm`, and not from a device. */
export function isManualFence({ by }: FencingEvent): boolean {
  return by === 'a human';
}

/**
 * The fencer merges concurrent requests into one action, but records each. Keeps one event of each action, by preference not the
 * controller's: that only reacts to the loss of the node which the other request has caused.
 */
export function distinctEvents(events: readonly FencingEvent[]): FencingEvent[] {
  const distinct: FencingEvent[] = [];
  for (const event of events) {
    const index = distinct.findIndex((other) => isSameAction(event, other));
    if (index === -1) distinct.push(event);
    else if (event.client !== 'pacemaker-controld') distinct[index] = event;
  }
  return distinct;
}

/**
 * The history does not mark merged requests. They end some milliseconds apart, which may be in consecutive seconds. Events of one
 * program in consecutive seconds are more likely to be retries.
 */
function isSameAction(one: FencingEvent, other: FencingEvent): boolean {
  if (one.target !== other.target || one.action !== other.action || one.status !== other.status) return false;
  // Pending events have no time.
  if (one.at === other.at) return true;
  const secondsApart = Math.abs(parseCrmTime(one.at) - parseCrmTime(other.at));
  return secondsApart <= (one.client === other.client ? 0 : 1);
}

/**
 * When a node was last fenced, or confirmed to be off by an administrator, in seconds since 1970; undefined where none is on record.
 * Never throws.
 */
export async function lastFencingTime(node: string, deadline: Deadline): Promise<number | undefined> {
  const words = ['--history', node, '--verbose', '--output-as=xml'];
  const { code, stdout } = await run('stonith_admin', words, { deadline, timeoutMs, env: { TZ: 'UTC' } });
  if (code !== 0) return undefined;
  const events = (await parseXml(stdout, 'stonith_admin').then(fencingEvents, () => [])).filter(
    ({ target, status, action }) => target === node && status === 'success' && action !== 'on',
  );
  const logged = events.some(isUndated) ? await loggedTimes(node, deadline) : [];
  const times = [...events.map(({ at }) => parseCrmTime(at)), ...logged].filter((time) => time >= earliestDate);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * When this node's fencer logged that a node was fenced. An undated event cannot be converted instead: the nodes exchange their histories, so
 * its uptime may be that of another boot, and an old fencing could pass for a new one.
 */
async function loggedTimes(node: string, deadline: Deadline): Promise<number[]> {
  const args = ['--boot', '--lines=1000', '--output=short-unix', '--identifier=pacemaker-fenced', '_UID=0'];
  const { stdout } = await run('journalctl', args, { deadline, timeoutMs });
  const results = stdout.matchAll(
    /^(\d+)\.\d+ \S+ \S+ +notice: Operation '(?:off|reboot)' targeting (\S+) by [^:\n]+: OK\b/gm,
  );
  return [...results].flatMap(([, time, target]) => (target === node ? [Number(time)] : []));
}
