import { NotApplicable } from '../site/fact';
import { type Finding, mergeFindings, ok } from '../site/finding';
import { type Check, check } from '../site/site';
import { type Readiness, readinessText } from './verdict';

/** Shows the verdicts of the readiness test, whose own rules need an exchange with the active node that `check` does not wait for. */
export const readinessCheck: Check = check('nodes-ready', 'the passive node has passed its readiness test', (look) => {
  if (look.readiness.length === 0) throw new NotApplicable('no node is passive, or the management node does not run');
  return mergeFindings(...look.readiness.map(verdictFinding));
});

/** A warning at most: the verdict may be minutes old, and the repair already done. */
function verdictFinding(readiness: Readiness): Finding {
  const text = readinessText(readiness);
  // The state of the cluster has its own checks.
  const reasons = readiness.reasons.filter(({ id }) => id !== 'cluster-nodes');
  if (reasons.length > 0) {
    const found = mergeFindings(...reasons);
    return { ...found, severity: 'warning', evidence: `${text}: ${found.evidence}` };
  }
  const evidence = [text, ...readiness.remarks].join('; ');
  return readiness.state === 'ready' ? ok(evidence) : { severity: 'skipped', evidence };
}
