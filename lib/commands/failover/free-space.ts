import { isDegradedBy } from '../../cluster/state/failures';
import { problem, toFailure } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import type { Deadline } from '../../ocf/deadline';
import { isTooFullToStart, measureSpace } from '../../resources/shared-data/reserve';
import { toEngine } from '../../xcat/layout';
import type { FailoverState } from './failover-state';

/** Refuses to stop a working management node if the shared disk is too full for the next one to start. @throws Failure `no-room`. */
export async function requireFreeSpace(cluster: FailoverState, deadline: Deadline): Promise<void> {
  const { directory, database: name } = cluster.parameters['xcat-shareddata'] ?? {};
  if (directory === undefined || cluster.situation.activeNode === undefined) return;
  const database = toEngine(name);
  // Hung storage must not block the move: it is a good reason for one.
  const room = await measureSpace(directory, deadline).catch(() => undefined);
  if (!(room ? isTooFullToStart(room, database) : isReportedExhausted(cluster))) return;
  const advice = remedy`free some space there first; this shows what is used: ${{ command: `df -h ${shellWord(directory)}` }} ${{ command: `df -i ${shellWord(directory)}` }}`;
  throw toFailure(
    'no-room',
    problem(`${directory} has no room for a takeover, so ${database} would not start`, advice),
  );
}

/** Uses the monitor's result, for a disk that only the active node has mounted. */
function isReportedExhausted(cluster: FailoverState): boolean {
  return isDegradedBy('storage-exhausted', cluster);
}
