import { type ClusterLog, reasonCompleter } from '../../cluster/state/log';
import { type Fact, valueIfKnown } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { Deadline } from '../../ocf/deadline';

interface Facts {
  readonly cluster: Fact<Cluster | undefined>;
  readonly log?: ClusterLog;
}

/** Completes the shortened exit reasons in the cluster's failures and in its log, with one search of this node's log. Never throws. */
export async function withFullExitReasons<T extends Facts>(facts: T, deadline: Deadline): Promise<T> {
  const cluster = valueIfKnown(facts.cluster);
  if (!cluster) return facts;
  const { log } = facts;
  const { failures } = cluster.situation;
  const complete = await reasonCompleter([...failures, ...(log?.operations ?? [])], cluster.node, deadline);
  return {
    ...facts,
    cluster: { known: { ...cluster, situation: { ...cluster.situation, failures: failures.map(complete) } } },
    ...(log && { log: { ...log, operations: log.operations.map(complete) } }),
  };
}
