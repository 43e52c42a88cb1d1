import { lstatSync } from 'node:fs';
import { basename } from 'node:path';
import { putInPlace, writeDurably } from '../../host/files/atomic-file';
import { release } from '../../release';
import { type StatusReport, statusCode } from '../check/status/report';

// The status in Prometheus's text format. Labels hold names from the configuration and ids of checks, never a message or a time.

/** A sample whose value is not known is left out. */
type Sample = readonly [value: number | boolean | undefined, labels?: Readonly<Record<string, string>>];
type Gauge = readonly [name: string, help: string, samples: readonly Sample[]];

/** Formats a status report, collected at `now`, as metrics. */
export function statusAsMetrics(report: StatusReport, now: Date): string {
  return gauges(report, Math.floor(now.getTime() / 1000))
    .flatMap(([name, help, samples]) => {
      const lines = samples.flatMap((sample) => sampleLine(`xcatha_${name}`, sample));
      return lines.length > 0
        ? [`# HELP xcatha_${name} ${help}`, `# TYPE xcatha_${name} gauge`, ...new Set(lines)]
        : [];
    })
    .map((line) => `${line}\n`)
    .join('');
}

function gauges(report: StatusReport, now: number): Gauge[] {
  const { state, thisNode, activeNode, nodes, readiness, members, units, services, lastBackup } = report;
  const hasCluster = thisNode !== undefined;
  const pair = { address: report.address ?? '' };
  // A resource has a line for each of its reasons.
  const degraded = new Set(report.degraded.map(({ resource }) => resource));
  const count = (list: readonly unknown[]): Sample[] => (hasCluster ? [[list.length]] : []);
  return [
    ['build_info', 'The installed version of xcatha.', [[1, { version: release }]]],
    ['status_timestamp_seconds', 'When these metrics were collected.', [[now]]],
    ['status_code', 'The exit code of xcatha-setup status: 0 healthy, 1 degraded, 2 down.', [[statusCode(report)]]],
    ['cluster_up', 'Whether Pacemaker answers on this node.', [[hasCluster]]],
    ['management_node_up', 'Whether all resources are known to run on one node.', [[state === 'running', pair]]],
    ['management_node_start_timestamp_seconds', 'When it started on the active node.', [[report.since, pair]]],
    ['failover_ready', 'Whether a passive node is ready, and nothing blocks a failover.', [[report.canFailOver]]],
    [
      'node_online',
      'Whether a cluster node is online.',
      nodes.map((one) => [one.state.startsWith('online'), { node: one.name }]),
    ],
    [
      'node_active',
      'Whether a cluster node is the active node.',
      nodes.map(({ name }) => [state === 'running' && name === activeNode, { node: name }]),
    ],
    [
      'standby_ready',
      'Whether a passive node has recently passed its readiness test.',
      readiness.map((one) => [one.state === 'ready', { node: one.node }]),
    ],
    [
      'standby_test_timestamp_seconds',
      'When a passive node last tested its readiness.',
      readiness.map(({ node, ageSeconds: age }) => [age === undefined ? undefined : now - age, { node }]),
    ],
    [
      'standby_problem',
      'A check that keeps a passive node from being ready.',
      readiness.flatMap(({ node, reasons }) => reasons.map(({ id = '' }): Sample => [1, { node, check: id }])),
    ],
    [
      'resource_started',
      'Whether a resource of the management node is started.',
      [...members, ...units].map(({ id, role }) => [role === 'Started', { resource: id }]),
    ],
    [
      'service_up',
      'Whether status finds no problem with a service. It is 0 if the service is down or still starting, has failed its last request, would reject its configuration, or cannot read the boot files. Only the active node reports it.',
      services.map(({ name, problem }) => [problem === undefined, { service: name }]),
    ],
    ['degraded_resources', 'The number of resources that are degraded.', count([...degraded])],
    ['failed_actions', 'The number of failed actions that have not been cleaned up.', count(report.failures)],
    [
      'shared_directory_up',
      'Whether the shared directory answers, on a node that should have it mounted.',
      report.directory === undefined || report.mountedElsewhere ? [] : [[report.storageProblem === undefined]],
    ],
    [
      'last_backup_timestamp_seconds',
      'When the newest good backup began.',
      lastBackup ? [[Date.parse(lastBackup.created) / 1000]] : [],
    ],
    [
      'last_backup_node',
      'The node that wrote the newest good backup.',
      lastBackup ? [[1, { node: lastBackup.node }]] : [],
    ],
    [
      'backup_failed',
      'Whether the last run of the backup has failed.',
      hasCluster ? [[report.failedBackup !== undefined]] : [],
    ],
    [
      'drbd_in_sync',
      'Whether a DRBD resource is connected, and both copies are up to date.',
      report.replication.map(({ resource, inSync }) => [inSync, { resource }]),
    ],
  ];
}

function sampleLine(name: string, [value, labels = {}]: Sample): string[] {
  const escaped = (text: string): string => text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return value === undefined ? [] : [`${name}${pairs.length > 0 ? `{${pairs.join(',')}}` : ''} ${Number(value)}`];
}

/**
 * Replaces a file atomically, and makes it world-readable. Follows no symbolic link, because the textfile collector's directory may belong
 * to another user. The collector ignores the temporary file, whose name does not end in .prom. Throws as putInPlace.
 */
export async function writeMetricsFile(path: string, text: string): Promise<void> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false) throw new Error(`${path} is not a regular file`);
  const temporaryName = `${basename(path)}.${process.pid}`;
  await putInPlace(path, (temporary) => writeDurably(temporary, text, 0o644), { temporaryName });
}
