import {
  actsOnTarget,
  arbiterId,
  type Device,
  type DeviceKind,
  everyNode,
  fenceId,
  hostsOf,
  isArbiterId,
  isSbd,
  mayFence,
  nthArbiterId,
  watchdogId,
} from '../../pacemaker/fencing/devices';
import {
  deviceOf,
  type Fencing,
  type Level,
  levelsFor,
  succeedsWithoutFencing,
} from '../../pacemaker/fencing/topology';

// The fencing levels that the set-up wants. It repairs and extends levels that have the arbiter, and leaves all others alone.

/** A dot matches every node name. */
const anyNode = '.';

/** The highest level index that Pacemaker allows. */
const lastIndex = 9;

/** The devices of each level, in order. */
type Order = readonly Level['devices'][];

/**
 * The whole topology as it should be. Once a node has a level, Pacemaker uses no other device for it, so every device that could fence
 * the node before gets a level too.
 *
 * @param fencing the cluster's fencing, including the arbiter and the devices that are about to be registered
 * @param requested the nodes that `--fence` names, and `all`
 */
export function planLevels(fencing: Fencing, requested: readonly string[]): Level[] {
  const unnumbered = fencing.levels.map((level) => withArbiter(level, arbiterId));
  const levels = arrange({ ...fencing, levels: unnumbered }, requested);
  return levels.map((level) => {
    const upToHere = siblingsOf(levels, level).filter((other) => isArbitrated(other) && other.index <= level.index);
    return withArbiter(level, nthArbiterId(upToHere.length));
  });
}

function withArbiter(level: Level, arbiter: string): Level {
  return { ...level, devices: level.devices.map((id) => (isArbiterId(id) ? arbiter : id)) };
}

/** Returns all levels with the same target as this one, including itself. */
function siblingsOf(levels: readonly Level[], { by, target }: Level): Level[] {
  return levels.filter((level) => level.by === by && level.target === target);
}

/** Plans the levels. In this function and those that it calls, all copies of the arbiter have the same id. */
function arrange(fencing: Fencing, requested: readonly string[]): Level[] {
  const repaired = { ...fencing, levels: fencing.levels.flatMap((level) => repair(fencing, level)) };
  const needsPattern = requested.includes(everyNode) && repaired.levels.every(({ by }) => by === 'target');
  const common = needsPattern
    ? place(everyNode, devicesFor(fencing, everyNode, requested).map(levelOf), [], fencing)
    : [];
  const nodes = new Set([...requested.filter((node) => node !== everyNode), ...fencing.nodes.map(({ name }) => name)]);
  const own = [...nodes].flatMap((node) => {
    const present = levelsFor(repaired, node);
    const wanted = orderFor(repaired, node, requested);
    const inForce = present.length > 0 ? present : common;
    if (wanted.length === 0 || wanted.join(' ') === inForce.map(({ devices }) => devices).join(' ')) return [];
    return place(
      node,
      wanted,
      present.filter(({ by }) => by === 'target'),
      fencing,
    );
  });
  return [...repaired.levels.filter(({ id }) => !own.some((level) => level.id === id)), ...own, ...common];
}

/** Returns the devices of each level that a node should have, or an empty list to leave its levels unchanged. */
function orderFor(fencing: Fencing, node: string, requested: readonly string[]): Order {
  const levels = levelsFor(fencing, node);
  const devices = devicesFor(fencing, node, requested);
  if (levels.length === 0) return needsLevels(fencing, node, requested) ? devices.map(levelOf) : [];
  if (!levels.some(isArbitrated)) return [];
  // Any other device may have been left out on purpose, or may cut only one of two power supplies.
  const missing = devices
    .filter((device) => isRequested(device, requested) || isSbd(device) || device.kind === 'watchdog')
    .filter(({ id }) => !levels.some((level) => level.devices.includes(id)));
  if (missing.length === 0) return [];
  const first = missing.filter(({ id }) => id === fenceId(node) && levels.every(({ by }) => by !== 'target'));
  const last = missing.filter((device) => !first.includes(device));
  const order = [...first.map(levelOf), ...levels.map((level) => level.devices), ...last.map(levelOf)];
  // Waiting for the watchdog always succeeds, so no level after it would ever be tried.
  return order.sort((one, other) => Number(one.includes(watchdogId)) - Number(other.includes(watchdogId)));
}

/** A node needs levels if it gets a device now, or if Pacemaker would ask the arbiter to fence it. */
function needsLevels(fencing: Fencing, node: string, requested: readonly string[]): boolean {
  const arbiter = deviceOf(fencing, arbiterId);
  return (
    requested.includes(node) || requested.includes(everyNode) || (arbiter !== undefined && mayFence(arbiter, node))
  );
}

/** kdump must come before anything that cuts the power. Storage fencing is only a fallback for power fencing. */
const kindOrder: readonly DeviceKind[] = ['kdump', 'power', 'storage', 'watchdog'];

/**
 * Returns the devices that can fence a node, in the order in which to try them. Within one kind, the node's own device comes first, then
 * the one for all nodes, then the site's.
 */
function devicesFor({ devices }: Fencing, node: string, requested: readonly string[]): Device[] {
  const preferred = [fenceId(node), fenceId(everyNode)];
  const fits = (device: Device): boolean =>
    node === everyNode ? device.id === fenceId(everyNode) || hostsOf(device) === undefined : mayFence(device, node);
  const isOthers = (device: Device): boolean => isRequested(device, requested) && !preferred.includes(device.id);
  const rank = ({ id }: Device): number => (preferred.includes(id) ? preferred.indexOf(id) : preferred.length);
  return devices
    .filter((device) => (device.isEnabled || isRequested(device, requested)) && actsOnTarget(device))
    .filter((device) => fits(device) && !isOthers(device))
    .sort((one, other) => kindOrder.indexOf(one.kind) - kindOrder.indexOf(other.kind) || rank(one) - rank(other));
}

function isRequested({ id }: Device, requested: readonly string[]): boolean {
  return requested.some((node) => fenceId(node) === id);
}

function levelOf(device: Device): Level['devices'] {
  return needsArbiter(device) ? [arbiterId, device.id] : [device.id];
}

/** kdump and the watchdog only wait for the target, so they cannot harm a healthy node. */
export function needsArbiter({ kind }: Device): boolean {
  return kind === 'power' || kind === 'storage';
}

/** Assigns the device lists of `order` to a node's existing levels, and appends new levels for the rest. */
function place(node: string, order: Order, present: readonly Level[], { levels }: Fencing): Level[] {
  const offset = (present.at(-1)?.index ?? 0) - present.length + 1;
  const newLevel = (index: number): Omit<Level, 'devices'> => {
    let id = `${fenceId(node)}-level-${index}`;
    while (levels.some((level) => level.id === id)) id += '-1';
    return node === everyNode
      ? { id, index, by: 'target-pattern', target: anyNode }
      : { id, index, by: 'target', target: node };
  };
  return order
    .map((devices, at) => ({ ...(present[at] ?? newLevel(offset + at)), devices }))
    .filter(({ index }) => index <= lastIndex);
}

/** Whether the set-up created a level, judging by its id. */
export function isGenerated({ id }: Level): boolean {
  return /^fence-.+-level-\d(-1)*$/.test(id);
}

/** Repairs a level so that it has the arbiter first and a real device after it. Drops the level if no device is available for it. */
function repair(fencing: Fencing, level: Level): Level[] {
  if (!isArbitrated(level)) return [level];
  // If one of several devices is missing, it stays listed: the others may cut only one of two power supplies.
  if (hasDevice(fencing, level)) {
    const others = level.devices.filter((id) => id !== arbiterId);
    return [succeedsWithoutFencing(fencing, level) ? { ...level, devices: [arbiterId, ...others] } : level];
  }
  const siblings = siblingsOf(fencing.levels, level);
  const firstEmpty = siblings.find((sibling) => isArbitrated(sibling) && !hasDevice(fencing, sibling));
  const node = level.by === 'target' ? level.target : everyNode;
  const spare = devicesFor(fencing, node, [])
    .filter(needsArbiter)
    .filter(({ id }) => !siblings.some(({ devices }) => devices.includes(id)));
  const [best] = spare;
  if (level !== firstEmpty || best === undefined) return [];
  // Several of the site's power devices go into one level, because each may cut only one power supply.
  const isEnough = [fenceId(node), fenceId(everyNode)].includes(best.id);
  const together = isEnough ? [] : spare.filter((device) => device.kind === 'power' && !isSbd(device));
  return [{ ...level, devices: [arbiterId, ...(together.length > 0 ? together : [best]).map(({ id }) => id)] }];
}

function hasDevice(fencing: Fencing, { devices }: Level): boolean {
  return fencing.devices.some((device) => devices.includes(device.id) && actsOnTarget(device));
}

/** Returns the nodes for the arbiter's pcmk_host_list, or undefined if it must apply to all nodes. */
export function arbitratedNodes(fencing: Fencing): string[] | undefined {
  const levels = fencing.levels.filter(isArbitrated);
  if (levels.some(({ by, target }) => by === 'target-pattern' && target === anyNode)) return undefined;
  const named = levels.flatMap(({ by, target }) => (by === 'target' ? [target] : []));
  const matched = fencing.nodes.map(({ name }) => name).filter((node) => levelsFor(fencing, node).some(isArbitrated));
  return [...new Set([...named, ...matched])].sort();
}

export function isArbitrated({ devices }: Level): boolean {
  return devices.some(isArbiterId);
}

/** The devices that stand behind the arbiter in some level. */
export function arbitratedDevices({ devices, levels }: Fencing): Device[] {
  const ids = levels.filter(isArbitrated).flatMap((level) => level.devices);
  return devices.filter((device) => needsArbiter(device) && ids.includes(device.id));
}
