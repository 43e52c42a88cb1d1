import { uptimeSeconds } from '../../host/clock';
import { withLockOrTimeout } from '../../host/lock';
import { bootId, locks } from '../../host/run-state';
import { fact, requiredValue } from '../../inspection/fact';
import type { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { onlyReadable } from '../../pacemaker/attribute-records';
import { loadCached, saveCached } from '../../readiness/cache';
import { refreshReport } from '../../readiness/comparison/refresh';
import { readHeaders, readStateIds, reportKey, type StateIds } from '../../readiness/comparison/report';
import { needsRetest, readVerdicts, staleSeconds, type Verdict, withdrawReadiness } from '../../readiness/messages';
import { type Answer, askNodes, type Occasion } from '../../readiness/questions';
import { isAnyStartRunning } from '../../resources/services/started-services';
import { learnGeneration } from '../../resources/shared-data/generation';
import { dataSetInUse } from '../../xcat/attached-data';
import { isSetUp } from '../../xcat/records/local-data-set';

// When the readiness test runs. Usually nothing is due, and its code is not loaded.

/** Seconds from the start of one test to the next, if neither host notices a change. */
const periodSeconds = { ready: 240, notReady: 100 };
/** How long the active node waits for a passive one to take up a question whose answer it does not need. */
const noticeMs = 1000;

/**
 * Publishes this node's report and, on a passive node, its verdict. For the timer it does only what is due.
 * @throws Failure as runOk; system errors.
 */
export async function reportAndTest(
  occasion: Occasion,
  say: (line: string) => void,
  deadline: Deadline,
): Promise<Answer<'report'>> {
  const untested = { isTested: false };
  // A listing would compete with a takeover, which ends by restarting the timer.
  if (!isSetUp() || (occasion === 'timer' && isAnyStartRunning())) return untested;
  const report = fact(() => refreshReport(occasion, deadline));
  const testIfDue = async () => {
    const knewNewerData = await learnGeneration();
    if (occasion === 'timer') await report();
    const last = [...(await readVerdicts(deadline)).values()].find(({ boot }) => boot === bootId());
    const isDue = async () => isReadinessTestDue(last, await readStateIds(deadline), uptimeSeconds());
    if (occasion === 'timer' && !knewNewerData && !(await isDue())) return untested;
    const checks = await import('../check/inspect.js');
    const { testReadiness } = await import('../../readiness/test.js');
    return testReadiness(checks, { last, occasion, report }, say, deadline);
  };
  const answer = dataSetInUse() ? untested : await withLockOrTimeout(locks.readinessTest, deadline, testIfDue);
  if (!answer.isTested && (occasion !== 'timer' || dataSetInUse())) requiredValue(await report());
  return answer;
}

export function isReadinessTestDue(last: Verdict | undefined, stateIds: StateIds, uptime: number): boolean {
  if (!last || needsRetest(last) || !covers(last, stateIds.own) || !covers(last, stateIds.active)) return true;
  const isSettled = last.reasons.length === 0 && last.activeAt !== undefined;
  return uptime - last.uptime >= periodSeconds[isSettled ? 'ready' : 'notReady'];
}

function covers(verdict: Verdict, stateId: string | undefined): boolean {
  return stateId === undefined || verdict.stateIds.includes(stateId);
}

/** On the active node, after a save: lists this host again, and has the passive nodes merge new accounts at once. @throws as refreshReport. */
export async function reportSavedFiles(deadline: Deadline): Promise<void> {
  const current = (await refreshReport('saved'))?.savedFiles?.accountVersions?.current;
  if (current === undefined) return;
  const headers = [...onlyReadable(await readHeaders(reportKey(), deadline))];
  const behind = headers.filter(([, { mergedAccounts }]) => mergedAccounts && mergedAccounts.version !== current);
  const nodes = behind.map(([node]) => node);
  if (nodes.length > 0) await askNodes(nodes, 'report', { occasion: 'timer' }, deadline.within(noticeMs));
}

/** On the active node: tells the passive nodes that it has changed since their tests, and marks those that have stopped testing. */
export async function watchVerdicts(deadline: Deadline): Promise<void> {
  const [verdicts, { own }] = await Promise.all([readVerdicts(deadline), readStateIds(deadline)]);
  const others = [...verdicts].filter(([, { boot }]) => boot !== bootId());
  const isSilent = ({ at, activeAt = at }: Verdict) => Date.now() / 1000 - activeAt > staleSeconds;
  const outdated = others.filter(([, one]) => !isSilent(one) && !covers(one, own)).map(([node]) => node);
  if (outdated.length > 0) await askNodes(outdated, 'report', { occasion: 'timer' }, deadline.within(noticeMs));
  const silent = others.filter(([, one]) => isSilent(one)).map(([node]) => node);
  if (silent.length > 0) await (await import('../../readiness/answer.js')).markStale(silent, deadline);
}

/**
 * Once after a takeover, withdraws this node's verdict and publishes how the group came here. It waits until the group has started, so that
 * no attribute interrupts the takeover. @throws Failure as queryCluster and runOk.
 */
export async function announceTakeover(deadline: Deadline): Promise<void> {
  const since = dataSetInUse()?.since;
  if (since === undefined || loadCached('announced') === since) return;
  const { node, situation } = await (await import('../../inspection/facts/cluster.js')).queryCluster({ deadline });
  if (situation.activeNode !== node) return;
  await withdrawReadiness(deadline);
  await saveCached('announced', since);
  await succeeds((await import('../check/status/last-move.js')).publishMove(deadline));
}
