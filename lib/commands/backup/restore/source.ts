import { statSync } from 'node:fs';
import { join } from 'node:path';
import { Refusal } from '../../../changes/runner/refusal';
import { problem } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { unpack } from '../../../host/files/archive';
import { isBelow } from '../../../host/files/paths';
import { shellWord } from '../../../host/programs/shell-word';
import { escapeGlob } from '../../../host/storage/submounts';
import { errorText, tryCall } from '../../../ocf/failure';
import type { RestoreRequest } from '../../../options';
import { companionsOf, workDirectoryPatterns } from '../../../xcat/files/image-archives';
import {
  archiveFiles,
  type BackupIndex,
  incompleteMarker,
  isBackup,
  listBackups,
  MissingPieces,
  omittedPaths,
  readIndex,
  verifyBackup,
} from '../format';
import { dumpedTables, dumpProblems } from './csv-dump';

/** What a restore reads. */
export interface RestoreSource {
  readonly path: string;
  /** Undefined if the source is a directory written by dumpxCATdb. */
  readonly backup?: BackupIndex | undefined;
  /** The backup from which the media and images are taken that this one has left out. */
  readonly media?: RestoreSource;
  /** If this one has no images: a backup whose boot.tar has their roots and the changes of media, and that is newer than `media`. */
  readonly images?: RestoreSource | undefined;
  /** For the paths that this one has omitted: the backups that they are taken from. */
  readonly supplements?: readonly Supplement[];
  /** What the plan says about the choice of this backup. */
  readonly warnings?: readonly string[];
}

/** The paths that are taken from an archive of another backup. */
export interface Supplement {
  readonly source: RestoreSource;
  readonly archive: string;
  readonly paths: readonly string[];
}

/** A source, plus what the restore determined before it began. */
export type RestoreDetails = RestoreSource & Omit<RestoreRequest, 'backup'>;

/** The paths that come out of the backup. */
export function restoredPaths({ backup, kept = [] }: RestoreSource & { readonly kept?: readonly string[] }): string[] {
  return [...new Set(Object.values(backup?.trees ?? {}).flat())].filter((path) => !kept.includes(path));
}

/** The paths of which the backup has a copy that must not replace the data on the storage unasked, each with what is wrong with it. */
export function doubtfulCopies({ backup }: Pick<RestoreSource, 'backup'>): Map<string, string> {
  const { 'shares.tar': shares = [], 'install.tar': install = [] } = backup?.trees ?? {};
  const doubts = new Map<string, string>();
  for (const tree of [...shares, ...install])
    if (omittedPaths(backup).some((path) => isBelow(path, [tree]))) doubts.set(tree, 'is incomplete');
  for (const share of backup?.tornShares ?? []) doubts.set(share, 'is torn, because it was being written');
  return doubts;
}

/** The bytes of an archive with its pieces. */
export function archiveSize({ path, backup }: RestoreSource, name: string): number {
  return archiveFiles(path, backup?.files ?? [], name).reduce((sum, file) => sum + statSync(file).size, 0);
}

/**
 * Extracts an archive with its pieces, as `unpack` does. The checksum of an image that the backup lacks is left out, because it may not
 * match the image that takes its place. So is the lock of a packimage that was running, which backups of earlier releases have.
 * @throws Error.
 */
export async function unpackArchive(
  { path, backup }: RestoreSource,
  name: string,
  top: string,
  owners: 'numbers' | 'names',
  stop: AbortSignal,
  excluded: readonly string[] = [],
): Promise<void> {
  const orphans = (backup?.siteFiles?.leftOut ?? []).flatMap((one) => companionsOf(one.path)).map(escapeGlob);
  for (const file of archiveFiles(path, backup?.files ?? [], name))
    await unpack(file, top, owners, stop, [...excluded, ...orphans], workDirectoryPatterns);
}

/** Finds and verifies a backup, the newest one in a directory of backups, or the files of dumpxCATdb. @throws Refusal. */
export async function openSource(given: string, stop: AbortSignal, withPieces = true): Promise<RestoreSource> {
  if (!statSync(given, { throwIfNoEntry: false })?.isDirectory())
    throw new Refusal([`${given} is not a directory: give a backup, or a directory that dumpxCATdb has written`]);
  const backups = isBackup(given) ? [given] : listBackups(given);
  const [path, previous] = backups;
  if (path === undefined) return openDump(given, stop);
  refuseSeveralPairs(given, backups);
  try {
    return { path, backup: await verifyBackup(path, stop, withPieces) };
  } catch (error) {
    refuseIfInterrupted(stop);
    const other = previous === undefined ? '' : `; the one before it is ${previous}`;
    const reason = `the backup ${path} cannot be used: ${errorText(error)}${other}`;
    if (!(error instanceof MissingPieces)) throw new Refusal([reason]);
    const command = `touch ${shellWord(join(path, incompleteMarker))}`;
    const withoutThem = remedy`to restore without the pieces that are lost for good, first run: ${{ command }}`;
    throw new Refusal([problem(reason, ['if this is a copy, complete it', withoutThem])]);
  }
}

/**
 * Pairs may share a destination. A restore on new hosts changes the id of the data set, and --change-address the virtual address, so a
 * backup belongs to a later one's pair if it has either in common with it. `backups` has the newest first.
 */
function refuseSeveralPairs(directory: string, backups: readonly string[]): void {
  const later = new Set<string>();
  const newest = new Map<string, string>();
  for (const path of backups) {
    const index = tryCall(() => readIndex(path));
    const ip = index?.options.ip;
    if (index === undefined || ip === undefined) continue;
    if (!later.has(index.set) && !later.has(ip)) newest.set(ip, path);
    later.add(index.set).add(ip);
  }
  if (newest.size < 2) return;
  const choices = [...newest].map(([ip, path]) => `${path} for ${ip}`).join(', or ');
  throw new Refusal([`${directory} has backups of several management nodes: give ${choices}`]);
}

async function openDump(path: string, stop: AbortSignal): Promise<RestoreSource> {
  if (dumpedTables(path).size === 0)
    throw new Refusal([`${path} holds neither a backup of xcatha-setup nor a dump of dumpxCATdb`]);
  const problems = await dumpProblems(path, stop).catch((error: unknown) => [errorText(error)]);
  refuseIfInterrupted(stop);
  if (problems.length > 0) throw new Refusal(problems.map((text) => `the dump ${path} cannot be used: ${text}`));
  return { path };
}

function refuseIfInterrupted(stop: AbortSignal): void {
  if (stop.aborted) throw new Refusal(['interrupted: nothing was changed']);
}
