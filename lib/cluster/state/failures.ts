import { durationMs } from '../../ocf/duration';
import type { ReasonId } from '../../ocf/exit-reasons';
import { type ParsedReason, parseReason, reasonOf } from '../../ocf/problem-list';
import { ReturnCode } from '../../ocf/return-codes';
import { type Cib, descendants, findResource, nodeStates } from '../../pacemaker/cib';
import { parseDegradedAttribute, type ResourceAction, unescapeReason } from '../../pacemaker/degraded-attribute';
import { storageIds } from './dependencies';
import { endedOperations, failCounts, isFailureOutdated } from './history';
import type { ClusterStatus } from './status';
import { problemWhileUnmanaged } from './unmanaged-reason';

/** A monitor that reports a resource as degraded on a node. */
export type DegradedResult = ResourceAction & ParsedReason;

/**
 * What has `failed` in the group and its storage since the last cleanup, and which of its resources are `degraded`. Pacemaker keeps one
 * failed result per resource and node, and "degraded" overwrites it: `counts` are the fail counts that are left without their action.
 */
export function groupFailures({ cib, situation }: { readonly cib: Cib; readonly situation: ClusterStatus }) {
  const history = endedOperations(cib);
  const published = publishedDegradedResults(cib);
  const ids = [...situation.resources.map(({ id }) => id), ...storageIds(cib)];
  const ofGroup = situation.failures.filter(({ resource }) => ids.includes(resource));
  const recorded = ofGroup.filter(({ code }) => code === ReturnCode.degraded);
  const current = recorded
    .filter((result) => !isFailureOutdated(result, history) && !isReplaced(result, cib))
    .map((result) => ({ ...result, ...parseReason(result.reason) }));
  const degraded = situation.resources.flatMap(({ id, nodes, managed }) => {
    // The cluster also keeps the last result of a formerly active node. Maintenance erases the results that have superseded one.
    const reported = [...published, ...(managed ? current : [])].filter(
      ({ resource, node }) => resource === id && nodes.includes(node),
    );
    // A monitor's attribute is newer than its result on record.
    const latest = reported.filter(
      (result, at) => reported.findIndex((one) => one.interval === result.interval) === at,
    );
    // Both monitors may report the same faults, and the deep one may know more of them.
    const results = latest.filter((result) => {
      const complete = latest.filter((other) => hasAllIds(other, result));
      return complete[0] === result && complete.every((other) => hasAllIds(result, other));
    });
    return managed ? results : results.map(whileUnmanaged);
  });
  const failed = ofGroup.filter((failure) => !recorded.includes(failure));
  const counts = failCounts(cib).filter(
    ({ resource, node }) =>
      ids.includes(resource) && !failed.some((failure) => failure.resource === resource && failure.node === node),
  );
  return { failed, counts, degraded };
}

function hasAllIds(result: DegradedResult, other: DegradedResult): boolean {
  if (other.problems.length === 0) return result.problems.length === 0;
  return other.problems.every(({ id }) => result.problems.some((problem) => problem.id === id));
}

/** Whether a monitor reports a problem with this id. */
export function isDegradedBy(id: ReasonId, cluster: Parameters<typeof groupFailures>[0]): boolean {
  return groupFailures(cluster).degraded.some(({ problems }) => problems.some((problem) => problem.id === id));
}

function whileUnmanaged(result: DegradedResult): DegradedResult {
  const problems = result.problems.map((problem) => problemWhileUnmanaged(problem, result.resource));
  return { ...result, problems, reason: reasonOf(problems) || result.reason };
}

/** Returns the degraded results that monitors have published in node attributes. */
export function publishedDegradedResults(cib: Cib): DegradedResult[] {
  return nodeStates(cib).flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: reason } }) => {
      const monitor = parseDegradedAttribute(name);
      const node = state.attributes.uname ?? '';
      return monitor && reason && !isReplaced(monitor, cib) ? [{ ...monitor, node, ...parsePublished(reason) }] : [];
    }),
  );
}

function parsePublished(text: string): ParsedReason {
  const { reason, problems } = parseReason(text);
  return {
    reason: unescapeReason(reason),
    problems: problems.map((problem) => ({ ...problem, message: unescapeReason(problem.message) })),
  };
}

/** A monitor whose interval has changed never runs again, so its last result stays until the resource stops. */
function isReplaced({ resource, interval }: Omit<ResourceAction, 'node'>, cib: Cib): boolean {
  const primitive = findResource(cib, resource);
  const monitors = (primitive ? descendants(primitive, 'op') : []).filter((op) => op.attributes.name === 'monitor');
  const intervals = monitors.map(({ attributes }) => durationMs(attributes.interval ?? ''));
  return interval > 0 && intervals.length > 0 && intervals.every((one) => one !== undefined && one !== interval);
}
