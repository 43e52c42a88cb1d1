import { durationMs } from '../../ocf/duration';
import { type Device, isSbd } from './devices';
import { deviceOf, type Fencing, levelsFor } from './topology';

// In a level with several devices, Pacemaker turns a reboot into "off" and then "on". So a device behind the arbiter is never asked to
// reboot, and what the site has configured for that action would no longer apply.

/** The parameters that a device lacks to work behind the arbiter as it would on its own. */
export function missingParameters(fencing: Fencing, device: Device): Record<string, string> {
  const { pcmk_reboot_timeout: timeout, pcmk_reboot_retries: retries, pcmk_reboot_action: action } = device.params;
  const neededMs = sbdTimeoutMs(device) ?? 0;
  // A node that SBD has powered off cannot receive the "on".
  const resets = isSbd(device) && fencing.reboots && (action ?? 'reboot') === 'reboot';
  const wanted = {
    pcmk_off_action: resets ? 'reboot' : undefined,
    pcmk_off_retries: retries,
    pcmk_off_timeout: neededMs > deviceTimeoutMs(fencing, device, 'reboot') ? secondsText(neededMs) : timeout,
    pcmk_on_timeout: isSbd(device) ? undefined : timeout,
  };
  return Object.fromEntries(
    Object.entries(wanted).flatMap(([name, value]) =>
      value === undefined || name in device.params ? [] : [[name, value]],
    ),
  );
}

/** SBD reports success only after the disk's msgwait; its manual advises a fifth more. */
export function sbdTimeoutMs({ traits: { msgwaitMs } }: Device): number | undefined {
  return msgwaitMs === undefined ? undefined : 1.2 * msgwaitMs;
}

/** How long Pacemaker lets an action of a device take. */
export function deviceTimeoutMs(fencing: Fencing, { params }: Device, action: 'off' | 'reboot'): number {
  return durationMs(params[`pcmk_${action}_timeout`] ?? '') ?? fencing.timeoutMs;
}

/** The longest delay between the arbiter's consent and the action of the fencing device. */
export function longestDelayMs(fencing: Fencing): number {
  const levels = fencing.nodes.flatMap(({ name, isClusterNode }) => (isClusterNode ? levelsFor(fencing, name) : []));
  const delays = levels.map(({ devices }) => devices.reduce((sum, id) => sum + delayMs(deviceOf(fencing, id)), 0));
  return Math.max(0, ...delays) + fencing.priorityDelayMs;
}

/** Adds the agent's delay to Pacemaker's. pcmk_delay_max caps pcmk_delay_base, which may have a value for each node. */
function delayMs(device: Device | undefined): number {
  const { pcmk_delay_max: max = '', pcmk_delay_base: base = '', delay = '' } = device?.params ?? {};
  const bases = base.split(/[;\s]+/).map((entry) => durationMs(entry.split(':').at(-1) ?? '') ?? 0);
  return (durationMs(max) || Math.max(...bases)) + (durationMs(delay) ?? 0);
}

export function secondsText(ms: number): string {
  return `${Math.ceil(ms / 1000)}s`;
}
