import { createHmac } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { errnoName, tryCall } from '../../ocf/failure';
import { decodeLossless, onDisk } from './lossless-text';
import { expandGlob, realPath } from './path-lookup';
import { isBelow } from './paths';
import { sizeLimit } from './text-file';

/** A digest of a file's name, mode and content; its modification time in seconds since 1970; and its real path if a link leads to it. */
export type Fingerprint = readonly [digest: string, modified: number, target?: string];

export interface Fingerprints {
  readonly files: Readonly<Record<string, Fingerprint>>;
  /** The modes of the directories. */
  readonly directories?: Readonly<Record<string, number>> | undefined;
  /** How many files are too large to count by their content. */
  readonly bySize?: number | undefined;
  /** Why files are left out, if any are. */
  readonly gap?: string | undefined;
  /** Whether some are left out only because there was no time to read them. */
  readonly isBehind?: true | undefined;
}

/** The digests of an earlier run, each with the stamp that its file had, and the matches of `FingerprintLimits.words` in it. */
export type DigestCache = Readonly<Record<string, readonly [stamp: string, digest: string, ...words: string[]]>>;

export interface FileSelection {
  /** Files and directories, with wildcards. */
  readonly patterns: readonly string[];
  readonly isLeftOut: (path: string) => boolean;
  /** By default, a link that leads out of its tree counts as what it leads to. */
  readonly keepsLink?: (path: string) => boolean;
  /** Reduces a text to what matters in it. */
  readonly essence?: (text: string, name: string) => string;
}

export interface FingerprintLimits {
  readonly files: number;
  /** No content is read after it. The next run continues with the files that are not known yet. */
  readonly reading: Deadline;
  /** Nothing below these is accessed, even through a link. */
  readonly skipped: readonly string[];
  /** A global expression, which is searched for in each small file. */
  readonly words?: RegExp;
}

/** A link into these counts by its text. */
const volatile = ['/proc', '/sys', '/dev', '/run'];
/** Larger files count by mode and size. */
export const hashLimitMiB = 64;
const contentBytes = hashLimitMiB * 1024 * 1024;
/** A file's times advance in ticks of the kernel, so a second write within one tick would leave its stamp as it is. */
const tickMs = 20;

/** What changes with every write to a file, also with one that restores its modification time. */
export function changeStamp({ ino, size, ctimeMs }: Stats): string {
  return `${ino} ${size} ${ctimeMs}`;
}

/** Whether the next write is sure to change the stamp. */
export function isStampSettled({ ctimeMs }: Stats): boolean {
  return Math.abs(Date.now() - ctimeMs) > tickMs;
}

/** The Fingerprints of a selection while they are being gathered. */
interface Gathered {
  readonly selection: FileSelection;
  readonly files: Record<string, Fingerprint>;
  readonly directories: Record<string, number>;
  bySize: number;
  gap?: string;
  isBehind?: true;
}

/** A file, directory or link in a selected tree. */
interface TreeEntry {
  /** The path under which it is listed. */
  readonly name: string;
  /** Where that name leads. */
  readonly path: string;
  /** The directories on the way there, beginning with the top of the tree. */
  readonly above: readonly string[];
  /** A symbolic link was followed to reach it. */
  readonly isLinked: boolean;
}

/** Lists trees of files with their digests, and reads only those that have changed since an earlier run. Blocks on hung storage. */
export class Fingerprinter {
  /** For the next run. */
  readonly digests: Record<string, DigestCache[string]> = {};
  /** By name, the words that were found in a file. */
  readonly words = new Map<string, readonly string[]>();
  /** Whether any content has been read. */
  hasRead = false;
  /** The first file above the limit. Every later list names it too, because its own files are not the cause. */
  exceededAt: string | undefined;
  private count = 0;

  constructor(
    private readonly key: Buffer,
    private readonly known: DigestCache,
    private readonly limits: FingerprintLimits,
  ) {}

  digestOf(name: string, content: string | Buffer): string {
    return createHmac('sha256', this.key).update(`${name}\0`).update(content).digest('base64url').slice(0, 8);
  }

  list(selection: FileSelection): Fingerprints {
    const gathered: Gathered = { selection, files: {}, directories: {}, bySize: 0 };
    const tops = selection.patterns.flatMap((pattern) => expandGlob(pattern, this.limits.skipped));
    for (const top of tops) this.tryToAdd(top, gathered, () => this.addTree(top, gathered));
    const { files, directories, bySize, gap, isBehind } = gathered;
    return { files, directories, bySize, gap, isBehind };
  }

  /** Calls `add` unless the name is left out or the limit is exceeded. What exists but cannot be read becomes the gap. */
  private tryToAdd(name: string, gathered: Gathered, add: () => void): void {
    if (gathered.selection.isLeftOut(name) || this.noteExceededLimit(gathered)) return;
    try {
      add();
    } catch (error) {
      const errno = errnoName(error);
      if (errno === undefined) throw error;
      if (errno !== 'ENOENT' && errno !== 'ENOTDIR') gathered.gap ??= `${name} cannot be read (${errno})`;
    }
  }

  /** Returns whether there are too many files, and if so, makes that the gap. */
  private noteExceededLimit(gathered: Gathered): boolean {
    if (this.exceededAt === undefined) return false;
    gathered.gap ??= `the limit of ${this.limits.files} files is reached at ${this.exceededAt}`;
    return true;
  }

  private addTree(name: string, gathered: Gathered): void {
    const path = realPath(name, '/', this.limits.skipped);
    if (path === undefined) return;
    this.addEntry({ name, path, above: [], isLinked: lstatSync(name).isSymbolicLink() }, gathered);
  }

  private addEntry(entry: TreeEntry, gathered: Gathered): void {
    const stats = lstatSync(onDisk(entry.path));
    if (stats.isDirectory()) {
      this.addDirectory(entry, stats, gathered);
    } else if (stats.isSymbolicLink()) {
      const target = this.targetToFollow(entry, gathered.selection);
      if (target === undefined) this.addFile(entry, stats, gathered);
      else this.addEntry({ ...entry, path: target, isLinked: true }, gathered);
    } else if (stats.isFile()) {
      this.addFile(entry, stats, gathered);
    }
  }

  private addDirectory({ name, path, above, isLinked }: TreeEntry, stats: Stats, gathered: Gathered): void {
    const isLoop = above.includes(path);
    if (isLoop) return;
    gathered.directories[name] = stats.mode & 0o7777;
    const aboveChildren = [...above, path];
    for (const child of namesIn(path)) {
      const entry = { name: `${name}/${child}`, path: `${path}/${child}`, above: aboveChildren, isLinked };
      if (entry.path !== entry.name && isBelow(entry.path, this.limits.skipped)) continue;
      this.tryToAdd(entry.name, gathered, () => this.addEntry(entry, gathered));
    }
  }

  /** The real path of a link that leads to something outside its tree. Undefined for a link that counts by its text. */
  private targetToFollow({ name, path, above }: TreeEntry, { keepsLink }: FileSelection): string | undefined {
    if (keepsLink?.(name)) return undefined;
    const target = tryCall(() => realPath(path, '/', [...this.limits.skipped, ...volatile]), 'ENOTDIR');
    if (target === undefined || isBelow(target, above.slice(0, 1))) return undefined;
    return lstatSync(target, { throwIfNoEntry: false }) ? target : undefined;
  }

  private addFile({ name, path, isLinked }: TreeEntry, stats: Stats, gathered: Gathered): void {
    if (name in gathered.files) return;
    if (++this.count > this.limits.files) this.exceededAt = name;
    if (this.noteExceededLimit(gathered)) return;

    const digest = this.fileDigest(name, path, stats, gathered.selection.essence);
    if (stats.size > contentBytes) gathered.bySize++;
    const modified = Math.floor(stats.mtimeMs) / 1000;
    if (digest === undefined) gathered.isBehind = true;
    else gathered.files[name] = isLinked ? [digest, modified, path] : [digest, modified];
  }

  /** Undefined if there is no time to read the file. */
  private fileDigest(name: string, path: string, stats: Stats, essence: FileSelection['essence']): string | undefined {
    const id = essence ? `text:${name}` : name;
    const stamp = changeStamp(stats);
    let cacheEntry = this.digests[id] ?? this.known[id];
    if (cacheEntry?.[0] === stamp) this.digests[id] = cacheEntry;
    else {
      if (this.limits.reading.passed()) return undefined;
      const isSettled = isStampSettled(stats);
      const content = contentOf(path, stats, essence && ((text) => essence(text, name)));
      const words = stats.size <= sizeLimit.bytes && this.limits.words && content.toString().match(this.limits.words);
      cacheEntry = [stamp, this.digestOf(`${name}\0${stats.mode}`, content), ...new Set(words || [])];
      this.hasRead = true;
      if (isSettled) this.digests[id] = cacheEntry;
    }
    if (cacheEntry.length > 2) this.words.set(name, cacheEntry.slice(2));
    return cacheEntry[1];
  }
}

function contentOf(path: string, stats: Stats, essence?: (text: string) => string): string | Buffer {
  // systemctl writes either spelling of the same directory.
  if (stats.isSymbolicLink()) return readlinkSync(onDisk(path)).replace(/^\/usr(?=\/lib\/)/, '');
  // A file of /proc has no size, and reading it may never end.
  if (stats.size === 0 || stats.size > contentBytes) return String(stats.size);
  return essence ? essence(readFileSync(onDisk(path), 'latin1')) : readFileSync(onDisk(path));
}

/** A name need not be UTF-8. */
function namesIn(directory: string): string[] {
  const names = readdirSync(onDisk(directory));
  if (!names.some((name) => name.includes('\uFFFD'))) return names.sort();
  return readdirSync(onDisk(directory), 'buffer').map(decodeLossless).sort();
}
