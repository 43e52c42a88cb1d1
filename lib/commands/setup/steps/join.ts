import { isDeepStrictEqual } from 'node:util';
import { askActiveNode } from '../../../changes/runner/relay/active-node';
import { type RemovalStep, type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { removeFromStorage } from '../../../changes/transfer/file-operations';
import { leaveSharedDirectory } from '../../../changes/transfer/leaving';
import { unpinStorage } from '../../../cluster/change/storage-pin';
import { deleteDataSetProperties, propertySets } from '../../../cluster/property-set';
import { extraVipsToRecord } from '../../../features/extra-vips/steps';
import { removeFile } from '../../../host/files/atomic-file';
import { discardOriginalFiles } from '../../../host/files/original-files';
import { isActive, startTriggers, stopTrigger } from '../../../host/programs/units';
import { clearDataSetMembership } from '../../../journal/removal-progress';
import { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import { queryNodeGuarantee } from '../../../pacemaker/fencing/node-state';
import { compareTimer, refreshReport, stopComparing } from '../../../readiness/comparison/refresh';
import { readHeaders, reportKey } from '../../../readiness/comparison/report';
import { clearFailedDrill } from '../../../readiness/failed-drill';
import { release } from '../../../release';
import { hostRecordFile } from '../../../resources/host-files/host-record';
import {
  installKeaHook,
  isKeaHookOutdated,
  keaHookFile,
  removeKeaHook,
} from '../../../resources/services/dhcp/kea-hook';
import {
  installCommandGuard,
  outdatedGuardFiles,
  removeCommandGuard,
} from '../../../resources/services/xcatd/command-guard';
import { forgetGeneration } from '../../../resources/shared-data/generation';
import { localSetId, writeLocalSetId } from '../../../xcat/records/local-data-set';
import { latestNodeList } from '../../../xcat/records/management-hosts';
import { type NodeRecord, nodeRecordFile } from '../../../xcat/records/node-record';
import { nightlyTimer } from '../../settings/nightly-backup';
import { planNightlyBackup } from '../nightly-backup';
import { putNodeRecord } from '../node-records';
import { recordedOptions } from '../resolve-options';

const hostOperationMs = 30_000;

/** Clears the failures that keep a resource from starting (daemons/retry.ts). It runs on every node that is set up. */
const retryTimer = 'xcatha-retry.timer';
const timers = [retryTimer, compareTimer, nightlyTimer] as const;

interface JoinMemo {
  readonly record: string;
  /** What was recorded of this node before, by an earlier set-up. */
  readonly before?: NodeRecord | undefined;
  /** The set that this node belonged to before. */
  readonly set: string | undefined;
  /** This node's name, if the active node writes the record on its behalf. */
  readonly relayedFor?: string | undefined;
}

/** Records this node as one of the set's nodes, on the shared directory and on its own disk. */
export const joinDataSetStep: Step<JoinMemo> = {
  id: 'join',
  name: 'the node record',
  title: ({ node, set, mode }) => `${node} has joined ${mode === 'create' ? 'the new data set' : `data set ${set}`}`,

  async check(context) {
    const { records, node, set, owner, registered, mode, clusterNodes } = context;
    // A node of a former cluster can neither be running a set-up nor be fenced. The first start checks whether it is still alive.
    const isKnown = owner !== undefined && clusterNodes.includes(owner.node);
    const isAtWork = isKnown && (owner.state === 'held' || !records.some((record) => record.node === owner.node));
    const owned = mode === 'join' && !registered && isAtWork && owner.node !== node;
    if (owned && !(await queryNodeGuarantee(owner.node, 'dead', Deadline.in(hostOperationMs)))) {
      return StepPlan.impossible(
        `xcatha-setup is still running on ${owner.node}, or was killed there: let it finish there first; if that host is lost, try again when the cluster has fenced it`,
      );
    }
    const { joined: _when, ...found } = records.find((record) => record.node === node) ?? {};
    const wanted: unknown = JSON.parse(JSON.stringify(recordOf(context)));
    // Later runs inherit the list of the newest record, which may be another node's.
    const isListInForce = isDeepStrictEqual(latestNodeList(records), context.nodes);
    const isEntered = isDeepStrictEqual(found, wanted) && isListInForce && localSetId() === set;
    const areActive = await Promise.all(timers.map((timer) => isActive(timer, Deadline.in(hostOperationMs))));
    const stopped = timers.filter((_timer, index) => !areActive[index]);
    const nightly = await planNightlyBackup(context, stopped.includes(nightlyTimer));
    if (nightly.problems.length > 0) return StepPlan.impossible(...nightly.problems);
    const guardFiles = outdatedGuardFiles().map(({ file }) => file);
    const lacksKeaHook = isKeaHookOutdated();
    if (isEntered && !lacksKeaHook && stopped.length + guardFiles.length === 0)
      return StepPlan.done(`${nodeRecordFile(context.directory, node).path} is up to date`);
    return StepPlan.todo(
      ...(isEntered ? [] : [`write ${nodeRecordFile(context.directory, node).path} and /var/lib/xcatha/set.json`]),
      ...guardFiles.map((file) => `write ${file}, so that xCAT's commands fail while this node is passive`),
      ...(lacksKeaHook ? [`write ${keaHookFile}, so that makedhcp gives Kea the virtual addresses`] : []),
      ...stopped.map((timer) => `systemctl start ${timer}`),
      ...nightly.plan,
    );
  },

  async run({ context, note, memo }) {
    const { directory, node, relayed } = context;
    const before = context.records.find((record) => record.node === node);
    await note(
      memo ?? { record: nodeRecordFile(directory, node).path, before, set: localSetId(), relayedFor: relayed && node },
    );
    await writeLocalSetId(context.set);
    const record = { ...recordOf(context), joined: Math.floor(Date.now() / 1000) };
    await (relayed ? askActiveNode(node, 'record', { record }) : putNodeRecord(directory, node, record));
    await installCommandGuard();
    await installKeaHook();
    // At boot they start together with Pacemaker.
    await startTriggers(timers, Deadline.in(hostOperationMs));
    if (before) await succeeds(replaceOldReport(node));
  },

  async undo({ memo: { record, before, set, relayedFor }, warn }) {
    const keep = (error: unknown) => warn(`${record} may stay as this run wrote it: ${errorText(error)}`);
    if (relayedFor !== undefined) await askActiveNode(relayedFor, 'record', { record: before }).catch(keep);
    else if (before) await nodeRecordFile(before.directory, before.node).write(before, Deadline.in(hostOperationMs));
    else await removeFromStorage(record);
    await writeLocalSetId(set);
    if (set !== undefined) return;
    await endDutiesOfMember();
    removeFile(hostRecordFile);
  },
};

/** While the report of an earlier release is published, no check asks this node, and an upgrade ends with a check. */
export async function replaceOldReport(node: string): Promise<void> {
  const headers = await readHeaders(reportKey(), Deadline.in(hostOperationMs));
  if (headers.get(node) === 'other-release') await refreshReport('timer');
}

async function endDutiesOfMember(): Promise<void> {
  removeCommandGuard();
  removeKeaHook();
  await stopTrigger(nightlyTimer, Deadline.in(hostOperationMs));
  await stopTrigger(retryTimer, Deadline.in(hostOperationMs));
  await stopComparing(Deadline.in(hostOperationMs));
}

/** What joinDataSetStep has to do, apart from recording the versions, accounts and addresses, which change without any set-up. */
export function joinPlanApartFromHostFacts(context: SetupContext): Promise<StepPlan> {
  const { node, versions, accounts, ownAddresses: addresses } = context;
  const updated = (record: NodeRecord): NodeRecord =>
    JSON.parse(JSON.stringify({ ...record, ...versions, accounts, addresses }));
  const records = context.records.map((record) => (record.node === node ? updated(record) : record));
  return joinDataSetStep.check({ ...context, records });
}

function recordOf(context: SetupContext): NodeRecord {
  const { node, set, versions, address, filesystem } = context;
  const tuneCluster = context.options.tuneCluster ?? context.records.find((one) => one.node === node)?.tuneCluster;
  return {
    node,
    set,
    release,
    marksAcceptance: true,
    ...versions,
    ...recordedOptions(context),
    prefix: address.prefix,
    nic: address.nic,
    filesystem,
    extraVips: extraVipsToRecord(context),
    tuneCluster,
    units: context.units,
    accounts: context.accounts,
    addresses: context.ownAddresses,
  };
}

/** This node leaves its data set. Where the data was copied back, the copy on the shared directory no longer counts as a set. */
export const leaveDataSetStep: RemovalStep = {
  id: 'leave',
  title: ({ node, set }) => `${node} has left data set ${set}`,

  async check({ directory, node, withoutStorage, takesData }) {
    if (localSetId() === undefined) return StepPlan.done('this node belongs to no data set');
    return StepPlan.todo(
      `remove ${withoutStorage ? '' : `${nodeRecordFile(directory, node).path} and `}/var/lib/xcatha/set.json`,
      ...(takesData ? [copyNotice(directory)] : []),
    );
  },

  async run({ context, say }) {
    const { directory, journal } = context;
    if (await leaveSharedDirectory(context)) say(copyNotice(directory));
    await unpinStorage(context.node);
    await deleteDataSetProperties(propertySets.pendingOptions, context.set);
    await deleteDataSetProperties(propertySets.backupRuns, context.set);
    // Without the storage, a restore may follow.
    if (!context.withoutStorage) await deleteDataSetProperties(propertySets.lastBackup, context.set);
    await endDutiesOfMember();
    if (!context.withoutStorage) removeFile(hostRecordFile);
    await clearFailedDrill(context.node);
    discardOriginalFiles();
    forgetGeneration();
    await clearDataSetMembership();
    // Remove the journal last: a removal killed here has nothing left to do, and a new set-up does not need it.
    journal.remove();
  },
};

function copyNotice(directory: string): string {
  return `${directory} keeps its copy of the data: delete it once you have verified xCAT on this node`;
}
