import { basename, dirname } from 'node:path';
import type { StepIo } from '../../../changes/runner/step';
import { existsOnStorage, makeParents, moveTree } from '../../../changes/transfer/file-operations';
import { rsyncCopyFlags, runCopyOk } from '../../../changes/transfer/rsync';
import { type Finding, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { tarTimeoutMs } from '../../../host/files/archive';
import { isBelow } from '../../../host/files/paths';
import { runOk } from '../../../host/programs/run';
import { shellWord } from '../../../host/programs/shell-word';
import { errorText, tryCall } from '../../../ocf/failure';
import { withCompanions } from '../../../xcat/files/image-archives';
import { relabel } from '../../../xcat/labels';
import type { UnpackedImage } from '../../../xcat/records/unpacked-images';
import {
  type BackupIndex,
  covers,
  type ExcludedPath,
  hasImages,
  listBackups,
  omittedPaths,
  readIndex,
  verifyBackup,
} from '../format';
import { type RestoreDetails, type RestoreSource, type Supplement, unpackArchive } from './source';

// The media and packed images that a backup has left out come from one that was made with --with-install, or are made again. If it had
// no room for the roots of images and the changes of media, those come from the newest backup that has them. So does any other
// path that it, or one of those backups, has omitted.

/** What the backup lacks in the trees that it restores. */
function lackingPaths({ backup, kept }: Pick<RestoreDetails, 'backup' | 'kept'>): ExcludedPath[] {
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  return leftOut.filter(({ path, isReproducible }) => isReproducible && isBelow(path, trees) && !isBelow(path, kept));
}

/** The images whose packed form the backup has left out. */
export function unpackedImages(restore: Pick<RestoreDetails, 'backup' | 'kept'>): UnpackedImage[] {
  const images = new Map<string, string>();
  for (const { path, reason, packedImage } of lackingPaths(restore)) {
    // Only the reason names an image whose root is left out too.
    const name = packedImage ?? /^image (.+) \(genimage/.exec(reason)?.[1];
    if (name !== undefined && basename(path).startsWith('rootimg.')) images.set(name, dirname(path));
  }
  return [...images].map(([name, directory]) => ({ name, directory }));
}

/** Whether a path is outside all that a backup has left out, for whatever reason. */
function isSavedIn({ backup }: RestoreSource, path: string): boolean {
  const unsaved = [...lackingPaths({ backup, kept: [] }).map((one) => one.path), ...omittedPaths(backup)];
  return !isBelow(path, unsaved);
}

/** The backups in a directory that are of the same pair as `backup`, the newest first. */
function backupsOfPair(directory: string, { set, options }: BackupIndex): { path: string; index: BackupIndex }[] {
  return (tryCall(() => listBackups(directory)) ?? []).flatMap((path) => {
    const index = tryCall(() => readIndex(path));
    return index && (index.set === set || index.options.ip === options.ip) ? [{ path, index }] : [];
  });
}

/** Adds the newest intact backups of the same pair, in the same directory, that have what the source lacks. */
export async function withMediaSource(
  source: RestoreSource,
  kept: readonly string[],
  stop: AbortSignal,
): Promise<RestoreSource> {
  return withSupplements(await withMediaAndImages(source, kept, stop), kept, stop);
}

async function withMediaAndImages(
  source: RestoreSource,
  kept: readonly string[],
  stop: AbortSignal,
): Promise<RestoreSource> {
  const { backup } = source;
  if (!backup || lackingPaths({ backup, kept }).length === 0) return source;
  const warnings = [...(source.warnings ?? [])];
  let images: RestoreSource | undefined;
  for (const { path, index } of backupsOfPair(dirname(source.path), backup)) {
    const hasAll = index.trees['install.tar'] !== undefined;
    if (!hasAll && (images || hasImages(backup) || !hasImages(index))) continue;
    try {
      const found = { path, backup: await verifyBackup(path, stop) };
      if (hasAll) return { ...source, warnings, images, media: found };
      images = found;
    } catch (error) {
      stop.throwIfAborted();
      warnings.push(`media and images cannot be taken from ${path}: ${errorText(error)}`);
    }
  }
  return { ...source, warnings, images };
}

/** The media and images that the source lacks, and that the backups from which they should come have omitted. */
function omittedByOthers(restore: RestoreSource & Pick<RestoreDetails, 'kept'>): string[] {
  const omitted = [restore.media, restore.images].flatMap((other) => omittedPaths(other?.backup));
  const settled = [...pathsFromImages(restore).whole, ...omittedPaths(restore.backup)];
  return lackingPaths(restore)
    .map(({ path }) => path)
    .filter((path) => isBelow(path, omitted) && !isBelow(path, settled));
}

/** Looks for the shared paths that the source has omitted, and for those of `omittedByOthers`. */
async function withSupplements(
  source: RestoreSource,
  kept: readonly string[],
  stop: AbortSignal,
): Promise<RestoreSource> {
  const { backup } = source;
  const wantedWhole = omittedByOthers({ ...source, kept });
  let wanted = [...omittedPaths(backup).filter((path) => !isBelow(path, kept)), ...wantedWhole];
  if (!backup || wanted.length === 0) return source;
  const warnings = [...(source.warnings ?? [])];
  const supplements: Supplement[] = [];
  for (const { path, index } of backupsOfPair(dirname(source.path), backup)) {
    const available = wanted.filter(
      (one) => covers(index, one) && (!wantedWhole.includes(one) || isSavedIn({ path, backup: index }, one)),
    );
    for (const [archive, trees = []] of Object.entries({ ...index.trees, 'boot.tar': index.siteFiles?.trees })) {
      const paths = available.filter((one) => isBelow(one, trees));
      if (paths.length === 0) continue;
      try {
        supplements.push({ source: { path, backup: await verifyBackup(path, stop) }, archive, paths });
        wanted = wanted.filter((one) => !paths.includes(one));
      } catch (error) {
        stop.throwIfAborted();
        warnings.push(`${paths.join(', ')} cannot be taken from ${path}: ${errorText(error)}`);
      }
    }
  }
  return { ...source, warnings, supplements };
}

/** Of the paths that the backup lacks, those that `images` has in full, and the media of which it has the changed part. */
export function pathsFromImages(restore: Pick<RestoreDetails, 'backup' | 'kept' | 'images'>): {
  whole: string[];
  partly: string[];
} {
  const { images } = restore;
  const { trees = [], leftOut = [] } = images?.backup?.siteFiles ?? {};
  const wanted = lackingPaths(restore)
    .map(({ path }) => path)
    .filter((path) => isBelow(path, trees));
  return {
    whole: wanted.filter((path) => images && isSavedIn(images, path)),
    partly: wanted.filter((path) => leftOut.some((one) => one.path === path && one.isPartlySaved)),
  };
}

/** Whether `restoreMedia` brings a path from another backup. */
export function comesFromOtherBackup(restore: RestoreDetails, path: string): boolean {
  const { media, supplements = [] } = restore;
  const lacking = withCompanions(lackingPaths(restore).map((one) => one.path));
  if (media && isBelow(path, lacking) && isSavedIn(media, path)) return true;
  if (isBelow(path, pathsFromImages(restore).whole)) return true;
  return supplements.some(({ source, paths }) => isBelow(path, paths) && isSavedIn(source, path));
}

/** Replaces the copies from this node's own disk, which may be years old. Uses the directory `staging`. @throws Error. */
export async function restoreMedia(
  restore: RestoreDetails,
  directory: string,
  staging: string,
  { stop, warn }: Pick<StepIo, 'stop' | 'warn'>,
): Promise<void> {
  const take = async (from: RestoreSource, archive: string, whole: readonly string[], partly: readonly string[]) => {
    await removeTree(staging);
    await runOk('mkdir', ['-p', staging]);
    await unpackArchive(from, archive, staging, 'numbers', stop);
    for (const path of [...whole, ...partly]) {
      if (!(await existsOnStorage(directory, staging + path))) continue;
      await makeParents(path, directory);
      if (partly.includes(path)) {
        const args = [...rsyncCopyFlags([directory]), '--modify-window=-1', `${staging}${path}/`, directory + path];
        await runCopyOk(args, { timeoutMs: tarTimeoutMs, stop });
      } else {
        await replaceWithStaged(path, directory, staging);
      }
      // This archive may lack the labels that the tree around the path has.
      await relabel([directory + path], warn, stop);
    }
  };
  const lacking = lackingPaths(restore).map(({ path }) => path);
  const { whole, partly } = pathsFromImages(restore);
  if (restore.media) await take(restore.media, 'install.tar', lacking, []);
  for (const { source, archive, paths } of restore.supplements ?? []) {
    // Media and packed images that the other backup has left out stay in place.
    const gaps = lackingPaths({ backup: source.backup, kept: [] });
    const hasGaps = (path: string) => gaps.some((gap) => isBelow(gap.path, [path]));
    const complete = paths.filter((path) => !hasGaps(path));
    await take(source, archive, complete, paths.filter(hasGaps));
  }
  // Last, because its changes of media belong on top of the media.
  if (restore.images) await take(restore.images, 'boot.tar', whole, partly);
}

/** An archive's checksum is replaced with it, or removed if the other backup has none. */
async function replaceWithStaged(path: string, directory: string, staging: string): Promise<void> {
  for (const file of withCompanions([path])) {
    await removeTree(directory + file);
    if (await existsOnStorage(directory, staging + file)) await moveTree(staging + file, directory + file);
  }
}

export async function removeTree(place: string): Promise<void> {
  await runOk('rm', ['-rf', '--one-file-system', '--', place], { timeoutMs: tarTimeoutMs });
}

/** How the restored edits of images and media take effect. Any packed image or media that are in place may be older. */
export function editWarnings(restore: RestoreDetails, directory: string): Finding[] {
  const source = { ...(restore.images ?? restore), kept: restore.kept };
  return lackingPaths(source).flatMap(({ path, packedImage, isPartlySaved }) => {
    if (packedImage !== undefined) {
      const command = `packimage ${shellWord(packedImage)}`;
      return warning(
        `the backup has the root of ${packedImage}, but not ${path}`,
        remedy`afterwards, run this with your usual options, and repeat nodeset for its nodes: ${{ command }}`,
      );
    }
    if (!isPartlySaved) return [];
    const archives = `${shellWord(source.path)}/boot.files-*.tar`;
    const command = `cat ${archives} | tar -xi --numeric-owner --keep-newer-files --warning=no-ignore-newer -C ${shellWord(directory)} ${shellWord(`.${path}`)}`;
    return warning(
      `of the media in ${path}, the backup has only the directories that were changed`,
      remedy`if the rest is missing, run copycds on the active node, and then put the changes back: ${{ command }}`,
    );
  });
}
