import { createReadStream } from 'node:fs';
import { failureCause, requireOutput, run } from '../../../host/programs/run';

// A dump also has xCAT's logs, and in format 1 the server's other databases. Both may be very large.
// So grep finds xCAT's tables, and only those parts are read.

const searchMs = 3600_000;

export interface FoundLine {
  readonly text: string;
  /** The position of its first byte in the file. */
  readonly offset: number;
}

/** Returns the lines of a file that match a Perl regular expression. @throws Error. */
export async function findLines(file: string, pattern: string, stop: AbortSignal): Promise<FoundLine[]> {
  const args = ['--text', '--byte-offset', '--perl-regexp', '-e', pattern, '--', file];
  const result = requireOutput(await run('grep', args, { timeoutMs: searchMs, stop }));
  if (result.code !== 0 && result.code !== 1) throw new Error(`cannot read ${file}: ${failureCause(result)}`);
  return [...result.stdout.matchAll(/^(\d+):(.*)$/gm)].map(([, offset, text = '']) => ({
    text,
    offset: Number(offset),
  }));
}

/** On a host with much memory, Bun would let the rows that have been read add up to more than 100 MiB. */
function collectGarbage(): void {
  (globalThis as { Bun?: { gc(isFull: boolean): void } }).Bun?.gc(true);
}

/** Reads the lines of a file from the byte `start` on, with one character for each byte. Throws system errors. */
export async function* readLines(file: string, start = 0): AsyncGenerator<string> {
  let rest = '';
  let pieces = 0;
  for await (const piece of createReadStream(file, { encoding: 'latin1', start }) as AsyncIterable<string>) {
    const lines = piece.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    yield* lines;
    // After 2, 4, 8 pieces and so on, because a collection takes longer on a larger site.
    if (++pieces > 1 && Number.isInteger(Math.log2(pieces))) collectGarbage();
  }
  if (rest !== '') yield rest;
}
