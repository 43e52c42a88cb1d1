import { lstatSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { RunOptions } from '../programs/run';
import { putInPlace, syncDirectory } from './atomic-file';
import { createCopy, createFile, createLink } from './entries';
import { onDisk } from './lossless-text';
import { entryExists, parentDirs } from './paths';

// The copies of files and links that are about to be replaced or removed. A copy is whole or absent, is on the disk when the function
// returns, and lies in directories that only root can enter. All functions throw system errors, and a Failure as runOk.

/** Keeps a copy with all attributes. */
export async function keepCopy(path: string, copy: string, limits: RunOptions = {}): Promise<void> {
  await keep(path, copy, (temporary) => createCopy(temporary, path, limits));
}

/**
 * Keeps what the caller has read: the bytes of a file, or the target of a link. It needs no program, so it suits many small files. The copy
 * has their owner, times and permissions, but no ACL and no setuid bit.
 */
export async function keepContent(path: string, copy: string, content: Buffer | string): Promise<void> {
  const stats = lstatSync(onDisk(path), { throwIfNoEntry: false });
  const attributes = { mode: (stats?.mode ?? 0o600) & 0o777, owner: stats, times: stats };
  await keep(path, copy, (temporary) =>
    typeof content === 'string'
      ? createLink(temporary, content, attributes)
      : createFile(temporary, content, attributes),
  );
}

/** The copy stays. Its label is not trusted, because a relabel gives it that of the place where it is kept. */
export async function putBack(copy: string, path: string, limits: RunOptions = {}): Promise<void> {
  await putInPlace(path, (temporary) => createCopy(temporary, copy, limits));
}

async function keep(path: string, copy: string, create: (temporary: string) => unknown): Promise<void> {
  const missing = parentDirs(copy).filter((directory) => !entryExists(directory));
  mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
  await putInPlace(copy, create, { copyOf: path });
  for (const directory of missing) syncDirectory(dirname(directory));
}
