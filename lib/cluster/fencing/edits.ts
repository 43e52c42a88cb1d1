import { escapeXmlAttr } from '../../ocf/xml';
import {
  type Cib,
  childrenOf,
  clusterNodes,
  descendants,
  findConstraint,
  findResource,
  nvpairsOf,
  nvsetsWithoutRules,
  primitives,
  type XmlElement,
} from '../../pacemaker/cib';
import { anyTarget, type Device, fenceId, isArbiterId, powerOnAttribute } from '../../pacemaker/fencing/devices';
import { type Level, levelElements, readFencing } from '../../pacemaker/fencing/topology';
import { banInfix, fenceDeviceMeta } from '../configuration/model';
import { noPowerOnParams } from './plan';

// Changes to existing fencing levels and devices. These cannot be loaded from a template, which would replace the whole object.

/** The edits to make to the CIB, with their descriptions. */
export interface CibEdits {
  /** One line describing each change. Empty if the CIB is up to date. */
  readonly changes: string[];
  /** Elements to delete. */
  readonly outdated: XmlElement[];
  /** XML that `cibadmin --modify` merges into the element with the same id. */
  readonly merges: string[];
}

/** Adds to `edits` the changes from the cluster's topology to the wanted one, and returns the new levels. */
export function editLevels(wanted: readonly Level[], cib: Cib, edits: CibEdits): Level[] {
  const present = readFencing(cib).levels;
  const targetText = ({ by, target }: Level): string =>
    by === 'target-pattern' && target === '.' ? 'every node' : target;
  for (const level of present) {
    const title = `fencing level ${level.index} for ${targetText(level)}`;
    const next = wanted.find(({ id }) => id === level.id);
    if (next === undefined) {
      edits.changes.push(`remove ${title}, which has no fencing device`);
      edits.outdated.push(...levelElements(cib).filter(({ attributes }) => attributes.id === level.id));
    } else if (next.devices.join() !== level.devices.join()) {
      edits.changes.push(`change ${title} from ${level.devices.join()} to ${next.devices.join()}`);
      edits.merges.push(levelXml(next));
    }
  }
  const added = wanted.filter((level) => !present.some(({ id }) => id === level.id));
  for (const level of added) edits.changes.push(`add fencing level for ${targetText(level)}: ${level.devices.join()}`);
  return added;
}

export function levelXml({ id, devices }: Level): string {
  return `<fencing-level id="${id}" devices="${escapeXmlAttr(devices.join(','))}"/>`;
}

/** Adds to `edits` the settings that the cluster's devices need in order to work behind the arbiter. Existing settings are not changed. */
export function editDevices(wanted: readonly Device[], cib: Cib, edits: CibEdits): void {
  for (const present of readFencing(cib).devices) {
    const device = wanted.find(({ id }) => id === present.id);
    const element = findResource(cib, present.id);
    if (!device || !element) continue;
    for (const [name, value] of Object.entries(device.params).filter(([name]) => !(name in present.params))) {
      edits.changes.push(`set ${device.id} ${name}=${value}, because it receives "off" after the arbiter`);
      edits.merges.push(pairXml(element, 'instance_attributes', addedId(device.id, name), name, value));
    }
    if (device.providesUnfencing && !present.providesUnfencing) {
      edits.changes.push(`set ${device.id} meta provides=unfencing, which restarts the cluster's resources`);
      edits.merges.push(
        pairXml(element, 'meta_attributes', `${device.id}-meta_attributes-provides`, 'provides', 'unfencing'),
      );
    }
  }
}

/** Adds to `edits` the failure-timeout that earlier releases did not give their devices, unless the administrator has set one. */
export function editFailureTimeouts(cib: Cib, edits: CibEdits): void {
  const name = 'failure-timeout';
  const hasOne = (element: XmlElement): boolean =>
    descendants(element, 'nvpair').some(({ attributes }) => attributes.name === name);
  if (childrenOf(cib.configuration, 'rsc_defaults').some(hasOne)) return;
  for (const device of primitives(cib).filter((one) => isOwnDevice(one, cib))) {
    if (hasOne(device) || edits.outdated.includes(device)) continue;
    const { id } = device.attributes;
    edits.changes.push(`set ${id} ${name}=${fenceDeviceMeta[name]}, so that it is started again after a failure`);
    edits.merges.push(pairXml(device, 'meta_attributes', `${id}-meta_attributes-${name}`, name, fenceDeviceMeta[name]));
  }
}

/** Whether the set-up has registered a device. A site may use the id fence-NODE too, so ours is recognised by its ban. */
function isOwnDevice({ attributes: { id = '', class: kind } }: XmlElement, cib: Cib): boolean {
  const hasBan = clusterNodes(cib).some(
    (node) => id === fenceId(node) && findConstraint(cib, `${id}${banInfix}${node}`),
  );
  return kind === 'stonith' && (hasBan || isArbiterId(id) || id === fenceId(anyTarget));
}

/** The arbiter and its copies. */
export function arbiterResources(cib: Cib): XmlElement[] {
  return primitives(cib).filter(({ attributes: { id = '', type } }) => isArbiterId(id) && type === 'fence_xcatha');
}

/**
 * Returns the settings of fencing devices that are removed together with the arbiter: the parameters that editDevices has added, and the
 * settings by which a device lets the arbiter power its node on.
 */
export function addedDeviceNvpairs(cib: Cib): XmlElement[] {
  return primitives(cib).flatMap((device) => {
    const marks = nvpairsOf(device, 'meta_attributes').filter(({ attributes }) => attributes.name === powerOnAttribute);
    const isAdded = ({ attributes: { id, name = '', value } }: XmlElement): boolean =>
      id === addedId(device.attributes.id ?? '', name) ||
      (marks.length > 0 && name === 'pcmk_on_action' && value === noPowerOnParams.pcmk_on_action);
    return [...nvpairsOf(device, 'instance_attributes').filter(isAdded), ...marks];
  });
}

function addedId(device: string, name: string): string {
  return `${device}-xcatha-${name}`;
}

/** The XML that sets an nvpair of a device: in the set that has it, or else in the first one. */
export function pairXml(device: XmlElement, setName: string, id: string, name: string, value: string): string {
  const present = nvpairsOf(device, setName).find(({ attributes }) => attributes.id === id);
  const set = present?.parent ?? nvsetsWithoutRules(device, setName)[0];
  const setId = set?.attributes.id ?? `${device.attributes.id}-${setName}`;
  const pair = `<nvpair id="${id}" name="${name}" value="${escapeXmlAttr(value)}"/>`;
  return `<primitive id="${device.attributes.id}"><${setName} id="${setId}">${pair}</${setName}></primitive>`;
}
