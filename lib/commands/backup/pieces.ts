import { createHash, randomBytes } from 'node:crypto';
import { existsSync, linkSync, renameSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { countMembers, packFiles, sha256 } from '../../host/files/archive';
import { bytesOf, describeFile, type ListedFile, stateText, textOf } from '../../host/files/listing';
import { tryCall } from '../../ocf/failure';
import { isInWorkDirectory } from '../../xcat/files/image-archives';
import { listBackups, listUnusableBackups, pieceKey, pieceName, readChecksums, recordChecksum } from './format';
import type { BackupJob } from './job';

// Large files, the roots of images and media cost their space once. They are saved in pieces: further archives, named after the state of
// the files in them. If an earlier backup has a piece of that name, it is hard-linked, so each backup is still complete by itself.

const largeBytes = 1024 * 1024;
/** The average size of a piece, and so what one changed file costs. */
const pieceBytes = 32 * 1024 * 1024;
const dayMs = 24 * 3600_000;
/** Reading all pieces every night would take longer than the rest of the backup. */
const daysBetweenReads = 7;

export interface FileToSave extends ListedFile {
  /** The tree with which it goes into pieces, whatever its size. The files of such a tree must come in a row. */
  readonly tree?: string;
}

type Files = AsyncIterable<FileToSave> | Iterable<FileToSave>;

/** Writes an archive and its pieces. The paths are below `top`. @throws Error. */
export async function saveInPieces(
  name: string,
  top: string,
  sources: readonly Files[],
  job: BackupJob,
): Promise<void> {
  const writer = new PieceWriter(name, top, job);
  const small: string[] = [];
  const large: ListedFile[] = [];
  let ofTree: ListedFile[] = [];
  let currentTree: string | undefined;
  for await (const file of filesToSave(sources, job)) {
    const tree = treeOf(file);
    if (tree !== currentTree) {
      await writer.savePieces(ofTree);
      ofTree = [];
      currentTree = tree;
    }
    if (tree !== undefined) ofTree.push(file);
    else if (file.size >= largeBytes && !file.isDirectory) large.push(file);
    else if (job.usage) job.usage.add(file);
    else small.push(file.path);
  }
  await writer.savePieces(ofTree);
  await writer.savePieces(large);
  if (!job.usage) await writer.write(name, small);
}

async function* filesToSave(sources: readonly Files[], { omissions }: BackupJob): AsyncGenerator<FileToSave> {
  for (const source of sources) {
    for await (const file of source) if (!isInWorkDirectory(file.path) && !omissions?.omits(file)) yield file;
  }
}

function treeOf(file: FileToSave): string | undefined {
  // xCAT gives this name to the root of every image.
  const root = /^.*?\/rootimg(?=\/|$)/s.exec(file.path)?.[0];
  return file.tree ?? (root && textOf(root));
}

/** A piece of an earlier backup. */
interface EarlierPiece {
  readonly path: string;
  readonly checksum: string;
  /** When that backup was completed. */
  readonly savedMs: number;
}

class PieceWriter {
  /** By key, from the newest backup that has it. */
  private readonly earlier = new Map<string, EarlierPiece>();

  constructor(
    private readonly archive: string,
    private readonly top: string,
    private readonly job: BackupJob,
  ) {
    const destination = dirname(job.target);
    for (const backup of [...listBackups(destination), ...listUnusableBackups(destination)].sort()) {
      const { checksums = [], writtenMs = 0 } = tryCall(() => readChecksums(backup)) ?? {};
      for (const [name, checksum] of checksums) {
        const key = pieceKey(name);
        if (key) this.earlier.set(key, { path: join(backup, name), checksum, savedMs: writtenMs });
      }
    }
  }

  /** Directories get a piece of their own, because they change whenever a file is added or replaced. */
  async savePieces(files: readonly ListedFile[]): Promise<void> {
    const directories = files.filter(({ isDirectory }) => isDirectory);
    for (const piece of cutIntoPieces(files.filter(({ isDirectory }) => !isDirectory)))
      await this.savePiece('files', piece);
    if (directories.length > 0) await this.savePiece('tree', directories);
  }

  /** Returns whether tar has read all files without complaint. */
  async write(name: string, paths: readonly string[]): Promise<boolean> {
    const change = await packFiles(join(this.job.target, name), this.top, paths, this.job.stop);
    if (change !== undefined) this.job.say(`saved while it was being written: ${change}`);
    return change === undefined;
  }

  private async savePiece(kind: 'files' | 'tree', files: readonly ListedFile[]): Promise<void> {
    const { target, usage } = this.job;
    const { key, uncheckedKey } = keysOf(files);
    const name = pieceName(this.archive, kind, key);
    // A file that xCAT reads in the media is listed twice.
    if (existsSync(join(target, name)) || (await this.linkEarlier(key, name))) return;
    if ((await this.hasMembers(uncheckedKey, files.length)) && (await this.linkEarlier(uncheckedKey, name))) return;
    if (usage) {
      for (const file of files) usage.add(file, treeOf(file));
      return;
    }
    const paths = files.map(({ path }) => path);
    if ((await this.write(name, paths)) && files.every((file) => this.isUnchanged(file))) return;
    // The files may return to the listed state, as when their directory is renamed back. No later backup asks for a random key.
    renameSync(join(target, name), join(target, pieceName(this.archive, kind, randomBytes(16).toString('hex'))));
  }

  /** tar does not notice if another directory has taken the place of the listed one. */
  private isUnchanged(file: ListedFile): boolean {
    const now = tryCall(() => describeFile(bytesOf(this.top), file.path));
    return now !== undefined && stateText(now) === stateText(file);
  }

  private async hasMembers(key: string, count: number): Promise<boolean> {
    const piece = this.earlier.get(key);
    return piece !== undefined && (await countMembers(piece.path, this.job.stop)) === count;
  }

  /** Returns false if there is no sound piece to link, or if the file system refuses. */
  private async linkEarlier(key: string, name: string): Promise<boolean> {
    const { target, warn, stop } = this.job;
    const piece = this.earlier.get(key);
    const modifiedMs = piece && tryCall(() => statSync(piece.path).mtimeMs);
    if (!piece || modifiedMs === undefined) return false;
    if (modifiedMs > piece.savedMs || isDueForReading(key, piece.savedMs)) {
      const checksum = await sha256(piece.path, stop).catch(() => stop.throwIfAborted());
      if (checksum !== piece.checksum) {
        warn(
          `${basename(piece.path)} is damaged in ${dirname(piece.path)} and in the backups that share it; this one saves its files again`,
        );
        return false;
      }
    }
    try {
      linkSync(piece.path, join(target, name));
    } catch {
      return false;
    }
    recordChecksum(target, name, piece.checksum);
    return true;
  }
}

/** The key of a piece with these files. Release 0.12.0 used `uncheckedKey`, even if tar had missed some of them. */
function keysOf(files: readonly ListedFile[]): { key: string; uncheckedKey: string } {
  const hash = createHash('sha256');
  for (const file of files) hash.update(stateText(file));
  const digest = hash.digest('hex');
  return { key: digest.slice(32), uncheckedKey: digest.slice(0, 32) };
}

/** Each piece has its own day of the week. It is due if that day has begun since the last backup. */
function isDueForReading(key: string, savedMs: number): boolean {
  const weekOf = (ms: number) => Math.floor((ms / dayMs + Number.parseInt(key.slice(0, 4), 16)) / daysBetweenReads);
  return weekOf(Date.now()) !== weekOf(savedMs);
}

/**
 * In the order of their last change, files that change often end up together, and so do hard links. Whether a piece ends between two files
 * is drawn from those two alone, so a change does not shift the later pieces.
 */
function cutIntoPieces(files: ListedFile[]): ListedFile[][] {
  const pieces: ListedFile[][] = [];
  let last: ListedFile | undefined;
  for (const file of files.sort((one, other) => one.ctimeMs - other.ctimeMs || one.ino - other.ino)) {
    // Fibonacci hashing spreads consecutive inode numbers evenly between 0 and 1.
    const lot = (Math.imul(file.ino, 0x9e3779b1) >>> 0) / 2 ** 32;
    if (!last || (file.ino !== last.ino && lot < (last.size + file.size) / (2 * pieceBytes))) pieces.push([]);
    pieces.at(-1)?.push(file);
    last = file;
  }
  return pieces;
}
