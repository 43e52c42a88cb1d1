import type { CheckedStep } from '../../changes/runner/runner';
import { type StepPlan, shownPlan, skipReason } from '../../changes/runner/step';

/** The question that confirms a plan. */
export const confirmationPrompt = 'Run the steps marked [to do]?';

/** A step of a plan, as it is shown. */
export interface PlanLine {
  /** The step's id in JSON output. */
  readonly id: string;
  readonly title: string;
  readonly finding: StepPlan;
}

export function planLines<Context>(
  checked: readonly CheckedStep<{ readonly id: string; title(context: Context): string }>[],
  context: Context,
): PlanLine[] {
  return checked.map(({ step, finding }) => ({ id: step.id, title: step.title(context), finding }));
}

/** The plan as --dry-run prints it: each needed step, what was found, and what would be done. */
export function describePlan(plan: readonly PlanLine[]): string {
  const needed = plan.filter(({ finding }) => finding.state !== 'unneeded');
  const lines = needed.flatMap(({ title, finding }, index) => {
    const heading = `${String(index + 1).padStart(2)}/${needed.length} ${title}`;
    if (finding.state !== 'todo') return `${heading} [done] ${skipReason(finding)}`;
    return [`${heading} [to do]`, ...shownPlan(finding).map((item) => item.replace(/^/gm, '        '))];
  });
  return `${lines.join('\n')}\n`;
}
