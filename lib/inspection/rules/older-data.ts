import { groupFailures } from '../../cluster/state/failures';
import { nodesRunning } from '../../cluster/state/storage';
import { type Finding, problem } from '../../findings/finding';
import { idOfReason } from '../../ocf/exit-reasons';
import { filesystemResources } from '../../pacemaker/cib';
import { acceptCommand } from '../../resources/shared-data/generation';
import type { Cluster } from '../facts/cluster';
import { groupCleanupAdvice } from './group-state';

/** For a management node that does not run: the two ways on, if a start has refused the data. */
export function olderDataFinding(cluster: Cluster, directory = ''): Finding | undefined {
  const refusal = groupFailures(cluster).failed.find(({ reason }) => idOfReason(reason) === 'older-data');
  if (!refusal) return undefined;
  const mounting = filesystemResources(cluster.cib, directory).flatMap((one) => nodesRunning(one, cluster.situation));
  const host = mounting.includes(refusal.node) ? refusal.node : (mounting[0] ?? refusal.node);
  return problem(
    `${directory} holds an older copy of the data than the pair last served, as the last start has found`,
    [
      'if another shared disk has the current data, give it to xcatha-setup with --device; otherwise provide that data, and then',
      groupCleanupAdvice(cluster),
      'or give up what has changed since, and serve this copy',
      { command: acceptCommand, host },
    ],
  );
}
