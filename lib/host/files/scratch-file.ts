import { closeSync, fstatSync, ftruncateSync, mkdirSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoName, tryCall } from '../../ocf/failure';
import { runStateDirectory } from '../run-state';
import { checkSizeLimit } from './local-file';
import { decodeLossless } from './lossless-text';

/**
 * Opens an unlinked file in memory that contains `text`, for reading and writing. The caller closes it. It falls back to /dev/shm, so that
 * a full /run does not fail a monitor. Throws system errors.
 */
export function openScratchFile(text = ''): number {
  const file = tryCall(() => filledFile(join(runStateDirectory(), `.scratch.${process.pid}`), text), 'ENOSPC');
  return file ?? filledFile(join('/dev/shm', `.xcatha.${crypto.randomUUID()}`), text);
}

/** Writes `text`; without one, writes a blank and removes it, to see whether there is room. */
function filledFile(path: string, text: string): number {
  const file = openNew(path);
  unlinkSync(path);
  try {
    const bytes = Buffer.from(text === '' ? ' ' : text);
    // A write that only partly fits succeeds; the next one reports ENOSPC.
    for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at, bytes.length - at, at);
    if (text === '') ftruncateSync(file);
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** Creates the directory only if the open fails, to save system calls: a monitor opens several of these files. */
function openNew(path: string): number {
  try {
    return openSync(path, 'wx+', 0o600);
  } catch (error) {
    if (errnoName(error) === 'ENOENT') mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    else if (errnoName(error) === 'EEXIST')
      unlinkSync(path); // left by a killed process that had the same PID
    else throw error;
    return openSync(path, 'wx+', 0o600);
  }
}

/** Reads an open file from its beginning, whatever its position. Throws system errors, and as checkSizeLimit. */
export function readOpenFile(file: number): string {
  const { size } = fstatSync(file);
  if (size === 0) return '';
  checkSizeLimit('the answer from the storage', size);
  const buffer = Buffer.alloc(size);
  return decodeLossless(buffer.subarray(0, readSync(file, buffer, 0, buffer.length, 0)));
}
