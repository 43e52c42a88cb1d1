import { type ClusterStatus, type FailedAction, failedActionText } from '../../cluster/state/status';
import { Failure } from '../../ocf/failure';
import { isUndated } from '../../pacemaker/fencing/history';
import { parseCrmTime } from '../../pacemaker/time';

// Finds what went wrong during a move by comparing the cluster's state before and after it.

export function newFailures(before: ClusterStatus, now: ClusterStatus): FailedAction[] {
  return now.failures.filter(
    ({ call, node }) => !before.failures.some((old) => old.call === call && old.node === node),
  );
}

/** Failed stops and fencing, in words. Fencing erases a node's failed actions, so it may be the only trace of a failed stop. */
export function failedStopsAndFencing(before: ClusterStatus, now: ClusterStatus): string[] {
  // A node that has just joined receives the fencing history late, so ignore events from before this process. The history has whole
  // seconds.
  const began = Math.floor(Date.now() / 1000 - process.uptime());
  const stops = newFailures(before, now).filter(({ task }) => task === 'stop');
  const fencing = now.fencing.filter(
    (event) =>
      (isUndated(event) || !(parseCrmTime(event.at) < began)) &&
      !before.fencing.some((old) => old.target === event.target && old.at === event.at && old.status === event.status),
  );
  const fencingTexts = fencing.map(({ target, status }) =>
    status === 'success' ? `${target} was fenced` : `the cluster tried to fence ${target}`,
  );
  return [...new Set([...stops.map((stop) => `failed ${failedActionText(stop)}`), ...fencingTexts])];
}

/** Fails if a move that reached its target involved a failed stop or fencing. @throws Failure `failover-failed`. */
export function requireNoFailedStop(before: ClusterStatus, now: ClusterStatus): void {
  const found = failedStopsAndFencing(before, now);
  if (found.length === 0) return;
  const text = `${now.activeNode} is the management node, but the move was not clean: ${found.join('; ')}`;
  throw new Failure('failover-failed', `${text}; see xcatha-setup status`);
}
