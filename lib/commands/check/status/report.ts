import { isUngroupedCoreId } from '../../../cluster/configuration/colocated';
import { type FencingGap, fencingGap } from '../../../cluster/fencing/gaps';
import { type FailedBackup, lastRunFailure, readLastBackup } from '../../../cluster/last-backup';
import { storageIds } from '../../../cluster/state/dependencies';
import { groupFailures, isDegradedBy } from '../../../cluster/state/failures';
import { type MoveConstraint, movesInEffect, retryableIds } from '../../../cluster/state/group';
import {
  endedOperations,
  groupStartRecords,
  latestOperation,
  type OperationRecord,
} from '../../../cluster/state/history';
import { type ClusterLog, clusterLog, emptyLog, mergeHistory } from '../../../cluster/state/log';
import { missingResourceIds, ungroupedResourceIds } from '../../../cluster/state/missing';
import {
  type FailedAction,
  type FencingEvent,
  failedActionText,
  isInTransition,
  type NodeStatus,
  whyStateUnknown,
} from '../../../cluster/state/status';
import { unitFindings } from '../../../features/units/checks';
import { unitStates } from '../../../features/units/resources';
import { addHeading, distinct, type Finding, mergeFindings } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { actionWaitTexts } from '../../../host/action-waits';
import { isActive } from '../../../host/programs/units';
import {
  type Fact,
  fact,
  NotApplicable,
  once,
  type Results,
  runQueries,
  valueIfKnown,
  valueOrSkip,
} from '../../../inspection/fact';
import { type Cluster, isGroupInTransition } from '../../../inspection/facts/cluster';
import type { ServiceState } from '../../../inspection/facts/host';
import { savedOrLocalSite } from '../../../inspection/facts/local-xcat';
import { requireXcatd } from '../../../inspection/facts/xcat';
import { probeFinding } from '../../../inspection/placement/placement-causes';
import { managedStorageFinding } from '../../../inspection/placement/unmanaged';
import { isMountedElsewhere, settingsOrSkip } from '../../../inspection/preconditions';
import { type FactQueries, factQueries } from '../../../inspection/queries';
import { notInCorosyncFinding, unlistedNodes } from '../../../inspection/rules/cluster';
import { failedDeviceFindings } from '../../../inspection/rules/failed-devices';
import {
  type DegradedReport,
  degradedReports,
  groupCleanupAdvice,
  olderDataFinding,
  wrongDeviceAdvice,
} from '../../../inspection/rules/group-state';
import { type SetupRunFacts, setupRunFinding } from '../../../inspection/rules/host';
import { incompleteStopFinding } from '../../../inspection/rules/incomplete-stop';
import {
  deletedAddressFindings,
  missingFilesystemFinding,
  missingGroupFinding,
  missingResourcesFinding,
} from '../../../inspection/rules/missing-resources';
import {
  onlineReplicaFindings,
  outdatedReplicaFinding,
  type ReplicationReport,
  replicationReport,
} from '../../../inspection/rules/replication';
import { isStartRuledOut, isStoppedByFailures, startObstacles } from '../../../inspection/rules/start-obstacles';
import {
  failoverTargets,
  nodeFinding,
  shutdownLockFinding,
  takeoverObstacles,
} from '../../../inspection/rules/takeover-obstacles';
import { groupStartObstacles, unfinishedSetupFinding } from '../../../inspection/rules/unfinished-setup';
import { isXcatdFaultReported } from '../../../inspection/rules/xcatd-fault';
import { Deadline } from '../../../ocf/deadline';
import { tryCall } from '../../../ocf/failure';
import { ReturnCode } from '../../../ocf/return-codes';
import { fencingSetting } from '../../../pacemaker/cib';
import { distinctEvents, isManualFence } from '../../../pacemaker/fencing/history';
import { readFencing } from '../../../pacemaker/fencing/topology';
import { crmTimeText, localTimeText } from '../../../pacemaker/time';
import { verdictFactQueries } from '../../../readiness/check';
import { ownWritesNotes } from '../../../readiness/comparison/passive-writes-finding';
import { readHeaders, reportKey } from '../../../readiness/comparison/report';
import { unsettledElsewhere, unsettledFindings } from '../../../readiness/comparison/unsettled-findings';
import type { Readiness } from '../../../readiness/verdict';
import { readReport } from '../../../resources/host-files/report';
import { currentRetryText } from '../../../resources/services/actions/with-retries';
import { updateProblem } from '../../../resources/services/packaged-files/schedule';
import { packagesText } from '../../../resources/services/required/required-services';
import type { OwnerRecord } from '../../../resources/shared-data/owner';
import { wrongDeviceText } from '../../../resources/shared-data/wrong-device';
import { dataSetInUse } from '../../../xcat/attached-data';
import { unbootedNodes } from '../../../xcat/client';
import type { LastBackup } from '../../../xcat/records/last-backup';
import { lostStorageFinding } from '../backups';
import { withFullExitReasons } from '../full-exit-reasons';
import { findStuckBoots, type StuckBoots, stuckBootReport } from '../stuck-boots';
import { type LastMove, publishedMoves, recordedMove, withoutDnsEvent } from './last-move';

/** The overall timeout for gathering the status. */
const statusMs = 45_000;
const backupRecordMs = 5000;
/** A busy or hung xcatd delays the status by no more than this. `check` waits longer. */
const nodelistMs = 8000;

/** `running`: all resources are started on one node. `partly`: some are. `unknown`: no cluster answers, or their node has left it. */
export type GroupState = 'running' | 'partly' | 'stopped' | 'unregistered' | 'unknown';

/** Something that blocks the cluster, and what to do about it. */
interface Note extends Pick<Finding, 'evidence' | 'remedy'> {
  /** It says what to do about a group that is not registered. */
  readonly explainsAbsence?: boolean;
}

/** A resource of the management node. */
interface MemberReport {
  readonly id: string;
  /** Pacemaker's word for its state, such as Started. Unknown if it was unmanaged when its node left, and Absent if it was deleted. */
  readonly role: string;
  readonly node: string | undefined;
  /** Unix time at which it finished starting on that node. Undefined if a reload hides the start. */
  readonly since: number | undefined;
  readonly managed: boolean;
}

/** The resource of one of the site's own units. */
interface UnitReport extends Pick<MemberReport, 'id' | 'role' | 'node'> {
  /** The name of the systemd unit. */
  readonly unit: string;
  /** Whether its failures move the management node. */
  readonly critical: boolean;
}

/** Compute nodes that the last outage may have left stuck. The lists are undefined if xCAT cannot tell. */
interface StuckBootReport {
  /** The nodes that probably need a reset. */
  readonly toReset: readonly string[] | undefined;
  /** The nodes that may still be working. */
  readonly toInspect: readonly string[] | undefined;
  readonly findings: readonly Finding[];
}

/** Everything that `status` shows. The names of the fields are the published keys of its JSON. */
export interface StatusReport {
  /** This node's name in the cluster. */
  readonly thisNode: string | undefined;
  readonly state: GroupState;
  /** Why the state is unknown, if it is. */
  readonly clusterProblem: string | undefined;
  /** The node on which all resources are started. */
  readonly activeNode: string | undefined;
  /** Unix time at which the first resource was started on the active node. `members` shows later restarts. */
  readonly since: number | undefined;
  /** The virtual IP address. */
  readonly address: string | undefined;
  /** The management node's host name. */
  readonly hostname: string | undefined;
  /** The cluster's nodes, each with its state in words. */
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  /** Whether each passive node can take over. */
  readonly readiness: readonly Readiness[];
  /** Whether the management node runs, and a passive node is ready. */
  readonly canFailOver: boolean;
  /** The resources of the management node, in start order. */
  readonly members: readonly MemberReport[];
  readonly units: readonly UnitReport[];
  /** This node's services, if it is the active node. */
  readonly services: readonly ServiceState[];
  /** The shared directory. */
  readonly directory: string | undefined;
  /** Which node holds the data, or has last released it. */
  readonly owner: Pick<OwnerRecord, 'node' | 'state'> | undefined;
  /** Pacemaker mounts the directory on the active node only, so this one sees neither the data nor its owner. */
  readonly mountedElsewhere: boolean;
  /** The DRBD resources below the group. */
  readonly replication: readonly ReplicationReport[];
  /** Why the shared directory cannot be read, if it cannot. */
  readonly storageProblem: string | undefined;
  /** How the group came to its node. Undefined if it is stopped or leaving. */
  readonly lastMove: LastMove | undefined;
  /** These are no fault of the management node, and leave the exit code alone. */
  readonly stuckBoots: StuckBootReport | undefined;
  /** The newest good backup, on either node. */
  readonly lastBackup: LastBackup | undefined;
  /** Set if the last run of the backup has failed. */
  readonly failedBackup: FailedBackup | undefined;
  /** Whether xcatha-retry.timer clears transient failures. `inactive`: it is not turned off, but does not run here. */
  readonly retry: 'on' | 'off' | 'inactive' | undefined;
  /** The cluster's fencing history, newest first. */
  readonly fencing: readonly FencingEvent[];
  /** Resources that run and report that they are degraded. */
  readonly degraded: readonly DegradedReport[];
  /** Actions that have failed since the last cleanup. */
  readonly failures: readonly string[];
  /** What blocks the cluster, such as an agent that is retrying or an administrator's setting. */
  readonly notes: readonly Note[];
}

/** The questions that `status` has in common with `check`. */
function commonQueries(site: FactQueries) {
  return {
    cluster: site.cluster,
    settings: site.registered,
    storage: site.storage,
    role: site.role,
    services: site.services,
    roleServices: site.roleServices,
    atWork: site.atWork,
    unfinished: site.unfinished,
    removing: site.removing,
    corosync: site.corosync,
    fenceTraits: site.fenceTraits,
    forecast: site.forecast,
    startForecast: site.startForecast,
    localSet: site.localSet,
  };
}

/** The facts from which the report is built. */
export interface StatusFacts extends Results<ReturnType<typeof commonQueries>> {
  /** The last verdicts of the passive nodes. */
  readonly readiness: readonly Readiness[];
  /** What an agent on this node is retrying. */
  readonly retrying: Fact<string | undefined>;
  /** What the starts and stops on this node are waiting for. */
  readonly actionWaits: Fact<readonly string[]>;
  /** Whether xcatha-retry.timer runs on this node. Undefined if systemd does not say. */
  readonly isRetryTimerActive: Fact<boolean | undefined>;
  /** What the nodes report of files that were written to their own copies. Undefined if the cluster does not answer. */
  readonly ownWrites: readonly Finding[] | undefined;
  /** Undefined if there was none, or its record cannot be read here. */
  readonly lastBackup: LastBackup | undefined;
  /** The files and accounts of the active node that are not the management node's. */
  readonly sources?: Fact<readonly Finding[]>;
  /** Why the shared files are older than the active node's packages. */
  readonly outdatedFiles?: Fact<Finding | undefined>;
  /** The cluster's log on this node. */
  readonly log: ClusterLog;
  /** How the group last came to each node, as that node has published it. */
  readonly moves: Map<string, LastMove> | undefined;
  /** The compute nodes whose boot the last outage may have cut off. */
  readonly stuckBoots: Fact<StuckBoots>;
}

/** Gathers the facts for the status, and changes nothing. Only `withBoots` sends a request to xcatd. Never throws. */
export async function statusFacts({ withBoots = false } = {}): Promise<StatusFacts> {
  const deadline = Deadline.in(statusMs);
  const site = factQueries(deadline);
  const { cluster, registered, storage } = site;
  const log = once(async () => {
    const here = valueIfKnown(await cluster());
    return here ? clusterLog(here.cib, new Date()) : emptyLog;
  });
  const facts = await runQueries({
    ...commonQueries(site),
    ...verdictFactQueries(site, deadline),
    retrying: fact(currentRetryText),
    actionWaits: fact(actionWaitTexts),
    isRetryTimerActive: fact(() => isActive('xcatha-retry.timer', deadline)),
    ownWrites: once(async () => {
      if (!valueIfKnown(await cluster())) return undefined;
      return readHeaders(tryCall(reportKey), deadline).then(ownWritesNotes, () => undefined);
    }),
    lastBackup: once(async () => {
      const directory = valueIfKnown(await storage())?.manifest && (await registered())?.directory;
      const set = await site.localSet();
      return readLastBackup(valueIfKnown(await cluster())?.cib, directory, Deadline.in(backupRecordMs), set);
    }),
    sources: fact(async () => {
      if (dataSetInUse()) return unsettledFindings(readReport());
      return valueIfKnown(await cluster()) ? unsettledElsewhere(reportKey(), deadline) : [];
    }),
    outdatedFiles: fact(async () => updateProblem(valueIfKnown(await cluster())?.situation.activeNode, deadline)),
    log,
    moves: once(async () => valueIfKnown(await cluster()) && publishedMoves(deadline)),
    stuckBoots: fact(async () => {
      if (!withBoots) throw new NotApplicable('xCAT was not asked');
      return findStuckBoots(valueIfKnown(await cluster()), {
        log,
        async site() {
          // Start no second child on storage that hangs.
          valueOrSkip(await storage());
          return savedOrLocalSite(settingsOrSkip({ settings: await registered() }).directory, deadline);
        },
        nodelist() {
          requireXcatd();
          return unbootedNodes(deadline.within(nodelistMs));
        },
      });
    }),
  });
  return withFullExitReasons(facts, deadline);
}

/** Builds the report from the facts. Never throws. */
export function buildStatusReport(found: StatusFacts): StatusReport {
  const { settings, storage, readiness } = found;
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

/** An interrupted run of xcatha-setup, which continues only when it is started again. */
function interruptedRun(runs: SetupRunFacts): Note[] {
  if (runs.atWork !== undefined || !('known' in runs.removing && 'known' in runs.unfinished)) return [];
  const finding = setupRunFinding(runs);
  return finding ? [{ ...finding, explainsAbsence: true }] : [];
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

/** What blocks the cluster: first what only this node knows, then what the cluster shows. */
function statusNotes(found: StatusFacts): Note[] {
  const cluster = valueIfKnown(found.cluster);
  const missing = valueIfKnown(found.roleServices)?.missing ?? [];
  const retrying = valueIfKnown(found.retrying);
  return [
    ...interruptedRun(found),
    ...(missing.length > 0 ? [{ evidence: `this node lacks ${packagesText(missing)}` }] : []),
    ...(retrying === undefined ? [] : [{ evidence: `the agent on this node is retrying: ${retrying}` }]),
    ...(valueIfKnown(found.actionWaits) ?? []).map((evidence) => ({ evidence })),
    ...(cluster ? wrongDeviceNotes(cluster, found) : []),
    ...(cluster ? clusterNotes(cluster, found) : []),
    ...((found.sources && valueIfKnown(found.sources)) ?? []),
    ...(found.ownWrites ?? []),
    ...[(found.outdatedFiles && valueIfKnown(found.outdatedFiles)) ?? []].flat(),
  ];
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
  const stopped = whyNotRunning(cluster, found);
  const moves = movesInEffect(cluster.cib).filter(({ id }) => !stopped.some(({ evidence }) => evidence.includes(id)));
  return [
    ...deletionNotes(cluster, found),
    ...general,
    incompleteStopFinding(cluster),
    managedStorageFinding(cluster),
    resources.length > 0 ? shutdownLockFinding(cluster.cib) : undefined,
    ...unitFindings(cluster),
    ...stopped,
    ...(isStorageGivenUp(cluster, found) ? [lostStorageFinding(found.lastBackup)] : []),
    ...moves.map((constraint) => moveNote(constraint, cluster)),
    stuck,
    ...storageNotes(cluster, stuck ? [stuck] : stopped),
    ...confirmationNotes(cluster),
    ...nodes.filter(({ unclean }) => unclean).map((node) => nodeFinding(node.name, node)),
  ].filter((note) => note !== undefined);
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
  return distinct<Note>(
    [...failures, ...startObstacles(cluster, startForecast), ...probes],
    ({ evidence }) => evidence,
  );
}

function isStorageGivenUp(cluster: Cluster, { startForecast }: StatusFacts): boolean {
  const ids = storageIds(cluster.cib);
  const isOfStorage = ({ resource, task }: FailedAction) => task === 'start' && ids.includes(resource);
  const isDown = cluster.situation.resources.every(({ nodes }) => nodes.length === 0);
  return isDown && groupFailures(cluster).failed.some(isOfStorage) && isStoppedByFailures(cluster, startForecast);
}

/** Why no node can take over from the active one, apart from what has been `said`. */
function whyNoSuccessor(cluster: Cluster, { forecast }: StatusFacts, said: readonly Note[]): Finding | undefined {
  const { activeNode } = cluster.situation;
  if (activeNode === undefined || !forecast) return undefined;
  const isNew = ({ evidence }: Finding) => !said.some((note) => note.evidence === evidence);
  const { fit, why } = failoverTargets(cluster, activeNode, (node) =>
    takeoverObstacles(cluster, forecast, node).filter(isNew),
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
  const findings = onlineReplicaFindings(cluster).filter(
    ({ evidence }) => !said.some((note) => note.evidence.includes(evidence)),
  );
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
  if (isGroupInTransition(cluster))
    return { evidence: way === 'to' ? `a move to ${node} is under way (${id})` : evidence };
  return { evidence, remedy: remedy`to let it run anywhere again, ${{ clear: resource }}` };
}

/** Exit code: 0 the management node runs, 1 it runs with problems, 2 it does not run, or that is unknown. */
export function statusCode(report: StatusReport): 0 | 1 | 2 {
  const { state, degraded, failures, notes, services, storageProblem, readiness } = report;
  if (state !== 'running') return 2;
  const isDegraded = services.some(({ problem }) => problem !== undefined) || storageProblem !== undefined;
  const isUnready = readiness.some(({ reasons }) => reasons.length > 0);
  return degraded.length + failures.length + notes.length > 0 || isDegraded || isUnready || report.failedBackup ? 1 : 0;
}
