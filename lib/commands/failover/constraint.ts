import { cleanupRemedy, groupId } from '../../cluster/configuration/model';
import { isSameMove, type MoveConstraint, moveConflictProblem, moveConstraints } from '../../cluster/state/group';
import { isStarted, type ResourceStatus } from '../../cluster/state/status';
import { problem, toFailure } from '../../findings/finding';
import { crmMonCommand, remedy } from '../../findings/remedy';
import { dropState, loadState, runRecords, storeState } from '../../host/run-state';
import { Deadline } from '../../ocf/deadline';
import { errorText, type Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib, runTool, runToolOk, toolFailure } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';

// The cluster moves the group by a constraint, which has to be cleared afterwards: one that stays keeps the group from failing over.

/** A constraint expires after this time, in case the process that set it is killed before clearing it. */
const lifetimes = {
  usual: { text: 'PT1H', seconds: 3600 },
  brief: { text: 'PT5M', seconds: 300 },
} as const;
const askMs = 30_000;
const clearMs = 60_000;
/** CRM_EX_EXISTS: the resource is already on that node. */
const alreadyThere = 108;

/**
 * The run state entries that record a preference and a ban before they are set. A later run uses them to tell a constraint left by a killed
 * run on this node from somebody else's, which it must not clear. They are lost at a reboot.
 */
const notes = { to: runRecords.movePreference, from: runRecords.moveBan } as const;

/** Allows for clock skew between the nodes and for the cluster's response time. */
const toleranceSeconds = 120;

/** A move constraint that xcatha-failover sets on this node. */
export interface RequestedMove extends Pick<MoveConstraint, 'resource' | 'way' | 'node'> {
  /** It is needed only until the group has left its node. */
  readonly isBrief?: boolean;
}

interface Noted extends RequestedMove {
  /** The time of the request, in seconds since 1970. */
  readonly asked: number;
}

function lifetimeOf({ isBrief }: RequestedMove) {
  return isBrief ? lifetimes.brief : lifetimes.usual;
}

/** How long the constraint stays in effect if nobody clears it. */
export function lifetimeSeconds(move: RequestedMove): number {
  return lifetimeOf(move).seconds;
}

/** Notes that this constraint is about to be set. Throws system errors. */
export function recordConstraint(move: RequestedMove, now: number): void {
  storeState(notes[move.way], { ...move, asked: now } satisfies Noted);
}

function recordedConstraints(): Noted[] {
  return Object.values(notes).flatMap((note) => (loadState(note) as Noted | undefined) ?? []);
}

/** Whether a run on this node may have set a constraint that it has not cleared. */
export function hasRecordedConstraint(): boolean {
  return recordedConstraints().length > 0;
}

/** Whether this constraint was left by a killed run on this node. The expiry time tells it from a later one for the same move. */
function isLeftHere(constraint: MoveConstraint): boolean {
  const { ends } = constraint;
  if (ends === undefined) return false;
  return recordedConstraints().some(
    (noted) =>
      isSameMove(noted, constraint) && Math.abs(ends - lifetimeSeconds(noted) - noted.asked) <= toleranceSeconds,
  );
}

/** The move constraints in the CIB. */
export interface ClassifiedMoves {
  /** Expired, or left by a killed run on this node. */
  readonly leftovers: readonly MoveConstraint[];
  /** Set by somebody else for a move in progress. These must not be cleared. */
  readonly others: readonly MoveConstraint[];
}

/** Separates what earlier moves have left from moves that are under way. */
export function classifyMoves(cib: Cib, now = Date.now() / 1000): ClassifiedMoves {
  const isOver = (constraint: MoveConstraint) =>
    isLeftHere(constraint) || (constraint.ends !== undefined && constraint.ends < now);
  const all = moveConstraints(cib);
  return { leftovers: all.filter(isOver), others: all.filter((constraint) => !isOver(constraint)) };
}

/** Two moves at once would stop and start the services for nothing. @throws Failure `move-under-way`. */
export function refuseMoveConflict([other]: readonly MoveConstraint[]): void {
  if (other) throw toFailure('move-under-way', moveConflictProblem(other));
}

/** The command that moves the group to a node, or bans it from there. */
export function moveCommand(move: RequestedMove): string[] {
  const { resource, way, node } = move;
  const action = way === 'to' ? '--move' : '--ban';
  return ['crm_resource', action, '--resource', resource, '--node', node, '--lifetime', lifetimeOf(move).text];
}

/**
 * Asks Pacemaker to move the group, and returns without waiting for the move. The constraint stays until it is cleared.
 * @throws Failure `move-under-way` or `already-there` (no constraint was set); `missing-program` (5), `cluster-refused`.
 */
export async function requestMove(own: RequestedMove): Promise<void> {
  // Somebody else may have begun a move meanwhile.
  refuseMoveConflict(classifyMoves(await queryCib()).others);
  recordConstraint(own, Date.now() / 1000);
  const [program = '', ...args] = moveCommand(own);
  const result = await runTool(program, args, {}, { timeoutMs: askMs });
  if (result.code === 0) return;
  if (result.code === alreadyThere) {
    dropState(notes[own.way]);
    throw alreadyOnNodeFailure(own.node);
  }
  await clearMove(own); // the constraint may have been set although the command failed
  throw toolFailure(program, result);
}

/** The failure for a group that is already on the node but not fully started, which a move cannot repair. */
export function alreadyOnNodeFailure(node: string, resources: readonly ResourceStatus[] = []): Failure {
  const missing = resources.filter((resource) => !isStarted(resource));
  const how = missing.map(({ id, role, failed }) => (failed ? `${id} has failed` : `${id} is ${role}`));
  const what = how.length > 0 ? `${how.join(', ')} there` : 'a resource is not started there yet';
  const ids = missing.map(({ id }) => id);
  const advice = remedy`wait until the cluster is done: ${{ command: 'crm_resource --wait' }}; or see why: ${crmMonCommand}; and then ${cleanupRemedy(ids)}`;
  return toFailure('already-there', problem(`${node} already has ${groupId}, but ${what}`, advice));
}

/** Detects another move that began at the same instant. Both are then abandoned. @throws Failure `failover-failed`. */
export async function requireNoConcurrentMove(own: RequestedMove): Promise<void> {
  const other = classifyMoves(await queryCib()).others.find((constraint) => !isSameMove(constraint, own));
  if (other) throw toFailure('failover-failed', moveConflictProblem(other));
}

/** The command that clears this constraint, and no other one. */
export function clearCommand({ resource, node }: RequestedMove): string[] {
  return ['crm_resource', '--clear', '--resource', resource, '--node', node];
}

/** Clears a move constraint. @throws Failure `missing-program` (5), `cluster-refused`. */
export async function clearConstraint(constraint: RequestedMove, access: ClusterAccess = {}): Promise<void> {
  const [program = '', ...args] = clearCommand(constraint);
  await runToolOk(program, args, access, { timeoutMs: askMs });
}

/** Clears our own constraint and verifies that it is gone. @throws Failure `constraint-stays`, with the command that clears it. */
export async function clearMove(own: RequestedMove): Promise<void> {
  const access = { deadline: Deadline.in(clearMs) };
  try {
    await clearConstraint(own, access);
    const left = moveConstraints(await queryCib(access)).find((constraint) => isSameMove(constraint, own));
    if (left) throw new Error(`${left.id} is still there`);
    dropState(notes[own.way]);
  } catch (error) {
    const advice = [`${groupId} cannot fail over until you run`, { command: clearCommand(own).join(' ') }];
    throw toFailure('constraint-stays', problem(`the move constraint was not cleared (${errorText(error)})`, advice));
  }
}
