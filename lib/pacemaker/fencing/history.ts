import type { FencingEvent } from '../crm-mon';
import { epochSecondsOf, localTimeOf } from '../time';

/** Longer than any uptime, and earlier than any date. */
const earliestDate = 1e9;

/** Pacemaker 2.1.2 stamps an event with the uptime of the node that recorded it, which reads as a date around 1970. */
export function isUndated({ at }: FencingEvent): boolean {
  return epochSecondsOf(at) < earliestDate;
}

/** When an event ended, in this node's time zone. */
export function eventTimeText(event: FencingEvent): string {
  return isUndated(event) ? 'time unknown' : localTimeOf(event.at) || 'now';
}

/** Whether an event comes from `stonith_admin --confirm`, and not from a device. */
export function isConfirmation({ by }: FencingEvent): boolean {
  return by === 'a human';
}

/**
 * The fencer merges concurrent requests into one action, but records each. Keeps one event of each action, by preference not the
 * controller's: that only reacts to the loss of the node which the other request has caused.
 */
export function distinctEvents(events: readonly FencingEvent[]): FencingEvent[] {
  const keyOf = ({ target, action, status, at }: FencingEvent) => [target, action, status, epochSecondsOf(at)].join();
  const distinct = new Map<string, FencingEvent>();
  for (const event of events) {
    if (!distinct.has(keyOf(event)) || event.client !== 'pacemaker-controld') distinct.set(keyOf(event), event);
  }
  return [...distinct.values()];
}
