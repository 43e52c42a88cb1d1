import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, statSync } from 'node:fs';
import { OwnerLease } from '../../changes/runner/owner-lease';
import { Refusal } from '../../changes/runner/refusal';
import { askActiveNode } from '../../changes/runner/relay/active-node';
import type { RelayRequests } from '../../changes/runner/relay/protocol';
import { checkPlan, performSteps, undoSteps } from '../../changes/runner/runner';
import { type PreparationStep, type RemovalStep, type Step, StepPlan, type StepRun } from '../../changes/runner/step';
import { leaveSharedDirectory } from '../../changes/transfer/leaving';
import { filesystemId } from '../../cluster/configuration/model';
import { type FileSystemRequest, mountArguments, mountCommand } from '../../cluster/configuration/storage';
import { deleteDataSetProperties, propertySets } from '../../cluster/property-set';
import { findingText } from '../../findings/finding';
import { removeFile, replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { runOk } from '../../host/programs/run';
import { shellWord } from '../../host/programs/shell-word';
import { blockDevice, signaturesOn } from '../../host/storage/block-device';
import { bytesText } from '../../host/storage/directory';
import { type DrbdState, drbdVersion } from '../../host/storage/drbd';
import { fenceHandlers } from '../../host/storage/drbd-configuration';
import { mountAt, readMounts } from '../../host/storage/mounts';
import { Journal } from '../../journal/journal';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { queryCib, runToolOk, thisNode } from '../../pacemaker/access';
import { findResource } from '../../pacemaker/cib';
import { localSetId } from '../../xcat/records/local-data-set';
import type { StorageInputs } from '../feature';
import { demote, drbdadm, forcePrimary, localDrbdState, takeDrbdDown } from './control';
import { createMetadata, dataSetDeviceUuid, eraseMetadata, readDeviceUuid } from './metadata';
import { type DrbdContext, type DrbdSetup, type DrbdUndo, drbdNodes, examineDisk, isMounted } from './preflight';
import { createDrbdRecord, readDrbdRecord, updateDrbdRecord } from './record';
import {
  type DrbdHost,
  drbdResource,
  isWrittenForDataSet,
  parseSecret,
  replaceDisk,
  replacePeer,
  resourceFile,
  resourceText,
} from './resource-file';
import { drbdCloneId, drbdId, drbdObjects, unregisterDrbd } from './resources';

// The nodes share nothing but the CIB at first, so the first node is the one that creates the property set xcatha-drbd, which only one can.
// It formats while DRBD has no connection, works on the disk, and releases it. From then on, only Pacemaker promotes and mounts. Any other
// disk gets new meta-data, which DRBD can only synchronise to.

const connectMs = 90_000;
const stopMs = 600_000;
/** For mkfs, and for an unmount that has to write the page cache. */
const diskMs = 3600_000;
const label = 'xcatha';
/** DRBD takes a secret of up to 63 characters. */
const secretBytes = 24;
const privateMode = 0o600;

/** The part of the context that is known before the shared directory is mounted. */
type DiskContext = Pick<DrbdContext, 'options' | 'node' | 'directory' | 'journal' | 'hold' | 'drbd'>;
type DrbdWork = StepRun<DrbdUndo, DiskContext>;

function setupOf({ drbd: setup }: DiskContext): DrbdSetup {
  if (!setup) throw new Error('--drbd was not given');
  return setup;
}

/** Adds this node's disk to the DRBD resource, and mounts it if the set-up needs to work on it. */
export const drbdStep: Step<DrbdUndo, DiskContext> = {
  id: 'drbd',
  name: 'the DRBD disk',
  title: (context) => `DRBD replicates ${context.options.drbd} for ${context.directory}`,
  applies: (context) => context.drbd !== undefined,

  async check(context) {
    const { directory, journal, node } = context;
    const setup = setupOf(context);
    const { part, disk, filesystem, isBlank, isConfigured, isRegistered, changesPeer } = setup;
    const state = await localDrbdState();
    // Whether a registered resource is up is for Pacemaker to decide.
    const isUp = state ? hasData(state) : isRegistered;
    const isUsable = part === 'member' ? isUp : isMounted(filesystem, directory);
    if (isUsable && isConfigured && !isBlank && !changesPeer && journal.entry('drbd')?.state !== 'begun') {
      const condition = state?.disk === 'Inconsistent' ? 'being synchronised' : (state?.disk ?? 'stopped');
      return StepPlan.done(`${filesystem.device} on ${disk.path} is ${condition}`);
    }
    const plan = StepPlan.todo(...plannedActions(setup, context));
    const warning = `${node} cannot take over until its disk is synchronised; xcatha-setup status shows the progress`;
    return { ...plan, warnings: isBlank && part !== 'first' ? [warning] : [] };
  },

  async run(work) {
    const { context, note } = work;
    const { directory, node } = context;
    const { part, major, filesystem, isBlank, isRegistered, needsFormat } = setupOf(context);
    const memo = await prepareDisk(work);
    if (part === 'first') {
      await forcePrimary(major, needsFormat);
    } else {
      await announceHost(work);
      await drbdadm('adjust');
      if (part === 'second' || isBlank || !hasData(await localDrbdState())) await awaitPeer(work);
    }
    if (needsFormat) {
      await makeFileSystem(filesystem);
      await note({ ...memo, isFormatted: true });
    }
    if (part !== 'member') await mount(filesystem, directory);
    // A start without a disk has failed, and would keep the resource off this node.
    if (isRegistered) await runToolOk('crm_resource', ['--cleanup', '--resource', drbdId, '--node', node], {});
  },

  /** Erases the disk only if this run found it blank, and only while it holds nothing but a copy. */
  async undo({ memo: { set, part, directory, minor, major, blankDisk }, warn }) {
    if (part === 'member' || (await isManagedByCluster(set)))
      return warn('the disk stays in the DRBD resource: it may hold the current data by now');
    await unmount(minor, directory);
    const isOurs = isWrittenForDataSet(readLocalFile(resourceFile), set);
    if (isOurs) await takeDrbdDown();
    if (blankDisk !== undefined && (await hasOwnMetadata(blankDisk, set))) await eraseMetadata(blankDisk, minor, major);
    if (isOurs && (blankDisk !== undefined || part === 'first')) removeFile(resourceFile);
    if (part === 'first') await deleteDataSetProperties(propertySets.drbd, set);
  },
};

/** An earlier release has copied the active node's resource file for all to read, even with a secret in it. */
export const hideDrbdSecretStep: Step = {
  id: 'drbd-secret',
  name: "the mode of DRBD's resource file",
  title: () => `only root can read the shared secret in ${resourceFile}`,
  applies: ({ options }) =>
    options.drbd !== undefined &&
    parseSecret(readLocalFile(resourceFile)) !== undefined &&
    (statSync(resourceFile).mode & 0o077) !== 0,
  check: async () => StepPlan.todo(`chmod 600 ${resourceFile}`),
  run: async () => chmodSync(resourceFile, privateMode),
};

/** The lines of the plan for the step "drbd". */
function plannedActions(setup: DrbdSetup, { node, directory }: DiskContext): string[] {
  const { part, record, disk, filesystem, isBlank, isConfigured, isRegistered, changesPeer, needsFormat } = setup;
  const ends = record.hosts.map(({ ip }) => ip).join(' and ');
  const lines: string[] = [];
  if (needsFormat) lines.push(`record in the cluster that ${node} is the first node`);
  if (!isConfigured)
    lines.push(`write ${resourceFile}: ${disk.path}, replicated between ${ends}, TCP port ${record.port}`);
  if (changesPeer) lines.push(`have the active node enter ${node} in its ${resourceFile}, and adjust DRBD`);
  if (isBlank) lines.push(`create DRBD's metadata on the blank ${disk.real} (${bytesText(disk.bytes)})`);
  lines.push(part === 'first' ? 'make this copy the primary one, unconnected' : `drbdadm adjust ${drbdResource}`);
  if (isBlank && part !== 'first') lines.push('start the full synchronisation from the other node');
  if (needsFormat) lines.push(`format ${filesystem.device} as ${filesystem.type}`);
  if (part !== 'member') lines.push(mountCommand(filesystem, directory));
  if (isRegistered) lines.push(`crm_resource --cleanup --resource ${drbdId} --node ${node}`);
  return lines;
}

/** Writes the record, the resource file and the meta-data, if they are missing. Returns the memo. */
async function prepareDisk({ context, memo: earlier, note }: DrbdWork): Promise<DrbdUndo> {
  const { part, record, disk, major, isBlank, isConfigured, changesPeer } = setupOf(context);
  const { set, minor } = record;
  let memo = earlier ?? { set, part, directory: context.directory, minor, major };
  await note(memo);
  if (part === 'first') {
    const { first, set: stored } = await createDrbdRecord(record);
    if (stored !== set) throw new Error(`${first} has begun a set-up at the same time: let it finish there first`);
  }
  if (drbdVersion() === undefined) await runOk('modprobe', ['drbd']);
  if (!isConfigured || changesPeer) await replaceFile(resourceFile, ownResourceText(context), privateMode);
  if (!isBlank) return memo;
  // Check the disk again, since the plan may have waited a long time for confirmation.
  const { problem } = await examineDisk(disk.path, disk, set, memo.blankDisk);
  if (problem) throw new Error(findingText(problem));
  memo = { ...memo, blankDisk: disk.path };
  await note(memo);
  await createMetadata(disk.path, minor, major, set);
  return memo;
}

/**
 * Returns this node's resource file. A new host starts from the active node's file, which keeps the site's changes, provided that it is for
 * the same data set and DRBD version. Otherwise it takes only the shared secret from there.
 */
export function ownResourceText(context: DiskContext): string {
  const { part, record, disk, major, changesPeer, activeFile } = setupOf(context);
  const fits = isWrittenForDataSet(activeFile, record.set) && activeFile?.includes(fenceHandlers(major)[0]);
  const text = readLocalFile(resourceFile) ?? (fits ? activeFile : undefined);
  if (!text) {
    const makesSecret = part === 'first' && record.isAuthenticated;
    const secret = makesSecret ? randomBytes(secretBytes).toString('hex') : parseSecret(activeFile);
    return resourceText(record.set, record, disk.path, major, secret);
  }
  const { survivor, peer } = survivorAndPeer(context);
  return replaceDisk(changesPeer ? replacePeer(text, survivor, peer) : text, disk.path);
}

/** Returns the other node as `survivor` and this one as `peer`. */
function survivorAndPeer(context: DiskContext): { readonly survivor: string; readonly peer: DrbdHost } {
  const { hosts } = setupOf(context).record;
  const [peer, other] = (hosts[0]?.node === context.node ? hosts : hosts.toReversed()) as [DrbdHost, DrbdHost];
  return { survivor: other.node, peer };
}

/** Has the active node replicate to this host. The record is updated last, so that a killed run asks again. */
async function announceHost({ context }: DrbdWork): Promise<void> {
  const { record, changesPeer } = setupOf(context);
  if (!changesPeer) return;
  await askActiveNode(context.node, 'replicate', survivorAndPeer(context));
  await updateDrbdRecord(record);
}

/** The active node's side of `announceHost`. `node` is the one that asks. */
export async function addReplacementPeer(node: string, { survivor, peer }: RelayRequests['replicate']): Promise<void> {
  if (peer.node !== node || survivor === node || survivor !== (await thisNode()))
    throw new Error(`${node} can only make itself the DRBD peer of the active node`);
  await replaceFile(resourceFile, replacePeer(readLocalFile(resourceFile) ?? '', survivor, peer));
  await drbdadm('adjust');
}

/** Whether the disk is attached, and has a whole copy or is receiving one. */
function hasData(state: DrbdState | undefined): boolean {
  if (state?.disk === 'Inconsistent') return state.peers.some(({ disk }) => disk === 'UpToDate');
  return state !== undefined && state.disk !== 'Diskless';
}

/** Waits until this node has access to the data. */
async function awaitPeer({ context, progress, stop }: DrbdWork): Promise<void> {
  const { record, isRegistered } = setupOf(context);
  const other = record.hosts.find(({ node }) => node !== context.node);
  const peer = async () => (await localDrbdState())?.peers.find(({ disk }) => disk === 'UpToDate');
  progress(`connecting to ${other?.node}`);
  await waitUntil(async () => stop.aborted || (await peer()) !== undefined, Deadline.in(connectMs), 1000);
  if (!(await peer())) {
    const there = isRegistered ? `see drbdadm status there` : 'if it has rebooted, run xcatha-setup there again';
    throw new Error(
      `DRBD has no connection to up-to-date data on ${other?.node} (${other?.ip}): open TCP port ${record.port} on both nodes; ${there}; dmesg has DRBD's messages`,
    );
  }
}

/** Creates the file system. It overwrites only one left by a killed attempt, recognized by its label. */
async function makeFileSystem({ type, device }: FileSystemRequest): Promise<void> {
  const foreign = (await signaturesOn(device)).find((signature) => signature.label !== label);
  if (foreign) throw new Error(`${device} has the signature of ${foreign.type}, which the set-up did not create`);
  // Discarding blocks is slow through DRBD, and useless before a full synchronisation.
  const ofType = type === 'xfs' ? ['-f', '-K'] : ['-F', '-E', 'nodiscard'];
  await runOk(`mkfs.${type}`, ['-q', ...ofType, '-L', label, device], { timeoutMs: diskMs });
}

async function mount(filesystem: FileSystemRequest, directory: string): Promise<void> {
  if (isMounted(filesystem, directory)) return;
  await drbdadm('primary');
  mkdirSync(directory, { recursive: true, mode: 0o755 });
  await runOk('mount', mountArguments(filesystem, directory), { timeoutMs: diskMs });
}

async function unmount(minor: number, directory: string): Promise<void> {
  if (isMounted({ device: `/dev/drbd${minor}` }, directory)) await runOk('umount', [directory], { timeoutMs: diskMs });
}

/** Whether the DRBD resource of this data set is registered in Pacemaker. @throws Failure `cluster-down`. */
async function isManagedByCluster(set: string): Promise<boolean> {
  const cib = await queryCib();
  return readDrbdRecord(cib)?.set === set && findResource(cib, drbdCloneId) !== undefined;
}

/**
 * Whether the disk has this set-up's meta-data. The UUID is missing if the run was killed just after create-md; the disk then holds nothing
 * else.
 */
async function hasOwnMetadata(path: string, set: string): Promise<boolean> {
  const disk = blockDevice(path);
  const uuid = disk && readDeviceUuid(disk.real, disk.bytes);
  if (uuid === undefined) return false;
  return uuid === dataSetDeviceUuid(set) || (await signaturesOn(path)).every(({ type }) => type === 'drbd');
}

/** Hands the disk over to Pacemaker. */
export const handOverDrbdStep: Step<
  {
    readonly set: string;
    readonly filesystem: FileSystemRequest;
    readonly directory: string;
    /** The major version of the kernel module, on the first node only. */
    readonly major?: number;
  },
  DrbdContext
> = {
  id: 'drbd-release',
  name: 'the release of the DRBD disk',
  title: ({ directory }) => `${directory} is unmounted, for the cluster to mount`,
  applies: ({ drbd: setup }) => setup !== undefined && setup.part !== 'member',

  async check(context) {
    const connect = setupOf(context).part === 'first' ? [`drbdadm adjust ${drbdResource}`] : [];
    return StepPlan.todo(`umount ${shellWord(context.directory)}`, `drbdadm secondary ${drbdResource}`, ...connect);
  },

  async run({ context, note }) {
    const { directory } = context;
    const { part, record, filesystem, major } = setupOf(context);
    await note({ set: record.set, filesystem, directory, ...(part === 'first' && { major }) });
    await unmount(record.minor, directory);
    await demote();
    if (part !== 'first') return;
    await drbdadm('adjust');
    await updateDrbdRecord({ ...record, isReady: true });
  },

  /** Mounts the disk again, because the earlier steps need the shared directory for their rollback. */
  async undo({ memo: { set, filesystem, directory, major }, warn }) {
    if ((await isManagedByCluster(set)) || isMounted(filesystem, directory)) return;
    try {
      if (major !== undefined) await forcePrimary(major, false);
      await mount(filesystem, directory);
    } catch (error) {
      warn(`${directory}: ${errorText(error)}`);
    }
  },
};

/** Takes DRBD out of the cluster and off this node. The disk keeps its data and its meta-data. */
export const removeDrbdStep: RemovalStep = {
  id: 'remove-drbd',
  title: ({ node }) => `DRBD is stopped and unconfigured on ${node}; its disk keeps the data`,
  applies: ({ journal }) => (journal.options.drbd ?? journal.pastMemo('drbd')) !== undefined,

  async check({ set, directory, takesData, withoutStorage }) {
    const cib = await queryCib();
    const objects = readDrbdRecord(cib)?.set === set ? drbdObjects(cib) : [];
    const isReachable = takesData || withoutStorage || mountAt(readMounts(), directory) !== undefined;
    if (objects.length > 0 && !isReachable) {
      return StepPlan.impossible(
        `the cluster still has ${filesystemId}: finish xcatha-setup remove on the node that has ${directory} mounted first; start ${filesystemId} if it is stopped`,
      );
    }
    if (!isReachable && (await localDrbdState())?.peers.some(({ role }) => role === 'Primary'))
      return StepPlan.impossible('the other node has the DRBD disk in use: let xcatha-setup finish there first');
    const ids = objects.map(({ attributes }) => attributes.id).join(', ');
    return StepPlan.todo(
      ...(objects.length > 0 ? [`stop ${drbdCloneId}`, `delete ${ids}`] : []),
      `drbdadm down ${drbdResource}; remove ${resourceFile}`,
      diskNotice,
    );
  },

  async run({ context, say }) {
    const { set, directory, journal } = context;
    await leaveSharedDirectory(context);
    if (await isManagedByCluster(set)) await unregisterDrbd(Deadline.in(stopMs));
    await deleteDataSetProperties(propertySets.drbd, set);
    await unmount(journal.pastMemo<DrbdUndo>('drbd')?.minor ?? 0, directory);
    await takeDrbdDown();
    removeFile(resourceFile);
    say(diskNotice);
  },
};

const diskNotice = 'the DRBD disk keeps its copy of the data: erase it once you no longer need that';

/** Returns the step "drbd" as a preliminary step. @throws Refusal. */
export async function preliminaryDrbdStep(setup: DrbdSetup, survey: StorageInputs, log: Log): Promise<PreparationStep> {
  const { options, earlier } = survey;
  const { node } = survey.cluster;
  const { directory } = options;
  const former = localSetId() === undefined ? undefined : earlier;
  // The other options cannot be compared with the data set from here, so a node that is set up keeps the ones that it has.
  const kept = { ...(former?.options ?? options), ...(options.drbd && { drbd: options.drbd }) };
  const journal = earlier?.unfinished
    ? earlier
    : Journal.begin({ options: kept, mode: 'join', node, set: setup.record.set }, former);
  const context: DiskContext = {
    options,
    node,
    directory,
    journal,
    drbd: setup,
    hold: new OwnerLease(directory, node, log),
  };
  const checked = await checkPlan([drbdStep], context);
  const isAlone = (): boolean => journal.entries.every(({ step }) => step === drbdStep.id);
  return {
    id: drbdStep.id,
    title: drbdStep.title(context),
    finding: checked[0]?.finding ?? StepPlan.done(''),
    node,
    conclusion: setup.part === 'member' ? conclusionOf(context, setup) : undefined,
    async perform(reporter, stop) {
      await performSteps(checked, context, reporter, stop, isAlone());
      if (setup.part === 'member' && (isAlone() || journal.isDone('join'))) await journal.complete();
    },
    async abandon(refusal, reporter) {
      const leftovers = isAlone() ? await undoSteps([drbdStep], journal, reporter) : [];
      return new Refusal([...refusal.problems, ...leftovers]);
    },
  };
}

function conclusionOf({ node, directory }: DiskContext, { record, isRegistered }: DrbdSetup): string {
  if (!isRegistered) {
    const other = drbdNodes(record).filter((name) => name !== node);
    return `xCAT, DNS and DHCP are off until ${other} has been set up too: run xcatha-setup there`;
  }
  if (localSetId() !== undefined)
    return `only the disk was examined, because ${directory} is not mounted here: run xcatha-setup again when the management node runs`;
  return `${node} has not joined the data set yet, because ${directory} is not mounted here and the management node does not run: run xcatha-setup again when it does`;
}
