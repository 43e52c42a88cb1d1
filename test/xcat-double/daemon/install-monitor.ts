import type { ChildProcess } from 'node:child_process';
import { versionLine } from '../commands/lsxcatd';
import { startWorker } from './child';
import { titles } from './titles';

/** A process that has run for this long is replaced at once (ms). */
const HEALTHY = 60_000;
/** Otherwise the wait doubles from the first of these to the second (ms). */
const FIRST_WAIT = 5000;
const LONGEST_WAIT = 300_000;

/** The only worker that xcatd replaces, from 2.19 on. */
export class InstallMonitor {
  #process: ChildProcess | undefined;
  #waitMs = FIRST_WAIT;
  #isReplaced = !/^Version 2\.1[0-8]\./.test(versionLine());

  /** Rejects if the process ends at once. */
  async start(): Promise<void> {
    const began = Date.now();
    this.#process = await startWorker(titles.installMonitor);
    this.#process.once('exit', () => this.#replace(Date.now() - began >= HEALTHY));
  }

  /** Ends the replacing, and returns the last process. */
  release(): ChildProcess | undefined {
    this.#isReplaced = false;
    return this.#process;
  }

  #replace(wasHealthy: boolean): void {
    const waitMs = wasHealthy ? 0 : this.#waitMs;
    this.#waitMs = wasHealthy ? FIRST_WAIT : Math.min(2 * waitMs, LONGEST_WAIT);
    setTimeout(() => {
      if (this.#isReplaced) this.start().catch(() => this.#replace(false));
    }, waitMs);
  }
}
