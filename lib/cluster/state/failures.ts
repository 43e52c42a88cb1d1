import { ReturnCode } from '../../ocf/return-codes';
import type { Cib } from '../../pacemaker/cib';
import { type DegradedResult, deferredResults } from './deferred-results';
import { storageIds } from './dependencies';
import { isFailureOutdated, operations } from './history';
import type { FailedAction, Situation } from './situation';

type GroupState = { readonly cib: Cib; readonly situation: Situation };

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
