import { addHeading, type Finding, mergeFindings, ok, partsOf } from '../findings/finding';
import { type Check, check } from '../inspection/check';
import { NotApplicable, once, type Results, valueIfKnown } from '../inspection/fact';
import type { FactQueries } from '../inspection/queries';
import type { Deadline } from '../ocf/deadline';
import { comparisons } from './comparison/comparisons';
import { type ReportAnswers, readReadiness } from './exchange';
import { hostAgreementChecks } from './host-checks';
import { type Readiness, readinessText } from './verdict';

export function verdictFactQueries(site: FactQueries, deadline: Deadline, answers?: ReportAnswers) {
  return {
    /** The last verdicts of the passive nodes. */
    readiness: once(async () => {
      const here = valueIfKnown(await site.cluster());
      return here ? readReadiness(here, deadline, answers, site.forecast()) : [];
    }),
  };
}

/** Shows the verdicts of the readiness tests that `check` has asked for. */
export const readinessCheck: Check<Results<FactQueries & ReturnType<typeof verdictFactQueries>>> = check(
  'nodes-ready',
  'the passive node has passed its readiness test',
  (facts) => {
    if (facts.readiness.length === 0)
      throw new NotApplicable('no node is passive, or the management node does not run');
    const verdicts = facts.readiness.map((one) => verdictFinding(one, valueIfKnown(facts.cluster)?.node));
    return (verdicts.length === 1 && verdicts[0]) || mergeFindings(...verdicts);
  },
);

/** A warning at most, because the management node runs. */
function verdictFinding(readiness: Readiness, here: string | undefined): Finding {
  const text = readinessText(readiness);
  // The state of the cluster has its own checks.
  const reasons = readiness.reasons.filter(({ id }) => id !== 'cluster-nodes');
  // Both nodes see a difference between them. Any other check looks only at the node on which it runs.
  const isSeenHere = (id = '') =>
    readiness.node === here || [...hostAgreementChecks, ...comparisons].some((one) => one.id === id);
  const parts = reasons.flatMap(({ id, ...reason }) =>
    partsOf(reason).map((part) => ({ ...part, ...(id && isSeenHere(id) && { sameAs: id }) })),
  );
  if (parts.length > 0)
    return { ...addHeading(text, mergeFindings(...reasons)), severity: 'warning', summary: text, parts };
  const evidence = [text, ...readiness.remarks].join('; ');
  return readiness.state === 'ready' ? ok(evidence) : { severity: 'skipped', evidence };
}
