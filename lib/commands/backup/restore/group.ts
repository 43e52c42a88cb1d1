import { join } from 'node:path';
import { mustRunXcatHere } from '../../../changes/runner/membership';
import { FollowUpFailure } from '../../../changes/runner/refusal';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { enableGroup, writeTargetRole } from '../../../cluster/change/resource-settings';
import { groupId } from '../../../cluster/configuration/model';
import { network } from '../../../cluster/configuration/resources';
import { disabledResourceIds } from '../../../cluster/state/group';
import { readClusterStatus } from '../../../cluster/state/status';
import { problem, toError } from '../../../findings/finding';
import { crmMonCommand, remedy } from '../../../findings/remedy';
import { readLocalFile } from '../../../host/files/local-file';
import { localOnlyFs, readMounts } from '../../../host/storage/mounts';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib, runToolOk, waitForIdleCluster } from '../../../pacemaker/access';
import { findResource, parseCib, primitives } from '../../../pacemaker/cib';
import { dataSetInUse } from '../../../xcat/attached-data';

// If the hosts are still set up, the cluster configuration is kept, and the group is only stopped during the restore.

/** Longer than the stop timeouts of all resources together, ms. */
const stopMs = 900_000;

const ownIds = /^xcat-(vip|shareddata|db|services|network|disk|ping|unit)\b|^(fs|drbd)-xcat$/;

/** Stops the group. Otherwise Pacemaker would keep trying to start it, on partly restored data. */
export const stopGroupStep: Step<{ readonly wasStopped: boolean }> = {
  id: 'stop-group',
  name: `the stop of ${groupId}`,
  title: () => `the group ${groupId} is stopped`,
  applies: ({ registered }) => registered,

  async check(context) {
    return mustRunXcatHere(context) ? StepPlan.todo(`stop ${groupId}`) : StepPlan.done('stopped by an earlier run');
  },

  async run({ context: { directory }, memo, note, stop }) {
    await note(memo ?? { wasStopped: disabledResourceIds(await queryCib()).includes(groupId) });
    await writeTargetRole(groupId, true);
    const deadline = Deadline.in(stopMs);
    const isStopped = async () => (await readClusterStatus()).resources.every(({ nodes }) => nodes.length === 0);
    await waitUntil(async () => stop.aborted || (await isStopped()), deadline, 1000);
    await waitForIdleCluster(deadline.remaining(), stop);
    if (!(await isStopped())) throw toError(problem(`${groupId} has not stopped`, crmMonCommand));
    if (localOnlyFs(readMounts(), directory) === undefined) return;
    const advice = remedy`run ${{ stop: groupId }}, and restore on the node that has it mounted then`;
    throw toError(problem(`the cluster has unmounted ${directory} here meanwhile`, advice));
  },

  async undo({ memo: { wasStopped } }) {
    if (dataSetInUse()) throw new Error('it stays stopped while incomplete data is attached on this node');
    if (!wasStopped) await enableGroup(groupId);
  },
};

/** The last step. Its failure rolls nothing back, since the data is complete. */
export const startGroupStep: Step = {
  id: 'start-group',
  name: `the start of ${groupId}`,
  title: () => `the cluster may start ${groupId}`,
  applies: ({ registered }) => registered,

  check: async () => StepPlan.todo(`clear the failures of ${groupId} and ${network.name}`, `start ${groupId}`),

  async run() {
    try {
      for (const id of [groupId, network.name]) await runToolOk('crm_resource', ['--cleanup', '--resource', id], {});
      await enableGroup(groupId);
    } catch (error) {
      const advice = ['fix the cause, then run', { cleanup: groupId }, { cleanup: network.name }, { start: groupId }];
      const evidence = `the data is restored, but ${groupId} is not started: ${errorText(error)}`;
      throw new FollowUpFailure(problem(evidence, advice));
    }
  },
};

/**
 * On a new cluster, returns a warning for each of the site's own resources, which the backup has only for reference. Fencing devices are
 * skipped, since the set-up already requires fencing.
 */
export async function lostResourceWarnings({ options: { restore } }: SetupContext): Promise<string[]> {
  const file = join(restore?.path ?? '', 'cib.xml');
  const saved = restore?.backup && readLocalFile(file);
  if (!saved) return [];
  const current = await queryCib();
  return primitives(await parseCib(saved))
    .map(({ attributes }) => attributes)
    .filter(({ id = '', class: standard }) => standard !== 'stonith' && !ownIds.test(id) && !findResource(current, id))
    .map(({ id }) => `not restored: the cluster resource ${id} and its constraints; they are in ${file}`);
}
