import type { ReasonId } from './exit-reasons';
import { type Problem, toProblem } from './failure';

/** A row of a table that turns facts into an exit reason. */
export interface Row<Facts> {
  readonly when: string;
  /** The exit reasons that the row gives. Empty if it passes on the problem's own. */
  readonly ids: readonly ReasonId[];
  /** Returns the reason if the row applies. A text gets the first of `ids`. */
  readonly reason: (facts: Facts) => Problem | string | false | undefined;
}

export type Diagnosis<R> = Problem & { readonly row: R };

/** Returns the reason of the first row that applies. */
export function firstMatch<Facts, R extends Row<Facts>>(table: readonly R[], facts: Facts): Diagnosis<R> | undefined {
  for (const row of table) {
    const reason = row.reason(facts);
    if (!reason) continue;
    const problem = typeof reason === 'string' ? { id: row.ids[0] ?? 'unexpected', message: reason } : reason;
    return { row, ...toProblem(problem) };
  }
  return undefined;
}
