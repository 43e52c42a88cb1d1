import type { Point } from './points';
import { type Injection, pointName } from './strikes';
import type { InjectedRun } from './tracer';

const attempts = 4;

/** Runs the action under test, each time from the same initial state. */
export interface Repeatable {
  record(): Promise<readonly Point[]>;
  inject(injection: Injection): Promise<InjectedRun>;
}

/**
 * Injects a fault at one of the `recorded` points. strace finds a point by counting calls, and the count varies with how often an action
 * polls. So after a miss the action is recorded again. Returns undefined if that run does not make the call at all: it depends on timing.
 */
export async function injectWithRetries(
  action: Repeatable,
  recorded: readonly Point[],
  injection: Injection,
): Promise<InjectedRun | undefined> {
  const isAlike = (point: Point) => pointName(point) === pointName(injection.point);
  const occurrence = recorded.filter(isAlike).indexOf(injection.point);
  let injected = await action.inject(injection);
  for (let attempt = 1; !injected.reached && attempt < attempts; attempt++) {
    const point = (await action.record()).filter(isAlike)[occurrence];
    if (point === undefined) return undefined;
    injected = await action.inject({ ...injection, point });
  }
  return injected;
}
