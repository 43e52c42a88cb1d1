import { hostNodes } from '../../changes/runner/membership';
import { Interrupted, Refusal, refuse, SetupFailure } from '../../changes/runner/refusal';
import type { Reporter } from '../../changes/runner/reporter';
import { isManagedByCluster, rollbackProblem } from '../../changes/runner/rollback-safety';
import {
  type CheckedStep,
  checkPlan,
  hasWork,
  performUnjournaled,
  plannedWarnings,
  undoSteps,
} from '../../changes/runner/runner';
import type { PreparationStep, SetupContext, Step } from '../../changes/runner/step';
import { unpinStorage } from '../../cluster/change/storage-pin';
import { groupId } from '../../cluster/configuration/model';
import { disabledResourceIds } from '../../cluster/state/group';
import { tablesNotUpdatedWarning } from '../../features/extra-vips/steps';
import { listText, type Message, warning } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { withLock } from '../../host/lock';
import { readHosts } from '../../host/names/hosts-file';
import { addressesOfName, namesOfAddress } from '../../host/names/name-service';
import { shellWord } from '../../host/programs/shell-word';
import { locks } from '../../host/run-state';
import { fileSystemAdvice, fileSystemProblem, lacksAclSupport } from '../../host/storage/mounts';
import { trackWait } from '../../host/waiting';
import { Journal } from '../../journal/journal';
import { errorText, Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { SetupOptions } from '../../options';
import { queryCib, readOnDiskCib } from '../../pacemaker/access';
import {
  accountsForPlan,
  comparisonForPlan,
  copyingJobProblems,
  type WarningsAndNotes,
} from '../../readiness/comparison/plan';
import { assumedPlatformText } from '../../resources/services/assumed-platform';
import { installXcat, notInstalledReason } from '../../xcat/installation';
import { standardPaths } from '../../xcat/layout';
import { refuseStopBeforeFencing } from './pending-fencing';
import { preflight } from './preflight';
import { canonicalCommandLine } from './read-options';
import { preliminaryGroupStep } from './regroup';
import { retirementPlan } from './retire/plan';

/** Chooses the steps for these options, which differ between a set-up and a restore, and the warnings to print before the set-up's own. */
export type PlanBuilder = (options: SetupOptions) => {
  readonly steps: readonly Step[];
  warnings?(context: SetupContext): Message[];
};

/** A set-up that has passed its checks and has changed nothing yet. */
export interface PreparedSetup {
  readonly context: SetupContext;
  readonly checked: readonly CheckedStep<Step>[];
  /** Things that the administrator should know, but may have intended. */
  readonly warnings: readonly Message[];
  /** Further differences from the other host, which need no action. */
  readonly notes: readonly Message[];
}

/**
 * Runs `work` while holding the lock that excludes other set-ups and rollbacks on this node. @throws Refusal if the lock cannot be taken.
 */
export function withSetupLock<T>(work: () => Promise<T>): Promise<T> {
  return withLock(locks.setup, work, (error) => {
    const runs = error instanceof Failure && error.id === 'locked';
    if (runs) return new Refusal([`another xcatha-setup is running: ${error.message}; wait for it to finish`]);
    return new Refusal([`cannot write ${locks.setup}: ${errorText(error)}; free some space there or make it writable`]);
  });
}

/** The title of the step that installs xCAT, which precedes all others. */
export const installTitle = 'xCAT is installed';

/**
 * Installs xCAT on a node where it is the only thing missing. This comes before the plan, which depends on the installed version.
 * xCAT stays installed when the set-up fails or is rolled back: the package manager removes it.
 * @throws Interrupted; Error with what went wrong.
 */
export async function installMissingXcat(
  words: readonly string[],
  reporter: Reporter,
  stop: AbortSignal,
): Promise<void> {
  const install = async (): Promise<void> => {
    await installXcat(words, process.env, (line) => reporter.progress(line), stop);
    const missing = notInstalledReason();
    if (missing !== undefined) throw new Error(`${words.join(' ')} succeeded, but ${missing}`);
  };
  await performUnjournaled(installTitle, reporter, stop, install).catch((error: unknown) => {
    if (error instanceof Interrupted) throw error;
    throw new Error(
      `xCAT was not installed: ${errorText(error)}; a partial installation may remain, nothing else was changed`,
    );
  });
}

/**
 * Checks everything and returns the plan, without changing anything. Returns a preliminary step instead if one must first make the shared
 * directory available, or repair the group. @throws Refusal with all problems.
 */
export async function prepareSetup(
  options: SetupOptions,
  planOf: PlanBuilder,
  log: Log,
  stop?: AbortSignal,
): Promise<PreparedSetup | PreparationStep> {
  const earlier = journalHere(planOf);
  if (earlier?.unfinished && earlier.options.retire) {
    const advice = remedy`continue it: ${{ command: 'xcatha-setup retire' }}; or undo it first: ${rollbackCmd}`;
    throw new Refusal([warning('a retirement was interrupted', advice)]);
  }
  if (earlier?.unfinished && canonicalCommandLine(earlier.options) !== canonicalCommandLine(options)) {
    const { restore } = earlier.options;
    const again = restore ? ` restore ${shellWord(restore.path)}` : '';
    const advice = remedy`continue it: ${{ command: `xcatha-setup${again}` }}; or undo it first: ${rollbackCmd}`;
    throw new Refusal([
      warning(`an earlier run with other options (${canonicalCommandLine(earlier.options)}) was interrupted`, advice),
    ]);
  }
  const found = await preflight(options, earlier, log);
  const isDown = !('perform' in found) && found.registered && found.activeOn === undefined;
  // A restore, a repair and the rest of an interrupted run go ahead, because the site may be down.
  if (!options.restore && !isDown && !earlier?.unfinished) {
    const shares = 'perform' in found ? [] : found.shares;
    refuse(...copyingJobProblems(options.directory, [...standardPaths('sqlite'), ...shares]));
  }
  if ('perform' in found) return found;
  const context = { ...found, stop };
  await refuseStopBeforeFencing(context);
  const regrouping = await preliminaryGroupStep(context);
  if (regrouping) return regrouping;
  const plan = planOf(options);
  const checked = await checkPlan(plan.steps, context).catch((error: unknown) => {
    throw stop?.aborted ? new Refusal(['interrupted before the plan was complete']) : error;
  });
  const { warnings, notes } = await trackWait("the listing of this host's files", () => hostRemarks(context, checked));
  return {
    context,
    checked,
    warnings: [...(plan.warnings?.(context) ?? []), ...warningsOf(context), ...warnings, ...plannedWarnings(checked)],
    notes,
  };
}

/** On a host that is set up, `check` compares the files. */
async function hostRemarks(context: SetupContext, checked: PreparedSetup['checked']): Promise<WarningsAndNotes> {
  const { isNew, options, node, clusterNodes, directory, attachments, shares, mode } = context;
  if (options.restore) return { warnings: [], notes: [] };
  // The first run after an upgrade has work to do.
  if (!isNew) return { warnings: hasWork(checked) ? await accountsForPlan(context) : [], notes: [] };
  const shared = [...attachments.map(({ path }) => path), ...shares];
  return comparisonForPlan({ node, clusterNodes, directory, shared, isLater: mode === 'join' });
}

/** Whether the shared data would come from an xCAT that defines no nodes, which is correct only at a new site. */
export function hasNoComputeNodes({ inventory }: SetupContext): boolean {
  return inventory?.nodes === 0;
}

/** This node's journal, if there is one. @throws Refusal when it cannot be read, or has steps that this version does not know. */
function journalHere(planOf: PlanBuilder): Journal | undefined {
  let journal: Journal | undefined;
  try {
    journal = Journal.read();
  } catch (error) {
    throw new Refusal([errorText(error)]);
  }
  if (!journal || !hasFormerSteps(journal, stepsOf(journal, planOf))) return journal;
  throw new Refusal(['a set-up by an earlier version of xcatha was interrupted: roll it back with that version']);
}

function stepsOf({ options }: Journal, planOf: PlanBuilder): readonly Pick<Step, 'id' | 'name' | 'undo'>[] {
  return options.retire ? retirementPlan : planOf(options).steps;
}

/**
 * Whether the unfinished run has steps that this release can neither resume nor undo. The first release changed the first node's local xCAT
 * before copying the data, partly in steps with the same ids; their memos tell them apart.
 */
function hasFormerSteps({ entries, mode }: Journal, steps: readonly Pick<Step, 'id'>[]): boolean {
  return entries.some(({ step, memo }) => {
    if (!steps.some(({ id }) => id === step)) return true;
    if (typeof memo !== 'object' || memo === null) return false;
    if (step === 'vip' || step === 'links') return !('setting' in memo);
    return (step === 'attributes' && 'changed' in memo) || (step === 'database' && mode === 'create' && 'from' in memo);
  });
}

function warningsOf(context: SetupContext): Message[] {
  const { ownFileSystem, fileSystem, directory, database, options, address, hostname } = context;
  const warnings: Message[] = [];
  if (hasNoComputeNodes(context)) {
    const advice = 'if your nodes are defined on another host, run xcatha-setup there first';
    warnings.push(`xCAT on ${context.node} has no nodes defined, and its data will become the shared data: ${advice}`);
  }
  const unsuited = fileSystemProblem(fileSystem, database);
  if (unsuited) warnings.push(`${directory}: ${unsuited.problem}: ${fileSystemAdvice}`);
  if (context.inventory && lacksAclSupport(fileSystem))
    warnings.push(
      `${directory} is on ${fileSystem}, which does not preserve ACLs or file capabilities: use other storage if your stateless node images need them`,
    );
  if (ownFileSystem) warnings.push(`${directory} is on ${ownFileSystem}: is the shared storage mounted?`);
  if (!options.fencing)
    warnings.push('without fencing, two nodes may write the shared data at the same time and silently corrupt it');
  const hosts = readHosts();
  const [otherName] = namesOfAddress(hosts, address.ip);
  if (!context.former && addressesOfName(hosts, hostname).length === 0)
    warnings.push(
      otherName === undefined
        ? `/etc/hosts has no ${hostname}: add the line "${address.ip} ${hostname}" on both nodes`
        : `/etc/hosts maps ${address.ip} to ${otherName}, not ${hostname}: correct --hostname, or that line on both nodes`,
    );
  warnings.push(...unnamedHostsWarning(context), ...context.warnings, ...tablesNotUpdatedWarning(context));
  const assumed = assumedPlatformText();
  if (assumed) warnings.push(assumed);
  return warnings;
}

/** Without --nodes, the set-up cannot tell which of more than two members will join. */
function unnamedHostsWarning(context: SetupContext): Message[] {
  const hosts = hostNodes(context);
  const others = context.clusterNodes.filter((name) => !hosts.includes(name));
  if (context.nodes !== undefined || others.length === 0) return [];
  const option = hosts.length > 1 ? `--nodes ${hosts.join(',')}` : '--nodes';
  return [
    warning(
      `references to ${listText(others)} stay unchanged: of more than two cluster nodes, only those that are set up count as management hosts`,
      `name the management hosts with ${option}`,
    ),
  ];
}

/** The steps of an interrupted run, in the order in which they are rolled back; undefined where there is no such run. @throws Refusal. */
export function unfinishedSteps(planOf: PlanBuilder): string[] | undefined {
  const journal = journalHere(planOf);
  if (!journal?.unfinished) return undefined;
  const begun = stepsOf(journal, planOf).filter((step) => journal.entry(step.id));
  return begun.map((step) => step.name).reverse();
}

/**
 * Marks a run as complete if it was killed between its last step and recording that. The management node uses its data by now, so only a
 * removal may take it away. The last step that counts is "join" on the first node, "register" on the others, and "deactivate" or
 * "put-back" for a restore, whose data a registered group can use from then on. A restore that has kept the former data stays open for
 * a rollback until the group is enabled. A dry run does this too, and ends the storage's pin, since the run is over in any case.
 */
export async function closeFinishedRun(planOf: PlanBuilder): Promise<void> {
  const journal = journalHere(planOf);
  if (!journal?.unfinished) return;
  const { restore } = journal.options;
  if (!(restore ? journal.isDone('deactivate') || journal.isDone('put-back') : journal.isDone('join'))) return;
  if (journal.mode !== 'create' && !journal.entry('register')) return;
  if (!(await isManagedByCluster(journal))) return;
  const cib = (restore?.aside ?? restore?.disk) && (await queryCib().catch(readOnDiskCib));
  if (cib && disabledResourceIds(cib).includes(groupId)) return;
  if (journal.entry('stop-group')) await unpinStorage(journal.node);
  await journal.complete();
}

/** @throws Refusal where an interrupted run must not be rolled back. */
export async function requireUndoable(planOf: PlanBuilder): Promise<void> {
  const journal = journalHere(planOf);
  if (journal?.unfinished) refuse(await rollbackProblem(journal));
}

/** Rolls back an interrupted run. Returns whether there was one. @throws Refusal; SetupFailure. */
export async function rollBack(planOf: PlanBuilder, reporter: Reporter): Promise<boolean> {
  const journal = journalHere(planOf);
  if (!journal?.unfinished) return false;
  await requireUndoable(planOf);
  const leftovers = await undoSteps(stepsOf(journal, planOf), journal, reporter);
  if (leftovers.length > 0) throw new SetupFailure('the rollback is incomplete', leftovers);
  return true;
}
