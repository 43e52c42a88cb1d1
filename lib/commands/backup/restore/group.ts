import { join } from 'node:path';
import { FollowUpFailure } from '../../../changes/runner/refusal';
import type { RunContext } from '../../../changes/runner/runner';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { enableGroup, writeTargetRole } from '../../../cluster/change/resource-settings';
import { pinStorage, unpinStorage } from '../../../cluster/change/storage-pin';
import { groupId } from '../../../cluster/configuration/model';
import { network } from '../../../cluster/configuration/resources';
import { memberPrimitives } from '../../../cluster/state/dependencies';
import { disabledResourceIds } from '../../../cluster/state/group';
import { readClusterStatus } from '../../../cluster/state/status';
import { problem, toError } from '../../../findings/finding';
import { crmMonCommand, remedy } from '../../../findings/remedy';
import { readLocalFile } from '../../../host/files/local-file';
import { localOnlyFs, readMounts } from '../../../host/storage/mounts';
import { Journal, type StepId } from '../../../journal/journal';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { queryCib, runToolOk, waitForIdleCluster } from '../../../pacemaker/access';
import { findResource, metaOf, parseCib, primitives } from '../../../pacemaker/cib';
import { localTimeText } from '../../../pacemaker/time';
import { dataSetInUse } from '../../../xcat/attached-data';
import type { RestoreDetails } from './source';

// If the hosts are still set up, the cluster configuration is kept, and the group is only stopped during the restore.

/** Longer than the stop timeouts of all resources together, ms. */
const stopMs = 900_000;

const ownIds = /^xcat-(vip|shareddata|db|services|network|disk|ping|unit)\b|^(fs|drbd)-xcat$/;

export type GroupContext = RunContext & Pick<SetupContext, 'registered'>;

/** The steps that come before the first change of the data. */
const earlySteps: readonly StepId[] = [
  'selinux-policy',
  'drbd',
  'hosts-entry',
  'restore-disk',
  'stop-group',
  'set-aside',
];

/** Whether the journal has any other step, which a rollback has then failed to undo. */
export function hasDataSteps(): boolean {
  return Journal.read()?.entries.some(({ step }) => !earlySteps.includes(step)) ?? false;
}

export async function isGroupStopped(): Promise<boolean> {
  return (await readClusterStatus()).resources.every(({ nodes }) => nodes.length === 0);
}

/** A member's own target-role=Started, which a restart with crmsh leaves, would override that of the group. @throws Failure `cluster-*`. */
export async function disableGroup(): Promise<void> {
  await writeTargetRole(groupId, true);
  const group = findResource(await queryCib(), groupId);
  for (const member of group ? memberPrimitives(group) : []) {
    const isStarted = /^started$/i.test(metaOf(member)['target-role'] ?? '');
    if (isStarted) await writeTargetRole(member.attributes.id ?? '', false, {}, '--force');
  }
}

/** The first line of the plan of a restore that replaces data. */
export function outageText({ backup, earlier, path }: RestoreDetails): string {
  const ofOther = earlier ? `the data in ${path}` : 'the tables of the dump';
  const state = backup ? `its state of ${localTimeText(Date.parse(backup.created) / 1000)}` : ofOther;
  return `the management node goes down, and back to ${state}`;
}

/** Stops the group. Otherwise Pacemaker would keep trying to start it, on partly restored data. */
export const stopGroupStep: Step<{ readonly wasStopped: boolean; readonly node?: string }, GroupContext> = {
  id: 'stop-group',
  name: `the stop of ${groupId}`,
  title: () => `the group ${groupId} is stopped`,
  applies: ({ registered }) => registered,

  async check({ journal, options }) {
    if (journal.entry('deactivate') || journal.isDone('put-back')) return StepPlan.done('stopped by an earlier run');
    const restore = options.restore as RestoreDetails;
    return StepPlan.todo(
      ...(restore.aside ? [outageText(restore)] : []),
      ...(restore.aside && !restore.earlier
        ? ["for a mistake in xCAT's tables, use --tables, which needs no outage"]
        : []),
      `stop ${groupId}`,
    );
  },

  async run({ context: { directory, node }, memo, note, stop }) {
    await note({ wasStopped: memo?.wasStopped ?? disabledResourceIds(await queryCib()).includes(groupId), node });
    await pinStorage(node);
    await disableGroup();
    const deadline = Deadline.in(stopMs);
    await waitUntil(async () => stop.aborted || (await isGroupStopped()), deadline, 1000);
    await waitForIdleCluster(deadline.remaining(), stop);
    if (!(await isGroupStopped())) throw toError(problem(`${groupId} has not stopped`, crmMonCommand));
    if (localOnlyFs(readMounts(), directory) === undefined) return;
    const advice = remedy`run ${{ stop: groupId }}, and restore on the node that has it mounted then`;
    throw toError(problem(`the cluster has unmounted ${directory} here meanwhile`, advice));
  },

  async undo({ memo: { wasStopped, node } }) {
    if (Journal.read()?.entry('set-aside')) throw new Error('it stays stopped while its data is set aside');
    if (dataSetInUse() && hasDataSteps())
      throw new Error('it stays stopped while incomplete data is attached on this node');
    if (!wasStopped) await enableGroup(groupId);
    if (node !== undefined) await unpinStorage(node);
  },
};

/** The last step. Its failure rolls nothing back, since the data is complete. */
export const startGroupStep: Step<unknown, GroupContext> = {
  id: 'start-group',
  name: `the start of ${groupId}`,
  title: () => `the cluster may start ${groupId}`,
  applies: ({ registered }) => registered,

  check: async () => StepPlan.todo(`clear the failures of ${groupId} and ${network.name}`, `start ${groupId}`),

  async run({ context, warn }) {
    try {
      for (const id of [groupId, network.name]) await runToolOk('crm_resource', ['--cleanup', '--resource', id], {});
      await enableGroup(groupId);
    } catch (error) {
      const advice = ['fix the cause, then run', { cleanup: groupId }, { cleanup: network.name }, { start: groupId }];
      const evidence = `the data is restored, but ${groupId} is not started: ${errorText(error)}`;
      throw new FollowUpFailure(problem(evidence, advice));
    } finally {
      // Not earlier: a run that is killed can only be continued where the storage is.
      await unpinStorage(context.node).catch((error: unknown) =>
        warn(`the constraint that holds the storage on ${context.node} is left: ${errorText(error)}`),
      );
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
