import { createHash } from 'node:crypto';
import { cpSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncDirectory, syncFile, writeDurably } from '../../../host/files/atomic-file';
import { tryCall } from '../../../ocf/failure';

/** Whether a file has this MD5 or SHA-256 digest. Throws system errors. */
export function hasDigest(path: string, digest: string | undefined): boolean {
  const bytes = digest === undefined ? undefined : tryCall(() => readFileSync(path), 'ENOENT', 'EISDIR');
  const hash = createHash(digest?.length === 32 ? 'md5' : 'sha256');
  return bytes !== undefined && hash.update(bytes).digest('hex') === digest;
}

/** When a file was last written, in ms since 1970. Undefined if it is missing. Throws system errors. */
export function modifiedTime(path: string): number | undefined {
  return lstatSync(path, { throwIfNoEntry: false })?.mtimeMs;
}

/** Changes shared files, each in one step, and first keeps a copy below `kept`. All methods throw system errors. */
export class FileChanges {
  constructor(
    private readonly kept: string,
    readonly say: (line: string) => void,
  ) {}

  install(path: string, source: string): void {
    const stats = statSync(source);
    const temporary = join(dirname(path), `.${basename(path)}.xcatha-new`);
    mkdirSync(dirname(path), { recursive: true });
    rmSync(temporary, { force: true });
    try {
      writeDurably(temporary, readFileSync(source), stats.mode, stats);
      utimesSync(temporary, stats.atime, stats.mtime);
      const copy = modifiedTime(path) === undefined ? undefined : this.keep(path);
      renameSync(temporary, path);
      this.say(copy ? `replaced ${path}; the former one is ${copy}` : `added ${path}`);
    } finally {
      rmSync(temporary, { force: true });
    }
    syncDirectory(dirname(path));
  }

  remove(path: string): void {
    const copy = this.keep(path);
    rmSync(path);
    this.say(`removed ${path}; it is kept as ${copy}`);
    syncDirectory(dirname(path));
  }

  private keep(path: string): string {
    const copy = join(this.kept, path);
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    rmSync(copy, { force: true });
    cpSync(path, copy, { preserveTimestamps: true, verbatimSymlinks: true });
    if (lstatSync(copy).isFile()) syncFile(copy);
    syncDirectory(dirname(copy));
    return copy;
  }
}
