import { type Finding, findingText, isProblem, type Message, toMessage } from '../../findings/finding';

/** The set-up cannot begin: nothing was changed. Each problem says what is wrong and what to do. */
export class Refusal extends Error {
  constructor(readonly problems: readonly Message[]) {
    super(problems.map(findingText).join('; '));
    this.name = 'Refusal';
  }
}

/** @throws Refusal if there is any reason. */
export function refuse(...reasons: readonly (Message | undefined)[]): void {
  const problems = reasons.filter((reason) => reason !== undefined);
  if (problems.length > 0) throw new Refusal(problems);
}

/** @throws Refusal with those findings that are problems. As in mergeFindings, a finding can follow its condition. */
export function refuseProblems(...findings: readonly (Finding | undefined | false)[]): void {
  refuse(...findings.flatMap((one) => (one && isProblem(one) ? [one] : [])));
}

/** The refusal for an error that was thrown before anything was changed. */
export function errorToRefusal(error: unknown): Refusal {
  return error instanceof Refusal ? error : new Refusal([toMessage(error)]);
}

/** The only problem is that xCAT is not installed on this node. */
export class XcatMissing extends Refusal {}

/** A step failed, and the run was rolled back except for the leftovers. */
export class SetupFailure extends Error {
  constructor(
    readonly finding: Message,
    readonly leftovers: readonly Message[],
  ) {
    super(findingText(finding));
    this.name = 'SetupFailure';
  }
}

/** Thrown by a last step that only follows up on finished work. The command fails, but the run is complete and is not rolled back. */
export class FollowUpFailure extends Error {
  constructor(readonly finding: Message) {
    super(findingText(finding));
    this.name = 'FollowUpFailure';
  }
}

/** The administrator interrupted the run. Its completed steps remain, to be resumed or rolled back. */
export class Interrupted extends Error {
  constructor(readonly doneSteps: readonly string[]) {
    super('interrupted');
    this.name = 'Interrupted';
  }
}
