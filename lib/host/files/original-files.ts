import { existsSync, lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readJsonFile, syncDirectory, writeJsonFile } from './atomic-file';
import { anyList, ifValid } from './json';
import { keepCopy, putBack } from './kept-copy';
import { entryExists } from './paths';

const keptDirectory = '/var/lib/xcatha/kept';
/** The index is written last, so its presence means that all copies are complete. */
const indexName = 'index.json';

/** The files that were copied, and those that did not exist. */
interface Index {
  readonly kept: readonly string[];
  readonly absent: readonly string[];
}

/**
 * Saves copies of local files, with all their attributes, for `restoreOriginalFiles`. A hard link (as in file-override.ts) would not
 * survive a write in place, and the copies are stored elsewhere because service directories are copied to the shared data. Existing copies
 * are not replaced, so a repeated run does not save modified files. Throws system errors; Failure as runOk.
 */
export async function saveOriginalFiles(paths: readonly string[], directory = keptDirectory): Promise<void> {
  if (hasOriginalFiles(directory)) return;
  const kept = paths.filter(entryExists);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const path of kept) await keepCopy(path, join(directory, path));
  const index: Index = { kept, absent: paths.filter((path) => !kept.includes(path)) };
  await writeJsonFile(join(directory, indexName), index);
}

export function hasOriginalFiles(directory = keptDirectory): boolean {
  return existsSync(join(directory, indexName));
}

/** Returns the files that have been changed, created or deleted since the copies were saved. Throws system errors. */
export function changedSinceSaved(directory = keptDirectory): string[] {
  const { kept, absent } = readIndex(directory);
  return [...kept.filter((path) => !isSame(path, join(directory, path))), ...absent.filter(entryExists)];
}

/**
 * Restores each file atomically, and deletes those that did not exist. A file whose directory is gone is skipped, because the software that
 * it belonged to is gone too. The copies are kept. Throws system errors; Failure as runOk.
 */
export async function restoreOriginalFiles(directory = keptDirectory): Promise<void> {
  const { kept } = readIndex(directory);
  for (const path of changedSinceSaved(directory)) {
    if (!entryExists(dirname(path))) continue;
    if (kept.includes(path)) await putBack(join(directory, path), path);
    else rmSync(path, { force: true });
    syncDirectory(dirname(path));
  }
}

/** Deletes the saved copies. Throws system errors. */
export function discardOriginalFiles(directory = keptDirectory): void {
  rmSync(join(directory, indexName), { force: true });
  rmSync(directory, { recursive: true, force: true });
}

function isSame(one: string, other: string): boolean {
  const a = lstatSync(one, { throwIfNoEntry: false });
  const b = lstatSync(other, { throwIfNoEntry: false });
  if (!a || !b) return a === b;
  if (a.mode !== b.mode || a.uid !== b.uid || a.gid !== b.gid) return false;
  if (a.isSymbolicLink()) return readlinkSync(one) === readlinkSync(other);
  return readFileSync(one).equals(readFileSync(other));
}

function readIndex(directory: string): Index {
  const whole = (value: unknown) => ifValid<Index>(value, { kept: anyList, absent: anyList });
  const advice = 'the backup copies are in the same directory, under their paths: copy them back, then delete it';
  return readJsonFile(join(directory, indexName), whole, advice) ?? { kept: [], absent: [] };
}
