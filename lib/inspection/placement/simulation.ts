import { groupId } from '../../cluster/configuration/model';
import { inspectDevices } from '../../cluster/fencing/traits';
import { storageIds } from '../../cluster/state/dependencies';
import { moveConstraints } from '../../cluster/state/group';
import { requiredPrimitiveIds } from '../../cluster/state/probes';
import { isStarted, type ResourceStatus } from '../../cluster/state/status';
import type { Finding } from '../../findings/finding';
import { readLocalFile } from '../../host/files/local-file';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { allNodes, descendants, findConstraint, findResource, isDisabled } from '../../pacemaker/cib';
import { corosyncConf } from '../../pacemaker/corosync';
import type { PropertiesById } from '../../pacemaker/fencing/devices';
import { type Scenario, simulate } from '../../pacemaker/scheduler';
import { queryVotes, type Votes } from '../../pacemaker/votequorum';
import { type Fact, fact, valueIfKnown } from '../fact';
import { type Cluster, canRunResources } from '../facts/cluster';
import { notSetUpFinding, type PossibleCause, possibleCauses } from './placement-causes';

/** What the scheduler would do with the management node, as far as it concerns one node. */
export interface SimulationResult {
  /** The resources of the management node that would not end up started on that node. */
  readonly missing: readonly string[];
  /** They would start there, and leave again when the move's constraint is cleared. */
  readonly leavesAgain?: boolean;
  /** The node on which stickiness holds the group against any preference. The result is that of a move with a ban from there. */
  readonly sticksTo?: string;
  /** Why resources are missing. Empty if that is not known. */
  readonly causes: readonly Finding[];
  /** All resources of the cluster afterwards. */
  readonly resources: readonly ResourceStatus[];
}

/** The answers of the scheduler and of votequorum, for the loss of the active node or for a planned move. */
export interface Simulation {
  readonly outcomeOn: (node: string) => Fact<SimulationResult>;
  /** What it takes to judge fencing and quorum, which a planned move does not depend on. */
  readonly loss?: NodeLoss;
}

export interface NodeLoss {
  readonly node: string;
  readonly votes: Votes | undefined;
  /** The text of corosync.conf. */
  readonly corosync: string;
  readonly traits: PropertiesById;
}

/** Simulates the loss of the active node. Undefined if no node is active. Never throws. */
export async function simulateNodeLoss(
  cluster: Cluster,
  deadline: Deadline,
  traits: Promise<Fact<PropertiesById>> = fact(() => inspectDevices(cluster.cib))(),
): Promise<Simulation | undefined> {
  const node = cluster.situation.activeNode;
  if (node === undefined) return undefined;
  const [outcomeOn, votes] = await Promise.all([
    outcomesWithout(cluster, node, { failedNode: node }, deadline),
    queryVotes(deadline),
  ]);
  const corosync = tryCall(() => readLocalFile(corosyncConf)) ?? '';
  return { outcomeOn, loss: { node, votes, corosync, traits: valueIfKnown(await traits) ?? {} } };
}

/** A move away from a node, or to each of several nodes. With `isHeld`, it does not matter what happens once its constraint is cleared. */
export type Move = ({ readonly from: string } | { readonly to: readonly string[] }) & { readonly isHeld?: boolean };

/** Simulates a planned move, which begins by clearing what earlier moves have left, and the failures `cleaned`. Never throws. */
export async function simulateMove(
  cluster: Cluster,
  move: Move,
  deadline: Deadline,
  cleaned: readonly PossibleCause[] = [],
): Promise<Simulation> {
  const leftovers = moveConstraints(cluster.cib).flatMap(({ id }) => findConstraint(cluster.cib, id) ?? []);
  const removed = [...leftovers, ...cleaned.flatMap(({ elements }) => elements)];
  const trial = (node: string, score: string): Trial => ({
    removed,
    added: [{ rsc: groupId, node, score }],
    isCleared: !move.isHeld,
  });
  if ('from' in move)
    return { outcomeOn: await outcomesWithout(cluster, move.from, trial(move.from, '-INFINITY'), deadline) };
  return {
    outcomeOn: await outcomesOn(cluster, move.to, (node) =>
      outcomeOfPreferring(cluster, node, trial(node, 'INFINITY'), deadline),
    ),
  };
}

interface Trial extends Scenario {
  /** The scenario's constraints are cleared when the cluster has settled, and it settles again. */
  readonly isCleared?: boolean;
}

/** A node that is down or in standby needs no simulation, and a large cluster has many that are not set up. */
async function outcomesOn(
  cluster: Cluster,
  nodes: readonly string[],
  ask: (node: string) => Promise<SimulationResult>,
) {
  const answers = new Map<string, Fact<SimulationResult>>();
  for (const node of nodes.filter((name) => canRunResources(cluster, name) && !notSetUpFinding(cluster.cib, name)))
    answers.set(node, await fact(() => ask(node))());
  return (node: string): Fact<SimulationResult> =>
    answers.get(node) ?? { why: `a takeover by ${node} was not simulated` };
}

/** The outcomes when the group has to leave a node. If there are several others, each is tried as the only one. */
function outcomesWithout(cluster: Cluster, former: string, trial: Trial, deadline: Deadline) {
  const { cib, clusterNodes } = cluster;
  const others = clusterNodes.filter((node) => node !== former);
  const candidates = others.filter((node) => !notSetUpFinding(cib, node));
  return outcomesOn(cluster, others, async (node) => {
    const rest = allNodes(cib).filter((other) => other !== former && other !== node);
    const bans = rest.map((other) => ({ rsc: groupId, node: other, score: '-INFINITY' }));
    const alone = await outcome(cluster, node, { ...trial, added: [...(trial.added ?? []), ...bans] }, deadline);
    if (alone.missing.length > 0 || candidates.length < 2) return alone;
    // The scheduler may prefer another node, on which not everything starts.
    const { resources } = await simulate(cib, trial, deadline);
    const isComplete = others.some((other) => missingOn(cluster, other, resources).length === 0);
    return isComplete ? alone : { missing: missingOn(cluster, node, resources), causes: [], resources };
  });
}

/**
 * The outcome of a trial that prefers a node. Stickiness of the group, or of a resource that is colocated with it, may add up to INFINITY,
 * and at equal scores nothing moves. A ban overcomes that, but is tried only if nothing else is in the way: it would override more.
 */
async function outcomeOfPreferring(
  cluster: Cluster,
  node: string,
  trial: Trial,
  deadline: Deadline,
): Promise<SimulationResult> {
  const preferred = await play(cluster, node, trial, deadline);
  const former = cluster.situation.resources.flatMap(({ nodes }) => nodes).find((other) => other !== node);
  if (preferred.missing.length === 0 || preferred.leavesAgain || former === undefined)
    return withCauses(preferred, cluster, node, trial, deadline);

  const stickiness = descendants(cluster.cib.configuration, 'nvpair').filter(
    ({ attributes }) => attributes.name === 'resource-stickiness',
  );
  const removed = [...(trial.removed ?? []), ...stickiness];
  const withoutStickiness = await outcome(cluster, node, { ...trial, removed, isCleared: false }, deadline);
  if (withoutStickiness.missing.length > 0) return withoutStickiness;

  const added = [...(trial.added ?? []), { rsc: groupId, node: former, score: '-INFINITY' }];
  return { ...(await outcome(cluster, node, { ...trial, added }, deadline)), sticksTo: former };
}

async function outcome(cluster: Cluster, node: string, trial: Trial, deadline: Deadline): Promise<SimulationResult> {
  return withCauses(await play(cluster, node, trial, deadline), cluster, node, trial, deadline);
}

/** Adds to the result of a trial why resources are missing. */
async function withCauses(
  found: Omit<SimulationResult, 'causes'>,
  cluster: Cluster,
  node: string,
  trial: Trial,
  deadline: Deadline,
): Promise<SimulationResult> {
  if (found.missing.length === 0) return { ...found, causes: [] };
  // The verdict does not depend on the causes, so the search for them gets only half of the time.
  const limit = deadline.within(deadline.remaining() / 2);
  const helps = async (some: readonly PossibleCause[]) => {
    const removed = [...(trial.removed ?? []), ...some.flatMap((one) => one.elements)];
    return (await play(cluster, node, { ...trial, removed }, limit)).missing.length === 0;
  };
  const guilty = await necessary(possibleCauses(cluster, node), helps).catch(() => []);
  return { ...found, causes: guilty.map(({ finding }) => finding) };
}

/** Simulates a trial on a CIB that lacks the elements that it removes. */
async function play(
  cluster: Cluster,
  node: string,
  { isCleared, ...scenario }: Trial,
  deadline: Deadline,
): Promise<Omit<SimulationResult, 'causes'>> {
  const { cib, resources } = await simulate(cluster.cib, scenario, deadline);
  const missing = missingOn(cluster, node, resources);
  if (missing.length > 0 || !isCleared) return { missing, resources };
  const later = (await simulate(cib, {}, deadline)).resources;
  const left = missingOn(cluster, node, later);
  return { missing: left, leavesAgain: left.length > 0, resources: later };
}

/** The storage is left out: it may run elsewhere, and the group does not start without it. */
function missingOn({ cib, situation }: Cluster, node: string, resources: readonly ResourceStatus[]): string[] {
  const storage = storageIds(cib);
  const following = requiredPrimitiveIds(cib).filter((id) => {
    const element = findResource(cib, id);
    return element && !isDisabled(element) && !storage.includes(id);
  });
  return [...new Set([...situation.resources.map(({ id }) => id), ...following])].filter(
    (id) => !resources.some((one) => one.id === id && isStarted(one) && one.nodes.join() === node),
  );
}

/** The few items whose removal helps, found by bisection; earlier ones are preferred. None if removing all of them does not help. */
export async function necessary<T>(
  items: readonly T[],
  helps: (removed: readonly T[]) => Promise<boolean>,
): Promise<T[]> {
  if (items.length === 0 || !(await helps(items))) return [];
  const found: T[] = [];
  let rest = items;
  do {
    let [tooFew, enough] = [0, rest.length];
    while (enough - tooFew > 1) {
      const middle = Math.floor((tooFew + enough) / 2);
      if (await helps([...found, ...rest.slice(0, middle)])) enough = middle;
      else tooFew = middle;
    }
    found.unshift(...rest.slice(tooFew, enough));
    rest = rest.slice(0, tooFew);
  } while (rest.length > 0 && !(await helps(found)));
  return found;
}
