import { isAwaitingNodes, isNoNodeAllowed } from '../../../changes/runner/membership';
import { type RemovalStep, type Step, StepPlan } from '../../../changes/runner/step';
import { deviceToGuard } from '../../../cluster/state/disk-guard';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib } from '../../../pacemaker/access';
import { hasGuard, isGuardCurrent, removeGuard, updateGuard } from '../../../resources/shared-data/disk-guard';

const guardMs = 30_000;

/** There is nothing to undo: the guard follows the registration, which is not rolled back either. */
export const guardDiskStep: Step = {
  id: 'disk-guard',
  name: 'the guard of the shared disk',
  title: ({ node }) => `the shared disk is read-only on ${node} unless the cluster has started it there`,
  applies: ({ filesystem, options }) =>
    hasGuard() || (options.drbd === undefined && !!filesystem?.device.startsWith('/dev/')),

  async check(context) {
    const device = deviceToGuard(await queryCib({ deadline: Deadline.in(guardMs) }));
    const awaitsRegistration = isNoNodeAllowed(context) && !isAwaitingNodes(context);
    if (!awaitsRegistration && isGuardCurrent(device)) return StepPlan.done('the guard needs no change');
    return StepPlan.todo('update /etc/xcatha.disk, its udev rule, and the read-only flag of the device');
  },

  /** The node is set up by now, so a failure is only a warning. */
  async run({ warn }) {
    const deadline = Deadline.in(guardMs);
    await queryCib({ deadline })
      .then((cib) => updateGuard(deviceToGuard(cib), deadline))
      .catch((error: unknown) => warn(`the shared disk is not guarded yet: ${errorText(error)}`));
  },
};

export const removeDiskGuardStep: RemovalStep = {
  id: 'remove-disk-guard',
  title: ({ node }) => `the shared disk is writable on ${node}`,
  applies: hasGuard,
  check: async () =>
    StepPlan.todo('clear the read-only flag of the device, and remove /etc/xcatha.disk and its udev rule'),
  run: () => removeGuard(Deadline.in(guardMs)),
};
