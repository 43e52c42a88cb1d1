import type { Command } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import type { Reporter } from '../../changes/runner/reporter';
import { checkPlan, hasWork, performPlainSteps } from '../../changes/runner/runner';
import { listText } from '../../findings/finding';
import { remedyText } from '../../findings/remedy';
import { remedyLines } from '../../findings/render';
import { withScratchDirectory } from '../../host/files/archive';
import { trackWait } from '../../host/waiting';
import type { Options } from '../../options';
import { chooseSource } from '../backup/restore/choice';
import { planTables, type TablesPlan } from '../backup/tables/plan';
import { TableReplacement } from '../backup/tables/replacement';
import { isPartial } from '../backup/tables/selection';
import { closingAdvice, tablesSteps } from '../backup/tables/steps';
import { findTarget } from '../backup/tables/target';
import type { ChangeRunner } from './change-runner';
import { confirmationPrompt, describePlan, planLines } from './plan';
import { removalJson } from './remove';

const acceptedOptions = ['tables', 'onlyNodes', 'onlyTables', 'dryRun', 'yes', 'json', 'config'];

/** The set-up's options mean nothing with --tables. Those in the configuration file are ignored. @throws Refusal. */
export function refuseSetupOptions(command: Command): void {
  const flags = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    .filter((option) => !acceptedOptions.includes(option.attributeName()))
    .map((option) => option.long ?? option.flags);
  if (flags.length > 0) throw new Refusal([`--tables changes only xCAT's tables: leave out ${listText(flags)}`]);
}

/** Runs `xcatha-setup restore DIRECTORY --tables`. */
export async function restoreTables(
  driver: ChangeRunner,
  given: string,
  flags: Pick<Options, 'json' | 'dryRun' | 'onlyNodes' | 'onlyTables'>,
  stop: AbortSignal,
): Promise<void> {
  const only = { nodes: oneLine(flags.onlyNodes), tables: oneLine(flags.onlyTables) };
  const target = await findTarget();
  // The tables need none of the large files.
  const source = await chooseSource(given, stop, driver.session.say, {
    withPieces: false,
    isDryRun: Boolean(flags.dryRun),
  });
  await withScratchDirectory(async (scratch) => {
    const plan = await trackWait('the comparison of the tables', () =>
      planTables(target, given, source, scratch, stop, Boolean(flags.dryRun), only),
    );
    await carryOut(driver, plan, flags);
  });
}

/** A list may have a name on each line, and the commands that repeat or undo the restore are printed with it. */
function oneLine(lists: readonly string[] | undefined): string | undefined {
  return lists?.flatMap((list) => list.split(/[\r\n]+/).filter(Boolean)).join(',');
}

async function carryOut(driver: ChangeRunner, plan: TablesPlan, { json }: Pick<Options, 'json'>): Promise<void> {
  const replacement = new TableReplacement(plan);
  const checked = await checkPlan(tablesSteps, replacement);
  const lines = planLines(checked, replacement);
  const isNeeded = hasWork(checked);
  const run = async (reporter: Reporter, stop: AbortSignal): Promise<void> => {
    try {
      await performPlainSteps(checked, replacement, reporter, stop);
    } finally {
      await replacement.close();
      if (json && replacement.isFinished) reporter.say(remedyText(closingAdvice(replacement)));
    }
  };
  const outcome = driver.carryOut({
    name: 'the restore',
    plan: describePlan(lines),
    warnings: isNeeded ? plan.warnings : [],
    afterwards: plan.warnings,
    question: confirmationPrompt,
    nothingToDo: isNeeded ? undefined : nothingToDo(plan),
    run,
    ...removalJson(plan.pair.node, lines),
  });
  // The advice also applies if xcatd does not work afterwards.
  await outcome.finally(() => {
    if (replacement.isFinished) driver.conclude(`${remedyLines(closingAdvice(replacement), {}).join('\n')}\n`);
  });
}

function nothingToDo({ restored: { corrections }, selection }: TablesPlan): string {
  const what = isPartial(selection.only) ? 'the selected rows' : 'the tables';
  const lines = [
    `nothing to do: xCAT has ${what} of this backup; if the mistake is older than it, name an earlier backup`,
    ...(corrections.length > 0 ? ['the backup was compared with these corrections:'] : []),
    ...corrections.map((text) => `  ${text}`),
  ];
  return `${lines.join('\n')}\n`;
}
