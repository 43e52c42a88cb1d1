import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  unlinkSync,
  utimesSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { errnoName, errorText, tryCall } from '../../ocf/failure';
import { uptimeSeconds } from '../clock';
import { syncDirectory, writeDurably } from '../files/atomic-file';
import { readLocalFile } from '../files/local-file';
import { encodeLossless } from '../files/lossless-text';
import { entryExists, stagingPath, unusedPath } from '../files/paths';
import { mountOf, readMounts } from './mounts';

/** The requests that this program's own child process performs on shared storage. Writes are atomic and durable, except for `overwrite`. */
export type ChildRequest =
  /** Replaces a file, which keeps its owner and mode, making missing directories below the shared `directory`. */
  | ({ readonly op: 'write' } & NewText)
  /**
   * Replaces a directory with the complete directory `by`, and keeps the old one as NAME.xcatha-before. Without `by`, finishes an
   * interrupted replacement.
   */
  | { readonly op: 'replace'; readonly path: string; readonly by?: string }
  /** Opens each file at or below these paths for writing, and changes none: an NFS server first recalls the delegations on it. */
  | { readonly op: 'recall'; readonly paths: readonly string[] }
  /** Writes, syncs, reads back and deletes a marker in a directory. */
  | { readonly op: 'probe'; readonly directory: string };

/** A file and what it is to hold. */
interface NewText {
  readonly directory: string;
  readonly path: string;
  readonly text: string;
  readonly keepsTime?: boolean;
}

/** The main function of the child: performs one JSON request and returns the JSON answer. Never throws. */
export function serveStorageRequest(text: string): string {
  try {
    const request = JSON.parse(text) as ChildRequest & { readonly expires: number };
    const expired = () => uptimeSeconds() > request.expires;
    if (request.op === 'write') write(request, expired);
    else if (request.op === 'replace') replace(request.path, request.by, expired);
    else if (request.op === 'recall') for (const path of request.paths) recall(path);
    else probe(request.directory);
    return '{}';
  } catch (error) {
    return JSON.stringify({ error: errorText(error) });
  }
}

/** Identifies this node in temporary file names, so that nodes never share one and the next write removes what a killed one has left. */
function thisNode(): string {
  return readLocalFile('/etc/machine-id')?.trim() || 'node';
}

/** A request that hung on dead storage until its caller gave up must not be carried out when the storage comes back. */
function write({ directory, path, text, keepsTime }: NewText, expired: () => boolean): void {
  // A shared directory that is gone must not come back as one that only root may enter.
  statSync(directory);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const temporary = join(dirname(path), `.new-${basename(path)}-${thisNode()}`);
  const old = statSync(path, { throwIfNoEntry: false });
  const flags = flagsFor(dirname(path));
  // The NFS client goes on retrying a delayed rename after its process was killed. So any delay has to come before it.
  if (old?.isFile()) openAndClose(path, flags);
  removeFile(temporary);
  try {
    writeDurably(temporary, text, old?.mode ?? 0o600, old, flags);
    if (keepsTime && old) utimesSync(temporary, old.atime, old.mtime);
    requireFresh(expired);
    renameSync(temporary, path);
  } catch (error) {
    removeFile(temporary);
    if (!old || !['ENOSPC', 'EDQUOT'].includes(errnoName(error) ?? '')) throw error;
    requireFresh(expired);
    overwrite(path, encodeLossless(text), error);
    if (keepsTime) utimesSync(path, old.atime, old.mtime);
  }
  syncDirectory(dirname(path));
}

/**
 * The last resort on a full disk: the new text goes into the blocks that the file has. The file is first padded with line ends to its new
 * length, so that it keeps its old text where the new one does not fit. Only a crash in the middle of a text of several blocks can leave a
 * mixture of both. Throws `noRoom` where it does not fit, and system errors.
 */
function overwrite(path: string, bytes: Buffer, noRoom: unknown): void {
  const file = openSync(path, 'r+');
  try {
    const { size } = fstatSync(file);
    const padded = Buffer.alloc(Math.max(size, bytes.length), '\n');
    const writeFrom = (position: number) => {
      const length = padded.length - position;
      if (writeSync(file, padded, position, length, position) < length) throw noRoom;
      fsyncSync(file);
    };
    try {
      writeFrom(size);
    } catch (error) {
      ftruncateSync(file, size);
      throw error;
    }
    const length = bytes.copy(padded);
    writeFrom(0);
    ftruncateSync(file, length);
  } finally {
    closeSync(file);
  }
}

/** Bun's rmSync reports most errors as EFAULT, also the EIO of a dead disk. */
function removeFile(path: string): void {
  tryCall(() => unlinkSync(path), 'ENOENT');
}

function requireFresh(expired: () => boolean): void {
  if (expired()) throw new Error('the request had expired when the storage answered');
}

/** Replaces a directory in three renames. An existing successor is complete, so its interrupted replacement is finished first. */
function replace(path: string, by: string | undefined, expired: () => boolean): void {
  requireFresh(expired);
  const successor = stagingPath(path);
  if (entryExists(successor)) promoteSuccessor(path);
  if (by === undefined) return;
  renameSync(by, successor);
  syncDirectory(dirname(path));
  promoteSuccessor(path);
}

function promoteSuccessor(path: string): void {
  if (entryExists(path)) renameSync(path, unusedPath(`${path}.xcatha-before`));
  renameSync(stagingPath(path), path);
  syncDirectory(dirname(path));
}

/** With O_DIRECT, the client asks an NFS 4.1 server for no delegation. */
function flagsFor(path: string): number {
  return mountOf(readMounts(), realpathSync(path))?.type === 'nfs4' ? constants.O_DIRECT : 0;
}

/** Errors are left to whoever uses the file. */
function openAndClose(path: string, flags: number): void {
  tryCall(() => closeSync(openSync(path, constants.O_WRONLY | flags)));
}

/** Follows a link only at the top, and stays on one file system. */
function recall(top: string): void {
  const topStats = tryCall(() => statSync(top));
  if (!topStats) return;
  const flags = flagsFor(top);
  const visit = (path: string, stats = tryCall(() => lstatSync(path))) => {
    if (stats?.dev !== topStats.dev) return;
    if (stats.isFile()) openAndClose(path, flags);
    else if (stats.isDirectory()) for (const name of tryCall(() => readdirSync(path)) ?? []) visit(join(path, name));
  };
  visit(top, topStats);
}

function probe(directory: string): void {
  const marker = join(directory, `.probe-${thisNode()}`);
  const text = crypto.randomUUID();
  removeFile(marker);
  try {
    writeDurably(marker, text, 0o600);
    if (readFileSync(marker, 'utf8') !== text) throw new Error(`${marker} reads back differently than it was written`);
  } finally {
    removeFile(marker);
  }
}
