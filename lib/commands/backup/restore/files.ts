import { join } from 'node:path';
import { attachmentPaths, type SetupContext, type Step, StepPlan, type StepRun } from '../../../changes/runner/step';
import {
  existsOnStorage,
  flushStorage,
  makeParents,
  moveTree,
  removeEmptyParents,
  removeFromStorage,
} from '../../../changes/transfer/file-operations';
import { localSize, spaceProblem } from '../../../changes/transfer/space';
import { incomingDirectory, removeStagingDirectory } from '../../../changes/transfer/staging';
import { killExtraction } from '../../../host/files/archive';
import { isBelow } from '../../../host/files/paths';
import { runOk } from '../../../host/programs/run';
import { escapeGlob } from '../../../host/storage/submounts';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { savedStateDirectory } from '../../../resources/saved-state/saved-state';
import { acceptCopy } from '../../../resources/shared-data/generation';
import { readOwner } from '../../../resources/shared-data/owner';
import { dataSetInUse } from '../../../xcat/attached-data';
import { defaultPaths } from '../../../xcat/directories';
import { recordsDirectory } from '../../../xcat/layout';
import { manifestFile } from '../../../xcat/records/manifest';
import { nodeRecordFile } from '../../../xcat/records/node-record';
import { unpackedImagesFile } from '../../../xcat/records/unpacked-images';
import { copyDataStep, type DataUndo, isDataCreatedHere, newManifest } from '../../setup/steps/data';
import { pieceKey } from '../format';
import { keptBootFileWarnings, renewBootFiles } from './boot-files';
import { keepHostState } from './host-state';
import { writeMissingChecksums } from './image-checksums';
import { removeTree, restoreMedia, unpackedImages } from './media';
import { archiveSize, type RestoreDetails, restoredPaths, unpackArchive } from './source';

// The files of a restored data set: those of the backup, and this node's own in place of what the backup lacks.

const storageAccessMs = 30_000;

export function restoreDetails({ options }: SetupContext): RestoreDetails {
  if (!options.restore) throw new Error('this run is not a restore');
  return options.restore as RestoreDetails;
}

/** Whether the plan is for the time when the management node has stopped, and the old data has been set aside. */
export function isPreview(context: SetupContext): boolean {
  return restoreDetails(context).isPreview === true;
}

/** Returns the context restricted to the paths that are copied from this node. */
export function localPathsContext(context: SetupContext): SetupContext {
  const restore = restoreDetails(context);
  const isOwn = (path: string) => !isBelow(path, [...restoredPaths(restore), ...restore.kept]);
  const attachments = context.attachments.filter(({ path }) => isOwn(path));
  return { ...context, attachments, shares: context.shares.filter(isOwn) };
}

/**
 * The step "data" for the paths copied from this node. They include a database server's data directory, into whose copy the dump is loaded.
 */
export const copyLocalDataStep: Step<DataUndo> = {
  ...copyDataStep,
  title: ({ node, directory }) => `paths not in the backup are copied from ${node} to ${directory}`,

  async check(context) {
    const own = localPathsContext(context);
    const { directory } = context;
    const found = isPreview(context) ? undefined : await copyDataStep.check(own);
    if (found && found.state !== 'todo') return found;
    const hasRecords = !isPreview(context) && (await existsOnStorage(directory, savedStateDirectory(directory)));
    return StepPlan.todo(
      ...(hasRecords ? [`keep the remaining old records in ${recordsDirectory(directory)}/kept`] : []),
      `stop xCAT's services on ${context.node}`,
      ...own.attachments.map(({ path, source }) => `copy ${path} to ${source}`),
      ...restoreDetails(context).kept.map((path) => `leave ${context.directory}${path} as it is`),
    );
  },

  async run(work) {
    const { context, memo, say } = work;
    const { directory } = context;
    // The step would delete the saved state directory, which may hold the only copy of root's ssh key.
    if (memo === undefined && (await existsOnStorage(directory, savedStateDirectory(directory)))) {
      const kept = join(recordsDirectory(directory), 'kept', `luggage-${Date.now()}`);
      await moveTree(savedStateDirectory(directory), kept);
      say(`the remaining old records are kept in ${kept}`);
    }
    await copyDataStep.run?.({ ...work, context: localPathsContext(context) });
  },
};

interface FilesMemo {
  readonly directory: string;
  readonly node: string;
  /** Paths that have been, or are being, moved into place. */
  readonly placed: readonly string[];
}

function accountsPlan({ backup, hasSameHosts }: RestoreDetails): string[] {
  const hasAccounts = !hasSameHosts && backup?.siteFiles?.hasAccounts;
  return hasAccounts ? ["give both hosts the backup's accounts, with the passwords of that time"] : [];
}

/** Extracts the archives into a staging directory, and then renames each path into place. */
export const restoreFilesStep: Step<FilesMemo> = {
  id: 'restore-files',
  name: 'the files of the backup',
  title: ({ directory }) => `the data set on ${directory} is complete`,

  async check(context) {
    const { directory, journal, node } = context;
    const restore = restoreDetails(context);
    if (journal.isDone('restore-files')) return StepPlan.done('done by an earlier run');
    const plan = Object.entries(restore.backup?.trees ?? {}).flatMap(([name, paths]) => {
      const restored = paths.filter((path) => !restore.kept.includes(path));
      return restored.length > 0 ? `extract ${name}: ${restored.join(', ')}` : [];
    });
    const problems = journal.entry('restore-files') ? [] : await problemsOf(context);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const records = restore.records.filter((record) => record.node !== node);
    const todo = StepPlan.todo(
      ...plan,
      ...(bootTrees(restore).length > 0 ? [`extract boot.tar: ${bootArchiveText(restore)}`] : []),
      ...accountsPlan(restore),
      'cancel the installations and other destructive steps in boot files and DHCP entries',
      ...records.map((record) => `write ${nodeRecordFile(directory, record.node).path}`),
      `write ${directory}/.xcatha/manifest.json`,
    );
    const warnings = await keptBootFileWarnings(restore, directory).catch((error: unknown) => [
      `cannot tell which boot files will be disarmed: ${errorText(error)}`,
    ]);
    return { ...todo, warnings };
  },

  async run(work) {
    const { context, note } = work;
    const { directory, node, hold } = context;
    const restore = restoreDetails(context);
    const staging = stagingPlace(directory, node);
    let memo = work.memo ?? { directory, node, placed: [] };
    await note(memo);
    await hold.take();
    // An owner record that has outlived the data may be an old one.
    await acceptCopy(directory, Deadline.in(storageAccessMs));
    const missing: string[] = [];
    for (const path of restoredPaths(restore))
      if (!(memo.placed.includes(path) && (await existsOnStorage(directory, directory + path)))) missing.push(path);
    await extract(missing, staging, work);
    for (const path of missing) {
      await hold.require();
      if (await existsOnStorage(directory, directory + path)) throw new Error(inTheWay(directory + path));
      memo = { ...memo, placed: [...new Set([...memo.placed, path])] };
      await note(memo);
      await makeParents(path, directory);
      await moveTree(staging + path, directory + path);
    }
    await keepHostState(restore, directory);
    await restoreMedia(restore, directory, staging, work);
    const copied = attachmentPaths(localPathsContext(context));
    await renewBootFiles(restore, { directory, copied, xcatVersion: context.versions.xcatVersion }, work);
    await writeMissingChecksums(restore, directory, work.stop);
    await removeStaging(staging);
    for (const record of restore.records)
      await nodeRecordFile(directory, record.node).write(record, Deadline.in(storageAccessMs));
    await unpackedImagesFile(directory).write(unpackedImages(restore), Deadline.in(storageAccessMs));
    await flushStorage(directory);
    await manifestFile(directory).write({ ...newManifest(context), unfinishedOn: node }, Deadline.in(storageAccessMs));
  },

  /** Keeps the files if xCAT may have used them. Otherwise deleting is safe: the backup still has them. */
  async undo({ memo: { directory, node, placed }, warn }) {
    if (!(await isDataCreatedHere({ directory, node, moved: placed }))) return;
    // Remove the manifest first, so that nothing starts on the partial data that a killed rollback leaves.
    await removeFromStorage(manifestFile(directory).path);
    await removeFromStorage(unpackedImagesFile(directory).path);
    const wasAttached = (await readOwner(directory, Deadline.in(storageAccessMs)))?.byCluster;
    if (dataSetInUse()) throw new Error(`${directory} is still attached`);
    if (wasAttached) await setAside(directory, placed, warn);
    await removeStaging(stagingPlace(directory, node));
    for (const path of placed) {
      await removeTree(directory + path);
      await removeEmptyParents(path, directory);
    }
  },
};

/** The directories whose files are extracted from boot.tar. Backups of earlier releases do not list theirs. */
function bootTrees({ backup, kept }: RestoreDetails): string[] {
  if (!backup?.files.includes('boot.tar')) return [];
  return (backup.siteFiles?.trees ?? defaultPaths('isServed')).filter((tree) => !isBelow(tree, kept));
}

function bootArchiveText(restore: RestoreDetails): string {
  const trees = bootTrees(restore).join(', ');
  return restore.backup?.siteFiles
    ? `${trees}, except for unchanged media and packed images`
    : `the postscripts and boot files in ${trees}`;
}

function inTheWay(place: string): string {
  return `${place}: already exists, and a restore never overwrites data: move it away`;
}

async function problemsOf(context: SetupContext): Promise<string[]> {
  const { directory } = context;
  const restore = restoreDetails(context);
  const problems: string[] = [];
  const places = isPreview(context) ? [] : restoredPaths(restore).map((path) => directory + path);
  for (const place of places)
    if (place !== savedStateDirectory(directory) && (await existsOnStorage(directory, place)))
      problems.push(inTheWay(place));
  const own = await localSize(context.journal.isDone('data') ? [] : localPathsContext(context).attachments);
  const unneeded = [
    ...(bootTrees(restore).length > 0 ? [] : ['boot.tar']),
    ...Object.keys(restore.backup?.trees ?? {}).filter(
      (name) => !archivesOf(restoredPaths(restore), restore).includes(name),
    ),
  ];
  const needed = (restore.backup?.files ?? []).filter((name) => !unneeded.includes(name));
  const sizes = needed.filter((name) => !pieceKey(name)).map((name) => archiveSize(restore, name));
  if (restore.media) sizes.push(archiveSize(restore.media, 'install.tar'));
  if (restore.images) sizes.push(archiveSize(restore.images, 'boot.tar'));
  for (const { source, archive } of restore.supplements ?? []) sizes.push(archiveSize(source, archive));
  const shortage = await spaceProblem(context, { ...own, bytes: sizes.reduce((sum, size) => sum + size, own.bytes) });
  return shortage === undefined ? problems : [...problems, shortage];
}

function stagingPlace(directory: string, node: string): string {
  return incomingDirectory(directory, `${node}.restore`);
}

function archivesOf(paths: readonly string[], { backup }: RestoreDetails): string[] {
  const archives = Object.entries(backup?.trees ?? {});
  return archives.filter(([, trees]) => trees.some((one) => paths.includes(one))).map(([name]) => name);
}

async function extract(paths: readonly string[], staging: string, work: StepRun<FilesMemo>): Promise<void> {
  const restore = restoreDetails(work.context);
  const kept = (restore.backup?.trees['shares.tar'] ?? [])
    .filter((path) => restore.kept.includes(path))
    .map(escapeGlob);
  await removeStaging(staging);
  await runOk('mkdir', ['-p', staging]);
  for (const name of archivesOf(paths, restore))
    await unpackArchive(restore, name, staging, 'numbers', work.stop, kept);
}

async function removeStaging(staging: string): Promise<void> {
  killExtraction(staging);
  await removeTree(staging);
  await removeStagingDirectory([], staging);
}

/**
 * Keeps the restored files aside. The run's xcatd has answered at the virtual address, and still does after a kill, so someone may have
 * changed them.
 */
async function setAside(directory: string, paths: readonly string[], warn: (text: string) => void): Promise<void> {
  const kept = join(recordsDirectory(directory), 'kept', `restore-${Date.now()}`);
  // Without the directories above them, such as /root, the paths might be readable by others.
  await runOk('mkdir', ['-p', '-m', '700', kept], { timeoutMs: storageAccessMs });
  for (const path of paths) {
    if (await existsOnStorage(directory, directory + path)) await moveTree(directory + path, kept + path);
  }
  warn(`xCAT has run on the restored files, so they are kept in ${kept}; remove it if nobody has worked with them`);
}
