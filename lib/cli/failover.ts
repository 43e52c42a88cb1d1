import type { Command } from 'commander';
import { reportOf, statusFacts } from '../check/status/report';
import { alone, changedNothing, disagreements, planFailover, textProblems } from '../failover/failover';
import type { Direction, FailoverPlan } from '../failover/plan';
import { pacemakerRuns } from '../host/pacemaker';
import { Failure, messageOf } from '../ocf/failure';
import { flagsOf, type Options, type OptionTexts, valuesOf } from '../setup/options';
import { warn } from './arguments';
import { addOptions, exit, newProgram, runProgram } from './command';
import { interruption, newReporter } from './session';
import { moveLines } from './status';
import { print } from './terminal';

const program = 'xcatha-failover';

const examples = `
Examples:
  This node becomes the management node:
    xcatha-failover --activate
  The other node becomes the management node, before this one is repaired:
    xcatha-failover --deactivate
  No Pacemaker runs, and mn1, which was the management node, has no power any more:
    xcatha-failover --activate --owner-is-off mn1
  See what would be done, and do nothing:
    xcatha-failover --deactivate --dry-run

Where Pacemaker runs, it moves the group, and the constraint is cleared when the services answer on the other node. Where none runs,
the four resource agents are started in order or stopped in reverse, with the parameters of the set-up.

Exit codes: 0 done, or nothing to do; 1 it did not come about, and the reason says where the management node is; 2 refused,
nothing was changed.`;

/** The program xcatha-failover. Returns its exit code. */
export function runFailover(args: readonly string[]): Promise<number> {
  return runProgram(failoverCommand(), args);
}

/** Its command line. */
export function failoverCommand(): Command {
  const description = 'Makes this node the xCAT management node, or gives that role to the other node.';
  const command = newProgram(program, '-a|-d [options]', description, examples);
  return addOptions(command, 'failover').action(async (texts: OptionTexts) => {
    process.exitCode = await failOver(texts);
  });
}

async function failOver(texts: OptionTexts): Promise<number> {
  const options = valuesOf(texts);
  let begun = false;
  try {
    const direction = directionOf(options);
    for (const { option, problem } of textProblems(options)) throw refusal(`${flagsOf(option)}: ${problem}`);
    if (options.ownerIsOff !== undefined && direction === 'deactivate') {
      throw refusal('--owner-is-off goes with --activate: it says whose data may be taken');
    }
    await alone(async () => {
      const way = await planFailover(direction, options);
      for (const problem of disagreements(options, way.parameters))
        throw refusal(`${problem}: leave it out, or correct it`);
      if (options.ownerIsOff !== undefined && pacemakerRuns()) {
        warn(program, '--owner-is-off has no effect while Pacemaker runs: the cluster goes by its own fencing');
      }
      if (options.dryRun || way.plan.length === 0) {
        print(`${[...way.plan, ...(way.plan.length > 0 ? [] : [`nothing to do: ${way.standing}`])].join('\n')}\n`);
        return;
      }
      begun = true;
      await perform(way);
    });
    return exit.done;
  } catch (error) {
    const id = error instanceof Failure ? error.id : '';
    process.stderr.write(`${program}: ${messageOf(error)}${id && ` [${id}]`}\n`);
    return begun && !changedNothing.includes(id) ? exit.failed : exit.refused;
  }
}

async function perform(way: FailoverPlan): Promise<void> {
  const show = newReporter(program);
  show.line(`done: ${await way.go({ show, stop: interruption(program) })}`);
  // It is done, whether the cluster tells of it or not.
  const report = await statusFacts()
    .then(reportOf)
    .catch(() => undefined);
  if (report?.lastMove) process.stdout.write(`last move: ${moveLines(report.lastMove).join('\n')}\n`);
  for (const line of report?.degraded ?? []) process.stdout.write(`degraded: ${line}\n`);
}

function directionOf({ activate, deactivate }: Options): Direction {
  if (activate === deactivate) throw refusal('give either --activate or --deactivate: see xcatha-failover --help');
  return activate ? 'activate' : 'deactivate';
}

function refusal(text: string): Failure {
  return new Failure('bad-option', text);
}
