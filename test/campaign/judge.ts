import type { Conflict, Sight } from '../cluster/observer';
import type { Consequence } from './fault';

/** Within how many seconds from where service is possible again it has to be there. */
export const budgetSeconds = 45;

/** What was seen from a fault until all was well again, or until nobody waited any longer. Moments are the observer's. */
export interface Course {
  readonly sights: readonly Sight[];
  readonly conflicts: readonly Conflict[];
  /** When service was possible again. */
  readonly possibleAt: number;
  /** Acknowledged writes that were not there; undefined: nobody could be asked. */
  readonly lost: readonly number[] | undefined;
  /** What happened that only some faults call for, each with its particulars. */
  readonly consequences: readonly (readonly [Consequence, string])[];
  /** What the fault calls for. */
  readonly may: readonly Consequence[];
  /** What was still amiss when nobody waited any longer. */
  readonly amiss: string | undefined;
}

/** Service that is gone again sooner than this had not come back (ms). */
const lastingMs = 15_000;

/**
 * The seconds that a client is without service from where it is possible again; undefined when it has not come back. What is lost later, as
 * by a move that waits for a node to be free, is added. One look without an answer between two with one is a busy machine.
 */
export function secondsToService({ sights, possibleAt }: Pick<Course, 'sights' | 'possibleAt'>): number | undefined {
  const fails = (sight: Sight | undefined) => sight !== undefined && !(sight.dns && sight.xcat);
  const isOut = (index: number) => fails(sights[index]) && (fails(sights[index - 1]) || fails(sights[index + 1]));
  let without = 0;
  let backAt = Number.NEGATIVE_INFINITY;
  for (const index of [...sights.keys()].filter(isOut)) {
    const [before, after] = [sights[index - 1]?.at ?? 0, sights[index + 1]?.at];
    if (after === undefined) return undefined;
    const lostAt = before - backAt < lastingMs ? backAt : before;
    without += Math.max(0, after - Math.max(possibleAt, lostAt));
    backAt = after;
  }
  return without / 1000;
}

/** The invariants that a fault has broken, a line each. `budget`: within how many seconds service has to be there. */
export function broken(course: Course, budget = budgetSeconds): string[] {
  const { conflicts, lost, consequences, may, amiss } = course;
  const [first] = conflicts;
  const both = (what: string, nodes: readonly string[] = [], more = '') =>
    nodes.length > 1 ? [`${what} on ${nodes.join(' and ')} at once${more}`] : [];
  const seconds = secondsToService(course);
  return [
    ...both('the address', first?.holders),
    ...both('the data attached', first?.attached),
    ...both('programs write to the data', first?.writing, ` (${first?.writers.join(', ')})`),
    ...(lost?.length ? [`${lost.length} acknowledged writes are lost`] : []),
    ...(seconds === undefined ? ['no service without a hand'] : []),
    ...(seconds !== undefined && seconds > budget ? [`service after ${Math.round(seconds)} s`] : []),
    ...(seconds !== undefined && amiss ? [`not whole again: ${amiss}`] : []),
    ...consequences.filter(([kind]) => !may.includes(kind)).map(([kind, what]) => `${kind} without a need: ${what}`),
  ];
}
