import { type Cib, childrenOf, descendants, nodeStates, type XmlElement } from '../../pacemaker/cib';
import { decodeEntities } from '../../pacemaker/crm-mon';
import { groupResources } from '../configuration/resources';

/** One operation on a resource on a node. The CIB records only the latest of each kind. */
export interface OperationRecord {
  readonly node: string;
  readonly resource: string;
  /** start, stop, monitor, ... */
  readonly task: string;
  /** In ms for a recurring operation, otherwise 0. */
  readonly interval: number;
  readonly code: number;
  /** The exit reason of the agent; may be empty. */
  readonly reason: string;
  /** Unix time at which the operation with this result began. For a recurring one, Pacemaker records when it ended instead. */
  readonly since: number;
  /** When it ended. */
  readonly ended: number;
  /** Whether both times have sub-second precision. The CIB has whole seconds; the log may be more precise. */
  readonly exact?: boolean;
}

/** The operations that show a move of a resource. */
const lifecycleTasks = ['start', 'stop', 'monitor', 'promote', 'demote', 'reload-agent', 'reload'];

/**
 * Returns the completed operations of each resource on each node, from the CIB's status section. A node that was fenced or has left has no
 * history.
 */
export function endedOperations(cib: Cib): OperationRecord[] {
  return allOperations(cib).filter(({ task, code }) => lifecycleTasks.includes(task) && code !== pendingCode);
}

/** Returns all operations in the CIB's history, including pending ones. */
export function allOperations(cib: Cib): OperationRecord[] {
  return nodeStates(cib).flatMap((node) =>
    descendants(node, 'lrm_resource').flatMap((resource) =>
      childrenOf(resource, 'lrm_rsc_op').map(({ attributes }) =>
        parseOperation(node.attributes.uname ?? '', resource.attributes.id ?? '', attributes),
      ),
    ),
  );
}

/** PCMK_OCF_UNKNOWN: the operation was begun, its result is not known yet. */
export const pendingCode = 193;

/** Reads the attributes that an operation (lrm_rsc_op) has in the CIB. */
export function parseOperation(node: string, resource: string, attributes: XmlElement['attributes']): OperationRecord {
  const since = Number(attributes['last-rc-change'] ?? attributes['last-run'] ?? 0);
  const interval = Number(attributes.interval ?? 0);
  return {
    node,
    resource,
    task: attributes.operation ?? '',
    interval,
    code: Number(attributes['rc-code']),
    reason: decodeEntities(attributes['exit-reason'] ?? ''),
    since,
    ended: interval > 0 ? since : since + Math.floor(Number(attributes['exec-time'] ?? 0) / 1000),
  };
}

/** How often each resource has failed on each node since the last cleanup. */
export function failCounts(cib: Cib): { readonly node: string; readonly resource: string; readonly count: string }[] {
  return nodeStates(cib).flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: count = '' } }) => {
      const resource = /^fail-count-(.*?)(#.*)?$/.exec(name)?.[1];
      return resource && count !== '0' ? [{ node: state.attributes.uname ?? '', resource, count }] : [];
    }),
  );
}

/**
 * Whether the last failed result of a monitor is outdated: the same monitor has succeeded since, or the resource was restarted. A probe is
 * never repeated, and comes before all else, so any other result replaces it. The cluster keeps the old result until a cleanup.
 */
export function isFailureOutdated(
  said: { readonly resource: string; readonly node: string; readonly interval: number },
  history: readonly OperationRecord[],
): boolean {
  const own = history.filter(({ resource, node }) => resource === said.resource && node === said.node);
  if (said.interval === 0) return !own.every(isProbe);
  const isSame = ({ task, interval }: OperationRecord) => task === 'monitor' && interval === said.interval;
  // The monitors share one entry for their failures, which the other one may have overwritten since.
  const last = latestOperation(own.filter(({ task, code }) => task === 'monitor' && code !== 0))?.since ?? 0;
  return own.some((one) => one.code === 0 && one.since > last && (one.task === 'start' || isSame(one)));
}

export const isProbe = ({ task, interval }: OperationRecord) => task === 'monitor' && interval === 0;

/** Returns the operation that began last. */
export function latestOperation(operations: readonly OperationRecord[]): OperationRecord | undefined {
  return operations.toSorted((one, other) => other.since - one.since)[0];
}

/**
 * Returns the starts of the group's resources on a node, in the group's order, omitting those stopped there since. Pacemaker records a
 * reload as a new start, which replaces the real one ("these operations indicate the final state"). Resources start in sequence, so a start
 * that is later than that of the next resource was a reload, and an earlier start is used if one is known. For the last resource, the two
 * cannot be told apart.
 */
export function groupStartRecords(history: readonly OperationRecord[], node: string): OperationRecord[] {
  const found: OperationRecord[] = [];
  // A node that was fenced has no stop on record, but the group has started elsewhere since.
  const isStartElsewhere = (one: OperationRecord) => one.node !== node && one.task === 'start' && one.code === 0;
  const ofGroup = history.filter(({ resource }) => groupResources.some(({ name }) => name === resource));
  const left = latestOperation(ofGroup.filter(isStartElsewhere))?.since ?? 0;
  for (const { name } of [...groupResources].reverse()) {
    const own = history.filter((one) => one.resource === name && one.node === node);
    const next = found[0]?.since ?? Number.POSITIVE_INFINITY;
    const start = latestOperation(own.filter(({ task, since }) => task === 'start' && since >= left && since <= next));
    if (start && !own.some((one) => isStoppedAfter(one) && one.since > start.since)) found.unshift(start);
  }
  return found;
}

/** A node that has lost power has no stop on record, but its probe after the boot finds the resource stopped. */
export function isStoppedAfter(last: OperationRecord | undefined): boolean {
  return !last || last.task === 'stop' || (isProbe(last) && last.code === 7);
}
