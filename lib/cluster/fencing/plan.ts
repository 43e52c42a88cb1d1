import { actsOnTarget, arbiterId, type Device, everyNode, fenceId, hostsOf, mayFence } from './devices';
import { deviceOf, type Fencing, isVoid, type Level, levelsFor } from './topology';

// The fencing levels that the set-up wants. It repairs and extends levels that have the arbiter, and leaves all others alone.

/** A dot matches every node name. */
const anyNode = '.';

/**
 * The whole topology as it should be.
 *
 * @param fencing the cluster's fencing, including the arbiter and the devices that are about to be registered
 * @param requested the nodes that `--fence` names, and `all`
 */
export function planLevels(fencing: Fencing, requested: readonly string[]): Level[] {
  const repaired = { ...fencing, levels: fencing.levels.flatMap((level) => repair(fencing, level)) };
  const needsPattern = requested.includes(everyNode) && repaired.levels.every(({ by }) => by === 'target');
  const common = needsPattern ? levelsOf(everyNode, devicesFor(fencing, everyNode, requested)) : [];
  const nodes = new Set([...requested.filter((node) => node !== everyNode), ...fencing.nodes.map(({ name }) => name)]);
  const own = [...nodes]
    .filter((node) => levelsFor(repaired, node).length === 0 && needsLevels(fencing, node, requested))
    .map((node) => levelsOf(node, devicesFor(fencing, node, requested)))
    .filter((levels) => !isSameOrder(levels, common));
  return [...repaired.levels, ...own.flat(), ...common];
}

/** The nodes that the arbiter is to be asked about; undefined where it must not be limited. */
export function arbitratedNodes(fencing: Fencing): string[] | undefined {
  const levels = fencing.levels.filter(isArbitrated);
  if (levels.some(({ by, target }) => by === 'target-pattern' && target === anyNode)) return undefined;
  const named = levels.flatMap(({ by, target }) => (by === 'target' ? [target] : []));
  const matched = fencing.nodes.map(({ name }) => name).filter((node) => levelsFor(fencing, node).some(isArbitrated));
  return [...new Set([...named, ...matched])].sort();
}

export function isArbitrated({ devices }: Level): boolean {
  return devices.includes(arbiterId);
}

/** A node that the cluster asks the arbiter about needs a level as much as one that gets a device now. */
function needsLevels(fencing: Fencing, node: string, requested: readonly string[]): boolean {
  const arbiter = deviceOf(fencing, arbiterId);
  return (
    requested.includes(node) || requested.includes(everyNode) || (arbiter !== undefined && mayFence(arbiter, node))
  );
}

/** A level with the arbiter in front, and a device after it. It is dropped when no device is left for it. */
function repair(fencing: Fencing, level: Level): Level[] {
  if (!isArbitrated(level)) return [level];
  const others = level.devices.filter((id) => id !== arbiterId);
  const ordered = { ...level, devices: [arbiterId, ...others] };
  // One missing device of several is not dropped: the others may cut only one of two power supplies.
  if (!isVoid(fencing, ordered) && others.some((id) => deviceOf(fencing, id))) {
    return [isVoid(fencing, level) ? ordered : level];
  }
  const siblings = fencing.levels.filter(({ by, target }) => by === level.by && target === level.target);
  const firstEmpty = siblings.find((sibling) => isArbitrated(sibling) && !hasDevice(fencing, sibling));
  const node = level.by === 'target' ? level.target : everyNode;
  const spare = devicesFor(fencing, node, []).filter(({ id }) => !siblings.some(({ devices }) => devices.includes(id)));
  if (level !== firstEmpty || spare.length === 0) return [];
  // For the same reason, several candidates all have to succeed, unless the set-up has registered one for this very purpose.
  const own = spare.filter(({ id }) => id === fenceId(node));
  return [{ ...level, devices: [arbiterId, ...(own.length > 0 ? own : spare).map(({ id }) => id)] }];
}

function hasDevice(fencing: Fencing, { devices }: Level): boolean {
  return fencing.devices.some((device) => devices.includes(device.id) && actsOnTarget(device));
}

/** The devices that can fence a node, in the order in which to try them: its own, the one for all nodes, then the site's. */
function devicesFor({ devices }: Fencing, node: string, requested: readonly string[]): Device[] {
  const preferred = [fenceId(node), fenceId(everyNode)];
  const isRequested = ({ id }: Device): boolean =>
    preferred.includes(id) && requested.some((one) => fenceId(one) === id);
  const fits = (device: Device): boolean =>
    node === everyNode ? hostsOf(device) === undefined : mayFence(device, node);
  const rank = ({ id }: Device): number => (preferred.includes(id) ? preferred.indexOf(id) : preferred.length);
  return devices
    .filter((device) => isRequested(device) || (device.isEnabled && device.kind === 'power' && fits(device)))
    .filter(actsOnTarget)
    .sort((one, other) => rank(one) - rank(other));
}

function levelsOf(node: string, devices: readonly Device[]): Level[] {
  return devices.map(({ id }, at) => ({
    id: `${fenceId(node)}-level-${at + 1}`,
    index: at + 1,
    by: node === everyNode ? 'target-pattern' : 'target',
    target: node === everyNode ? anyNode : node,
    devices: [arbiterId, id],
  }));
}

function isSameOrder(one: readonly Level[], other: readonly Level[]): boolean {
  const order = (levels: readonly Level[]): string => levels.map(({ devices }) => devices.join(',')).join(' ');
  return order(one) === order(other);
}
