import { nodesNotSetUp, outdatedNodes } from '../../changes/runner/membership';
import { SetupFailure } from '../../changes/runner/refusal';
import type { Reporter, StepResult } from '../../changes/runner/reporter';
import { hasWork } from '../../changes/runner/runner';
import { type SetupContext, shownPlan, skipReason } from '../../changes/runner/step';
import { joinContinuedLines } from '../../findings/command-layout';
import { findingText, type Message } from '../../findings/finding';
import { errorText } from '../../ocf/failure';
import type { PreparedSetup } from '../setup/setup';
import { type PlanLine, planLines } from './plan';

/**
 * The JSON output of the set-up and of `remove`: one document for a plan, and one for the result of a run. Existing keys and their order
 * must not change; add new keys at the end.
 */

/** The result of a step. */
interface StepReport {
  readonly id: string;
  readonly title: string;
  readonly result: StepResult;
  readonly detail: string;
  readonly seconds: number;
}

/** Collects a run's output for one JSON document at the end, and prints nothing meanwhile. Every line also goes to the system log. */
export class JsonReporter implements Reporter {
  readonly steps: StepReport[] = [];
  readonly remarks: string[] = [];
  readonly takenBack: string[] = [];
  readonly warnings = new Set<string>();
  private current = { id: '', title: '', begun: 0 };

  /** `ids` lists the ids of the steps, in order. */
  constructor(
    private readonly ids: readonly string[],
    private readonly log: (line: string) => void,
  ) {}

  /** Whether any step has made a change. */
  get changed(): boolean {
    return this.steps.some(({ result }) => result === 'passed');
  }

  /** Whether any step or rollback was attempted. */
  get begun(): boolean {
    return this.steps.length > 0 || this.takenBack.length > 0;
  }

  begin(_number: number, _total: number, title: string): void {
    this.current = { id: this.ids[this.steps.length] ?? '', title, begun: performance.now() };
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

  say(text: string): void {
    const remark = joinContinuedLines(text);
    this.remarks.push(remark);
    this.log(remark);
  }

  warn(message: Message): void {
    const remark = findingText(message);
    if (!this.warnings.has(remark)) this.say(`warning: ${remark}`);
    this.warnings.add(remark);
  }
}

/** Formats the set-up's plan for --dry-run. */
export function planAsJson({ context, checked, warnings, notes }: PreparedSetup): string {
  return jsonText({
    node: context.node,
    mode: context.mode,
    changes: hasWork(checked) || context.journal.unfinished,
    warnings: warnings.map(findingText),
    steps: planLines(checked, context).map(planLineAsJson),
    takes: context.inventory ?? null,
    notes: notes.map(findingText),
  });
}

/** Formats a plan that has only a preliminary step, such as installing xCAT. `rest` explains what happens to the other steps. */
export function firstStepAsJson(line: PlanLine, rest: string, node: string | null = null): string {
  const changes = line.finding.state === 'todo';
  const warnings = [rest, ...(line.finding.warnings ?? [])].map(findingText);
  return jsonText({ node, mode: null, changes, warnings, steps: [planLineAsJson(line)], takes: null, notes: [] });
}

/** Formats the result of a set-up. `error` is the error that ended it early, if any. */
export function runAsJson({ context, warnings }: PreparedSetup, reporter: JsonReporter, error?: unknown): string {
  const waitingFor = error === undefined ? [...nodesNotSetUp(context), ...outdatedNodes(context)] : [];
  return outcomeAsJson({ ...context, warnings, waitingFor }, reporter, error);
}

/** Formats the result of a run from the given fields, for callers that have no full set-up context. */
export function outcomeAsJson(
  run: Pick<SetupContext, 'node' | 'mode' | 'warnings' | 'inventory'> & { readonly waitingFor: readonly string[] },
  reporter: JsonReporter,
  error?: unknown,
): string {
  return jsonText({
    node: run.node,
    mode: run.mode,
    changed: reporter.changed,
    error: error === undefined ? null : errorText(error),
    notTakenBack: leftoversOf(error),
    waitingFor: run.waitingFor,
    warnings: run.warnings.map(findingText),
    steps: reporter.steps,
    remarks: reporter.remarks,
    takenBack: reporter.takenBack,
    takes: run.inventory ?? null,
  });
}

/**
 * Formats the plan of a removal. `node` is null if this node is not set up. `takesBack` lists the steps of an interrupted set-up that will
 * be rolled back.
 */
export function removalPlanAsJson(
  node: string | null,
  lines: readonly PlanLine[],
  takesBack?: readonly string[],
  planned: readonly Message[] = [],
): string {
  const changes = takesBack !== undefined || lines.some(({ finding }) => finding.state === 'todo');
  const warnings = planned.map(findingText);
  return jsonText({ node, changes, takesBack: takesBack ?? [], steps: lines.map(planLineAsJson), warnings });
}

/** Formats the result of a removal. `error` is the error that ended it early, if any. */
export function removalAsJson(node: string | null, reporter: JsonReporter, error?: unknown): string {
  return jsonText({
    node,
    changed: reporter.changed || reporter.takenBack.length > 0,
    error: error === undefined ? null : errorText(error),
    takenBack: reporter.takenBack,
    notTakenBack: leftoversOf(error),
    steps: reporter.steps,
    remarks: reporter.remarks,
    warnings: [...reporter.warnings],
  });
}

function planLineAsJson({ id, title, finding }: PlanLine) {
  const plan = shownPlan(finding).map(joinContinuedLines);
  return { id, title, state: finding.state, detail: skipReason(finding), plan };
}

function leftoversOf(error: unknown): readonly string[] {
  return error instanceof SetupFailure ? error.leftovers.map(findingText) : [];
}

export function jsonText(document: object): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}
