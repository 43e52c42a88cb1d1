import { durationMs } from '../../ocf/duration';
import { ReturnCode } from '../../ocf/return-codes';
import { type Cib, descendants, findResource, nodeStates } from '../../pacemaker/cib';
import { type ClusterAction, monitorOfAttribute } from '../../pacemaker/deferred-degraded';
import { storageIds } from './dependencies';
import { isFailureOutdated, operations } from './history';
import type { FailedAction, Situation } from './situation';

type GroupState = { readonly cib: Cib; readonly situation: Situation };

/** A monitor that reports a resource as degraded on a node. */
type DegradedResult = Pick<FailedAction, 'resource' | 'node' | 'reason'>;

/** The resources of the management node, and those of its storage. */
export function neededIds({ cib, situation }: GroupState): string[] {
  return [...situation.resources.map(({ id }) => id), ...storageIds(cib)];
}

/** The failed actions of the group and its storage since the last cleanup, and the degraded results of its resources. */
export function groupFailures(cluster: GroupState) {
  const { cib } = cluster;
  const { resources, failures } = cluster.situation;
  const history = operations(cib);
  const own = failures.filter(({ resource }) => neededIds(cluster).includes(resource));
  const isDegraded = ({ code }: FailedAction) => code === ReturnCode.degraded;
  const said: DegradedResult[] = [
    ...own.filter((one) => isDegraded(one) && !isFailureOutdated(one, history)),
    ...deferredResults(cib),
  ];
  return {
    failed: own.filter((one) => !isDegraded(one)),
    // One result per resource, from the node where it runs: the cluster also keeps the last result of a formerly active node.
    degraded: resources.flatMap(
      ({ id, nodes }) => said.find(({ resource, node }) => resource === id && nodes.includes(node)) ?? [],
    ),
  };
}

/** Returns the degraded results that monitors have published in node attributes, because a monitor's first result must not be 190. */
export function deferredResults(cib: Cib): DegradedResult[] {
  return nodeStates(cib).flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: reason } }) => {
      const monitor = monitorOfAttribute(name);
      return monitor && reason && !isReplaced(monitor, cib)
        ? [{ resource: monitor.resource, node: state.attributes.uname ?? '', reason }]
        : [];
    }),
  );
}

/** A monitor whose interval has changed never runs again, so its attribute stays until the resource stops. */
function isReplaced({ resource, interval }: Omit<ClusterAction, 'node'>, cib: Cib): boolean {
  const primitive = findResource(cib, resource);
  const monitors = (primitive ? descendants(primitive, 'op') : []).filter((op) => op.attributes.name === 'monitor');
  const intervals = monitors.map(({ attributes }) => durationMs(attributes.interval ?? ''));
  return intervals.length > 0 && intervals.every((one) => one !== undefined && one !== interval);
}
