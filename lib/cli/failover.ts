import type { Command } from 'commander';
import { buildStatusReport, statusFacts } from '../check/status/report';
import { planDrill } from '../failover/drill/plan';
import {
  changedNothing,
  conflictingOptions,
  givenOptionProblems,
  planFailover,
  withFailoverLock,
} from '../failover/failover';
import type { FailoverPlan } from '../failover/plan';
import { requestsWarning, waitForRequests } from '../failover/requests';
import { Failure, messageOf } from '../ocf/failure';
import { pacemakerRuns } from '../pacemaker/installation';
import { flagsOf, optionValues } from '../setup/read-options';
import { type Options, type OptionTexts, optionTable } from '../site/options';
import { warn } from './arguments';
import { addOptions, exit, newProgram, runProgram } from './command';
import { performDrill } from './drill';
import { abortOnSignals, newReporter, whilePlanning } from './interaction';
import { moveLines } from './status';
import { print } from './terminal';

const program = 'xcatha-failover';

const examples = `
Examples:
  Make this node the active node:
    xcatha-failover --activate
  Move the management node to the other node, for example before maintenance:
    xcatha-failover --deactivate
  The same, after waiting up to 10 minutes for running xCAT commands:
    xcatha-failover --deactivate --wait-for-requests 10min
  Move to the passive node and back, and prove every service on both:
    xcatha-failover --drill
  Take over without Pacemaker, after the active node mn1 has been powered off:
    xcatha-failover --activate --owner-is-off mn1
  Show the plan without changing anything:
    xcatha-failover --deactivate --dry-run
  Run a cron job on the active node only:
    /usr/sbin/xcatha-failover --is-active && . /etc/profile.d/xcat.sh && tabprune auditlog -d 90

If Pacemaker is running, it moves the group, and the move constraint is cleared once the services are up on the target node. Without
Pacemaker, the resources are started in order or stopped in reverse order, with the parameters of the set-up.

Exit codes: 0 done, or nothing to do; 1 the move or the drill failed, a resource failed to stop, or a node was fenced (the message names
the active node); 2 refused, nothing was changed.`;

/** The program xcatha-failover. Returns its exit code. */
export function runFailover(args: readonly string[]): Promise<number> {
  return runProgram(failoverCommand(), args);
}

/** Defines the command line of xcatha-failover. */
export function failoverCommand(): Command {
  const description = 'Moves the xCAT management node to this node, or away from it.';
  const command = newProgram(program, '-a|-d|--drill [options]', description, examples);
  return addOptions(command, 'failover').action(async (texts: OptionTexts) => {
    process.exitCode = await failOver(texts);
  });
}

async function failOver(texts: OptionTexts): Promise<number> {
  const options = optionValues(texts);
  let begun = false;
  try {
    requireValid(texts, options);
    return await withFailoverLock(async () => {
      if (options.drill) {
        const drill = await preparePlan(
          (isRepeated) => whilePlanning((waiting) => planDrill(options, isRepeated, waiting)),
          options,
        );
        begun = !options.dryRun;
        return performDrill(drill, options);
      }
      const way = await preparePlan(() => planFailover(options.activate ? 'activate' : 'deactivate', options), options);
      if (options.dryRun || way.plan.length === 0) {
        print(`${[...way.plan, ...(way.plan.length > 0 ? [] : [`nothing to do: ${way.currentState}`])].join('\n')}\n`);
      } else {
        begun = true;
        await perform(way);
      }
      return exit.done;
    });
  } catch (error) {
    const id = error instanceof Failure ? error.id : '';
    process.stderr.write(`${program}: ${messageOf(error)}${id && ` [${id}]`}\n`);
    return begun && !changedNothing.includes(id) ? exit.failed : exit.refused;
  }
}

function requireValid(texts: OptionTexts, options: Options): void {
  const { isActive, activate, deactivate, drill, json, ownerIsOff } = options;
  // --is-active on its own is handled before this module is loaded.
  if (isActive) throw refusal('--is-active takes no other options');
  if (drill && (activate || deactivate)) throw refusal('--drill moves both ways: omit --activate and --deactivate');
  if (!drill && activate === deactivate) {
    throw refusal('give either --activate or --deactivate: see xcatha-failover --help');
  }
  for (const { option, problem } of givenOptionProblems(options)) throw refusal(`${flagsOf(option)}: ${problem}`);
  if (ownerIsOff !== undefined && !activate) throw refusal('--owner-is-off can only be used with --activate');
  if (json && !drill) throw refusal('--json can only be used with --drill');
  const badTime = texts.waitForRequests !== undefined && optionTable.waitForRequests.problem(texts.waitForRequests);
  if (badTime) throw refusal(`--wait-for-requests: ${badTime}`);
}

/** Makes a plan, compares it with the options, and waits for running requests or warns of them. */
async function preparePlan<Plan extends Pick<FailoverPlan, 'parameters' | 'stops' | 'warnings'>>(
  makePlan: (isRepeated: boolean) => Promise<Plan>,
  options: Options,
): Promise<Plan> {
  let plan = await makePlan(false);
  for (const problem of conflictingOptions(options, plan.parameters))
    throw refusal(`${problem}: omit the option, or correct it`);
  if (options.ownerIsOff !== undefined && pacemakerRuns()) {
    warn(program, '--owner-is-off has no effect while Pacemaker runs: the cluster relies on fencing');
  }
  if (options.waitForRequests !== undefined && !options.dryRun && plan.stops) {
    const say = (line: string) => (options.json ? warn(program, line) : print(`${line}\n`));
    await waitForRequests(plan, options.waitForRequests, options.force ?? false, say);
    // The cluster may have changed meanwhile.
    plan = await makePlan(true);
  }
  const cutOff = await requestsWarning(plan);
  if (cutOff) warn(program, cutOff);
  for (const line of plan.warnings ?? []) warn(program, line);
  return plan;
}

async function perform(way: FailoverPlan): Promise<void> {
  const show = newReporter(program);
  show.line(`done: ${await way.execute({ show, stop: abortOnSignals(program) })}`);
  // The move has succeeded, so a failure to read the status is ignored.
  const report = await statusFacts()
    .then(buildStatusReport)
    .catch(() => undefined);
  if (report?.lastMove) process.stdout.write(`last move: ${moveLines(report.lastMove).join('\n')}\n`);
  for (const line of report?.degraded ?? []) process.stdout.write(`degraded: ${line}\n`);
}

function refusal(text: string): Failure {
  return new Failure('bad-option', text);
}
