import {
  cpSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncDirectory, syncFile, writeDurably } from '../../../host/files/atomic-file';
import { matchesDigest } from '../../../host/files/package-digest';
import { tryCall } from '../../../ocf/failure';

/** The errors of a path that leads nowhere. */
const absent = ['ENOENT', 'ENOTDIR', 'ELOOP'];

/** Whether a file has this MD5 or SHA-256 digest. Throws system errors. */
export function hasDigest(path: string, digest: string | undefined): boolean {
  if (digest === undefined) return false;
  const bytes = tryCall(() => readFileSync(path), ...absent, 'EISDIR');
  return bytes !== undefined && matchesDigest(bytes, digest);
}

/** What is at a path, without following a link. Throws system errors. */
export function entryAt(path: string): Stats | undefined {
  return tryCall(() => lstatSync(path), ...absent);
}

/** Undefined unless the path is a symbolic link. Throws system errors. */
export function linkTarget(path: string): string | undefined {
  return entryAt(path)?.isSymbolicLink() ? readlinkSync(path) : undefined;
}

/** When a file was last written, in ms since 1970. Undefined if it is missing. Throws system errors. */
export function modifiedTime(path: string): number | undefined {
  return entryAt(path)?.mtimeMs;
}

/** Changes shared files, each in one step, and first keeps a copy below `kept`. All methods throw system errors. */
export class FileChanges {
  constructor(
    private readonly kept: string,
    readonly say: (line: string) => void,
  ) {}

  install(path: string, source: string): void {
    const stats = statSync(source);
    this.replace(path, (temporary) => {
      writeDurably(temporary, readFileSync(source), stats.mode, stats);
      utimesSync(temporary, stats.atime, stats.mtime);
    });
  }

  /** `time` is in ms since 1970. */
  link(path: string, target: string, time: number): void {
    this.replace(path, (temporary) => {
      symlinkSync(target, temporary);
      lutimesSync(temporary, time / 1000, time / 1000);
    });
  }

  remove(path: string): void {
    const copy = this.keep(path);
    rmSync(path);
    this.say(`removed ${path}; it is kept as ${copy}`);
    syncDirectory(dirname(path));
  }

  private replace(path: string, create: (temporary: string) => void): void {
    const temporary = join(dirname(path), `.${basename(path)}.xcatha-new`);
    mkdirSync(dirname(path), { recursive: true });
    rmSync(temporary, { force: true });
    try {
      create(temporary);
      const copy = entryAt(path) && this.keep(path);
      renameSync(temporary, path);
      this.say(copy ? `replaced ${path}; the former one is ${copy}` : `added ${path}`);
    } finally {
      rmSync(temporary, { force: true });
    }
    syncDirectory(dirname(path));
  }

  private keep(path: string): string {
    const copy = join(this.kept, path);
    const target = linkTarget(path);
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    rmSync(copy, { force: true });
    if (target === undefined) {
      cpSync(path, copy, { preserveTimestamps: true });
      syncFile(copy);
    } else {
      symlinkSync(target, copy);
    }
    syncDirectory(dirname(copy));
    return copy;
  }
}
