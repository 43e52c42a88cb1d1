import { lstatSync, readFileSync, readlinkSync, rmSync, type Stats, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createParents, putInPlace, syncDirectory } from '../../../host/files/atomic-file';
import { createFile, createLink } from '../../../host/files/entries';
import { keepContent } from '../../../host/files/kept-copy';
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

/** Changes shared files, each in one step, and first keeps a copy below `kept`. All methods throw as putInPlace. */
export class FileChanges {
  private batch: readonly string[] = [];

  constructor(
    private readonly kept: string,
    readonly say: (line: string) => void,
  ) {}

  /** Names the paths that may be written next. */
  expect(paths: readonly string[]): void {
    this.batch = paths;
  }

  async install(path: string, source: string): Promise<void> {
    const stats = statSync(source);
    const attributes = { mode: stats.mode, owner: stats, times: stats };
    await this.replace(path, (temporary) => createFile(temporary, readFileSync(source), attributes));
  }

  /** `time` is in ms since 1970. */
  async link(path: string, target: string, time: number): Promise<void> {
    const times = { atime: new Date(time), mtime: new Date(time) };
    await this.replace(path, (temporary) => createLink(temporary, target, { times }));
  }

  async remove(path: string): Promise<void> {
    const copy = await this.keep(path);
    rmSync(path);
    this.say(`removed ${path}; it is kept as ${copy}`);
    syncDirectory(dirname(path));
  }

  private async replace(path: string, create: (temporary: string) => unknown): Promise<void> {
    await createParents(path, 0o777, this.batch);
    const copy = entryAt(path) && (await this.keep(path));
    await putInPlace(path, create, { batch: this.batch });
    this.say(copy ? `replaced ${path}; the former one is ${copy}` : `added ${path}`);
  }

  private async keep(path: string): Promise<string> {
    const copy = join(this.kept, path);
    await keepContent(path, copy, linkTarget(path) ?? readFileSync(path));
    return copy;
  }
}
