import { lstatSync, readdirSync, readlinkSync, rmSync, type Stats, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeSync } from 'fs-extra';
import { flushStorage, removeEmptyParents } from '../../../changes/transfer/file-operations';
import { sha256, tarTimeoutMs } from '../../../host/files/archive';
import { putInPlace, temporaryOf } from '../../../host/files/atomic-file';
import { findPaths } from '../../../host/files/find';
import { keepCopy, putBack } from '../../../host/files/kept-copy';
import { leadsIntoAny } from '../../../host/files/path-lookup';
import { entryExists, isBelow } from '../../../host/files/paths';
import { run, runOk } from '../../../host/programs/run';

// Installs extracted files among the host's own, and rolls that back. The `staging` and `copies` directories hold each file under its
// absolute path. Copies are not kept beside the originals, where a wildcard or a *.d directory would pick them up.

export interface FileChanges {
  /** Files, links and whole directories that the host lacks. */
  readonly created: string[];
  readonly replaced: string[];
  /** Paths that differ from the backup but are left unchanged. */
  readonly refused: string[];
}

export interface ProtectedPaths {
  /** Paths at and below which the restore adds what the host lacks, but replaces nothing that it has. */
  readonly fixed: readonly string[];
  /** The administrator's exceptions from those. */
  readonly named?: readonly string[];
  /** Paths at and below which the restore neither adds nor replaces anything. */
  readonly skipped: readonly string[];
}

/** Compares the extracted files with the host's. Only files and links are replaced; a directory keeps its owner and mode. @throws Error. */
export async function diffExtracted(staging: string, protectedPaths: ProtectedPaths): Promise<FileChanges> {
  const changes: FileChanges = { created: [], replaced: [], refused: [] };
  const diffDirectory = async (directory: string): Promise<void> => {
    for (const name of readdirSync(staging + directory)) {
      const path = join(directory, name);
      const outcome = await compareEntry(path, staging, protectedPaths);
      if (outcome === 'directory') await diffDirectory(path);
      else if (outcome !== 'same') changes[outcome].push(path);
    }
  };
  await diffDirectory('/');
  return changes;
}

/** Decides what happens to one path. `directory` means that both sides have a directory there, whose content is yet to be compared. */
async function compareEntry(
  path: string,
  staging: string,
  { fixed, named = [], skipped }: ProtectedPaths,
): Promise<keyof FileChanges | 'directory' | 'same'> {
  if (leadsIntoAny(dirname(path), skipped) || isBelow(path, skipped)) return 'refused';
  const saved = lstatSync(staging + path);
  const own = lstatSync(path, { throwIfNoEntry: false });
  if (!own) return 'created';
  if (saved.isDirectory() && (own.isDirectory() || isTrustedLink(path, own, skipped))) return 'directory';
  if (await isSame(staging + path, saved, path, own)) return 'same';
  if (own.isDirectory() || saved.isDirectory() || (isBelow(path, fixed) && !isBelow(path, named))) return 'refused';
  return 'replaced';
}

/** Only root's own links are followed. Another user's link could make root write that user's files into any directory. */
function isTrustedLink(path: string, own: Stats, skipped: readonly string[]): boolean {
  if (!own.isSymbolicLink() || own.uid !== process.getuid?.()) return false;
  return leadsIntoAny(path, skipped) || (statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false);
}

async function isSame(savedPath: string, saved: Stats, path: string, own: Stats): Promise<boolean> {
  if (saved.isSymbolicLink()) return own.isSymbolicLink() && readlinkSync(savedPath) === readlinkSync(path);
  if ((['mode', 'uid', 'gid', 'size'] as const).some((field) => saved[field] !== own[field])) return false;
  return !saved.isFile() || (await sha256(savedPath)) === (await sha256(path));
}

/** Installs each file atomically, after a copy of the file that it replaces has been flushed to disk. @throws Error. */
export async function installFiles(
  { created, replaced }: FileChanges,
  staging: string,
  copies: string,
  stop: AbortSignal,
): Promise<void> {
  const limits = { timeoutMs: tarTimeoutMs, stop };
  for (const path of replaced) await keepCopy(path, copies + path, limits);
  const batch = [...created, ...replaced].flatMap((path) => stagedPaths(staging, path));
  // A label from the staging directory would be wrong at the new location.
  const flags = [
    '--recursive',
    '--no-dereference',
    '--no-target-directory',
    '--preserve=mode,ownership,timestamps,links',
  ];
  for (const path of [...created, ...replaced])
    await putInPlace(path, (temporary) => runOk('cp', [...flags, staging + path, temporary], limits), { batch });
  const fileSystems = new Map([...created, ...replaced].map((path) => [lstatSync(path).dev, dirname(path)]));
  for (const directory of fileSystems.values()) await flushStorage(directory);
}

function stagedPaths(staging: string, path: string): string[] {
  const isDirectory = lstatSync(staging + path, { throwIfNoEntry: false })?.isDirectory();
  const names = isDirectory ? readdirSync(staging + path) : [];
  return [path, ...names.flatMap((name) => stagedPaths(staging, join(path, name)))];
}

/**
 * Rolls back a complete or partial installFiles. Returns the paths that are left alone because they were modified after `since`. @throws
 * Error.
 */
export async function rollBackFiles(
  { created, replaced }: FileChanges,
  copies: string,
  since: string,
): Promise<string[]> {
  const modified: string[] = [];
  const isModified = async (path: string) => {
    removeSync(temporaryOf(path));
    const hasNewerFiles = (await findPaths([path], { tests: ['-newermt', since] })).length > 0;
    if (hasNewerFiles) modified.push(path);
    return hasNewerFiles;
  };
  for (const path of created) if (!(await isModified(path))) removeSync(path);
  for (const path of replaced) {
    rmSync(temporaryOf(copies + path), { force: true });
    if (entryExists(copies + path) && !(await isModified(path))) {
      await putBack(copies + path, path, { timeoutMs: tarTimeoutMs });
      rmSync(copies + path);
    }
    await removeEmptyParents(path, copies);
  }
  await run('rmdir', [copies]);
  return modified;
}
