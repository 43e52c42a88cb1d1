import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parentDirs } from '../../host/files/paths';
import { run, runOk } from '../../host/programs/run';
import { sharedStorage } from '../../host/storage/storage';
import { Deadline } from '../../ocf/deadline';

// The small operations around a copy, most of them in the shared directory.

export const fileOperationMs = 30_000;

export function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

/** Creates the parent directories of `path` below `directory`, with the modes of the local ones. */
export async function makeParents(path: string, directory: string): Promise<void> {
  for (const parent of parentDirs(path)) {
    const mode = (statSync(parent, { throwIfNoEntry: false })?.mode ?? 0o755) & 0o7777;
    await runOk('mkdir', ['-p', '-m', mode.toString(8), join(directory, parent)], { timeoutMs: fileOperationMs });
  }
}

/** Removes the parent directories of `path` below `directory`, if they are empty. */
export async function removeEmptyParents(path: string, directory: string): Promise<void> {
  for (const parent of parentDirs(path).toReversed())
    await run('rmdir', [join(directory, parent)], { timeoutMs: fileOperationMs });
}

/** Renames a tree within the shared directory. The caller must ensure that `to` does not exist. @throws Failure as runOk. */
export async function moveTree(from: string, to: string): Promise<void> {
  await runOk('mkdir', ['-p', dirname(to)], { timeoutMs: fileOperationMs });
  await runOk('mv', ['--no-target-directory', from, to], { timeoutMs: fileOperationMs });
}

/** Whether `place` exists in the shared directory. @throws Failure `storage-*`. */
export async function existsOnStorage(directory: string, place: string): Promise<boolean> {
  const kinds = await sharedStorage(directory, Deadline.in(fileOperationMs)).kinds([place]);
  return kinds[0] !== 'absent';
}

/** Flushes the shared directory's file system to the storage. @throws Failure as runOk. */
export async function flushStorage(directory: string): Promise<void> {
  await runOk('sync', ['--file-system', directory], { timeoutMs: 600_000 });
}

/** Removes one of xcatha's own files or directories from the shared directory, if it exists. @throws Failure as runOk. */
export async function removeFromStorage(path: string): Promise<void> {
  await runOk('rm', ['-rf', path], { timeoutMs: fileOperationMs });
}
