import { definition as fenceAgent } from '../../../agents/fence_xcatha';
import { durationMs } from '../../ocf/duration';
import {
  arbiterId,
  type Device,
  everyNode,
  fenceId,
  isArbiterId,
  isIpmi,
  newDevice,
} from '../../pacemaker/fencing/devices';
import {
  longestDelayMs,
  missingParameters,
  sbdTimeoutMs,
  secondsText,
  timeoutMs,
} from '../../pacemaker/fencing/timing';
import { deviceOf, type Fencing, type Level } from '../../pacemaker/fencing/topology';
import { arbitratedDevices, arbitratedNodes, isGenerated, needsArbiter, planLevels } from './levels';
import type { FenceRequest } from './request';

// What a cluster's fencing becomes when the requested devices and the arbiter are registered.

/**
 * Pacemaker's settings for the arbiter. Its actions may run in parallel, because one may be waiting for the network. A refusal is not
 * retried immediately: by then the target may have rejoined, and would be mistaken for a node that failed to stop a resource.
 */
const arbiterHandling = { pcmk_action_limit: '-1', pcmk_off_retries: '1' };

/** The cluster's fencing once these devices are registered. The arbiter is not added to a topology that an administrator has made. */
export function plannedFencing(existing: Fencing, fences: readonly FenceRequest[]): Fencing {
  const added = fences.filter(({ node }) => !deviceOf(existing, fenceId(node))).map(requestedDevice);
  const fencing = { ...existing, devices: [...existing.devices, ...added] };
  const requested = fences.map(({ node }) => node);
  const hasArbiter = deviceOf(existing, arbiterId) !== undefined;
  if (!hasArbiter && (fences.length === 0 || !existing.levels.every(isGenerated))) return fencing;
  const planned = hasArbiter ? arbitrated(fencing, requested) : withNewArbiter(fencing, requested);
  const fresh = arbitratedDevices(planned).filter(({ id }) => !deviceOf(existing, id));
  return { ...planned, devices: planned.devices.map((one) => (fresh.includes(one) ? deferPowerOn(one) : one)) };
}

/** Pacemaker's "on" does nothing with this setting. A device that is alone in its level is asked to reboot instead, and is not affected. */
export const skippedPowerOn = { pcmk_on_action: 'metadata' } as const;

/** Leaves a BMC's "on" to the arbiter, unless the site has chosen the actions, or Pacemaker has to tell the agent which host is meant. */
function deferPowerOn(device: Device): Device {
  const names = Object.keys(device.params);
  const hasAddress = names.includes('ip') || names.includes('ipaddr');
  const isCustom = names.some((name) => /^(pcmk_((reboot|off|on)_action|host_(map|argument))|action)$/.test(name));
  if (!isIpmi(device) || !hasAddress || isCustom) return device;
  return { ...device, params: { ...device.params, ...skippedPowerOn }, defersPowerOn: true };
}

/** Adds the arbiter: in front of each level that can harm a healthy node, and in new levels for those of these nodes that have none. */
export function withNewArbiter(fencing: Fencing, nodes: readonly string[]): Fencing {
  const guarded = (level: Level): Level => {
    const devices = level.devices.filter((id) => !isArbiterId(id));
    return canHarm(fencing, level) ? { ...level, devices: [arbiterId, ...devices] } : level;
  };
  const arbiter =
    deviceOf(fencing, arbiterId) ?? newDevice(arbiterId, fenceAgent.name, { pcmk_host_list: nodes.join(',') });
  const devices = [...fencing.devices.filter(({ id }) => id !== arbiterId), arbiter];
  return arbitrated({ ...fencing, devices, levels: fencing.levels.map(guarded) }, nodes);
}

/** Whether a level has a device that a node without a network could use against a healthy one. */
export function canHarm({ devices }: Fencing, level: Level): boolean {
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
  // Without this limit Pacemaker would also ask it about nodes that have no level.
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
  const usualMs = durationMs(fenceAgent.parameters.tie_delay.default) ?? 0;
  const presentMs = durationMs(arbiter.params.tie_delay ?? '') ?? usualMs;
  const delayMs = longestDelayMs(fencing);
  const isShort = delayMs > 0 && presentMs < delayMs + leastMarginMs;
  const tieMs = isShort ? delayMs + usualMs : presentMs;
  // A node that is to be fenced itself waits twice as long. The agent allows 30 s more for the network to come back.
  const isCutOff = timeoutMs(fencing, arbiter, 'off') < 2 * tieMs + leastMarginMs;
  return {
    ...(isShort && { tie_delay: secondsText(tieMs) }),
    ...(isCutOff && { pcmk_off_timeout: secondsText(2 * tieMs + 40_000) }),
  };
}

/** A device as the set-up registers it, before it is put behind the arbiter. */
export function requestedDevice({ node, agent, params, traits }: FenceRequest): Device {
  const knowsNode = node === everyNode || Object.keys(params).some((name) => /^pcmk_host_(list|map|check)$/.test(name));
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
