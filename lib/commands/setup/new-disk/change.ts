import { errorToRefusal, Refusal, refuse } from '../../../changes/runner/refusal';
import { hasWork, performUnjournaled } from '../../../changes/runner/runner';
import { type PreparationStep, type StepIo, StepPlan } from '../../../changes/runner/step';
import { finishDiskCopy, mountDisk, preCopyDisk, unmountDisks } from '../../../changes/transfer/disk-copy';
import { outageEstimateText, sizeText } from '../../../changes/transfer/space';
import { banDisk, deleteDiskConstraints, registerDisk } from '../../../cluster/change/new-disk';
import { diskId, filesystemId, groupId } from '../../../cluster/configuration/model';
import { type FileSystemRequest, parseFileSystem } from '../../../cluster/configuration/storage';
import { deviceToGuard } from '../../../cluster/state/disk';
import { readClusterStatus } from '../../../cluster/state/status';
import { shortListText } from '../../../findings/finding';
import { servedTrees } from '../../../inspection/facts/selinux';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import type { SetupOptions } from '../../../options';
import { queryCib, runToolOk, thisNode, waitForIdleCluster } from '../../../pacemaker/access';
import { findResource, nvpairValues } from '../../../pacemaker/cib';
import { askAboutNewDisk } from '../../../readiness/new-disk';
import { updateGuard } from '../../../resources/shared-data/disk-guard';
import { relabel } from '../../../xcat/labels';
import { isSetUp } from '../../../xcat/records/local-data-set';
import { putNodeRecord } from '../node-records';
import type { PreparedSetup } from '../setup';
import { joinPlanApartFromHostFacts } from '../steps/join';
import { endAbandonedChange } from './abandoned';
import { type DiskChange, examineNewDisk, hasNewerCopy, requireRestartable } from './preflight';

// Moves a running pair to another shared disk (--device NEW). The old disk stays registered until the copy is complete, so a run that ends
// early leaves the pair on that one, and has nothing to roll back.

/** Longer than the stops or starts of all resources together, ms. */
const settleMs = 900_000;
const restartSeconds = 15;

type Preparation = (options: SetupOptions) => Promise<PreparedSetup | PreparationStep>;
/** Returns once xCAT runs no command that the restart would cut off. */
type RequestWait = (io: Pick<StepIo, 'say' | 'stop'>) => Promise<void>;

/** What fs-xcat mounts, if this node is set up. */
export async function registeredFileSystem(): Promise<FileSystemRequest | undefined> {
  const cib = isSetUp() ? await queryCib().catch(() => undefined) : undefined;
  const resource = cib && findResource(cib, filesystemId);
  const { device, fstype, options } = resource ? nvpairValues(resource, 'instance_attributes') : {};
  return parseFileSystem({ device, fstype, mountOptions: options });
}

/** Plans the change if the options name another device than the registered one. Otherwise it is the set-up's `prepare`. @throws Refusal. */
export async function prepareDiskChange(
  options: SetupOptions,
  prepare: Preparation,
  awaitRequests: RequestWait,
): ReturnType<Preparation> {
  const [old, wanted] = [await registeredFileSystem(), parseFileSystem(options)];
  if (!old || !wanted || old.device === wanted.device) return prepare(options);
  try {
    if (await endAbandonedChange()) await waitForIdleCluster(settleMs);
    const guide = 'see "Moving to other storage" in docs/guide/storage.md';
    if (!deviceToGuard(await queryCib())) refuse(`--device replaces only a disk that ${diskId} guards: ${guide}`);
    const [holder] = await nodesRunning(filesystemId);
    if (!holder)
      refuse(
        `${filesystemId} does not run: start it or, if ${old.device} is lost, give --device to xcatha-setup restore`,
      );
    if (holder !== (await thisNode()))
      refuse(`the disk can only be changed where it is mounted: run this on ${holder}`);
    const { device, fstype, mountOptions, ...rest } = options;
    const others = await prepare(rest);
    if ('perform' in others) throw otherChangesRefusal([others]);
    const ofJoin = await joinPlanApartFromHostFacts(others.context);
    const pending = others.checked.map((one) => (one.step.id === 'join' ? { ...one, finding: ofJoin } : one));
    if (hasWork(pending)) throw otherChangesRefusal(pending);
    return stepOf(await examineNewDisk(others.context, old, wanted), awaitRequests);
  } catch (error) {
    throw errorToRefusal(error);
  }
}

function otherChangesRefusal(steps: readonly { readonly finding: StepPlan }[]): Refusal {
  const changes = steps.flatMap(({ finding }) => (finding.state === 'todo' ? finding.plan : []));
  return new Refusal([
    `the pair has other changes to make (${shortListText(changes)}): first run xcatha-setup without --device`,
  ]);
}

export async function nodesRunning(resource: string): Promise<readonly string[]> {
  return (await readClusterStatus()).allResources.find(({ id }) => id === resource)?.nodes ?? [];
}

function stepOf(change: DiskChange, awaitRequests: RequestWait): PreparationStep {
  const { context, old, wanted, size, lastUse } = change;
  const title = `${context.directory} is on ${wanted.device}`;
  const plan = StepPlan.todo(
    ...(size && lastUse
      ? [`set aside the data on ${wanted.device} (${lastUse}): it is kept whole in before-copy.TIME, and is not served`]
      : []),
    ...(size ? [`copy ${sizeText(size)} to ${wanted.device} while xCAT runs`] : []),
    ...(change.isNewer ? [`copy nothing, since ${wanted.device} has newer data (${lastUse}) than ${old.device}`] : []),
    `stop all services for ${outageEstimateText(restartSeconds, size, context.options.checksum)}`,
    ...(size ? [`copy the last changes; ${old.device} is left as it is`] : []),
    `${diskId} and ${filesystemId}: device=${wanted.device}`,
  );
  return {
    id: 'new-disk',
    title,
    finding: { ...plan, stopsServices: true },
    node: context.node,
    conclusion: `afterwards, replace ${old.device} if /etc/xcatha.conf names it on either node, and make a new backup`,
    perform: (reporter, stop) =>
      performUnjournaled(title, reporter, stop, (io) => changeDisk(change, awaitRequests, io)),
    abandon: async (refusal) => refusal,
  };
}

async function changeDisk(change: DiskChange, awaitRequests: RequestWait, io: StepIo): Promise<void> {
  const { context, old, wanted, disk, others, size } = change;
  let isRegistered = false;
  try {
    if (size) await copyWhileServing(change, io);
    await awaitRequests(io);
    await stopDisk(context.node, io);
    if (size) await finishDiskCopy(old, context, io);
    await unmountDisks();
    io.stop.throwIfAborted();
    await registerDisk(wanted);
    isRegistered = true;
    if (change.isNewer) await runToolOk('crm_resource', ['--cleanup', '--resource', groupId], {});
    io.progress(`starting the management node on ${wanted.device}`);
    await waitForIdleCluster(settleMs);
  } catch (error) {
    if (isRegistered) io.warn(`the pair has the new disk ${wanted.device}: see xcatha-setup status`);
    else io.warn(`the pair stays on ${old.device}; the same command continues the copy`);
    // A refusal would say that nothing was changed.
    throw error instanceof Refusal ? new Error(error.message) : error;
  } finally {
    await deleteDiskConstraints().finally(unmountDisks);
  }
  await updateGuard(wanted.device, Deadline.in(settleMs));
  if (context.activeOn !== undefined && (await readClusterStatus()).activeNode !== context.node)
    throw new Error(`the pair has the new disk, but does not run on ${context.node}: see xcatha-setup status`);
  if ((await nodesRunning(filesystemId)).includes(context.node)) {
    for (const record of context.records)
      await putNodeRecord(context.directory, record.node, { ...record, filesystem: wanted });
    await relabel(servedTrees(context.directory, context.attachments), io.warn);
  }
  // A node updates its guard before it answers.
  io.progress(`waiting until ${others.join(', ')} guards ${wanted.device}`);
  for (const fault of await askAboutNewDisk(disk, others, io.stop)) io.warn(fault);
}

async function copyWhileServing({ context, wanted, lastUse }: DiskChange, io: StepIo): Promise<void> {
  await mountDisk(wanted);
  // The journal may have held more than the preflight saw.
  if (await hasNewerCopy(context, wanted)) throw new Error(`${wanted.device} holds newer data: run the command again`);
  await preCopyDisk(wanted, context, io);
  if (lastUse) io.say(`the data that ${wanted.device} had is kept there, in before-copy.TIME`);
}

/** Returns once no node has the old disk mounted. */
async function stopDisk(node: string, { progress, stop }: StepIo): Promise<void> {
  await requireRestartable([]);
  if (!(await nodesRunning(filesystemId)).includes(node)) throw new Error(`${filesystemId} has left ${node} meanwhile`);
  progress('stopping the management node');
  await banDisk(node);
  const isStopped = async () => (await nodesRunning(diskId)).length === 0;
  // Waiting for an idle cluster alone would add up to 2 s to the outage.
  const idle = new AbortController();
  void waitForIdleCluster(settleMs, idle.signal).finally(() => idle.abort());
  await waitUntil(() => stop.aborted || idle.signal.aborted || isStopped(), Deadline.in(settleMs), 200);
  idle.abort();
  if (!(await isStopped())) throw new Error(`${diskId} has not stopped: see xcatha-setup status`);
}
