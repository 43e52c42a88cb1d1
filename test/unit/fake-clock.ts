import type { Test } from 'tap';
import { Deadline } from '../../lib/ocf/deadline';
import { replaceMethod } from './replace-method';

export interface FakeClock {
  /** Milliseconds since the clock was installed. */
  now(): number;
  /** Runs `event` in the first sleep that ends `ms` from now or later. */
  after(ms: number, event: () => void): void;
}

/** Freezes the time that deadlines see until the end of the test. Only `Deadline.sleep` advances it, and returns at once. */
export function fakeClock(t: Test): FakeClock {
  let now = 0;
  const events = new Set<{ at: number; event: () => void }>();
  replaceMethod(t, performance, 'now', () => now);
  replaceMethod(t, Deadline.prototype, 'sleep', async function (this: Deadline, ms: number) {
    now += Math.min(ms, this.remaining());
    for (const due of [...events].filter(({ at }) => at <= now)) {
      events.delete(due);
      due.event();
    }
  });
  return { now: () => now, after: (ms, event) => void events.add({ at: now + ms, event }) };
}
