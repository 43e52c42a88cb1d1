import { Refusal, refuse } from '../../../changes/runner/refusal';
import { type Step, type StepIo, StepPlan } from '../../../changes/runner/step';
import { entriesOf, unmountDisks } from '../../../changes/transfer/disk-copy';
import { banDisk, deleteDiskConstraints, registerDisk } from '../../../cluster/change/new-disk';
import { enableGroup, writeTargetRole } from '../../../cluster/change/resource-settings';
import { pinStorage, unpinStorage } from '../../../cluster/change/storage-pin';
import { diskId, filesystemId, groupId } from '../../../cluster/configuration/model';
import { type FileSystemRequest, resolveDeviceTag } from '../../../cluster/configuration/storage';
import { deviceToGuard } from '../../../cluster/state/disk';
import { type Message, problem, shortListText, toError } from '../../../findings/finding';
import { crmMonCommand } from '../../../findings/remedy';
import { runFiles } from '../../../host/run-state';
import { trackWait } from '../../../host/waiting';
import type { Cluster } from '../../../inspection/facts/cluster';
import { Journal } from '../../../journal/journal';
import { Deadline } from '../../../ocf/deadline';
import type { OptionTexts, ReplacedDisk } from '../../../options';
import { queryCib, runToolOk, waitForIdleCluster } from '../../../pacemaker/access';
import { findResource, isStoppedByRole } from '../../../pacemaker/cib';
import { askAboutNewDisk, newDiskFault } from '../../../readiness/new-disk';
import { nodesRunning, registeredFileSystem } from '../../setup/new-disk/change';
import { identifyDisk, requireRestartable, withDiskMounted } from '../../setup/new-disk/preflight';
import { disableGroup, type GroupContext, hasDataSteps, outageText } from './group';
import { type DataSetPaths, findOldData } from './old-data';
import type { RestoreDetails, RestoreSource } from './source';

// `restore --device NEW` on a registered pair. The old disk may hang, so nothing here reads it or the shared directory.

/** Longer than the stops of all resources and a fencing together, ms. */
const settleMs = 1_200_000;
const queryMs = 60_000;

/** The disk that --device replaces, if any. A new disk may have the name of the lost one, which then is not mounted. @throws Refusal. */
export async function replacedDisk(given: OptionTexts, { cib, node }: Cluster): Promise<ReplacedDisk | undefined> {
  const old = await registeredFileSystem();
  if (!old || given.device === undefined) return undefined;
  const { device } = resolveDeviceTag({ device: given.device, type: old.type });
  const isGuarded = deviceToGuard(cib) !== undefined;
  if (device === old.device && (!isGuarded || (await nodesRunning(filesystemId)).length > 0)) return undefined;
  if (!isGuarded)
    refuse(`--device replaces only a disk that ${diskId} guards: see "Destroyed storage" in docs/guide/restoring.md`);
  const { type } = await identifyDisk({ device, type: given.fstype }, node);
  // The options of one type of file system may keep another from being mounted.
  const options = given.mountOptions ?? (type === old.type ? old.options : undefined);
  return { old, wanted: { device, type, ...(options && { options }) } };
}

/** Checks that the hosts can use the new disk, and that it is empty but for the paths that are `kept`. @throws Refusal; Failure. */
export async function examineEmptyDisk(
  wanted: FileSystemRequest,
  source: RestoreSource,
  paths: DataSetPaths,
  { node, situation, clusterNodes }: Cluster,
  stop: AbortSignal,
): Promise<{ kept: readonly string[]; warnings: string[] }> {
  await requireRestartable([]);
  await unmountDisks();
  const { uuid, device } = await identifyDisk(wanted, node);
  const disk = { directory: paths.directory, device: wanted.device, fstype: wanted.type, uuid, bytes: device.bytes };
  refuse(await newDiskFault(disk, node));
  const kept = await withDiskMounted(wanted, async () => {
    const directory = runFiles.newDiskMount;
    const found = await findOldData(source, { ...paths, directory }, Deadline.in(queryMs));
    const isHarmless = (name: string) => name === '.xcatha' || found.kept.includes(`/${name}`);
    const names = entriesOf(directory).filter((name) => found.inTheWay.length > 0 || !isHarmless(name));
    if (names.length > 0) refuse(`${wanted.device} holds data (${shortListText(names)}): give an empty file system`);
    return found.kept;
  });

  // A host that is off, or that hangs on the old disk, must not prevent the restore.
  const others = clusterNodes.filter((name) => name !== node);
  const online = others.filter((name) => situation.nodes.some((one) => one.name === name && one.online));
  const silent = others.filter((name) => !online.includes(name));
  const ask = () => askAboutNewDisk(disk, online, stop, (name) => void silent.push(name));
  refuse(...(await trackWait(`the answer of ${online.join(', ')}`, ask)));
  return { kept, warnings: silent.map((name) => `${name} has not tested ${wanted.device}: connect it there too`) };
}

interface DiskMemo {
  readonly old: FileSystemRequest;
  readonly node: string;
  /** The resources that the administrator had stopped. */
  readonly disabled: readonly string[];
}

function diskOf({ options }: GroupContext): ReplacedDisk {
  if (!options.restore?.disk) throw new Refusal(['this restore replaces no disk']);
  return options.restore.disk;
}

export const replaceDiskStep: Step<DiskMemo, GroupContext> = {
  id: 'restore-disk',
  name: 'the change of the disk',
  title: (context) => `${context.directory} is on ${diskOf(context).wanted.device}`,
  applies: ({ options }) => options.restore?.disk !== undefined,

  async check(context) {
    if (context.journal.isDone('restore-disk')) return StepPlan.unneeded('the cluster has the new disk');
    const { old, wanted } = diskOf(context);
    const plan = StepPlan.todo(
      outageText(context.options.restore as RestoreDetails),
      `stop ${groupId}, ${filesystemId} and ${diskId}; ${old.device} is left as it is`,
      'a host that cannot release that disk is fenced; if that is this one, run this again afterwards',
      `${diskId} and ${filesystemId}: device=${wanted.device}`,
      `start both on ${context.node}`,
    );
    const warnings: Message[] = [`afterwards, replace ${old.device} if /etc/xcatha.conf names it on either node`];
    return { ...plan, stopsServices: true, warnings: old.device === wanted.device ? [] : warnings };
  },

  async run(work) {
    const { context, memo, note, progress, stop } = work;
    const { node } = context;
    const { old, wanted } = diskOf(context);
    const cib = await queryCib();
    const disabled = [diskId, filesystemId, groupId].filter((id) => isStoppedByRole(findResource(cib, id)));
    await note(memo ?? { old, node, disabled });
    await disableGroup();
    // After a kill or a fencing, the retry timer deletes the ban, and the old disk must not be mounted again then.
    await writeTargetRole(diskId, true, {}, '--force');
    await changeDisk(wanted, node, work);
    for (const id of [diskId, filesystemId]) await writeTargetRole(id, false, {}, '--force');
    progress(`mounting ${wanted.device}`);
    await waitForIdleCluster(settleMs, stop);
    if (!(await nodesRunning(filesystemId)).includes(node))
      throw toError(problem(`the cluster has not mounted ${wanted.device} on ${node}`, crmMonCommand));
    await pinStorage(node);
    await deleteDiskConstraints();
  },

  async undo({ memo: { old, node, disabled }, progress }) {
    if (hasDataSteps() || Journal.read()?.entry('stop-group'))
      throw new Error('the new disk stays until the other steps are rolled back');
    const present = await registeredFileSystem();
    if (!present) throw new Error(`the cluster does not say what ${filesystemId} mounts`);
    for (const id of disabled) await writeTargetRole(id, true, {}, '--force');
    if (JSON.stringify(present) !== JSON.stringify(old)) await changeDisk(old, node, { progress });
    if (!disabled.includes(diskId)) await writeTargetRole(diskId, false, {}, '--force');
    await deleteDiskConstraints();
    await unpinStorage(node);
    if (!disabled.includes(groupId)) await enableGroup(groupId);
  },
};

/** Gives the resources another disk, once no node has the present one, and forgets their failures. @throws Error. */
async function changeDisk(
  filesystem: FileSystemRequest,
  node: string,
  { progress, stop }: Pick<StepIo, 'progress'> & Partial<Pick<StepIo, 'stop'>>,
): Promise<void> {
  progress('waiting until the cluster has released the disk');
  await banDisk(node);
  await waitForIdleCluster(settleMs, stop);
  stop?.throwIfAborted();
  const [holder] = [...(await nodesRunning(filesystemId)), ...(await nodesRunning(diskId))];
  if (holder !== undefined) throw new Error(`${holder} has not released the disk: reboot or fence that host`);
  await registerDisk(filesystem);
  for (const id of [diskId, filesystemId]) await runToolOk('crm_resource', ['--cleanup', '--resource', id], {});
}
