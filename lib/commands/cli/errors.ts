import { Interrupted, Refusal, SetupFailure } from '../../changes/runner/refusal';
import { type Message, mergeFindings, problem, toMessage, toObservation, warning } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { ExitCode } from './command';

/** How a command reports an error. */
export interface ErrorReport {
  readonly exitCode: number;
  readonly messages: readonly Message[];
}

export function describeError(error: unknown): ErrorReport {
  if (error instanceof Refusal) return { exitCode: ExitCode.refused, messages: error.problems.map(wrapped) };
  return { exitCode: ExitCode.failed, messages: [toMessage(error), ...recoveryAdvice(error)] };
}

/** An error in an option, on the command line or in the configuration file, stays one line. */
function wrapped(reason: Message): Message {
  return typeof reason === 'string' && /^--|^\S+ line \d+: /.test(reason) ? reason : toObservation(reason);
}

/** Describes the state after a failed or interrupted run, and how to continue. */
function recoveryAdvice(error: unknown): readonly Message[] {
  if (error instanceof Interrupted) {
    if (error.doneSteps.length === 0) return ['done so far: nothing'];
    const advice = remedy`run the same command again to continue, or undo it with ${rollbackCmd}`;
    return [warning(`done so far: ${error.doneSteps.join(', ')}`, advice)];
  }
  if (!(error instanceof SetupFailure)) return [];
  const advice = remedy`fix the cause, then undo the rest with ${rollbackCmd}`;
  if (error.leftovers.length === 0)
    return ['the run has been rolled back; fix the cause and run the same command again'];
  const leftovers = error.leftovers.map(toObservation);
  return [mergeFindings(...leftovers.map((one) => problem(one, [one.remedy ?? '', advice])))];
}
