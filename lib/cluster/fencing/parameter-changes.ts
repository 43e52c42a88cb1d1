import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib } from '../../pacemaker/access';
import { type Cib, findResource, nvpairsOf } from '../../pacemaker/cib';
import { type Device, fenceId, readDevices } from '../../pacemaker/fencing/devices';
import { parameterValue, runFenceAgent, secretPlaceholder } from '../../pacemaker/fencing/run-agent';
import { draftPatch, mergeXml } from '../change/draft';
import { pairXml } from './edits';
import type { FenceDeviceSpec } from './request';

// --fence for a device that the cluster has already. The given parameters are set, and all others stay.

const monitorMs = 20_000;

/** A registered device that differs from what --fence asks for. */
export interface DeviceChange {
  readonly fence: FenceDeviceSpec;
  readonly device: Device;
  /** The parameters that differ. Their values are never shown. */
  readonly names: readonly string[];
}

/** The options that decide whether a registered device is changed. */
interface ChangeOptions {
  readonly restore?: unknown;
  readonly onCommandLine?: readonly string[];
  readonly yes?: boolean;
  readonly json?: boolean;
  readonly dryRun?: boolean;
}

export function deviceChanges(cib: Cib, fences: readonly FenceDeviceSpec[]): DeviceChange[] {
  return fences.flatMap((fence) => {
    const device = readDevices(cib).find(({ id }) => id === fenceId(fence.node));
    if (!device) return [];
    const names = Object.keys(fence.params).filter((name) => parameterValue(device, name) !== fence.params[name]);
    return names.length > 0 || device.agent !== fence.agent ? { fence, device, names } : [];
  });
}

/**
 * Refuses a change that cannot be made, or would break a device that works, as an outdated password file would. If the device answers this
 * node with neither set of values, the change must be confirmed. @throws Failure `bad-option` (2).
 */
async function reviewDeviceChange({ fence, device, names }: DeviceChange, isConfirmed: boolean): Promise<void> {
  const { id, agent, params } = device;
  const refusal = (text: string) => new Failure('bad-option', `--fence ${fence.node}: ${text}`);
  if (agent !== fence.agent) throw refusal(`${id} uses ${agent}: delete that device first, or leave out the option`);
  const secret = names.find((name) => params[name] === secretPlaceholder);
  if (secret) throw refusal(`cibsecret keeps another ${secret} for ${id}: change it there`);
  const { willWork, works } = await tryDevice(device, fence);
  if (willWork) return;
  const evidence = `${id} does not answer with the new ${names.join(', ')}`;
  if (works) throw refusal(`${evidence}, but does as it is: change the device first, or correct the option`);
  if (!isConfirmed) throw refusal(`${evidence}, nor as it is: if this node cannot reach it, confirm with --yes`);
}

/** Whether only the new values make the device answer. Then they cannot be older than what an administrator has set in the cluster. */
async function isRepair({ fence, device, names }: DeviceChange): Promise<boolean> {
  if (device.agent !== fence.agent || names.some((name) => device.params[name] === secretPlaceholder)) return false;
  const { willWork, works } = await tryDevice(device, fence);
  return willWork && !works;
}

async function tryDevice(device: Device, fence: FenceDeviceSpec): Promise<{ willWork: boolean; works: boolean }> {
  const answers = async (one: Device) =>
    (await runFenceAgent(one, one.params.pcmk_monitor_action ?? 'monitor', monitorMs)).code === 0;
  const wanted = { ...device, params: { ...device.params, ...fence.params } };
  const [willWork, works] = await Promise.all([answers(wanted), answers(device)]);
  return { willWork, works };
}

/**
 * Returns those of the changes that are not made. Only the set-up's command line asks for one: a configuration file or a backup may be
 * older than the device. @throws as reviewDeviceChange.
 */
export async function declinedChanges(
  changes: readonly DeviceChange[],
  options: ChangeOptions,
): Promise<DeviceChange[]> {
  const { restore, onCommandLine = [], yes, json, dryRun } = options;
  if (restore) return [...changes];
  if (onCommandLine.includes('fences')) {
    await Promise.all(changes.map((change) => reviewDeviceChange(change, Boolean(yes || json || dryRun))));
    return [];
  }
  const repairs = await Promise.all(changes.map(isRepair));
  return changes.filter((_change, index) => !repairs[index]);
}

export function declinedChangeWarning({ fence, device, names }: DeviceChange): string {
  const other = device.agent === fence.agent ? names.join(', ') : 'agent';
  return `${device.id} stays as it is, with another ${other}: to change it, give --fence on the command line of xcatha-setup`;
}

/** Returns a copy of the CIB with these changes. @throws Failure `cluster-refused`. */
export async function withDeviceChanges(
  cib: Cib,
  changes: readonly DeviceChange[],
  access: ClusterAccess,
): Promise<Cib> {
  if (changes.length === 0) return cib;
  let changed = cib;
  await draftPatch(cib.text, access, async (draft) => {
    for (const xml of changes.flatMap((change) => parametersXml(change, cib))) await mergeXml(draft, xml);
    changed = await queryCib(draft.access);
  });
  return changed;
}

function parametersXml({ fence, device: { id }, names }: DeviceChange, cib: Cib): string[] {
  const element = findResource(cib, id);
  if (!element) return [];
  return names.map((name) => {
    const pair = nvpairsOf(element, 'instance_attributes').find(({ attributes }) => attributes.name === name);
    const pairId = pair?.attributes.id ?? `${id}-instance_attributes-${name}`;
    return pairXml(element, 'instance_attributes', pairId, name, fence.params[name] ?? '');
  });
}
