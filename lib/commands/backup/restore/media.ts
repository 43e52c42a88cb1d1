import { dirname } from 'node:path';
import { existsOnStorage, makeParents, moveTree } from '../../../changes/transfer/file-operations';
import { type Finding, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { tarTimeoutMs } from '../../../host/files/archive';
import { isBelow } from '../../../host/files/paths';
import { runOk } from '../../../host/programs/run';
import { shellWord } from '../../../host/programs/shell-word';
import { errorText, tryCall } from '../../../ocf/failure';
import { type ExcludedPath, listBackups, readIndex, verifyBackup } from '../format';
import { type RestoreDetails, type RestoreSource, unpackArchive } from './source';

// The media and packed images that a backup has left out come from one that was made with --with-install, or are made again.

/** What the backup lacks in the trees that it restores. */
function lackingPaths({ backup, kept }: Pick<RestoreDetails, 'backup' | 'kept'>): ExcludedPath[] {
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  return leftOut.filter(({ path, isReproducible }) => isReproducible && isBelow(path, trees) && !isBelow(path, kept));
}

/** Adds the newest intact backup of the same pair, in the same directory, that has what the source lacks. */
export async function withMediaSource(
  source: RestoreSource,
  kept: readonly string[],
  stop: AbortSignal,
): Promise<RestoreSource> {
  const { backup } = source;
  if (!backup || lackingPaths({ backup, kept }).length === 0) return source;
  const warnings = [...(source.warnings ?? [])];
  for (const path of tryCall(() => listBackups(dirname(source.path))) ?? []) {
    const index = tryCall(() => readIndex(path));
    if (!index?.trees['install.tar'] || (index.set !== backup.set && index.options.ip !== backup.options.ip)) continue;
    try {
      return { ...source, warnings, media: { path, backup: await verifyBackup(path, stop) } };
    } catch (error) {
      stop.throwIfAborted();
      warnings.push(`media and images cannot be taken from ${path}: ${errorText(error)}`);
    }
  }
  return { ...source, warnings };
}

/** Replaces the copies from this node's own disk, which may be years old. Uses the directory `staging`. @throws Error. */
export async function restoreMedia(
  restore: RestoreDetails,
  directory: string,
  staging: string,
  stop: AbortSignal,
): Promise<void> {
  if (!restore.media) return;
  await unpackArchive(restore.media, 'install.tar', staging, 'numbers', stop);
  for (const { path } of lackingPaths(restore)) {
    if (!(await existsOnStorage(directory, staging + path))) continue;
    await runOk('rm', ['-rf', '--one-file-system', '--', directory + path], { timeoutMs: tarTimeoutMs });
    await makeParents(path, directory);
    await moveTree(staging + path, directory + path);
  }
}

/** How the restored edits of images and media take effect. Any packed image or media that are in place may be older. */
export function editWarnings(restore: RestoreDetails, directory: string): Finding[] {
  return lackingPaths(restore).flatMap(({ path, packedImage, isPartlySaved }) => {
    if (packedImage !== undefined) {
      const command = `packimage ${shellWord(packedImage)}`;
      return warning(
        `the backup has the root of ${packedImage}, but not ${path}`,
        remedy`afterwards, run this with your usual options, and repeat nodeset for its nodes: ${{ command }}`,
      );
    }
    if (!isPartlySaved) return [];
    const archives = `${shellWord(restore.path)}/boot.files-*.tar`;
    const command = `cat ${archives} | tar -xi --numeric-owner --keep-newer-files --warning=no-ignore-newer -C ${shellWord(directory)} ${shellWord(`.${path}`)}`;
    return warning(
      `of the media in ${path}, the backup has only the directories that were changed`,
      remedy`if the rest is missing, run copycds on the active node, and then put the changes back: ${{ command }}`,
    );
  });
}
