import { mkdirSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { bootId } from '../../host/run-state';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { errorText, succeeds, tryCall } from '../../ocf/failure';
import { nodeAttributes, readAttribute } from '../../pacemaker/node-attributes';
import type { AnsweredRequests } from '../../readiness/answer';
import { loadCached, stateDirectory } from '../../readiness/cache';
import { isServing, refreshReport } from '../../readiness/comparison/refresh';
import {
  needsRetest,
  readRequests,
  readTestDemands,
  readVerdicts,
  staleSeconds,
  type Verdict,
} from '../../readiness/messages';
import { updateInBackground } from '../../resources/services/packaged-files/schedule';
import { learnGeneration } from '../../resources/shared-data/generation';
import { dataSetInUse } from '../../xcat/attached-data';
import { pathsWithBaseline, unmergedFilesText } from '../../xcat/records/baselines';
import { isSetUp } from '../../xcat/records/local-data-set';

/** Seconds from the start of one test to the next. Including the waits for both nodes' timers, a fault is detected within five minutes. */
const periodSeconds = { ready: 220, notReady: 100 };
/** Must be less than the unit's TimeoutStartSec. */
const timerRunMs = 170_000;
/** The part of that time which the test must leave to the comparison. */
const comparisonMs = 30_000;
/** For this long after a takeover, the active node waits for the first request instead of leaving it to its next run. */
const firstRequestSeconds = 30;

/** One run of xcatha-compare.timer. Usually nothing is due, and the test's code is not loaded. `say` logs a line. */
export async function runCompareTimer(say: (line: string) => void): Promise<void> {
  const { maintainDiskGuard } = await import('./maintain-disk-guard.js');
  await maintainDiskGuard().catch((error: unknown) => say(`the shared disk is not guarded: ${errorText(error)}`));
  await testNewDiskIfAsked(maintainDiskGuard).catch((error: unknown) => say(errorText(error)));
  const duty = doDutyOfRole(say).catch((error: unknown) => say(errorText(error)));
  await compareAndTest(say).finally(() => duty);
  if (pathsWithBaseline().some((side) => unmergedFilesText(side) === undefined))
    await (await import('./unmerged-files.js')).reportUnmergedFiles(say);
}

async function testNewDiskIfAsked(updateGuard: () => Promise<void>): Promise<void> {
  if ((await readAttribute(nodeAttributes.newDisk, Deadline.in(comparisonMs))).size > 0)
    await (await import('../../readiness/new-disk.js')).answerAboutNewDisk(updateGuard);
}

/** A passive node keeps its exports withdrawn. The active one updates the packages' files, and serves another node's set-up. */
async function doDutyOfRole(say: (line: string) => void): Promise<void> {
  if (dataSetInUse() === undefined) return (await import('./passive-exports.js')).withdrawStaleExports(say);
  // xcat-shareddata reports storage that fails.
  if (isServing()) await succeeds(updateInBackground());
  const { serveRequests: serve } = await import('../../changes/runner/relay/channel.js');
  await serve(async (node, request) => (await import('../setup/relay/requests.js')).handleRequest(node, request));
}

async function compareAndTest(say: (line: string) => void): Promise<void> {
  if (!isSetUp()) return;
  tryCall(() => mkdirSync(stateDirectory, { recursive: true, mode: 0o700 }));
  const deadline = Deadline.in(timerRunMs);
  const forTest = deadline.reserving(comparisonMs);
  const attached = dataSetInUse();
  const knewNewerData = !attached && (await learnGeneration());
  try {
    if (attached) await answerPassiveNodes(attached.since ?? 0, forTest);
    else await testIfDue(knewNewerData, say, forTest);
  } finally {
    await refreshReport(undefined, deadline);
  }
}

async function testIfDue(isUrgent: boolean, say: (line: string) => void, deadline: Deadline): Promise<void> {
  const last = [...(await readVerdicts(deadline)).values()].find(({ boot }) => boot === bootId());
  const demands = await readTestDemands(deadline);
  if (!isUrgent && !isReadinessTestDue(last, demands, uptimeSeconds())) return;
  // The test waits for the active node, and a check that has asked for a new listing must not wait for both.
  await succeeds(refreshReport(undefined, deadline));
  const checks = await import('../check/inspect.js');
  await (await import('../../readiness/test.js')).testReadiness(checks, last, demands, say, deadline);
}

export function isReadinessTestDue(last: Verdict | undefined, demands: readonly string[], uptime: number): boolean {
  if (!last || needsRetest(last) || demands.some((demand) => !last.demands.includes(demand))) return true;
  const isSettled = last.reasons.length === 0 && last.activeAt !== undefined;
  return uptime - last.uptime >= periodSeconds[isSettled ? 'ready' : 'notReady'];
}

async function answerPassiveNodes(activeSince: number, deadline: Deadline): Promise<void> {
  const isDone = async () => {
    if (!dataSetInUse()) return true;
    await answerIfAsked(activeSince, deadline);
    return Object.keys(answeredSince(activeSince)?.nodes ?? {}).length > 0;
  };
  const secondsLeft = Math.max(0, activeSince + firstRequestSeconds - uptimeSeconds());
  await waitUntil(isDone, deadline.within(secondsLeft * 1000), 3000);
}

function answeredSince(activeSince: number): AnsweredRequests | undefined {
  const saved = loadCached<AnsweredRequests>('answered');
  return saved?.activeSince === activeSince ? saved : undefined;
}

/**
 * Answers new requests of the passive nodes. `activeSince` identifies this node's current period as the active node, so that state from an
 * earlier one is ignored.
 */
async function answerIfAsked(activeSince: number, deadline: Deadline): Promise<void> {
  const last = answeredSince(activeSince);
  const requests = await readRequests(deadline);
  const fresh = new Map([...requests].filter(([node, { id }]) => last?.nodes[node]?.id !== id));
  const silent = Object.entries(last?.nodes ?? {})
    .filter(
      ([node, { uptime, isStale }]) =>
        !isStale && requests.has(node) && !fresh.has(node) && uptimeSeconds() - uptime > staleSeconds,
    )
    .map(([node]) => node);
  if (last && fresh.size + silent.length === 0) return;
  // The test compares the hosts as they are now. If this fails, so does the refresh at the end of the run, which reports it.
  if (fresh.size > 0) await succeeds(refreshReport({}, deadline));
  await (await import('../../readiness/answer.js')).answerRequests({ activeSince, last, fresh, silent }, deadline);
  if (!last && answeredSince(activeSince)) await (await import('../check/status/last-move.js')).publishMove(deadline);
}
