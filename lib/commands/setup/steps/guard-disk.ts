import { isAwaitingNodes, isNoNodeAllowed } from '../../../changes/runner/membership';
import { type RemovalStep, type Step, StepPlan } from '../../../changes/runner/step';
import { parseStorage } from '../../../cluster/configuration/storage';
import { deviceToGuard, plainDiskMount } from '../../../cluster/state/disk';
import { Deadline, pollUntil } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib } from '../../../pacemaker/access';
import { nodeAttributes, readAttribute } from '../../../pacemaker/node-attributes';
import {
  hasGuard,
  isGuardCurrent,
  removeGuard,
  reportGuard,
  updateGuard,
} from '../../../resources/shared-data/disk-guard';

const guardMs = 30_000;
/** xcatha-compare may run for 180 s, and starts again 20 s later. */
const otherNodesMs = 240_000;

/** There is nothing to undo: the guard follows the registration, which is not rolled back either. */
export const guardDiskStep: Step = {
  id: 'disk-guard',
  name: 'the guard of the shared disk',
  title: ({ node }) => `the shared disk is read-only on ${node} unless the cluster has started it there`,
  applies: ({ after, filesystem, options }) =>
    hasGuard() || after !== undefined || (options.drbd === undefined && !!filesystem?.device.startsWith('/dev/')),

  async check(context) {
    const cib = await queryCib({ deadline: Deadline.in(guardMs) });
    const device = deviceToGuard(cib);
    if (context.after !== undefined && !hasGuard() && !device && !plainDiskMount(cib, parseStorage(context.after).id))
      return StepPlan.unneeded(`${context.after} is no plain Filesystem resource on a disk`);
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
  run: () => removeGuard(Deadline.in(guardMs)).then(reportGuard),
};

/** The Filesystem resource outlasts the removal, which holds it here until its last step. On a guarded node it would mount read-only. */
export const awaitOtherGuardsStep: RemovalStep = {
  id: 'other-disk-guards',
  title: () => 'the shared disk is writable on the other nodes',
  applies: ({ takesData }) => takesData,

  async check({ node }) {
    const others = await otherGuardedNodes(node);
    if (others.length === 0) return StepPlan.unneeded('none guards it');
    return StepPlan.todo(`wait until ${others.join(', ')} has ended its guard`);
  },

  async run({ context, stop, warn }) {
    const isOver = (nodes: string[]) => nodes.length === 0 || stop.aborted;
    const left = await pollUntil(() => otherGuardedNodes(context.node), isOver, Deadline.in(otherNodesMs), 1000);
    stop.throwIfAborted();
    for (const node of left)
      warn(`${node} can mount the shared disk only read-only: run xcatha-setup remove there now`);
  },
};

async function otherGuardedNodes(self: string): Promise<string[]> {
  const reports = await readAttribute(nodeAttributes.diskGuard, Deadline.in(guardMs));
  return [...reports.keys()].filter((node) => node !== self);
}
