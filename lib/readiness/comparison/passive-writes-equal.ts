import { lstatSync } from 'node:fs';
import { replaceFile } from '../../host/files/atomic-file';
import { changeStamp } from '../../host/files/fingerprint';
import { tryParseJson } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { withLockOrTimeout } from '../../host/lock';
import { run } from '../../host/programs/run';
import { locks } from '../../host/run-state';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { attachedPaths, dataSetInUse } from '../../xcat/attached-data';
import { cached } from '../cache';
import { ask } from '../questions';
import { keyedDigest, reportKey } from './report';

// A file that was written on both hosts, as by Ansible, is not lost. A node that cannot read the shared one asks the active node.

/** By path. */
type Digests = Readonly<Record<string, string>>;

/** The stamps of this node's files that were once equal. They stay no finding if the shared ones change later. */
const equalFile = '/var/lib/xcatha/own-copy-equal.json';
/** What one run compares. */
const limit = { files: 300, bytes: 256 * 1024 * 1024, ms: 15_000 };

export interface SharedAccess {
  readonly key: Buffer;
  readonly directory: string | undefined;
  /** Undefined if it is this one, or none. */
  readonly activeNode?: string | undefined;
}

/** Returns those of this node's files that have not been found equal to the shared ones. `own` says where it has them. Throws system errors. */
export async function withoutEqualFiles(
  paths: readonly string[],
  own: (path: string) => string,
  access: SharedAccess,
  deadline: Deadline,
): Promise<string[]> {
  const { key } = access;
  const known = equalStamps();
  const files = paths.flatMap((path) => {
    const stats = tryCall(() => lstatSync(own(path)));
    return stats && changeStamp(stats) !== known[path] ? [{ path, size: stats.size, stamp: changeStamp(stats) }] : [];
  });
  if (files.length === 0) return [];
  const batch: typeof files = [];
  let bytes = 0;
  for (const file of [...files].sort((one, other) => one.size - other.size).slice(0, limit.files)) {
    bytes += file.size;
    if (bytes <= limit.bytes) batch.push(file);
  }
  const names = batch.map(({ path }) => path);
  const readOwn = () => digestsOf(names, own, (words) => run('find', words, { deadline, timeoutMs: limit.ms }), key);
  const mine = await cached('own-digests', readOwn, { key: keyedDigest(batch, key), maxSeconds: 300 });
  const shared = await sharedDigests(Object.keys(mine), access, deadline);
  const isEqual = (path: string) => mine[path] !== undefined && mine[path] === shared[path];
  const equal = batch.filter(({ path }) => isEqual(path)).map(({ path, stamp }): Stamped => [path, stamp]);
  if (equal.length > 0) await addEqualStamps(equal);
  return files.map(({ path }) => path).filter((path) => !isEqual(path));
}

type Stamped = readonly [path: string, stamp: string];

function equalStamps(): Record<string, string> {
  return (tryParseJson(readLocalFile(equalFile)) ?? {}) as Record<string, string>;
}

function addEqualStamps(files: readonly Stamped[]): Promise<void> {
  return replaceFile(equalFile, JSON.stringify({ ...equalStamps(), ...Object.fromEntries(files) }), 0o600);
}

/** For files that have just been copied to the shared data. Throws system errors. */
export function noteEqualFiles(files: readonly Stamped[], deadline: Deadline): Promise<void> {
  return withLockOrTimeout(locks.listing, deadline, () => addEqualStamps(files));
}

/** The active node reads the files that this one cannot. Finds none if that does not answer either. */
async function sharedDigests(paths: readonly string[], access: SharedAccess, deadline: Deadline): Promise<Digests> {
  const { key, directory, activeNode } = access;
  const read = async () => {
    const found = directory === undefined ? {} : await readSharedDigests(paths, directory, key, deadline);
    const missing = paths.filter((path) => !(path in found));
    if (missing.length === 0 || activeNode === undefined) return found;
    return { ...found, ...(await ask(activeNode, 'digests', missing, deadline.within(limit.ms)).catch(() => ({}))) };
  };
  return cached('shared-digests', read, { key: keyedDigest(paths, key), maxSeconds: 30 });
}

/** Answers the question `digests`. */
export async function answerDigests(paths: readonly string[], deadline: Deadline): Promise<Digests> {
  const [directory, key] = [dataSetInUse()?.directory, reportKey()];
  const attached = attachedPaths().map(({ path }) => path);
  const allowed = paths.filter((path) => isBelow(path, attached));
  return directory !== undefined && key ? readSharedDigests(allowed, directory, key, deadline) : {};
}

/** Finds none where the storage is not mounted, or does not answer. */
function readSharedDigests(
  paths: readonly string[],
  directory: string,
  key: Buffer,
  deadline: Deadline,
): Promise<Digests> {
  const find = (words: readonly string[]) =>
    sharedStorage(directory, deadline, limit.ms).run(['/usr/bin/find', ...words]);
  return digestsOf(paths, (path) => directory + path, find, key).catch(() => ({}));
}

/** `place` says where a path is read. A link counts by its target. The digests are keyed, because a shared file may hold a password. */
async function digestsOf(
  paths: readonly string[],
  place: (path: string) => string,
  find: (words: readonly string[]) => Promise<{ readonly stdout: string }>,
  key: Buffer,
): Promise<Digests> {
  if (paths.length === 0) return {};
  const links = ['-type', 'l', '-printf', 'to:%l  %p\\0'];
  const files = ['-type', 'f', '!', '-size', `+${limit.bytes}c`, '-exec', 'sha256sum', '--zero', '{}', '+'];
  const { stdout } = await find([...paths.map(place), '-maxdepth', '0', ...links, '-o', ...files]);
  const found = new Map([...stdout.matchAll(/([^\0]+?) {2}(\/[^\0]*)\0/g)].map(([, digest, path]) => [path, digest]));
  return Object.fromEntries(
    paths.filter((path) => found.has(place(path))).map((path) => [path, keyedDigest([found.get(place(path))], key)]),
  );
}
