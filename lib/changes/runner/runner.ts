import { appendRemedy, type Message, reworded, toError, toMessage, toObservation } from '../../findings/finding';
import { trackWait } from '../../host/waiting';
import type { Journal } from '../../journal/journal';
import { errorText, succeeds } from '../../ocf/failure';
import { errorToRefusal, FollowUpFailure, Interrupted, refuse, SetupFailure } from './refusal';
import type { Reporter } from './reporter';
import { mayDataHaveChanged, rollbackProblem } from './rollback-safety';
import {
  type PlainStep,
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  type StepIo,
  type StepPlan,
  skipReason,
} from './step';

/** A step and the result of its check. */
export interface CheckedStep<AStep> {
  readonly step: AStep;
  readonly finding: StepPlan;
  /** It belongs to another part of the same run. It is counted, and rolled back with the others. */
  readonly isSkipped?: boolean;
}

/** What the steps of any journaled run have. */
export type RunContext = Pick<SetupContext, 'options' | 'node' | 'directory' | 'journal' | 'hold'>;

/** One line of a command's progress. */
interface Stage {
  readonly number: number;
  readonly total: number;
  readonly title: string;
  /** Once this is aborted, an error counts as an interruption. Omitted for work that cannot be interrupted. */
  readonly stop?: AbortSignal;
  /** Whether the line of a failed stage includes the error. */
  readonly showsError?: boolean;
}

/** Shows a stage while `work` runs, and then its result. @throws what `work` throws. */
export async function runStage<T>(reporter: Reporter, stage: Stage, work: () => Promise<T>): Promise<T> {
  reporter.begin(stage.number, stage.total, stage.title);
  try {
    const result = await work();
    reporter.end('passed', '');
    return result;
  } catch (error) {
    if (stage.stop?.aborted) reporter.end('stopped', '');
    else reporter.end('failed', stage.showsError ? toObservation(toMessage(error)).evidence : '');
    throw error;
  }
}

/** Runs the check of every step that applies. @throws Refusal with all problems if a step is impossible, or with the error if a check fails. */
export async function checkPlan<
  Context,
  AStep extends Pick<Step<unknown, Context>, 'applies' | 'check'> & { id: string },
>(steps: readonly AStep[], context: Context): Promise<CheckedStep<AStep>[]> {
  const applying = steps.filter((step) => step.applies?.(context) ?? true);
  const checked: CheckedStep<AStep>[] = [];
  try {
    for (const step of applying)
      checked.push({ step, finding: await trackWait(`the plan of step ${step.id}`, () => step.check(context)) });
  } catch (error) {
    throw errorToRefusal(error);
  }
  refuse(...checked.flatMap(({ finding }) => (finding.state === 'impossible' ? finding.problems : [])));
  return checked;
}

/** Whether the plan would change anything. */
export function hasWork(checked: readonly CheckedStep<unknown>[]): boolean {
  return checked.some(({ finding }) => finding.state === 'todo');
}

export function stopsXcatd({ finding }: CheckedStep<unknown>): boolean {
  return finding.state === 'todo' && (finding.stopsXcatd ?? finding.stopsServices ?? false);
}

export function plannedWarnings(checked: readonly CheckedStep<unknown>[]): Message[] {
  return checked.flatMap(({ finding }) => finding.warnings ?? []);
}

/**
 * Runs the steps of a set-up that have something to do. If one fails, all steps of this run are rolled back, unless a management node has
 * used the data.
 * @throws SetupFailure if a step failed; Interrupted if `stop` was signalled, in which case completed steps remain; Error if all steps
 * succeeded but the journal cannot be written; FollowUpFailure if the last step throws one.
 */
export async function performPlan<Context extends RunContext>(
  checked: readonly CheckedStep<Step<unknown, Context>>[],
  context: Context,
  reporter: Reporter,
  stop: AbortSignal,
): Promise<void> {
  try {
    await performSteps(checked, context, reporter, stop);
  } catch (error) {
    if (error instanceof FollowUpFailure) await completeJournal(context.journal);
    throw error;
  }
  await completeJournal(context.journal);
}

async function completeJournal(journal: Journal): Promise<void> {
  await journal.complete().catch((error: unknown) => {
    // No rollback for that: the set-up itself is complete.
    throw new Error(
      `all steps finished, but the journal cannot be written: ${errorText(error)}; fix that and run the same command again`,
    );
  });
}

/**
 * Like performPlan, but leaves the run unfinished in the journal. Unless `mayUndo` is set, a failure rolls nothing back, because later
 * steps depend on these.
 */
export async function performSteps<Context extends RunContext>(
  checked: readonly CheckedStep<Step<unknown, Context>>[],
  context: Context,
  reporter: Reporter,
  stop: AbortSignal,
  mayUndo = true,
): Promise<void> {
  const { journal, hold } = context;
  const steps = checked.map(({ step }) => step);
  const interrupted = () => new Interrupted(steps.filter((step) => journal.isDone(step.id)).map((step) => step.name));
  const perform = async (step: Step<unknown, Context>, running: StepIo) => {
    await journal.begin(step.id);
    const memo = journal.memo(step.id);
    await step.run?.({ ...running, context, memo, note: (noted) => journal.note(step.id, noted) });
    await journal.finish(step.id);
  };
  // Record this now: the steps claim the data again, and the owner record then no longer shows who used it.
  if (await mayDataHaveChanged(journal)) await journal.noteDataUsed();
  await runInOrder(checked, context, reporter, stop, perform, async (step, error) => {
    if (!step) return interrupted();
    if (error instanceof FollowUpFailure) return error;
    const failure = reworded(toMessage(error), (text) => `failed at ${step.title(context)}: ${text}`);
    if (!mayUndo) return toError(appendRemedy(failure, 'fix that and run the same command again'));
    await hold.pause();
    const obstacle = await rollbackProblem(journal);
    if (obstacle !== undefined) {
      const { evidence, remedy = '' } = toObservation(obstacle);
      const both = reworded(failure, (text) => `${text}; not rolled back: ${evidence}`);
      return toError(appendRemedy(both, remedy));
    }
    // An interrupted step without an undo of its own is resumed by the next run.
    const undone = stop.aborted ? [step].filter(({ undo }) => undo) : steps;
    const leftovers = await undoSteps(undone, journal, reporter);
    if (!stop.aborted) return new SetupFailure(failure, leftovers);
    for (const leftover of leftovers) reporter.warn(leftover);
    return interrupted();
  }).finally(() => hold.pause());
}

/** Runs one step that is outside the journal, and is never rolled back. @throws Interrupted; what `work` throws. */
export function performUnjournaled(
  title: string,
  reporter: Reporter,
  stop: AbortSignal,
  work: (io: StepIo) => Promise<void>,
): Promise<void> {
  const stage = { number: 1, total: 1, title, stop, showsError: true };
  return runStage(reporter, stage, () => work({ ...outputOf(reporter), stop })).catch((error: unknown) => {
    throw stop.aborted ? new Interrupted([]) : error;
  });
}

/** Runs the steps of a removal. @throws as performPlainSteps. */
export function performRemoval(
  checked: readonly CheckedStep<RemovalStep>[],
  context: RemovalContext,
  reporter: Reporter,
  stop: AbortSignal,
): Promise<void> {
  return performPlainSteps(checked, context, reporter, stop).finally(() => context.hold.pause());
}

/** Runs steps that have no undo. After a failure, the next run resumes at the failed step. @throws Error naming the step. */
export async function performPlainSteps<Context>(
  checked: readonly CheckedStep<PlainStep<Context>>[],
  context: Context,
  reporter: Reporter,
  stop: AbortSignal,
): Promise<void> {
  const perform = (step: PlainStep<Context>, running: StepIo) => step.run({ ...running, context });
  await runInOrder(checked, context, reporter, stop, perform, async (step, error) => {
    if (!step || stop.aborted) return new Error('interrupted: run the command again to continue');
    const failure = reworded(toMessage(error), (text) => `failed at: ${step.title(context)}: ${text}`);
    return toError(appendRemedy(failure, 'fix the cause and run the command again to continue from this step'));
  });
}

/**
 * Calls `perform` for each step that has something to do. `ended` builds the error if the run ends early: in a step, or interrupted between
 * steps.
 */
async function runInOrder<Context, AStep extends { title(context: Context): string }>(
  checked: readonly CheckedStep<AStep>[],
  context: Context,
  reporter: Reporter,
  stop: AbortSignal,
  perform: (step: AStep, running: StepIo) => Promise<void>,
  ended: (step?: AStep, error?: unknown) => Promise<Error>,
): Promise<void> {
  const running: StepIo = { ...outputOf(reporter), stop };
  const total = checked.filter(({ finding }) => finding.state !== 'unneeded').length;
  let number = 0;
  for (const { step, finding, isSkipped } of checked) {
    if (stop.aborted) throw await ended();
    if (finding.state !== 'unneeded') number++;
    if (isSkipped) continue;
    const stage = { number, total, title: step.title(context), stop, showsError: true };
    if (finding.state !== 'todo') {
      showWithoutWork(reporter, stage, finding);
      continue;
    }
    for (const warning of finding.warnings ?? []) reporter.warn(warning);
    try {
      await runStage(reporter, stage, () => perform(step, running));
    } catch (error) {
      throw await ended(step, error);
    }
  }
}

function showWithoutWork(reporter: Reporter, { number, total, title }: Stage, finding: StepPlan): void {
  reporter.begin(number, total, title);
  reporter.end(finding.state === 'done' ? 'already' : 'unneeded', skipReason(finding));
}

/**
 * Rolls back, in reverse order, those `steps` that are in the journal. A step that cannot be rolled back stays in the journal and does not
 * stop the others. Returns one message for each such step.
 */
export async function undoSteps(
  steps: readonly Pick<Step, 'id' | 'name' | 'undo'>[],
  journal: Journal,
  reporter: Reporter,
): Promise<Message[]> {
  const leftovers: Message[] = [];
  for (const step of [...steps].reverse()) {
    const entry = journal.entry(step.id);
    if (!entry) continue;
    const { memo } = entry;
    if (step.undo) reporter.undoing(step.name);
    try {
      // If this run is killed, the next must not skip a step that is partly undone. A full disk must not prevent the undo.
      if (step.undo && entry.state === 'done') await succeeds(journal.begin(step.id));
      if (memo !== undefined) await step.undo?.({ ...outputOf(reporter), memo });
      await journal.drop(step.id);
    } catch (error) {
      leftovers.push(reworded(toMessage(error), (text) => `not rolled back: ${step.name}: ${text}`));
    }
  }
  return leftovers;
}

function outputOf(reporter: Reporter): Omit<StepIo, 'stop'> {
  return {
    progress: (text) => reporter.progress(text),
    say: (text) => reporter.say(text),
    warn: (text) => reporter.warn(text),
  };
}
