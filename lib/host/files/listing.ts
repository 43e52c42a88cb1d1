import { lstatSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { errnoName } from '../../ocf/failure';
import { pseudoMountSubpaths } from '../storage/submounts';

// Lists trees of any size, file by file.

export interface ListedFile {
  /** Below the top of the listing, with a leading slash. Each character is one byte, since a name need not be UTF-8. */
  readonly path: string;
  readonly isDirectory: boolean;
  readonly size: number;
  /** The size without the holes of a sparse file. */
  readonly diskBytes: number;
  readonly ino: number;
  readonly mtimeMs: number;
  readonly ctimeMs: number;
}

export interface ListingLimits {
  /** Left out, with all below them. */
  readonly skipped?: readonly string[];
  /** Listed without their content, as are the mount points of pseudo file systems. */
  readonly unentered?: readonly string[];
}

/** Converts a path to the form of `ListedFile.path`. */
export function bytesOf(path: string): string {
  return Buffer.from(path).toString('latin1');
}

/** The reverse of `bytesOf`. */
export function textOf(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString();
}

/** Describes one file, unless it has vanished. Both arguments are bytes. Throws system errors. */
export function describeFile(top: string, path: string): ListedFile | undefined {
  const stats = lstatSync(Buffer.from(top + path, 'latin1'), { throwIfNoEntry: false });
  if (!stats) return undefined;
  const { size, blocks, ino, mtimeMs, ctimeMs } = stats;
  return {
    path,
    isDirectory: stats.isDirectory(),
    size,
    diskBytes: Math.min(size, blocks * 512),
    ino,
    mtimeMs,
    ctimeMs,
  };
}

/** Any change of a file's content, owner, mode or attributes changes this text: it sets the ctime, and no program can set that back. */
export function stateText({ path, ino, size, mtimeMs, ctimeMs }: ListedFile): string {
  return `${ino} ${size} ${mtimeMs} ${ctimeMs} ${path}\0`;
}

/** Each directory is followed by its content. Links are not followed, and files may vanish meanwhile. Throws system errors. */
export async function* listTrees(
  top: string,
  trees: readonly string[],
  { skipped = [], unentered = [] }: ListingLimits,
  stop: AbortSignal,
): AsyncGenerator<ListedFile> {
  for (const tree of trees) lstatSync(top + tree);
  const pseudo = trees.flatMap((tree) => pseudoMountSubpaths(top + tree).map((below) => tree + below));
  const skippedPaths = new Set(skipped.map(bytesOf));
  const unenteredPaths = new Set([...unentered, ...pseudo].map(bytesOf));
  const topBytes = bytesOf(top);
  const pending = trees.map(bytesOf).reverse();
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    stop.throwIfAborted();
    const file = skippedPaths.has(path) ? undefined : describeFile(topBytes, path);
    if (file) yield file;
    if (!file?.isDirectory || unenteredPaths.has(path)) continue;
    for (const name of (await namesIn(topBytes + path)).sort().reverse()) pending.push(`${path}/${name}`);
  }
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(Buffer.from(directory, 'latin1'), 'latin1').catch((error: unknown) => {
    if (errnoName(error) === 'ENOENT') return [];
    throw error;
  });
}
