import { statSync } from 'node:fs';
import { Refusal } from '../../../changes/runner/refusal';
import { unpack } from '../../../host/files/archive';
import { errorText, tryCall } from '../../../ocf/failure';
import type { RestoreRequest } from '../../../options';
import { archiveFiles, type BackupIndex, isBackup, listBackups, readIndex, verifyBackup } from '../format';
import { dumpedTables, dumpProblems } from './csv-dump';

/** What a restore reads. */
export interface RestoreSource {
  readonly path: string;
  /** Undefined if the source is a directory written by dumpxCATdb. */
  readonly backup?: BackupIndex | undefined;
  /** The backup from which the media and images are taken that this one has left out. */
  readonly media?: RestoreSource;
  /** What the plan says about the choice of this backup. */
  readonly warnings?: readonly string[];
}

/** A source, plus what the restore determined before it began. */
export type RestoreDetails = RestoreSource & Omit<RestoreRequest, 'backup'>;

/** The paths that come out of the backup. */
export function restoredPaths({ backup }: RestoreSource): string[] {
  return [...new Set(Object.values(backup?.trees ?? {}).flat())];
}

/** The bytes of an archive with its pieces. */
export function archiveSize({ path, backup }: RestoreSource, name: string): number {
  return archiveFiles(path, backup?.files ?? [], name).reduce((sum, file) => sum + statSync(file).size, 0);
}

/** Extracts an archive with its pieces, as `unpack` does. @throws Error. */
export async function unpackArchive(
  { path, backup }: RestoreSource,
  name: string,
  top: string,
  owners: 'numbers' | 'names',
  stop: AbortSignal,
  excluded: readonly string[] = [],
): Promise<void> {
  for (const file of archiveFiles(path, backup?.files ?? [], name)) await unpack(file, top, owners, stop, excluded);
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
    throw new Refusal([`the backup ${path} cannot be used: ${errorText(error)}${other}`]);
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
  if (problems.length > 0) throw new Refusal(problems.map((problem) => `the dump ${path} cannot be used: ${problem}`));
  return { path };
}

function refuseIfInterrupted(stop: AbortSignal): void {
  if (stop.aborted) throw new Refusal(['interrupted: nothing was changed']);
}
