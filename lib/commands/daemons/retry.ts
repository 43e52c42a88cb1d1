import { network, services, shareddata } from '../../cluster/configuration/resources';
import { retryableIds } from '../../cluster/state/group';
import { endedOperations, latestOperation, type OperationRecord } from '../../cluster/state/history';
import { resourcesToRetry } from '../../cluster/state/retry-conditions';
import { ifValid, number } from '../../host/files/json';
import { loadState, runRecords, storeState } from '../../host/run-state';
import { exitReasons, idOfReason } from '../../ocf/exit-reasons';
import { ReturnCode } from '../../ocf/return-codes';
import { queryCib, runToolOk, thisNodeIfUp, waitForIdleCluster } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { type ClusterState, clusterState, type ResourceStatus } from '../../pacemaker/crm-mon';
import { parseCrmTime } from '../../pacemaker/time';

// xcatha-retry.timer runs this. A failed start bans a resource from its node until failure-timeout, which must be longer than any
// operation. So a switch that restarts for a few minutes would leave the management node down for an hour (test/cluster/comeback.test.ts).

/** How old a failure must be before it is cleared, in seconds. It doubles with each retry that could interrupt DNS and DHCP. */
const firstPause = 15;
const longestPause = 600;
/** A failure this many seconds after the last retry belongs to a new incident. */
const incidentSeconds = 900;
/** After this retry, and whenever their number has doubled, the other node gets a try, since it may be the one that was repaired. */
const firstRetryOnBoth = 4;
const toolMs = 30_000;

/** The retries of this incident, and the time of the last one in seconds since 1970. */
export interface RetryHistory {
  readonly count: number;
  readonly at: number;
}

/** A failure that keeps a resource from running: its fail count has reached the migration threshold, or it is fatal. */
export interface FailCountBan {
  readonly resource: string;
  readonly node: string;
  /** Empty where Pacemaker has none, as after a restart of the node's controller. */
  readonly exitReason: string;
  readonly at: number;
  /** The action has returned 6, which bans the resource from all nodes, even after this one has gone into standby or left. */
  readonly isFatal: boolean;
}

/** Clears and logs the bans that this node is due to clear. @throws Failure `cluster-refused`, ... */
export async function retryFailedResources(log: (line: string) => void): Promise<void> {
  // With operations, crm_mon omits the fail counts of a resource that has none on record.
  const state = await clusterState(['--inactive', '--exclude=operations']).catch(() => undefined);
  if (!state?.resources.some(({ role }) => role === 'Stopped')) return;
  if (state.failCounts.length === 0 && state.nodes.every(({ online }) => online)) return;
  const node = await thisNodeIfUp();
  if (node === undefined) return;
  const cib = await queryCib();
  if (await refreshUntried(state, cib, node, log)) return;
  const now = Date.now() / 1000;
  const earlier = ifValid<RetryHistory>(loadState(runRecords.retryHistory), { count: number, at: number });
  const { bans, count } = dueRetry(state, retryableIds(cib), node, now, earlier, endedOperations(cib));
  // A cluster that is not idle may still start the resource elsewhere.
  if (bans.length === 0 || !(await waitForIdleCluster(1000))) return;
  storeState(runRecords.retryHistory, { count, at: now } satisfies RetryHistory);
  for (const ban of bans) {
    const reason = ban.exitReason || 'no exit reason on record';
    log(`clearing the fail count of ${ban.resource} on ${ban.node}; the failure may be transient: ${reason}`);
    const isOnline = state.nodes.some(({ name, online }) => name === ban.node && online);
    await (isOnline ? cleanUp(ban) : eraseFatalResult(ban));
  }
}

/**
 * Lets the last node try without a pause, and returns whether it has. A cleanup would not do if the ban was another node's fatal result:
 * fencing erases that, but the scheduler does not run again.
 */
async function refreshUntried(
  state: ClusterState,
  cib: Cib,
  node: string,
  log: (line: string) => void,
): Promise<boolean> {
  const untried = (now: Cib) =>
    untriedResource(state, retryableIds(now), node, Date.now() / 1000, endedOperations(now));
  if (!untried(cib) || !(await waitForIdleCluster(1000))) return false;
  // The takeover may have ended during that wait.
  const resource = untried(await queryCib());
  if (resource === undefined) return false;
  log(`refreshing ${resource} on ${node}: it has not been tried since this node took over`);
  const args = ['--refresh', '--force', '--resource', resource, '--node', node];
  await runToolOk('crm_resource', args, {}, { timeoutMs: toolMs });
  return true;
}

/** The stopped resource that `node` has not tried since it took the data over, if no other node is left to run it. */
export function untriedResource(
  state: ClusterState,
  ids: readonly string[],
  node: string,
  now: number,
  operations: readonly OperationRecord[],
): string | undefined {
  const resources = resourcesToRetry(state, ids);
  const hasData = resources.some(({ id, nodes }) => id === shareddata.name && nodes.includes(node));
  const isLast = state.nodes.every(({ name, online, standby }) => name === node || !online || standby);
  if (!hasData || !isLast) return undefined;
  const here = (id: string) => operations.filter((one) => one.resource === id && one.node === node);
  const takenOver = here(shareddata.name).find(({ task }) => task === 'start')?.since;
  if (takenOver === undefined || takenOver > now) return undefined;
  return stoppedResources(resources, true).find((id) => {
    const last = latestOperation(here(id));
    return last !== undefined && last.since < takenOver && isTransientFailure(last.reason);
  });
}

async function cleanUp({ resource, node }: FailCountBan): Promise<void> {
  // Without --force, the fail counts of the whole group would be cleared, permanent ones too.
  const args = ['--cleanup', '--force', '--resource', resource, '--node', node];
  await runToolOk('crm_resource', args, {}, { timeoutMs: toolMs });
}

/**
 * The cleanup for a node on which Pacemaker is stopped. While corosync still runs there, crm_resource would wait in vain for that node's
 * controller. The rest of the history must stay: without it, the start would wait for a probe on that node.
 */
async function eraseFatalResult({ resource, node }: FailCountBan): Promise<void> {
  const history = `//node_state[@uname='${node}']//lrm_resource[@id='${resource}']`;
  const result = `${history}/lrm_rsc_op[@rc-code='${ReturnCode.configured}']`;
  await runToolOk('cibadmin', ['--delete', '--xpath', result], {}, { timeoutMs: toolMs });
}

/**
 * The bans that `node` has to clear now, and the number of this retry. There are none unless one of the resources `ids`, which are in
 * start order, is stopped and banned. `operations` are those in the CIB.
 */
export function dueRetry(
  state: ClusterState,
  ids: readonly string[],
  node: string,
  now: number,
  earlier?: RetryHistory,
  operations: readonly OperationRecord[] = [],
): { readonly bans: readonly FailCountBan[]; readonly count: number } {
  const nothing = { bans: [], count: 0 };
  const resources = resourcesToRetry(state, ids);
  const all = [...bansOfOnlineNodes(state), ...bansOfOfflineNodes(state, operations)].filter(({ resource }) =>
    ids.includes(resource),
  );
  const dataNode = resources.find(({ id }) => id === shareddata.name)?.nodes[0];
  const stopped = stoppedResources(resources, dataNode !== undefined);
  if (!all.some(({ resource }) => stopped.includes(resource))) return nothing;
  const transient = all.filter(({ exitReason }) => isTransientFailure(exitReason));
  // A failure in the future comes from a wrong clock, and must not delay anything.
  const isOlder = (at: number, pause: number): boolean => now - at >= pause || at > now;
  // Nothing is being served, so a retry disturbs nothing: each node clears its own bans.
  if (dataNode === undefined) {
    return { bans: transient.filter((ban) => ban.node === node && isOlder(ban.at, firstPause)), count: 0 };
  }
  // A move would interrupt what still runs. So the first retries are in place, except for the second one.
  const newest = Math.max(...all.map(({ at }) => at));
  const count = earlier && newest - earlier.at < incidentSeconds ? earlier.count : 0;
  if (node !== dataNode || !isOlder(newest, Math.min(firstPause * 2 ** count, longestPause))) return nothing;
  const inPlace = transient.filter((ban) => ban.node === node || ban.isFatal);
  const elsewhere = transient.filter((ban) => !inPlace.includes(ban));
  const hasFailedAlike = inPlace.some(({ exitReason }) => idOfReason(exitReason) === 'fails-everywhere');
  const isXcatDown = resources.some(({ id, role }) => id === services.name && role === 'Stopped');
  const isTurnOfOther = count + 1 >= firstRetryOnBoth && Number.isInteger(Math.log2(count + 1));
  const mayMove = (count === 1 && !hasFailedAlike) || (isTurnOfOther && isXcatDown);
  // This node is cleared first, so that it has its try before the group moves.
  return { bans: inPlace.length === 0 || mayMove ? [...inPlace, ...elsewhere] : inPlace, count: count + 1 };
}

/** The bans that matter: those on a node that could run the resource, and the fatal ones. A node in maintenance is left alone. */
function bansOfOnlineNodes({ failCounts, failures, nodes }: ClusterState): FailCountBan[] {
  const newestFirst = failures
    .filter(({ code }) => code !== ReturnCode.degraded)
    .toSorted((one, other) => parseCrmTime(other.at) - parseCrmTime(one.at));
  return failCounts.flatMap(({ resource, node, count, migrationThreshold, lastFailure }) => {
    const host = nodes.find(({ name }) => name === node);
    if (!host?.online || host.maintenance || host.unclean) return [];
    const failure = newestFirst.find((one) => one.resource === resource && one.node === node);
    const isFatal = failure?.code === ReturnCode.configured;
    const bansUsableNode = !host.standby && migrationThreshold > 0 && count >= migrationThreshold;
    if (!isFatal && !bansUsableNode) return [];
    return { resource, node, exitReason: failure?.reason ?? '', at: parseCrmTime(lastFailure) || 0, isFatal };
  });
}

/** A node that has shut down has no fail counts, and crm_mon may omit its failures. The scheduler still obeys the fatal ones. */
function bansOfOfflineNodes({ nodes }: ClusterState, operations: readonly OperationRecord[]): FailCountBan[] {
  const offline = nodes.filter((one) => !one.online && !one.maintenance && !one.unclean).map(({ name }) => name);
  return operations
    .filter(({ node, code }) => offline.includes(node) && code === ReturnCode.configured)
    .map(({ resource, node, reason, ended }) => ({ resource, node, exitReason: reason, at: ended, isFatal: true }));
}

/** The resources that should run and do not, without those that only wait for another one. */
function stoppedResources(resources: readonly ResourceStatus[], hasData: boolean): string[] {
  const stopped = resources.filter(({ role }) => role === 'Stopped');
  const first = stopped.find(({ id }) => id !== network.name);
  const beside = hasData ? stopped.find(({ id }) => id === network.name) : undefined;
  return [first, beside].flatMap((resource) => (resource && !resource.disabled ? [resource.id] : []));
}

/** Whether a retry might succeed, by the exit reason. An action that was killed has none, and counts as transient. */
export function isTransientFailure(reason: string): boolean {
  const id = idOfReason(reason);
  return id === undefined || exitReasons[id].isRetried;
}
