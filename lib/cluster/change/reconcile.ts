import { trimSlash } from '../../host/files/paths';
import { prefixLength } from '../../host/network/ip-address';
import { stallTimeoutMs } from '../../host/stall';
import { durationMs } from '../../ocf/duration';
import { Failure } from '../../ocf/failure';
import {
  type Cib,
  childrenOf,
  clusterProperty,
  constraints,
  findConstraint,
  findResource,
  isFalse,
  nvpairsOf,
  nvpairValues,
  nvsetsWithoutRules,
  propertyNvpair,
  type XmlElement,
} from '../../pacemaker/cib';
import { anyTarget, arbiterId } from '../../pacemaker/fencing/devices';
import { isAddressId, isColocatedId } from '../configuration/colocated';
import { isDeviceTag } from '../configuration/device-tag';
import {
  type Arbiter,
  banInfix,
  type ClusterModel,
  type ConstrainedResource,
  type Constraint,
  type FenceDevice,
  failureMeta,
  groupId,
  type Nvpair,
  type NvpairSet,
  nvpairSet,
  type Operation,
  ocfProvider,
  type Resource,
  sortedByName,
  startOrderId,
  type UngroupedResource,
  ungroupedResources,
} from '../configuration/model';
import { beyondStallSeconds, services, shareddata } from '../configuration/resources';
import { arbiterResources, type CibEdits, editDevices, editFailureTimeouts, editLevels } from '../fencing/edits';
import { isPromoted } from '../state/drbd';
import { hasDiskResource } from '../state/group';
import { adaptedPingClone } from './ping-attribute';
import { tuningRecordXml } from './tuning-record';

/** The differences collected while the model is compared with the CIB. */
interface Notes extends CibEdits {
  /** The administrator's settings that differ from the model, and are kept. */
  readonly kept: string[];
  /** The timeouts that an earlier release has registered, by the id of the operation. */
  readonly formerTimeouts: Readonly<Record<string, string>>;
  /** The parameters that no option of this run has asked for. */
  readonly unasked: readonly string[];
}

/** The model to load into this cluster, and how it differs from the current CIB. */
export interface MergedModel extends CibEdits {
  readonly model: ClusterModel;
  /** The group is not registered yet. */
  readonly isNew: boolean;
  /** The administrator's settings that differ from the model, and are kept. */
  readonly kept: string[];
}

/**
 * Merges the administrator's settings on our objects into the model. Once registered, meta attributes and the times and attributes of
 * operations belong to the administrator, so only missing ones are added. Parameters that were given are set; all others, and the
 * `unasked` ones, are kept. @throws Failure `id-taken` when one of our ids belongs to something else, `partly-registered`.
 */
export function mergeModel(model: ClusterModel, cib: Cib, unasked: readonly string[] = []): MergedModel {
  const notes: Notes = {
    changes: [],
    kept: [],
    outdated: [],
    merges: [],
    formerTimeouts: formerTimeouts(cib),
    unasked,
  };
  const group = findResource(cib, model.id);
  requireWholeGroup(model, cib, group);
  if (!group) notes.changes.push(`add group ${model.id} of ${model.resources.map(({ id }) => id).join(', ')}`);
  const meta = group ? mergeSettings(model.meta, group, 'meta_attributes', model.id, notes) : model.meta;
  const merge = (wanted: UngroupedResource): UngroupedResource => mergeRegistration(wanted, cib, notes);
  const parts = {
    resources: model.resources.map((resource) => reconcileResource(resource, cib, notes)),
    network: merge(withInheritedSettings(model.network, meta, cib)),
    further: model.further.map((wanted) => merge(wanted.list === 'disks' ? withInheritedLimits(wanted, cib) : wanted)),
    filesystem: model.filesystem && merge(withInitialMeta(model.filesystem, cib)),
  };
  mergeConstraint(model.order, cib, notes);
  mergeStartOrder(model, cib, notes);
  mergeConstraint(model.colocation, cib, notes);
  mergeLocations(model, cib, notes);
  mergeConstraint(model.preference, cib, notes);
  const fences = model.fences.filter((fence) => isNewFence(fence, cib, notes));
  const arbiter = model.arbiter && mergeArbiter(model.arbiter, cib, notes);
  editFailureTimeouts(cib, notes);
  if (!arbiter && model.fences.length > 0) {
    notes.kept.push(
      `the fencing topology, without ${arbiterId}: nothing keeps a node that is cut off from fencing the other one`,
    );
  }
  const connectivity = model.connectivity && mergeRegistration(adaptedPingClone(model.connectivity, cib), cib, notes);
  const properties = mergeProperties(model.properties, cib, notes);
  const merged: ClusterModel = { ...model, ...parts, meta, fences, arbiter, connectivity, properties };
  const { formerTimeouts: _, unasked: _unasked, ...differences } = notes;
  return { model: merged, isNew: group === undefined, ...differences };
}

/**
 * Requires that the cluster has either all of our resources, each in the right place, or none. @throws Failure `id-taken`,
 * `partly-registered`.
 */
function requireWholeGroup(model: ClusterModel, cib: Cib, group: XmlElement | undefined): void {
  if (group && group.name !== 'group') throw idTaken(model.id, `a ${group.name}`);
  const found = model.resources.flatMap((resource) => ownResource(resource, cib) ?? []);
  for (const { attributes, parent } of found) {
    if (parent !== group) throw idTaken(attributes.id ?? '', `a resource outside the group ${model.id}`);
  }
  const beside = ownResource(model.network.resource, cib);
  if (beside && (!group || beside.parent?.name !== 'resources')) {
    throw idTaken(model.network.resource.id, `a resource that is not a top-level one next to the group ${model.id}`);
  }
  if (!group) return;
  const missing = model.resources.filter((resource) => !found.some((element) => element.attributes.id === resource.id));
  if (missing.length === 0) return;
  const names = missing.map((resource) => resource.id).join(', ');
  throw new Failure(
    'partly-registered',
    `the cluster's group ${model.id} lacks ${names}: first run xcatha-setup on a node that is set up`,
  );
}

/** Returns the registered resource with this id, if any. @throws Failure `id-taken` if the id belongs to something else. */
function ownResource({ id, type: wanted }: Resource, cib: Cib): XmlElement | undefined {
  const found = findResource(cib, id);
  if (!found) return undefined;
  const { class: kind, provider: from, type } = found.attributes;
  if (found.name !== 'primitive') throw idTaken(id, `a ${found.name}`);
  if (from !== ocfProvider || type !== wanted) throw idTaken(id, `a resource ${kind}:${from ?? ''}:${type}`);
  return found;
}

function idTaken(id: string, what: string): Failure {
  return new Failure(
    'id-taken',
    `the cluster already has ${what} of the name ${id}, which the management node needs: rename it`,
  );
}

function reconcileResource(resource: Resource, cib: Cib, notes: Notes): Resource {
  const live = findResource(cib, resource.id);
  if (!live) return resource;
  for (const pair of nvpairsOf(live, 'meta_attributes')) notes.kept.push(`${resource.id} ${pairText(pair)}`);
  return mergeResource(resource, live, notes);
}

function mergeResource(resource: Resource, live: XmlElement, notes: Notes): Resource {
  const operations = childrenOf(live, 'operations').flatMap((set) => childrenOf(set, 'op'));
  return {
    ...resource,
    params: setParameters(resource, live, notes),
    operations: resource.operations.map((wanted) => mergeOperation(resource.id, wanted, operations, notes)),
  };
}

/** Merges a resource outside the group, with its constraints and meta attributes. */
function mergeRegistration<Wanted extends ConstrainedResource>(wanted: Wanted, cib: Cib, notes: Notes): Wanted {
  const { resource, promotable } = wanted;
  const live = wanted.hasOwnAgent ? ownResource(resource, cib) : stockResource(resource, cib);
  const outer = promotable ? findResource(cib, promotable) : live;
  if (promotable && live?.parent !== outer) throw idTaken(live ? resource.id : promotable, 'another resource');
  if (!live) notes.changes.push(wanted.addition);
  const ofConstraints = live || wanted.listsConstraints ? notes : { ...notes, changes: [] };
  for (const constraint of wanted.constraints) mergeConstraint(constraint, cib, ofConstraints);
  if (!live || !outer) return wanted;
  const meta = mergeOwnMeta(wanted, outer, notes);
  const merged = promotable ? reconcileResource(resource, cib, notes) : mergeResource(resource, live, notes);
  return { ...wanted, resource: merged, meta };
}

/** Merges the meta attributes of a resource outside the group, or of its clone. Only `turnsOn` overrides a registered value. */
function mergeOwnMeta(
  { resource, promotable, meta, turnsOn }: ConstrainedResource,
  live: XmlElement,
  notes: Notes,
): NvpairSet {
  const id = promotable ?? resource.id;
  const mustTurnOn = turnsOn !== undefined && isFalse(nvpairValues(live, 'meta_attributes')[turnsOn]);
  if (!mustTurnOn) return mergeSettings(meta, live, 'meta_attributes', id, notes);
  notes.changes.push(`set ${id} ${turnsOn}=true`);
  // The overridden value must not be reported as kept.
  const merged = mergeSettings(meta, live, 'meta_attributes', id, { ...notes, kept: [] });
  const settings = merged.settings.map((pair) => (pair.name === turnsOn ? { ...pair, value: 'true' } : pair));
  return { ...merged, settings };
}

/** Once the resource is registered, its meta attributes belong to the administrator, and not even missing ones are added. */
function withInitialMeta(wanted: UngroupedResource, cib: Cib): UngroupedResource {
  return findResource(cib, wanted.resource.id) ? { ...wanted, meta: { ...wanted.meta, settings: [] } } : wanted;
}

/**
 * If the group was registered without xcat-network, xcat-services has been running those services. The new resource inherits its
 * parameters, and the administrator's failure settings on the group.
 */
function withInheritedSettings(network: UngroupedResource, groupMeta: NvpairSet, cib: Cib): UngroupedResource {
  const { resource, meta } = network;
  if (findResource(cib, resource.id)) return network;
  const former = findResource(cib, services.name);
  const inherited = groupMeta.settings.filter(({ name }) => name in failureMeta);
  const settings = [...meta.settings, ...inherited].map(({ name, value }) => [name, value]);
  return {
    ...network,
    resource: former ? withParametersOf(resource, former) : resource,
    meta: nvpairSet(meta.id, Object.fromEntries(settings)),
  };
}

/** A site that has raised stall_timeout for its storage needs the same of a new xcat-disk, with the timeouts that go with it. */
function withInheritedLimits(disk: UngroupedResource, cib: Cib): UngroupedResource {
  const { resource } = disk;
  const data = findResource(cib, shareddata.name);
  if (!data || findResource(cib, resource.id)) return disk;
  const { stall_timeout: limit = '' } = nvpairValues(data, 'instance_attributes');
  const stallMs = durationMs(limit) ?? 0;
  if (stallMs <= stallTimeoutMs()) return disk;
  const timeout = `${Math.ceil(stallMs / 1000) + beyondStallSeconds}s`;
  const settings = resource.params.settings.map((setting) =>
    setting.name === 'stall_timeout' ? { ...setting, value: limit } : setting,
  );
  const operations = resource.operations.map((operation) =>
    operation.name === 'stop' ? { ...operation, timeout } : operation,
  );
  return { ...disk, resource: { ...resource, params: { ...resource.params, settings }, operations } };
}

/** Parameters that an administrator has set on the former resource, such as a list of services, apply to this one too. */
function withParametersOf(resource: Resource, former: XmlElement): Resource {
  const { database: _, ...given } = nvpairValues(former, 'instance_attributes');
  const own = Object.fromEntries(resource.params.settings.map(({ name, value }) => [name, value]));
  return { ...resource, params: nvpairSet(resource.params.id, sortedByName({ ...given, ...own })) };
}

/** A given parameter is always set. One that was given with its default value is written only where the cluster has another value. */
function setParameters(resource: Resource, live: XmlElement, notes: Notes): NvpairSet {
  const id = setId(live, 'instance_attributes', resource.params.id);
  const pairs = nvpairsOf(live, 'instance_attributes');
  const pairOf = (name: string) => pairs.find(({ attributes }) => attributes.name === name)?.attributes;
  const wanted = [...resource.params.settings, ...resource.givenDefaults.filter(({ name }) => pairOf(name))];
  // The model has the parameters of a further address only if that address was given. An empty resource replaces a deleted member.
  const needsAll = isAddressId(resource.id) || live.children.length === 0;
  const isUnasked = (name: string) => notes.unasked.includes(name) && !needsAll;
  // The Filesystem agent cannot mount a tag, so that is always replaced by the same device's path.
  const isKept = (name: string, value: string) =>
    resource.initial.includes(name) || (isUnasked(name) && !isDeviceTag(value));
  const written = wanted.filter(({ name }) => pairOf(name) || !isUnasked(name));
  const settings = written.map(({ name, value }) => {
    const { id: ownId = `${id}-${name}`, value: before } = pairOf(name) ?? {};
    const isTheirs = before !== undefined && isKept(name, before);
    const isSame = before !== undefined && isSameValue(name, before, value);
    if (before === undefined) notes.changes.push(`set ${resource.id} ${name}=${value}`);
    else if (isTheirs && !isSame) notes.kept.push(`${resource.id} ${name}=${before}`);
    else if (!isSame) notes.changes.push(`change ${resource.id} ${name} from ${before} to ${value}`);
    return { id: ownId, name, value: isTheirs || isSame ? before : value };
  });
  return { id, settings };
}

/** A trailing slash does not make another directory, nor a dotted mask another prefix. Rewriting either would restart the group. */
function isSameValue(parameter: string, one: string, other: string): boolean {
  return parameter === 'cidr_netmask' ? prefixLength(one) === prefixLength(other) : trimSlash(one) === trimSlash(other);
}

/** Matches an operation by its id, or else by name, depth and role, because the administrator may have changed its times and its id. */
function mergeOperation(resource: string, wanted: Operation, live: readonly XmlElement[], notes: Notes): Operation {
  const depth = wanted.attributes.settings.find(({ name }) => name === 'OCF_CHECK_LEVEL')?.value ?? '0';
  const isAlike = (op: XmlElement): boolean =>
    op.attributes.name === wanted.name &&
    (nvpairValues(op, 'instance_attributes').OCF_CHECK_LEVEL ?? '0') === depth &&
    isPromoted(op.attributes.role) === isPromoted(wanted.role);
  const same = live.find((op) => op.attributes.id === wanted.id) ?? live.find(isAlike);
  const title = `${resource} ${wanted.name}${wanted.name === 'monitor' ? ` (depth ${depth})` : ''}`;
  if (!same) {
    notes.changes.push(`add operation ${title} interval=${wanted.interval} timeout=${wanted.timeout}`);
    return wanted;
  }
  const { id = wanted.id, interval: registered = wanted.interval } = same.attributes;
  const timeout = notes.formerTimeouts[id] === same.attributes.timeout ? undefined : same.attributes.timeout;
  const interval = isFormerInterval(id, registered) ? wanted.interval : registered;
  if (interval !== registered) notes.changes.push(`change ${title} interval from ${registered} to ${interval}`);
  if (interval !== wanted.interval) notes.kept.push(`${title} interval=${interval}`);
  if (timeout !== undefined && timeout !== wanted.timeout) notes.kept.push(`${title} timeout=${timeout}`);
  if (timeout === undefined) notes.changes.push(`set ${title} timeout=${wanted.timeout}`);
  const attributes = mergeSettings(wanted.attributes, same, 'instance_attributes', title, notes);
  const role = wanted.role && { role: same.attributes.role ?? wanted.role };
  return { id, name: wanted.name, interval, timeout: timeout ?? wanted.timeout, attributes, ...role };
}

/** Whether a monitor still has the interval that releases up to 0.3.0 registered. */
function isFormerInterval(id: string, interval: string): boolean {
  return /^xcat-(services|network)-monitor-20s$/.test(id) && interval === '20s';
}

/**
 * Only a cluster without stall_timeout still has the timeouts of releases up to 0.5.0. Later, the same value is the site's choice. The stop
 * timeout that 0.6.0 gave fs-xcat is shorter than stall_timeout, and is replaced in any cluster without xcat-disk.
 */
function formerTimeouts(cib: Cib): Notes['formerTimeouts'] {
  if (hasDiskResource(cib)) return {};
  const data = findResource(cib, shareddata.name);
  if (!data || 'stall_timeout' in nvpairValues(data, 'instance_attributes')) return { 'fs-xcat-stop-0s': '100s' };
  return {
    'xcat-shareddata-start-0s': '90s',
    'xcat-shareddata-stop-0s': '60s',
    'fs-xcat-monitor-20s': '40s',
    'fs-xcat-start-0s': '60s',
    'fs-xcat-stop-0s': '60s',
  };
}

/** Present settings stay, with their values and ids; missing ones are added. */
function mergeSettings(wanted: NvpairSet, live: XmlElement, setName: string, title: string, notes: Notes): NvpairSet {
  const id = setId(live, setName, wanted.id);
  const pairs = nvpairsOf(live, setName);
  for (const pair of pairs) {
    const ours = wanted.settings.find((setting) => setting.name === pair.attributes.name);
    if (ours?.value !== pair.attributes.value) notes.kept.push(`${title} ${pairText(pair)}`);
  }
  const settings = wanted.settings.map((setting): Nvpair => {
    const pair = pairs.find((candidate) => candidate.attributes.name === setting.name);
    if (pair) return { id: pair.attributes.id ?? setting.id, name: setting.name, value: pair.attributes.value ?? '' };
    notes.changes.push(`set ${title} ${setting.name}=${setting.value}`);
    return { ...setting, id: `${id}-${setting.name}` };
  });
  return { id, settings };
}

export function keptDeviceText(id: string): string {
  return `fencing device ${id}`;
}

/**
 * Whether a device still has to be registered. An existing one belongs to the administrator, and is not loaded again. Parameters are not
 * shown, because they may be passwords.
 */
function isNewFence({ device, node }: FenceDevice, cib: Cib, notes: Notes): boolean {
  const live = findResource(cib, device.id);
  if (live && live.attributes.class !== 'stonith') throw idTaken(device.id, `a ${live.name}`);
  const target = node === anyTarget ? 'every node' : node;
  if (live) notes.kept.push(keptDeviceText(device.id));
  else notes.changes.push(`add fencing device ${device.id} (${device.type}) for ${target}`);
  return !live;
}

/**
 * Returns the priority-fencing-delay that release 3e3a6b7 set to break ties, together with a priority on the group. Without that priority,
 * the property is the site's own.
 */
function formerDelay(cib: Cib): XmlElement | undefined {
  const group = findResource(cib, groupId);
  const delay = propertyNvpair(cib, 'priority-fencing-delay');
  const isOurs = group !== undefined && nvpairValues(group, 'meta_attributes').priority === '10';
  return isOurs && delay?.attributes.value === '15s' ? delay : undefined;
}

function mergeArbiter({ devices, levels, guarded }: Arbiter, cib: Cib, notes: Notes): Arbiter {
  for (const { id, type } of devices.filter((device) => !stockResource(device, cib))) {
    const purpose =
      id === arbiterId ? 'which decides whether a node may fence another one' : 'the arbiter for another fencing level';
    notes.changes.push(`add ${id} (${type}), ${purpose}`);
  }
  const delay = findResource(cib, arbiterId) ? undefined : formerDelay(cib);
  if (delay) {
    notes.changes.push(`remove the cluster property priority-fencing-delay=15s, which ${arbiterId} replaces`);
    notes.outdated.push(delay);
  }
  const added = editLevels(levels, cib, notes);
  editDevices(guarded, cib, notes);
  for (const live of arbiterResources(cib)) {
    const { id } = live.attributes;
    const wanted = devices.find((device) => device.id === id);
    const listed = nvpairsOf(live, 'instance_attributes').find(({ attributes }) => attributes.name === hostList);
    if (!wanted) {
      notes.changes.push(`remove ${id}, which no fencing level needs`);
      notes.outdated.push(live);
    } else if (listed && !wanted.params.settings.some(({ name }) => name === hostList)) {
      notes.changes.push(`remove ${id} ${hostList}=${listed.attributes.value}, since a level is for all nodes`);
      notes.outdated.push(listed);
    }
  }
  const merged = devices.map((device) => ({ ...device, ...reconcileResource(device, cib, notes) }));
  return { devices: merged, levels: added, guarded };
}

const hostList = 'pcmk_host_list';

/** As ownResource, for a resource whose agent is not of the provider "xcat". @throws Failure `id-taken`. */
function stockResource({ id, type }: Resource, cib: Cib): XmlElement | undefined {
  const live = findResource(cib, id);
  if (live && (live.name !== 'primitive' || live.attributes.type !== type)) throw idTaken(id, `a ${live.name}`);
  return live;
}

/** Properties that are set already stay, except that fencing is turned off on explicit request. */
function mergeProperties(wanted: NvpairSet, cib: Cib, notes: Notes): NvpairSet {
  // If both are set, Pacemaker 3.0.2 uses the new name.
  const fencing = ['fencing-enabled', 'stonith-enabled'];
  const registered = fencing.flatMap((name) => propertyNvpair(cib, name) ?? [])[0]?.attributes;
  const named = wanted.settings.map((property) =>
    fencing.includes(property.name) ? { ...property, ...registered, value: property.value } : property,
  );
  const settings = named.filter(({ name, value }) => {
    const before = clusterProperty(cib, name.replace('stonith-', 'fencing-')) ?? clusterProperty(cib, name);
    if (before === value || (isFalse(before) && value === 'false')) return false;
    if (before !== undefined && !fencing.includes(name)) {
      notes.kept.push(`cluster property ${name}=${before}`);
      return false;
    }
    notes.changes.push(
      `set the cluster property ${name}=${value}${before === undefined ? '' : `, which is ${before} now`}`,
    );
    return true;
  });
  const record = tuningRecordXml(settings);
  if (record) notes.merges.push(record);
  return { id: wanted.id, settings };
}

function setId(live: XmlElement, setName: string, ours: string): string {
  return nvsetsWithoutRules(live, setName)[0]?.attributes.id ?? ours;
}

function pairText(pair: XmlElement): string {
  return `${pair.attributes.name}=${pair.attributes.value}`;
}

type Attributes = XmlElement['attributes'];

/** Replaces one of our constraints if it differs from the wanted one. If none is wanted, an existing one is kept. */
function mergeConstraint(wanted: Constraint | undefined, cib: Cib, notes: Notes): void {
  if (!wanted) return;
  const textOf = describerOf(wanted);
  const live = findConstraint(cib, wanted.id);
  const text = textOf(wanted);
  const before = live && textOf(live.attributes, childrenOf(live, 'rule')[0]?.attributes);
  if (before === text) return;
  notes.changes.push(live ? `change: ${before} becomes ${text}` : `add ${text}`);
  if (live) notes.outdated.push(live);
}

/** The second order is removed when the storage is replaced by one that needs none. */
function mergeStartOrder({ order, startOrder }: ClusterModel, cib: Cib, notes: Notes): void {
  mergeConstraint(startOrder, cib, notes);
  const live = findConstraint(cib, startOrderId);
  if (!live || !order || startOrder) return;
  notes.changes.push(`remove ${orderText(live.attributes)}`);
  notes.outdated.push(live);
}

/** A ban is removed when its node has been set up meanwhile, or has left the cluster. */
function mergeLocations(model: ClusterModel, cib: Cib, notes: Notes): void {
  const { locations: wanted } = model;
  if (!wanted) return;
  const ours = [groupId, ...ungroupedResources(model).map(({ promotable, resource }) => promotable ?? resource.id)];
  for (const live of constraints(cib)) {
    const { id = '' } = live.attributes;
    const [banned = '', node] = id.split(banInfix);
    const isOurs = node !== undefined && (ours.includes(banned) || isColocatedId(banned));
    if (!isOurs || wanted.some((location) => location.id === id)) continue;
    notes.changes.push(`remove ${locationText(live.attributes)}`);
    notes.outdated.push(live);
  }
  for (const location of wanted) mergeConstraint(location, cib, notes);
}

// Descriptions of constraints, for both the model's and the CIB's.

function describerOf(constraint: Constraint): typeof connectivityText {
  if ('first' in constraint) return orderText;
  if ('with-rsc' in constraint) return colocationText;
  if ('score-attribute' in constraint) return connectivityText;
  return 'resource-discovery' in constraint ? locationText : preferenceText;
}

function orderText(attributes: Attributes): string {
  const { first, then, next = then, 'first-action': action = 'start', kind = 'Mandatory' } = attributes;
  const nextAction = action === 'stop' ? 'stop' : 'start';
  return `order: ${action} ${first}, then ${nextAction} ${next}${kind === 'Mandatory' ? '' : ` (${kind})`}`;
}

function colocationText(attributes: Attributes): string {
  const { rsc, 'with-rsc': other, 'with-rsc-role': role = 'Started', score = 'INFINITY' } = attributes;
  const promoted = isPromoted(role) ? ' promoted' : '';
  return `colocation: ${rsc} where ${other} is${promoted}${score === 'INFINITY' ? '' : ` (score ${score})`}`;
}

function preferenceText({ rsc, node = 'nodes by a rule', score = 'by a rule' }: Attributes): string {
  return `location: ${rsc} prefers ${node} (score ${score})`;
}

/** In the CIB, score-attribute is on the constraint's rule. */
function connectivityText({ rsc, 'score-attribute': own = 'nothing' }: Attributes, rule?: Attributes): string {
  return `location: ${rsc} prefers nodes with a higher ${rule?.['score-attribute'] ?? own}`;
}

function locationText(attributes: Attributes): string {
  const { rsc, node = 'nodes by a rule', score = '', 'resource-discovery': discovery = 'always' } = attributes;
  if (score === '-INFINITY' && discovery === 'never') return `location: ${rsc} never on ${node}`;
  return `location: ${rsc} on ${node} (score ${score || 'by a rule'}, resource-discovery ${discovery})`;
}
