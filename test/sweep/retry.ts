import type { Point } from './points';
import { pointName, type Strike } from './strikes';
import type { Struck } from './tracer';

const attempts = 4;

/** Runs the action under test, each time from the same initial state. */
export interface Repeatable {
  record(): Promise<readonly Point[]>;
  strike(blow: Strike): Promise<Struck>;
}

/**
 * Injects a fault at one of the `recorded` points. strace finds a point by counting calls, and the count varies with how often an action
 * polls. So after a miss the action is recorded again. Returns undefined if that run does not make the call at all: it depends on timing.
 */
export async function strikeWithRetries(
  action: Repeatable,
  recorded: readonly Point[],
  blow: Strike,
): Promise<Struck | undefined> {
  const isAlike = (point: Point) => pointName(point) === pointName(blow.point);
  const occurrence = recorded.filter(isAlike).indexOf(blow.point);
  let struck = await action.strike(blow);
  for (let attempt = 1; !struck.reached && attempt < attempts; attempt++) {
    const point = (await action.record()).filter(isAlike)[occurrence];
    if (point === undefined) return undefined;
    struck = await action.strike({ ...blow, point });
  }
  return struck;
}
