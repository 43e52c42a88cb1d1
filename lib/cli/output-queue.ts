import { write } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { errnoOf } from '../ocf/failure';

/** The delay before retrying a write to a full pipe. */
const pauseMs = 50;

/**
 * Writes in order and in the background. process.stdout would block the whole program on a terminal or pipe that nobody reads, such as an
 * ssh session to an address that has gone.
 */
export class OutputQueue {
  private last = Promise.resolve();

  add(descriptor: number, text: string): void {
    this.last = this.last.then(() => writeOrDrop(descriptor, text));
  }

  /** Resolves once everything added so far has been written, or its reader has gone. */
  drained(): Promise<void> {
    return this.last;
  }
}

async function writeOrDrop(descriptor: number, text: string): Promise<void> {
  for (let rest = Buffer.from(text); rest.length > 0; ) {
    try {
      rest = rest.subarray((await promisify(write)(descriptor, rest)).bytesWritten);
    } catch (error) {
      if (errnoOf(error) !== 'EAGAIN') return;
      await sleep(pauseMs);
    }
  }
}
