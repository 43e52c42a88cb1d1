import { errorToRefusal, Interrupted, Refusal } from '../../changes/runner/refusal';
import type { Reporter } from '../../changes/runner/reporter';
import { type CheckedStep, stopsXcatd } from '../../changes/runner/runner';
import type { StepIo } from '../../changes/runner/step';
import { findingText, type Message, summaryOf, toObservation } from '../../findings/finding';
import { staticHostname } from '../../host/names/static-hostname';
import { hasTerminalOfSudo, isInBackground } from '../../host/programs/processes';
import { maskKeys } from '../../ocf/secrets';
import type { Options } from '../../options';
import { awaitRequests } from '../failover/running-requests';
import { withSetupLock } from '../setup/setup';
import { type AffectedDir, callerCwdWarnings, callersToBeEnded } from './caller-directories';
import { describeError, type ErrorReport } from './errors';
import { JsonReporter } from './json';
import { ProgressReporter } from './progress';
import { answerMinutes, Session } from './session';
import { formatMessage, print } from './terminal';

/** A change of this node that has been planned. A command carries out several if one can only be planned after another. */
export interface PlannedChange {
  /** What messages call it, such as "the removal". */
  readonly name: string;
  /** The plan as text, for --dry-run and the confirmation. */
  readonly plan: string;
  readonly warnings?: readonly Message[];
  /** Those of the warnings that are acted on after the change. A run shows their remedies at its end. */
  readonly afterwards?: readonly Message[];
  /** The end of the run does not name its warnings again. */
  readonly warnsOnce?: boolean;
  readonly switches?: readonly AffectedDir[];
  /** Before anything is changed, xCAT's running requests are waited for. */
  readonly awaitsRequests?: boolean;
  /** Without a question, the change needs no confirmation. */
  readonly question?: string | undefined;
  /** Without a terminal, the change goes ahead unconfirmed. Any other change with a question then needs --yes. */
  readonly mayRunUnattended?: boolean;
  /** Set if the node is in the wanted state: the text to print instead of any progress. `run` is still called. */
  readonly nothingToDo?: string | undefined;
  /** The first line of the progress. */
  readonly opening?: string;
  run(reporter: Reporter, stop: AbortSignal): Promise<unknown>;
  /** The last line of the progress after a success. */
  readonly closing?: string | undefined;
  /** Formats the plan for --json. */
  planAsJson?(warnings: readonly Message[]): string;
  /** The result for --json. A change that has none shows its progress on standard error. */
  readonly result?: JsonResult | undefined;
}

interface JsonResult {
  /** The ids of the steps, in order. */
  readonly ids: readonly string[];
  asJson(reporter: JsonReporter, error: unknown, warnings: readonly Message[]): string;
}

type Flags = Pick<Options, 'dryRun' | 'yes' | 'json'>;

/** Makes a step that stops xcatd wait for its requests once more, because an earlier step may have copied for hours. */
export function withRequestWait<AStep extends { run?(work: StepIo): Promise<void> }>(
  checked: CheckedStep<AStep>,
): CheckedStep<AStep> {
  const { step, finding } = checked;
  const run = (work: StepIo) => awaitRequests(work).then(() => step.run?.(work));
  return stopsXcatd(checked) ? { step: { ...step, run }, finding } : checked;
}

/** The one way in which a command changes a node: warnings, plan, confirmation, run and result, as text or JSON. */
export class ChangeRunner {
  /** Shows progress as text, and keeps its lines in the system log. */
  progress: ProgressReporter;
  private readonly stepIds: string[] = [];
  private readonly collected: JsonReporter;
  /** What warnOfCallers has said, and carryOut need not repeat. */
  private readonly earlyWarnings = new Set<Message>();
  private hasBegun = false;
  /** Returns what is printed last, given the error that has ended the command, if any. */
  private result: (error?: unknown) => string = () => '';

  private constructor(
    readonly session: Session,
    private readonly flags: Flags,
  ) {
    this.progress = this.newProgress();
    this.collected = new JsonReporter(this.stepIds, session.syslog);
  }

  /** Runs a command. If it throws, reports the error and sets the exit code. */
  static async run(
    program: string,
    flags: Flags,
    command: (driver: ChangeRunner) => Promise<unknown>,
    describe: (error: unknown, hasBegun: boolean) => ErrorReport = describeError,
  ): Promise<void> {
    const session = new Session(program);
    const driver = new ChangeRunner(session, flags);
    const report = (error: unknown): unknown => {
      const { exitCode, messages } = describe(error, driver.hasBegun);
      process.exitCode = exitCode;
      for (const message of messages) session.say(message);
      if (driver.hasBegun) session.syslog(messages.map(findingText).join('\n'));
      return error;
    };
    const error = await command(driver).then(() => undefined, report);
    await session.close();
    try {
      print(maskKeys(driver.result(error)));
    } catch (unwritten) {
      report(unwritten);
      await session.close();
    }
  }

  /** Runs `work` as root, and while no other xcatha-setup runs on this node. @throws Refusal. */
  exclusively<T>(work: (stop: AbortSignal) => Promise<T>): Promise<T> {
    if (process.getuid?.() !== 0) throw new Refusal(['this command changes the host and the cluster: run it as root']);
    const stop = this.session.catchInterruptions();
    return withSetupLock(() => work(stop));
  }

  /** Gives carryOut's warnings about the callers at once, for a change that takes long to plan and asks no question. @throws Refusal. */
  warnOfCallers(switches: readonly AffectedDir[]): void {
    for (const one of callerCwdWarnings(switches)) {
      if (!this.earlyWarnings.has(one)) this.session.say(toObservation(one), 'warning: ');
      this.earlyWarnings.add(one);
    }
  }

  /** Shows a change, and makes it unless this is a dry run. @throws Refusal if it is not confirmed; what `change.run` throws. */
  async carryOut(change: PlannedChange): Promise<void> {
    const { session, flags } = this;
    const { nothingToDo, result, switches = [] } = change;
    const warnings = [...(change.warnings ?? []), ...(nothingToDo === undefined ? callerCwdWarnings(switches) : [])];
    session.outlive(callersToBeEnded(switches));
    const deferred = (!flags.dryRun && !flags.json && change.afterwards) || [];
    const unsaid = warnings.filter((one) => !this.earlyWarnings.has(one));
    for (const one of unsaid) session.say(toObservation(deferred.includes(one) ? summaryOf(one) : one), 'warning: ');
    if (flags.dryRun) {
      this.printLast((flags.json && change.planAsJson?.(warnings)) || change.plan);
    } else if (flags.json && result) {
      await this.waitForRequests(change);
      await this.runForJson(change, result, warnings);
    } else if (nothingToDo !== undefined) {
      await change.run(new JsonReporter([], () => {}), session.catchInterruptions());
      this.printLast(nothingToDo);
    } else {
      await this.confirm(change, unsaid);
      await this.waitForRequests(change);
      await this.runWithProgress(change, warnings);
    }
  }

  /** Adds a text below the progress, such as what to do next. With --json it goes only to the system log. */
  conclude(text: string): void {
    if (this.flags.dryRun) return;
    this.session.syslog(text.trim());
    if (!this.flags.json) this.session.stdout.write(text);
  }

  /** Sets the command's result. Unlike the progress, it makes the command fail if it cannot be written. */
  printLast(text: string): void {
    this.result = () => text;
  }

  /** Prints the result at once, so that the messages of an error follow it. */
  printResultNow(): void {
    this.session.stdout.write(this.result());
    this.printLast('');
  }

  private async confirm(change: PlannedChange, warnings: readonly Message[]): Promise<void> {
    const { session, flags } = this;
    const { name, plan, question, mayRunUnattended } = change;
    if (question === undefined || flags.yes || flags.json || (mayRunUnattended && !session.hasTerminal)) return;
    // A background job that reads its terminal would be suspended, while it holds the set-up's lock.
    if (!session.hasTerminal || (isInBackground(process.pid) && !hasTerminalOfSudo(process.pid))) {
      const obstacle = session.hasTerminal ? 'a background job cannot ask' : 'there is no terminal to ask on';
      throw new Refusal([`${name} must be confirmed, and ${obstacle}: read its plan with --dry-run, then add --yes`]);
    }
    const unseen = process.stderr.isTTY ? [] : warnings;
    const lines = unseen.map((one) => formatMessage(toObservation(one), 'warning: ', session.stderr));
    const answer = await session.confirm(lines.join('') + plan + question);
    // A command may ask again after its first change.
    const outcome = this.hasBegun ? '' : ': nothing was changed';
    if (answer === 'no') throw new Refusal([`not confirmed${outcome}`]);
    if (answer === 'unanswered')
      throw new Refusal([`no answer in ${answerMinutes} minutes${outcome}; to run unattended, add --yes`]);
  }

  private async waitForRequests({ awaitsRequests }: PlannedChange): Promise<void> {
    if (!awaitsRequests) return;
    await awaitRequests({ say: this.session.say, stop: this.session.catchInterruptions() }).catch((error: unknown) => {
      throw errorToRefusal(error);
    });
  }

  private async runWithProgress(change: PlannedChange, warnings: readonly Message[]): Promise<void> {
    const { session } = this;
    const progress = this.newProgress();
    this.progress = progress;
    if (change.opening) progress.line(change.opening);
    if (!this.hasBegun && (session.hasTerminal || process.env.SSH_CONNECTION)) {
      const where = `to see its output on ${staticHostname() ?? 'this host'}:\n  journalctl -t ${session.program}`;
      progress.line(`${change.name} goes on if this session ends; ${where}`);
    }
    this.hasBegun = true;
    progress.expectWarnings(warnings);
    await change.run(progress, session.catchInterruptions());
    // Only a change that is confirmed has a plan and steps that scroll its warnings away.
    if (change.question !== undefined && !change.warnsOnce) progress.repeatWarnings(change.afterwards);
    if (change.closing) progress.line(change.closing);
  }

  /** The document covers the earlier changes of this command too. There is none after an error before the first step. */
  private async runForJson(change: PlannedChange, result: JsonResult, warnings: readonly Message[]): Promise<void> {
    const { session } = this;
    this.stepIds.push(...result.ids);
    this.result = (error) =>
      error === undefined || error instanceof Interrupted || this.collected.begun
        ? result.asJson(this.collected, error, warnings)
        : '';
    this.hasBegun = true;
    for (const warning of warnings) this.collected.warn(warning);
    await change.run(this.collected, session.catchInterruptions());
    if (change.closing && change.nothingToDo === undefined) session.syslog(change.closing);
  }

  private newProgress(): ProgressReporter {
    const { stdout, stderr, syslog } = this.session;
    return new ProgressReporter(this.flags.json ? stderr : stdout, syslog);
  }
}
