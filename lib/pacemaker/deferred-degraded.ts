import { run } from '../host/programs/run';
import { forget, recall, remember } from '../host/run-state';
import type { Deadline } from '../ocf/deadline';
import { attempt, succeeds } from '../ocf/failure';
import { degradedPrefix, deleteAttribute, nodeAttributes, setAttribute } from './node-attributes';

/*
 * Pacemaker records a recurring monitor as pending when it schedules it, and only a result of 0 replaces that entry. After a first result
 * of 190 it stays pending, even when the resource has left the node. Since 2.1.7 `crm_resource --wait` waits for every pending entry, so
 * `pcs resource move` hangs for an hour with its constraint in place. (3.0.2 excuses one monitor of each resource; ours have two.)
 * Earlier releases hang too when both monitors begin with 190: the scheduler keeps scheduling one of them.
 *
 * So a degraded monitor exits with 0 while its entry is pending, and with 190 from its next run on. The reason goes into a transient
 * node attribute at once, where `status` and `check` find it on every node.
 */

/** An operation of a resource on a node. `interval` is in ms, and 0 for one that does not recur. */
export interface ClusterAction {
  readonly resource: string;
  readonly node: string;
  readonly interval: number;
}

const toolMs = 3000;

/** The monitor that a node attribute reports as degraded; undefined for any other attribute. */
export function monitorOfAttribute(name: string): Omit<ClusterAction, 'node'> | undefined {
  const [, resource, interval] = new RegExp(`^${degradedPrefix}(.+)-(\\d+)$`).exec(name) ?? [];
  return resource === undefined ? undefined : { resource, interval: Number(interval) };
}

/**
 * Publishes the reason of a degraded monitor whose entry is still pending. Returns true if it did, so that the monitor may exit with 0.
 * After any failure it returns false, and the monitor must exit with 190. So it does after the deadline: on a starved host, even starting a
 * program can take the rest of Pacemaker's timeout. Never throws.
 */
export async function deferDegraded(monitor: ClusterAction, reason: string, deadline: Deadline): Promise<boolean> {
  if (deadline.passed() || !(await isPending(monitor, deadline)) || deadline.passed()) return false;
  const { resource, node, interval } = monitor;
  try {
    remember(memoryOf(resource), [...new Set([...publishedIntervals(resource), interval])]);
  } catch {
    return false;
  }
  // Pacemaker's tools refuse an argument that is not ASCII in the C locale. The log has the reason unchanged.
  const text = reason.replace(/[^ -~]/gu, '?');
  const target = { node, deadline: deadline.within(toolMs) };
  return succeeds(setAttribute(nodeAttributes.degraded(resource, interval), text, target));
}

/**
 * Deletes the attribute of a monitor that is no longer degraded; after a stop (interval 0), those of all monitors of the resource. Runs no
 * program if there is no attribute. The next call retries a deletion that failed or had no time. Never throws.
 */
export async function withdrawDegraded(action: ClusterAction, deadline: Deadline): Promise<void> {
  const { resource, node } = action;
  const over = publishedIntervals(resource).filter((one) => action.interval === 0 || one === action.interval);
  for (const interval of over) {
    if (deadline.passed()) return;
    const target = { node, deadline: deadline.within(toolMs) };
    if (!(await succeeds(deleteAttribute(nodeAttributes.degraded(resource, interval), target)))) continue;
    const left = publishedIntervals(resource).filter((one) => one !== interval);
    // If /run is full, the attribute is deleted once more by the next call.
    attempt(() => (left.length > 0 ? remember(memoryOf(resource), left) : forget(memoryOf(resource))));
  }
}

/** The CIB is asked because a monitor is also scheduled anew without a start: after a cleanup, a reload or maintenance mode. */
async function isPending({ resource, node, interval }: ClusterAction, deadline: Deadline): Promise<boolean> {
  const entry = `@id='${resource}_monitor_${interval}' and @rc-code='193'`;
  const args = ['--query', '--xpath', `//node_state[@uname='${node}']//lrm_rsc_op[${entry}]`];
  return (await run('cibadmin', args, { timeoutMs: toolMs, deadline })).code === 0;
}

/** The monitors of a resource that have an attribute. Pacemaker runs one action of a resource at a time. */
function publishedIntervals(resource: string): number[] {
  const intervals = recall(memoryOf(resource));
  return Array.isArray(intervals) ? intervals.filter((one) => typeof one === 'number') : [];
}

function memoryOf(resource: string): string {
  return `deferred+${encodeURIComponent(resource)}`;
}
