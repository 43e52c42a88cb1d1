import { ageText, type Finding, unknown, withoutRepeats } from '../findings/finding';
import { remedy } from '../findings/remedy';
import type { Check } from '../inspection/check';
import { NotApplicable, type QueryTable } from '../inspection/fact';
import { errorText } from '../ocf/failure';
import type { ComparisonFacts } from './comparison/facts';
import type { ReadinessFacts } from './facts';
import type { HostFacts } from './host-checks';
import { staleSeconds } from './messages';
import { readinessRules } from './rules';

export type TestFacts = ComparisonFacts & HostFacts & ReadinessFacts;
type Rule<Known> = readonly [id: string, evaluate: (facts: Known) => Finding[]];

function ofCheck<Known>({ id, judge, notReadyIf }: Check<Known>): Rule<Known> {
  return [id, (facts) => [judge(facts, 'readiness')].filter(({ severity }) => notReadyIf.includes(severity))];
}

/**
 * Returns the reasons why this node is not ready. A rule that cannot be evaluated also counts as a reason. `checks` are those of
 * `xcatha-setup check`, some of whose facts come from the layers above this one.
 */
export async function reasonsNotReady<Known>(
  questions: QueryTable<Known> & QueryTable<TestFacts>,
  checks: readonly Check<Known>[],
): Promise<Finding[]> {
  const rules: Rule<Known & TestFacts>[] = [
    ...checks.filter(({ notReadyIf }) => notReadyIf.length > 0).map(ofCheck),
    ...Object.entries(readinessRules),
  ];
  const answers = new Map<PropertyKey, unknown>();
  const asked = new Map<string, Promise<unknown>>();
  const gather = async (name: string) => {
    if (!asked.has(name)) asked.set(name, (questions as QueryTable<Known>)[name as keyof Known]());
    answers.set(name, await asked.get(name));
  };
  const reasons = rules.map(async ([id, rule]) => {
    const found = await evaluateRule(rule, gather, answers);
    return found.map((finding) => ({ ...finding, id }));
  });
  return withoutRepeats((await Promise.all(reasons)).flat());
}

/**
 * What a comparison that is still `pending` adds to the verdict: at first a remark, and a reason once it is overdue. `since` is the uptime at
 * which it was first found so.
 */
export function pendingComparisonResult(
  pending: readonly string[],
  uptime: number,
  since = uptime,
): { since?: number; reasons: Finding[]; remarks: string[] } {
  if (pending.length === 0) return { reasons: [], remarks: [] };
  const why = pending.join(', and ');
  if (uptime - since < staleSeconds) return { since, reasons: [], remarks: [`the hosts are not compared yet: ${why}`] };
  const evidence = `the hosts have not been compared for ${ageText(uptime - since)}: ${why}`;
  const advice = remedy`run xcatha-setup check on both nodes, and see ${{ command: 'journalctl -u xcatha-compare' }}`;
  return { since, reasons: [{ id: 'nodes-reporting', severity: 'unknown', evidence, remedy: advice }], remarks: [] };
}

class Unanswered extends Error {
  constructor(readonly question: string) {
    super(question);
  }
}

/**
 * Evaluates a rule, gathering only the facts that it reads: the others cost time, and some would query the database or the virtual address.
 * A rule is a pure function, so it is simply run again after each missing fact has been fetched.
 */
async function evaluateRule<Known extends object>(
  rule: (facts: Known) => Finding[],
  gather: (name: string) => Promise<void>,
  answers: Map<PropertyKey, unknown>,
): Promise<Finding[]> {
  const facts = new Proxy({} as Known, {
    get(_target, name: string) {
      if (answers.has(name)) return answers.get(name);
      throw new Unanswered(name);
    },
  });
  for (;;) {
    try {
      return rule(facts);
    } catch (error) {
      if (error instanceof NotApplicable) return [];
      if (!(error instanceof Unanswered)) return [unknown(`a test failed: ${errorText(error)}`)];
      await gather(error.question);
    }
  }
}
