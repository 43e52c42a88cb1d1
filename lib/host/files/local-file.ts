import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { decodeLossless } from './lossless-text';

/** The most that is read into memory at once: half of the longest string that Node can hold. */
const wholeFileMiB = 256;
/** The number of /dev/null, to which a masked file is linked. */
const nullDevice = 0x103;

/** @throws Error that names `what` if it is too large to be read whole. */
export function checkSizeLimit(what: string, bytes: number, limitMiB = wholeFileMiB): void {
  if (bytes > limitMiB * 1024 * 1024) throw new Error(`${what} is larger than the limit of ${limitMiB} MiB`);
}

/** The content of a local file, or undefined when it is not there. Throws for a FIFO or device, as checkSizeLimit, and system errors. */
export function readLocalBytes(path: string): Buffer | undefined {
  const read = () => {
    const stats = statSync(path);
    // Reading these might never end.
    if (stats.isFIFO() || stats.isBlockDevice() || (stats.isCharacterDevice() && stats.rdev !== nullDevice))
      throw new Error(`${path} is a ${stats.isFIFO() ? 'FIFO' : 'device'}, not a regular file`);
    checkSizeLimit(path, stats.size);
    return readFileSync(path);
  };
  return tryCall(read, 'ENOENT', 'ENOTDIR');
}

/** The same as text, which `replaceFile` writes back byte for byte. As latin1, each character is one byte. */
export function readLocalFile(path: string, encoding?: 'latin1'): string | undefined {
  const bytes = readLocalBytes(path);
  return bytes && (encoding ? bytes.toString(encoding) : decodeLossless(bytes));
}

/** Lists a local directory. Returns an empty list if it does not exist. */
export function listDir(directory: string): string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}

/** The paths in a local directory whose names match, sorted. By default, those that are not hidden. */
export function listPaths(directory: string, names = /^[^.]/): string[] {
  const matching = listDir(directory).filter((name) => names.test(name));
  return matching.sort().map((name) => join(directory, name));
}
