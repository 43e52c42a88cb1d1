import type { Remedy } from '../../findings/remedy';
import {
  anyTarget,
  arbiterId,
  type Device,
  fenceId,
  isArbiterId,
  powerOnAttribute,
} from '../../pacemaker/fencing/devices';
import { defaultFencing, deviceOf, type Fencing, type Level } from '../../pacemaker/fencing/topology';
import { arbiterHandling, arbitratedDevices, plannedFencing } from '../fencing/plan';
import type { FenceDeviceSpec } from '../fencing/request';
import { isUngroupedCoreId } from './colocated';
import {
  db,
  type GroupOptions,
  givenParameters,
  groupResources,
  network,
  type ResourceDefinition,
  shareddata,
} from './resources';
import { type FileSystemRequest, isOnDisk, type Storage } from './storage';

/** The site's options for the cluster, other than the parameters of the group's resources. */
export interface ClusterOptions {
  /** The resources that the features add. */
  readonly further?: readonly UngroupedResource[] | undefined;
  /** The resource that provides the shared directory. */
  readonly storage?: Storage | undefined;
  /** A file system to register with the group for the shared directory, instead of `storage`. */
  readonly filesystem?: FileSystemRequest | undefined;
  /** What `storage` mounts, if it is a Filesystem resource that xcat-disk can be put below. */
  readonly siteMount?: DiskMount | undefined;
  /** Leaves out xcat-disk, which a file system on a shared disk otherwise gets. */
  readonly withoutDisk?: boolean | undefined;
  /** Turns fencing off, on explicit request. */
  readonly noFencing?: boolean | undefined;
  /** Sets `tuningProperties`. */
  readonly tuneCluster?: boolean | undefined;
  /** The nodes from which the group is banned. If unset, the bans are left unchanged. */
  readonly notOn?: readonly string[] | undefined;
  /** The preferred node of the group. */
  readonly prefer?: string | undefined;
  readonly fences?: readonly FenceDeviceSpec[] | undefined;
  /** The fencing that the cluster has already. */
  readonly existing?: Fencing | undefined;
  /** Addresses that a node with a working network reaches. */
  readonly ping?: readonly string[] | undefined;
}

/** A Filesystem resource on a shared disk. */
export interface DiskMount {
  readonly id: string;
  readonly device: string;
  readonly directory: string;
}

/** A name and its value, an nvpair of the CIB. */
export interface Nvpair {
  readonly id: string;
  readonly name: string;
  readonly value: string;
}

/** A named set of settings: instance_attributes or meta_attributes. */
export interface NvpairSet {
  readonly id: string;
  readonly settings: readonly Nvpair[];
}

/** One operation of a resource; times as the CIB writes them (`20s`). */
export interface Operation {
  readonly id: string;
  readonly name: string;
  readonly interval: string;
  readonly timeout: string;
  /** The role that a monitor of a promotable resource is for. */
  readonly role?: string | undefined;
  /** OCF_CHECK_LEVEL, where it is not 0. */
  readonly attributes: NvpairSet;
}

/** A resource, in the group or beside it. */
export interface Resource {
  readonly id: string;
  readonly type: string;
  readonly params: NvpairSet;
  /** The parameters that are set only at registration, and belong to the administrator afterwards. */
  readonly initial: readonly string[];
  /** Options that were given with the agent's default value. They are written only if the cluster has another value. */
  readonly givenDefaults: readonly Nvpair[];
  readonly operations: readonly Operation[];
}

/** A constraint's attributes as in the CIB, except that `then` is called `next`: JavaScript treats an object with a `then` as a promise. */
export interface Constraint {
  readonly id: string;
  readonly [attribute: string]: string;
}

/** Gives a resource a score on one node. */
interface LocationConstraint extends Constraint {
  readonly rsc: string;
  readonly node: string;
  readonly score: string;
}

/** A resource outside the group, with its meta attributes and constraints. */
export interface ConstrainedResource {
  readonly resource: Resource;
  /** Whether its agent is of the provider "xcat". */
  readonly hasOwnAgent?: boolean;
  /** The id of a promotable clone around it, to which `meta` then belongs. */
  readonly promotable?: string;
  readonly meta: NvpairSet;
  /** A meta attribute that is set to true even if it is registered as false. */
  readonly turnsOn?: string | undefined;
  readonly constraints: readonly Constraint[];
  /** The line of a plan that adds the resource. */
  readonly addition: string;
  /** Whether that plan also lists the constraints, because they place other resources. */
  readonly listsConstraints?: boolean;
}

/** A resource outside the group, with what the templates need to write it. */
export interface UngroupedResource extends ConstrainedResource {
  /** The template variable that lists this resource. */
  readonly list: 'network' | 'addresses' | 'units' | 'drbds' | 'filesystems' | 'disks';
  /** Its template variables, beyond those of every resource. */
  readonly variables?: Readonly<Record<string, unknown>>;
  /** It provides the device of the model's file system. */
  readonly providesDevice?: boolean;
}

/** Everything that is registered in the cluster; the renderers write it in three formats. */
export interface ClusterModel {
  /** The id of the group. */
  readonly id: string;
  /** The members of the group, in start order. */
  readonly resources: readonly Resource[];
  /** The meta attributes of the group. */
  readonly meta: NvpairSet;
  /** xcat-network, which runs DNS, DHCP and similar services beside the group. */
  readonly network: UngroupedResource;
  /** The resources that the features add, and xcat-disk. */
  readonly further: readonly UngroupedResource[];
  /** The resource that mounts the shared directory, if it is registered with the group. */
  readonly filesystem: UngroupedResource | undefined;
  /** Starts the group after the storage. */
  readonly order: Constraint | undefined;
  /** A second order, which storage needs if it is a group or a promotable clone. */
  readonly startOrder: Constraint | undefined;
  /** Keeps the group on the node that has the storage. */
  readonly colocation: Constraint | undefined;
  /** Bans from each node that is not set up, where xcatd would start on its local tables. If undefined, the cluster's bans stay. */
  readonly locations: readonly LocationConstraint[] | undefined;
  /** The preferred node (--prefer). Its score is lower than the group's stickiness. */
  readonly preference: LocationConstraint | undefined;
  /** The fencing devices that --fence and --sbd ask for. */
  readonly fences: readonly FenceDevice[];
  readonly arbiter: Arbiter | undefined;
  /** Places the group on the node that reaches the most addresses of --ping. */
  readonly connectivity: PingClone | undefined;
  /** The cluster properties that an option asks for, in the set that all tools write them into. */
  readonly properties: NvpairSet;
}

export const groupId = 'g-xcat';
export const orderId = 'g-xcat-after-storage';
export const startOrderId = 'g-xcat-after-storage-start';
export const colocationId = 'g-xcat-with-storage';
export const preferenceId = 'g-xcat-prefers';
/** The id of a ban is the resource's id, this, and the node's name. */
export const banInfix = '-not-on-';
/** The id prefix of the group's bans. The node's name follows. */
export const locationPrefix = `${groupId}${banInfix}`;
/** The primitive inside the ping clone. */
export const pingId = 'xcat-ping';
/** The id of the resource that mounts the shared directory, if xcatha-setup registers it. */
export const filesystemId = 'fs-xcat';
/** The id of the resource below fs-xcat on a shared disk. Its stop succeeds only when nothing on the node uses the disk any more. */
export const diskId = 'xcat-disk';
/** The order of xcat-disk and a Filesystem resource of the site's own. */
export const siteMountOrderId = 'xcat-disk-before-storage';
export const ocfProvider = 'xcat';

/** Returns a remedy that cleans up these resources, using the group's id for its members. With no resources, it cleans up the group. */
export function cleanupRemedy(resources: readonly string[]): Remedy {
  const named = new Set(resources.map((id) => (isUngroupedCoreId(id) ? id : groupId)));
  return [...(named.size > 0 ? named : [groupId])].map((cleanup) => ({ cleanup }));
}

/**
 * A resource moves after its third failure. Failures expire after an hour, which is longer than any action's timeout. Never add
 * target-role, is-managed or maintenance: they belong to the administrator.
 */
export const failureMeta = { 'failure-timeout': '1h', 'migration-threshold': '3' };
const groupMeta = { ...failureMeta, 'resource-stickiness': '100' };

/** A meta attribute. `false` on the group turns xcatha-retry.timer off; `true` on fs-xcat says that the set-up registered that resource. */
export const retryAttribute = 'xcatha-retry';

/** The cluster properties that --tune-cluster sets. They affect every resource of the cluster. */
export const tuningProperties = {
  // By default Pacemaker runs one action at a time on a busy node, so each first monitor delays the next start.
  'load-threshold': '1000%',
  // The scheduler may run before the loss of a node is written to the CIB, and then waits a whole second.
  'transition-delay': '50ms',
  // A device that refuses at once uses up the default of 10 within seconds. The next attempt may then be 15 minutes later.
  'stonith-max-attempts': '1000',
} as const satisfies Readonly<Record<string, string>>;

export function buildModel(options: GroupOptions, surroundings: ClusterOptions = {}): ClusterModel {
  const { filesystem, noFencing, notOn, prefer, fences = [], existing = defaultFencing, ping } = surroundings;
  const fencing = plannedFencing(existing, fences);
  const storage = filesystem ? { id: filesystemId, promoted: false } : surroundings.storage;
  const further = [...(surroundings.further ?? [])];
  const isReplicated = further.some(({ providesDevice }) => providesDevice);
  const disk = isReplicated ? undefined : buildDiskIfNeeded(surroundings, options.directory);
  if (disk) further.push(disk);
  // The other resources would not run on such a node anyway, but would be probed there, and a file system that is mounted for the
  // node's set-up would be unmounted.
  const banned = [groupId, network.name, ...further.map(({ promotable, resource }) => promotable ?? resource.id)];
  if (filesystem) banned.push(filesystemId);
  const bansOf = (rsc: string, nodes: readonly string[]) =>
    nodes.map((node) => ({
      id: `${rsc}${banInfix}${node}`,
      rsc,
      node,
      score: '-INFINITY',
      'resource-discovery': 'never',
    }));
  // crm and pcs translate the role's name by themselves, cibadmin does not.
  const promoted = surroundings.storage?.oldRoles ? 'Master' : 'Promoted';
  return {
    id: groupId,
    resources: groupResources.map((definition) => buildOwn(definition, options)),
    meta: nvpairSet(`${groupId}-meta_attributes`, groupMeta),
    network: buildNetwork(options),
    further,
    filesystem: filesystem && buildFilesystem(filesystem, options.directory, isReplicated),
    order: storage && {
      id: orderId,
      first: storage.id,
      'first-action': storage.promoted ? 'promote' : 'start',
      next: groupId,
    },
    startOrder: buildStartOrder(storage),
    colocation: storage && {
      id: colocationId,
      rsc: groupId,
      'with-rsc': storage.id,
      'with-rsc-role': storage.promoted ? promoted : 'Started',
    },
    locations: notOn && banned.flatMap((rsc) => bansOf(rsc, notOn)),
    preference: prefer === undefined ? undefined : { id: preferenceId, rsc: groupId, node: prefer, score: '50' },
    fences: fences.map((request) => buildFence(request, fencing)),
    arbiter: buildArbiter(options, ping, existing, fencing),
    connectivity: ping && buildConnectivity(ping),
    properties: nvpairSet('cib-bootstrap-options', {
      ...(surroundings.tuneCluster ? tuningProperties : {}),
      ...(noFencing ? { 'stonith-enabled': 'false' } : {}),
    }),
  };
}

/**
 * After a cleanup or refresh of the storage, Pacemaker plans to restart everything above it, until the probe finds the storage running. The
 * stops wait for that probe only if the group is ordered after the start of a primitive or a clone, not after a group or a promotion.
 */
function buildStartOrder(storage: Storage | undefined): Constraint | undefined {
  const first = storage?.promoted ? storage.id : storage?.lastMember;
  return first === undefined ? undefined : { id: startOrderId, first, 'first-action': 'start', next: groupId };
}

/**
 * Builds the resource for DNS, DHCP and similar services, with its constraints on the shared data. It follows the data, not the reverse.
 * Everything still moves if it fails permanently on a node, because Pacemaker counts the failures of colocated resources when it places the
 * data. If it can run on no node, the others keep running without it.
 */
function buildNetwork(options: GroupOptions): UngroupedResource {
  const { name: id } = network;
  const data = shareddata.name;
  const afterData = `${id}-after-data`;
  const withData = `${id}-with-data`;
  const stopsLast = `${id}-stops-last`;
  return {
    resource: buildOwn(network, options),
    hasOwnAgent: true,
    meta: colocatedMeta(id),
    constraints: [
      { id: afterData, first: data, next: id },
      { id: withData, rsc: id, 'with-rsc': data },
      { id: stopsLast, first: db.name, 'first-action': 'stop', next: id, kind: 'Optional' },
    ],
    addition: `add resource ${id} beside the group, where ${data} is`,
    list: 'network',
    variables: { data, database: db.name, afterData, withData, stopsLast },
  };
}

/** The meta attributes of a resource that follows the group. They override a site's default stickiness, which would add to the group's. */
export function colocatedMeta(id: string, own: Readonly<Record<string, string>> = {}): NvpairSet {
  return nvpairSet(`${id}-meta_attributes`, { ...own, ...failureMeta, 'resource-stickiness': '0' });
}

/** Lists the monitors first, as pcs does, so that all formats give the same CIB. */
export function advertisedOperations(actions: ResourceDefinition['actions']) {
  const advertised = ['monitor', 'start', 'stop'].flatMap((name) => actions.filter((action) => action.name === name));
  return advertised.map(
    ({ name, interval = 0, timeout, depth }) => [name, `${interval}s`, `${timeout}s`, depth] as const,
  );
}

/** Builds a resource that uses one of our agents. */
function buildOwn(definition: ResourceDefinition, options: GroupOptions): Resource {
  const { name: id, type, preset, actions } = definition;
  const given = givenParameters(definition, options);
  const valuesOf = (isDefault: boolean) =>
    Object.fromEntries(given.filter((one) => one.isDefault === isDefault).map(({ name, value }) => [name, value]));
  const resource = buildResource(id, type, { ...valuesOf(false), ...preset }, advertisedOperations(actions));
  return {
    ...resource,
    initial: Object.keys(preset),
    givenDefaults: nvpairSet(resource.params.id, valuesOf(true)).settings,
  };
}

/** Builds a resource. Its parameters are sorted by name, as pcs sorts them. */
export function buildResource(
  id: string,
  type: string,
  params: Readonly<Record<string, string>>,
  operations: readonly (readonly [name: string, interval: string, timeout: string, depth?: number | undefined])[],
): Resource {
  return {
    id,
    type,
    params: nvpairSet(`${id}-instance_attributes`, sortedByName(params)),
    initial: [],
    givenDefaults: [],
    operations: operations.map(([name, interval, timeout, depth]) => {
      const operation = `${id}-${name}-${interval}`;
      const level: Record<string, string> = depth ? { OCF_CHECK_LEVEL: String(depth) } : {};
      const attributes = nvpairSet(`${operation}-instance_attributes`, level);
      return { id: operation, name, interval, timeout, attributes };
    }),
  };
}

/** Sorts the entries by name. */
export function sortedByName(values: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(values).sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** A set of settings from plain names and values. */
export function nvpairSet(id: string, values: Readonly<Record<string, string>>): NvpairSet {
  return { id, settings: Object.entries(values).map(([name, value]) => ({ id: `${id}-${name}`, name, value })) };
}

/**
 * Pacemaker starts a failed fencing device again when the failure has expired. Each failing start holds up other transitions until it times
 * out, so they should not be frequent.
 */
export const fenceDeviceMeta = { 'failure-timeout': '5min' };
export const fenceDeviceMonitor = { interval: '60s', timeout: '60s' };
const fenceDeviceOperations = [['monitor', fenceDeviceMonitor.interval, fenceDeviceMonitor.timeout]] as const;

/** A fencing device that the set-up registers. */
export interface FenceDevice {
  readonly device: Resource;
  /** The parameters that must not appear in any program's arguments. */
  readonly secrets: readonly Nvpair[];
  readonly meta: NvpairSet;
  /** The target: a node, or `all`. */
  readonly node: string;
  /** The id of the constraint that bans the device from its target; empty if there is no such ban. */
  readonly keptOff: string;
}

/**
 * Builds a fencing device for one node, or for all nodes. It is banned from its target, since a node cannot reliably fence itself. A device
 * that provides unfencing has no such ban, because the target needs it to unfence itself.
 */
function buildFence({ node, agent, secrets = [] }: FenceDeviceSpec, fencing: Fencing): FenceDevice {
  const id = fenceId(node);
  const { params = {}, providesUnfencing = false, defersPowerOn = false } = deviceOf(fencing, id) ?? {};
  const device = buildResource(id, agent, params, fenceDeviceOperations);
  return {
    device,
    secrets: device.params.settings.filter(({ name }) => secrets.includes(name)),
    meta: nvpairSet(`${id}-meta_attributes`, {
      ...fenceDeviceMeta,
      ...(providesUnfencing && { provides: 'unfencing' }),
      ...(defersPowerOn && { [powerOnAttribute]: 'true' }),
    }),
    node,
    keptOff: node === anyTarget || providesUnfencing ? '' : `${id}-not-on-${node}`,
  };
}

/** A fencing device that fences no node. It runs before the other devices, and decides whether this node may fence the target. */
export interface Arbiter {
  /** The arbiter, then its copies for further levels. */
  readonly devices: readonly (Resource & { readonly meta: NvpairSet })[];
  /** The whole topology. After the model has been reconciled with the CIB, only the new levels. */
  readonly levels: readonly Level[];
  /** The devices that follow it in a level, with the settings that they need there. */
  readonly guarded: readonly Device[];
}

function buildArbiter(
  { ip, nic }: GroupOptions,
  ping: readonly string[] | undefined,
  existing: Fencing,
  fencing: Fencing,
): Arbiter | undefined {
  const arbiter = deviceOf(fencing, arbiterId);
  if (!arbiter) return undefined;
  const params = { ip, ...(nic && { nic }), ...(ping && { ping: ping.join(' ') }), ...arbiter.params };
  // The copies also get what an administrator has set on the arbiter.
  const { pcmk_host_list: _, ...own } = deviceOf(existing, arbiterId)?.params ?? {};
  const build = ({ id, agent }: Device) => ({
    ...buildResource(id, agent, id === arbiterId ? params : { ...own, ...params }, fenceDeviceOperations),
    initial: Object.keys(arbiterHandling),
    meta: nvpairSet(`${id}-meta_attributes`, deviceOf(existing, id) ? {} : fenceDeviceMeta),
  });
  return {
    devices: fencing.devices.filter(({ id }) => isArbiterId(id)).map(build),
    levels: fencing.levels,
    guarded: arbitratedDevices(fencing),
  };
}

export interface PingClone extends ConstrainedResource {
  readonly clone: string;
  readonly constraints: readonly [rule: Constraint];
}

/** Builds a ping clone that counts how many of these addresses each node reaches, and the rule that prefers the node with the most. */
function buildConnectivity(addresses: readonly string[]): PingClone {
  // name: a site's own ping resource would use the default, pingd.
  // multiplier: exceeds any preference and default stickiness, so that reaching one more address decides the placement.
  // dampen: exceeds the monitor's interval plus one run, so that nothing moves when all nodes lose or regain an address.
  const host_list = addresses.join(' ');
  const params = { dampen: '20s', host_list, multiplier: '10000', name: pingId, timeout: '2' };
  return {
    // The administrator may change how long a gateway has to answer.
    resource: {
      ...buildResource(pingId, 'ping', params, [['monitor', '10s', '60s']]),
      initial: ['timeout'],
    },
    clone: `${pingId}-clone`,
    meta: nvpairSet(`${pingId}-meta_attributes`, {}),
    // The group stays where it is when no node reaches anything.
    constraints: [{ id: 'g-xcat-with-network', rsc: groupId, 'score-attribute': pingId }],
    addition: `add clone ${pingId}-clone of ${pingId}`,
    listsConstraints: true,
  };
}

/**
 * Builds the resource that mounts the shared directory. The Filesystem agent has no stall_timeout, so its timeouts are longer than that
 * parameter's default. The stop has the shortest timeout, because a node with dead storage is fenced only when the stop has timed out.
 */
function buildFilesystem(
  { device, type, options }: FileSystemRequest,
  directory: string,
  isReplicated: boolean,
): UngroupedResource {
  const params = { device, directory, fstype: type, ...(options === undefined ? {} : { options }) };
  return {
    resource: buildResource(filesystemId, 'Filesystem', params, [
      ['monitor', '20s', '180s'],
      ['start', '0s', '180s'],
      ['stop', '0s', '150s'],
    ]),
    meta: nvpairSet(`${filesystemId}-meta_attributes`, {
      'failure-timeout': failureMeta['failure-timeout'],
      // While the group is stopped, balancing must not move the disk. --prefer still may, unless the disk is replicated.
      'resource-stickiness': isReplicated ? groupMeta['resource-stickiness'] : '1',
      [retryAttribute]: 'true',
    }),
    constraints: [],
    addition: `add resource ${filesystemId} (Filesystem), which mounts ${device} at ${directory}`,
    list: 'filesystems',
  };
}

function buildDiskIfNeeded(
  { filesystem, siteMount, withoutDisk }: ClusterOptions,
  directory: string,
): UngroupedResource | undefined {
  if (withoutDisk) return undefined;
  if (siteMount) return buildDisk(siteMount, siteMountOrderId, 'xcat-disk-with-storage');
  if (!filesystem || !isOnDisk(filesystem)) return undefined;
  const mount = { id: filesystemId, device: filesystem.device, directory };
  return buildDisk(mount, `${filesystemId}-after-disk`, `${filesystemId}-with-disk`);
}

/**
 * Builds the resource below the file system. Adding it to a running pair restarts nothing: Pacemaker probes a new resource before it stops
 * those that are ordered after it, and the probe finds this one running where the directory is mounted.
 */
function buildDisk({ id, device, directory }: DiskMount, order: string, colocation: string): UngroupedResource {
  const { type, preset } = shareddata;
  const resource = buildResource(diskId, type, { device, directory, ...preset }, [
    ['monitor', '120s', '180s'],
    ['start', '0s', '180s'],
    ['stop', '0s', '180s'],
  ]);
  return {
    resource: { ...resource, initial: Object.keys(preset) },
    hasOwnAgent: true,
    meta: nvpairSet(`${diskId}-meta_attributes`, {
      'failure-timeout': failureMeta['failure-timeout'],
      // While the file system is stopped, as for a repair, balancing must not take the disk away.
      'resource-stickiness': '1',
    }),
    constraints: [
      { id: order, first: diskId, 'first-action': 'start', next: id },
      { id: colocation, rsc: id, 'with-rsc': diskId, 'with-rsc-role': 'Started' },
    ],
    addition: `add resource ${diskId} below ${id}, which frees ${device} before another node mounts it`,
    list: 'disks',
    providesDevice: true,
  };
}

/** The resources outside the group, other than those for fencing and connectivity. */
export function ungroupedResources({ network: beside, further, filesystem }: ClusterModel): UngroupedResource[] {
  return [beside, ...further, ...(filesystem ? [filesystem] : [])];
}
