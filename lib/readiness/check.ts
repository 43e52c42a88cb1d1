import { type Finding, headed, mergeFindings, ok } from '../findings/finding';
import { type Answers, NotApplicable, once, valueIfKnown } from '../inspection/fact';
import { type Check, check, type SiteQuestions } from '../inspection/questions';
import type { Deadline } from '../ocf/deadline';
import { readReadiness } from './exchange';
import { type Readiness, readinessText } from './verdict';

export function verdictQuestions(site: SiteQuestions, deadline: Deadline) {
  return {
    /** The last verdicts of the passive nodes. */
    readiness: once(async () => {
      const here = valueIfKnown(await site.cluster());
      return here ? readReadiness(here, deadline, site.forecast()) : [];
    }),
  };
}

/** Shows the verdicts of the readiness test, whose own rules need an exchange with the active node that `check` does not wait for. */
export const readinessCheck: Check<Answers<ReturnType<typeof verdictQuestions>>> = check(
  'nodes-ready',
  'the passive node has passed its readiness test',
  (facts) => {
    if (facts.readiness.length === 0)
      throw new NotApplicable('no node is passive, or the management node does not run');
    return mergeFindings(...facts.readiness.map(verdictFinding));
  },
);

/** A warning at most: the verdict may be minutes old, and the repair already done. */
function verdictFinding(readiness: Readiness): Finding {
  const text = readinessText(readiness);
  // The state of the cluster has its own checks.
  const reasons = readiness.reasons.filter(({ id }) => id !== 'cluster-nodes');
  if (reasons.length > 0) return { ...headed(text, mergeFindings(...reasons)), severity: 'warning' };
  const evidence = [text, ...readiness.remarks].join('; ');
  return readiness.state === 'ready' ? ok(evidence) : { severity: 'skipped', evidence };
}
