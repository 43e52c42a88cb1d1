// Time that stands still while this process has anything to do, and then jumps to the next timer. A test on it takes no real time for its
// waits, and has the same result on a busy machine. It cannot wait for a real program or socket.

/** A simulated program answers within a few turns of the event loop. */
const turnsUntilIdle = 50;

class Timer {
  constructor(
    public dueAt: number,
    readonly fire: () => void,
    /** Undefined for a timer that fires once. */
    readonly intervalMs?: number,
  ) {}

  unref(): this {
    return this;
  }
}

export class SimulatedTime {
  private nowMs = Math.ceil(performance.now());
  private isRunning = true;
  private readonly pending = new Set<Timer>();
  private readonly clearRealTimer = clearTimeout;

  /** Replaces `performance.now`. */
  readonly now = () => this.nowMs;

  /** These replace the global functions. */
  readonly timers = {
    setTimeout: (fire: () => void, ms = 1) => this.add(new Timer(this.nowMs + Math.max(1, ms), fire)),
    setInterval: (fire: () => void, ms: number) => this.add(new Timer(this.nowMs + ms, fire, ms)),
    clearTimeout: (timer) => this.clear(timer),
    clearInterval: (timer) => this.clear(timer),
  };

  /** Fires the timers in order until `stop` is called. */
  async run(): Promise<void> {
    // The first import sets up Node's loader, partly on another thread, which `idle` cannot see.
    await import('execa');
    for (;;) {
      await idle();
      if (!this.isRunning) return;
      this.fireNext();
    }
  }

  stop(): void {
    this.isRunning = false;
  }

  private add(timer: Timer): Timer {
    this.pending.add(timer);
    return timer;
  }

  private clear(timer: Timer | NodeJS.Timeout | undefined): void {
    if (timer instanceof Timer) this.pending.delete(timer);
    else this.clearRealTimer(timer);
  }

  private fireNext(): void {
    const [next] = [...this.pending].sort((one, other) => one.dueAt - other.dueAt);
    if (!next) return;
    this.nowMs = next.dueAt;
    if (next.intervalMs === undefined) this.pending.delete(next);
    else next.dueAt += next.intervalMs;
    next.fire();
  }
}

/** Waits until the simulated programs have answered, and no module is being read for a dynamic import. */
async function idle(): Promise<void> {
  let quietTurns = 0;
  while (quietTurns < turnsUntilIdle) {
    await new Promise(setImmediate);
    const isReading = process.getActiveResourcesInfo().some((kind) => /FSReq|CloseReq/.test(kind));
    quietTurns = isReading ? 0 : quietTurns + 1;
  }
}
