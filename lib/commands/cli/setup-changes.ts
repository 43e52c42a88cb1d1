import {
  isAwaitingNodes,
  isSecondHostUnknown,
  nodesNotSetUp,
  outdatedNodesText,
} from '../../changes/runner/membership';
import { Refusal, XcatMissing } from '../../changes/runner/refusal';
import { hasWork, performPlan, stopsXcatd } from '../../changes/runner/runner';
import { attachmentPaths, type PreparationStep, StepPlan } from '../../changes/runner/step';
import { groupId } from '../../cluster/configuration/model';
import { vip } from '../../cluster/configuration/resources';
import { reworded, toObservation } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { remedyLines } from '../../findings/render';
import { remountAdvice } from '../../inspection/rules/mounts';
import type { SetupOptions } from '../../options';
import { dataSetInUse, isStorageResponsive } from '../../xcat/attached-data';
import { installCommand } from '../../xcat/installation';
import { setupOrRestorePlan } from '../backup/restore/plan';
import { pendingDiskStep, performReplacement } from '../backup/restore/replacement';
import { awaitRequests } from '../failover/running-requests';
import { prepareDiskChange } from '../setup/new-disk/change';
import { refuseChangeOfSiteDisk } from '../setup/new-disk/site-resource';
import { hasNoComputeNodes, installMissingXcat, installTitle, type PreparedSetup, prepareSetup } from '../setup/setup';
import { type AffectedDir, affectedDirs, dirsAffectedByStop } from './caller-directories';
import { type ChangeRunner, type PlannedChange, withRequestWait } from './change-runner';
import { firstStepAsJson, outcomeAsJson, planAsJson, runAsJson } from './json';
import { confirmationPrompt, describePlan, planLines } from './plan';
import { returnAdvice, returnToEarlierData } from './restore-earlier';
import { formatMessage, proseWidth } from './terminal';

/** Plans and runs a set-up or a restore. The dry run of a restore that cannot begin yet shows its plan, and is then refused. */
export async function performSetup(driver: ChangeRunner, options: SetupOptions): Promise<void> {
  const obstacle = options.restore?.obstacle;
  const planAndRun = options.restore?.earlier ? returnToEarlierData : planAndRunSetup;
  if (!obstacle) return planAndRun(driver, options);
  await planAndRun(driver, options).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
    throw new Refusal([...error.problems, reworded(obstacle, (text) => `once that is solved: ${text}`)]);
  });
  driver.printResultNow();
  throw new Refusal([reworded(obstacle, (text) => `this plan cannot run yet: ${text}`)]);
}

/**
 * The steps can only be planned once xCAT is installed and the shared directory is mounted, so each of those may come first as a change of
 * its own. A dry run then shows only that.
 */
async function planAndRunSetup(driver: ChangeRunner, options: SetupOptions): Promise<void> {
  const { session } = driver;
  const prepare = async (one: SetupOptions) =>
    (await pendingDiskStep(one, session.log)) ??
    prepareSetup(one, setupOrRestorePlan, session.log, session.catchInterruptions());
  // A file that still names the former disk must not take the pair back there.
  const mayChangeDisk = options.onCommandLine?.includes('device');
  if (mayChangeDisk) await refuseChangeOfSiteDisk(options);
  const makePlan = () => (mayChangeDisk ? prepareDiskChange(options, prepare, awaitRequests) : prepare(options));
  const first = await makePlan().catch(async (error: unknown) => {
    if (!(error instanceof XcatMissing) || options.xcatInstall === undefined) throw error;
    await driver.carryOut(installation(installCommand(options.xcatInstall), options));
    return options.dryRun ? undefined : makePlan();
  });
  if (!first) return;
  if (!('perform' in first)) return runSteps(driver, first);
  // Requests that hang on a lost disk would never end.
  const awaitsRequests = options.restore?.disk !== undefined && (await isStorageResponsive());
  await driver.carryOut({ ...preliminaryStep(first, options), awaitsRequests });
  if (options.dryRun) return;
  if (first.conclusion !== undefined) return driver.conclude(`${first.conclusion}\n`);
  try {
    const prepared = await makePlan();
    if ('perform' in prepared) throw new Refusal([stillWaitingText(prepared, options.directory)]);
    await runSteps(driver, prepared);
  } catch (error) {
    throw error instanceof Refusal ? await first.abandon(error, driver.progress) : error;
  }
}

function stillWaitingText({ awaits }: PreparationStep, directory: string): string {
  return awaits
    ? `the other steps wait until ${awaits}: run this again`
    : `${directory} is still not mounted: see findmnt`;
}

function installation(words: readonly string[], { restore }: SetupOptions): PlannedChange {
  const line = { id: 'xcat-install', title: installTitle, finding: StepPlan.todo(words.join(' ')) };
  const rest = 'the remaining steps are planned after xCAT is installed';
  return {
    name: 'the installation',
    plan: `${describePlan([line])}${rest}\n`,
    question: 'Install it?',
    mayRunUnattended: !restore,
    run: (reporter, stop) => installMissingXcat(words, reporter, stop),
    planAsJson: () => firstStepAsJson(line, rest),
  };
}

function preliminaryStep(step: PreparationStep, { directory, restore }: SetupOptions): PlannedChange {
  const { id, node, conclusion, finding } = step;
  const rest = conclusion ?? `the remaining steps are planned after ${step.awaits ?? `${directory} is mounted`}`;
  const { warnings = [] } = finding;
  const outcome = { node, mode: 'join', warnings: [rest, ...warnings], waitingFor: [], inventory: undefined } as const;
  return {
    name: restore ? 'the restore' : 'the set-up',
    plan: `${describePlan([step])}${rest}\n`,
    warnings,
    warnsOnce: restore !== undefined,
    switches: finding.stopsServices ? dirsAffectedByStop('pacemaker') : [],
    question: finding.state === 'todo' ? 'Run this step?' : undefined,
    mayRunUnattended: !restore && !finding.stopsServices,
    run: (reporter, stop) => step.perform(reporter, stop),
    planAsJson: () => firstStepAsJson(step, rest, node),
    result:
      conclusion === undefined
        ? undefined
        : { ids: [id], asJson: (reporter, error) => outcomeAsJson(outcome, reporter, error) },
  };
}

async function runSteps(driver: ChangeRunner, prepared: PreparedSetup): Promise<void> {
  const { checked, context } = prepared;
  const { stdout, log } = driver.session;
  const { restore } = context.options;
  const next = `\n${remedyLines(nextSteps(prepared), { label: 'Next: ', width: proseWidth(stdout) }).join('\n')}\n`;
  const awaitsRequests = restore ? restore.isPreview === true : checked.some(stopsXcatd);
  const steps = awaitsRequests && !restore ? checked.map(withRequestWait) : checked;
  await driver.carryOut({
    name: restore ? 'the restore' : 'the set-up',
    plan:
      describePlan(planLines(checked, context)) +
      prepared.notes.map((note) => formatMessage(toObservation(note), '   note: ', stdout)).join(''),
    warnings: prepared.warnings,
    warnsOnce: restore !== undefined,
    switches: switchedPaths(prepared),
    awaitsRequests,
    question: questionOf(prepared),
    mayRunUnattended: !restore && !checked.some(({ finding }) => finding.stopsServices),
    nothingToDo: hasWork(checked) ? undefined : `nothing to do: ${context.node} is set up\n${next}`,
    opening: `${nodeRoleText(context)} of the management node ${context.hostname} (${context.address.ip})`,
    // With nothing to do, this still completes the journal of a run that was killed after its last step.
    run: (reporter, stop) =>
      restore?.isPreview
        ? performReplacement(prepared, log, reporter, stop)
        : performPlan(steps, context, reporter, stop),
    planAsJson: (warnings) => planAsJson({ ...prepared, warnings }),
    result: {
      ids: checked.map(({ step }) => step.id),
      asJson: (reporter, error, warnings) => runAsJson({ ...prepared, warnings }, reporter, error),
    },
  });
  if (hasWork(checked)) driver.conclude(next);
}

function switchedPaths({ context }: PreparedSetup): AffectedDir[] {
  const { options, mode, newShares, newNetmasks } = context;
  if (options.former || options.restore?.isPreview || newNetmasks.includes(vip.name))
    return dirsAffectedByStop('pacemaker');
  if (mode !== 'create') return affectedDirs('left-behind', newShares);
  // An interrupted run may have left the data attached.
  if (dataSetInUse()) return dirsAffectedByStop('command');
  return affectedDirs('left-behind', attachmentPaths(context));
}

function questionOf({ context }: PreparedSetup): string {
  if (!hasNoComputeNodes(context)) return confirmationPrompt;
  return `xCAT on ${context.node} has no nodes defined. Use its data for the management node anyway? ${confirmationPrompt}`;
}

function nodeRoleText({ node, mode, records, options, isNew }: PreparedSetup['context']): string {
  if (options.restore) return `${node} restores the data`;
  if (records.some((record) => record.node === node))
    return `${node} ${isNew ? 'replaces the former host as' : 'is'} a node`;
  return `${node} becomes ${mode === 'create' ? 'the first node' : 'an additional node'}`;
}

/** What the administrator does next. */
function nextSteps({ context }: PreparedSetup): Remedy {
  const names = isSecondHostUnknown(context) ? 'the second management host' : nodesNotSetUp(context).join(', ');
  if (context.options.restore && context.registered) {
    const watch = remedy`the cluster starts the management node; watch it with ${{ command: 'xcatha-setup status' }}`;
    return [watch, names && `then run xcatha-setup on ${names}`, returnAdvice(context.options.restore)];
  }
  if (isAwaitingNodes(context)) {
    return [
      `xCAT, DNS and DHCP are off until ${names} has been set up too: run xcatha-setup there`,
      context.filesystem ? remountAdvice(context.filesystem, context.directory) : [],
      remedy`to start them now, and leave the storage to the cluster: ${{ command: 'xcatha-setup --serve-at-once' }}`,
    ];
  }
  if (names) return `${names} cannot take over until it has been set up: run xcatha-setup there`;
  return (
    outdatedNodesText(context) ?? [
      ['show the active node', { status: true }],
      ['on the active node, check that xCAT responds', { command: 'lsxcatd -a' }],
      ['on each node, list what still needs attention', { command: 'xcatha-setup check' }],
      ['on the active node, move the management node to the other node', { command: 'xcatha-failover --deactivate' }],
      ['or, without waiting for running xCAT commands', { move: groupId }],
      // From 0.11 on, pcs clears the constraint itself.
      ['after that command, allow failover again', { clear: groupId }],
    ]
  );
}
