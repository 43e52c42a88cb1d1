import { existsSync, lstatSync, mkdirSync, readFileSync, readlinkSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runOk } from '../programs/run';
import { readJsonFile, syncDirectory, syncFile, writeJsonFile } from './atomic-file';
import { anyList, ifValid } from './json';
import { entryExists } from './paths';

const keptDirectory = '/var/lib/xcatha/kept';
/** The index is written last, so its presence means that all copies are complete. */
const indexName = 'index.json';
const copyOrSyncLimitMs = 60_000;

/** The files that were copied, and those that did not exist. */
interface Index {
  readonly kept: readonly string[];
  readonly absent: readonly string[];
}

/**
 * Saves copies of local files, with owner, mode and label, for `restoreOriginalFiles`. A hard link (as in file-override.ts) would not
 * survive a write in place, and the copies are stored elsewhere because service directories are copied to the shared data. Existing copies
 * are not replaced, so a repeated run does not save modified files. Throws system errors; Failure as runOk.
 */
export async function saveOriginalFiles(paths: readonly string[], directory = keptDirectory): Promise<void> {
  if (hasOriginalFiles(directory)) return;
  const kept = paths.filter(entryExists);
  for (const path of kept) {
    const copy = join(directory, path);
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    rmSync(copy, { force: true });
    await copyWhole(path, copy);
  }
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  await runOk('sync', ['--file-system', directory], { timeoutMs: copyOrSyncLimitMs });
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

async function putBack(copy: string, path: string): Promise<void> {
  const temporary = `${path}.xcatha-new`;
  rmSync(temporary, { force: true });
  await copyWhole(copy, temporary);
  renameSync(temporary, path);
}

/** Copies a file or link with all its attributes, and syncs it to disk. */
async function copyWhole(from: string, to: string): Promise<void> {
  await runOk('cp', ['--archive', '--no-target-directory', from, to], { timeoutMs: copyOrSyncLimitMs });
  if (!lstatSync(to).isSymbolicLink()) syncFile(to);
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
