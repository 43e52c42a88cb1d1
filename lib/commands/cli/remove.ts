import type { Command } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import { checkPlan, performRemoval, plannedWarnings, stopsXcatd } from '../../changes/runner/runner';
import { attachmentPaths, type RemovalContext } from '../../changes/runner/step';
import { Journal } from '../../journal/journal';
import type { Options } from '../../options';
import { dataSetInUse } from '../../xcat/attached-data';
import { setupOrRestorePlan } from '../backup/restore/plan';
import { manualCleanupWarnings } from '../setup/after-removal';
import { removalPlan } from '../setup/plan';
import { dataLossLines, prepareRemoval } from '../setup/removal';
import { closeFinishedRun, requireUndoable, rollBack, unfinishedSteps } from '../setup/setup';
import { type AffectedDir, affectedDirs, dirsAffectedByStop } from './caller-directories';
import { ChangeRunner, type PlannedChange, withRequestWait } from './change-runner';
import { addSubcommand } from './command';
import { removalAsJson, removalPlanAsJson } from './json';
import { confirmationPrompt, describePlan, type PlanLine, planLines } from './plan';

/** Adds `xcatha-setup rollback` and `xcatha-setup remove`. */
export function addRemoveCommands(program: Command): void {
  const add = (name: 'rollback' | 'remove', about: string, work: typeof remove) =>
    addSubcommand(program, name, about).action((flags: Options) => {
      const options = { ...program.opts<Options>(), ...flags };
      return ChangeRunner.run(program.name(), options, (driver) =>
        driver.exclusively(async () => {
          await closeFinishedRun(setupOrRestorePlan);
          await requireUndoable(setupOrRestorePlan);
          await work(driver, options);
        }),
      );
    });
  add('rollback', 'roll back an interrupted run', undo);
  add('remove', 'remove the set-up: the data is copied back to the local disk of the active node', remove);
}

function undo(driver: ChangeRunner): Promise<void> {
  const unfinished = unfinishedSteps(setupOrRestorePlan);
  return driver.carryOut(unfinished ? rollback(unfinished) : noChange('nothing to do: there is no interrupted run\n'));
}

async function remove(driver: ChangeRunner, options: Options): Promise<void> {
  const { dryRun, withoutStorage, keepAddress } = options;
  if (keepAddress && withoutStorage)
    throw new Refusal(["--keep-address needs the pair's data, which --without-storage gives up: use only one of them"]);
  const unfinished = unfinishedSteps(setupOrRestorePlan);
  if (unfinished) await driver.carryOut(rollback(unfinished));
  // The rest cannot be planned before the rollback.
  if (unfinished && dryRun) return;
  const context = await prepareRemoval(driver.session.log, options);
  if (context) await driver.carryOut(await removal(context, options));
  else await driver.carryOut(noChange(`${unfinished ? 'done' : 'nothing to do'}: this node is not set up\n`));
}

/** The JSON output of a removal or a retirement. That of a rollback has no node and no steps, and lists what it `takesBack`. */
export function removalJson(
  node: string | null,
  lines: readonly PlanLine[],
  takesBack?: readonly string[],
): Pick<PlannedChange, 'planAsJson' | 'result'> {
  return {
    planAsJson: (warnings) => removalPlanAsJson(node, lines, takesBack, warnings),
    result: { ids: lines.map(({ id }) => id), asJson: (reporter, error) => removalAsJson(node, reporter, error) },
  };
}

function noChange(text: string): PlannedChange {
  return { name: 'the removal', plan: text, nothingToDo: text, run: async () => {}, ...removalJson(null, []) };
}

function rollback(steps: readonly string[]): PlannedChange {
  return {
    name: 'the rollback',
    plan: `a run of the set-up was interrupted, to be rolled back: ${steps.join(', ')}\n`,
    switches: switchedByRollback(Journal.read()),
    question: 'Roll it back?',
    run: (reporter) => rollBack(setupOrRestorePlan, reporter),
    closing: 'the interrupted run has been rolled back',
    ...removalJson(null, [], steps),
  };
}

function switchedByRollback(journal: Journal | undefined): AffectedDir[] {
  if (journal?.entry('main-address')) return dirsAffectedByStop('pacemaker');
  return journal?.entry('links') ? dirsAffectedByStop('command') : [];
}

async function removal(context: RemovalContext, { keepAddress }: Options): Promise<PlannedChange> {
  const { node, withoutStorage, takesData, isElsewhere, others } = context;
  const checked = await checkPlan(removalPlan, context);
  const lines = planLines(checked, context);
  const manualCleanup = await manualCleanupWarnings(context);
  const replaced = takesData ? attachmentPaths(context) : [];
  const notKept =
    keepAddress && !takesData ? [`--keep-address has no effect on ${node}, which does not get the data`] : [];
  const isLast = isElsewhere && others.length <= 1;
  const command = `xcatha-setup remove${withoutStorage ? ' --without-storage' : ''}`;
  // On lost storage, a request would never end.
  const awaitsRequests = !withoutStorage && checked.some(stopsXcatd);
  const steps = awaitsRequests ? checked.map(withRequestWait) : checked;
  return {
    name: 'the removal',
    plan: describePlan(lines),
    warnings: [
      ...notKept,
      ...(withoutStorage ? dataLossLines(context) : []),
      ...plannedWarnings(checked),
      ...manualCleanup,
    ],
    afterwards: manualCleanup,
    switches: dataSetInUse() ? dirsAffectedByStop('pacemaker') : affectedDirs('left-behind', replaced),
    awaitsRequests,
    question: confirmationPrompt,
    opening: `removing the set-up from ${node}`,
    run: (reporter, stop) => performRemoval(steps, context, reporter, stop),
    closing: isLast ? 'done' : `done; if the other node is still set up, run this there too:\n  ${command}`,
    ...removalJson(node, lines),
  };
}
