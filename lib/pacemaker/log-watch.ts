import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { type Deadline, sleep } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';

/** The file that xcatha-answer.path watches. Pacemaker logs each new value of a node attribute there, on every node. */
const logFile = '/var/log/pacemaker/pacemaker.log';
const intervalMs = 50;

/** Follows Pacemaker's log from its present end. Unlike a query of an attribute, that starts no process. */
export class LogWatch {
  private offset = logSize();

  /** Waits until a new line has `word` in it. Returns false if the log has been quiet for `quietMs`, or the deadline has passed. */
  async waitFor(word: string, quietMs: number, deadline: Deadline): Promise<boolean> {
    let quiet = deadline.within(quietMs);
    while (!quiet.passed()) {
      await sleep(intervalMs);
      const added = tryCall(() => this.readAdded()) ?? '';
      if (added.includes(word)) return true;
      if (added !== '') quiet = deadline.within(quietMs);
    }
    return false;
  }

  private readAdded(): string {
    const size = logSize();
    // A log that has shrunk was rotated.
    const start = size < this.offset ? 0 : this.offset;
    this.offset = size;
    if (size === start) return '';
    const bytes = Buffer.alloc(size - start);
    const file = openSync(logFile, 'r');
    try {
      readSync(file, bytes, 0, bytes.length, start);
    } finally {
      closeSync(file);
    }
    return bytes.toString();
  }
}

function logSize(): number {
  return tryCall(() => statSync(logFile).size) ?? 0;
}
