import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { mustRunXcatHere } from '../../../changes/runner/membership';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import type { Message } from '../../../findings/finding';
import { isBelow } from '../../../host/files/paths';
import { shellWord } from '../../../host/programs/shell-word';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { readTable } from '../../../xcat/client';
import {
  missingAdvice,
  missingFileLines,
  missingFiles,
  type NeededFile,
  neededFiles,
} from '../../../xcat/files/missing';
import { readFileTables } from '../../../xcat/files/table-files';
import { excludedPathTexts, isSparedOnHost, missingPieces, omittedPaths, pathsSparedOnHost } from '../format';
import { restoreDetails } from './files';
import { comesFromOtherBackup, editWarnings, pathsFromImages } from './media';
import { doubtfulCopies, type RestoreDetails, restoredPaths } from './source';
import { dumpTableReader } from './tables';

// What a restore cannot bring back.

const searchMs = 600_000;

/** Returns the plan's warnings about what the backup lacks. `copied` are the paths that come from the disk of `node`. */
export function missingDataWarnings(
  { path, backup, kept, media, images, supplements = [], hasSameHosts }: RestoreDetails,
  copied: readonly string[],
  node: string,
): string[] {
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  const about = (paths: readonly string[], text: string) =>
    paths.length === 0 ? [] : [`${text}: ${paths.join(', ')}`];
  const absent = copied.filter((tree) => !trees.includes(tree));
  const incomplete = copied.filter((tree) => trees.includes(tree));
  const doubts = doubtfulCopies({ backup });
  const { whole, partly } = pathsFromImages({ backup, kept, images });
  const savedShares = backup?.trees['shares.tar'] ?? [];
  const unchecked = backup?.tornShares ? [] : savedShares.filter((share) => !kept.includes(share));
  const removedPieces = [{ path, backup }, media, images, ...supplements.map(({ source }) => source)].flatMap((one) =>
    one ? missingPieces(one.path, one.backup?.files ?? []) : [],
  );
  return [
    ...about(absent, `not in the backup, and taken from the disk of ${node}`),
    ...about(
      incomplete,
      media
        ? `for these, the media and images that the backup has left out are taken from ${media.path}`
        : `these are restored without what the backup has left out, except for what is on the disk of ${node}`,
    ),
    ...about([...whole, ...partly], `these roots of images and changes of media are taken from ${images?.path}`),
    ...supplements.flatMap(({ source, paths }) =>
      about(paths, `left out of the backup, and taken from ${source.path}`),
    ),
    ...supplements.flatMap(({ source, paths }) =>
      about(
        paths.filter((one) => isBelow(one, source.backup?.tornShares ?? [])),
        `these are torn in ${source.path}; check them before you rely on them`,
      ),
    ),
    ...about(
      hasSameHosts ? savedShares.filter((share) => !kept.includes(share)) : [],
      'these go back to the backup, with any ssh keys and passwords in them',
    ),
    ...about(unchecked, 'the backup does not record whether these were being written while it copied them'),
    ...[...doubts].map(([tree, doubt]) =>
      kept.includes(tree)
        ? unusedCopyText(tree, doubt, omittedPaths(backup))
        : `the backup's copy of ${tree} ${doubt}; check it before you rely on it`,
    ),
    ...about(removedPieces, 'these parts of the backup are missing, and their files are not restored'),
    ...excludedPathTexts(leftOut).map((text) => `the backup has left out ${text}`),
    ...kept
      .filter((tree) => !doubts.has(tree) && !savedShares.includes(tree))
      .map((tree) =>
        trees.includes(tree)
          ? `used as it is on the storage: ${tree}; the backup's files of it, such as postscripts, templates or boot files, are not restored, and stay in ${join(path, 'boot.tar')}`
          : `not in the backup, and used as it is on the storage: ${tree}`,
      ),
  ];
}

function unusedCopyText(tree: string, doubt: string, omitted: readonly string[]): string {
  const gaps = omitted.filter((path) => isBelow(path, [tree]));
  const moveBack = gaps.length > 0 ? `, and afterwards move back what it lacks: ${gaps.join(', ')}` : '';
  const option = `--take-back ${shellWord(tree)}`;
  return `used as it is on the storage: ${tree}; the backup's copy ${doubt}, so none of its files is restored; to restore that anyway, add ${option}${moveBack}`;
}

/** Lists missing files while xCAT runs on the restored data. It only warns, since the rest of the data is needed anyway. */
export const listMissingFilesStep: Step = {
  id: 'restore-missing',
  name: 'the search for missing files',
  title: () => 'missing files are listed',

  async check(context) {
    if (!mustRunXcatHere(context)) return StepPlan.done('listed by an earlier run; see xcatha-setup check');
    const willExist = willExistAfter(context);
    const needed = (await neededBy(context).catch(() => undefined))?.filter(({ path }) => !willExist(path));
    const unknown = 'the plan cannot tell which files will be missing: the run lists them';
    return {
      ...StepPlan.todo('look for the files that images, tables and boot files name'),
      warnings: [...remakeWarnings(context, willExist), ...(needed ? missingWarnings(needed) : [unknown])],
    };
  },

  async run({ context, warn }) {
    for (const text of remakeWarnings(context, existsSync)) warn(text);
    const deadline = Deadline.in(searchMs);
    try {
      const tables = await readFileTables((table) => readTable(table, deadline));
      for (const text of missingWarnings(await missingFiles(tables, context.directory, deadline))) warn(text);
    } catch (error) {
      warn(`cannot look for missing files: ${errorText(error)}; afterwards, run xcatha-setup check on the active node`);
    }
  },
};

/** The files that xCAT will need and that the restore does not bring. Undefined for a backup of an earlier release. @throws Error. */
async function neededBy(context: SetupContext): Promise<readonly NeededFile[] | undefined> {
  const { backup } = restoreDetails(context);
  if (backup) return backup.siteFiles?.needed;
  const read = dumpTableReader(context);
  const deadline = Deadline.in(searchMs);
  return neededFiles(await readFileTables((table) => read(table, deadline)), context.directory, deadline);
}

/** Returns a test for whether a path that the backup lacks will come from another backup, this node's disk or the storage. */
function willExistAfter(context: SetupContext): (path: string) => boolean {
  const restore = restoreDetails(context);
  const { trees = [], leftOut = [] } = restore.backup?.siteFiles ?? {};
  const spared = pathsSparedOnHost(leftOut);
  return (path) => {
    if (isBelow(path, restore.kept)) return existsSync(context.directory + path);
    if (comesFromOtherBackup(restore, path)) return true;
    if (isBelow(path, restoredPaths(restore))) return false;
    return (isBelow(path, spared) || !isBelow(path, trees)) && existsSync(path);
  };
}

function remakeWarnings(context: SetupContext, exists: (path: string) => boolean): Message[] {
  const restore = restoreDetails(context);
  // The nodeset that copies a kernel may install its nodes again. The copies that boot files need are listed as missing files.
  const absent = (restore.backup?.siteFiles?.leftOut ?? []).filter(
    (one) => isSparedOnHost(one) && !exists(one.path) && !one.path.includes('/xcat/osimage/'),
  );
  return [
    ...excludedPathTexts(absent).map((text) => `make this again: ${text}`),
    ...editWarnings(restore, context.directory),
  ];
}

function missingWarnings(files: readonly NeededFile[]): string[] {
  return files.length === 0 ? [] : [...missingFileLines(files), missingAdvice];
}
