import type { Finding, Severity } from '../findings/finding';
import type { Facts } from './queries';

/** Who evaluates a check: `xcatha-setup check`, or the readiness test of a passive node, whose verdict `status` and a move go by. */
export type CheckUser = 'check' | 'readiness';

/**
 * A rule about the whole site. `judge` reads only the facts, which a higher layer may have extended. It may throw NotApplicable, or any
 * other error for "unknown".
 */
export interface Check<Known = Facts> {
  /** Stable: scripts and docs/checks.md refer to it. */
  readonly id: string;
  /** What is true when the check passes. */
  readonly title: string;
  readonly judge: (facts: Known, user: CheckUser) => Finding;
  /** The results with which a passive node is not ready. Without any, the readiness test does not evaluate the check. */
  readonly notReadyIf: readonly Severity[];
}

/** A check that only `xcatha-setup check` evaluates. */
export function check<Known = Facts>(id: string, title: string, judge: Check<Known>['judge']): Check<Known> {
  return { id, title, judge, notReadyIf: [] };
}

/** A check that the readiness test evaluates too, because what it finds would hinder a takeover. */
export function takeoverCheck<Known = Facts>(
  id: string,
  title: string,
  judge: Check<Known>['judge'],
  { notReadyIf }: Pick<Check, 'notReadyIf'> = { notReadyIf: ['unknown', 'warning', 'problem'] },
): Check<Known> {
  return { id, title, judge, notReadyIf };
}
