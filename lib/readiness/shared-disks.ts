import { neededPrimitives } from '../cluster/state/dependencies';
import { type ExclusiveMount, exclusiveMounts } from '../cluster/state/storage';
import { type Finding, listText, problem, unknown } from '../findings/finding';
import { fields, listOf, number, optional, type TypeOf } from '../host/files/json';
import { matching, textLine } from '../host/files/text-validators';
import {
  type BlockDevice,
  blockDevice,
  hostUseText,
  isDrbdDevice,
  isSameDevice,
  lowerDevices,
  stackedDevices,
  storageMounts,
} from '../host/storage/block-device';
import { bytesText } from '../host/storage/directory';
import { fileSystemBytes, listPhysicalVolumes, readFileSystemIdentity } from '../host/storage/file-system-identity';
import { readMounts } from '../host/storage/mounts';
import type { Cluster } from '../inspection/facts/cluster';
import type { Deadline } from '../ocf/deadline';
import { errorText, Failure } from '../ocf/failure';
import type { Cib, XmlElement } from '../pacemaker/cib';
import { isWriteProtected } from '../resources/shared-data/disk-guard';

// Whether a passive node could mount the file systems that the active node has on shared disks.

/** A physical volume is published under the name of udev's link to it. */
const volumePrefix = '/dev/disk/by-id/lvm-pv-uuid-';
const physicalVolumeLink = new RegExp(`^${volumePrefix}[\\w-]+$`);

export const disksShape = listOf(
  fields({
    /** The id of the Filesystem resource. */
    id: textLine,
    uuid: optional(matching(/^[\w-]+$/)),
    /** The size of the file system, or else that of its device. */
    bytes: number,
    /** LVM's devices below it, which a passive node has although the volume is not active there. */
    physicalVolumes: listOf(fields({ link: matching(physicalVolumeLink), bytes: number })),
  }),
);

export type ActiveDisk = TypeOf<typeof disksShape>[number];

function diskMounts(cib: Cib): ExclusiveMount[] {
  return exclusiveMounts(cib).filter(({ device }) => device.startsWith('/dev/'));
}

/** On the active node. DRBD is left out: it compares the disks itself. @throws Failure as readFileSystemIdentity. */
export async function activeDisks(cib: Cib, deadline: Deadline): Promise<ActiveDisk[]> {
  const disks: ActiveDisk[] = [];
  for (const { id, device: path, directory } of diskMounts(cib)) {
    const device = blockDevice(path);
    if (!device || isDrbdDevice(device)) continue;
    const { type = '', uuid } = await readFileSystemIdentity(device, deadline);
    const bytes = (await fileSystemBytes(type, device, directory, deadline)) ?? device.bytes;
    const lower = lowerDevices(device);
    const physicalVolumes = (lower.length > 0 ? await listPhysicalVolumes(deadline) : [])
      .filter((volume) => lower.some((one) => isSameDevice(volume.path, one)))
      .map((volume) => ({ link: volumePrefix + volume.uuid, bytes: volume.bytes }));
    disks.push({ id, uuid, bytes, physicalVolumes });
  }
  return disks;
}

/** What keeps this node from mounting the disks, and what could not be tested. */
export interface DiskResults {
  readonly faults: readonly Finding[];
  readonly remarks: readonly string[];
}

/** On a passive node. `disks` is undefined if `activeNode` has not published them. */
export async function testDisks(
  { cib, replications }: Cluster,
  disks: readonly ActiveDisk[] | undefined,
  activeNode: string,
  deadline: Deadline,
): Promise<DiskResults> {
  const faults = diskMounts(cib).flatMap((mount) => mountPointFault(mount) ?? []);
  const remarks: string[] = [];
  if (replications.length > 0 || faults.length > 0) return { faults, remarks };
  for (const { id, device: path } of diskMounts(cib)) {
    const active = disks?.find((disk) => disk.id === id);
    const providers = providerTypes(cib, id);
    const fault = await diskFault(path, active, activeNode, deadline);
    if (active) faults.push(...(await physicalVolumeFaults(active, providers, activeNode, deadline)));
    if (fault?.isAbsence && providers.length > 0) remarks.push(`${path} can be tested only by a takeover`);
    else if (fault) faults.push(fault.finding);
    else if (!active) remarks.push(`${path} was not compared: ${activeNode} has not described its disk`);
  }
  return { faults, remarks };
}

/** The agents that start before a Filesystem resource, and so may make its device, as those of LVM and iSCSI do. */
function providerTypes(cib: Cib, id: string): string[] {
  const needed = neededPrimitives(cib, id);
  const at = needed.findIndex(({ attributes }) => attributes.id === id);
  const isLaterInGroup = (primitive: XmlElement, index: number) =>
    index > at && primitive.parent?.name === 'group' && primitive.parent === needed[at]?.parent;
  return needed
    .filter((primitive, index) => !isLaterInGroup(primitive, index))
    .flatMap(({ attributes: { provider, type = '' } }) => (provider === 'xcat' || type === 'Filesystem' ? [] : type));
}

/** A second mount at another directory is left to deviceFinding, which first verifies that the device is the shared disk. */
function mountPointFault({ directory }: ExclusiveMount): Finding | undefined {
  const [mount] = storageMounts(readMounts(), { directory });
  return (
    mount &&
    problem(
      `${mount.source} is mounted at ${directory} on this node, where only the cluster may mount the shared disk`,
      'unmount it here at once; if it is the shared disk, check the file system',
    )
  );
}

/** LVM is asked, because its filters and its devices file may hide a disk that this host has. */
async function physicalVolumeFaults(
  { physicalVolumes }: ActiveDisk,
  providers: readonly string[],
  activeNode: string,
  deadline: Deadline,
): Promise<Finding[]> {
  if (physicalVolumes.length === 0) return [];
  const seen = await listPhysicalVolumes(deadline).catch(errorText);
  if (typeof seen === 'string') return [unknown(`LVM does not list its physical volumes: ${seen}`, connectionAdvice)];
  const areProvided = providers.some((type) => !type.startsWith('LVM'));
  const advice = `${connectionAdvice}, that lvm2 is installed, and that its devices file (see lvmdevices) and its filters admit the disk`;
  return physicalVolumes.flatMap(({ link, bytes }) => {
    const uuid = link.slice(volumePrefix.length);
    const here = seen.find((one) => one.uuid === uuid);
    if (here) return here.bytes < bytes ? tooSmall(here.path, here.bytes, `on ${activeNode} it has`, bytes) : [];
    return areProvided
      ? []
      : problem(`LVM does not find the physical volume ${uuid}, which ${activeNode} uses`, advice);
  });
}

const connectionAdvice = 'check the connection to the storage';

interface DiskFault {
  readonly finding: Finding;
  /** No file system is to be seen, which is normal until a resource has made the device. */
  readonly isAbsence: boolean;
}

export async function diskFault(
  path: string,
  active: ActiveDisk | undefined,
  activeNode: string,
  deadline: Deadline,
): Promise<DiskFault | undefined> {
  const disk = `the shared device ${path}`;
  const device = blockDevice(path);
  if (!device) return { finding: problem(`${disk} is missing`, connectionAdvice), isAbsence: true };
  try {
    const { uuid } = await readFileSystemIdentity(device, deadline);
    const isReadOnly = await isWriteProtected(device, deadline);
    const finding = deviceFinding(disk, device, { uuid, isReadOnly }, active, activeNode);
    return finding && { finding, isAbsence: uuid === undefined };
  } catch (error) {
    const judged = error instanceof Failure && error.id === 'command-failed' ? problem : unknown;
    return { finding: judged(`${disk} cannot be read: ${errorText(error)}`, connectionAdvice), isAbsence: true };
  }
}

/** `uuid` is that of the file system which the device has here. */
function deviceFinding(
  disk: string,
  device: BlockDevice,
  { uuid, isReadOnly }: { readonly uuid: string | undefined; readonly isReadOnly: boolean },
  active: ActiveDisk | undefined,
  activeNode: string,
): Finding | undefined {
  if (active?.uuid !== undefined && uuid !== active.uuid) {
    const found = uuid === undefined ? 'no file system' : `the file system ${uuid}`;
    return problem(
      `${disk} has ${found} here, but ${active.uuid} on ${activeNode}`,
      'make that name lead to the shared disk on this host too, for example by its alias in multipath.conf',
    );
  }
  const use = hostUseText(device);
  if (use) return problem(`${disk} ${use} on this node too`, 'unmount it here at once, and check the file system');
  const holders = stackedDevices(device);
  if (holders.length > 0)
    return problem(`${disk} is held by ${listText(holders)}`, `set up multipath, LVM and RAID as on ${activeNode}`);
  if (isReadOnly)
    return problem(`${disk} is read-only`, 'allow this host to write to it on the storage, and rescan it');
  if (active && device.bytes < active.bytes) return tooSmall(disk, device.bytes, 'its file system needs', active.bytes);
  return undefined;
}

function tooSmall(name: string, size: number, expectation: string, bytes: number): Finding {
  const rounded = [size, bytes].map(bytesText);
  const [here, needed] = rounded[0] === rounded[1] ? [`${size} bytes`, `${bytes} bytes`] : rounded;
  return problem(
    `${name} has ${here} here, but ${expectation} ${needed}`,
    'rescan the disk on this host, as "A larger disk" in docs/guide/change.md describes',
  );
}
