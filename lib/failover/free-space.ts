import { isFailureOutdated, operations } from '../cluster/state/history';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { isExhausted, measureSpace } from '../shared-data/reserve';
import type { Cluster } from '../site/facts/cluster';
import { databaseEngines } from '../xcat/layout';
import type { FailoverPlan } from './plan';

const resource = 'xcat-shareddata';

/** Refuses to stop a working management node where the next one would find no room on the shared disk. @throws Failure `no-room`. */
export async function requireRoomForTakeover(
  cluster: Cluster,
  parameters: FailoverPlan['parameters'],
  deadline: Deadline,
): Promise<void> {
  const { directory, database: name } = parameters[resource] ?? {};
  if (directory === undefined || cluster.situation.activeNode === undefined) return;
  const database = databaseEngines.find((engine) => engine === name) ?? 'sqlite';
  // Storage that hangs here is a good reason to move.
  const room = await measureSpace(directory, deadline).catch(() => undefined);
  if (!(room ? isExhausted(room, database) : isReportedExhausted(cluster))) return;
  const advice = `free some space there first (df -h ${directory}; df -i ${directory})`;
  throw new Failure('no-room', `${directory} has no room for a takeover, so ${database} would not start: ${advice}`);
}

/** Where only the management node has the disk mounted, its monitor tells. */
function isReportedExhausted({ cib, situation }: Cluster): boolean {
  return situation.failures.some(
    (one) =>
      one.resource === resource &&
      one.node === situation.activeNode &&
      one.reason.startsWith('[storage-exhausted]') &&
      !isFailureOutdated(one, operations(cib)),
  );
}
