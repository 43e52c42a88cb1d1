import type { Command } from 'commander';
import { type Retired, retireCommand } from '../cluster/state/retired';
import type { Retirement } from '../features/feature';
import { retirables } from '../features/features';
import { optionKey } from '../setup/read-options';
import { performRetirement, prepareRetirement } from '../setup/retire/plan';
import type { Options } from '../site/options';
import type { Reporter } from '../site/reporter';
import { hasWork, plannedWarnings } from '../steps/runner';
import { addSubcommand } from './command';
import { configuredValues } from './config-file';
import {
  changeNode,
  confirmPlan,
  describePlan,
  newReporter,
  planLines,
  reportingErrors,
  warningLog,
} from './interaction';
import { removalAsJson, removalPlanAsJson, runWithJsonReport } from './json';
import { print } from './terminal';

const help = `
Examples:
  First on the active node, then on the other:
    xcatha-setup retire --unit slurmctld --share /var/spool/slurmctld --dry-run
    xcatha-setup retire --unit slurmctld --share /var/spool/slurmctld
    xcatha-setup retire --extra-vip 10.1.0.100
  Continue an interrupted run:
    xcatha-setup retire

The management node keeps running. What is retired is never read from the configuration file.

Exit codes: 0 done, or nothing to do; 1 a step failed, or the run was interrupted; 2 refused, nothing was changed.`;

type Flags = Options & { readonly config?: string };

/** Adds `xcatha-setup retire`. */
export function addRetireCommand(program: Command): void {
  addSubcommand(program, 'retire', 'take a --share, --unit or --extra-vip out of a running pair')
    .addHelpText('after', help)
    .action((flags: Flags) => reportingErrors(() => changeNode((stop) => retire(flags, stop))));
}

async function retire(flags: Flags, stop: AbortSignal): Promise<void> {
  const prepared = await prepareRetirement(flags, warningLog);
  const { context, checked } = prepared;
  const { node, journal } = context;
  const warnings = [...plannedWarnings(checked), ...configWarnings(context.request, flags.config)];
  for (const warning of warnings) warningLog.warning(warning);
  const lines = planLines(checked, context);
  if (flags.dryRun)
    return print(flags.json ? removalPlanAsJson(node, lines, undefined, warnings) : describePlan(lines));
  const isNeeded = hasWork(checked) || journal.unfinished;
  if (flags.json) {
    const ids = lines.map(({ id }) => id);
    const work = async (reporter: Reporter) => {
      for (const warning of warnings) reporter.warn(warning);
      if (isNeeded) await performRetirement(prepared, reporter, stop);
    };
    return runWithJsonReport(ids, work, (reporter, error) => removalAsJson(node, reporter, error));
  }
  if (!isNeeded) return print(`nothing to do: neither the cluster nor ${node} has any of it\n`);
  if (!flags.yes) await confirmPlan(describePlan(lines), 'Run the steps marked [to do]?', stop);
  const reporter = newReporter();
  reporter.expectWarnings(warnings);
  await performRetirement(prepared, reporter, stop);
  reporter.repeatWarnings();
  reporter.line(closingText(context));
}

/** The lines of the configuration file with which the next set-up would add something again. */
function configWarnings(request: Retired, file: string | undefined): string[] {
  const isRetired = (key: string, value: string) =>
    retirables.some(({ option, nameOf }) => optionKey(option) === key && request[option].includes(nameOf(value)));
  return configuredValues(file)
    .filter(({ key, value }) => isRetired(key, value))
    .map(
      ({ key, value, place }) => `${place}: the next xcatha-setup would add ${key} ${value} again: delete that line`,
    );
}

function closingText({ request, isActive, others }: Retirement): string {
  if (!isActive || others.length === 0) return 'done';
  return `done; unless you already have, run this on ${others.join(', ')} too: ${retireCommand(request)}`;
}
