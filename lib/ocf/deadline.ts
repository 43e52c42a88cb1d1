/** A deadline on the monotonic clock. All durations are in milliseconds. */
export class Deadline {
  private constructor(private readonly end: number) {}

  /** A deadline `ms` from now. */
  static in(ms: number): Deadline {
    return new Deadline(performance.now() + ms);
  }

  /** Milliseconds left, never below zero. */
  remaining(): number {
    return Math.max(0, this.end - performance.now());
  }

  passed(): boolean {
    return this.remaining() === 0;
  }

  /** Returns the timeout for one step: `ms`, capped at the remaining time. It is at least 1 ms, since 0 means "no limit" to most tools. */
  limit(ms: number): number {
    return Math.max(1, Math.floor(Math.min(ms, this.remaining())));
  }

  /** Returns a deadline `ms` before this one, which reserves that time for later steps. */
  reserving(ms: number): Deadline {
    return new Deadline(Math.max(performance.now(), this.end - ms));
  }

  /** The earlier of this deadline and `ms` from now. */
  within(ms: number): Deadline {
    return new Deadline(Math.min(this.end, performance.now() + ms));
  }

  /** Waits `ms`, or until the deadline when that comes first. */
  async sleep(ms: number): Promise<void> {
    await sleep(Math.min(ms, this.remaining()));
  }
}

/** Waits `ms`, and returns true. Returns false as soon as `stop` is aborted. Avoids node:timers/promises, which monitors would load. */
export async function sleep(ms: number, stop?: AbortSignal): Promise<boolean> {
  if (stop?.aborted) return false;
  return new Promise((resolve) => {
    const wake = () => {
      clearTimeout(timer);
      stop?.removeEventListener('abort', wake);
      resolve(!stop?.aborted);
    };
    const timer = setTimeout(wake, ms);
    stop?.addEventListener('abort', wake);
  });
}

/** Calls `look` every `everyMs`, at least once, until its result `isFinal` or the deadline passes. Returns the last result. */
export async function pollUntil<T>(
  look: () => T | Promise<T>,
  isFinal: (result: T) => boolean,
  deadline: Deadline,
  everyMs = 100,
): Promise<T> {
  for (;;) {
    const result = await look();
    if (isFinal(result) || deadline.passed()) return result;
    await deadline.sleep(everyMs);
  }
}

/** Polls `condition` in the same way. Returns true when it holds, or false when the deadline passes. */
export function waitUntil(
  condition: () => boolean | Promise<boolean>,
  deadline: Deadline,
  everyMs = 100,
): Promise<boolean> {
  return pollUntil(condition, Boolean, deadline, everyMs);
}

/** Returns the result of `work`, or `late` if it takes longer than `ms`. The work is not cancelled. */
export async function raceTimeout<T, const L>(work: Promise<T>, ms: number, late: L): Promise<T | L> {
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<L>((resolve) => {
    timer = setTimeout(() => resolve(late), ms);
  });
  try {
    return await Promise.race([work, limit]);
  } finally {
    clearTimeout(timer);
  }
}
