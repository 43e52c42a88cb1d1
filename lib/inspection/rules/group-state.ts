import { groupFailures } from '../../cluster/state/failures';
import { areMonitorsPaused } from '../../cluster/state/maintenance';
import { failedActionText, isStarted, whyStateUnknown } from '../../cluster/state/status';
import { nodesRunning } from '../../cluster/state/storage';
import { distinct, type Finding, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { crmMonCommand, type Remedy, reasonsPage, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { idOfReason, type ReasonId } from '../../ocf/exit-reasons';
import { ellipsis, hasMeasurements, messagesOf, type Problem, repairCommandPrefix } from '../../ocf/failure';
import { filesystemResources } from '../../pacemaker/cib';
import { acceptCommand } from '../../resources/shared-data/generation';
import type { LastBackup } from '../../xcat/records/last-backup';
import { type Check, check } from '../check';
import { NotApplicable, valueIfKnown } from '../fact';
import { type Cluster, isGroupInTransition } from '../facts/cluster';
import type { ServiceState } from '../facts/service-states';
import { cleanupCommands } from '../placement/placement-causes';
import { clusterOrSkip, registeredCluster, storageOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { newDomainAdvice } from './new-domain';
import { outdatedReplicaFinding } from './replication';
import { isStartRuledOut, isStoppedByFailures, startObstacles } from './start-obstacles';
import { obstaclesForCheck } from './takeover-obstacles';
import { groupStartObstacles } from './unfinished-setup';

const commandInReason = new RegExp(`${repairCommandPrefix}(.*?)(?=; |$)`, 'g');

export const wrongDeviceAdvice =
  'if this is the storage to keep, set the parameter device to it on the Filesystem resource and on xcat-disk, which restarts xCAT';

/** What is known about a reason besides its text. */
export interface ReasonFacts {
  readonly problems?: readonly Problem[] | undefined;
  /** Its resource is unmanaged, so the cluster starts no service. */
  readonly isUnmanaged?: boolean | undefined;
  /** No monitor can renew or withdraw it. */
  readonly isOld?: boolean | undefined;
  readonly lastBackup?: LastBackup | undefined;
}

/** The table in which a mistake leads to each reason. */
const tablesByReason: Partial<Record<ReasonId, string>> = {
  'site-invalid': 'site',
  'site-changed': 'site',
  'policy-denies': 'policy',
};

/** A monitor's report that a resource is degraded. */
export interface DegradedReport extends ReasonFacts {
  readonly resource: string;
  readonly node: string;
  /** The whole report, which begins with the resource and the node. */
  readonly text: string;
}

/** Gives an agent's reason the next step, if it has one. Only the node that wrote the reason has the rest of a command that was cut. */
export function exitReasonFinding(reason: string, host = 'the active node', facts: ReasonFacts = {}): Finding {
  const { problems = [], isOld } = facts;
  const evidence = reason.replace(commandInReason, '');
  const given = Array.from(reason.matchAll(commandInReason), ([, command = '']) => command);
  const commands = distinct(given).map((one) => ({
    command: one.endsWith(ellipsis) ? 'xcatha-setup status' : one,
    host,
  }));
  // By now, the id in such a command may be that of another session or process.
  if (commands.length > 0 && isOld) return warning(evidence, 'look again once monitoring has resumed');
  const advice = problems.flatMap((one) => adviceFor(one, host, facts));
  const steps = [...commands, ...distinct(advice)];
  return steps.length > 0 ? warning(evidence, steps) : { severity: 'warning', evidence };
}

function adviceFor({ id, details }: Problem, host: string, { isUnmanaged, lastBackup }: ReasonFacts): Remedy[] {
  if (id === 'wrong-device') return [wrongDeviceAdvice];
  if (id === 'config-rejected') {
    const repair = `repair its configuration on ${host}`;
    return [isUnmanaged ? repair : `${repair}; a managed service then starts within a minute`];
  }
  if (details?.unit)
    return [['see why', { command: `journalctl -u ${shellWord(details.unit)}`, host }, 'then start that unit there']];
  const table = tablesByReason[id];
  return [
    ...(table && lastBackup ? [restoreAdvice(table, lastBackup, host)] : []),
    ...(details?.symptom === 'no-zone' ? [newDomainAdvice(host)] : []),
  ];
}

/** How to take back a mistake in a table. The restore shows its plan, and asks before it changes anything. */
function restoreAdvice(table: string, { path, node }: LastBackup, host: string): Remedy {
  const command = `xcatha-setup restore ${shellWord(path)} --tables --only-tables ${shellWord(table)}`;
  const where = node === host ? '' : ` (made on ${node})`;
  return [`to take back a mistake in table ${table}, restore it from the last backup${where}`, { command, host }];
}

/** Whether a current report has a reason already. The messages of a wait are not compared, because they differ with each request. */
export function isReportedIn(
  reports: readonly DegradedReport[],
  reason: string,
  { problems = [] }: ReasonFacts = {},
): boolean {
  const current = reports.filter(({ isOld }) => !isOld);
  if (current.some(({ text }) => text.includes(reason))) return true;
  const reported = current.flatMap((report) => report.problems ?? []);
  const isWaitReported = (wait: Problem) =>
    hasMeasurements(wait) &&
    reported.some(({ id, details }) => id === wait.id && (!wait.details || details?.subject === wait.details.subject));
  return problems.length > 0 && problems.every(isWaitReported);
}

/** A fault that a check has found, and that a monitor may have reported too. `advice` applies unless the reason has its own. */
export function monitoredFault(facts: Facts, reason: string, advice: Remedy, reasonFacts?: ReasonFacts): Finding {
  const found = exitReasonFinding(reason, valueIfKnown(facts.cluster)?.node, reasonFacts);
  const fault = problem(found.evidence, found.remedy ?? advice);
  return isShownAsDegraded(facts, reason, reasonFacts) ? { ...fault, sameAs: 'group-degraded' } : fault;
}

/** Whether the check group-degraded shows a reason. */
function isShownAsDegraded(facts: Facts, reason: string, reasonFacts?: ReasonFacts): boolean {
  if (!valueIfKnown(facts.cluster)) return false;
  const obstacles = obstaclesForCheck('group-degraded', facts);
  if (obstacles.length > 0) return obstacles.some(({ evidence }) => evidence.includes(reason));
  return isReportedIn(reportsOf(facts), reason, reasonFacts);
}

/** Ends a degraded report that no monitor can renew or withdraw. */
const oldReportNote = 'this was reported before monitoring was paused, and may no longer be true';

/** What the monitors report as degraded. `services` are those of this node, as they are now. */
export function degradedReports(
  cluster: Cluster,
  services: readonly ServiceState[],
  lastBackup?: LastBackup,
): DegradedReport[] {
  return groupFailures(cluster).degraded.map(({ resource, node, reason, problems }) => {
    const text = `${resource} on ${node}: ${reason}`;
    const isOld = areMonitorsPaused(cluster, resource) && !isConfirmed(problems, services);
    return {
      resource,
      node,
      text: isOld ? `${text}; ${oldReportNote}` : text,
      problems,
      isUnmanaged: cluster.situation.resources.some(({ id, managed }) => id === resource && !managed),
      isOld,
      lastBackup,
    };
  });
}

function reportsOf(facts: Facts): DegradedReport[] {
  return degradedReports(clusterOrSkip(facts), valueIfKnown(facts.services) ?? [], valueIfKnown(facts.lastBackup));
}

/** Whether the services still have every problem of a report. */
function isConfirmed(reported: readonly Problem[], services: readonly ServiceState[]): boolean {
  const current = services.flatMap(({ problem: text }) => text?.split('; ') ?? []);
  return messagesOf(reported)
    .split('; ')
    .every((text) => current.includes(text));
}

/** The monitors' reports as findings. A fault that would keep the next start from succeeding comes alone. */
function degradedFindings(facts: Facts): Finding[] {
  const obstacles = obstaclesForCheck('group-degraded', facts);
  if (obstacles.length > 0) return obstacles;
  return reportsOf(facts).map((report) => ({
    remedy: `${reasonsPage} explains the id in brackets`,
    ...exitReasonFinding(report.text, report.node, report),
  }));
}

/** The cleanup after which the cluster tries again to start whatever has failed or is not started. */
export function groupCleanupAdvice(cluster: Cluster): Remedy {
  const { failed, counts } = groupFailures(cluster);
  const missing = cluster.situation.resources.filter((resource) => !isStarted(resource)).map(({ id }) => id);
  return cleanupCommands(cluster.cib, [...missing, ...[...failed, ...counts].map(({ resource }) => resource)]);
}

/** For a management node that does not run: the two ways on, if a start has refused the data. */
export function olderDataFinding(cluster: Cluster, directory = ''): Finding | undefined {
  const refusal = groupFailures(cluster).failed.find(({ reason }) => idOfReason(reason) === 'older-data');
  if (!refusal) return undefined;
  const mounting = filesystemResources(cluster.cib, directory).flatMap((one) => nodesRunning(one, cluster.situation));
  const host = mounting.includes(refusal.node) ? refusal.node : (mounting[0] ?? refusal.node);
  return problem(
    `${directory} holds an older copy of the data than the pair last served, as the last start has found`,
    [
      'if another shared disk has the current data, give it to xcatha-setup with --device; otherwise provide that data, and then',
      groupCleanupAdvice(cluster),
      'or give up what has changed since, and serve this copy',
      { command: acceptCommand, host },
    ],
  );
}

/** Refers to the check that reports why the group is not started, if there is one. */
function referenceToCause(cluster: Cluster, facts: Facts): string | undefined {
  if (groupStartObstacles(cluster, facts).length > 0) return 'see cluster-in-charge';
  if (isStoppedByFailures(cluster, facts.startForecast)) return 'see group-failures';
  return cluster.situation.nodes.some(({ unclean }) => unclean) ? 'see cluster-nodes' : undefined;
}

/** Checks of the group's runtime state. */
export const groupStateChecks: readonly Check[] = [
  check('group-started', 'all resources are started on one node', (facts) => {
    const cluster = registeredCluster(facts);
    const { situation } = cluster;
    if (situation.activeNode !== undefined) return ok(`on ${situation.activeNode}`);
    if (situation.absentNode)
      return problem(whyStateUnknown(situation) ?? 'the management node does not run', 'see cluster-in-charge');
    const places = situation.resources.map(
      ({ id, role, nodes }) => `${id} ${role}${nodes.length > 0 ? ` on ${nodes.join(' and ')}` : ''}`,
    );
    const survivor = outdatedReplicaFinding(cluster);
    if (survivor) return survivor;
    if (isGroupInTransition(cluster) && !isStartRuledOut(facts.startForecast))
      return warning(
        places.join(', '),
        'it is starting or stopping: check again in a minute; xcatha-setup status on that node shows what is being retried',
      );
    const incomplete = { evidence: places.join(', '), effect: 'the management node is incomplete' };
    const obstacles = startObstacles(cluster, facts.startForecast);
    const fallback = obstacles.length > 0 ? '' : remedy`see what the cluster is waiting for: ${crmMonCommand}`;
    return mergeFindings(problem(incomplete, referenceToCause(cluster, facts) ?? fallback), ...obstacles);
  }),
  check('group-failures', 'no action of a resource has failed', (facts) => {
    const cluster = registeredCluster(facts);
    const { failed, counts } = groupFailures(cluster);
    if (failed.length === 0 && counts.length === 0) return ok('no failed action and no fail count');
    const evidence = [
      ...failed.map(failedActionText),
      ...counts.map(({ resource, node, count }) => `${resource} has failed ${count} times on ${node}`),
    ];
    const advice = remedy`repair the cause (${reasonsPage} explains the id in brackets), then ${groupCleanupAdvice(cluster)}`;
    return mergeFindings(...evidence.map((one) => warning(one, advice)));
  }),
  check('group-degraded', 'no resource reports that it is degraded', (facts) => {
    const said = groupFailures(registeredCluster(facts)).degraded;
    return said.length === 0 ? ok('no monitor reports it') : mergeFindings(...degradedFindings(facts));
  }),
  check('group-owner', 'the owner record names the node where the group runs', (facts) => {
    const cluster = registeredCluster(facts);
    const { situation } = cluster;
    if (isGroupInTransition(cluster)) throw new NotApplicable('the group is starting or stopping');
    const { owner } = storageOrSkip(facts);
    const data = situation.resources.find(({ id }) => id === 'xcat-shareddata');
    const [node] = data?.nodes ?? [];
    if (node === undefined) {
      if (owner?.state !== 'held') return ok('no owner, and the group does not run');
      return warning(
        `held by ${owner.node}, and the group does not run`,
        'the next start takes it over: at once with fencing, otherwise after owner_timeout (30 s)',
      );
    }
    if (situation.nodes.some(({ name, unclean }) => unclean && name === node)) {
      throw new NotApplicable(`${node} has failed and is not yet fenced, see cluster-nodes`);
    }
    if (owner?.state === 'held' && owner.node === node) return ok(`held by ${node}`);
    const seen = owner ? `${owner.state} by ${owner.node}` : 'missing';
    return problem(
      `the record is ${seen}, the group runs on ${node}`,
      remedy`find out who changed it, then ${{ restart: 'xcat-shareddata' }}; never start xCAT on ${owner?.node ?? 'the other node'} meanwhile`,
    );
  }),
];
