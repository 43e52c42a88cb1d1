import { errorToRefusal, Refusal, SetupFailure } from '../../../changes/runner/refusal';
import type { Reporter } from '../../../changes/runner/reporter';
import { performPlan, performSteps } from '../../../changes/runner/runner';
import type { Log } from '../../../ocf/log';
import { type PreparedSetup, prepareSetup, rollBack } from '../../setup/setup';
import { restoreDetails } from './files';
import { setupOrRestorePlan } from './plan';

/**
 * Runs a restore that was planned while the old data was in place. That data hides this node's own xCAT, so the steps after "set-aside"
 * are planned again. @throws as performPlan.
 */
export async function performReplacement(
  { checked, context }: PreparedSetup,
  log: Log,
  reporter: Reporter,
  stop: AbortSignal,
): Promise<void> {
  const first = checked.slice(0, checked.findIndex(({ step }) => step.id === 'set-aside') + 1).map(({ step }) => step);
  const before = checked.map((one) => ({ ...one, isSkipped: !first.includes(one.step) }));
  await performSteps(before, context, reporter, stop);

  const options = { ...context.options, restore: { ...restoreDetails(context), isPreview: false } };
  const rest = await prepareSetup(options, setupOrRestorePlan, log, stop).catch(errorToRefusal);
  if (rest instanceof Refusal) throw await abandonRestore(rest, reporter);
  if ('perform' in rest) throw await abandonRestore(new Refusal([`it is no longer true that ${rest.title}`]), reporter);
  for (const warning of rest.warnings) reporter.warn(warning);
  const after = rest.checked.map((one) => ({ ...one, isSkipped: first.includes(one.step) }));
  await performPlan(after, rest.context, reporter, stop);
}

/** Rolls back the first steps of a restore whose other steps are refused, and returns the error to report. */
export async function abandonRestore(refusal: Refusal, reporter: Reporter): Promise<Error> {
  const leftovers = await rollBack(setupOrRestorePlan, reporter).then(
    () => [],
    (error: unknown) => (error instanceof SetupFailure ? error.leftovers : errorToRefusal(error).problems),
  );
  return new SetupFailure(`the restore cannot go on: ${refusal.message}`, leftovers);
}
