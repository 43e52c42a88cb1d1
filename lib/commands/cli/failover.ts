import type { Command } from 'commander';
import { optionProblems } from '../../cluster/configuration/resources';
import { type Message, toMessage } from '../../findings/finding';
import { reasonsPage } from '../../findings/remedy';
import { Failure } from '../../ocf/failure';
import { type Options, type OptionTexts, optionTable } from '../../options';
import { pacemakerRuns } from '../../pacemaker/installation';
import { buildStatusReport } from '../check/status/build-report';
import { statusFacts } from '../check/status/facts';
import { planAcceptance } from '../failover/accept-older-data';
import { planDrill } from '../failover/drill/plan';
import {
  conflictingOptions,
  lostRaceFailureIds,
  planFailover,
  withConfiguredNic,
  withFailoverLock,
} from '../failover/failover';
import type { FailoverPlan } from '../failover/plan';
import { abortedRequestsWarning, killedProcessesWarning, RequestWait } from '../failover/running-requests';
import { requireSameSources } from '../failover/synclist-sources';
import { flagsOf, optionValues } from '../setup/read-options';
import { dirsAffectedByMove, dirsAffectedByStop } from './caller-directories';
import { ChangeRunner } from './change-runner';
import { addOptions, ExitCode, newProgram, runProgram } from './command';
import { performDrill } from './drill';
import type { ErrorReport } from './errors';
import type { Session } from './session';
import { moveLines } from './status';

const program = 'xcatha-failover';

const examples = `
Examples:
  Make this node the active node:
    xcatha-failover --activate
  Move the management node to the other node, for example before maintenance:
    xcatha-failover --deactivate
  The same, but wait up to an hour for running xCAT commands, instead of 10 minutes:
    xcatha-failover --deactivate --wait-for-requests 60min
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
  return addOptions(command, 'failover').action((texts: OptionTexts) =>
    ChangeRunner.run(program, texts, (driver) => failOver(driver, texts), describeFailure),
  );
}

async function failOver(driver: ChangeRunner, texts: OptionTexts): Promise<void> {
  const options = optionValues(texts);
  const problem = options.acceptOlderData ? acceptanceProblem(options) : optionProblem(texts, options);
  if (problem) throw new Failure('bad-option', problem);
  const warnOfCallers = async () => driver.warnOfCallers(await dirsAffectedByMove());
  const drill = (isRepeated: boolean) => planDrill(options, isRepeated, warnOfCallers);
  const move = (isRepeated: boolean) => planFailover(options.activate ? 'activate' : 'deactivate', options, isRepeated);
  await withFailoverLock(async () => {
    if (options.drill) await performDrill(driver, await preparePlan(drill, options, driver.session), options);
    else if (options.acceptOlderData) await performMove(driver, await planAcceptance());
    else await performMove(driver, await preparePlan(move, options, driver.session));
  });
}

export function describeFailure(error: unknown, hasBegun: boolean): ErrorReport {
  const id = error instanceof Failure ? error.id : '';
  const exitCode = hasBegun && !lostRaceFailureIds.includes(id) ? ExitCode.failed : ExitCode.refused;
  const message = toMessage(error);
  if (typeof message === 'string' || !id) return { exitCode, messages: [id ? `${message} [${id}]` : message] };
  return { exitCode, messages: [message, `${reasonsPage} explains [${id}]`] };
}

function acceptanceProblem({ activate, deactivate, drill, isActive, json }: Options): string | undefined {
  return activate || deactivate || drill || isActive || json
    ? '--accept-older-data is a command of its own'
    : undefined;
}

function optionProblem(texts: OptionTexts, options: Options): string | undefined {
  const { isActive, activate, deactivate, drill, json, ownerIsOff } = options;
  // --is-active on its own is handled before this module is loaded.
  if (isActive) return '--is-active takes no other options';
  if (drill && (activate || deactivate)) return '--drill moves both ways: omit --activate and --deactivate';
  if (!drill && activate === deactivate) return 'give either --activate or --deactivate: see xcatha-failover --help';
  // The set-up's options are all optional here.
  const wrong = optionProblems(options).find(({ text }) => text !== undefined);
  if (wrong) return `${flagsOf(wrong.option)}: ${wrong.problem}`;
  if (ownerIsOff !== undefined && !activate) return '--owner-is-off can only be used with --activate';
  if (json && !drill) return '--json can only be used with --drill';
  const badTime = texts.waitForRequests !== undefined && optionTable.waitForRequests.problem(texts.waitForRequests);
  return badTime ? `--wait-for-requests: ${badTime}` : undefined;
}

/** Makes a plan, compares it with the options, and waits for the requests that it would cut off. */
async function preparePlan<Plan extends Pick<FailoverPlan, 'parameters' | 'stops' | 'warnings'>>(
  makePlan: (isRepeated: boolean) => Promise<Plan>,
  options: Options,
  { log, stdout }: Session,
): Promise<Plan & { readonly warnings: readonly Message[] }> {
  const makeCheckedPlan = async (isRepeated: boolean): Promise<Plan> => {
    const made = await makePlan(isRepeated);
    if (made.stops && !options.force && pacemakerRuns()) await requireSameSources(isRepeated);
    return made;
  };
  let plan = await makeCheckedPlan(false);
  for (const problem of conflictingOptions(await withConfiguredNic(options, plan.parameters), plan.parameters))
    throw new Failure('bad-option', `${problem}: omit the option, or correct it`);
  if (options.ownerIsOff !== undefined && pacemakerRuns()) {
    log.warning('--owner-is-off has no effect while Pacemaker runs: the cluster relies on fencing');
  }
  const requests = new RequestWait(options, (line) => (options.json ? log.warning(line) : stdout.write(`${line}\n`)));
  // The cluster may change during a wait, and a new request may begin during the planning.
  while (!options.dryRun && (await requests.untilIdle(plan))) plan = await makeCheckedPlan(true);
  const ofRequests = await abortedRequestsWarning(plan, options.dryRun && !options.force);
  const cutOff = [ofRequests, await killedProcessesWarning(plan)].flatMap((text) => text ?? []);
  return { ...plan, warnings: [...cutOff, ...(plan.warnings ?? [])] };
}

async function performMove(driver: ChangeRunner, move: FailoverPlan): Promise<void> {
  const { plan, stops, warnings = [] } = move;
  const nothingToDo = plan.length === 0 ? `nothing to do: ${move.currentState}\n` : undefined;
  const affectedDirs = async () => (pacemakerRuns() ? dirsAffectedByMove() : dirsAffectedByStop('command'));
  return driver.carryOut({
    name: 'the move',
    plan: nothingToDo ?? `${plan.join('\n')}\n`,
    warnings,
    switches: stops?.isHere ? await affectedDirs() : [],
    nothingToDo,
    async run(show, stop) {
      if (nothingToDo) return;
      driver.progress.line(`done: ${await move.execute({ show, stop })}`);
      // The move has succeeded, so a failure to read the status is ignored.
      const report = await statusFacts()
        .then(buildStatusReport)
        .catch(() => undefined);
      if (report?.lastMove) driver.conclude(`last move: ${moveLines(report.lastMove).join('\n')}\n`);
      for (const { text } of report?.degraded ?? []) driver.conclude(`degraded: ${text}\n`);
    },
  });
}
