import { resolve } from 'node:path';
import type { Command } from 'commander';
import { hasWork, plannedWarnings, stopsXcatd } from '../../changes/runner/runner';
import { type RetiredItems, retireCommand } from '../../cluster/state/retired';
import type { RetireFacts } from '../../features/feature';
import { retirableOptions } from '../../features/features';
import { remedyLines } from '../../findings/render';
import type { Options } from '../../options';
import { readSettings } from '../settings/settings-file';
import { optionKey } from '../setup/read-options';
import { performRetirement, prepareRetirement } from '../setup/retire/plan';
import { affectedDirs } from './caller-directories';
import { ChangeRunner, withRequestWait } from './change-runner';
import { addSubcommand } from './command';
import { confirmationPrompt, describePlan, planLines } from './plan';
import { removalJson } from './remove';

const retireHelp = `
Examples:
  First on the active node, then on the other:
    xcatha-setup retire --unit slurmctld --share /var/spool/slurmctld --dry-run
    xcatha-setup retire --unit slurmctld --share /var/spool/slurmctld
    xcatha-setup retire --extra-vip 10.1.0.100
  Continue an interrupted run:
    xcatha-setup retire

The management node keeps running. What is retired is never read from the configuration file.

Exit codes: 0 done, or nothing to do; 1 a step failed, or the run was interrupted; 2 refused, nothing was changed.`;

type RetireFlags = Options & { readonly config?: string };

/** Adds `xcatha-setup retire`. */
export function addRetireCommand(program: Command): void {
  addSubcommand(program, 'retire', 'take a --share, --unit or --extra-vip out of a running pair')
    .addHelpText('after', retireHelp)
    .action((flags: RetireFlags) => {
      const configFile = flags.config && resolve(flags.config);
      return ChangeRunner.run(program.name(), flags, (driver) =>
        driver.exclusively(() => retire(driver, flags, configFile)),
      );
    });
}

async function retire(driver: ChangeRunner, options: Options, configFile: string | undefined): Promise<void> {
  const prepared = await prepareRetirement(options, driver.session.log);
  const { context, checked } = prepared;
  const { node, journal, registered, paths } = context;
  const lines = planLines(checked, context);
  const isNeeded = hasWork(checked) || journal.unfinished;
  await driver.carryOut({
    name: 'the retirement',
    plan: describePlan(lines),
    warnings: [...plannedWarnings(checked), ...configWarnings(context.request, configFile)],
    switches: affectedDirs(registered.shares.length > 0 ? 'obstacle' : 'left-behind', paths),
    awaitsRequests: checked.some(stopsXcatd),
    question: confirmationPrompt,
    nothingToDo: isNeeded ? undefined : `nothing to do: neither the cluster nor ${node} has anything to retire\n`,
    run: async (reporter, stop) =>
      isNeeded && performRetirement({ ...prepared, checked: checked.map(withRequestWait) }, reporter, stop),
    closing: closingText(context),
    ...removalJson(node, lines),
  });
}

/** The lines of the configuration file with which the next set-up would add something again. */
function configWarnings(request: RetiredItems, file: string | undefined): string[] {
  const isRetired = (key: string, value: string) =>
    retirableOptions.some(({ option, nameOf }) => optionKey(option) === key && request[option].includes(nameOf(value)));
  return readSettings(file)
    .filter(({ key, value }) => isRetired(key, value))
    .map(
      ({ key, value, place }) => `${place}: the next xcatha-setup would add ${key} ${value} again: delete that line`,
    );
}

function closingText({ request, isActive, others }: RetireFacts): string {
  if (!isActive || others.length === 0) return 'done';
  const advice = [
    `done; unless you already have, run this on ${others.join(', ')} too`,
    { command: retireCommand(request) },
  ];
  return remedyLines(advice, {}).join('\n');
}
