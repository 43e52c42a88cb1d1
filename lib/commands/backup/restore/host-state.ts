import { mustRunXcatHere } from '../../../changes/runner/membership';
import { type Step, StepPlan } from '../../../changes/runner/step';
import { Deadline } from '../../../ocf/deadline';
import type { RestoreRequest } from '../../../options';
import {
  copyIndex,
  intactStore,
  prepareIndexForNewHosts,
  rebuildIndex,
} from '../../../resources/host-files/continuation';
import { settleInChild } from '../../../resources/host-files/report';
import { rootKeyRecordNames } from '../../../resources/saved-state/root-keys';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { exportsRecordName } from '../../../resources/services/nfs/exports';
import { timeRecordName } from '../../../resources/services/ntp/time-config';
import { hostKeysRecordName } from '../../../resources/services/ssh';

// What belongs to the hosts stays as it is in a restore: their accounts, files and keys. Its records are among those that go back.

const hostRecordNames = [...rootKeyRecordNames, hostKeysRecordName, exportsRecordName, timeRecordName];
const recordsMs = 600_000;

/** Puts the present records, which have been set aside, in the place of the old ones in `target`. @throws Error; Failure `storage-*`. */
export async function keepHostState({ aside, hasSameHosts }: RestoreRequest, target: string): Promise<void> {
  const deadline = Deadline.in(recordsMs);
  if (!hasSameHosts) return prepareIndexForNewHosts(target, deadline);
  if (!aside) return rebuildIndex(target, deadline);
  const present = intactStore(aside.place);
  await (present ? copyIndex(present, target, deadline) : rebuildIndex(target, deadline));
  for (const name of hostRecordNames) {
    const value = await savedStateIn(aside.place, deadline)
      .read(name)
      // It may be what is damaged.
      .catch(() => undefined);
    if (value !== undefined) await savedStateIn(target, deadline).write(name, value);
  }
}

/** Does what a takeover would. The cluster may start on the other host, which must not get the backup's versions of what this one knows. */
export const settleHostStep: Step = {
  id: 'restore-host',
  name: "the host's accounts and files",
  title: ({ node }) => `the restored data has the present accounts and files of ${node}`,
  applies: ({ options }) => options.restore?.hasSameHosts === true,

  async check(context) {
    if (!mustRunXcatHere(context)) return StepPlan.done('saved by an earlier run');
    return StepPlan.todo(`save what ${context.node} has changed or deleted, and install what it lacks`);
  },

  async run({ context: { node }, warn, stop }) {
    const failure = await settleInChild('save', Deadline.in(recordsMs), stop);
    if (failure) warn(`the files of ${node} are saved only when it is the active node: ${failure}`);
  },
};
