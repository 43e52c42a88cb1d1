import { createHmac } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { errnoName, tryCall } from '../../ocf/failure';
import { decodeLossless, encodeLossless } from './lossless-text';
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

  list({ patterns, isLeftOut, keepsLink, essence }: FileSelection): Fingerprints {
    const { skipped, files: limit } = this.limits;
    const files: Record<string, Fingerprint> = {};
    const directories: Record<string, number> = {};
    let bySize = 0;
    let gap: string | undefined;
    let isBehind: true | undefined;

    /** `name` leads to `path`. `above` has the directories on the way there, the tree's first. */
    const add = (name: string, path: string, above: readonly string[], target?: string): void => {
      const stats = lstatSync(onDisk(path));
      if (stats.isDirectory()) {
        if (above.includes(path)) return;
        directories[name] = stats.mode & 0o7777;
        const inside = [...above, path];
        for (const child of namesIn(path))
          guarded(`${name}/${child}`, (next) => add(next, `${path}/${child}`, inside, target && `${path}/${child}`));
        return;
      }
      if (stats.isSymbolicLink() && !keepsLink?.(name)) {
        const real = tryCall(() => realPath(path, '/', [...skipped, ...volatile]), 'ENOTDIR');
        if (real !== undefined && !isBelow(real, above.slice(0, 1)) && lstatSync(real, { throwIfNoEntry: false })) {
          add(name, real, above, real);
          return;
        }
      }
      if (name in files || !(stats.isFile() || stats.isSymbolicLink())) return;
      if (++this.count > limit) this.exceededAt = name;
      if (isExceeded()) return;
      const digest = this.fileDigest(name, path, stats, essence);
      if (stats.size > contentBytes) bySize++;
      const modified = Math.floor(stats.mtimeMs) / 1000;
      if (digest === undefined) isBehind = true;
      else files[name] = target === undefined ? [digest, modified] : [digest, modified, target];
    };

    const isExceeded = (): boolean => {
      if (this.exceededAt) gap ??= `the limit of ${limit} files is reached at ${this.exceededAt}`;
      return this.exceededAt !== undefined;
    };

    const guarded = (name: string, work: (name: string) => void): void => {
      if (isLeftOut(name) || isExceeded()) return;
      try {
        work(name);
      } catch (error) {
        const errno = errnoName(error);
        if (errno === undefined) throw error;
        if (errno !== 'ENOENT' && errno !== 'ENOTDIR') gap ??= `${name} cannot be read (${errno})`;
      }
    };

    for (const top of patterns.flatMap((pattern) => expandGlob(pattern, skipped)))
      guarded(top, () => {
        const real = realPath(top, '/', skipped);
        if (real !== undefined) add(top, real, [], lstatSync(top).isSymbolicLink() ? real : undefined);
      });
    return { files, directories, bySize, gap, isBehind };
  }

  /** Undefined if there is no time to read the file. */
  private fileDigest(name: string, path: string, stats: Stats, essence: FileSelection['essence']): string | undefined {
    const id = essence ? `text:${name}` : name;
    const stamp = changeStamp(stats);
    let known = this.digests[id] ?? this.known[id];
    if (known?.[0] === stamp) this.digests[id] = known;
    else {
      if (this.limits.reading.passed()) return undefined;
      const isSettled = Math.abs(Date.now() - stats.ctimeMs) > tickMs;
      const content = contentOf(path, stats, essence && ((text) => essence(text, name)));
      const words = stats.size <= sizeLimit.bytes && this.limits.words && content.toString().match(this.limits.words);
      known = [stamp, this.digestOf(`${name}\0${stats.mode}`, content), ...new Set(words || [])];
      this.hasRead = true;
      if (isSettled) this.digests[id] = known;
    }
    if (known.length > 2) this.words.set(name, known.slice(2));
    return known[1];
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

function onDisk(path: string): string | Buffer {
  return /[\udc80-\udcff]/.test(path) ? encodeLossless(path) : path;
}
