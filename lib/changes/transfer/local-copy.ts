import { existsSync, renameSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { syncDirectory } from '../../host/files/atomic-file';
import { unusedPath } from '../../host/files/paths';
import { type FileTree, fileTreeAt, localSubmounts, type Submount } from '../../host/storage/local-tree';
import { readMounts } from '../../host/storage/mounts';
import { hasLocalMount, type SharedPath } from '../../host/storage/shared-path';
import { isPseudo } from '../../host/storage/submounts';
import { relabel } from '../../xcat/labels';
import { databaseEngines, isDatabaseServerPath } from '../../xcat/layout';
import { forgetBaselines, hasBaseline } from '../../xcat/records/baselines';
import type { StepIo } from '../runner/step';
import { dropStamps } from './changed-files';
import { flushStorage, isFile } from './file-operations';
import { type MirrorJob, mirrorTree } from './mirror';
import type { CopyJob } from './rsync';
import { localTarget, mergeNewChanges } from './switch/merge-changes';
import { awaitWriters, listWriters, requireNoWriters, writersText, writerWaitMs } from './switch/writers';

// Brings shared data back to this node's own disk, for a removal and the retirement of a share.

/** Where a path's copy is staged until it is complete, and where the old local directory is kept afterwards. */
export const stagingPath = (path: string) => `${path}.xcatha-incoming`;
export const backupPath = (path: string) => `${path}.xcatha-before`;

export function stagedCopy({ path, source }: SharedPath): CopyJob {
  return { from: source, to: stagingPath(path) };
}

/** The copies of those paths that are not updated in place. */
export function stagedCopies(attachments: readonly SharedPath[]): CopyJob[] {
  return attachments.filter((one) => !isUpdatedInPlace(one)).map(stagedCopy);
}

/**
 * Returns the directory that keeps the replaced files of a separate file system. It is the same for a resumed run, and differs between data
 * sets.
 */
export function replacedFilesDirectory(path: string, set: string): string {
  return `${basename(backupPath(path))}-${set.slice(0, 8)}`;
}

/** Swaps the copy into place with two renames, and returns where the old content went. If a run was killed between them, `path` is missing. */
function swap(path: string): string | undefined {
  dropStamps(stagingPath(path));
  const former = existsSync(path) && existsSync(stagingPath(path)) ? unusedPath(backupPath(path)) : undefined;
  if (former !== undefined) renameSync(path, former);
  if (!existsSync(path)) renameSync(stagingPath(path), path);
  syncDirectory(dirname(path));
  return former;
}

/** Puts the staged copy in place, with what was written to either side since it was listed. */
export async function swapIntoPlace(path: string, source: string | undefined, io: StepIo): Promise<void> {
  const former = swap(path);
  if (source !== undefined) await mergeNewChanges(source, fileTreeAt(source), localTarget(path, io.warn));
  if (former !== undefined && !isFile(former) && hasBaseline(path)) {
    // The old content has been visible since the path was detached.
    const staying = await awaitWriters(() => listWriters([former]), writerWaitMs.outage, io);
    await mergeNewChanges(path, fileTreeAt(former), { ...localTarget(path, io.warn), isOutdated: true });
    if (staying.length > 0) io.warn(`${writersText(staying)}: after it exits, copy what it wrote to ${path}`);
  }
  forgetBaselines([path, source ?? path]);
  await relabel([path], io.warn);
}

/** A mount point cannot be renamed, and a directory would take the mounts inside it along. */
export function isUpdatedInPlace(attachment: SharedPath, mounts = readMounts()): boolean {
  return hasLocalMount(attachment, mounts) || localSubmounts(attachment, mounts).some((mount) => !isPseudo(mount));
}

/**
 * Whether the copy writes into a file system that is mounted inside a path. Network storage is skipped, because other hosts may have
 * changed it since the set-up. A database's directory is always written, because all of its files must be from the same moment.
 */
function isWritten(mount: Submount, path: string): boolean {
  return mount.isOwnDisk || (!isPseudo(mount) && databaseEngines.some((engine) => isDatabaseServerPath(path, engine)));
}

/** The copies that update a path's local `tree`: one for each file system that is written to. */
export function inPlaceCopies({ path, source }: SharedPath, tree: FileTree): MirrorJob[] {
  const disks = tree.mounts.filter((mount) => isWritten(mount, path) && existsSync(source + mount.name));
  return ['', ...disks.map(({ name }) => name)].map((top) => ({
    from: source + top,
    to: tree.path + top,
    untouched: tree.mounts.flatMap(({ name }) => (name.startsWith(`${top}/`) ? name.slice(top.length) : [])),
  }));
}

/** The warnings of a plan about the mounts that are not written to. `keptIn` is where the shared copy will be. */
export function skippedMountWarnings(attachment: SharedPath, keptIn = attachment.source): string[] {
  const { path } = attachment;
  return localSubmounts(attachment)
    .filter((mount) => !isPseudo(mount) && !isWritten(mount, path))
    .map(
      ({ name, type }) =>
        `${path}${name} (${type}) is a mount, and is left as it is: copy what you need of the pair's version from ${keptIn}${name}`,
    );
}

/** Updates the local content of a detached path. What was written there since it was listed goes into the source first, and so stays. */
export async function updateInPlace(attachment: SharedPath, set: string, io: StepIo): Promise<void> {
  const { path, source } = attachment;
  if (hasBaseline(path))
    await requireNoWriters(() => listWriters([path]).filter(({ link }) => link !== 'cwd'), writerWaitMs.outage, io);
  await mergeNewChanges(path, fileTreeAt(path), {
    ...localTarget(path, io.warn),
    target: source,
    isOutdated: true,
  });
  forgetBaselines([path, source]);
  for (const copy of inPlaceCopies(attachment, fileTreeAt(path))) {
    const progress = (text: string) => io.progress(`${copy.to}: ${text}`);
    await mirrorTree(copy, replacedFilesDirectory(path, set), { ...io, progress });
    await relabel([copy.to], io.warn);
    await flushStorage(copy.to);
  }
}
