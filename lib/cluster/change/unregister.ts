import { type Finding, problem, toFailure } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib } from '../../pacemaker/access';
import { type Cib, constraints, descendants, elementById, findResource, type XmlElement } from '../../pacemaker/cib';
import { isArbiterId } from '../../pacemaker/fencing/devices';
import { type Level, levelElements, readFencing } from '../../pacemaker/fencing/topology';
import { colocationId, diskId, groupId, locationPrefix, orderId, pingId, startOrderId } from '../configuration/model';
import { groupResources, network, resourceDefinitions } from '../configuration/resources';
import { addedDeviceNvpairs, arbiterResources, levelXml } from '../fencing/edits';
import { isArbitrated, isGeneratedLevel } from '../fencing/plan';
import { propertySets } from '../property-set';
import { addressResourceIds, colocatedIds } from '../state/colocated';
import { hasDiskResource } from '../state/group';
import { readClusterStatus } from '../state/status';
import { changeCib, type Draft, deleteElements, mergeXml } from './draft';
import { writeTargetRole } from './resource-settings';
import { tuningObjects } from './tuning-record';

export interface UnregistrationRequest {
  /** If set, the group is stopped first, by this deadline. Otherwise a running group is refused. */
  readonly stopBy?: Deadline;
  readonly backups?: string;
}

/**
 * Removes the group from the cluster in one atomic step, with every constraint on it and everything that was registered for it. Fencing
 * devices and `fs-xcat` stay. Fencing levels that define an order of devices lose only the arbiter. Returns the ids of what it has removed.
 * @throws Failure `group-shared`, `group-running`, `cluster-wait` when it does not stop in time, `id-taken`, `cluster-down`,
 * `cluster-refused`.
 */
export async function unregister(request: UnregistrationRequest = {}, access: ClusterAccess = {}) {
  const before = await queryCib(access);
  requireNoForeignResources(before);
  if (findGroup(before)) await ensureStopped(request.stopBy, access);
  const cib = await queryCib(access);
  requireNoForeignResources(cib);
  const objects = objectsToUnregister(cib);
  if (objects.length === 0) return { removed: [] };
  const remove = async (draft: Draft): Promise<void> => {
    for (const level of levelsWithoutArbiter(cib)) await mergeXml(draft, levelXml(level));
    await deleteElements(objects, draft.access);
  };
  const backup = await changeCib(cib, access, remove, request.backups);
  return { removed: objects.map((object) => object.attributes.id ?? ''), backup };
}

/** Returns what unregister would remove. Constraints come first, so that none refers to a deleted resource. @throws Failure `id-taken`. */
export function objectsToUnregister(cib: Cib): XmlElement[] {
  const group = findGroup(cib);
  const beside = findResource(cib, network.name);
  const ping = pingResource(cib);
  const inside = ping ? [ping, ...descendants(ping, 'primitive')].flatMap(({ attributes }) => attributes.id ?? []) : [];
  // Pacemaker stops xcat-disk once it is deleted, which leaves fs-xcat running.
  const following = [...colocatedIds(cib), ...(hasDiskResource(cib) ? [diskId] : [])];
  const ids = new Set([groupId, ...following, ...resourceDefinitions.map((definition) => definition.name), ...inside]);
  const about = constraints(cib).filter(
    (constraint) => isOurs(constraint.attributes.id ?? '') || refersTo(constraint, group ? ids : new Set(following)),
  );
  const staying = remainingLevels(cib).map(({ id }) => id);
  const levels = levelElements(cib).filter(({ attributes: { id = '' } }) => !staying.includes(id));
  const resources = [
    ...levels,
    ...addedDeviceNvpairs(cib),
    ...arbiterResources(cib),
    ...following.map((id) => findResource(cib, id)),
    ping,
    beside,
    group,
    elementById(cib.configuration, propertySets.retiredShares),
    elementById(cib.configuration, propertySets.noFencing),
  ].filter((element) => element !== undefined);
  return [...about, ...resources, ...tuningObjects(cib)];
}

/** Returns a message with advice if an administrator has added resources to the group, because they would be removed with it. */
export function foreignResourcesProblem(cib: Cib): Finding | undefined {
  const group = findGroup(cib);
  const foreign = (group ? descendants(group, 'primitive') : [])
    .map(({ attributes: { id = '' } }) => id)
    .filter((id) => !groupResources.some(({ name }) => name === id) && !addressResourceIds(cib).includes(id));
  if (foreign.length === 0) return undefined;
  const [be, them] = foreign.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const commands = foreign.map((id) => ({ removeFromGroup: { group: groupId, resource: id } }));
  const advice = remedy`take ${them} out of the group first: ${commands}`;
  return problem(`${foreign.join(', ')} ${be} in the group ${groupId} and would be removed with it`, advice);
}

function requireNoForeignResources(cib: Cib): void {
  const found = foreignResourcesProblem(cib);
  if (found) throw toFailure('group-shared', found);
}

/** Returns the topology without the arbiter. It is empty if the levels existed only for the arbiter, and define no order of devices. */
function remainingLevels(cib: Cib): Level[] {
  const { levels } = readFencing(cib);
  const isPlain = (level: Level): boolean =>
    isGeneratedLevel(level) && isArbitrated(level) && level.index === 1 && level.devices.length <= 2;
  if (levels.every(isPlain)) return [];
  return levels
    .map((level) => ({ ...level, devices: level.devices.filter((id) => !isArbiterId(id)) }))
    .filter(({ devices }) => devices.length > 0);
}

/** The levels that stay, and lose the arbiter. */
export function levelsWithoutArbiter(cib: Cib): Level[] {
  const arbitrated = readFencing(cib).levels.filter(isArbitrated);
  return remainingLevels(cib).filter((level) => arbitrated.some(({ id }) => id === level.id));
}

function isOurs(constraintId: string): boolean {
  return [orderId, startOrderId, colocationId].includes(constraintId) || constraintId.startsWith(locationPrefix);
}

/** Returns the clone that --ping created, or the primitive if an administrator has taken it out of the clone. */
function pingResource(cib: Cib): XmlElement | undefined {
  const ping = findResource(cib, pingId);
  if (ping?.attributes.type !== 'ping') return undefined;
  return ping.parent?.name === 'clone' ? ping.parent : ping;
}

function findGroup(cib: Cib): XmlElement | undefined {
  const found = findResource(cib, groupId);
  if (found && found.name !== 'group')
    throw new Failure('id-taken', `${groupId} is a ${found.name} here, not the management node's group`);
  return found;
}

export function refersTo(constraint: XmlElement, ids: ReadonlySet<string>): boolean {
  const { rsc, first, then, 'with-rsc': other } = constraint.attributes;
  const references = descendants(constraint, 'resource_ref').map((reference) => reference.attributes.id);
  return [rsc, first, then, other, ...references].some((id) => id !== undefined && ids.has(id));
}

async function ensureStopped(stopBy: Deadline | undefined, access: ClusterAccess): Promise<void> {
  const running = async (by: ClusterAccess) =>
    (await readClusterStatus(by)).resources.filter(({ nodes }) => nodes.length > 0);
  const [active] = await running(access);
  if (!active) return;
  if (!stopBy) {
    const advice = remedy`stop it first: ${{ stop: groupId }}`;
    throw toFailure('group-running', problem(`${groupId} runs on ${active.nodes.join(', ')}`, advice));
  }
  await writeTargetRole(groupId, true, access);
  const hasStopped = async () => (await running({ ...access, deadline: stopBy })).length === 0;
  if (!(await waitUntil(hasStopped, stopBy, 1000)))
    throw new Failure('cluster-wait', `stopping ${groupId}: not in time`);
}
