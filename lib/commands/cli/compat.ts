import type { StepId } from '../../journal/journal';

/** Every step of the set-up that a release has published and that has since been replaced. Never remove an entry. */
const formerSteps: Record<string, readonly [replacedBy: StepId, title: string]> = {
  hostname: ['vip', 'the virtual host name is set during the set-up'],
  xcat: ['links', 'xcatd answers during the set-up'],
};

/** Returns the set-up's steps, each followed by the former steps that it replaces. Those are reported with a duration of 0. */
export function stepsAndAliases(steps: readonly { readonly id: string }[]): object[] {
  return steps.flatMap((step) => [
    step,
    ...Object.entries(formerSteps)
      .filter(([, [successor]]) => successor === step.id)
      .map(([id, [, title]]) => ({
        ...step,
        id,
        title,
        ...('seconds' in step && { seconds: 0 }),
        replacedBy: [step.id],
      })),
  ]);
}
