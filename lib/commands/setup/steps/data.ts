import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isAwaitingNodes } from '../../../changes/runner/membership';
import { attachmentPaths, type SetupContext, type Step, StepPlan, type StepRun } from '../../../changes/runner/step';
import { walkTimeoutMs } from '../../../changes/transfer/changed-files';
import { finishCopy, killOrphanCopies } from '../../../changes/transfer/copy';
import {
  existsOnStorage,
  flushStorage,
  makeParents,
  moveTree,
  removeEmptyParents,
  removeFromStorage,
} from '../../../changes/transfer/file-operations';
import { frozenMountProblems } from '../../../changes/transfer/frozen-mounts';
import { mountPlanLines, rsyncPaths } from '../../../changes/transfer/plan-lines';
import { rsyncCopyFlags } from '../../../changes/transfer/rsync';
import { localSize, outageEstimateText, sizeText, spaceProblem } from '../../../changes/transfer/space';
import {
  incomingCopy,
  incomingDirectory,
  preCopyToStaging,
  removeStagingDirectory,
} from '../../../changes/transfer/staging';
import { excludeFromRollback, recordBaseline } from '../../../changes/transfer/switch/baseline';
import { recordLocalBaseline } from '../../../changes/transfer/switch/hidden-writes';
import {
  requireNoWriters,
  unmanagedWriters,
  writerProblems,
  writerWaitMs,
} from '../../../changes/transfer/switch/writers';
import { runningSiteUnits, startUnits, stopUnits } from '../../../features/units/steps';
import { problem } from '../../../findings/finding';
import { remedy, rollbackCmd } from '../../../findings/remedy';
import { stepTextWidth, wrap } from '../../../findings/render';
import { resolveLinks } from '../../../host/files/atomic-file';
import { pauseLoggers, resumeLoggers } from '../../../host/programs/loggers';
import { run, runOk } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { fileTreeAt } from '../../../host/storage/local-tree';
import {
  fileSystemAdvice,
  fileSystemProblem,
  isSmb,
  isSoftNfs,
  readMounts,
  resolveMount,
} from '../../../host/storage/mounts';
import {
  type AttachMode,
  detachedPaths,
  originalPath,
  type SharedPath,
  sharedPathState,
} from '../../../host/storage/shared-path';
import { whyPathCannotBeShared } from '../../../inspection/facts/local-path';
import { inventoryText, localSiteTable } from '../../../inspection/facts/local-xcat';
import { findOwnersCommand, parseOwners } from '../../../inspection/facts/node-differences';
import {
  networkServices,
  runningServices,
  servicesWritingTo,
  startTftp,
  stopServices,
  stopTftp,
} from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { errorText, Failure } from '../../../ocf/failure';
import { savedStateDirectory } from '../../../resources/saved-state/saved-state';
import { unitsOf } from '../../../resources/services/catalogue';
import { daemonConfigs } from '../../../resources/services/data/daemon-configs';
import { sharedServiceDirectories } from '../../../resources/services/data/directories';
import { xcatdRunsTftp } from '../../../resources/services/xcatd/service';
import { nodeOwnerId, readOwner, releaseOwnership } from '../../../resources/shared-data/owner';
import { reserveDirectory } from '../../../resources/shared-data/reserve';
import type { SiteTable } from '../../../xcat/client';
import { standardPaths, toSharedPaths, xcatdUnit } from '../../../xcat/layout';
import { forgetBaselines } from '../../../xcat/records/baselines';
import { type DataSetOrigin, dataSetOriginFile } from '../../../xcat/records/data-set-origin';
import { type Manifest, manifestFile, removedManifestFile } from '../../../xcat/records/manifest';
import { stopTestedServer, testStoppedServer } from '../database-preflight';
import { mergeablePaths, mergeToLocal, pathsToCheckForWriters, writerFinder } from './merge-writes';

const hostOperationMs = 15_000;
/** How long the set-up stops xcatd, apart from the last pass of the copy, and the network services. */
const outageSeconds = { xcatd: 30, network: 15 };

interface PreCopyMemo {
  readonly directory: string;
  readonly node: string;
  /** A rollback erases the whole file system. */
  readonly isOnDrbd?: true;
  /** A database server that was started only to test access to it. */
  readonly testedUnit?: string;
}

export interface DataUndo extends PreCopyMemo {
  /** Units that ran before the set-up. */
  readonly running: readonly string[];
  /** Paths whose copy has been, or is being, moved into place. */
  readonly moved: readonly string[];
  /** The undo of the step "pre-copy" follows. A restore and earlier releases lack that step. */
  readonly isPreCopied?: true;
}

/** Copies the bulk of the data to the staging directory, before anything on this node is changed. */
export const preCopyDataStep: Step<PreCopyMemo> = {
  id: 'pre-copy',
  name: 'the first copy',
  title: ({ directory }) => `most of the data is copied to ${directory} while xCAT runs`,
  applies: ({ mode }) => mode === 'create',

  async check(context) {
    const { directory, node, attachments, manifest, journal, options } = context;
    if (manifest || journal.isDone('data') || movedPaths(context).length > 0)
      return StepPlan.done('copied by an earlier run');
    const size = await localSize(attachments);
    const shortage = await spaceProblem(context, size);
    if (shortage) return StepPlan.impossible(shortage);
    const ofXcatd = outageEstimateText(outageSeconds.xcatd, size, options.checksum);
    return StepPlan.todo(
      `copy ${sizeText(size)} to ${incomingDirectory(directory, node)}, while all services run`,
      isAwaitingNodes(context)
        ? 'then all services are down until the last node is set up; --serve-at-once avoids that'
        : `then xcatd is down for ${ofXcatd} in all, and DNS, DHCP, TFTP and HTTP for ${outageEstimateText(outageSeconds.network)}`,
    );
  },

  async run(work) {
    const memo = work.memo ?? placeOf(work.context);
    await work.note(memo);
    await testStoppedServer(work, memo).catch((error: unknown) => {
      // It may need the virtual address to start. The step "data" tests it again.
      if (!(error instanceof Failure && error.id === 'unit-start')) throw error;
    });
    await work.context.hold.take();
    await preCopyToStaging(work.context.attachments, work);
    await requireNoWriters(writerFinder(work.context), writerWaitMs.afterCopy, work);
  },

  async undo({ memo, warn }) {
    const { directory, node } = memo;
    await killOrphanCopies(incomingDirectory(directory, node));
    if (memo.testedUnit !== undefined) await stopTestedServer(memo.testedUnit);
    await releaseOwnership(directory, nodeOwnerId(node), Deadline.in(hostOperationMs));
    await warnOfKeptCopy(memo, warn);
  },
};

/** Stops xCAT, and completes the copy of its data in the shared directory, either wholly or not at all. */
export const copyDataStep: Step<DataUndo> = {
  id: 'data',
  name: 'the data on the shared directory',
  title: ({ directory }) => `xCAT's data is on ${directory}`,

  async check(context) {
    const { directory, node, attachments, manifest, records, journal } = context;
    const joined = records.map((record) => record.node).join(', ');
    if (manifest) {
      // Detect these now, rather than when the management node has to start here.
      const obstacles = attachments.flatMap(
        (attachment) => whyPathCannotBeShared(attachment, context.registeredAttach ?? context.attach) ?? [],
      );
      const soft = context.isNew && !context.relayed ? softMountProblem(context) : undefined;
      if (soft) obstacles.push(soft);
      if (obstacles.length > 0) return StepPlan.impossible(...obstacles);
      return StepPlan.done(`data set ${manifest.set}${joined && `, joined by ${joined}`}`);
    }
    if (journal.isDone('data')) return checkCopy(context);
    // The paths of --share are left to the step "shares", which gives different advice about their writers.
    const places = pathsToCheckForWriters(context).filter((path) => !context.shares.includes(path));
    const checkResults = [
      unusableProblem(context),
      softMountProblem(context),
      ...(context.options.restore ? [] : await frozenMountProblems(attachmentPaths(context))),
      ...attachments.map((attachment) => attachProblem(attachment, context.attach)),
      ownerProblem(context),
      await foreignDataProblem(context),
      ...(await writerProblems(() => unmanagedWriters(places, context))),
    ];
    const problems = checkResults.filter((problem) => problem !== undefined);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const flags = [...rsyncCopyFlags([directory]), '--delete'].map((flag) => (flag.includes(' ') ? `'${flag}'` : flag));
    const running = runningServices(context.database);
    const writing = servicesWritingTo(attachmentPaths(context), await localSiteTable()).flatMap(unitsOf);
    const plan = StepPlan.todo(
      ...wrap(`use the xCAT data of ${node}: ${inventoryText(context.inventory)}`, '', stepTextWidth),
      'stop xcatd, its database and the consoles for the last pass',
      ...writing
        .filter((unit) => running.includes(unit))
        .map((unit) => `stop ${unit} too, for as long as xcatd: it writes to the copied paths`),
      ...(await runningSiteUnits(context)).toReversed().map((unit) => `systemctl stop ${unit}`),
      ...attachments.map(
        ({ path, source }) =>
          `rsync ${flags.join(' ')} ${rsyncPaths(path, source)} (via ${incomingDirectory(directory, node)})`,
      ),
      ...attachments.flatMap(({ path }) => mountPlanLines(path)),
      `write ${directory}/.xcatha/manifest.json`,
    );
    return { ...plan, stopsXcatd: true };
  },

  async run(work) {
    const { context, note } = work;
    const { directory, node, attachments, hold, journal } = context;
    const incoming = incomingDirectory(directory, node);
    const running = [...runningServices(context.database), ...(await runningSiteUnits(context))];
    const memo: DataUndo = work.memo ?? {
      ...placeOf(context),
      running,
      moved: [],
      ...(journal.entry('pre-copy') && { isPreCopied: true }),
    };
    await note(memo);
    await testStoppedServer(work, memo);
    await hold.take();
    const origin = await originOf(work);
    const site = await localSiteTable();
    const merged = await mergeablePaths(context);
    if (memo.moved.length === 0) await preCopyToStaging(attachments, work);
    await requireNoWriters(writerFinder(context), writerWaitMs.serving, work);
    await hold.require();
    await stopWriters(site, work);
    await finishAll(work, memo, merged).finally(() => resumeLoggers(Deadline.in(hostOperationMs)));
    const configurationFiles = daemonConfigs(site).flatMap(({ files }) => [...files.keys()].map(resolveLinks));
    // The step "service-data" rewrites these.
    excludeFromRollback(attachments, configurationFiles);
    const moved: string[] = [...memo.moved];
    for (const { path, source } of attachments) {
      await hold.require();
      if (await existsOnStorage(directory, source)) continue;
      moved.push(path);
      await note({ ...memo, moved });
      await makeParents(path, directory);
      await moveTree(join(incoming, path), source);
    }
    await removeStagingDirectory(attachmentPaths(context), incoming);
    await dataSetOriginFile(directory).write(origin, Deadline.in(hostOperationMs));
    await flushStorage(directory);
    await hold.require();
    // Remove the saved state of a former data set that was copied back from this directory.
    await removeFromStorage(savedStateDirectory(directory));
    await manifestFile(directory).write({ ...newManifest(context), unfinishedOn: node }, Deadline.in(hostOperationMs));
  },

  /**
   * The services are started first: they do not need the storage, which may be the cause of the failure. The copy is kept aside for
   * the next attempt.
   */
  async undo({ memo, warn }) {
    const { directory, node, running, moved } = memo;
    const incoming = incomingDirectory(directory, node);
    const busy = toSharedPaths(directory, moved).find((attachment) => sharedPathState(attachment) === 'attached');
    if (busy) throw new Error(`${busy.path} is still attached to the shared directory`);
    await killOrphanCopies(incoming);
    await resumeLoggers(Deadline.in(hostOperationMs));
    await stopTftp();
    if (memo.testedUnit !== undefined) await stopTestedServer(memo.testedUnit);
    await startUnits(running, warn);
    if (!(await isDataCreatedHere(memo))) return forgetBaselines();
    await mergeToLocal(directory, moved, warn);
    forgetBaselines();
    await removeFromStorage(manifestFile(directory).path);
    await removeFromStorage(dataSetOriginFile(directory).path);
    await removeFromStorage(reserveDirectory(directory));
    for (const path of [...moved].reverse()) {
      const source = `${directory}${path}`;
      if (await existsOnStorage(directory, source)) await moveTree(source, join(incoming, path));
      await removeEmptyParents(path, directory);
    }
    if (!memo.isPreCopied) await warnOfKeptCopy(memo, warn);
  },
};

function placeOf({ directory, node, options }: SetupContext): PreCopyMemo {
  return { directory, node, ...(options.drbd !== undefined && { isOnDrbd: true }) };
}

function movedPaths({ journal }: SetupContext): readonly string[] {
  return journal.memo<DataUndo>('data')?.moved ?? [];
}

async function warnOfKeptCopy({ directory, node, isOnDrbd }: PreCopyMemo, warn: (text: string) => void): Promise<void> {
  const incoming = incomingDirectory(directory, node);
  if (isOnDrbd || !(await existsOnStorage(directory, incoming))) return;
  warn(`the copied data is kept in ${incoming} for the next attempt; remove it if you do not plan one`);
}

/** Stops all that writes to the copied paths. The network services go on answering if they only read there, except in a restore. */
async function stopWriters(site: SiteTable, { context, warn }: StepRun<DataUndo>): Promise<void> {
  const writing = servicesWritingTo(attachmentPaths(context), site);
  const kept = context.options.restore ? [] : networkServices().filter((name) => !writing.includes(name));
  const replacesTftp = xcatdRunsTftp() && kept.includes('tftp');
  await stopUnits(await runningSiteUnits(context));
  await stopServices(context.database, kept);
  if (replacesTftp)
    await startTftp(site).catch((error: unknown) => warn(`TFTP is down while xcatd is stopped: ${errorText(error)}`));
  await pauseLoggers(context.shares, Deadline.in(hostOperationMs));
}

/**
 * Refuses to resume if this node's local xCAT runs again, as after a reboot, because its changes are not in the copy. A restore is exempt,
 * since it does not use the local tables.
 */
function checkCopy({ node, attachments, options }: SetupContext): StepPlan {
  const runsOnOwnData = unitProcesses(xcatdUnit).length > 0 && detachedPaths(attachments).length > 0;
  if (!runsOnOwnData || options.restore) return StepPlan.done('copied by an earlier run');
  const advice = remedy`run ${rollbackCmd}, then start again`;
  return StepPlan.impossible(problem(`xCAT has been started on ${node} since its data was copied`, advice));
}

export function newManifest({ set, database, versions, attachments }: SetupContext): Manifest {
  const paths = attachments.map(({ path }) => path);
  return { layout: 1, set, database, xcatVersion: versions.xcatVersion, paths };
}

/** Collects the origin record for joining nodes. It omits the owners of the database files, which every start resets. */
async function originOf({ context, stop }: StepRun<DataUndo>): Promise<DataSetOrigin> {
  const { node, inventory } = context;
  const [program = '', ...args] = findOwnersCommand([...standardPaths('sqlite'), ...context.shares]);
  const { stdout } = await run(program, args, { timeoutMs: walkTimeoutMs, stop });
  return { node, ...(inventory && { nodes: inventory.nodes }), owners: parseOwners(stdout) };
}

/** Whether this node created the data in the shared directory. A concurrent set-up on another node may have been first. */
export async function isDataCreatedHere({ directory, node, moved }: Omit<DataUndo, 'running'>): Promise<boolean> {
  const owner = await readOwner(directory, Deadline.in(hostOperationMs));
  return owner ? owner.node === node : moved.length > 0;
}

async function finishAll(work: StepRun<DataUndo>, { moved }: DataUndo, merged: readonly string[]): Promise<void> {
  const { directory, node, attachments, hold, options } = work.context;
  for (const { path, source } of attachments) {
    if (moved.includes(path) && (await existsOnStorage(directory, source))) continue;
    await hold.require();
    const copy = incomingCopy(path, directory, node);
    const mayChange = merged.includes(path);
    if (mayChange) await recordLocalBaseline({ path, source });
    if (existsSync(path)) await finishCopy(copy, work, { checksum: options.checksum, mayChange });
    else await runOk('mkdir', ['-p', copy.to], { timeoutMs: hostOperationMs });
    if (mayChange) await recordBaseline(source, fileTreeAt(copy.to));
  }
  await flushStorage(directory);
}

function unusableProblem({ directory, fileSystem, database, options }: SetupContext): string | undefined {
  if (['tmpfs', 'ramfs'].includes(fileSystem))
    return `${directory} is on ${fileSystem}, whose content is lost at the next boot: mount the shared storage there`;
  if (isSmb(fileSystem) && !options.restore)
    return `${directory} is on ${fileSystem}, where a lost connection loses the database's locks and writes: ${fileSystemAdvice}`;
  const found = fileSystemProblem(fileSystem, database);
  return found?.grade === 'unusable' ? `${directory}: ${found.problem}: ${fileSystemAdvice}` : undefined;
}

/** A restore goes ahead on whatever storage is left. */
function softMountProblem({ directory, filesystem, options }: SetupContext): string | undefined {
  const willBeSoft = filesystem !== undefined && isSoftNfs(filesystem.type, filesystem.options);
  if (options.restore || !(willBeSoft || resolveMount(readMounts(), directory)?.isSoft)) return undefined;
  const advice =
    'mount it with the option hard, and take soft out of /etc/fstab, its cluster resource or --mount-options';
  return `${directory} is a soft NFS mount, where a pause of the server makes writes fail and corrupts the database: ${advice}`;
}

function attachProblem(attachment: SharedPath, mode: AttachMode): string | undefined {
  const { path } = attachment;
  // Only the administrator knows which of the two holds the real data.
  if (existsSync(originalPath(path)) && sharedPathState(attachment) === 'detached' && existsSync(path)) {
    return `${path} and ${originalPath(path)} both exist: move away the one that is not needed`;
  }
  return whyPathCannotBeShared(attachment, mode);
}

/** Returns a problem if another node is copying, or was killed while copying. */
function ownerProblem({ owner, node, directory }: SetupContext): string | undefined {
  if (!owner || owner.state === 'released' || owner.node === node) return undefined;
  const advice = `let it finish there, or run it there again; if ${owner.node} is permanently lost, remove ${directory}/.xcatha`;
  return `xcatha-setup is running on node ${owner.node} with ${directory}, or was killed there: ${advice}`;
}

/** Returns a problem if the target paths hold data that no manifest describes and that this set-up did not put there. */
async function foreignDataProblem(context: SetupContext): Promise<string | undefined> {
  const { directory, attachments } = context;
  const moved = movedPaths(context);
  const taken: string[] = [];
  const live: SharedPath[] = [];
  for (const attachment of attachments) {
    const { path, source } = attachment;
    if (moved.includes(path) || !(await existsOnStorage(directory, source))) continue;
    taken.push(source);
    if (sharedPathState(attachment) === 'attached') live.push(attachment);
  }
  const copiedBack = removedManifestFile(directory).read(Deadline.in(hostOperationMs));
  const isFormer = (await copiedBack.catch(() => undefined)) !== undefined;
  // The former set's DNS and DHCP directories would hide this node's current ones.
  const ofServices = isFormer ? await sharedServiceDirectories(directory, Deadline.in(hostOperationMs)) : [];
  taken.push(...ofServices.map((path) => `${directory}${path}`));
  if (taken.length === 0) return undefined;
  if (live.length > 0) {
    const leads = live.map(({ path, source }) => `${path} points to ${source}`).join(', ');
    return `${leads}: this is xCAT's live data, shared without xcatha; give a different, empty directory to copy it to`;
  }
  if (isFormer) {
    const advice = 'give an empty directory, or delete this copy once you have verified the local data';
    return `${taken.join(', ')}: left over from a data set that xcatha-setup remove copied back to a local disk: ${advice}`;
  }
  return `${taken.join(', ')}: already exists, but was not created by xcatha-setup (no .xcatha/manifest.json): move it away, or give an empty directory`;
}
