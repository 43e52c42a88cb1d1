import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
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
import { runningStartOrStop } from '../stall';
import { tryParseJson } from './json';
import { readLocalFile } from './local-file';
import { encodeLossless, onDisk } from './lossless-text';
import { linkTarget, parentDirs } from './paths';

// The one writer of files. entries.ts has what it can put in place, kept-copy.ts keeps what it replaces, and file-labels.ts sets the labels.

export interface PlacingOptions {
  /** All paths that the caller is about to write, in the same array each time. SELinux's policy is then asked about them together. */
  readonly batch?: readonly string[] | undefined;
  /** The entry is a copy of this path, and gets its label. */
  readonly copyOf?: string;
  /** Another name of the path's directory, through which all changes are made. */
  readonly through?: string;
  /** The name of the temporary entry, for a path that several processes may write at once. */
  readonly temporaryName?: string;
  /** An empty directory may take the place of a file or link, and the reverse. That takes two steps. */
  readonly mayChangeKind?: boolean;
  /** Asked at the last moment. If the answer is no, the path stays as it is. */
  readonly isStillWanted?: () => boolean;
}

/**
 * Replaces what is at a path, so that every reader sees the old entry or the new one, also after a crash. `create` makes the new one under
 * a temporary name beside it, and syncs it. A link at the path is replaced, not followed. With SELinux, a file that replaces a file keeps
 * its label, and anything else gets the policy's label for the path. Throws system errors; Failure if a program does not end.
 */
export async function putInPlace(
  path: string,
  create: (temporary: string) => unknown,
  options: PlacingOptions = {},
): Promise<void> {
  const temporary = join(options.through ?? dirname(path), options.temporaryName ?? basename(temporaryOf(path)));
  removeEntry(temporary);
  try {
    await create(temporary);
    await moveInPlace(temporary, path, options);
  } finally {
    tryCall(() => removeEntry(temporary));
  }
}

/** The last part of putInPlace, for an entry that is already in the path's directory. */
export async function moveInPlace(entry: string, path: string, options: PlacingOptions = {}): Promise<void> {
  const place = join(options.through ?? dirname(path), basename(path));
  await label(entry, path, options.copyOf ?? place, options);
  if (options.isStillWanted?.() === false) return;
  if (options.mayChangeKind && (entryAt(entry)?.isDirectory() || entryAt(place)?.isDirectory())) removeEntry(place);
  renameSync(entry, onDisk(place));
  syncDirectory(dirname(place));
}

async function label(entry: string, path: string, model: string, { batch, copyOf }: PlacingOptions): Promise<void> {
  if (!hasSelinux()) return;
  const { copyLabel, labelAs } = await import('./file-labels.js');
  try {
    // A name that is not UTF-8 cannot be passed to a program.
    if (entryAt(entry)?.isFile() && entryAt(model)?.isFile() && model.isWellFormed()) await copyLabel(model, entry);
    else if (copyOf === undefined) await labelAs(path, entry, batch);
  } catch (error) {
    // No label is worth the fencing that follows a failed stop.
    if (runningStartOrStop()?.name !== 'stop') throw error;
  }
}

/** Whether the kernel has a policy, permissive or enforcing. Before one is loaded, every process has the context "kernel". */
export function hasSelinux(): boolean {
  if (!existsSync('/sys/fs/selinux/enforce')) return false;
  return !tryCall(() => readFileSync('/proc/self/attr/current', 'utf8'))?.startsWith('kernel');
}

function entryAt(path: string): Stats | undefined {
  return lstatSync(onDisk(path), { throwIfNoEntry: false });
}

/**
 * Replaces a file's content. Owner and mode stay; a new file gets `mode` (Pacemaker's umask would otherwise make it unreadable to users).
 * A symbolic link stays and is followed. Throws as putInPlace.
 */
export async function replaceFile(path: string, text: string | Uint8Array, mode = 0o644): Promise<void> {
  const target = resolveLinks(path);
  const old = statSync(target, { throwIfNoEntry: false });
  await putInPlace(target, (temporary) => writeDurably(temporary, text, old?.mode ?? mode, old));
}

/** Like replaceFile, but first creates the directories above the file. */
export async function installFile(path: string, text: string, mode?: number): Promise<void> {
  await createParents(path, 0o755);
  await replaceFile(path, text, mode);
}

/** Replaces a file or link with a symbolic link. Throws as putInPlace. */
export async function replaceWithLink(path: string, target: string): Promise<void> {
  await putInPlace(path, (temporary) => symlinkSync(target, temporary));
}

/** Creates those of the directories above a path that are missing. Throws as putInPlace. */
export async function createParents(path: string, mode: number, batch?: readonly string[]): Promise<void> {
  const toLabel = hasSelinux() ? parentDirs(path).filter((directory) => !entryAt(directory)) : [];
  for (const directory of toLabel) {
    // Other processes may be creating the same directory, and may already use it.
    const options = { batch, temporaryName: `.${process.pid}.xcatha-new`, isStillWanted: () => !entryAt(directory) };
    await putInPlace(directory, (temporary) => mkdirSync(temporary, { mode }), options).catch((error: unknown) => {
      if (!entryAt(directory)) throw error;
    });
  }
  mkdirSync(dirname(path), { recursive: true, mode });
}

/** The name is fixed, so that a killed run leaves at most one temporary entry, which the next run removes. */
export function temporaryOf(path: string): string {
  const name = `.${basename(path)}.xcatha-new`;
  return join(dirname(path), name.isWellFormed() && Buffer.byteLength(name) <= 255 ? name : '.xcatha-new');
}

/** Removes a file, a link or an empty directory, if it exists. Throws system errors. */
export function removeEntry(path: string): void {
  const stats = entryAt(path);
  if (stats?.isDirectory()) rmdirSync(onDisk(path));
  else if (stats) rmSync(onDisk(path), { force: true });
}

/** Removes what an interrupted write of the path has left. Throws system errors. */
export function removeTemporaryFile(path: string): void {
  for (const file of new Set([resolveLinks(path), path])) removeEntry(temporaryOf(file));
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
