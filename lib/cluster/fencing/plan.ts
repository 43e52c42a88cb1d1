import { definition as fenceAgent } from '../../../agents/fence_xcatha';
import { sortedUnique } from '../../host/lists';
import { durationMs } from '../../ocf/duration';
import {
  actsOnTarget,
  anyTarget,
  arbiterId,
  type Device,
  type DeviceKind,
  fenceId,
  hostsOf,
  isArbiterId,
  isIpmi,
  isSbd,
  mayFence,
  newDevice,
  nthArbiterId,
  watchdogId,
} from '../../pacemaker/fencing/devices';
import {
  deviceTimeoutMs,
  longestDelayMs,
  missingParameters,
  sbdTimeoutMs,
  secondsText,
} from '../../pacemaker/fencing/timing';
import {
  deviceOf,
  type Fencing,
  type Level,
  levelsFor,
  succeedsWithoutFencing,
} from '../../pacemaker/fencing/topology';
import type { FenceDeviceSpec } from './request';

// What a cluster's fencing becomes when the requested devices and the arbiter are registered.

/**
 * Pacemaker's settings for the arbiter. Its actions may run in parallel, because one may be waiting for the network. A refusal is not
 * retried immediately: by then the target may have rejoined, and would be mistaken for a node that failed to stop a resource.
 */
export const arbiterHandling = { pcmk_action_limit: '-1', pcmk_off_retries: '1' };

/** The cluster's fencing once these devices are registered. The arbiter is not added to a topology that an administrator has made. */
export function plannedFencing(existing: Fencing, fences: readonly FenceDeviceSpec[]): Fencing {
  const added = fences.filter(({ node }) => !deviceOf(existing, fenceId(node))).map(requestedDevice);
  const fencing = { ...existing, devices: [...existing.devices, ...added] };
  const requested = fences.map(({ node }) => node);
  const hasArbiter = deviceOf(existing, arbiterId) !== undefined;
  if (!hasArbiter && (fences.length === 0 || !existing.levels.every(isGeneratedLevel))) return fencing;
  const planned = hasArbiter ? arbitrated(fencing, requested) : insertArbiter(fencing, requested);
  const fresh = arbitratedDevices(planned).filter(({ id }) => !deviceOf(existing, id));
  return { ...planned, devices: planned.devices.map((one) => (fresh.includes(one) ? deferPowerOn(one) : one)) };
}

/** Pacemaker's "on" does nothing with this setting. A device that is alone in its level is asked to reboot instead, and is not affected. */
export const noPowerOnParams = { pcmk_on_action: 'metadata' } as const;

/** Leaves a BMC's "on" to the arbiter, unless the site has chosen the actions, or Pacemaker has to tell the agent which host is meant. */
function deferPowerOn(device: Device): Device {
  const names = Object.keys(device.params);
  const hasAddress = names.includes('ip') || names.includes('ipaddr');
  const isCustom = names.some((name) => /^(pcmk_((reboot|off|on)_action|host_(map|argument))|action)$/.test(name));
  if (!isIpmi(device) || !hasAddress || isCustom) return device;
  return { ...device, params: { ...device.params, ...noPowerOnParams }, defersPowerOn: true };
}

/** Adds the arbiter: in front of each level that can harm a healthy node, and in new levels for those of these nodes that have none. */
export function insertArbiter(fencing: Fencing, nodes: readonly string[]): Fencing {
  const guarded = (level: Level): Level => {
    const devices = level.devices.filter((id) => !isArbiterId(id));
    return levelNeedsArbiter(fencing, level) ? { ...level, devices: [arbiterId, ...devices] } : level;
  };
  const arbiter =
    deviceOf(fencing, arbiterId) ?? newDevice(arbiterId, fenceAgent.name, { pcmk_host_list: nodes.join(',') });
  const devices = [...fencing.devices.filter(({ id }) => id !== arbiterId), arbiter];
  return arbitrated({ ...fencing, devices, levels: fencing.levels.map(guarded) }, nodes);
}

/** Whether a level has a device that a node without a network could use against a healthy one. */
export function levelNeedsArbiter({ devices }: Fencing, level: Level): boolean {
  return devices.some((device) => needsArbiter(device) && level.devices.includes(device.id));
}

function arbitrated(before: Fencing, requested: readonly string[]): Fencing {
  const fencing = { ...before, levels: planLevels(before, requested) };
  const behind = arbitratedDevices(fencing);
  const adapted = (device: Device): Device => {
    const params = { ...device.params, ...missingParameters(fencing, device) };
    return { ...device, params, providesUnfencing: device.providesUnfencing || device.traits.needsUnfencing };
  };
  const others = fencing.devices
    .filter(({ id }) => !isArbiterId(id))
    .map((device) => (behind.includes(device) ? adapted(device) : device));
  const arbiterOf = (id: string): Device => deviceOf(fencing, id) ?? newDevice(id, fenceAgent.name, {});
  const params = arbiterParameters(fencing, arbiterOf(arbiterId));
  const ids = new Set([arbiterId, ...fencing.levels.flatMap(({ devices }) => devices.filter(isArbiterId))]);
  return { ...fencing, devices: [...others, ...[...ids].sort().map((id) => ({ ...arbiterOf(id), params }))] };
}

/** Returns the arbiter's parameters that depend on the rest of the fencing configuration. */
function arbiterParameters(fencing: Fencing, arbiter: Device): Record<string, string> {
  // Without pcmk_host_list, Pacemaker would also ask the arbiter about nodes that have no fencing level.
  const hosts = arbitratedNodes(fencing)?.join(',');
  const listed = hosts === '' ? arbiter.params.pcmk_host_list : hosts;
  return {
    ...arbiterHandling,
    ...(listed && { pcmk_host_list: listed }),
    ...arbiterTimingCorrections(fencing, arbiter),
  };
}

/** The minimum part of the active node's head start that must remain for the device to cut the power. */
const leastMarginMs = 5000;

/**
 * Returns the arbiter's parameters that are too small, with the values that they need. The active node wins a tie only if the other node
 * waits longer than any fencing delay, and the other node can fence only if Pacemaker lets the arbiter wait that long.
 */
export function arbiterTimingCorrections(fencing: Fencing, arbiter: Device): Record<string, string> {
  const defaultTieMs = durationMs(fenceAgent.parameters.tie_delay.default) ?? 0;
  const presentMs = durationMs(arbiter.params.tie_delay ?? '') ?? defaultTieMs;
  const delayMs = longestDelayMs(fencing);
  const isShort = delayMs > 0 && presentMs < delayMs + leastMarginMs;
  const tieMs = isShort ? delayMs + defaultTieMs : presentMs;
  // A node that is to be fenced itself waits twice as long. The agent allows 30 s more for the network to come back.
  const isCutOff = deviceTimeoutMs(fencing, arbiter, 'off') < 2 * tieMs + leastMarginMs;
  return {
    ...(isShort && { tie_delay: secondsText(tieMs) }),
    ...(isCutOff && { pcmk_off_timeout: secondsText(2 * tieMs + 40_000) }),
  };
}

/** A device as the set-up registers it, before it is put behind the arbiter. */
function requestedDevice({ node, agent, params, traits }: FenceDeviceSpec): Device {
  const knowsNode = node === anyTarget || Object.keys(params).some((name) => /^pcmk_host_(list|map|check)$/.test(name));
  const device = newDevice(fenceId(node), agent, params, traits);
  const sbdMs = agent === 'fence_sbd' ? sbdTimeoutMs(device) : undefined;
  const sbdTime = secondsText(Math.max(sbdMs ?? 0, 60_000));
  const defaults = {
    ...(!knowsNode && { pcmk_host_list: node }),
    // fence_sbd also has its own timeout, in seconds.
    ...(sbdMs !== undefined && { pcmk_reboot_timeout: sbdTime, power_timeout: sbdTime.replace('s', '') }),
  };
  return { ...device, params: { ...defaults, ...params }, providesUnfencing: device.traits.needsUnfencing };
}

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
function planLevels(fencing: Fencing, requested: readonly string[]): Level[] {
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
  const needsPattern = requested.includes(anyTarget) && repaired.levels.every(({ by }) => by === 'target');
  const common = needsPattern
    ? place(anyTarget, devicesFor(fencing, anyTarget, requested).map(levelOf), [], fencing)
    : [];
  const nodes = new Set([...requested.filter((node) => node !== anyTarget), ...fencing.nodes.map(({ name }) => name)]);
  const nodeLevels = [...nodes].flatMap((node) => {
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
  return [
    ...repaired.levels.filter(({ id }) => !nodeLevels.some((level) => level.id === id)),
    ...nodeLevels,
    ...common,
  ];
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
    requested.includes(node) || requested.includes(anyTarget) || (arbiter !== undefined && mayFence(arbiter, node))
  );
}

/** kdump must come before anything that cuts the power. Storage fencing is only a fallback for power fencing. */
const kindOrder: readonly DeviceKind[] = ['kdump', 'power', 'storage', 'watchdog'];

/**
 * Returns the devices that can fence a node, in the order in which to try them. Within one kind, the node's own device comes first, then
 * the one for all nodes, then the site's.
 */
function devicesFor({ devices }: Fencing, node: string, requested: readonly string[]): Device[] {
  const preferred = [fenceId(node), fenceId(anyTarget)];
  const fits = (device: Device): boolean =>
    node === anyTarget ? device.id === fenceId(anyTarget) || hostsOf(device) === undefined : mayFence(device, node);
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
function needsArbiter({ kind }: Device): boolean {
  return kind === 'power' || kind === 'storage';
}

/** Assigns the device lists of `order` to a node's existing levels, and appends new levels for the rest. */
function place(node: string, order: Order, present: readonly Level[], { levels }: Fencing): Level[] {
  const offset = (present.at(-1)?.index ?? 0) - present.length + 1;
  const newLevel = (index: number): Omit<Level, 'devices'> => {
    let id = `${fenceId(node)}-level-${index}`;
    while (levels.some((level) => level.id === id)) id += '-1';
    return node === anyTarget
      ? { id, index, by: 'target-pattern', target: anyNode }
      : { id, index, by: 'target', target: node };
  };
  return order
    .map((devices, at) => ({ ...(present[at] ?? newLevel(offset + at)), devices }))
    .filter(({ index }) => index <= lastIndex);
}

/** Whether the set-up created a level, judging by its id. */
export function isGeneratedLevel({ id }: Level): boolean {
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
  const node = level.by === 'target' ? level.target : anyTarget;
  const spare = devicesFor(fencing, node, [])
    .filter(needsArbiter)
    .filter(({ id }) => !siblings.some(({ devices }) => devices.includes(id)));
  const [best] = spare;
  if (level !== firstEmpty || best === undefined) return [];
  // Several of the site's power devices go into one level, because each may cut only one power supply.
  const isEnough = [fenceId(node), fenceId(anyTarget)].includes(best.id);
  const together = isEnough ? [] : spare.filter((device) => device.kind === 'power' && !isSbd(device));
  return [{ ...level, devices: [arbiterId, ...(together.length > 0 ? together : [best]).map(({ id }) => id)] }];
}

function hasDevice(fencing: Fencing, { devices }: Level): boolean {
  return fencing.devices.some((device) => devices.includes(device.id) && actsOnTarget(device));
}

/** Returns the nodes for the arbiter's pcmk_host_list, or undefined if it must apply to all nodes. */
function arbitratedNodes(fencing: Fencing): string[] | undefined {
  const levels = fencing.levels.filter(isArbitrated);
  if (levels.some(({ by, target }) => by === 'target-pattern' && target === anyNode)) return undefined;
  const named = levels.flatMap(({ by, target }) => (by === 'target' ? [target] : []));
  const matched = fencing.nodes.map(({ name }) => name).filter((node) => levelsFor(fencing, node).some(isArbitrated));
  return sortedUnique([...named, ...matched]);
}

export function isArbitrated({ devices }: Level): boolean {
  return devices.some(isArbiterId);
}

/** The devices that stand behind the arbiter in some level. */
export function arbitratedDevices({ devices, levels }: Fencing): Device[] {
  const ids = levels.filter(isArbitrated).flatMap((level) => level.devices);
  return devices.filter((device) => needsArbiter(device) && ids.includes(device.id));
}
