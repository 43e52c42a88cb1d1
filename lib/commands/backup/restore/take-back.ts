import { resolve } from 'node:path';
import { type Message, problem } from '../../../findings/finding';
import { isBelow } from '../../../host/files/paths';
import { shellWord } from '../../../host/programs/shell-word';
import type { Options } from '../../../options';
import { isAccountFile } from '../../../resources/host-files/own-files';
import { doubtfulCopies, type RestoreSource } from './source';

// --take-back names the site's paths that go back to the backup although the pair still has them.

export function takenBackPaths({ takeBack = [] }: Pick<Options, 'takeBack'>): string[] {
  return takeBack.map((path) => resolve(path));
}

/** The shared paths that a backup has whole, and that are not xCAT's own records. */
function wholeTrees({ backup }: Pick<RestoreSource, 'backup'>): string[] {
  return [...(backup?.trees['shares.tar'] ?? []), ...(backup?.trees['install.tar'] ?? [])];
}

/** The paths of the backup that do not replace what the storage has. */
export function stayingPaths(
  source: RestoreSource,
  options: Pick<Options, 'takeBack'>,
  hasSameHosts: boolean,
): string[] {
  const shares = hasSameHosts ? (source.backup?.trees['shares.tar'] ?? []) : [];
  return [...shares, ...doubtfulCopies(source).keys()].filter((path) => !takenBackPaths(options).includes(path));
}

/** Those of the paths that are on the hosts' own disks. */
export function localTakenBack(source: Pick<RestoreSource, 'backup'>, options: Pick<Options, 'takeBack'>): string[] {
  return takenBackPaths(options).filter((path) => !wholeTrees(source).includes(path));
}

/** Why this source cannot supply a path that is named. */
export function takeBackProblems(source: RestoreSource, options: Pick<Options, 'takeBack'>): Message[] {
  const { local = [], trees = [] } = source.backup?.siteFiles ?? {};
  return localTakenBack(source, options).flatMap((path) => {
    const option = `--take-back ${shellWord(path)}`;
    const tree = [...wholeTrees(source), ...trees].find((one) => isBelow(path, [one]));
    if (isAccountFile(path)) return `${option}: accounts do not go back; make the missing ones with useradd`;
    if (tree !== undefined)
      return problem(
        `${option}: a shared path goes back only whole, and only if the backup has all of it`,
        'for a part of it, see "Getting one file back" in docs/guide/backup.md',
      );
    const isSaved = local.some((one) => isBelow(path, [one]) || isBelow(one, [path]));
    return isSaved ? [] : `${option}: ${source.path} has no such path`;
  });
}
