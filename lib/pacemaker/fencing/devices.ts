import {
  type Cib,
  clusterNodes,
  clusterProperty,
  isBannedFrom,
  isDisabled,
  isTrue,
  nvpairValues,
  primitives,
} from '../cib';

/** Used instead of a node name for a device that can fence any node and identifies the target itself, or by pcmk_host_map. */
export const anyTarget = 'all';

export const arbiterId = 'fence-xcatha';

/** Pacemaker runs a device only once in each fencing, so every further level of a node needs its own copy of the arbiter. */
export function nthArbiterId(nth: number): string {
  return nth === 1 ? arbiterId : `${arbiterId}-${nth}`;
}

/** Whether an id is that of the arbiter, or of one of its copies. */
export function isArbiterId(id: string): boolean {
  return id.replace(/-[2-9]$/, '') === arbiterId;
}

/** Pacemaker's name for self-fencing by diskless SBD. A level can name it even if no such resource exists. */
export const watchdogId = 'watchdog';

/** A meta attribute. `true` on a device says that the arbiter powers its node on after a reboot's "off" (power-on.ts). */
export const powerOnAttribute = 'xcatha-power-on';

/** The id of the device that the set-up registers for a node. */
export function fenceId(node: string): string {
  return `fence-${node}`;
}

/**
 * What a device's success proves.
 *
 * - `power`: the target is off, or has been reset
 * - `watchdog`: the same, because the target has had the time to reset itself
 * - `kdump`: the target's kernel has crashed; for any other fault the device fails
 * - `storage`: the target cannot reach the shared storage, but still runs
 * - `arbiter`: nothing; it only decides whether the next device of its level may act
 */
export type DeviceKind = 'power' | 'watchdog' | 'kdump' | 'storage' | 'arbiter';

/** Properties of a device, read from its agent's meta-data or its SBD disk. */
export interface DeviceProperties {
  readonly cutsStorage: boolean;
  /** A node has to register with the storage before it may use it. */
  readonly needsUnfencing: boolean;
  /** How long SBD waits after it has written its message. */
  readonly msgwaitMs?: number | undefined;
}

/** The traits by device id, for the devices whose agents could be queried. */
export type PropertiesById = Readonly<Record<string, DeviceProperties | undefined>>;

/** A fencing device, registered or about to be. */
export interface Device {
  readonly id: string;
  /** The fence agent, such as fence_ipmilan. */
  readonly agent: string;
  /** Its instance attributes, including Pacemaker's own pcmk_* parameters. */
  readonly params: Readonly<Record<string, string>>;
  readonly traits: DeviceProperties;
  readonly kind: DeviceKind;
  /** False if it is stopped by its target-role, or is a watchdog device in a cluster without watchdog fencing. */
  readonly isEnabled: boolean;
  /** It has the meta attribute provides=unfencing. */
  readonly providesUnfencing: boolean;
  /** It has `powerOnAttribute`. */
  readonly defersPowerOn: boolean;
  /** The cluster nodes that a constraint keeps from using it. */
  readonly bannedFrom: readonly string[];
}

/** The cluster's fencing devices, with the implicit one of diskless SBD. */
export function readDevices(cib: Cib, traits: PropertiesById = {}): Device[] {
  const configured = primitives(cib)
    .filter(({ attributes }) => attributes.class === 'stonith')
    .map((element): Device => {
      const { id = '', type = '' } = element.attributes;
      const params = nvpairValues(element, 'instance_attributes');
      const meta = nvpairValues(element, 'meta_attributes');
      const providesUnfencing = { ...params, ...meta }.provides === 'unfencing';
      const device = newDevice(id, type, params, traits[id] ?? assumedTraits(type, providesUnfencing));
      return {
        ...device,
        providesUnfencing,
        defersPowerOn: isTrue(meta[powerOnAttribute]),
        isEnabled: !isDisabled(element) && (device.kind !== 'watchdog' || hasWatchdog(cib)),
        bannedFrom: clusterNodes(cib).filter((node) => isBannedFrom(cib, element, node)),
      };
    });
  const isImplicit = hasWatchdog(cib) && !configured.some(({ id }) => id === watchdogId);
  return isImplicit ? [...configured, newDevice(watchdogId, 'fence_watchdog', {})] : configured;
}

/** Returns a device in the state that it has right after registration. */
export function newDevice(
  id: string,
  agent: string,
  params: Readonly<Record<string, string>>,
  traits: DeviceProperties = assumedTraits(agent),
): Device {
  return {
    id,
    agent,
    params,
    traits,
    kind: kindOf(agent, traits),
    isEnabled: true,
    providesUnfencing: false,
    defersPowerOn: false,
    bannedFrom: [],
  };
}

/** For an agent whose meta-data has not been read. */
function assumedTraits(agent: string, providesUnfencing = false): DeviceProperties {
  const needsUnfencing = providesUnfencing || agent === 'fence_scsi' || agent === 'fence_mpath';
  return { cutsStorage: needsUnfencing, needsUnfencing };
}

function kindOf(agent: string, { cutsStorage }: DeviceProperties): DeviceKind {
  if (agent === 'fence_xcatha' || agent.startsWith('fence_heuristics_')) return 'arbiter';
  if (agent === 'fence_kdump' || agent === 'external/kdumpcheck') return 'kdump';
  if (agent === 'fence_watchdog') return 'watchdog';
  return cutsStorage ? 'storage' : 'power';
}

export function isSbd({ agent }: Pick<Device, 'agent'>): boolean {
  return agent === 'fence_sbd' || agent === 'external/sbd';
}

/** Whether a device uses fence_ipmilan, under any of its names. */
export function isIpmi({ agent }: Device): boolean {
  return /^fence_(ipmilan(plus)?|idrac|ilo[345]|imm)$/.test(agent);
}

/** Whether a device is part of the host that it fences. */
export function isBmc(device: Device): boolean {
  return isIpmi(device) || /^(fence_(redfish|ilo.*|drac5?|rs[ab]|amt(_ws)?)|external\/ipmi)$/.test(device.agent);
}

/** Without unfencing no node registers with the storage, so there is no access to take away. */
export function lacksUnfencing({ traits, providesUnfencing }: Device): boolean {
  return traits.needsUnfencing && !providesUnfencing;
}

/** A cluster property by the end of its name: Pacemaker 3.0.2 has renamed stonith-* to fencing-*, and reads both. */
export function fencingProperty(cib: Cib, name: string): string | undefined {
  return clusterProperty(cib, `fencing-${name}`) ?? clusterProperty(cib, `stonith-${name}`);
}

export function hasWatchdog(cib: Cib): boolean {
  const isTimeoutZero = /^0\D*$/.test(fencingProperty(cib, 'watchdog-timeout') ?? '0');
  return isTrue(clusterProperty(cib, 'have-watchdog')) && !isTimeoutZero;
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
