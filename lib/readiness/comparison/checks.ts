import { ageText, type Finding, mergeFindings, ok, reworded, unknown, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { type Check, type CheckUser, check, takeoverCheck } from '../../inspection/check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import { clusterOrSkip, skipIfSetupUnfinished } from '../../inspection/preconditions';
import { clockToleranceSeconds } from '../../inspection/rules/node-mismatches';
import { globMatcher } from './compared-paths';
import { comparisons, type HostComparison, runComparisons } from './comparisons';
import { type ComparisonFacts, type NodeListings, type Peer, staleSeconds } from './facts';
import type { DetailedFinding } from './file-findings';
import { makePair } from './pair';
import { compareTimer } from './refresh';
import { keyAdvice } from './report';
import { passiveJobFindings } from './state-findings';

const reportingId = 'nodes-reporting';
const forTakeover = comparisons.filter(({ weight }) => weight === 'takeover');

/** Compares what the management node depends on and what does not move with it. */
export const localStateChecks: readonly Check<ComparisonFacts>[] = [
  takeoverCheck(reportingId, 'this node reports its local files to the other nodes', reportingFinding),
  ...comparisons.map((one) => {
    const declare = one.weight === 'takeover' ? takeoverCheck : check;
    return declare<ComparisonFacts>(one.id, one.title, (facts, user) =>
      compareWithEach(facts, one, user === 'readiness'),
    );
  }),
];

function reportingFinding(facts: ComparisonFacts, user: CheckUser): Finding {
  if (user === 'check') skipIfSetupUnfinished(facts);
  const { own, others, timerRuns, tablesError } = valueOrSkip(facts.comparison);
  if (user === 'readiness') {
    const active = others.filter(({ node }) => node === clusterOrSkip(facts).situation.activeNode);
    return mergeFindings(...obstacleFindings(own !== undefined, active));
  }
  const outdated =
    tablesError !== undefined &&
    unknown(`the list of the files to compare may be outdated: ${tablesError}`, 'run this command again');
  return mergeFindings(timerFinding(timerRuns), ...obstacleFindings(own !== undefined, others), outdated);
}

function timerFinding(runs: boolean | undefined): Finding {
  if (runs === undefined) return unknown(`systemd does not say whether ${compareTimer} runs`);
  return runs
    ? ok(`${compareTimer} runs`)
    : warning(`${compareTimer} does not run`, 'run xcatha-setup again on this node');
}

/** What keeps the comparison with the active node from being complete, and should pass by itself. `localStateChecks` report the rest. */
export function whyComparisonPending({ own, others }: NodeListings, node: string, activeNode: string): string[] {
  const peer = others.find((one) => one.node === activeNode);
  if (!own || (peer && 'obstacle' in peer)) return [];
  if (!peer) return [`${activeNode} has not listed its files`];
  const pair = makePair({ ...own, node }, { ...peer.listing, node: activeNode }, activeNode, true);
  if (!pair.scope.tables && !pair.other.isActive) return [`${activeNode} has not read xCAT's tables`];
  return [...new Set(runComparisons(forTakeover, pair).flatMap(({ pending = [] }) => pending))];
}

/** Why this node cannot be compared with other nodes that report. */
export function obstacleFindings(hasKey: boolean, others: readonly Peer[]): Finding[] {
  const obstacle = (why: string, advice: Remedy) => unknown(`the hosts are not compared: ${why}`, advice);
  const found = others.flatMap((peer) => {
    const { node } = peer;
    if (!('obstacle' in peer)) return [];
    if (peer.obstacle === 'other-release')
      return obstacle(`${node} runs another release of xcatha`, 'install the same release on all nodes');
    if (peer.obstacle === 'damaged')
      return obstacle(
        `the report of ${node} is incomplete`,
        remedy`see the log, on ${node}: ${{ command: 'journalctl -u xcatha-compare' }}`,
      );
    return hasKey ? obstacle(`${node} has another key, or none`, keyAdvice) : [];
  });
  return hasKey ? found : [...found, obstacle('this node has no key for the reports', keyAdvice)];
}

/** Adds the age of the other node's report to each finding, from a minute on. A stale report is no proof that the nodes agree. */
function compareWithEach(
  facts: ComparisonFacts,
  { id, judge, weight }: HostComparison,
  isForTakeover: boolean,
): DetailedFinding {
  if ('why' in facts.comparison && facts.comparison.applies !== false)
    throw new NotApplicable(`the files of this node could not be listed, see ${reportingId}`);
  const { own, others } = valueOrSkip(facts.comparison);
  const { node, situation } = clusterOrSkip(facts);
  const peers = others.filter((peer) => 'listing' in peer);
  if (!own || peers.length === 0) {
    const alone = id === 'nodes-jobs' ? ownJobFindings(facts) : [];
    if (alone.length > 0) return mergeFindings(...alone);
    throw new NotApplicable(
      others.length > 0
        ? `not compared, see ${reportingId}`
        : 'no other node has reported: it is offline, or not set up',
    );
  }
  const findings = peers.map((peer): DetailedFinding => {
    const finding = judge(
      makePair({ ...own, node }, { ...peer.listing, node: peer.node }, situation.activeNode, isForTakeover),
    );
    const past = facts.now.getTime() / 1000 - peer.at;
    const age = Math.abs(past);
    const dated = past < -clockToleranceSeconds ? `dated ${ageText(age)} in the future` : `${ageText(age)} old`;
    const aged = age < 60 ? finding : reworded(finding, (text) => `${text} (its report is ${dated})`);
    if (age < staleSeconds || finding.severity === 'warning' || finding.severity === 'problem') return aged;
    return {
      severity: weight === 'note' ? 'skipped' : 'unknown',
      evidence: aged.evidence,
      remedy: `run xcatha-setup check on ${peer.node}`,
    };
  });
  const details = findings.flatMap((one) => one.details ?? []);
  return { ...mergeFindings(...findings), ...(details.length > 0 && { details }) };
}

function ownJobFindings(facts: ComparisonFacts): Finding[] {
  const { jobs = [], ignored = [] } = valueIfKnown(facts.comparison)?.own ?? {};
  const isIgnored = globMatcher(ignored);
  return passiveJobFindings(jobs.filter(({ file }) => !isIgnored(file)));
}
