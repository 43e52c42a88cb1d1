import { createHash } from 'node:crypto';
import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readFileSync,
  readlinkSync,
  type Stats,
} from 'node:fs';
import { dirname } from 'node:path';
import { type Accounts, localAccounts } from '../../host/accounts';
import { type AclEntries, readAcls } from '../../host/files/acl';
import { changeStamp, isStampSettled } from '../../host/files/fingerprint';
import { decodeLossless, onDisk } from '../../host/files/lossless-text';
import { md5Of } from '../../host/files/package-digest';
import { realPath } from '../../host/files/path-lookup';
import { loadState, runRecords, storeState } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { absent } from './rule';

/** A file, link or directory, as far as it moves. Accounts go by name, and by id only where the host's own files have no name. */
export interface FileState {
  readonly kind: 'file' | 'link' | 'directory';
  /** The SHA-256 of a file, or the target of a link. */
  readonly content: string;
  readonly mode: number;
  readonly user: string;
  readonly group: string;
  readonly acl?: AclEntries | undefined;
}

/** A synclist may name a whole tree of software, which must not fill the shared storage. */
export const limitBytes = 100 * 1024 * 1024;

export function digestOf(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}

export function versionOf(state: FileState | undefined): string {
  if (!state) return absent;
  const { kind, content, mode, user, group, acl = [] } = state;
  const contentDigest = kind === 'file' ? content : digestOf(`${kind} ${content}`);
  return `${contentDigest.slice(0, 16)}.${digestOf([mode, user, group, ...acl].join()).slice(0, 8)}`;
}

/** What has been read of a file, for as long as it has this stamp. The ACL has ids. */
interface Reading {
  readonly stamp: string;
  readonly content: string;
  readonly acl?: AclEntries | undefined;
  md5?: string;
}

/** This host's files. Each is read once, and again only after it has changed. */
export class LocalFiles {
  private readonly cached = (loadState(runRecords.hostFileReadings) ?? {}) as Record<string, Reading>;
  private readonly found = new Map<string, { readonly stats: Stats; readonly reading: Reading }>();
  private readonly realDirectories = new Map<string, string | undefined>();
  private readonly accounts = localAccounts();
  private readonly names = accountNames(this.accounts);
  private hasRead = false;
  /** Why a path could not be read. */
  readonly errors = new Map<string, unknown>();

  /** Nothing below `skipped` is accessed. */
  constructor(private readonly skipped: readonly string[]) {}

  /** Reads these paths, for `state`. @throws Failure as runOk. */
  async read(paths: Iterable<string>, deadline: Deadline): Promise<void> {
    const changed = new Map<string, Stats>();
    for (const path of paths) {
      const stats = this.tryTo(path, () => this.stats(path));
      const reading = this.cached[path];
      if (!stats) this.found.delete(path);
      else if (reading?.stamp === changeStamp(stats)) this.found.set(path, { stats, reading });
      else changed.set(path, stats);
    }
    const acls = await readAcls([...changed.keys()], deadline);
    for (const [path, stats] of changed) {
      const stamp = isStampSettled(stats) ? changeStamp(stats) : '';
      const content = this.tryTo(path, () => contentOf(path, stats));
      if (content !== undefined) this.found.set(path, { stats, reading: { stamp, content, acl: acls.get(path) } });
      this.hasRead = true;
    }
  }

  /** Undefined if the path does not exist, or leads through a link. */
  state(path: string): FileState | undefined {
    const { stats, reading } = this.found.get(path) ?? {};
    if (!stats || !reading) return undefined;
    const { user, group } = this.names;
    const withName = (entry: string) =>
      entry.replace(/(user|group):(\d+):/, (_all, kind: 'user' | 'group', id) => `${kind}:${this.names[kind](id)}:`);
    return {
      kind: kindOf(stats),
      content: reading.content,
      mode: stats.mode & 0o7777,
      user: user(stats.uid),
      group: group(stats.gid),
      acl: reading.acl?.map(withName).sort(),
    };
  }

  /** Whether an unedited file has a nameless id in place of an account of this host, as after that account was renumbered. */
  hasFormerId(path: string, saved: FileState | undefined): boolean {
    const own = this.state(path);
    if (!own || own.content !== saved?.content) return false;
    const { users, groups } = this.accounts;
    const isId = (name: string) => /^\d+$/.test(name);
    const isUserLost = isId(own.user) && Object.hasOwn(users, saved.user);
    const isGroupLost = isId(own.group) && Object.hasOwn(groups, saved.group);
    return isUserLost || isGroupLost;
  }

  /** Whether a file has this MD5 or SHA-256. */
  hasDigest(path: string, digest: string): boolean {
    const { stats, reading } = this.found.get(path) ?? {};
    if (!stats?.isFile() || !reading || stats.size > limitBytes) return false;
    if (digest.length !== 32) return reading.content === digest;
    if (reading.md5 === undefined) {
      reading.md5 = tryCall(() => md5Of(readBytes(path, stats))) ?? '';
      this.hasRead = true;
    }
    return reading.md5 === digest;
  }

  /** The present content of a file that has been read. It is flushed, or a power cut could leave a version that looks like an edit. */
  flushedBytes(path: string): Buffer {
    return readBytes(path, this.found.get(path)?.stats, fsyncSync);
  }

  /** Whether the path is on shared or network storage on this host. */
  isElsewhere(path: string): boolean {
    return this.skipped.includes(path) || this.realDirectory(path) === undefined;
  }

  /** Whether the path is on this host's own storage, and no directory above it is a link. */
  isDirect(path: string): boolean {
    return !this.isElsewhere(path) && this.realDirectory(path) === dirname(path);
  }

  /** Keeps the readings for the next run. Never throws. */
  remember(): void {
    const readings = [...this.found].map(([path, { reading }]) => [path, reading]);
    if (this.hasRead) tryCall(() => storeState(runRecords.hostFileReadings, Object.fromEntries(readings)));
  }

  private stats(path: string): Stats | undefined {
    return this.isDirect(path) ? tryCall(() => lstatSync(onDisk(path)), 'ENOENT', 'ENOTDIR') : undefined;
  }

  private realDirectory(path: string): string | undefined {
    const directory = dirname(path);
    if (!this.realDirectories.has(directory)) {
      const real = tryCall(() => ({ path: realPath(directory, '/', this.skipped) }));
      this.realDirectories.set(directory, real ? real.path : directory);
    }
    return this.realDirectories.get(directory);
  }

  private tryTo<T>(path: string, work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.errors.set(path, error);
      return undefined;
    }
  }
}

/** LDAP and NIS are not asked: they may hang, and their ids are the same on all hosts. */
function accountNames({ users, groups }: Accounts): Record<'user' | 'group', (id: number | string) => string> {
  const lookup = (ids: Readonly<Record<string, number>>) => {
    const names = new Map(
      Object.entries(ids)
        .reverse()
        .map(([name, id]) => [String(id), name]),
    );
    return (id: number | string) => names.get(String(id)) ?? String(id);
  };
  return { user: lookup(users), group: lookup(groups) };
}

function kindOf(stats: Stats): FileState['kind'] {
  if (stats.isDirectory()) return 'directory';
  return stats.isSymbolicLink() ? 'link' : 'file';
}

function contentOf(path: string, stats: Stats): string {
  if (stats.isDirectory()) return '';
  if (stats.isSymbolicLink()) return decodeLossless(readlinkSync(onDisk(path), 'buffer'));
  if (!stats.isFile()) throw new Error(`${path} is not a regular file`);
  // Such a file is never saved, and must only differ from every saved one.
  return digestOf(stats.size > limitBytes ? `large ${changeStamp(stats)}` : readBytes(path, stats));
}

/** The owner of a directory could put a link to another user's file in the place of the one that was examined. */
function readBytes(path: string, examined: Stats | undefined, afterwards?: (file: number) => void): Buffer {
  const file = openSync(onDisk(path), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const { dev, ino } = fstatSync(file);
    if (dev !== examined?.dev || ino !== examined.ino) throw new Error(`${path} was replaced while it was read`);
    const bytes = readFileSync(file);
    tryCall(() => afterwards?.(file));
    return bytes;
  } finally {
    closeSync(file);
  }
}
