import { type Remedy, remedy } from '../../findings/remedy';
import { hasQuorumDevice } from '../../pacemaker/corosync';
import { type Device, type DeviceKind, isArbiterId, lacksUnfencing, mayFence } from '../../pacemaker/fencing/devices';
import { deviceTimeoutMs, secondsText } from '../../pacemaker/fencing/timing';
import {
  deviceOf,
  type Fencing,
  type Level,
  levelsFor,
  noDeviceText,
  succeedsWithoutFencing,
} from '../../pacemaker/fencing/topology';

// Determines whether a node can be fenced. If not, the set-up refuses, and `check` and `status` report it.

/** What is wrong with a node's fencing, and how to correct it. */
export interface FencingGap {
  readonly evidence: string;
  readonly remedy: Remedy;
  /** The node can be cut off from the storage, but not powered off. */
  readonly isStorageOnly?: true;
}

const repair = 'run xcatha-setup again to repair the fencing levels';
const addDevice = remedy`add a power fencing device with xcatha-setup --fence, or with ${{ createDevice: 'any' }}`;

/** Why a node cannot be fenced reliably; undefined where it can. `corosync` is the text of corosync.conf. */
export function fencingGap(fencing: Fencing, node: string, corosync: string): FencingGap | undefined {
  const devices = fencing.devices.filter((device) => whyUnusable(fencing, device, node) === undefined);
  const levels = levelsFor(fencing, node);
  // Without levels, Pacemaker uses any one device.
  const ways = levels.length > 0 ? levels : devices.map(({ id }) => ({ devices: [id] }));
  const failures = ways.map((way) => whyFails(fencing, way, node));
  const working = ways.filter((_way, at) => failures[at] === undefined).flatMap((way) => way.devices);
  const used = devices.filter(({ id }) => working.includes(id));
  const has = (kind: DeviceKind): boolean => used.some((device) => device.kind === kind);

  if (devices.every(({ kind }) => kind === 'arbiter')) return withoutDevice(fencing, node);
  const unsafe = falseSuccess(fencing, node, used);
  if (unsafe) return unsafe;
  const hasThirdVote =
    fencing.nodes.filter(({ isClusterNode }) => isClusterNode).length > 2 || hasQuorumDevice(corosync);
  if (has('power') || (has('watchdog') && hasThirdVote)) return undefined;
  const reasons = failures.filter((reason) => reason !== undefined).join('; ');
  if (reasons) return { evidence: `${node} cannot be fenced: ${reasons}`, remedy: `correct that device, or ${repair}` };
  if (has('storage')) {
    const evidence = `${node} can only be cut off from the storage, so it would keep the virtual address and go on answering DHCP and DNS`;
    return { evidence, remedy: addDevice, isStorageOnly: true };
  }
  if (has('watchdog')) {
    const evidence = `${node} has no fencing device but its watchdog, and diskless SBD on two nodes needs a quorum device`;
    return { evidence, remedy: remedy`add a quorum device (corosync-qdevice), or ${addDevice}` };
  }
  const evidence = `${node} has no fencing device but kdump, which succeeds only after a kernel panic`;
  return { evidence, remedy: levels.length > 0 ? remedy`${addDevice}, and give it a fencing level` : addDevice };
}

/** The gap of a node that no usable device fences. A device that is only disabled needs no replacement. */
function withoutDevice(fencing: Fencing, node: string): FencingGap {
  const { id } = fencing.devices.find((one) => one.kind !== 'arbiter' && !one.isEnabled && mayFence(one, node)) ?? {};
  return id === undefined
    ? { evidence: `no device fences ${node}`, remedy: addDevice }
    : { evidence: `${node} cannot be fenced: ${id} is disabled`, remedy: { enableDevice: id } };
}

/** Detects a configuration in which a device would report success without having fenced the node. */
function falseSuccess(fencing: Fencing, node: string, used: readonly Device[]): FencingGap | undefined {
  const levels = levelsFor(fencing, node);
  const empty = levels.find((level) => succeedsWithoutFencing(fencing, level));
  if (empty) return { evidence: `${node} cannot be fenced: ${noDeviceText(empty, node)}`, remedy: repair };
  const arbiter = levels.length === 0 ? used.find(({ kind }) => kind === 'arbiter') : undefined;
  if (arbiter) {
    const evidence = `${node} has no fencing level, so the cluster treats ${arbiter.id} as its fencing device`;
    return { evidence, remedy: isArbiterId(arbiter.id) ? repair : `put ${arbiter.id} into a level with a device` };
  }
  const { id } = used.find(lacksUnfencing) ?? {};
  if (id === undefined) return undefined;
  return {
    evidence: `${id} lacks the meta attribute provides=unfencing, so it does not keep ${node} off the storage`,
    remedy: { command: `crm_resource --resource ${id} --meta --set-parameter provides --parameter-value unfencing` },
  };
}

/** Why a level, or a device on its own, can never succeed. */
function whyFails(fencing: Fencing, { index, devices = [] }: Partial<Level>, node: string): string | undefined {
  const spent = skippedLevels(fencing, node).find(({ level }) => level.index === index);
  if (spent) return `level ${index} is never tried, since ${spent.arbiter} has run in an earlier level`;
  const action = devices.length === 1 && fencing.reboots ? 'reboot' : 'off';
  for (const id of devices) {
    const device = deviceOf(fencing, id);
    const reason = device
      ? (whyUnusable(fencing, device, node) ?? whyTooSlow(fencing, device, action))
      : 'does not exist';
    if (reason !== undefined) return index === undefined ? `${id} ${reason}` : `${id} in level ${index} ${reason}`;
  }
  return undefined;
}

/** Returns why the other nodes cannot fence `node` with this device. */
function whyUnusable({ nodes }: Fencing, device: Device, node: string): string | undefined {
  if (!device.isEnabled) return 'is disabled';
  if (!mayFence(device, node)) return `does not list ${node} in pcmk_host_list`;
  const others = nodes.filter(({ name, isClusterNode }) => isClusterNode && name !== node);
  const isBanned = others.length > 0 && others.every(({ name }) => device.bannedFrom.includes(name));
  return isBanned ? 'is banned from all other nodes' : undefined;
}

function whyTooSlow(fencing: Fencing, device: Device, action: 'off' | 'reboot'): string | undefined {
  const limit = deviceTimeoutMs(fencing, device, action);
  const msgwait = device.traits.msgwaitMs ?? 0;
  if (limit > msgwait) return undefined;
  return `times out after ${secondsText(limit)} (pcmk_${action}_timeout), within the disk's msgwait of ${secondsText(msgwait)}`;
}

/** The levels that Pacemaker skips, because it has run their arbiter in an earlier level and runs no device twice. */
export function skippedLevels(fencing: Fencing, node: string): { readonly level: Level; readonly arbiter: string }[] {
  const levels = levelsFor(fencing, node);
  return levels.flatMap((level) => {
    const earlier = levels.filter(({ index }) => index < level.index).flatMap(({ devices }) => devices);
    const arbiter = level.devices.find((id) => deviceOf(fencing, id)?.kind === 'arbiter' && earlier.includes(id));
    return arbiter === undefined ? [] : [{ level, arbiter }];
  });
}

/** The devices that could fence a node, but that its levels leave out. */
export function unusedDevices(fencing: Fencing, node: string): Device[] {
  const named = levelsFor(fencing, node).flatMap(({ devices }) => devices);
  if (named.length === 0) return [];
  return fencing.devices.filter(
    (device) => device.kind !== 'arbiter' && !named.includes(device.id) && !whyUnusable(fencing, device, node),
  );
}
