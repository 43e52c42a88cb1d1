import { resolve } from 'node:path';
import type { Command } from 'commander';
import { type Retired, retireCommand } from '../cluster/state/retired';
import type { Retirement } from '../features/feature';
import { retirables } from '../features/features';
import type { Options } from '../options';
import { hasWork, plannedWarnings } from '../runner/runner';
import { optionKey } from '../setup/read-options';
import { performRetirement, prepareRetirement } from '../setup/retire/plan';
import { withEffect } from './callers';
import { addSubcommand } from './command';
import { configuredValues } from './config-file';
import { Driver } from './driver';
import { describePlan, planLines, planQuestion } from './plan';
import { removalJson } from './remove';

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
    .action((flags: Flags) => {
      const configFile = flags.config && resolve(flags.config);
      return Driver.run(program.name(), flags, (driver) => driver.exclusively(() => retire(driver, flags, configFile)));
    });
}

async function retire(driver: Driver, options: Options, configFile: string | undefined): Promise<void> {
  const prepared = await prepareRetirement(options, driver.session.log);
  const { context, checked } = prepared;
  const { node, journal, registered, paths } = context;
  const lines = planLines(checked, context);
  const isNeeded = hasWork(checked) || journal.unfinished;
  await driver.carryOut({
    name: 'the retirement',
    plan: describePlan(lines),
    warnings: [...plannedWarnings(checked), ...configWarnings(context.request, configFile)],
    switches: withEffect(registered.shares.length > 0 ? 'obstacle' : 'left-behind', paths),
    question: planQuestion,
    nothingToDo: isNeeded ? undefined : `nothing to do: neither the cluster nor ${node} has anything to retire\n`,
    run: async (reporter, stop) => isNeeded && performRetirement(prepared, reporter, stop),
    closing: closingText(context),
    ...removalJson(node, lines),
  });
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
  return `done; unless you already have, run this on ${others.join(', ')} too:\n  ${retireCommand(request)}`;
}
