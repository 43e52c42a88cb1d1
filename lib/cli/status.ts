import type { Command } from 'commander';
import { elapsedSeconds, type LastMove, type MoveEvent } from '../check/status/last-move';
import { buildStatusReport, type GroupState, type StatusReport, statusCode, statusFacts } from '../check/status/report';
import { isInTransition } from '../cluster/state/situation';
import { type Finding, findingText } from '../findings/finding';
import { remedyText } from '../findings/remedy';
import { render } from '../findings/render';
import { replicationText } from '../inspection/rules/replication';
import { maskKeys } from '../ocf/secrets';
import { eventTimeText, isConfirmation } from '../pacemaker/fencing/history';
import { localTime } from '../pacemaker/time';
import { readinessText } from '../readiness/verdict';
import { addReadOnlyCommand } from './command';
import { publishFile, statusAsMetrics } from './metrics';
import { coloured, print, standardTerminal, type Terminal } from './terminal';

const exitCodes = `
Exit codes: 0 the management node runs; 1 it runs, and something is degraded, has failed or keeps it from failing over, or a passive
node's readiness test has failed or is stale; 2 it does not run, or no cluster answers here; 3 nothing was checked (not
root, or wrong options).`;

/** Adds `status`, which shows where the management node runs, since when, and whether it is healthy. */
export function addStatusCommand(program: Command): void {
  const description = 'show the active node, since when and why, what is degraded, and whether it can fail over';
  addReadOnlyCommand(program, 'status', description, exitCodes, async ({ json, statusFormat, output }) => {
    if (json && statusFormat === 'prometheus') throw new Error('--json and --format prometheus contradict each other');
    const format = json ? 'json' : statusFormat;
    // Metrics are collected every minute, and have none for compute nodes.
    const report = buildStatusReport(await statusFacts({ withBoots: format !== 'prometheus' }));
    const terminal = standardTerminal(process.stdout);
    const text = maskKeys(statusAs(format, report, output === undefined ? terminal : { ...terminal, colour: false }));
    if (output === undefined) print(text);
    else publishFile(output, text);
    return statusCode(report);
  });
}

function statusAs(format: string | undefined, report: StatusReport, terminal: Terminal): string {
  if (format === 'prometheus') return statusAsMetrics(report, new Date());
  return format === 'json' ? statusAsJson(report) : describeStatus(report, terminal, new Date());
}

const retryTexts = {
  on: 'on: clears transient failures while a resource is stopped',
  off: 'off (g-xcat has the meta attribute xcatha-retry=false)',
  inactive: 'xcatha-retry.timer does not run on this node',
} as const;

const labelWidth = 17;
/** How many events of the fencing history are shown. */
const shownEvents = 3;

/** Formats the status as one screen of text. Ages are relative to `now`. */
export function describeStatus(report: StatusReport, terminal: Terminal, now: Date): string {
  const { nodes, members, fencing, degraded, failures, notes, thisNode, lastMove: move } = report;
  const red = (lines: readonly string[]) => lines.map((line) => coloured(terminal, 'red', line));
  const yellow = (lines: readonly string[]) => lines.map((line) => coloured(terminal, 'yellow', line));
  const rows: readonly (readonly [string, readonly string[]])[] = [
    ['management node', [headline(report, terminal, now)]],
    ['nodes', nodes.map(({ name, state }) => `${name} ${state}${name === thisNode ? ' (this node)' : ''}`)],
    ['readiness', readinessLines(report, terminal)],
    ['resources', members.map(resourceLine)],
    ['services', serviceLines(report, terminal)],
    [
      'site units',
      report.units.map(({ unit, role, node }) => `${unit.padEnd(16)} ${role}${node ? ` on ${node}` : ''}`),
    ],
    ['data', dataLines(report, terminal)],
    [
      'replication',
      report.replication.map((one) => coloured(terminal, one.inSync ? 'green' : 'red', replicationText(one))),
    ],
    ['retry timer', report.retry ? [retryTexts[report.retry]] : []],
    ['last move', move ? moveLines(move) : []],
    ['fenced', fencing.slice(0, shownEvents).map(fencingLine)],
    // The command that ends a lock gets a line of its own.
    ['degraded', yellow(degraded.flatMap((line) => line.split(/(?<=; end it:) /)))],
    ['failed', red(failures)],
    ['note', yellow(notes.flatMap((one) => render(one)))],
    ['compute nodes', yellow(report.stuckBoots?.findings.flatMap((one) => render(one)) ?? [])],
  ];
  return rows
    .flatMap(([label, lines]) => lines.map((line, at) => `${(at === 0 ? label : '').padEnd(labelWidth)}${line}\n`))
    .join('');
}

function headline(report: StatusReport, terminal: Terminal, now: Date): string {
  const { state, hostname, address, activeNode, since, clusterProblem } = report;
  const name = hostname ? `${hostname}${address ? ` (${address})` : ''}` : (address ?? '');
  const texts: Readonly<Record<GroupState, string>> = {
    running: `runs on ${activeNode}${since === undefined ? '' : ` since ${localTime(since)} (${agoText(since, now)})`}`,
    partly: report.members.some(isInTransition)
      ? 'is starting or stopping'
      : 'is incomplete: some resources of the group are not started',
    stopped: 'does not run',
    unregistered: `none: the cluster has no group g-xcat (${absenceText(report)})`,
    unknown: `is unknown: ${clusterProblem}`,
  };
  return coloured(terminal, state === 'running' ? 'green' : 'red', `${name ? `${name} ` : ''}${texts[state]}`);
}

/** Explains why the group is not registered. If this node is set up, a removal is under way, or it was set up by an earlier release. */
function absenceText({ notes, directory }: StatusReport): string {
  if (notes.length > 0) return 'see the note';
  return directory === undefined
    ? 'xcatha-setup registers it'
    : 'xcatha-setup registers it, unless a removal has begun on another node';
}

/** Formats a move: its source, target and cause, then its timeline. */
export function moveLines({ at, from, to, why, course }: LastMove): string[] {
  const moments = course.map(({ event }, index) => `${event} ${elapsedSeconds(course)[index] ?? '?'}`);
  return [`${localTime(at)} ${from ? `from ${from} ` : ''}to ${to}: ${why}`, `${moments.join(' → ')} s`];
}

/** A reason that is among the notes is not repeated in full. */
function readinessLines({ readiness, notes }: StatusReport, terminal: Terminal): string[] {
  const reasonLines = (reason: Finding) =>
    notes.some(({ evidence }) => evidence.includes(reason.evidence))
      ? [`${reason.evidence} (see the note)`]
      : render(reason);
  return readiness.flatMap((one) => [
    coloured(terminal, one.reasons.length > 0 ? 'red' : one.state === 'ready' ? 'green' : 'yellow', readinessText(one)),
    ...[...one.reasons.flatMap(reasonLines), ...one.remarks].map((line) => `  ${line}`),
  ]);
}

function resourceLine({ id, role, node, since, managed }: StatusReport['members'][number]): string {
  const place = node === undefined ? '' : ` on ${node}`;
  const time = since === undefined ? '' : ` since ${localTime(since)}`;
  return `${id.padEnd(16)} ${role}${place}${time}${managed ? '' : ' (not managed)'}`;
}

function fencingLine(event: StatusReport['fencing'][number]): string {
  const { target, action, status } = event;
  return `${eventTimeText(event)}: ${action} of ${target}: ${isConfirmation(event) ? 'confirmed by an administrator' : status}`;
}

function serviceLines({ state, services, members, activeNode, thisNode }: StatusReport, terminal: Terminal): string[] {
  if (services.length === 0) {
    return state === 'running' && activeNode !== thisNode ? [`run this command on ${activeNode} to see them`] : [];
  }
  const isChanging = members.some((member) => member.node === thisNode && isInTransition(member));
  const down = (problem: string) =>
    isChanging
      ? coloured(terminal, 'yellow', 'not up: the group is starting or stopping')
      : coloured(terminal, 'red', problem.replace(/; end it: .*/, '; see "degraded"'));
  return services.flatMap(({ name, units, problem, notice }) => {
    const how = problem === undefined ? coloured(terminal, 'green', 'runs') : down(problem);
    const line = `${name.padEnd(16)} ${how} (${units.join(', ')})`;
    return notice ? [line, coloured(terminal, 'yellow', `  ${notice}`)] : line;
  });
}

function dataLines(report: StatusReport, terminal: Terminal): string[] {
  const { directory, owner, storageProblem, activeNode, mountedElsewhere } = report;
  if (directory === undefined) return [];
  if (storageProblem !== undefined) return [coloured(terminal, 'red', storageProblem)];
  if (mountedElsewhere) return [`${directory}: not mounted here; the cluster mounts it on the active node`];
  const text = owner ? `${owner.state} by ${owner.node}` : 'no owner record found';
  const isRight =
    activeNode === undefined || owner === undefined || (owner.state === 'held' && owner.node === activeNode);
  return [
    `${directory}: ${isRight ? text : coloured(terminal, 'red', `${text}, although the cluster has the group on ${activeNode}`)}`,
  ];
}

function agoText(seconds: number, now: Date): string {
  const past = Math.max(0, Math.round(now.getTime() / 1000 - seconds));
  const units: readonly (readonly [string, number])[] = [
    ['days', 86_400],
    ['h', 3600],
    ['min', 60],
  ];
  const [name, size] = units.find(([, length]) => past >= 2 * length) ?? ['s', 1];
  return `${Math.floor(past / size)} ${name}`;
}

/** Formats the status as JSON. Times are in ISO 8601, and unknown values are null. */
export function statusAsJson(report: StatusReport): string {
  const { since, members, lastMove, stuckBoots, ...rest } = report;
  const whole = {
    ...rest,
    notes: report.notes.map((note) => findingText(note)),
    readiness: report.readiness.map(({ reasons, ...one }) => ({
      ...one,
      reasons: reasons.map(({ remedy, parts, summary, ...reason }) => ({
        ...reason,
        advice: remedy && remedyText(remedy),
      })),
    })),
    since: isoTime(since),
    members: members.map((resource) => ({ ...resource, since: isoTime(resource.since) })),
    lastMove: lastMove && { ...lastMove, at: isoTime(lastMove.at), course: courseAsJson(lastMove.course) },
    stuckBoots: stuckBoots && { ...stuckBoots, findings: stuckBoots.findings.map((one) => findingText(one)) },
  };
  return `${JSON.stringify(whole, (_key, value: unknown) => (value === undefined ? null : value), 2)}\n`;
}

function courseAsJson(course: readonly MoveEvent[]): object[] {
  const seconds = elapsedSeconds(course);
  return course.map(({ event, at }, index) => ({
    event,
    at: isoTime(at),
    seconds: seconds[index] && Number(seconds[index]),
  }));
}

function isoTime(seconds: number | undefined): string | null {
  return seconds === undefined ? null : new Date(seconds * 1000).toISOString();
}
