import { isFencingLeftOff } from '../cluster/fencing/waiver';
import { endedOperations } from '../cluster/state/history';
import { ageText, type Finding, mergeFindings, partsOf, warning, withoutRepeats } from '../findings/finding';
import { type Remedy, remedy } from '../findings/remedy';
import type { Fact } from '../inspection/fact';
import { type Cluster, passiveNodes } from '../inspection/facts/cluster';
import type { Simulation } from '../inspection/placement/simulation';
import { fencingOffFinding } from '../inspection/rules/fencing';
import { clockToleranceSeconds } from '../inspection/rules/node-mismatches';
import { nodeFinding, takeoverObstacles } from '../inspection/rules/takeover-obstacles';
import { compareTimer } from './comparison/refresh';
import { failedDrillFinding, failedDrillId } from './failed-drill';
import { needsRetest, staleSeconds, type Verdict } from './messages';

/** A node's first verdict is due this long after it has joined the cluster or the group has started, in seconds. */
const firstVerdictSeconds = 300;

const notNowRemark = 'it cannot test itself now, as during xcatha-setup or a move';

/** Whether a passive node can take over, by its last test and by the state of the cluster. */
export interface Readiness {
  readonly node: string;
  readonly state: 'ready' | 'not-ready' | 'stale' | 'untested';
  /** The age of the verdict, unless there is none or it is dated in the future. */
  readonly ageSeconds: number | undefined;
  /** What needs an administrator. None for a node that is ready, or whose first verdict is not due yet. */
  readonly reasons: readonly Finding[];
  /** What was not tested, and why. */
  readonly remarks: readonly string[];
}

/** What the nodes have published. */
export interface Verdicts {
  readonly verdicts: ReadonlyMap<string, Verdict>;
  /** The nodes whose records this one cannot read, each with the reason. */
  readonly unreachable?: ReadonlyMap<string, string>;
  /** Those of the nodes that a command has asked for a new verdict. */
  readonly answers?: ReadonlyMap<string, Fact<{ readonly isTested: boolean }>>;
  /** Whether the timer is active on this node. That of another node cannot be seen. */
  readonly isTimerActive?: boolean | undefined;
}

/** One entry for each node that is meant to take over; none unless the group runs. `now`: seconds since 1970. */
export function judgeReadiness(cluster: Cluster, forecast: Simulation, published: Verdicts, now: number): Readiness[] {
  const { nodes, activeNode } = cluster.situation;
  const unfenced = nodes.flatMap((one) => (one.name === activeNode && one.unclean && nodeFinding(one.name, one)) || []);
  // It is no obstacle to a move.
  const leftOff = isFencingLeftOff(cluster.cib) ? [fencingOffFinding(cluster.cib)] : [];
  return passiveNodes(cluster).map((node) => {
    const tested = withDrill(readinessByVerdict(cluster, node, published, now), failedDrillFinding(cluster.cib, node));
    const obstacles = [...unfenced, ...leftOff, ...takeoverObstacles(cluster, forecast, node)];
    if (obstacles.length === 0) return tested;
    const unfit = partsOf(mergeFindings(...obstacles)).map(({ severity, evidence, identity, remedy = '' }) => ({
      id: 'cluster-nodes',
      severity,
      evidence,
      ...(identity && { identity }),
      remedy,
    }));
    const found = tested.state === 'not-ready' ? withoutRepeats(tested.reasons, unfit) : [];
    return { ...tested, state: 'not-ready', reasons: [...unfit, ...found], remarks: [] };
  });
}

function withDrill(tested: Readiness, failure: Finding | undefined): Readiness {
  return failure ? { ...tested, state: 'not-ready', reasons: [...tested.reasons, failure] } : tested;
}

/** The readiness as it would be without the note of a failed drill, which must not prevent the next one. */
export function withoutFailedDrill(readiness: Readiness): Readiness {
  const reasons = readiness.reasons.filter(({ id }) => id !== failedDrillId);
  if (reasons.length > 0 || readiness.reasons.length === 0) return { ...readiness, reasons };
  return { ...readiness, reasons, state: readiness.ageSeconds === undefined ? 'untested' : 'ready' };
}

function readinessByVerdict(cluster: Cluster, node: string, published: Verdicts, now: number): Readiness {
  const { verdicts, unreachable, answers, isTimerActive } = published;
  const obstacle = unreachable?.get(node);
  if (obstacle) return { ...untested(node, []), reasons: [unreachableFinding(obstacle)] };
  const verdict = verdicts.get(node);
  const isOwn = node === cluster.node;
  const { ageSeconds, aheadSeconds } = verdictAge(verdict, isOwn, now);
  const answer = answers?.get(node);
  if (answer && 'why' in answer) {
    const reasons = [{ ...warning(answer.why, timerAdvice(node)), id: 'nodes-reporting' }, ...(verdict?.reasons ?? [])];
    return { node, state: verdict ? 'stale' : 'untested', ageSeconds, reasons, remarks: [] };
  }
  if (verdict && ageSeconds !== undefined && ageSeconds < staleSeconds) {
    const isUnconfirmed = answer?.known.isTested === false && verdict.reasons.length === 0;
    return isUnconfirmed ? untested(node, [notNowRemark]) : byCurrentVerdict(node, verdict, ageSeconds);
  }
  const since = passiveSince(cluster, node);
  if (Math.abs(now - (since ?? now)) < firstVerdictSeconds)
    return untested(node, ['its first test has not finished yet']);
  const late = notReportingFinding(node, isOwn ? isTimerActive : undefined, aheadSeconds);
  if (!verdict) return { ...untested(node, []), reasons: [late] };
  return { node, state: 'stale', ageSeconds, reasons: [late, ...verdict.reasons], remarks: [] };
}

/** How old a verdict is, or else how far in the future it is dated. */
interface VerdictAge {
  readonly ageSeconds?: number;
  readonly aheadSeconds?: number;
}

/** By the reader's clock, since clocks may differ. One that was set back must not keep a verdict fresh. */
function verdictAge(verdict: Verdict | undefined, isOwn: boolean, now: number): VerdictAge {
  if (!verdict) return {};
  const madeAt = isOwn ? verdict.at : (verdict.activeAt ?? verdict.at);
  const age = Math.round(now - madeAt);
  return age < -clockToleranceSeconds ? { aheadSeconds: -age } : { ageSeconds: Math.max(0, age) };
}

function byCurrentVerdict(node: string, verdict: Verdict, ageSeconds: number): Readiness {
  const { reasons, remarks } = verdict;
  if (needsRetest(verdict)) return untested(node, remarks);
  return { node, state: reasons.length > 0 ? 'not-ready' : 'ready', ageSeconds, reasons, remarks };
}

function untested(node: string, remarks: readonly string[]): Readiness {
  return { node, state: 'untested', ageSeconds: undefined, reasons: [], remarks };
}

/** The later of the group's last start and the node's first probe; undefined if it is yet to be probed. */
function passiveSince({ cib, situation }: Cluster, node: string): number | undefined {
  const history = endedOperations(cib).filter(({ resource }) => situation.resources.some(({ id }) => id === resource));
  // A cleanup replaces the record of a start with that of a probe.
  const starts = history.filter((one) => one.node === situation.activeNode && !one.interval).map(({ ended }) => ended);
  const own = history.filter((one) => one.node === node).map(({ ended }) => ended);
  return own.length === 0 ? undefined : Math.max(...starts, Math.min(...own));
}

/** Whether a node has no current verdict, and none can be expected of it yet. */
export function isExemptFromReporting({ state, reasons }: Readiness): boolean {
  return state === 'untested' && reasons.length === 0;
}

function unreachableFinding(why: string): Finding {
  const advice = 'give both hosts the same release of xcatha, and the same /etc/corosync/authkey';
  return { ...warning(why, advice), id: 'nodes-reporting' };
}

/** The finding for a node without a current verdict. `aheadSeconds`: how far in the future its last one is dated. */
export function notReportingFinding(node: string, isTimerActive?: boolean, aheadSeconds?: number): Finding {
  const found = (evidence: string, advice: Remedy) => ({ ...warning(evidence, advice), id: 'nodes-reporting' });
  if (isTimerActive === false)
    return found(`${compareTimer} does not run on ${node}`, { command: `systemctl start ${compareTimer}`, host: node });
  if (aheadSeconds) {
    const evidence = `the verdict of ${node} is dated ${ageText(aheadSeconds)} in the future, as after a clock is set back`;
    return found(evidence, remedy`run xcatha-setup check for a new one; if none comes, ${timerAdvice(node)}`);
  }
  const although = isTimerActive ? `, although ${compareTimer} is active` : '';
  return found(`the verdict of ${node} is late${although}`, timerAdvice(node));
}

export function timerAdvice(host: string): Remedy {
  return ['see the timer and its last run', { command: `systemctl status ${compareTimer} xcatha-compare`, host }];
}

export const stateTexts = {
  ready: 'is ready to take over',
  'not-ready': 'is not ready',
  stale: 'has a stale verdict',
  untested: 'has not been tested',
};

/** The verdict in a line, without its reasons. A node is not called ready beside a remark on what was not tested. */
export function readinessText({ node, state, ageSeconds, remarks }: Readiness): string {
  const age = ageSeconds === undefined ? '' : ` (tested ${ageText(ageSeconds)} ago)`;
  return `${node} ${state === 'ready' && remarks.length > 0 ? 'has passed a partial test' : stateTexts[state]}${age}`;
}
