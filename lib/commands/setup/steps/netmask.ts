import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { deleteRestartPreference, restartPreferenceId, withPreferredNode } from '../../../cluster/change/main-address';
import { groupId } from '../../../cluster/configuration/model';
import { vip } from '../../../cluster/configuration/resources';
import { readClusterStatus } from '../../../cluster/state/status';
import { netmaskPage } from '../../../inspection/rules/netmask';
import { queryCib, waitForIdleCluster } from '../../../pacemaker/access';
import { findConstraint } from '../../../pacemaker/cib';

/** Longer than the stops and starts of all resources together, ms. */
const restartMs = 1_800_000;

const tablesWarning = `this changes neither xCAT's networks table nor DHCP and DNS: give them the new netmask afterwards, as ${netmaskPage} describes`;

/** Makes the registration announce the restart that a new prefix length causes, keep the group on its node, and wait for it. */
export function withNetmaskRestart<Memo>(step: Step<Memo>): Step<Memo> {
  return {
    ...step,

    async check(context) {
      const plan = await step.check(context);
      if (plan.state !== 'todo' || !restartsAddress(context)) return plan;
      if ((await readClusterStatus()).resources.some(({ managed }) => !managed))
        return StepPlan.impossible(
          'a new netmask needs a restart, which Pacemaker does not do now: end the maintenance',
        );
      const restarts = context.newNetmasks.map((id) =>
        id === vip.name ? `Pacemaker restarts ${groupId}: all services are down meanwhile` : `Pacemaker restarts ${id}`,
      );
      const warnings = [...(plan.warnings ?? []), tablesWarning];
      return { ...plan, ...StepPlan.todo(...plan.plan, ...restarts), warnings, stopsServices: true };
    },

    async run(work) {
      const { context, stop, warn } = work;
      if (!restartsAddress(context)) return step.run?.(work);
      await withPreferredNode(context.activeOn, async () => {
        await step.run?.(work);
        await waitForIdleCluster(restartMs, stop);
      });
      if ((await readClusterStatus()).activeNode === undefined)
        warn('the management node does not run yet: xcatha-setup status says why');
    },
  };
}

/** Finishes the restart of a run that was killed, on this node or the other. */
export const finishRestartStep: Step = {
  id: 'finish-restart',
  name: `the restart of ${groupId}`,
  title: () => `the interrupted restart of ${groupId} is finished`,
  applies: ({ registered }) => registered,

  async check() {
    if (!findConstraint(await queryCib(), restartPreferenceId)) return StepPlan.unneeded('none was interrupted');
    return StepPlan.todo(`wait for the cluster, and delete the constraint ${restartPreferenceId}`);
  },

  async run({ stop }) {
    await waitForIdleCluster(restartMs, stop);
    await deleteRestartPreference();
  },
};

function restartsAddress(context: SetupContext): context is SetupContext & { readonly activeOn: string } {
  return context.activeOn !== undefined && context.newNetmasks.length > 0;
}
