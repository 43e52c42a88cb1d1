import { OwnerLease } from '../../../changes/runner/owner-lease';
import { errorToRefusal, Refusal, SetupFailure } from '../../../changes/runner/refusal';
import type { Reporter } from '../../../changes/runner/reporter';
import { performPlan, performSteps } from '../../../changes/runner/runner';
import type { PreparationStep } from '../../../changes/runner/step';
import { Journal } from '../../../journal/journal';
import type { Log } from '../../../ocf/log';
import type { SetupOptions } from '../../../options';
import { thisNode } from '../../../pacemaker/access';
import { type PreparedSetup, prepareSetup, rollBack } from '../../setup/setup';
import { restoreDetails } from './files';
import type { GroupContext } from './group';
import { replaceDiskStep } from './lost-disk';
import { setupOrRestorePlan } from './plan';

// A restore that replaces the pair's data or its disk begins with steps on whose result the plan of the others depends.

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
async function abandonRestore(refusal: Refusal, reporter: Reporter): Promise<Error> {
  const leftovers = await rollBack(setupOrRestorePlan, reporter).then(
    () => [],
    (error: unknown) => (error instanceof SetupFailure ? error.leftovers : errorToRefusal(error).problems),
  );
  return new SetupFailure(`the restore cannot go on: ${refusal.message}`, leftovers);
}

/** The step that mounts a new disk, if the restore has yet to do that. The others can only be planned afterwards. */
export async function pendingDiskStep(options: SetupOptions, log: Log): Promise<PreparationStep | undefined> {
  if (!options.restore?.disk) return undefined;
  const context = await groupContext(options, log);
  const finding = await replaceDiskStep.check(context);
  if (finding.state !== 'todo') return undefined;
  return {
    id: replaceDiskStep.id,
    title: replaceDiskStep.title(context),
    finding,
    node: context.node,
    awaits: `${options.restore.disk.wanted.device} is mounted`,
    perform: (reporter, stop) => performSteps([{ step: replaceDiskStep, finding }], context, reporter, stop),
    abandon: abandonRestore,
  };
}

/** The context of the steps that need no preflight. It continues an interrupted run. */
export async function groupContext(options: SetupOptions, log: Log): Promise<GroupContext> {
  const { directory, restore } = options;
  const node = await thisNode();
  const last = Journal.read();
  const run = { options, mode: 'create', node, set: restore?.set ?? '' } as const;
  const journal = last?.unfinished ? last : Journal.begin(run, last);
  return { options, node, directory, journal, hold: new OwnerLease(directory, node, log), registered: true };
}
