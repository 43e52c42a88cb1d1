import { writeSync } from 'node:fs';
import { errnoName } from '../../ocf/failure';

/** The delay before retrying a write to a full pipe. */
const pauseMs = 5;

/**
 * Writes the whole text to a descriptor. It avoids process.stdout: opening Node's streams costs a monitor more than all its work, and they
 * silently lose output on a full disk. Throws system errors, including EPIPE.
 */
export function writeFully(descriptor: number, text: string): void {
  for (let rest = Buffer.from(text); rest.length > 0;) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      if (errnoName(error) !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
}
