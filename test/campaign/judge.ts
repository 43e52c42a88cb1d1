import type { Conflict, Observation } from '../cluster/clients/observer';
import type { Consequence } from './fault';

/** Service should be back this many seconds after the end of a fault. A miss is reported, but breaks no invariant. */
export const targetSeconds = 90;

export const invariants = ['lost write', 'two owners', 'manual repair', 'unexpected reaction', 'not verified'] as const;

export interface Violation {
  readonly invariant: (typeof invariants)[number];
  readonly detail: string;
}

/** The observations from a fault until the recovery or the timeout. Times are by the observer's clock. */
export interface Course {
  readonly observations: readonly Observation[];
  readonly conflicts: readonly Conflict[];
  /** When service was possible again. */
  readonly possibleAt: number;
  /** Acknowledged writes that were not there; undefined if xCAT's tables could not be read. */
  readonly lost: readonly number[] | undefined;
  /** The cluster's reactions that only some faults justify, with details. */
  readonly consequences: readonly (readonly [Consequence, string])[];
  /** The reactions that the fault justifies. */
  readonly may: readonly Consequence[];
  /** What was still wrong when the campaign stopped waiting and repaired the pair. */
  readonly problem: string | undefined;
}

/** Service must last this long to count as restored (ms). */
const lastingMs = 15_000;

/**
 * The seconds without service after service became possible, or undefined if it did not return. Later outages, such as that of a delayed
 * move, are added. A single failed sample is attributed to load and ignored.
 */
export function secondsToService({
  observations,
  possibleAt,
}: Pick<Course, 'observations' | 'possibleAt'>): number | undefined {
  const fails = (observation: Observation | undefined) =>
    observation !== undefined && !(observation.dns && observation.xcat);
  const isOut = (index: number) =>
    fails(observations[index]) && (fails(observations[index - 1]) || fails(observations[index + 1]));
  let without = 0;
  let backAt = Number.NEGATIVE_INFINITY;
  for (const index of [...observations.keys()].filter(isOut)) {
    const [before, after] = [observations[index - 1]?.at ?? 0, observations[index + 1]?.at];
    if (after === undefined) return undefined;
    const lostAt = before - backAt < lastingMs ? backAt : before;
    without += Math.max(0, after - Math.max(possibleAt, lostAt));
    backAt = after;
  }
  return without / 1000;
}

/** The invariants that a fault has broken. The time to service is none of them. */
export function violations({ conflicts, lost, consequences, may, problem }: Course): Violation[] {
  const [first] = conflicts;
  const onBoth = (what: string, nodes: readonly string[] = [], more = '') =>
    nodes.length > 1 ? [`${what} on ${nodes.join(' and ')}${more}`] : [];
  const details: Record<Violation['invariant'], string[]> = {
    'lost write': lost?.length ? [`${lost.length} acknowledged writes are missing`] : [],
    'two owners': [
      ...onBoth('the address', first?.holders),
      ...onBoth('the data attached', first?.attached),
      ...onBoth('files open for writing', first?.writing, ` (${first?.writers.join(', ')})`),
    ],
    'manual repair': problem === undefined ? [] : [problem],
    'unexpected reaction': consequences
      .filter(([kind]) => !may.includes(kind))
      .map(([kind, what]) => `${kind}, ${what}`),
    'not verified': lost === undefined ? ["xCAT's tables could not be read"] : [],
  };
  return invariants.flatMap((invariant) => details[invariant].map((detail) => ({ invariant, detail })));
}
