import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  mkdirSync,
  openSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { tryCall, withPathInErrors } from '../../ocf/failure';
import { run } from '../programs/run';
import { tryParseJson } from './json';
import { readLocalFile } from './local-file';
import { encodeLossless } from './lossless-text';
import { linkTarget } from './paths';

/**
 * Replaces a local file's content so that every reader sees the old text or the new one, also after a crash: a temporary
 * file beside it, fsync, rename. Owner, mode and SELinux label stay; a new file gets `mode` (Pacemaker's umask would
 * otherwise make it unreadable to users). A symbolic link stays and is followed. Throws system errors.
 */
export async function replaceFile(path: string, text: string | Uint8Array, mode = 0o644): Promise<void> {
  const target = resolveLinks(path);
  const old = statSync(target, { throwIfNoEntry: false });
  const temporary = temporaryOf(target);
  rmSync(temporary, { force: true });
  try {
    writeDurably(temporary, text, old?.mode ?? mode, old);
    if (old && existsSync('/sys/fs/selinux/enforce')) {
      await run('chcon', [`--reference=${target}`, temporary], { timeoutMs: 2000 });
    }
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  syncDirectory(dirname(target));
}

/** Like replaceFile, but first creates the directories above the file. */
export async function installFile(path: string, text: string, mode?: number): Promise<void> {
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  await replaceFile(path, text, mode);
}

/** Replaces a link with a file, or a file with a link, in one step. Throws system errors. */
export function swapFileOrLink(path: string, entry: { readonly text: Uint8Array } | { readonly target: string }): void {
  const temporary = temporaryOf(path);
  rmSync(temporary, { force: true });
  try {
    if ('target' in entry) symlinkSync(entry.target, temporary);
    else writeDurably(temporary, entry.text, 0o644);
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  syncDirectory(dirname(path));
}

/** The name is fixed, so that a killed run leaves at most one temporary file, which the next run removes. */
function temporaryOf(target: string): string {
  return join(dirname(target), `.${basename(target)}.xcatha-new`);
}

/** Removes the temporary file of an interrupted replaceFile or swapFileOrLink. Throws system errors. */
export function removeTemporaryFile(path: string): void {
  for (const file of new Set([resolveLinks(path), path])) rmSync(temporaryOf(file), { force: true });
}

/** Removes a file, and the temporary file of an interrupted replaceFile. Throws system errors. */
export function removeFile(path: string): void {
  removeTemporaryFile(path);
  rmSync(path, { force: true });
}

/** Like removeFile, but also removes the file's directory if that is empty now. */
export function removeDropIn(path: string): void {
  removeFile(path);
  tryCall(() => rmdirSync(dirname(path)), 'ENOTEMPTY', 'ENOENT');
}

/** Resolves symbolic links, even if the target does not exist. Throws system errors, including ELOOP. */
export function resolveLinks(path: string): string {
  const real = tryCall(() => realpathSync(path), 'ENOENT');
  if (real !== undefined) return real;
  const target = linkTarget(path);
  return target === undefined ? path : resolveLinks(resolve(dirname(path), target));
}

/** Creates a file and syncs it to disk. `flags` are additional open flags. Throws system errors with the path, including EEXIST. */
export function writeDurably(
  path: string,
  text: string | Uint8Array,
  mode: number,
  owner?: Pick<Stats, 'uid' | 'gid'>,
  flags = 0,
): void {
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | flags, 0o600);
  try {
    withPathInErrors(path, () => {
      if (owner) fchownSync(file, owner.uid, owner.gid);
      fchmodSync(file, mode & 0o7777);
      // Not writeSync, which may write a part and succeed.
      writeFileSync(file, typeof text === 'string' ? encodeLossless(text) : text);
      fsyncSync(file);
    });
  } finally {
    closeSync(file);
  }
}

/** Makes renames and removals in a directory durable. Throws system errors that name it. */
export function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  try {
    withPathInErrors(path, () => fsyncSync(directory));
  } finally {
    closeSync(directory);
  }
}

/** The same for a file. `sync FILE` of uutils flushes every file system instead, and so waits for any that hangs. */
export const syncFile = syncDirectory;

/**
 * Reads a local JSON record and validates it with `whole`. Returns undefined if the file does not exist. A damaged record does not count as
 * missing, because it is needed to restore something. @throws Error with `advice`; system errors.
 */
export function readJsonFile<T>(path: string, whole: (value: unknown) => T | undefined, advice: string): T | undefined {
  const text = readLocalFile(path);
  if (text === undefined) return undefined;
  const record = whole(tryParseJson(text));
  if (record === undefined) throw new Error(`${path} is damaged: ${advice}`);
  return record;
}

/** Writes a JSON record atomically and durably, readable only by root. Throws system errors. */
export async function writeJsonFile(path: string, record: unknown): Promise<void> {
  await installFile(path, JSON.stringify(record), 0o600);
}
