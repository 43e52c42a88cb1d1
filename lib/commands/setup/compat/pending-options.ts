import { type Step, StepPlan } from '../../../changes/runner/step';
import { deletePropertySet, propertySets, readPropertySet } from '../../../cluster/property-set';
import type { OptionTexts } from '../../../options';
import { queryCib } from '../../../pacemaker/access';
import type { Cib } from '../../../pacemaker/cib';
import { optionKey, optionRowsHaving } from '../read-options';

// Earlier releases registered the group with the last node. Until then, release e528c78 kept the first node's options in a property set,
// under the keys of /etc/xcatha.conf. The values of a repeated option are numbered: fence-1, fence-2.

/** The options in that set; undefined if the cluster has none. */
export function readPendingOptions(cib: Cib): OptionTexts | undefined {
  const values = readPropertySet(cib, propertySets.pendingOptions);
  if (!values) return undefined;
  return Object.fromEntries(
    optionRowsHaving('remembered').map(([name, row]) => {
      const key = optionKey(name);
      if (!row.flags.includes('<')) return [name, values[key] === 'true' ? !row.default : undefined];
      if (!row.repeats) return [name, values[key]];
      const numbered = new RegExp(`^${key}-\\d+$`);
      const texts = Object.entries(values).flatMap(([other, text]) => (numbered.test(other) ? text : []));
      return [name, texts.length > 0 ? texts : undefined];
    }),
  );
}

/** Deletes the set, once the registered group has the options. */
export const deleteOldOptionsStep: Step = {
  id: 'options',
  name: 'the options of an earlier release',
  title: () => 'the options that an earlier release left in the cluster are deleted',

  async check() {
    if (!readPropertySet(await queryCib(), propertySets.pendingOptions)) return StepPlan.unneeded('there are none');
    return StepPlan.todo(`delete the property set ${propertySets.pendingOptions}`);
  },

  run: () => deletePropertySet(propertySets.pendingOptions),

  /** Only the step of release e528c78, which wrote the set, leaves a memo. */
  undo: () => deletePropertySet(propertySets.pendingOptions),
};
