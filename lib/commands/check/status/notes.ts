import { filesystemId } from '../../../cluster/configuration/model';
import { type FencingGap, fencingGap } from '../../../cluster/fencing/gaps';
import { storageIds } from '../../../cluster/state/dependencies';
import { deviceToGuard, filesystemAboveDisk } from '../../../cluster/state/disk';
import { groupFailures, isDegradedBy } from '../../../cluster/state/failures';
import { type MoveConstraint, movesInEffect } from '../../../cluster/state/group';
import { ungroupedResourceIds } from '../../../cluster/state/missing';
import type { FailedAction } from '../../../cluster/state/status';
import { unitFindings } from '../../../features/units/checks';
import { addHeading, type Finding, identity, mergeFindings, withoutRepeats } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { valueIfKnown } from '../../../inspection/fact';
import { type Cluster, isGroupInTransition } from '../../../inspection/facts/cluster';
import { probeFinding } from '../../../inspection/placement/placement-causes';
import { managedStorageFinding } from '../../../inspection/placement/unmanaged';
import { deadLinkFinding, notInCorosyncFinding, unlistedNodes } from '../../../inspection/rules/cluster';
import { failedDeviceFindings } from '../../../inspection/rules/failed-devices';
import { groupCleanupAdvice, olderDataFinding, wrongDeviceAdvice } from '../../../inspection/rules/group-state';
import { type SetupRunFacts, setupRunFinding } from '../../../inspection/rules/host';
import { abandonedMarkerFinding } from '../../../inspection/rules/image-markers';
import { incompleteStopFinding } from '../../../inspection/rules/incomplete-stop';
import {
  deletedAddressFindings,
  missingFilesystemFinding,
  missingGroupFinding,
  missingResourcesFinding,
} from '../../../inspection/rules/missing-resources';
import { onlineReplicaFindings, outdatedReplicaFinding } from '../../../inspection/rules/replication';
import { isStartRuledOut, isStoppedByFailures, startObstacles } from '../../../inspection/rules/start-obstacles';
import {
  failoverTargets,
  nodeFinding,
  shutdownLockFinding,
  takeoverObstacles,
} from '../../../inspection/rules/takeover-obstacles';
import { groupStartObstacles, unfinishedSetupFinding } from '../../../inspection/rules/unfinished-setup';
import { fencingSetting } from '../../../pacemaker/cib';
import type { NodeStatus } from '../../../pacemaker/crm-mon';
import { isManualFence } from '../../../pacemaker/fencing/history';
import { readFencing } from '../../../pacemaker/fencing/topology';
import { localTimeText } from '../../../pacemaker/time';
import { packagesText } from '../../../resources/services/required/required-services';
import { wrongDeviceText } from '../../../resources/shared-data/wrong-device';
import { lostStorageFinding, noRecentBackupFinding, unpackedImageFindings } from '../backups';
import type { StatusFacts } from './facts';
import type { Note } from './report';

/** What blocks the cluster: first what only this node knows, then what the cluster shows. */
export function statusNotes(found: StatusFacts): Note[] {
  const cluster = valueIfKnown(found.cluster);
  const missing = valueIfKnown(found.roleServices)?.missing ?? [];
  const retrying = valueIfKnown(found.retrying);
  return [
    ...interruptedRun(found),
    ...(missing.length > 0 ? [{ evidence: `this node lacks ${packagesText(missing)}` }] : []),
    ...(retrying === undefined ? [] : [{ evidence: `the agent on this node is retrying: ${retrying}` }]),
    ...(valueIfKnown(found.actionWaits) ?? []).map((evidence) => ({ evidence })),
    ...(cluster ? [...wrongDeviceNotes(cluster, found), ...clusterNotes(cluster, found)] : []),
    ...(valueIfKnown(found.deadLinks) ?? []).map(deadLinkFinding),
    ...((found.sources && valueIfKnown(found.sources)) ?? []),
    ...accountLagNotes(found),
    ...(found.ownWrites ?? []),
    ...(found.selinuxFaults ?? []),
    ...[(found.outdatedFiles && valueIfKnown(found.outdatedFiles)) ?? []].flat(),
    ...unpackedImageFindings((found.imagesToPack && valueIfKnown(found.imagesToPack)) ?? []),
    ...((found.abandonedMarkers && valueIfKnown(found.abandonedMarkers)) ?? []).map(abandonedMarkerFinding),
  ];
}

function accountLagNotes({ accountLag }: StatusFacts): readonly Note[] {
  return (accountLag && valueIfKnown(accountLag)?.findings) ?? [];
}

/** An interrupted run of xcatha-setup, which continues only when it is started again. */
function interruptedRun(runs: SetupRunFacts): Note[] {
  if (runs.atWork !== undefined || !('known' in runs.removing && 'known' in runs.unfinished)) return [];
  const finding = setupRunFinding(runs);
  return finding ? [{ ...finding, explainsAbsence: true }] : [];
}

/** The monitor of xcat-shareddata sees only the mount on which it has started. */
function wrongDeviceNotes(cluster: Cluster, { settings }: StatusFacts): Note[] {
  const evidence = settings && wrongDeviceText(cluster.cib, settings.directory);
  return evidence && !isDegradedBy('wrong-device', cluster) ? [{ evidence, remedy: wrongDeviceAdvice }] : [];
}

function clusterNotes(cluster: Cluster, found: StatusFacts): Note[] {
  const { resources, nodes } = cluster.situation;
  const general = [
    ...groupStartObstacles(cluster, found),
    ...unlistedNodes(cluster, found.corosync ?? '').map(notInCorosyncFinding),
    ...fencingGaps(cluster, found),
    ...failedDeviceFindings(cluster),
  ];
  const stuck = whyNoSuccessor(cluster, found, general);
  const duty = found.backupDuty && valueIfKnown(found.backupDuty);
  const stopped = whyNotRunning(cluster, found);
  const moves = movesInEffect(cluster.cib).map((constraint) => moveNote(constraint, cluster));
  return [
    ...deletionNotes(cluster, found),
    ...general,
    incompleteStopFinding(cluster),
    managedStorageFinding(cluster),
    resources.length > 0 ? shutdownLockFinding(cluster.cib) : undefined,
    ...unitFindings(cluster),
    ...stopped,
    ...(isStorageGivenUp(cluster, found) ? [lostStorageFinding(found.lastBackup, isDiskReplaceable(cluster))] : []),
    ...withoutRepeats(moves, stopped),
    stuck,
    ...storageNotes(cluster, stuck ? [stuck] : stopped),
    ...confirmationNotes(cluster),
    ...nodes.filter(({ unclean }) => unclean).map((node) => uncleanNote(node, cluster)),
    duty && noRecentBackupFinding(cluster, found.localSet, found.lastBackup, duty),
  ].filter((note) => note !== undefined);
}

/** Until a DC has been elected, Pacemaker shows even the node on which it runs as unclean. */
function uncleanNote(node: NodeStatus, cluster: Cluster): Note | undefined {
  if (!node.isUnseen || node.name !== cluster.node) return nodeFinding(node.name, node);
  return { evidence: 'this node is still joining the cluster', remedy: 'repeat this command in half a minute' };
}

/** What an administrator has deleted from the cluster's configuration. */
function deletionNotes(cluster: Cluster, { settings, storage, role }: StatusFacts): Note[] {
  if (role !== 'plain' && ungroupedResourceIds(cluster.cib).length > 0)
    return [{ ...missingGroupFinding(cluster, settings?.directory), explainsAbsence: true }];
  const missing = missingFilesystemFinding(cluster) ?? missingResourcesFinding(cluster, settings?.directory);
  return [...(missing ? [missing] : []), ...deletedAddressFindings(cluster, valueIfKnown(storage)?.records ?? [])];
}

/** Why the cluster does not start the management node, apart from what keeps it from acting on the group at all. */
function whyNotRunning(cluster: Cluster, found: StatusFacts): Note[] {
  const { activeNode, absentNode } = cluster.situation;
  if (activeNode !== undefined) return [];
  const { startForecast } = found;
  const probes = cluster.clusterNodes.flatMap((node) => probeFinding(cluster.cib, node) ?? []);
  const isStarting = isGroupInTransition(cluster) && !isStartRuledOut(startForecast);
  const hasOtherNote = absentNode ?? outdatedReplicaFinding(cluster) ?? unfinishedSetupFinding(cluster, found);
  if (isStarting || hasOtherNote) return probes;

  const givenUp = {
    evidence: 'not all resources are started, after failures',
    remedy: remedy`repair the cause; then, to let the cluster try again, clear the fail counts: ${groupCleanupAdvice(cluster)}`,
  };
  const refusal = olderDataFinding(cluster, found.settings?.directory);
  const failures = isStoppedByFailures(cluster, startForecast) ? [refusal ?? givenUp] : [];
  return withoutRepeats<Note>([...failures, ...startObstacles(cluster, startForecast), ...probes]);
}

function isStorageGivenUp(cluster: Cluster, { startForecast }: StatusFacts): boolean {
  const ids = storageIds(cluster.cib);
  const isOfStorage = ({ resource, task }: FailedAction) => task === 'start' && ids.includes(resource);
  const isDown = cluster.situation.resources.every(({ nodes }) => nodes.length === 0);
  return isDown && groupFailures(cluster).failed.some(isOfStorage) && isStoppedByFailures(cluster, startForecast);
}

/** Whether `restore --device` applies. */
function isDiskReplaceable({ cib }: Cluster): boolean {
  return deviceToGuard(cib) !== undefined && filesystemAboveDisk(cib) === filesystemId;
}

/** Why no node can take over from the active one, apart from what has been `said`. */
function whyNoSuccessor(cluster: Cluster, { forecast }: StatusFacts, said: readonly Note[]): Finding | undefined {
  const { activeNode } = cluster.situation;
  if (activeNode === undefined || !forecast) return undefined;
  const { fit, why } = failoverTargets(cluster, activeNode, (node) =>
    withoutRepeats(takeoverObstacles(cluster, forecast, node), said),
  );
  if (fit.length > 0) return undefined;
  const verdict = why.severity === 'unknown' ? 'may be unable to fail over' : 'cannot fail over';
  return addHeading(`the management node ${verdict}`, why);
}

/**
 * Reports that the group is waiting for its storage, or else the problems of the online nodes' DRBD copies, except those already in `said`.
 */
function storageNotes(cluster: Cluster, said: readonly Note[]): Note[] {
  const { allResources, activeNode } = cluster.situation;
  const starting = allResources.filter(
    ({ id, role }) => /^(Starting|Promoting)$/.test(role) && storageIds(cluster.cib).includes(id),
  );
  // While the storage is starting, DRBD's state does not show what the group is waiting for.
  if (activeNode === undefined && starting.length > 0) {
    const texts = starting.map(({ id, role, nodes }) => `${id} is ${role.toLowerCase()} on ${nodes.join(' and ')}`);
    return [{ evidence: `it starts when its storage is up: ${texts.join(', ')}` }];
  }
  const findings = withoutRepeats(onlineReplicaFindings(cluster), said);
  return findings.length > 0 ? [mergeFindings(...findings)] : [];
}

/** `stonith_admin --confirm` does not end the attempt that is under way, and Pacemaker starts nothing until that has ended. */
function confirmationNotes({ situation: { resources, fencing } }: Cluster): Note[] {
  if (resources.some(({ nodes }) => nodes.length > 0)) return [];
  const confirmed = new Set(fencing.filter(isManualFence).map(({ target }) => target));
  return [...confirmed]
    .filter((node) => fencing.some(({ target, status }) => target === node && status === 'pending'))
    .map((node) => ({
      evidence: `it starts when the current attempt to fence ${node} has ended, which takes a minute if its BMC is dead`,
    }));
}

/** A node that cannot be fenced blocks the failover when it is lost. */
function fencingGaps({ cib, clusterNodes }: Cluster, { corosync = '', fenceTraits }: StatusFacts): FencingGap[] {
  const fencing = readFencing(cib, valueIfKnown(fenceTraits));
  return fencingSetting(cib).enabled ? clusterNodes.flatMap((node) => fencingGap(fencing, node, corosync) ?? []) : [];
}

/** Describes a move constraint. A ban does not show whether a move or an administrator has set it. */
function moveNote({ id, resource, way, node, ends }: MoveConstraint, cluster: Cluster): Note {
  const effect = way === 'to' ? `holds ${resource} on ${node}` : `bans ${resource} from ${node}`;
  const evidence = `${id} ${effect}${ends === undefined ? '' : ` until ${localTimeText(ends)}`}`;
  const note = { evidence, identity: identity('group-constraints', id) };
  if (isGroupInTransition(cluster))
    return way === 'to' ? { ...note, evidence: `a move to ${node} is under way (${id})` } : note;
  return { ...note, remedy: remedy`to let it run anywhere again, ${{ clear: resource }}` };
}
