import { uptimeSeconds } from '../host/clock';
import { run } from '../host/programs/run';
import { dropState, loadState, runRecords, storeState } from '../host/run-state';
import type { Deadline } from '../ocf/deadline';
import { hasMeasurements, type Problem, succeeds, tryCall } from '../ocf/failure';
import { maskKeys } from '../ocf/secrets';
import { degradedPrefix, deleteAttribute, nodeAttributes, setAttribute } from './node-attributes';

/*
 * Pacemaker records a recurring monitor as pending when it schedules it, and only a result of 0 replaces that entry. After a first result
 * of 190 it stays pending, even when the resource has left the node. Since 2.1.7 `crm_resource --wait` waits for every pending entry, so
 * `pcs resource move` hangs for an hour with its constraint in place. (3.0.2 excuses one monitor of each resource; ours have two.)
 * Earlier releases hang too when both monitors begin with 190: the scheduler keeps scheduling one of them.
 *
 * So a degraded monitor exits with 0 while its entry is pending, and with 190 from its next run on.
 *
 * Its reason goes into a transient node attribute, where `status` and `check` find it on every node. Pacemaker's own record is not enough
 * later either: the monitors of a resource overwrite each other's result, and a new reason with the same return code is not recorded.
 */

/** An operation of a resource on a node. `interval` is in ms, and 0 for one that does not recur. */
export interface ResourceAction {
  readonly resource: string;
  readonly node: string;
  readonly interval: number;
}

const toolMs = 3000;
/** CRM_EX_NOSUCH: the cluster has answered, and nothing matches. */
const noMatch = 105;

/** A duration, and the time and the process in a line that is quoted from a log. */
const timesAndLogPrefixes = /\b[\d.]+ m?s\b|\d\d:\d\d:[\d.]+|\[\d+\]/g;

/** The monitor that a node attribute reports as degraded; undefined for any other attribute. */
export function parseDegradedAttribute(name: string): Omit<ResourceAction, 'node'> | undefined {
  const [, resource, interval] = new RegExp(`^${degradedPrefix}(.+)-(\\d+)$`).exec(name) ?? [];
  return resource === undefined ? undefined : { resource, interval: Number(interval) };
}

/**
 * Publishes the reason of a degraded monitor, unless its cause is published already. Returns true if the monitor may exit with 0, because
 * its entry is still pending. After any failure it returns false, and the monitor must exit with 190. So it does after the deadline: on a
 * starved host, even starting a program can take the rest of Pacemaker's timeout. Never throws.
 */
export async function publishDegraded(
  monitor: ResourceAction,
  problems: readonly Problem[],
  deadline: Deadline,
): Promise<boolean> {
  const mayExitWithZero = await publishReason(monitor, problems.map(publishable), deadline);
  const { resource, interval } = monitor;
  tryCall(() => {
    if (publishedIntervals(resource).includes(interval))
      storeState(runRecords.degradedLastRun(resource, interval), uptimeSeconds());
  });
  return mayExitWithZero;
}

/** How much later than its interval a running monitor may report, in seconds. It may wait for the other monitor, and then be slow itself. */
const latenessSeconds = 120;

/** Whether a monitor on this node has reported "degraded" so recently that it may still be running. */
export function isStillReporting({ resource, interval }: Omit<ResourceAction, 'node'>): boolean {
  const lastRun = loadState(runRecords.degradedLastRun(resource, interval));
  return typeof lastRun === 'number' && uptimeSeconds() - lastRun < interval / 1000 + latenessSeconds;
}

/** Pacemaker's tools refuse an argument that is not ASCII in the C locale, so other text is written as `\u00e4`. */
function publishable(problem: Problem): Problem {
  const line = maskKeys(problem.message.replace(/[\r\n]+/g, ' | ')).trim();
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return { ...problem, message: line.replace(/\p{Cc}/gu, '?').replace(/[^ -~]|\\(?=u)/g, escaped) };
}

/** The text that a published reason or message stands for. */
export function unescapeReason(text: string): string {
  return text.replace(/\\u([\da-f]{4})/g, (_escape, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** A problem without what may change with every run. Other numbers, such as a line or a process to end, belong to the cause. */
function causeOf(problem: Problem): string {
  return `${problem.id} ${problem.message.replace(hasMeasurements(problem) ? /[\d.]+/g : timesAndLogPrefixes, '')}`;
}

async function publishReason(
  monitor: ResourceAction,
  problems: readonly Problem[],
  deadline: Deadline,
): Promise<boolean> {
  if (deadline.passed()) return false;
  const { resource, node, interval } = monitor;
  // The CIB is asked because a monitor is also scheduled anew without a start: after a cleanup, a reload or maintenance mode.
  const entry = `@id='${resource}_monitor_${interval}' and @rc-code='193'`;
  const query = ['--query', '--xpath', `//node_state[@uname='${node}']//lrm_rsc_op[${entry}]`];
  const { code } = await run('cibadmin', query, { timeoutMs: toolMs, deadline });
  // Each change of the attribute makes the scheduler run.
  const cause = problems.map(causeOf).join('; ');
  const isNew = code === noMatch && loadState(runRecords.degradedCause(resource, interval)) !== cause;
  if (!(code === 0 || isNew) || deadline.passed()) return false;
  try {
    storeState(runRecords.degradedMonitors(resource), [...new Set([...publishedIntervals(resource), interval])]);
    const text = (await import('../ocf/problem-list.js')).reasonWithIndex(problems);
    await setAttribute(nodeAttributes.degraded(resource, interval), text, { node, deadline: deadline.within(toolMs) });
    storeState(runRecords.degradedCause(resource, interval), cause);
    return code === 0;
  } catch {
    return false;
  }
}

/**
 * Deletes the attribute of a monitor that is no longer degraded; after a stop (interval 0), those of all monitors of the resource. Runs no
 * program if there is no attribute. The next call retries a deletion that failed or had no time. Never throws.
 */
export async function unpublishDegraded(action: ResourceAction, deadline: Deadline): Promise<void> {
  const { resource, node } = action;
  const over = publishedIntervals(resource).filter((one) => action.interval === 0 || one === action.interval);
  for (const interval of over) {
    if (deadline.passed()) return;
    tryCall(() => dropState(runRecords.degradedCause(resource, interval)));
    tryCall(() => dropState(runRecords.degradedLastRun(resource, interval)));
    const target = { node, deadline: deadline.within(toolMs) };
    if (!(await succeeds(deleteAttribute(nodeAttributes.degraded(resource, interval), target)))) continue;
    const left = publishedIntervals(resource).filter((one) => one !== interval);
    const record = runRecords.degradedMonitors(resource);
    // If /run is full, the attribute is deleted once more by the next call.
    tryCall(() => (left.length > 0 ? storeState(record, left) : dropState(record)));
  }
}

/** The monitors of a resource that have an attribute. Pacemaker runs one action of a resource at a time. */
function publishedIntervals(resource: string): number[] {
  const intervals = loadState(runRecords.degradedMonitors(resource));
  return Array.isArray(intervals) ? intervals.filter((one) => typeof one === 'number') : [];
}
