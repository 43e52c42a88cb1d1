import { arbiterId, type Device, mayFence } from './devices';
import { deviceOf, type Fencing, isVoid, type Level, levelsFor, noDeviceText } from './topology';

// Whether a node can be fenced. The set-up refuses by this rule, and `check` and `status` report it.

/** What is wrong with a node's fencing, and how to correct it. */
export interface Gap {
  readonly text: string;
  readonly advice: string;
}

const repair = 'run xcatha-setup again to repair the fencing levels';
const addDevice = 'add a power fencing device with xcatha-setup --fence, or with crm configure primitive … stonith:…';

/** Why a node cannot be fenced reliably; undefined where it can. */
export function fencingGap(fencing: Fencing, node: string): Gap | undefined {
  const gap = (reason: string, advice: string): Gap => ({ text: `${node} cannot be fenced: ${reason}`, advice });
  const devices = fencing.devices.filter((device) => whyUnusable(fencing, device, node) === undefined);
  if (devices.every(({ kind }) => kind === 'arbiter')) return { text: `no device fences ${node}`, advice: addDevice };
  const levels = levelsFor(fencing, node);
  if (levels.length === 0) {
    const arbiter = devices.find(({ kind }) => kind === 'arbiter');
    const text = `${node} has no fencing level, so the cluster takes ${arbiter?.id} for a device that fences it`;
    return (
      arbiter && { text, advice: arbiter.id === arbiterId ? repair : `put ${arbiter.id} into a level with a device` }
    );
  }
  const empty = levels.find((level) => isVoid(fencing, level));
  if (empty) return gap(noDeviceText(empty, node), repair);
  const failures = levels.map((level) => whyLevelFails(fencing, level, node));
  if (failures.includes(undefined)) return undefined;
  return gap(failures.join('; '), `enable or correct that device, or ${repair}`);
}

function whyLevelFails(fencing: Fencing, { index, devices }: Level, node: string): string | undefined {
  for (const id of devices) {
    const device = deviceOf(fencing, id);
    const reason = device ? whyUnusable(fencing, device, node) : 'does not exist';
    if (reason !== undefined) return `${id} in level ${index} ${reason}`;
  }
  return undefined;
}

/** Why the other nodes cannot use a device against this one. */
function whyUnusable({ nodes }: Fencing, device: Device, node: string): string | undefined {
  if (!device.isEnabled) return 'is disabled';
  if (!mayFence(device, node)) return `does not list ${node} in pcmk_host_list`;
  const others = nodes.filter(({ name, isClusterNode }) => isClusterNode && name !== node);
  const isBanned = others.length > 0 && others.every(({ name }) => device.bannedFrom.includes(name));
  return isBanned ? 'is banned from all other nodes' : undefined;
}
