import {
  type Cib,
  clusterNodes,
  clusterProperty,
  isBarred,
  isDisabled,
  isTime,
  isTrue,
  primitives,
  valuesOf,
} from '../state/cib';

/** In place of a node's name: the device fences every node, and knows by itself which is which (pcmk_host_map helps it). */
export const everyNode = 'all';

export const arbiterId = 'fence-xcatha';

/** Pacemaker's name for self-fencing by diskless SBD. A level can name it even if no such resource exists. */
export const watchdogId = 'watchdog';

/** The id of the device that the set-up registers for a node. */
export function fenceId(node: string): string {
  return `fence-${node}`;
}

/**
 * What a device's success proves.
 *
 * - `power`: the target is off, or has been reset
 * - `watchdog`: the same, because the target has had the time to reset itself
 * - `arbiter`: nothing; it only decides whether the next device of its level may act
 */
export type DeviceKind = 'power' | 'watchdog' | 'arbiter';

/** A fencing device, registered or about to be. */
export interface Device {
  readonly id: string;
  readonly agent: string;
  readonly kind: DeviceKind;
  readonly params: Readonly<Record<string, string>>;
  readonly isEnabled: boolean;
  /** The cluster nodes that a constraint keeps from using it. */
  readonly bannedFrom: readonly string[];
}

/** The cluster's fencing devices, with the implicit one of diskless SBD. */
export function readDevices(cib: Cib): Device[] {
  const configured = primitives(cib)
    .filter(({ attributes }) => attributes.class === 'stonith')
    .map((element): Device => {
      const { id = '', type = '' } = element.attributes;
      const device = newDevice(id, type, valuesOf(element, 'instance_attributes'));
      return {
        ...device,
        isEnabled: !isDisabled(element) && (device.kind !== 'watchdog' || hasWatchdog(cib)),
        bannedFrom: clusterNodes(cib).filter((node) => isBarred(cib, element, node)),
      };
    });
  const isImplicit = hasWatchdog(cib) && !configured.some(({ id }) => id === watchdogId);
  return isImplicit ? [...configured, newDevice(watchdogId, 'fence_watchdog', {})] : configured;
}

/** A device as it is right after its registration. */
export function newDevice(id: string, agent: string, params: Device['params']): Device {
  return { id, agent, params, kind: kindOf(agent), isEnabled: true, bannedFrom: [] };
}

function kindOf(agent: string): DeviceKind {
  if (agent === 'fence_xcatha' || agent.startsWith('fence_heuristics_')) return 'arbiter';
  return agent === 'fence_watchdog' ? 'watchdog' : 'power';
}

function hasWatchdog(cib: Cib): boolean {
  const time = clusterProperty(cib, 'stonith-watchdog-timeout') ?? clusterProperty(cib, 'fencing-watchdog-timeout');
  return isTrue(clusterProperty(cib, 'have-watchdog')) && isTime(time);
}

/** Whether a device does anything to its target when it is asked for "off", as every device behind the arbiter is. */
export function actsOnTarget({ kind, params }: Device): boolean {
  return kind !== 'arbiter' && !/^(monitor|metadata|status|list|on)$/i.test(params.pcmk_off_action ?? '');
}

/** The nodes that a device is configured to fence; undefined where the device finds out itself. */
export function hostsOf({ params }: Device): string[] | undefined {
  const { pcmk_host_list: list = '', pcmk_host_map: map = '', pcmk_host_check: check = 'static-list' } = params;
  const mapped = map.split(/[\s;]+/).map((pair) => pair.split(/[:=]/)[0] ?? '');
  const hosts = [...list.split(/[\s,;]+/), ...mapped].filter((host) => host !== '');
  return hosts.length > 0 && check.toLowerCase() !== 'none' ? hosts : undefined;
}

/** Whether a device may fence a node, as far as its configuration says. */
export function mayFence(device: Device, node: string): boolean {
  return hostsOf(device)?.some((host) => isSameNode(host, node)) ?? true;
}

/** Pacemaker ignores letter case in node names. */
export function isSameNode(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}
