import { isUngroupedCoreId } from '../../../cluster/configuration/colocated';
import { lastRunFailure } from '../../../cluster/last-backup';
import { groupFailures } from '../../../cluster/state/failures';
import { retryableIds } from '../../../cluster/state/group';
import {
  endedOperations,
  groupStartRecords,
  latestOperation,
  type OperationRecord,
} from '../../../cluster/state/history';
import { mergeHistory } from '../../../cluster/state/log';
import { missingResourceIds } from '../../../cluster/state/missing';
import { failedActionText, isInTransition, type NodeStatus, whyStateUnknown } from '../../../cluster/state/status';
import { unitStates } from '../../../features/units/resources';
import { type Fact, valueIfKnown } from '../../../inspection/fact';
import type { Cluster } from '../../../inspection/facts/cluster';
import { isMountedElsewhere } from '../../../inspection/preconditions';
import { degradedReports } from '../../../inspection/rules/group-state';
import { replicationReport } from '../../../inspection/rules/replication';
import { isXcatdFaultReported } from '../../../inspection/rules/xcatd-fault';
import { ReturnCode } from '../../../ocf/return-codes';
import { distinctEvents } from '../../../pacemaker/fencing/history';
import { crmTimeText, localTimeText } from '../../../pacemaker/time';
import { type StuckBoots, stuckBootReport } from '../stuck-boots';
import type { StatusFacts } from './facts';
import { type LastMove, recordedMove, withoutDnsEvent } from './last-move';
import { statusNotes } from './notes';
import type { GroupState, MemberReport, StatusReport, UnitReport } from './report';

/** Builds the report from the facts. Never throws. */
export function buildStatusReport(found: StatusFacts): StatusReport {
  const { settings, storage } = found;
  const readiness = withAccountLag(found);
  const cluster = valueIfKnown(found.cluster);
  const situation = cluster?.situation;
  const owner = valueIfKnown(storage)?.owner;
  const history = mergeHistory(cluster ? endedOperations(cluster.cib) : [], found.log);
  const members = memberReports(cluster, history);
  const state = groupStateOf(cluster);
  return {
    thisNode: cluster?.node,
    state,
    clusterProblem: clusterProblem(found),
    activeNode: situation?.activeNode,
    since: state === 'running' ? earliestStart(members) : undefined,
    address: settings?.ip,
    hostname: settings?.hostname,
    nodes: (situation?.nodes ?? []).map((node) => ({ name: node.name, state: nodeState(node) })),
    readiness,
    canFailOver: state === 'running' && readiness.some((one) => one.state === 'ready'),
    members,
    units: unitReports(cluster),
    services: valueIfKnown(found.services) ?? [],
    directory: settings?.directory,
    owner: owner && { node: owner.node, state: owner.state },
    mountedElsewhere: isMountedElsewhere(found),
    replication: cluster?.replications.map((one) => replicationReport(cluster, one)) ?? [],
    storageProblem: settings && 'why' in storage ? storage.why : undefined,
    lastMove: cluster && moveToCurrentNode(cluster, found, history),
    stuckBoots: stuckBootReport(stuckBootsWithoutRepeat(found)),
    lastBackup: found.lastBackup,
    failedBackup: lastRunFailure(cluster?.cib, found.localSet, found.lastBackup),
    retry: cluster && retryState(cluster, found),
    fencing: distinctEvents(situation?.fencing ?? []),
    degraded: cluster ? degradedReports(cluster, valueIfKnown(found.services) ?? [], found.lastBackup) : [],
    failures: failureTexts(cluster, history),
    notes: statusNotes(found),
  };
}

function withAccountLag({ readiness, accountLag }: StatusFacts): StatusReport['readiness'] {
  const { remarks } = (accountLag && valueIfKnown(accountLag)) ?? {};
  return readiness.map((one) => ({ ...one, remarks: one.remarks.concat(remarks?.get(one.node) ?? []) }));
}

function clusterProblem({ cluster }: StatusFacts): string | undefined {
  if (!('known' in cluster)) return cluster.why;
  return cluster.known ? whyStateUnknown(cluster.known.situation) : 'no cluster software on this node';
}

function memberReports(cluster: Cluster | undefined, history: readonly OperationRecord[]): MemberReport[] {
  if (!cluster) return [];
  const present = cluster.situation.resources.map(({ id, role, nodes: [node], managed }) => {
    const isSettled = node !== undefined && role !== 'Unknown' && !isInTransition({ role });
    return { id, role, node, since: isSettled ? startOf(history, id, node) : undefined, managed };
  });
  // A deleted resource is still listed until it has stopped.
  const absent = missingResourceIds(cluster.cib).filter((id) => !present.some((one) => one.id === id));
  return [
    ...present,
    ...absent.map((id) => ({ id, role: 'Absent', node: undefined, since: undefined, managed: true })),
  ];
}

function earliestStart(members: readonly MemberReport[]): number | undefined {
  const starts = members.flatMap(({ since }) => since ?? []);
  return starts.length > 0 ? Math.min(...starts) : undefined;
}

function unitReports(cluster: Cluster | undefined): UnitReport[] {
  const states = cluster ? unitStates(cluster.cib, cluster.situation) : [];
  return states.map(({ id, name, critical, role, node }) => ({ id, unit: name, critical, role, node }));
}

/** How the group came to its node, even if not all resources are started there yet. */
function moveToCurrentNode(
  cluster: Cluster,
  found: StatusFacts,
  history: readonly OperationRecord[],
): LastMove | undefined {
  const { activeNode, resources } = cluster.situation;
  const node = activeNode ?? resources[0]?.nodes[0];
  if (node === undefined || isLeaving(cluster, node, history)) return undefined;
  const move = recordedMove(cluster, found.log, node, found.moves);
  const hasNoDns = valueIfKnown(found.roleServices)?.running.every(({ name }) => name !== 'named');
  return move && hasNoDns ? withoutDnsEvent(move) : move;
}

function failureTexts(cluster: Cluster | undefined, history: readonly OperationRecord[]): string[] {
  if (!cluster) return [];
  const recorded = groupFailures(cluster).failed.map((one) => `${crmTimeText(one.at)}: ${failedActionText(one)}`);
  return [...recorded, ...overwrittenFailures(cluster, history)];
}

/** Leaves out why xcatd did not list the compute nodes, if the status shows that fault already. */
function stuckBootsWithoutRepeat(found: StatusFacts): Fact<StuckBoots> {
  const { stuckBoots } = found;
  const hasFailed = 'why' in stuckBoots && stuckBoots.applies !== false;
  return hasFailed && isXcatdFaultReported(found) ? { why: 'xcatd has not listed them' } : stuckBoots;
}

/** Undefined if the group is not registered, or systemd does not say. */
function retryState({ cib, situation }: Cluster, { isRetryTimerActive }: StatusFacts): StatusReport['retry'] {
  if (situation.resources.length === 0) return undefined;
  if (retryableIds(cib).length === 0) return 'off';
  const runs = valueIfKnown(isRetryTimerActive);
  if (runs === undefined) return undefined;
  return runs ? 'on' : 'inactive';
}

/** Whether the group's node is gone, or a resource is stopping, or has stopped since the group came to that node. */
function isLeaving({ situation }: Cluster, node: string, history: readonly OperationRecord[]): boolean {
  if (whyStateUnknown(situation) || situation.absentNode) return true;
  const arrival = groupStartRecords(history, node)[0]?.since ?? 0;
  const stops = history.filter((one) => one.node === node && one.task === 'stop' && one.since > arrival);
  const hasStopped = (id: string) => stops.some(({ resource }) => resource === id);
  return situation.resources.some(({ id, role }) => role === 'Stopping' || (role === 'Stopped' && hasStopped(id)));
}

/** The log still has what a fail count without a failed action stands for. */
function overwrittenFailures(cluster: Cluster, history: readonly OperationRecord[]): string[] {
  // A degraded probe or first monitor returns 0, and has a reason too.
  const noFailure: readonly number[] = [ReturnCode.success, ReturnCode.degraded];
  const failures = history.filter(({ reason, code }) => reason !== '' && !noFailure.includes(code));
  const lines = groupFailures(cluster).counts.flatMap(({ resource, node }) => {
    const last = latestOperation(failures.filter((one) => one.resource === resource && one.node === node));
    return last ? [`${localTimeText(last.since)}: ${last.task} of ${resource} on ${node}: ${last.reason}`] : [];
  });
  return [...new Set(lines)];
}

function startOf(history: readonly OperationRecord[], resource: string, node: string): number | undefined {
  const isOwnStart = (one: OperationRecord) => one.resource === resource && one.node === node && one.task === 'start';
  const start = isUngroupedCoreId(resource) ? latestOperation(history.filter(isOwnStart)) : undefined;
  return (start ?? groupStartRecords(history, node).find((one) => one.resource === resource))?.ended;
}

function groupStateOf(cluster: Cluster | undefined): GroupState {
  if (!cluster || whyStateUnknown(cluster.situation)) return 'unknown';
  const { resources, activeNode, absentNode } = cluster.situation;
  if (resources.length === 0) return 'unregistered';
  if (activeNode !== undefined && missingResourceIds(cluster.cib).length === 0) return 'running';
  return !absentNode && resources.some(({ nodes }) => nodes.length > 0) ? 'partly' : 'stopped';
}

function nodeState(node: NodeStatus): string {
  const words = [membershipText(node)];
  if (node.standby) words.push('in standby');
  if (node.maintenance) words.push('in maintenance');
  return words.join(', ');
}

function membershipText({ online, unclean, isUnseen }: NodeStatus): string {
  if (unclean) return `${isUnseen ? 'offline' : 'failed'}, not yet known to be off`;
  return online ? 'online' : 'offline';
}
