import { durationMs } from '../../ocf/duration';
import { tryCall } from '../../ocf/failure';
import {
  allNodes,
  type Cib,
  childrenOf,
  clusterNodes,
  clusterProperty,
  descendants,
  permanentAttributes,
  type XmlElement,
} from '../cib';
import { actsOnTarget, type Device, fencingProperty, isSameNode, type PropertiesById, readDevices } from './devices';

/** A fencing level: it succeeds when all its devices have succeeded, one after the other. If it fails, Pacemaker tries the next index. */
export interface Level {
  readonly id: string;
  readonly index: number;
  /** The attribute that selects the nodes. */
  readonly by: 'target' | 'target-pattern' | 'target-attribute';
  /** A node name, a regular expression, or NAME=VALUE of a node attribute. */
  readonly target: string;
  readonly devices: readonly string[];
}

/** How a cluster fences its nodes. */
export interface Fencing {
  /** The fencing devices, including the implicit one of diskless SBD. */
  readonly devices: readonly Device[];
  /** The fencing topology of all nodes, in the order of the levels' indexes. */
  readonly levels: readonly Level[];
  /** All nodes, remote ones too. */
  readonly nodes: readonly FencingTarget[];
  /** Whether a fenced node is to be rebooted, not powered off (stonith-action). */
  readonly reboots: boolean;
  /** How long a device may take unless it says otherwise (stonith-timeout). */
  readonly timeoutMs: number;
  /** priority-fencing-delay, if any resource has the priority that brings it into effect. */
  readonly priorityDelayMs: number;
}

/** A node that the cluster may have to fence. */
interface FencingTarget {
  readonly name: string;
  /** Only cluster nodes run fence agents. */
  readonly isClusterNode: boolean;
  /** Its permanent node attributes, by which a level can select it. */
  readonly attributes: Readonly<Record<string, string>>;
}

const defaultTimeoutMs = 60_000;

/** An empty configuration with Pacemaker's defaults. */
export const defaultFencing: Fencing = {
  devices: [],
  levels: [],
  nodes: [],
  reboots: true,
  timeoutMs: defaultTimeoutMs,
  priorityDelayMs: 0,
};

export function readFencing(cib: Cib, traits: PropertiesById = {}): Fencing {
  const nodes = allNodes(cib).map((name) => ({
    name,
    isClusterNode: clusterNodes(cib).includes(name),
    attributes: permanentAttributes(cib, name),
  }));
  const levels = levelElements(cib)
    .map(readLevel)
    .sort((one, other) => one.index - other.index);
  const hasPriorities = descendants(cib.configuration, 'meta_attributes')
    .flatMap((set) => childrenOf(set, 'nvpair'))
    .some(({ attributes: { name, value } }) => name === 'priority' && value !== '0');
  return {
    devices: readDevices(cib, traits),
    levels,
    nodes,
    reboots: (fencingProperty(cib, 'action') ?? 'reboot') === 'reboot',
    timeoutMs: durationMs(fencingProperty(cib, 'timeout') ?? '') || defaultTimeoutMs,
    priorityDelayMs: hasPriorities ? (durationMs(clusterProperty(cib, 'priority-fencing-delay') ?? '') ?? 0) : 0,
  };
}

export function levelElements(cib: Cib): XmlElement[] {
  return childrenOf(cib.configuration, 'fencing-topology').flatMap((topology) => childrenOf(topology, 'fencing-level'));
}

function readLevel({ attributes }: XmlElement): Level {
  const { id = '', index, devices = '', target, 'target-pattern': pattern } = attributes;
  const level = { id, index: Number(index), devices: devices.split(/[\s,]+/).filter((device) => device !== '') };
  if (target !== undefined) return { ...level, by: 'target', target };
  if (pattern !== undefined) return { ...level, by: 'target-pattern', target: pattern };
  const attribute = `${attributes['target-attribute']}=${attributes['target-value']}`;
  return { ...level, by: 'target-attribute', target: attribute };
}

export function deviceOf({ devices }: Fencing, id: string): Device | undefined {
  return devices.find((device) => device.id === id);
}

/**
 * The levels that Pacemaker may use for a node: those that name it, or else those that match it. A node that has levels is fenced by
 * their devices only. A node that has none is fenced by any one device.
 */
export function levelsFor(fencing: Fencing, node: string): Level[] {
  const matching = fencing.levels.filter((level) => selects(fencing, level, node));
  const named = matching.filter(({ by, target }) => by === 'target' && target === node);
  return named.length > 0 ? named : matching;
}

function selects({ nodes }: Fencing, { by, target }: Level, node: string): boolean {
  if (by === 'target') return isSameNode(target, node);
  if (by === 'target-pattern') return posixPattern(target)?.test(node) ?? false;
  const attributes = nodes.find(({ name }) => isSameNode(name, node))?.attributes ?? {};
  return Object.entries(attributes).some((pair) => pair.join('=') === target);
}

const posixClasses: Readonly<Record<string, string>> = {
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  digit: '0-9',
  xdigit: '0-9A-Fa-f',
  lower: 'a-z',
  upper: 'A-Z',
  punct: '._\\-',
  graph: '!-~',
  print: ' -~',
};

/** A POSIX extended regular expression, for node names; undefined where it is invalid. In POSIX, \d is the letter d, and (?…) is an error. */
function posixPattern(pattern: string): RegExp | undefined {
  if (pattern.includes('(?')) return undefined;
  const translated = pattern
    .replace(/\[:(\w+):\]/g, (_class, name: string) => posixClasses[name] ?? '\\s')
    .replace(/\\[<>]/g, '\\b')
    .replace(/\\([^\WwWsSbB])/g, '$1');
  return tryCall(() => new RegExp(translated));
}

/** Whether a level includes an arbiter. */
export function hasArbiter(fencing: Fencing, level: Level): boolean {
  return level.devices.some((id) => deviceOf(fencing, id)?.kind === 'arbiter');
}

/** The ids that follow the level's first arbiter. */
function behindArbiter(fencing: Fencing, { devices }: Level): string[] {
  return devices.slice(devices.findIndex((id) => deviceOf(fencing, id)?.kind === 'arbiter') + 1);
}

/** Whether a level can succeed on the arbiter's consent alone. A device that does not exist makes its level fail. */
export function succeedsWithoutFencing(fencing: Fencing, level: Level): boolean {
  const isIdle = (device: Device | undefined): boolean => device !== undefined && !actsOnTarget(device);
  return hasArbiter(fencing, level) && behindArbiter(fencing, level).every((id) => isIdle(deviceOf(fencing, id)));
}

/**
 * Returns why the arbiter on `self` must not consent to fencing a node: Pacemaker could take the consent for a completed fencing. The
 * arbiter is not told which level is running, so one level without a real device is enough.
 */
export function whyArbiterMustRefuse(fencing: Fencing, node: string, self: string): string | undefined {
  // When a node fences itself, Pacemaker takes the result of the first device for that of the whole level.
  if (isSameNode(node, self)) return 'a node does not fence itself; another node must do it';
  const levels = levelsFor(fencing, node).filter((level) => hasArbiter(fencing, level));
  if (levels.length === 0) return `${node} has no fencing level in which a device follows the arbiter`;
  const isReal = (device: Device | undefined): boolean => device?.isEnabled === true && actsOnTarget(device);
  const hasDevice = (level: Level): boolean =>
    behindArbiter(fencing, level).some((id) => isReal(deviceOf(fencing, id)));
  const empty =
    levels.find((level) => succeedsWithoutFencing(fencing, level)) ?? (levels.some(hasDevice) ? undefined : levels[0]);
  return empty && noDeviceText(empty, node);
}

export function noDeviceText({ index, devices }: Level, node: string): string {
  return `level ${index} of ${node} (${devices.join(',')}) has no fencing device after the arbiter`;
}
