import { isNewHost } from '../../../changes/runner/membership';
import { type RemovalStep, type SetupContext, type Step, type StepIo, StepPlan } from '../../../changes/runner/step';
import { type Message, shortListText, warning } from '../../../findings/finding';
import { hasSelinux } from '../../../host/files/atomic-file';
import {
  addEquivalences,
  equivalenceFile,
  hasEquivalences,
  hiddenContexts,
  missingEquivalences,
  removeEquivalences,
} from '../../../host/selinux/equivalence';
import { hidesLabels, holdsLabels } from '../../../host/selinux/file-systems';
import { selinuxMode } from '../../../host/selinux/mode';
import { hostPolicy, servedTrees } from '../../../inspection/facts/selinux';
import { isOrWillBeEnforcing, storageWithoutLabelsFinding } from '../../../inspection/rules/selinux';
import { errorText } from '../../../ocf/failure';
import {
  forgetModule,
  installModule,
  isModuleCurrent,
  moduleName,
  pathsLabelledByModule,
  removeModule,
  wasModuleInstalled,
} from '../../../resources/services/policy-module';
import { mislabelledPaths, relabel } from '../../../xcat/labels';

// These steps run on a permissive host too, so that the site can make it enforcing at any time.

interface PolicyMemo {
  readonly directory: string;
  /** No earlier set-up has installed the module, so a rollback removes it. */
  readonly isNew: boolean;
}

export const selinuxPolicyStep: Step<PolicyMemo> = {
  id: 'selinux-policy',
  name: 'the SELinux module',
  title: () => "the SELinux policy has xcatha's module",
  applies: hasSelinux,

  async check(context) {
    const { directory } = context;
    const mode = selinuxMode();
    const faults = isOrWillBeEnforcing(mode) && lacksLabels(context) ? [storageWithoutLabelsFinding(directory)] : [];
    // A host that is set up must still be able to change its storage.
    if (faults.length > 0 && mode === 'enforcing' && isNewHost(context)) return StepPlan.impossible(...faults);
    const { hasModule, hasEquivalence, mislabelled } = await hostPolicy(directory);
    const plan = [
      ...(hasModule ? [] : [`install the policy module ${moduleName}`]),
      ...(hasEquivalence ? [] : [`label the paths in ${directory} like those in /, by a rule in ${equivalenceFile()}`]),
      ...(hasModule && mislabelled.length === 0 ? [] : [`relabel ${pathsLabelledByModule().join(' and ')}`]),
    ];
    const warnings = [...faults, ...(hasEquivalence ? [] : hiddenContextWarnings(directory))];
    return { ...StepPlan.todoOr(plan, StepPlan.done('it is installed')), warnings };
  },

  async run({ context: { directory }, memo, note, progress, warn, stop }) {
    await note(memo ?? { directory, isNew: !wasModuleInstalled() });
    progress('semodule is building the policy');
    try {
      if (!isModuleCurrent()) await installModule();
    } catch (error) {
      // The pair works without the module for as long as nothing is enforced.
      if (selinuxMode() !== 'permissive') throw error;
      warn(`this host must stay permissive, because its policy does not accept the module: ${errorText(error)}`);
    }
    if (missingEquivalences(directory).length > 0) await addEquivalences(directory);
    await relabel(pathsLabelledByModule(), warn, stop);
  },

  async undo({ memo, warn }) {
    if (memo.isNew) await removePolicy(memo.directory, warn);
  },
};

function hiddenContextWarnings(directory: string): Message[] {
  const patterns = hiddenContexts(directory);
  if (patterns.length === 0) return [];
  return [
    warning(
      `your file contexts for ${shortListText(patterns)} will no longer apply; their files keep their labels until you relabel them`,
      `define them again without ${directory} at the beginning`,
    ),
  ];
}

/** A host to which the active node relays the shared directory does not see the storage, but mounts it with the same options. */
function lacksLabels({ directory, filesystem, relayed }: SetupContext): boolean {
  return hidesLabels(filesystem?.options) || (!relayed && !holdsLabels(directory));
}

export const selinuxLabelsStep: Step = {
  id: 'selinux-labels',
  name: 'the SELinux labels',
  title: ({ directory }) => `the data in ${directory} has its SELinux labels`,
  applies: (context) => hasSelinux() && !context.relayed && !lacksLabels(context),

  async check({ directory, attachments, manifest, newShares, options }) {
    const getsData = !manifest || options.restore !== undefined || newShares.length > 0;
    if (getsData || missingEquivalences(directory).length > 0)
      return StepPlan.todo('relabel the files that need it, but none in the root of an image');
    const mislabelled = await mislabelledPaths(servedTrees(directory, attachments), 'all');
    if (mislabelled.length === 0) return StepPlan.done('they are set');
    return StepPlan.todo(`relabel the files that need it, such as ${shortListText(mislabelled, 3)}`);
  },

  run: ({ context: { directory, attachments }, warn, stop }) =>
    relabel(servedTrees(directory, attachments), warn, stop),
};

export const removeSelinuxPolicyStep: RemovalStep = {
  id: 'selinux-policy',
  title: () => "the SELinux policy no longer has xcatha's module",
  applies: wasModuleInstalled,

  check: async ({ directory }) =>
    StepPlan.todo(
      `remove the policy module ${moduleName}`,
      ...(hasEquivalences(directory) ? [`remove the rule for ${directory} from ${equivalenceFile()}`] : []),
    ),

  run: ({ context, warn }) => removePolicy(context.directory, warn),
};

async function removePolicy(directory: string, warn: StepIo['warn']): Promise<void> {
  await removeEquivalences(directory);
  await removeModule();
  await relabel(pathsLabelledByModule(), warn);
  forgetModule();
}
