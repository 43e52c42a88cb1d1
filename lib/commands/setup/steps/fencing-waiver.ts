import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { hasWaiver } from '../../../cluster/fencing/waiver';
import { deletePropertySet, propertySets, putPropertySet } from '../../../cluster/property-set';
import { queryCib } from '../../../pacemaker/access';

/** Records an explicit --no-fencing, and withdraws that once the cluster has fencing. Like the registration, it is not rolled back. */
export const fencingWaiverStep: Step = {
  id: 'no-fencing',
  name: 'the record of --no-fencing',
  title: () => 'the cluster records whether it is meant to run without fencing',
  applies: (context) => context.options.fencing || isWaived(context),

  async check({ options }) {
    const isRecorded = hasWaiver(await queryCib());
    if (options.fencing && !isRecorded) return StepPlan.unneeded('it has fencing');
    if (!options.fencing && isRecorded) return StepPlan.done('--no-fencing is recorded');
    return StepPlan.todo(`${isRecorded ? 'delete' : 'add'} the property set ${propertySets.noFencing}`);
  },

  run: ({ context }) =>
    context.options.fencing
      ? deletePropertySet(propertySets.noFencing)
      : putPropertySet(propertySets.noFencing, { accepted: 'true' }),
};

/** On a registered group, the option may have been inferred from the cluster's property. */
function isWaived({ registered, options, journal }: SetupContext): boolean {
  const isGiven = [options, journal.options].some(({ given }) => given?.includes('fencing'));
  return isGiven || (options.restore !== undefined && !registered);
}
