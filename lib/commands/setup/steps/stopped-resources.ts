import { FollowUpFailure } from '../../../changes/runner/refusal';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { filesystemId, groupId } from '../../../cluster/configuration/model';
import { memberPrimitives, neededResources } from '../../../cluster/state/dependencies';
import { disabledResourceIds } from '../../../cluster/state/group';
import { type Finding, listText, problem } from '../../../findings/finding';
import { mountAt, readMounts } from '../../../host/storage/mounts';
import { queryCib } from '../../../pacemaker/access';
import { isStoppedByRole } from '../../../pacemaker/cib';

/**
 * The set-up does not start what an administrator has stopped, and does not report success either. A new pair is refused, because its first
 * node would give up its xCAT for a group that cannot start. An existing one gets its changes first, which may be needed for the start.
 */
export const stoppedResourcesStep: Step = {
  id: 'not-stopped',
  name: 'the stopped resources',
  title: () => 'no resource of the management node is stopped',
  // A restore begins with the group stopped.
  applies: ({ options }) => !options.restore,

  async check(context) {
    const found = await stoppedResourcesProblem(context);
    if (!found) return StepPlan.unneeded('none is');
    return context.registered ? StepPlan.todo(`fail while ${found.evidence}`) : StepPlan.impossible(found);
  },

  async run({ context }) {
    const found = await stoppedResourcesProblem(context);
    if (found) throw new FollowUpFailure(found);
  },
};

async function stoppedResourcesProblem(context: SetupContext): Promise<Finding | undefined> {
  const { after, filesystem, directory } = context;
  const cib = await queryCib();
  const storage = after?.split(':')[0] ?? (filesystem && filesystemId);
  const stoppedBelow = (id: string) =>
    neededResources(cib, id)
      .flatMap((resource) => [resource, ...memberPrimitives(resource)])
      .filter(isStoppedByRole)
      .flatMap(({ attributes }) => attributes.id ?? []);
  const ofStorage = storage ? stoppedBelow(storage) : [];
  const ids = [...new Set([...ofStorage, ...stoppedBelow(groupId), ...disabledResourceIds(cib)])];
  if (ids.length === 0) return undefined;
  // The cluster may start the storage on the other node.
  const isMountedByHand = ofStorage.length > 0 && mountAt(readMounts(), directory) !== undefined;
  return problem(`an administrator has stopped ${listText(ids)}, which the management node needs`, [
    isMountedByHand ? `unmount ${directory}, and then run` : 'run',
    ...ids.map((id) => ({ start: id })),
  ]);
}
