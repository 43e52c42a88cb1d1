import { parseShellVariables } from '../../host/files/shell-variables';
import { readTextFile } from '../../host/files/text-file';
import { failureText, run } from '../../host/programs/run';
import { Failure } from '../../ocf/failure';
import { type Cib, descendants, isTrue, parseXml } from '../../pacemaker/cib';
import { type Device, type DeviceProperties, isSbd, readDevices } from '../../pacemaker/fencing/devices';

// Properties of a fencing device that are not in the CIB. They come from its agent's meta-data, and for SBD from the disk.

const timeoutMs = 20_000;

/** The traits of a device, as far as this node can find them out; undefined where it does not have the agent. @throws Failure `command-failed`. */
export async function inspectDevice(
  device: Pick<Device, 'agent' | 'params'>,
  ofAgent = inspectAgent(device.agent),
): Promise<DeviceProperties | undefined> {
  const traits = await ofAgent;
  return traits && { ...traits, msgwaitMs: isSbd(device) ? await msgwaitOf(device.params) : undefined };
}

async function inspectAgent(agent: string): Promise<DeviceProperties | undefined> {
  const result = await run('stonith_admin', ['--metadata', '--agent', agent], { timeoutMs });
  if (result.code === undefined && !result.missing) throw new Failure('command-failed', failureText(result));
  return result.code === 0 ? parseMetadata(result.stdout) : undefined;
}

/** The traits of the cluster's devices, by their ids; undefined where they are not known. Each agent is asked once. */
export async function inspectDevices(cib: Cib): Promise<Record<string, DeviceProperties | undefined>> {
  const devices = readDevices(cib).filter(({ kind }) => kind === 'power' || kind === 'storage');
  const agents = new Map([...new Set(devices.map(({ agent }) => agent))].map((agent) => [agent, inspectAgent(agent)]));
  const inspect = (device: Device) => inspectDevice(device, agents.get(device.agent)).catch(() => undefined);
  return Object.fromEntries(await Promise.all(devices.map(async (device) => [device.id, await inspect(device)])));
}

/** An agent that cuts off storage marks its "on" as automatic. If the target has to run that action itself, the device provides unfencing. */
export async function parseMetadata(metadata: string): Promise<DeviceProperties> {
  const actions = descendants(await parseXml(metadata, 'stonith_admin --metadata'), 'action');
  const on = actions.find(({ attributes }) => attributes.name === 'on')?.attributes;
  const cutsStorage = isTrue(on?.automatic);
  return { cutsStorage, needsUnfencing: cutsStorage && isTrue(on?.on_target) };
}

/** Reads the msgwait of a device's SBD disks. If no parameter names them, external/sbd uses those in SBD's own configuration. */
async function msgwaitOf({ devices, sbd_device: disk }: Device['params']): Promise<number | undefined> {
  const disks = (devices ?? disk)?.split(/[,;]/).map((one) => one.trim()) ?? sbdDisks();
  const args = disks.filter((one) => one !== '').flatMap((one) => ['-d', one]);
  return args.length === 0 ? undefined : parseMsgwaitMs((await run('sbd', [...args, 'dump'], { timeoutMs })).stdout);
}

/** The longest msgwait in the output of `sbd dump`, ms. */
export function parseMsgwaitMs(dump: string): number | undefined {
  const seconds = [...dump.matchAll(/^Timeout \(msgwait\)\s*:\s*(\d+)/gm)].map(([, value]) => Number(value));
  return seconds.length > 0 ? Math.max(...seconds) * 1000 : undefined;
}

/** Where the distributions keep the configuration of SBD. */
export const sbdFiles = ['/etc/sysconfig/sbd', '/etc/default/sbd'] as const;

/** The disks in this node's configuration of SBD. */
export function sbdDisks(read: (file: string) => string | undefined = readTextFile): string[] {
  const [text = ''] = sbdFiles.flatMap((file) => read(file) ?? []);
  return (parseShellVariables(text).get('SBD_DEVICE') ?? '')
    .split(';')
    .map((disk) => disk.trim())
    .filter((disk) => disk !== '');
}
