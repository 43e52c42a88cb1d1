import { resolve } from 'node:path';
import type { Command } from 'commander';
import { errorToRefusal, Refusal } from '../../changes/runner/refusal';
import type { Reporter } from '../../changes/runner/reporter';
import { checkPlan, hasWork, performPlainSteps } from '../../changes/runner/runner';
import { trackWait } from '../../host/waiting';
import { type Cluster, queryCluster } from '../../inspection/facts/cluster';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import type { Options } from '../../options';
import { readComparison } from '../../readiness/comparison/facts';
import { makePair } from '../../readiness/comparison/pair';
import { askForReports, readReadiness } from '../../readiness/exchange';
import type { Occasion } from '../../readiness/questions';
import { type Readiness, readinessText } from '../../readiness/verdict';
import { isSetUp } from '../../xcat/records/local-data-set';
import { planAlone, planConflicts, planSync, type SyncPlan } from '../sync/plan';
import { isAccount } from '../sync/selection';
import { restartsAfter, syncSteps } from '../sync/steps';
import { ChangeRunner } from './change-runner';
import { addSubcommand } from './command';
import { confirmationPrompt, describePlan, planLines } from './plan';
import { removalJson } from './remove';

const help = `
Examples:
  On the host whose files are right, settle all that keeps the pair from being ready:
    xcatha-setup sync --dry-run
    xcatha-setup sync
  Copy one file, or root's password:
    xcatha-setup sync /etc/rsyslog.conf
    xcatha-setup sync user:root
  Give the other host an account that only this host has, or delete one that only the other has:
    xcatha-setup sync user:installer
  On the passive node, copy what was written to its own /install to the shared data:
    xcatha-setup sync /install
  After a takeover, give the active node the management node's version of the files that are in conflict:
    xcatha-setup sync --from-saved

A file that this host lacks is deleted on the other. What is replaced or deleted is kept. The other host is reached by root's ssh.

Exit codes: 0 done, or nothing to do; 1 a step failed, or the run was interrupted; 2 refused, nothing was changed.`;

const clusterMs = 30_000;

/** Adds `xcatha-setup sync`. */
export function addSyncCommand(program: Command): void {
  addSubcommand(program, 'sync', "make the other host's files like this host's")
    .argument(
      '[path...]',
      'a file, or a directory for the differences in it; by default, all that keep the pair from being ready',
    )
    .addHelpText('after', help)
    .action((given: readonly string[], flags: Options) => {
      const names = given.map((name) => (isAccount(name) || name === '' ? name : resolve(name)));
      return ChangeRunner.run(program.name(), flags, (driver) => sync(driver, names, flags));
    });
}

/** A passive node does not test itself while it holds the set-up's lock, so the reports are asked for outside it. */
async function sync(driver: ChangeRunner, names: readonly string[], flags: Options): Promise<void> {
  if (names.includes('')) throw new Refusal(['a path is empty']);
  const cluster = await driver.exclusively(findCluster).catch(refuseWith);
  const answers = flags.fromSaved ? undefined : await askForNewReports(cluster, 'check').catch(refuseWith);
  const [unanswered] = [...(answers?.values() ?? [])].flatMap((one) => ('why' in one ? one.why : []));
  const done = await driver.exclusively(async (stop) => {
    const plan = await trackWait('the plan', () => makePlan(names, cluster, flags, unanswered, stop)).catch(refuseWith);
    return { plan, reporter: await carryOut(driver, plan) };
  });
  if (!done.reporter) return;
  if (!flags.json) driver.printResultNow();
  const verdicts = await freshVerdicts().catch((error: unknown) => [`no new verdict: ${errorText(error)}`]);
  const lines = [...restartsAfter(done.plan), ...verdicts];
  if (flags.json) for (const line of lines) done.reporter.say(line);
  else driver.conclude(lines.map((line) => `${line}\n`).join(''));
}

function refuseWith(error: unknown): never {
  throw errorToRefusal(error);
}

async function findCluster(): Promise<Cluster> {
  if (!isSetUp()) throw new Refusal(['this node is not set up: run xcatha-setup first']);
  return queryCluster({ deadline: Deadline.in(clusterMs) });
}

function askForNewReports(cluster: Cluster, occasion: Occasion) {
  return trackWait('the reports of the nodes', () => askForReports(cluster, occasion));
}

async function makePlan(
  names: readonly string[],
  cluster: Cluster,
  { fromSaved }: Options,
  unanswered: string | undefined,
  stop: AbortSignal,
): Promise<SyncPlan> {
  const { node, situation } = cluster;
  const own = { node, isActive: node === situation.activeNode };
  if (fromSaved && !own.isActive) throw new Refusal(['--from-saved is for the active node: run it there']);
  if (fromSaved) return planConflicts(names, own, 'take');
  const listings = await readComparison(cluster, Deadline.in(clusterMs));
  const online = listings.others.filter((one) =>
    situation.nodes.some(({ name, online }) => online && name === one.node),
  );
  const peer = online.find((one) => one.node === situation.activeNode) ?? online[0];
  if (unanswered) return planAlone(names, own, `the hosts could not be compared: ${unanswered}`);
  if (!peer) return planAlone(names, own, 'the other host is offline, or not set up');
  if (!listings.own || !('listing' in peer))
    return planAlone(names, own, 'the hosts are not compared: xcatha-setup check nodes-reporting says why');
  const pair = makePair({ ...listings.own, node }, { ...peer.listing, node: peer.node }, situation.activeNode);
  return planSync(names, pair, stop);
}

/** Returns the reporter of the run, unless this is a dry run. */
async function carryOut(driver: ChangeRunner, plan: SyncPlan): Promise<Reporter | undefined> {
  const checked = await checkPlan(syncSteps, plan);
  const lines = planLines(checked, plan);
  const nothingToDo = hasWork(checked) ? undefined : 'nothing to do: there is no difference that sync would settle\n';
  let used: Reporter | undefined;
  await driver.carryOut({
    name: 'the sync',
    plan: nothingToDo ?? describePlan(lines),
    warnings: plan.warnings,
    question: confirmationPrompt,
    nothingToDo,
    run(reporter, stop) {
      used = reporter;
      return performPlainSteps(checked, plan, reporter, stop);
    },
    ...removalJson(plan.own.node, lines),
  });
  return used;
}

async function freshVerdicts(): Promise<string[]> {
  const cluster = await findCluster();
  const answers = await askForNewReports(cluster, 'move');
  const verdicts = await readReadiness(cluster, Deadline.in(clusterMs), answers);
  const text = (one: Readiness) =>
    one.reasons.length > 0
      ? `${readinessText(one)}: see xcatha-setup check`
      : [readinessText(one), ...one.remarks].join('; ');
  return verdicts.length > 0
    ? verdicts.map(text)
    : ['no verdict: no node is passive, or the management node does not run'];
}
