import { statSync } from 'node:fs';
import { Refusal, refuse, refuseProblems } from '../../../changes/runner/refusal';
import type { SetupContext } from '../../../changes/runner/step';
import {
  dataSetOnNewDisk,
  entriesOf,
  mountDisk,
  reclaimablePaths,
  stagingName,
  unmountDisks,
} from '../../../changes/transfer/disk-copy';
import { spaceProblem, totalSize } from '../../../changes/transfer/space';
import type { FileSystemRequest } from '../../../cluster/configuration/storage';
import { readClusterStatus } from '../../../cluster/state/status';
import { shortListText } from '../../../findings/finding';
import { entryExists } from '../../../host/files/paths';
import { runFiles } from '../../../host/run-state';
import { hidesLabels } from '../../../host/selinux/file-systems';
import { selinuxMode } from '../../../host/selinux/mode';
import { blockDevice, isMountOf } from '../../../host/storage/block-device';
import { freeSpace, type TreeSize } from '../../../host/storage/directory';
import { readFileSystemIdentity } from '../../../host/storage/file-system-identity';
import { readMounts } from '../../../host/storage/mounts';
import { isPseudo, mountsBelow, mountText } from '../../../host/storage/submounts';
import { trackWait } from '../../../host/waiting';
import { mountProblems } from '../../../inspection/rules/mounts';
import { storageWithoutLabelsFinding } from '../../../inspection/rules/selinux';
import { restartObstacles } from '../../../inspection/rules/takeover-obstacles';
import { Deadline } from '../../../ocf/deadline';
import { localTimeText } from '../../../pacemaker/time';
import { askAboutNewDisk, type NewDisk, newDiskFault } from '../../../readiness/new-disk';
import { hostMountAt } from '../../../resources/shared-data/disk-record';
import { isOlderCopy, lastServed } from '../../../resources/shared-data/generation';
import { heartbeatPath, ownerRecordPath, readOwner } from '../../../resources/shared-data/owner';
import { recordsDirectory } from '../../../xcat/layout';
import { readManifest } from '../../../xcat/records/manifest';

const queryMs = 60_000;

export interface DiskChange {
  readonly context: SetupContext;
  readonly old: FileSystemRequest;
  readonly wanted: FileSystemRequest;
  readonly disk: NewDisk;
  /** The other nodes that are set up. */
  readonly others: readonly string[];
  /** What has to be copied. Undefined if the new device has the current data, or is the mounted one under another name. */
  readonly size: TreeSize | undefined;
  /** The mounted disk has an older copy of the data on the new one, which a start has probably refused. */
  readonly isNewer?: boolean;
  /** If the new disk has a copy of the data: when that was last served, in words. */
  readonly lastUse?: string | undefined;
}

/** Checks that all nodes can use the new disk, and that the data can be put there. Writes to neither disk. @throws Refusal; Failure. */
export async function examineNewDisk(
  context: SetupContext,
  old: FileSystemRequest,
  wanted: FileSystemRequest,
): Promise<DiskChange> {
  const { node, directory, records, stop } = context;
  const others = records.map((record) => record.node).filter((name) => name !== node);
  if (hidesLabels(wanted.options) && selinuxMode() === 'enforcing') refuse(storageWithoutLabelsFinding(wanted.device));
  await requireRestartable(others);
  const { device, uuid } = await identifyDisk(wanted, node);
  const disk = { directory, device: wanted.device, fstype: wanted.type, uuid, bytes: device.bytes };
  const mounted = hostMountAt(directory);
  const needsCopy = !(mounted && isMountOf(mounted, device));
  if (needsCopy) await requireSeparateDisks(old, disk, node);
  refuse(...(await trackWait(`the answer of ${others.join(', ')}`, () => askAboutNewDisk(disk, others, stop))));
  if (!needsCopy) return { context, old, wanted, disk, others, size: undefined };
  const content = await withDiskMounted(wanted, () => examineContent(context, wanted));
  return { context, old, wanted, disk, others, ...content };
}

/** Finds the file system on a new disk, which must have this `type` if one is given. @throws Refusal; Failure. */
export async function identifyDisk(
  wanted: { readonly device: string; readonly type: string | undefined },
  node: string,
) {
  const device = wanted.device.startsWith('/dev/') ? blockDevice(wanted.device) : undefined;
  if (!device) throw new Refusal([`${wanted.device} is no block device on ${node}: correct --device, or connect it`]);
  const { type, uuid } = await readFileSystemIdentity(device, Deadline.in(queryMs));
  if (!type || !uuid)
    throw new Refusal([`${wanted.device} has no file system: check that it is the new disk, and make one`]);
  if (type !== (wanted.type ?? type))
    refuse(`${wanted.device} holds ${type}, not ${wanted.type}: correct --device or --fstype`);
  return { device, type, uuid };
}

/** Runs `look` while the disk is mounted at runFiles.newDiskMount, and writes nothing to it. */
export async function withDiskMounted<T>(wanted: FileSystemRequest, look: () => Promise<T>): Promise<T> {
  // Even a read-only mount would replay the journal. Without one, ext4 rejects options such as data=.
  await mountDisk(
    { ...wanted, options: undefined },
    /^(ext[34]|xfs)$/.test(wanted.type) ? ['ro', 'norecovery'] : ['ro'],
  );
  return look().finally(unmountDisks);
}

/** Decides what becomes of the content of the mounted new disk. @throws Refusal. */
export async function examineContent(
  context: SetupContext,
  wanted: FileSystemRequest,
): Promise<Pick<DiskChange, 'size' | 'isNewer' | 'lastUse'>> {
  if (await hasNewerCopy(context, wanted))
    return { size: undefined, isNewer: true, lastUse: await lastUseText(runFiles.newDiskMount) };
  const dataSet = dataSetOnNewDisk(context.set);
  const lastUse = dataSet && (await lastUseText(dataSet));
  const size = await totalSize([context.directory]);
  const free = await freeSpace(runFiles.newDiskMount, Deadline.in(queryMs));
  const reused = await totalSize(reclaimablePaths(context));
  const expectedSpace = { bytes: free.bytes + reused.bytes, inodes: free.inodes && free.inodes + reused.inodes };
  const lack = await spaceProblem({ ...context, directory: wanted.device, expectedSpace }, size);
  if (lack && lastUse)
    refuse(`${wanted.device} holds a copy of the data (${lastUse}), which is never overwritten`, lack);
  refuse(lack);
  return { size, lastUse };
}

/** An owner writes its heartbeat while it serves, and the record when it stops. */
async function lastUseText(directory: string): Promise<string> {
  const owner = await readOwner(directory, Deadline.in(queryMs));
  if (!owner) return 'last served at an unknown time';
  const files = [ownerRecordPath(directory), heartbeatPath(directory, owner.node)];
  const times = files.map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0);
  return `last served by ${owner.node} at ${localTimeText(Math.max(...times) / 1000)}`;
}

/** @throws Refusal unless the cluster could stop and start the management node now, and the other nodes are there. */
export async function requireRestartable(others: readonly string[]): Promise<void> {
  const situation = await readClusterStatus();
  refuseProblems(...restartObstacles({ situation }));
  const unmanaged = situation.allResources.find(({ managed }) => !managed);
  refuse(unmanaged && `Pacemaker does not manage ${unmanaged.id} now, and may have to restart it: end the maintenance`);
  const absent = others.find((node) => !situation.nodes.some(({ name, online }) => name === node && online));
  refuse(absent && `${absent} is offline, so it cannot test the new disk: start the cluster there`);
}

async function requireSeparateDisks(old: FileSystemRequest, disk: NewDisk, node: string): Promise<void> {
  const { directory } = disk;
  refuseProblems(...mountProblems(old, directory, readMounts()));
  const inner = mountsBelow(readMounts(), hostMountAt(directory)?.mountPoint ?? directory).find(
    (one) => !isPseudo(one),
  );
  refuse(inner && `${mountText(inner)} is a mount, whose files would be copied to the new disk: unmount it`);
  const oldDevice = blockDevice(old.device);
  if (oldDevice && (await readFileSystemIdentity(oldDevice, Deadline.in(queryMs))).uuid === disk.uuid)
    refuse(`${disk.device} has the UUID of ${old.device}, so it may be another path to that disk: give an empty one`);
  refuse(await newDiskFault(disk, node));
}

/** Whether the mounted new disk has a newer copy of the data than the shared directory. @throws Refusal if it has any other data. */
export async function hasNewerCopy({ directory, set }: SetupContext, { device }: FileSystemRequest): Promise<boolean> {
  const deadline = Deadline.in(queryMs);
  const names = entriesOf(runFiles.newDiskMount);
  const isUnfinished = names.includes(stagingName(set)) && !entryExists(recordsDirectory(runFiles.newDiskMount));
  if (names.length === 0 || isUnfinished) return false;
  if ((await readManifest(runFiles.newDiskMount, deadline))?.set !== set)
    refuse(`${device} holds other data (${shortListText(names)}): give an empty file system`);
  const [there, here] = [await readOwner(runFiles.newDiskMount, deadline), await readOwner(directory, deadline)];
  const isRefused = isOlderCopy(here, (await lastServed(deadline))?.generation ?? 0);
  // Unless it is refused, a copy without a generation is being served by an earlier release, or has been accepted on purpose.
  if (here?.generation === undefined && !isRefused && there?.generation !== undefined)
    refuse(`${device} may hold newer data than ${directory}: start the management node before you change its disk`);
  return (there?.generation ?? 0) > (here?.generation ?? 0);
}
