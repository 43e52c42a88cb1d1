import type { Command } from 'commander';
import { isInTransition } from '../../cluster/state/status';
import {
  adviceText,
  ageText,
  type Finding,
  findingText,
  listText,
  partsOf,
  severities,
  withoutRepeats,
} from '../../findings/finding';
import { render } from '../../findings/render';
import {
  type DegradedReport,
  exitReasonFinding,
  isReportedIn,
  type ReasonFacts,
} from '../../inspection/rules/group-state';
import { replicationText } from '../../inspection/rules/replication';
import { truncateText } from '../../ocf/failure';
import { maskKeys } from '../../ocf/secrets';
import { eventTimeText, isManualFence } from '../../pacemaker/fencing/history';
import { localTimeText } from '../../pacemaker/time';
import { type Readiness, readinessText, stateTexts } from '../../readiness/verdict';
import { groupBy } from '../../xcat/references/change';
import { failedBackupFinding, lastBackupText } from '../check/backups';
import { buildStatusReport } from '../check/status/build-report';
import { statusFacts } from '../check/status/facts';
import { elapsedSeconds, type LastMove } from '../check/status/last-move';
import { type GroupState, type StatusReport, statusCode } from '../check/status/report';
import { colours, reasonDeduplicator } from './check';
import { addReadOnlyCommand } from './command';
import { statusAsMetrics, writeMetricsFile } from './metrics';
import { coloured, print, proseWidth, standardTerminal, type Terminal } from './terminal';

const exitCodes = `
Exit codes: 0 the management node runs; 1 it runs, and something is degraded, has failed or keeps it from failing over, or a passive
node's readiness test has failed or is stale, or the last backup has failed, or no online host has one of the last two days; 2 it does
not run, or no cluster answers here; 3 nothing was checked (not root, or wrong options).`;

/** Adds `status`, which shows where the management node runs, since when, and whether it is healthy. */
export function addStatusCommand(program: Command): void {
  const description = 'show the active node, since when and why, what is degraded, and whether it can fail over';
  addReadOnlyCommand(program, 'status', description, exitCodes, async ({ json, statusFormat, output }) => {
    if (json && statusFormat === 'prometheus') throw new Error('--json and --format prometheus contradict each other');
    const format = json ? 'json' : statusFormat;
    // Metrics are collected every minute, and have none for compute nodes.
    const report = buildStatusReport(await statusFacts({ withBoots: format !== 'prometheus' }));
    const terminal = { ...standardTerminal(process.stdout), ...(output && { colour: false, interactive: false }) };
    const text = maskKeys(statusAs(format, report, terminal));
    if (output === undefined) print(text);
    else await writeMetricsFile(output, text);
    return statusCode(report);
  });
}

function statusAs(format: string | undefined, report: StatusReport, terminal: Terminal): string {
  if (format === 'prometheus') return statusAsMetrics(report, new Date());
  return format === 'json' ? statusAsJson(report) : describeStatus(report, terminal, new Date());
}

const retryTexts = {
  on: 'on',
  off: 'off (g-xcat has the meta attribute xcatha-retry=false)',
  inactive: 'xcatha-retry.timer does not run on this node',
} as const;

const labelWidth = 17;
/** How many events of the fencing history are shown. */
const shownEvents = 3;
const pointerToCheckCommand = '(see xcatha-setup check)';

/** A plain text has no colour, and keeps its place below the findings. */
type Line = Finding | string;

const rankOf = (line: Line) => (typeof line === 'string' ? 0 : severities.indexOf(line.severity));
const finding = (severity: Finding['severity'], evidence: string): Finding => ({ severity, evidence });

/** Formats the status as one screen of text: the headline, what is wrong, worst first, and the rest. Ages are relative to `now`. */
export function describeStatus(report: StatusReport, terminal: Terminal, now: Date): string {
  const { state, nodes, thisNode, lastMove } = report;
  const notes = report.notes.map((note): Finding => ({ severity: 'warning', ...note }));
  const once = reasonDeduplicator(notes);
  const rows: Readonly<Record<string, readonly Line[]>> = {
    'management node': [headline(report, now)],
    degraded: report.degraded.map((one) => degradedFinding(one, once(one.text))),
    // In an outage, a note has the next step.
    failed: report.failures
      .map(once)
      .map((text) =>
        state === 'running' ? finding('warning', `${text} ${pointerToCheckCommand}`) : finding('problem', text),
      ),
    note: notes,
    'compute nodes': report.stuckBoots?.findings ?? [],
    nodes: [nodes.map(({ name, state }) => `${name} ${state}${name === thisNode ? ' (this node)' : ''}`).join('; ')],
    readiness: report.readiness.map((one) => readinessFinding(one, notes)),
    resources: state === 'unknown' ? [] : [resourcesLine(report)],
    services: serviceMessages(report),
    'site units': [byState(report.units.map((one) => [placeText(one), one.unit]))],
    data: [dataMessage(report)],
    replication: report.replication.map((one) => finding(one.inSync ? 'ok' : 'warning', replicationText(one))),
    backup: backupLines(report, now),
    'retry timer': report.retry ? [retryTexts[report.retry]] : [],
    'last move': lastMove ? [once(moveLines(lastMove).join('\n'))] : [],
    fencing: report.fencing.slice(0, shownEvents).map(fencingLine),
  };
  const entries = Object.entries(rows).flatMap(([label, messages]) => messages.map((message) => ({ label, message })));
  const worstFirst = entries.slice(1).sort((one, other) => rankOf(other.message) - rankOf(one.message));
  const lines = [...entries.slice(0, 1), ...worstFirst].flatMap(({ label, message }) =>
    render(message, { label: label.padEnd(labelWidth), width: proseWidth(terminal) }).map((line) =>
      typeof message === 'string' ? line : coloured(terminal, colours[message.severity], line),
    ),
  );
  return `${lines.join('\n')}\n`;
}

function headline(report: StatusReport, now: Date): Finding {
  const { state, hostname, address, activeNode, since, clusterProblem } = report;
  const name = hostname ? `${hostname}${address ? ` (${address})` : ''}` : (address ?? '');
  const faulty = report.services.filter(({ problem }) => problem).map((service) => service.name);
  if (state === 'running' && faulty.length + report.degraded.length > 0) {
    const degraded = report.degraded.every(({ isOld }) => isOld)
      ? 'was degraded when it was last monitored'
      : 'is degraded';
    const fault = faulty.length > 0 ? `has a fault in ${listText(faulty)}` : degraded;
    return finding('warning', `${name} runs on ${activeNode}, but ${fault}`.trim());
  }
  const changing = report.members.find(isInTransition);
  const texts: Readonly<Record<GroupState, string>> = {
    running: `runs on ${activeNode}${since === undefined ? '' : ` since ${localTimeText(since)} (${ageText(Math.max(0, now.getTime() / 1000 - since))})`}`,
    partly: changing ? `is ${placeText(changing)}` : 'is incomplete: some resources of the group are not started',
    stopped: 'does not run',
    unregistered: `${name ? 'is not managed' : 'none'}: the cluster has no group g-xcat (${absenceText(report)})`,
    // Without an answer from the cluster, nothing suggests that the management node is down.
    unknown: `${hasClusterAnswered(report) ? 'may be down' : 'is in an unknown state'}: ${clusterProblem}`,
  };
  return finding(state === 'running' ? 'ok' : 'problem', `${name} ${texts[state]}`.trim());
}

/** The report has this node's name from the cluster. */
function hasClusterAnswered({ thisNode }: StatusReport): boolean {
  return thisNode !== undefined;
}

/** `shown` is the report's text, or only its id if the reason has been given above, with its advice. */
function degradedFinding(report: DegradedReport, shown: string): Finding {
  return shown === report.text ? exitReasonFinding(shown, report.node, report) : finding('warning', shown);
}

/** Explains why the group is not registered. If this node is set up, a removal is under way, or it was set up by an earlier release. */
function absenceText({ notes, directory }: StatusReport): string {
  if (notes.some(({ explainsAbsence }) => explainsAbsence)) return 'see the note';
  return directory === undefined
    ? 'xcatha-setup registers it'
    : 'xcatha-setup registers it, unless a removal has begun on another node';
}

/** Formats a move: its source, target and cause, then its timeline. */
export function moveLines({ at, from, to, why, course }: LastMove): string[] {
  const moments = course.map(({ event }, index) => `${event} ${elapsedSeconds(course)[index] ?? '?'}`);
  return [`${localTimeText(at)} ${routeText(from, to)}: ${why}`, `in seconds: ${moments.join(' → ')}`];
}

function routeText(from: string | undefined, to: string): string {
  if (from === to) return `on ${to}`;
  return from ? `from ${from} to ${to}` : `to ${to}`;
}

/** A passive node's verdict in a line. `check` shows each of its reasons on every node, with the remedy. */
function readinessFinding(readiness: Readiness, notes: readonly Finding[]): Finding {
  const { node, state, reasons, remarks } = readiness;
  const verdict = [readinessText(readiness), ...remarks].join('; ');
  if (reasons.length === 0) return finding(state === 'ready' && remarks.length === 0 ? 'ok' : 'unknown', verdict);
  const others = withoutRepeats(reasons, notes);
  if (others.length === 0) return finding('warning', `a takeover by ${node} is blocked (see the note)`);
  return finding('warning', `${node} ${stateTexts[state]}: ${reasonsText(others)} ${pointerToCheckCommand}`);
}

/** What the findings of these comparisons count. */
const differing: Readonly<Record<string, string>> = {
  'nodes-files': 'file',
  'nodes-plugins': 'file',
  'nodes-synclists': 'file',
  'nodes-routes': 'route',
};

/** Gives the first reason that is no difference between the hosts, or else counts those. */
function reasonsText(reasons: readonly Finding[]): string {
  const warningsIn = (reason: Finding) => partsOf(reason).filter(({ severity }) => severity === 'warning');
  const kindOf = (one: Finding) =>
    (one.severity === 'warning' && warningsIn(one).every(({ count }) => count) && differing[one.id ?? '']) || '';
  const first = reasons.find((one) => !kindOf(one));
  if (first)
    return `${truncateText(first.summary ?? first.evidence, 150)}${reasons.length > 1 ? `, and ${reasons.length - 1} more` : ''}`;
  const counts = [...groupBy(reasons, kindOf)].map(([kind, alike]) => {
    const count = alike.flatMap(warningsIn).reduce((sum, part) => sum + (part.count ?? 0), 0);
    return `${count} ${kind}${count === 1 ? '' : 's'}`;
  });
  return `${counts.join(' and ')} ${/^1 \w+$/.test(counts.join()) ? 'differs' : 'differ'}`;
}

/** Resources that are all in the same state need no names. */
function resourcesLine({ members }: StatusReport): string {
  const places = [...new Set(members.map(placeText))];
  return places.length === 1 ? `all ${places[0]}` : byState(members.map((one) => [placeText(one), one.id]));
}

/** Lists names after their state, as in "started on mn1: a, b; stopped: c". */
function byState(items: readonly (readonly [state: string, name: string])[]): string {
  const groups = [...groupBy(items, ([state]) => state)];
  return groups.map(([state, alike]) => `${state}: ${alike.map(([, name]) => name).join(', ')}`).join('; ');
}

function placeText({ role, node, managed }: { role: string; node: string | undefined; managed?: boolean }): string {
  return `${role === 'Unknown' && node ? 'last seen' : role.toLowerCase()}${node ? ` on ${node}` : ''}${managed === false ? ' (not managed)' : ''}`;
}

function fencingLine(event: StatusReport['fencing'][number]): string {
  const { target, action, status } = event;
  return `${eventTimeText(event)}: ${action} of ${target}: ${isManualFence(event) ? 'confirmed by an administrator' : status}`;
}

/** What no monitor has reported yet, then all services by state. */
function serviceMessages({ state, services, members, degraded, activeNode, thisNode }: StatusReport): Line[] {
  if (services.length === 0)
    return state === 'running' && activeNode !== thisNode ? [`run this command on ${activeNode} to see them`] : [];
  const isChanging = members.some((member) => member.node === thisNode && isInTransition(member));
  const unlessReported = (reason: string | undefined, facts?: ReasonFacts): Finding[] => {
    if (!reason || isReportedIn(degraded, reason, facts)) return [];
    return [exitReasonFinding(reason, thisNode, facts)];
  };
  const unreported = services.flatMap(({ problem, reasonFacts, notice }) => [
    ...(isChanging ? [] : unlessReported(problem, reasonFacts)),
    ...unlessReported(notice),
  ]);
  const settled = services.filter(({ problem }) => !(isChanging && problem));
  const listing = byState(settled.map(({ name, problem }) => [problem ? 'faulty' : 'running', name]));
  return [...unreported, listing];
}

function dataMessage(report: StatusReport): Line {
  const { directory, owner, storageProblem, activeNode, mountedElsewhere } = report;
  if (directory === undefined) return '';
  if (storageProblem !== undefined) return finding('problem', `${storageProblem} ${pointerToCheckCommand}`);
  if (mountedElsewhere) return `${directory}: not mounted here; the cluster mounts it on the active node`;
  // Only the cluster knows whether it mounts the directory.
  if (!owner && !hasClusterAnswered(report))
    return `${directory}: owner unknown; the storage may not be mounted on this node`;
  if (!owner) return `${directory}: no owner record found`;
  const text = `${directory}: ${owner.state} by ${owner.node}`;
  const isRight = activeNode === undefined || (owner.state === 'held' && owner.node === activeNode);
  return isRight ? text : finding('problem', `${text}, although the cluster has the group on ${activeNode}`);
}

function backupLines({ state, nodes, lastBackup, failedBackup }: StatusReport, now: Date): Line[] {
  const failure = failedBackup ? [failedBackupFinding(failedBackup)] : [];
  const host = nodes.find(({ name }) => name === lastBackup?.node);
  const reach = state === 'unknown' || host?.state.startsWith('online') ? '' : '; that host is not online';
  if (lastBackup) return [...failure, lastBackupText(lastBackup, now) + reach];
  return state === 'running' ? [...failure, 'none yet'] : failure;
}

/** Formats the status as JSON. Times are in ISO 8601, and unknown values are null. */
export function statusAsJson(report: StatusReport): string {
  const { since, members, lastMove, stuckBoots, ...rest } = report;
  const whole = {
    ...rest,
    services: report.services.map(({ reasonFacts, ...published }) => published),
    degraded: report.degraded.map(({ text }) => text),
    notes: report.notes.map((note) => findingText(note)),
    readiness: report.readiness.map(({ reasons, ...one }) => ({
      ...one,
      reasons: reasons.map((reason) => {
        const { remedy, parts, summary, effect, identity, ...kept } = reason;
        return { ...kept, advice: remedy && adviceText(reason) };
      }),
    })),
    since: isoTime(since),
    members: members.map((resource) => ({ ...resource, since: isoTime(resource.since) })),
    lastMove: lastMove && moveAsJson(lastMove),
    stuckBoots: stuckBoots && { ...stuckBoots, findings: stuckBoots.findings.map((one) => findingText(one)) },
  };
  return `${JSON.stringify(whole, (_key, value: unknown) => (value === undefined ? null : value), 2)}\n`;
}

function moveAsJson({ at, from, to, why, course }: LastMove): object {
  const seconds = elapsedSeconds(course).map((text) => text && Number(text));
  const events = course.map((one, index) => ({ event: one.event, at: isoTime(one.at), seconds: seconds[index] }));
  return { at: isoTime(at), from, to, why, course: events };
}

function isoTime(seconds: number | undefined): string | null {
  return seconds === undefined ? null : new Date(seconds * 1000).toISOString();
}
