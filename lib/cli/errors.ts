import { messageOf } from '../ocf/failure';
import { Interrupted, Refusal, SetupFailure } from '../runner/refusal';
import { exit } from './command';

/** How a command reports an error. */
export interface ErrorReport {
  readonly exitCode: number;
  readonly lines: readonly string[];
}

export function describeError(error: unknown): ErrorReport {
  if (error instanceof Refusal) return { exitCode: exit.refused, lines: error.problems };
  return { exitCode: exit.failed, lines: [messageOf(error), ...recoveryAdvice(error)] };
}

/** Describes the state after a failed or interrupted run, and how to continue. */
function recoveryAdvice(error: unknown): readonly string[] {
  if (error instanceof Interrupted) {
    const { doneSteps } = error;
    const advice = 'run the same command again to continue, or undo it with xcatha-setup rollback';
    return [`done so far: ${doneSteps.join(', ') || 'nothing'}`, ...(doneSteps.length > 0 ? [advice] : [])];
  }
  if (!(error instanceof SetupFailure)) return [];
  if (error.leftovers.length > 0) {
    return [...error.leftovers, 'fix the cause, then undo the rest with xcatha-setup rollback'];
  }
  return ['the run has been rolled back; fix the cause and run the same command again'];
}
