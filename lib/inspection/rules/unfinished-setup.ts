import { disabledResourceIds, isBannedEverywhere } from '../../cluster/state/group';
import { type Finding, listText, problem } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { recordedHosts } from '../../xcat/records/management-hosts';
import { valueIfKnown } from '../fact';
import type { Cluster } from '../facts/cluster';
import { groupObstacles } from '../placement/group-obstacles';
import { isMountedElsewhere } from '../preconditions';
import type { Facts } from '../queries';

// A restore stops the group, and only the restore may start it again.

export type SetupStateFacts = Pick<Facts, 'cluster' | 'role' | 'settings' | 'storage' | 'unfinished'> &
  Partial<Pick<Facts, 'corosync'>>;

/** A data set that cannot start, because its set-up or restore has not finished. */
export function unfinishedSetupFinding(cluster: Cluster, facts: SetupStateFacts): Finding | undefined {
  const storage = valueIfKnown(facts.storage);
  if (storage?.manifest) return undefined;
  const isStopped = disabledResourceIds(cluster.cib).length > 0;
  const node = storage?.unfinishedOn ?? (isStopped && valueIfKnown(facts.unfinished) ? cluster.node : undefined);
  if (node === undefined) return undefined;
  return problem(
    `the set-up or restore on ${node} has not finished the data set, so the cluster cannot start it`,
    remedy`unless it is still running, run the same command there again to continue, or undo it: ${rollbackCmd}`,
  );
}

/** A group that is registered stopped, with the nodes that it waits for as far as this node can tell. */
export function awaitedNodesFinding({ cib, clusterNodes, node }: Cluster, facts: SetupStateFacts): Finding | undefined {
  if (!isBannedEverywhere(cib)) return undefined;
  const records = valueIfKnown(facts.storage)?.records ?? [];
  const expected = recordedHosts(clusterNodes, records);
  const others = expected.filter((name) => name !== node && !records.some((record) => record.node === name));
  const awaited = facts.role === 'plain' ? [node] : others;
  const missing = awaited.length > 0 ? listText(awaited) : 'the second management host';
  return problem(
    'the management node stays stopped until the last node is set up',
    remedy`move the storage to ${missing} and run xcatha-setup there; to start without it, run on a node that is set up and has the storage: ${{ command: 'xcatha-setup --serve-at-once' }}`,
  );
}

/** The same as groupObstacles, without the advice to start a group that has no complete data. */
export function groupStartObstacles(cluster: Cluster, facts: SetupStateFacts): Finding[] {
  const unfinished = unfinishedSetupFinding(cluster, facts);
  const obstacles = groupObstacles(cluster, facts.corosync);
  const waiting = awaitedNodesFinding(cluster, facts);
  if (waiting) return [...obstacles, waiting];
  if (unfinished) return [...obstacles.filter(({ id }) => id !== 'group-stopped'), unfinished];
  if (valueIfKnown(facts.storage)?.manifest) return obstacles;
  // A restore on another node has no manifest at first, and this node may not see the storage at all.
  const wayOn = remedy`if a restore was interrupted on another node, continue it there, or undo it with ${rollbackCmd}`;
  const isEmpty = valueIfKnown(facts.storage) !== undefined && !isMountedElsewhere(facts);
  return obstacles.map((obstacle) => {
    if (obstacle.id !== 'group-stopped') return obstacle;
    const otherwise = isEmpty ? 'mount the storage, or run xcatha-setup restore' : (obstacle.remedy ?? '');
    return { ...obstacle, remedy: remedy`${wayOn}; otherwise ${otherwise}` };
  });
}
