import { closeSync, constants, openSync, readSync, type Stats, statSync } from 'node:fs';
import { errnoName, errorText } from '../../ocf/failure';
import { readLocalBytes } from './local-file';

// The one reader for text files that people edit, with any editor on any system. The parser of each format builds on it.

/** The largest configuration or secret file that is accepted. */
export const sizeLimit = { bytes: 1024 * 1024, text: '1 MiB' } as const;

/** The text of a file of the system, such as /etc/exports; undefined when it does not exist. Throws as readLocalBytes. */
export function readTextFile(path: string): string | undefined {
  const bytes = readLocalBytes(path);
  return bytes && decodeText(bytes);
}

/**
 * A file that the user has named, with its owner and mode. A device or FIFO is not opened, and nothing past the size limit is read.
 * @throws Error with a sentence that begins with the path.
 */
export function readSmallFile(path: string): { readonly bytes: Buffer; readonly stats: Stats } {
  try {
    const stats = statSync(path);
    if (!stats.isFile()) throw new Error(`${path} is not a regular file`);
    // The size in the inode proves nothing: files in /proc report 0.
    const bytes = readAtMost(path, sizeLimit.bytes + 1);
    if (bytes.length <= sizeLimit.bytes) return { bytes, stats };
    throw new Error(`${path} is larger than the limit of ${sizeLimit.text}: check that it is the right file`);
  } catch (error) {
    if (errnoName(error) === 'ENOENT') throw new Error(`${path} does not exist`);
    throw errnoName(error) === undefined ? error : new Error(`${path} cannot be read: ${errorText(error)}`);
  }
}

/** Throws system errors. */
export function readAtMost(path: string, limit: number): Buffer {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const buffer = Buffer.alloc(limit);
    let length = 0;
    while (length < limit) {
      const count = readSync(descriptor, buffer, length, limit - length, null);
      if (count === 0) break;
      length += count;
    }
    return buffer.subarray(0, length);
  } finally {
    closeSync(descriptor);
  }
}

const encodingsByMark: Readonly<Record<string, 'utf-16le' | 'utf-16be'>> = { fffe: 'utf-16le', feff: 'utf-16be' };

/** Decodes UTF-8, or UTF-16 with a byte order mark (BOM). Bytes that are neither become U+FFFD: in a comment they do no harm. */
export function decodeText(bytes: Buffer): string {
  return new TextDecoder(encodingsByMark[bytes.toString('hex', 0, 2)]).decode(bytes);
}

/** Whether a decoded text has bytes that were not UTF-8, or the NULs of UTF-16 without a BOM. */
export function hasInvalidBytes(text: string): boolean {
  return /[\0\uFFFD]/.test(text);
}

export function withoutBom(text: string): string {
  return text.replace(/^\uFEFF/, '');
}

/** The lines of a text, whether they end in LF, CRLF or CR, and without a BOM. */
export function textLines(text: string): string[] {
  // Each run of CRs is matched once, so that the time stays linear. Before an LF, the whole run is part of that line end.
  return withoutBom(text)
    .replace(/\r+\n?/g, (run) => (run.endsWith('\n') ? '\n' : run))
    .split(/[\r\n]/);
}

/** The words of a line up to its comment, for the formats that have no quotes. */
export function lineWords(line: string): string[] {
  return line.split('#', 1)[0]?.match(/\S+/g) ?? [];
}

/**
 * Describes an encoding or line end, such as "has CRLF line ends", that breaks programs that split bytes at LF, as glibc and xCAT do. The
 * text may have been decoded as UTF-8 or as latin1.
 */
export function encodingProblem(text: string): string | undefined {
  if (text.includes('\0')) return 'is saved as UTF-16';
  if (/^(\uFEFF|\xEF\xBB\xBF)/.test(text)) return 'begins with a byte order mark (BOM)';
  if (text.includes('\r\n')) return 'has CRLF line ends';
  return text.includes('\r') ? 'has CR line ends' : undefined;
}
