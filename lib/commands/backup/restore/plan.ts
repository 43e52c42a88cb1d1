import { mustRunXcatHere } from '../../../changes/runner/membership';
import { mayDataHaveChanged, overwriteProblem } from '../../../changes/runner/rollback-safety';
import { attachmentPaths, type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { features } from '../../../features/features';
import { type Message, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { shellWord } from '../../../host/programs/shell-word';
import type { StepId } from '../../../journal/journal';
import type { OptionTexts } from '../../../options';
import { provisionerFor } from '../../../resources/database/provisioners';
import { dataSetInUse } from '../../../xcat/attached-data';
import { isDatabaseServerPath } from '../../../xcat/layout';
import { setupPlan } from '../../setup/plan';
import { optionKey } from '../../setup/read-options';
import type { PlanBuilder } from '../../setup/setup';
import { addressChangePlan } from '../../setup/steps/address-change';
import { planAttributes } from '../../setup/steps/attributes';
import { restoredSite } from './boot-files';
import { disarmTablesStep } from './disarm-tables';
import { copyLocalDataStep, isPreview, localPathsContext, restoreDetails, restoreFilesStep } from './files';
import { type GroupContext, lostResourceWarnings, startGroupStep, stopGroupStep } from './group';
import { settleHostStep } from './host-state';
import { restoreLocalFilesStep } from './local-files';
import { replaceDiskStep } from './lost-disk';
import { listMissingFilesStep, missingDataWarnings } from './missing-data';
import { putBackStep, setAsideStep } from './set-aside';
import { dumpTableReader, loadCsvStep, loadDumpStep, matchesBackupVersions } from './tables';

// A server's dump is loaded into a copy of the node's own data directory, which fits the installed version. A registered pair keeps its
// data set id and its cluster configuration.

const isNewPair = ({ registered }: SetupContext) => !registered;
const isFromDump = (context: SetupContext) => restoreDetails(context).backup === undefined;

function onlyIf(condition: (context: SetupContext) => boolean, step: Step): Step {
  return { ...step, applies: (context) => condition(context) && (step.applies?.(context) ?? true) };
}

/** Wraps a step, so that `amend` has the last word on the result of its check. */
function amended(step: Step, amend: (plan: StepPlan, context: SetupContext) => StepPlan | Promise<StepPlan>): Step {
  return { ...step, check: async (context) => amend(await step.check(context), context) };
}

/** Refuses a step that replaces the tables, once a management node has used them. */
async function unlessUsed(plan: StepPlan, { journal }: SetupContext): Promise<StepPlan> {
  const overwrites = plan.state === 'todo' && (await mayDataHaveChanged(journal));
  return overwrites ? StepPlan.impossible(overwriteProblem(journal)) : plan;
}

/** The steps that replace set-up steps in a restore. */
const variants: Partial<Record<StepId, (step: Step) => readonly Step[]>> = {
  // Until it is stopped, the group itself may hold the address.
  'vip-free': (step) => [onlyIf(isNewPair, step), stopGroupStep, setAsideStep],
  // Little is copied, and "data" does that.
  'pre-copy': () => [],
  data: () => [copyLocalDataStep, restoreFilesStep, restoreLocalFilesStep],
  shares: () => [],
  // No other node is active.
  admission: () => [],
  // xcatd tells a waiting node its state, so the tables are disarmed before it starts. Only those of a dump need it to be loaded.
  links: (step) => [
    amended(loadDumpStep, unlessUsed),
    onlyIf((context) => !isFromDump(context), disarmTablesStep),
    step,
    amended(loadCsvStep, unlessUsed),
    onlyIf(isFromDump, disarmTablesStep),
    settleHostStep,
    listMissingFilesStep,
  ],
  // A backup's tables name the virtual addresses already, and come back unchanged.
  attributes: (step) => [
    { ...onlyIf(isFromDump, step), check: (context) => planAttributes(context, dumpTableReader(context)) },
  ],
  database: (step) => [amended(step, withAccess)],
  ssh: withSavedKeys,
  register: (step) => [onlyIf(isNewPair, amended(withRestoredDns(step), withUnrestoredResources))],
};

/** The set-up of a first node, with the data of a backup. Where the group is registered, it is stopped first and started last. */
export const restorePlan: readonly Step[] = [
  replaceDiskStep,
  ...setupPlan.flatMap((step) => variants[step.id]?.(step) ?? [step]),
  startGroupStep,
];

/** Exchanges the present data for what an earlier restore has set aside. */
export const returnPlan: readonly Step<unknown, GroupContext>[] = [
  stopGroupStep,
  setAsideStep,
  putBackStep,
  startGroupStep,
];

/** Chooses between a set-up and a restore. Every command that may meet an interrupted run has to know both. */
export const setupOrRestorePlan: PlanBuilder = ({ restore, former }) => {
  if (!restore) return { steps: former ? addressChangePlan : setupPlan };
  return restore.earlier ? { steps: returnPlan } : { steps: restorePlan, warnings: restoreWarnings };
};

/**
 * Corrects the result of the step "database", which checked this node's own server. The restored server has yet to admit the service nodes,
 * which only xcatd knows.
 */
function withAccess(plan: StepPlan, context: SetupContext): StepPlan {
  const isPending = context.database !== 'sqlite' && mustRunXcatHere(context) && !context.journal.isDone('database');
  if (!isPending) return plan;
  const grant = StepPlan.todo(`grant the nodes and service nodes access to ${context.database}`);
  // On the active node the step has seen the pair's server, which hides this node's own.
  if (isPreview(context) && dataSetInUse()) return grant;
  return plan.state === 'impossible' || isFromDump(context) ? plan : grant;
}

async function withUnrestoredResources(plan: StepPlan, context: SetupContext): Promise<StepPlan> {
  return { ...plan, warnings: [...(plan.warnings ?? []), ...(await lostResourceWarnings(context))] };
}

/** Makes the step follow site.externaldns of the restored tables, and not that of this node's own. */
function withRestoredDns(step: Step): Step {
  const restored = async (context: SetupContext): Promise<SetupContext> => {
    const { externalDns = false } = await restoredSite(restoreDetails(context));
    return { ...context, hasExternalDns: externalDns };
  };
  return {
    ...step,
    check: async (context) => step.check(await restored(context)),
    run: async (work) => step.run?.({ ...work, context: await restored(work.context) }),
  };
}

/** Makes the step use the host keys in the shared directory, as on a joining node. */
function withSavedKeys(step: Step): Step[] {
  const run: Step['run'] = async (work) => step.run?.({ ...work, context: { ...work.context, mode: 'join' } });
  return [{ ...step, run }];
}

const otherDatabasesWarning = warning(
  "not restored: the other databases in the pair's database server, such as Slurm's",
  'if that server still runs, dump them before the restore, and load them afterwards',
);

/** The pair's data hides this node's own xCAT, so a plan that is made before the stop cannot tell whether the tables are migrated. */
function passwordWarnings(context: SetupContext): Message[] {
  const variable = provisionerFor(context.database)?.passwordVariable ?? '';
  if (!isPreview(context) || context.options.databasePasswordFile !== undefined || process.env[variable]) return [];
  return [
    warning(
      `the restore will need a password for xCAT's database account, if the xCAT on the disk of ${context.node} uses SQLite`,
      'give it one with --database-password-file; it need not be the present one',
    ),
  ];
}

/** What a restore does not bring back, or brings back differently. */
export function restoreWarnings(context: SetupContext): Message[] {
  const { node, database, versions } = context;
  const { backup, warnings: ofChoice = [] } = restoreDetails(context);
  const localPaths = attachmentPaths(localPathsContext(context)).filter(
    (path) => !isDatabaseServerPath(path, database),
  );
  const warnings: Message[] = [...ofChoice, ...missingDataWarnings(restoreDetails(context), localPaths, node)];
  if (!backup) {
    return [
      ...warnings,
      `a dump has only the tables: the certificates and ssh keys are those of ${node}, which compute and service nodes may not know; DNS and DHCP are regenerated, without leases, dynamic records and manual changes`,
      ...(database === 'sqlite' ? [] : [otherDatabasesWarning, ...passwordWarnings(context)]),
    ];
  }
  warnings.push(...storageWarnings(backup.options, context));
  warnings.push(...features.toReversed().flatMap((feature) => feature.notRestored?.(backup, context) ?? []));
  const { xcatVersion, databaseVersion, distribution } = backup.versions;
  if (xcatVersion !== versions.xcatVersion)
    warnings.push(
      warning(
        `the backup was made with xCAT ${xcatVersion}, ${node} has ${versions.xcatVersion}`,
        remedy`afterwards, run ${{ command: 'xcatconfig -u' }}`,
      ),
    );
  if (database !== 'sqlite' && !matchesBackupVersions(context))
    warnings.push(
      `not restored: the configuration of ${database} ${databaseVersion} on ${distribution}; it is in server.tar`,
    );
  return warnings;
}

/**
 * Names the storage options of the backup that a new pair will lack. They are not taken over for another directory or disk, to which they
 * may not apply, and --drbd never is. A registered pair keeps its own storage resources.
 */
function storageWarnings(saved: OptionTexts, context: SetupContext): Message[] {
  const { registered, filesystem, after, directory } = context;
  if (registered || after !== undefined) return [];
  if (filesystem) {
    const lacking = lackingDiskOptions(saved, context).join(' ');
    return lacking ? [warning(`not restored: ${lacking}`, 'give whichever of these the new storage needs')] : [];
  }
  const dropped = (['drbd', 'device', 'fstype', 'mountOptions', 'after'] as const)
    .filter((name) => saved[name] !== undefined)
    .map((name) => `--${optionKey(name)} ${shellWord(saved[name] ?? '')}`);
  if (dropped.length === 0) return [];
  return [
    warning(
      `not restored: ${dropped.join(' ')}, so the cluster will neither mount ${directory} nor wait for it`,
      'unless that directory is network storage that both hosts mount themselves, give --device, --drbd or --after',
    ),
  ];
}

/** The options of the backup that would also apply to the disk of the new pair, and that it does not have. */
function lackingDiskOptions(saved: OptionTexts, { filesystem, options }: SetupContext): string[] {
  const { drbdAddresses = [], fstype, mountOptions } = saved;
  const isDrbd = options.drbd !== undefined;
  const lacking: string[] = [];
  if (isDrbd && !options.drbdAddresses?.length) lacking.push(...drbdAddresses.map((one) => `--drbd-address ${one}`));
  if (isDrbd && fstype !== undefined && fstype !== filesystem?.type) lacking.push(`--fstype ${fstype}`);
  if (mountOptions !== undefined && filesystem?.options === undefined)
    lacking.push(`--mount-options ${shellWord(mountOptions)}`);
  return lacking;
}
