import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineName } from '../cluster/engine';
import { projectRoot } from '../lab/paths';

/** What came of one fault. */
export interface Result {
  /** The seed and the number with which it can be repeated. */
  readonly seed: string;
  readonly number: number;
  readonly kind: string;
  /** On which nodes, and with what. */
  readonly what: string;
  readonly database: EngineName;
  readonly attach: 'symlink' | 'bind';
  readonly xcat: 'real' | 'stand-in';
  /** From where service is possible again until it was there; null: it did not come back. */
  readonly seconds: number | null;
  /** The broken invariants. */
  readonly broken: readonly string[];
  /** What the campaign had to mend before it could go on, as the cluster tells it. */
  readonly mendedByHand: string | null;
  /** The part of the machine's processor time that nobody wanted meanwhile; older results have none. Where it is 0, times tell little. */
  readonly idle?: number;
}

const directory = join(projectRoot(), 'build/campaign');
/** What all campaigns have found, wherever they ran. */
const recordFile = join(projectRoot(), 'docs/campaign.jsonl');

/** Writes a result down at once: an interrupted campaign has not been for nothing. Where an invariant broke, the cluster's log lies beside it. */
export function keep(result: Result, log: string): void {
  const { seed, number, database, attach, broken } = result;
  const file = join(directory, `${seed}-${database}-${attach}`);
  mkdirSync(directory, { recursive: true });
  appendFileSync(`${file}.jsonl`, `${JSON.stringify(result)}\n`);
  if (broken.length > 0) writeFileSync(`${file}-${number}.log`, log);
}

/** Adds what ran in this tree to the record, and returns all of it. */
export function recordResults(): Result[] {
  const here = existsSync(directory) ? readdirSync(directory).filter((file) => file.endsWith('.jsonl')) : [];
  const files = [...(existsSync(recordFile) ? [recordFile] : []), ...here.map((file) => join(directory, file))];
  const lines = new Set(files.flatMap((file) => readFileSync(file, 'utf8').trim().split('\n')));
  writeFileSync(recordFile, `${[...lines].join('\n')}\n`);
  return [...lines].map((line) => JSON.parse(line) as Result);
}

/** The results of each kind of fault, the kinds by name. */
export function byKind(results: readonly Result[]): [kind: string, results: Result[]][] {
  return groups(results, ({ kind }) => kind);
}

/** The results on each kind of site. */
export function byGround(results: readonly Result[]): [ground: string, results: Result[]][] {
  return groups(results, ({ database, xcat }) => `${database}, ${xcat} xCAT`);
}

function groups(results: readonly Result[], nameOf: (result: Result) => string): [string, Result[]][] {
  const names = [...new Set(results.map(nameOf))].sort();
  return names.map((name) => [name, results.filter((result) => nameOf(result) === name)]);
}

const head = `| fault | times | held | mended by hand | median | worst |
| --- | ---: | ---: | ---: | ---: | ---: |`;

/** A line of Markdown for each kind, and one for all; times are those from where service is possible until it is there. */
export function table(results: readonly Result[]): string {
  return [head, ...[...byKind(results), ['**all**', results] as const].map(([kind, some]) => row(kind, some))].join(
    '\n',
  );
}

function row(kind: string, results: readonly Result[]): string {
  const held = results.filter(({ broken }) => broken.length === 0).length;
  const mended = results.filter(({ mendedByHand }) => mendedByHand !== null).length;
  const seconds = results.map((result) => result.seconds ?? Number.POSITIVE_INFINITY).sort((one, other) => one - other);
  const times = [seconds[Math.floor((seconds.length - 1) / 2)], seconds.at(-1)].map(inWords);
  return `| ${[kind, results.length, held, mended || '', ...times].join(' | ')} |`;
}

/** Seconds for a reader. */
export function inWords(seconds: number | null = null): string {
  return seconds === null || seconds === Number.POSITIVE_INFINITY ? 'never' : `${seconds.toFixed(1)} s`;
}
