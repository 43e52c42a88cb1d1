import { groupFailures, isDegradedBy } from '../../cluster/state/failures';
import type { Cluster } from '../../inspection/facts/cluster';
import { failureCauses, type PossibleCause } from '../../inspection/placement/placement-causes';
import { runToolOk } from '../../pacemaker/access';

// A fail count protects a management node that works elsewhere. If it works nowhere, the node that is asked for gets another try.

/** A resource's failures on a node, and the command that clears them. */
export interface Cleanup extends PossibleCause {
  readonly command: readonly string[];
}

const cleanupMs = 30_000;

/** The cleanups that let these nodes try again. After a failed stop, the resource may still be active, so that is left alone. */
export function cleanupsFor(cluster: Cluster, nodes: readonly string[]): Cleanup[] {
  const { failed, counts } = groupFailures(cluster);
  if (cluster.situation.activeNode !== undefined && !isDegradedBy('fails-everywhere', cluster)) return [];
  if (failed.some(({ task }) => task === 'stop')) return [];
  const own = [...failed, ...counts].map(({ resource }) => resource);
  return nodes.flatMap((node) =>
    failureCauses(cluster, node).flatMap((cause) => {
      const id = own.find((resource) => resource === cause.failedResource);
      if (id === undefined) return [];
      return { ...cause, command: ['crm_resource', '--cleanup', '--force', '--resource', id, '--node', node] };
    }),
  );
}

/** @throws Failure `missing-program` (5), `cluster-refused`. */
export async function runCleanups(cleanups: readonly Cleanup[]): Promise<void> {
  for (const { command } of cleanups) await runToolOk('crm_resource', command.slice(1), {}, { timeoutMs: cleanupMs });
}
