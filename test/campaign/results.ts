import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { targetSeconds, type Violation } from './judge';

// A run is a directory that is written as the campaign goes on, so that one that was ended early can be reported too.

/** How a run was made. */
export interface Run {
  readonly seed: string;
  /** The number of faults that were planned. */
  readonly count: number;
  readonly commit: string;
  readonly command: string;
  readonly setupCommand: string;
  readonly hardware: string;
  readonly software: string;
}

/** The result of one fault. */
export interface Result {
  /** With the seed, it repeats the fault. */
  readonly number: number;
  readonly kind: string;
  /** On which nodes, and with what. */
  readonly what: string;
  /** Seconds without service after the end of the fault; null if service did not return unattended. */
  readonly seconds: number | null;
  readonly broken: readonly Violation[];
  /** Resources whose fail counts were cleared on the target of a planned move, before the fault. */
  readonly cleanedUp: readonly string[];
  /** The share of the machine's CPU time that was idle meanwhile. */
  readonly idle?: number;
}

export function isLate({ seconds }: Result): boolean {
  return seconds !== null && seconds > targetSeconds;
}

export function saveRun(directory: string, run: Run): void {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'run.json'), `${JSON.stringify(run, null, 2)}\n`);
}

/** Pacemaker's log is kept for each fault that needs explaining. */
export function saveResult(directory: string, result: Result, log: string): void {
  appendFileSync(join(directory, 'results.jsonl'), `${JSON.stringify(result)}\n`);
  if (result.broken.length > 0 || isLate(result)) writeFileSync(join(directory, `${result.number}.log`), log);
}

/** What a run has saved so far. @throws Error when it has no result. */
export function loadRun(directory: string): { run: Run; results: Result[] } {
  const file = join(directory, 'results.jsonl');
  // What follows the last newline is empty, or a line that was cut short.
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  if (lines.length === 0) throw new Error(`${directory} has no results of a campaign`);
  const results = lines.map((line) => JSON.parse(line) as Result).sort((one, other) => one.number - other.number);
  return { run: JSON.parse(readFileSync(join(directory, 'run.json'), 'utf8')) as Run, results };
}

/** The directory for a run that starts now. The names sort by time. */
export function newRunDirectory(parent: string, seed: string): string {
  return join(parent, `${new Date().toISOString().slice(0, 19).replaceAll(':', '')}-${encodeURIComponent(seed)}`);
}

/** @throws Error when there is none. */
export function latestRunDirectory(parent: string): string {
  const names = existsSync(parent) ? readdirSync(parent) : [];
  const latest = names.sort().findLast((name) => existsSync(join(parent, name, 'run.json')));
  if (latest === undefined) throw new Error(`${parent} has no run; start one with make campaign`);
  return join(parent, latest);
}

/** The results of each kind of fault, sorted by its name. */
export function byKind(results: readonly Result[]): [kind: string, results: Result[]][] {
  const kinds = [...new Set(results.map(({ kind }) => kind))].sort((one, other) => one.localeCompare(other, 'en'));
  return kinds.map((kind) => [kind, results.filter((result) => result.kind === kind)]);
}
