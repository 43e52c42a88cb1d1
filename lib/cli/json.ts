import { openSyslog } from '../host/syslog';
import { messageOf } from '../ocf/failure';
import type { PreparedSetup } from '../setup/setup';
import { notJoined, outdatedNodes } from '../setup/steps/register';
import { Interrupted, SetupFailure } from '../site/refusal';
import type { Reporter, StepResult } from '../site/reporter';
import { hasWork } from '../steps/runner';
import { detailOf, type SetupContext } from '../steps/step';
import { withStepAliases } from './compat';
import { type PlanLine, planLines } from './interaction';
import { print } from './terminal';

/*
 * The documents for machines: one for a plan, one for what came of a run, of the set-up and of its removal. Their members and
 * the order of their keys stay as they are; new ones come at the end.
 */

/** What came of a step. */
interface StepReport {
  readonly id: string;
  readonly title: string;
  readonly result: StepResult;
  readonly detail: string;
  readonly seconds: number;
}

/** A run for machines: nothing is written while it goes on, all is kept for one document at its end. The system log gets every line. */
export class JsonReporter implements Reporter {
  readonly steps: StepReport[] = [];
  readonly remarks: string[] = [];
  readonly takenBack: string[] = [];
  private current = { id: '', title: '', begun: 0 };

  /** `ids`: the names of the steps, in their order. */
  constructor(
    private readonly ids: readonly string[],
    private readonly log: (line: string) => void,
  ) {}

  /** Whether anything was done that stands. */
  get changed(): boolean {
    return this.steps.some(({ result }) => result === 'passed');
  }

  /** Whether anything was done, or tried. */
  get begun(): boolean {
    return this.steps.length > 0 || this.takenBack.length > 0;
  }

  begin(number: number, _total: number, title: string): void {
    this.current = { id: this.ids[number - 1] ?? '', title, begun: performance.now() };
  }

  progress(): void {}

  end(result: StepResult, detail: string): void {
    const { id, title, begun } = this.current;
    this.steps.push({ id, title, result, detail, seconds: Math.round((performance.now() - begun) / 100) / 10 });
    this.log(`${title}: ${result}${detail ? ` ${detail}` : ''}`);
  }

  undoing(title: string): void {
    this.takenBack.push(title);
    this.log(`rolling back: ${title}`);
  }

  say(remark: string): void {
    this.remarks.push(remark);
    this.log(remark);
  }

  warn(remark: string): void {
    this.say(`warning: ${remark}`);
  }
}

/**
 * Does the work of steps with these names, and prints one document of what came of it. What was refused before anything was done goes
 * the way of all refusals, without one.
 */
export async function runWithJsonReport(
  ids: readonly string[],
  work: (reporter: JsonReporter) => Promise<unknown>,
  document: (reporter: JsonReporter, error?: unknown) => string,
): Promise<void> {
  const reporter = new JsonReporter(ids, openSyslog('xcatha-setup'));
  try {
    await work(reporter);
  } catch (error) {
    if (reporter.begun || error instanceof Interrupted) print(document(reporter, error));
    throw error;
  }
  print(document(reporter));
}

/** The plan of the set-up: what --dry-run found. */
export function planAsJson({ context, checked, warnings }: PreparedSetup): string {
  return text({
    node: context.node,
    mode: context.mode,
    changes: hasWork(checked) || context.journal.unfinished,
    warnings,
    steps: withStepAliases(planLines(checked, context).map(planLineAsJson)),
    takes: context.inventory ?? null,
  });
}

/** The same where one step comes first, such as the installation of xCAT. `rest` says what becomes of the others. */
export function firstStepAsJson(line: PlanLine, rest: string, node: string | null = null): string {
  const changes = line.finding.state === 'todo';
  return text({ node, mode: null, changes, warnings: [rest], steps: [planLineAsJson(line)], takes: null });
}

/** What came of a run of the set-up; `error` is what ended it early. */
export function runAsJson({ context, warnings }: PreparedSetup, reporter: JsonReporter, error?: unknown): string {
  const waitingFor = error === undefined ? [...notJoined(context), ...outdatedNodes(context)] : [];
  return outcomeAsJson({ ...context, warnings, waitingFor }, reporter, error);
}

/** The same with no more than this of the run. */
export function outcomeAsJson(
  run: Pick<SetupContext, 'node' | 'mode' | 'warnings' | 'inventory'> & { readonly waitingFor: readonly string[] },
  reporter: JsonReporter,
  error?: unknown,
): string {
  return text({
    node: run.node,
    mode: run.mode,
    changed: reporter.changed,
    error: error === undefined ? null : messageOf(error),
    notTakenBack: leftoversOf(error),
    waitingFor: run.waitingFor,
    warnings: run.warnings,
    steps: withStepAliases(reporter.steps),
    remarks: reporter.remarks,
    takenBack: reporter.takenBack,
    takes: run.inventory ?? null,
  });
}

/** The plan of a removal; `node` is null where the node is set up for nothing. `takesBack`: what an unfinished run of the set-up has done. */
export function removalPlanAsJson(
  node: string | null,
  lines: readonly PlanLine[],
  takesBack?: readonly string[],
): string {
  const changes = takesBack !== undefined || lines.some(({ finding }) => finding.state === 'todo');
  return text({ node, changes, takesBack: takesBack ?? [], steps: lines.map(planLineAsJson) });
}

/** What came of a removal; `error` is what ended it early. */
export function removalAsJson(node: string | null, reporter: JsonReporter, error?: unknown): string {
  return text({
    node,
    changed: reporter.changed || reporter.takenBack.length > 0,
    error: error === undefined ? null : messageOf(error),
    takenBack: reporter.takenBack,
    notTakenBack: leftoversOf(error),
    steps: reporter.steps,
    remarks: reporter.remarks,
  });
}

function planLineAsJson({ id, title, finding }: PlanLine) {
  const plan = finding.state === 'todo' ? finding.plan : [];
  return { id, title, state: finding.state, detail: detailOf(finding), plan };
}

function leftoversOf(error: unknown): readonly string[] {
  return error instanceof SetupFailure ? error.leftovers : [];
}

function text(document: object): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}
