import { logFile, type Point } from './points';

/** A fault and the point at which it is injected. Times are in ms. */
export type Injection =
  /** Killed `afterMs` after it enters (or, having started a child, leaves) the call. */
  | {
      readonly how: 'kill';
      readonly point: Point;
      readonly side: 'enter' | 'exit';
      readonly afterMs: number;
      readonly victim: Victim;
    }
  /** The call fails with a system error. */
  | { readonly how: 'error'; readonly point: Point; readonly error: string }
  /** The command that is started there does nothing and fails. */
  | { readonly how: 'command'; readonly point: Point };

/** What is killed: the process group, as by the cluster, or a single process, whose children keep running. */
export type Victim = 'group' | 'process';

/** The kind of fault: the action is killed at the point, or the call there fails. */
export type Mode = 'kill' | 'fail';
export const modes: readonly Mode[] = ['kill', 'fail'];

/** How much is swept. */
export interface Extent {
  /** `all`: every fault at every point. `each`: one fault at each distinct point. */
  readonly points: 'all' | 'each';
  /** The maximum number of injections for each action and mode, spread evenly. */
  readonly atMost?: number;
  /** Further injections by name, for past regressions. */
  readonly also?: RegExp;
  /** For an agent, sweeps only this action. */
  readonly only?: 'start' | 'stop';
  /** Only injections with a matching name. */
  readonly matching?: RegExp;
  /** Selects every nth injection, to split a long sweep over several labs. `number` counts from 1. */
  readonly part?: { readonly number: number; readonly of: number };
  /** Every nth injection into a start is followed by the full stop, start and monitor; the others only by a stop and a probe. */
  readonly restartEvery: number;
}

/** Every fault at every point, each followed by the full stop, start and monitor. */
export const whole: Extent = { points: 'all', restartEvery: 1 };

/** Commands that are faster than this (ms) are not killed halfway. */
const shortMs = 20;

/** Each storage request uses an anonymous scratch file. Testing one of them is enough. */
const scratchFile = '/.scratch.';

/** The injections of a sweep, in the order of the points. `seen` names the points that have already been tested. */
export function injectionsAt(
  points: readonly Point[],
  mode: Mode,
  extent: Extent,
  seen: ReadonlySet<string>,
): Injection[] {
  const waysOf = mode === 'kill' ? kills : failures;
  const unlike = distinct(points);
  const chosen =
    extent.points === 'each'
      ? unlike.filter((point) => !seen.has(pointName(point)))
      : points.filter((point) => unlike.includes(point) || !point.name.includes(scratchFile));
  const ways = chosen.map(waysOf);
  const inTurn = (all: readonly Injection[], index: number) => all.filter((_way, at) => at === index % all.length);
  const { atMost, also, part, matching } = extent;
  const injections = ways
    .flatMap((all, index) => (extent.points === 'all' ? all : inTurn(all, index)))
    .filter((injection) => matching?.test(injectionName(injection)) ?? true);
  if (part) return injections.filter((_injection, index) => index % part.of === part.number - 1);
  if (atMost === undefined) return injections;
  const few = spread(injections, atMost);
  return ways.flat().filter((injection) => few.includes(injection) || also?.test(injectionName(injection)));
}

/** Each write of the set-up's journal is a separate point, because each records different progress. */
const milestone = /^rename .*\/journal\.json$/;

function distinct(points: readonly Point[]): Point[] {
  const names = points.map(pointName);
  return points.filter(({ name }, index) => milestone.test(name) || names.indexOf(names[index] ?? '') === index);
}

/** Identifies a point across runs. */
export function pointName({ syscall, name }: Point): string {
  return `${syscall} ${name}`;
}

/** Kills before each change, and before, during and after each command. Alternates between the process group and one process. */
function kills(point: Point, index: number): Injection[] {
  const { kind, command, name } = point;
  if (kind === 'sync' || name.endsWith(logFile)) return [];
  const one = index % 2 === 0 ? 'group' : 'process';
  const other = index % 2 === 0 ? 'process' : 'group';
  const before: Injection = { how: 'kill', point, side: 'enter', afterMs: 0, victim: one };
  if (command === undefined) return [before];
  const after = { how: 'kill', point, side: 'exit', afterMs: 0 } as const;
  const ways: Injection[] = [before, { ...after, victim: one }, { ...after, victim: other }];
  // A program that is called by its path runs in the background, or has its own points.
  if (command.ms < shortMs || !command.byName) return ways;
  const middle = { ...after, afterMs: Math.round(command.ms / 2) };
  return [...ways, { ...middle, victim: one }, { ...middle, victim: other }];
}

/** A call that changes something fails; a command cannot be started, or fails. */
function failures(point: Point): Injection[] {
  const { kind, command } = point;
  if (kind === 'end') return [];
  if (command === undefined) return [{ how: 'error', point, error: errorOf(point) }];
  const spawnFailure: Injection = { how: 'error', point, error: 'EAGAIN' };
  return command.byName ? [{ how: 'command', point }, spawnFailure] : [spawnFailure];
}

/** The errno that a full or broken disk returns for such a call. */
function errorOf({ syscall }: Point): string {
  return /^(open|openat|creat|write|pwrite64|writev|mkdir|mkdirat|symlink|symlinkat)$/.test(syscall) ? 'ENOSPC' : 'EIO';
}

function spread<Item>(items: readonly Item[], count: number): Item[] {
  if (items.length <= count) return [...items];
  const chosen = Array.from({ length: count }, (_nothing, index) => Math.floor(((index + 0.5) * items.length) / count));
  return items.filter((_item, index) => chosen.includes(index));
}

/** Describes an injection. */
export function injectionName(injection: Injection): string {
  const { point } = injection;
  const where = `${point.syscall} ${point.ordinal}, ${point.name}`;
  switch (injection.how) {
    case 'error':
      return `${injection.error} at ${where}`;
    case 'command':
      return `failing at ${where}`;
    case 'kill': {
      const side = injection.side === 'enter' ? 'before' : 'right after';
      const when = injection.afterMs === 0 ? side : `${injection.afterMs} ms after`;
      return `${injection.victim} killed ${when} ${where}`;
    }
  }
}
