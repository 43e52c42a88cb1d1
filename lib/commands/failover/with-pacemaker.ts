import { runStage } from '../../changes/runner/runner';
import { groupId } from '../../cluster/configuration/model';
import { resourceDefinitions } from '../../cluster/configuration/resources';
import { isSameMove, moveConstraints } from '../../cluster/state/group';
import { type ClusterStatus, failedActionText, isInTransition, readClusterStatus } from '../../cluster/state/status';
import { unitFindings } from '../../features/units/checks';
import { unitStates, unitTimeouts } from '../../features/units/resources';
import { addHeading, findingText } from '../../findings/finding';
import { trackWait } from '../../host/waiting';
import { simulateMove } from '../../inspection/placement/simulation';
import { nodeFinding } from '../../inspection/rules/takeover-obstacles';
import { Deadline } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import { queryCib, waitForIdleCluster } from '../../pacemaker/access';
import { askForReports, readReadiness } from '../../readiness/exchange';
import { readinessText } from '../../readiness/verdict';
import {
  clearCommand,
  clearConstraint,
  clearMove,
  moveCommand,
  type RequestedMove,
  refuseMoveConflict,
  requestMove,
  requireNoConcurrentMove,
} from './constraint';
import {
  conflictingMoves,
  type FailoverState,
  isAlreadyDone,
  isGroupOn,
  readFailoverState,
  requireTargetNodes,
} from './failover-state';
import { requireFreeSpace } from './free-space';
import { failedStopsAndFencing, newFailures, requireNoFailedStop } from './incidents';
import type { FailoverAction, FailoverIo, FailoverOptions, FailoverPlan } from './plan';
import { type Cleanup, cleanupsFor, runCleanups } from './second-try';
import { banUntilMoved, stickinessBan } from './stickiness';
import { requireFitTargets } from './target';

const silenceMs = 30_000;
const progressMs = 5000;
/** The time for all resources to stop and to start, and for the cluster to decide, ms. */
const moveMs = resourceDefinitions
  .flatMap(({ actions }) => actions)
  .filter(({ name }) => name === 'start' || name === 'stop')
  .reduce((sum, { timeout }) => sum + 1000 * timeout, 60_000 + 1000 * (unitTimeouts.start + unitTimeouts.stop));

/**
 * Plans a failover with Pacemaker: request a move of the group and wait for it. The move constraint is always cleared, because it would
 * keep the group from failing over. Other constraints are left alone. Unless the move is forced or `isTested`, the targets test their readiness.
 * @throws Failure as readFailoverState, requireTargetNodes, requireFreeSpace and requireFitTargets.
 */
export async function planWithPacemaker(
  direction: FailoverAction,
  deadline: Deadline,
  { force = false }: FailoverOptions,
  isTested: boolean,
): Promise<FailoverPlan> {
  const failoverState = await readFailoverState(deadline, force);
  const { node, parameters, leftovers, situation } = failoverState;
  const standing = activeNodeText(node, situation);
  const cleared = leftovers.map(({ id }) => `clear ${id}, left by an earlier move`);
  const clearLeftovers = async ({ show }: FailoverIo) => {
    for (const constraint of leftovers) {
      await clearConstraint(constraint);
      show.say(`cleared: ${constraint.id}, left by an earlier move`);
    }
    return standing;
  };
  if (isAlreadyDone(failoverState, direction)) {
    refuseMoveConflict(conflictingMoves(failoverState, direction));
    return { parameters, plan: cleared, currentState: standing, execute: clearLeftovers };
  }
  const others = failoverState.clusterNodes.filter((name) => name !== node);
  const cleanupsOn = (nodes: readonly string[]) => cleanupsFor(failoverState, nodes);
  const forecast = await (direction === 'activate'
    ? simulateMove(failoverState, { to: [node] }, deadline, cleanupsOn([node]))
    : simulateMove(failoverState, { from: node }, deadline, cleanupsOn(others)));
  const targets = requireTargetNodes(failoverState, direction, forecast, force);
  const cleanups = cleanupsOn(targets);
  if (!force) await requireFreeSpace(failoverState, deadline);
  const unanswered = await requireFitTargets(targets, failoverState, force);
  const requestedMove: RequestedMove = { resource: groupId, way: direction === 'activate' ? 'to' : 'from', node };
  const ban = direction === 'activate' ? stickinessBan(forecast, node) : undefined;
  const ofBan = ban ? [moveCommand(ban), clearCommand(ban)] : [];
  const ofCleanups = cleanups.map(({ command }) => command);
  const staysHere = direction === 'activate' && isGroupOn(node, situation);
  const commands = staysHere
    ? ofCleanups
    : [moveCommand(requestedMove), ...ofCleanups, ...ofBan, clearCommand(requestedMove)];
  const plan = [...cleared, ...commands.map((words) => words.join(' '))];
  const go = async (work: FailoverIo) => {
    await clearLeftovers(work);
    const now = await (staysHere
      ? retryInPlace(failoverState, cleanups, work)
      : move(failoverState, requestedMove, ban, cleanups, targets, work));
    const findings = now.units.length > 0 ? unitFindings({ cib: failoverState.cib, situation: now }) : [];
    for (const finding of findings) work.show.warn(finding);
    requireNoFailedStop(situation, now);
    return activeNodeText(node, now);
  };
  const from =
    direction === 'deactivate' ? node : situation.resources.flatMap(({ nodes }) => nodes).find((name) => name !== node);
  const stops = from === undefined ? undefined : { node: from, isHere: from === node };
  const isAsked = !force && !isTested && unanswered.length === 0 && situation.activeNode !== undefined;
  const readVerdicts = async () => {
    const test = () =>
      trackWait(`the readiness test of ${targets.join(', ')}`, () => askForReports(failoverState, 'move'));
    const answers = isAsked ? await test() : undefined;
    return readReadiness(failoverState, Deadline.in(silenceMs), answers);
  };
  // A failed readiness test only causes a warning: a node with a fault may still be the better one.
  const ofVerdicts = await readVerdicts().then(
    (verdicts) =>
      verdicts
        .filter((verdict) => targets.includes(verdict.node))
        .flatMap((verdict) => verdict.reasons.map((reason) => addHeading(readinessText(verdict), reason))),
    (error: unknown) => [`the result of the readiness test could not be read: ${errorText(error)}`],
  );
  const warnings = [...unanswered.map((why) => `${why}, so its packages and mounts are not checked`), ...ofVerdicts];
  return { parameters, plan, currentState: standing, stops, warnings, execute: go };
}

/**
 * Moves the group and returns the resulting state. @throws Failure `failover-failed`, `failover-interrupted`; as requestMove and clearMove.
 */
async function move(
  failoverState: FailoverState,
  requestedMove: RequestedMove,
  ban: RequestedMove | undefined,
  cleanups: readonly Cleanup[],
  targets: readonly string[],
  work: FailoverIo,
) {
  const { show, stop } = work;
  const stage = <T>(number: number, title: string, act: () => Promise<T>) =>
    runStage(show, { number, total: 3, title, stop }, act);
  await stage(1, `the cluster is asked to move ${groupId} ${requestedMove.way} ${requestedMove.node}`, () =>
    requestMove(requestedMove),
  );
  try {
    try {
      await requireNoConcurrentMove(requestedMove);
      return await stage(2, `${targets.join(' or ')} takes over`, async () => {
        await runCleanups(cleanups);
        if (ban) await banUntilMoved(ban, requestedMove.node, stop);
        const now = await waitWithProgress(work);
        if (now.activeNode !== undefined && targets.includes(now.activeNode)) return now;
        throw await moveFailure(failoverState, now, requestedMove, targets);
      });
    } finally {
      // This step ignores interruptions, because the constraint must be cleared in any case.
      await stage(3, 'constraint cleared', () => clearMove(requestedMove));
    }
  } catch (error) {
    if (!(error instanceof Failure) || error.id !== 'failover-failed') throw error;
    show.say('waiting for the cluster to start the group where it can run');
    throw new Failure(
      'failover-failed',
      `${error.message}; ${activeNodeText(requestedMove.node, await waitUntilSettled(stop))}`,
    );
  }
}

/** Lets this node try again to start the rest of the group, and returns the resulting state. @throws as move. */
async function retryInPlace(failoverState: FailoverState, cleanups: readonly Cleanup[], work: FailoverIo) {
  const { node } = failoverState;
  return runStage(work.show, { number: 1, total: 1, title: `${node} tries again`, stop: work.stop }, async () => {
    await runCleanups(cleanups);
    const now = await waitWithProgress(work);
    if (now.activeNode === node) return now;
    throw await moveFailure(failoverState, now, undefined, [node]);
  });
}

/** Waits until the cluster is idle and returns its state. @throws Failure `failover-interrupted`, `cluster-down`. */
export async function waitUntilSettled(stop: AbortSignal): Promise<ClusterStatus> {
  const deadline = Deadline.in(moveMs);
  let silence: Deadline | undefined;
  for (;;) {
    const rests = await waitForIdleCluster(deadline.remaining(), stop);
    if (stop.aborted) {
      throw new Failure('failover-interrupted', 'interrupted; the cluster finishes its transition: see crm_mon');
    }
    try {
      const now = await readClusterStatus();
      if ((rests && !now.resources.some(isInTransition)) || deadline.passed()) return now;
      silence = undefined;
    } catch (error) {
      // The cluster may not answer for a while, for example during a DC election.
      silence ??= Deadline.in(silenceMs);
      if (silence.passed()) throw error;
    }
    await deadline.sleep(1000);
  }
}

/** Like waitUntilSettled, but reports progress while it waits. */
export async function waitWithProgress({ show, stop }: FailoverIo): Promise<ClusterStatus> {
  let isOver = false;
  const look = async (): Promise<void> => {
    const now = await readClusterStatus().catch(() => undefined);
    if (isOver) return;
    if (now) show.progress(waitingText(now));
    timer.refresh();
  };
  const timer = setTimeout(look, progressMs);
  try {
    return await waitUntilSettled(stop);
  } finally {
    isOver = true;
    clearTimeout(timer);
  }
}

export function waitingText(situation: ClusterStatus): string {
  const texts = situation.allResources
    .filter(isInTransition)
    .map(({ id, role, nodes }) => `${id} is ${role.toLowerCase()} on ${nodes.join(' and ')}`);
  const attempt = situation.fencing.find(({ status }) => status === 'pending');
  if (attempt) texts.push(`an attempt to fence ${attempt.target} is still under way`);
  return unfencedTexts(situation)[0] ?? (texts.join(', ') || 'waiting for the cluster');
}

/** The nodes whose fencing holds up every move, with what to do about it. */
function unfencedTexts({ nodes }: ClusterStatus): string[] {
  return nodes.flatMap((node) => (node.unclean && nodeFinding(node.name, node)) || []).map((one) => findingText(one));
}

/** Explains why the group did not reach its target, with the exit reasons of the actions that have failed since `before`. */
export async function moveFailure(
  before: FailoverState,
  now: ClusterStatus,
  own: RequestedMove | undefined,
  targets: readonly string[],
): Promise<Failure> {
  const why = newFailures(before.situation, now)
    .filter(({ resource, task }) => task !== 'stop' && now.resources.some(({ id }) => id === resource))
    .map(failedActionText);
  why.push(...failedStopsAndFencing(before.situation, now), ...unfencedTexts(now));
  const critical = unitStates(before.cib, now).filter((unit) => unit.critical);
  why.push(
    ...critical.flatMap(({ failures }) => failures.filter(({ node }) => targets.includes(node)).map(failedActionText)),
  );
  if (own && !moveConstraints(await queryCib()).some((constraint) => isSameMove(constraint, own))) {
    why.push('the move constraint was cleared or replaced by someone else');
  }
  const reasons = why.length > 0 ? why.join('; ') : 'crm_mon shows what the cluster is waiting for';
  return new Failure('failover-failed', `${targets.join(' or ')} did not become the management node: ${reasons}`);
}

function activeNodeText(node: string, { activeNode }: ClusterStatus): string {
  if (activeNode === undefined) return `${node} is not the management node, and no other node is`;
  return activeNode === node
    ? `${node} is the management node`
    : `${activeNode} is the management node, ${node} is not`;
}
