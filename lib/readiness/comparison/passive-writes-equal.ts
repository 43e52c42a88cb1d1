import { lstatSync } from 'node:fs';
import { replaceFile } from '../../host/files/atomic-file';
import { changeStamp } from '../../host/files/fingerprint';
import { tryParseJson } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { run } from '../../host/programs/run';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { type Attribute, nodeAttributes, noValue, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { attachedPaths } from '../../xcat/attached-data';
import { cached, loadCached, saveCached } from '../cache';
import { keyedDigest, seal, unseal } from './report';

// A file that was written on both hosts, as by Ansible, is not lost. A node that cannot read the shared one asks the active node.

/** By path. */
type Digests = Readonly<Record<string, string>>;

/** The stamps of this node's files that were once equal. They stay no finding if the shared ones change later. */
const equalFile = '/var/lib/xcatha/own-copy-equal.json';
/** What one run compares. The paths and digests must fit into an attribute. */
const limit = { files: 300, bytes: 256 * 1024 * 1024, ms: 15_000 };

export interface SharedAccess {
  readonly key: Buffer;
  readonly directory: string | undefined;
}

/** Returns those of this node's files that have not been found equal to the shared ones. `own` says where it has them. Throws system errors. */
export async function withoutEqualFiles(
  paths: readonly string[],
  own: (path: string) => string,
  { key, directory }: SharedAccess,
  deadline: Deadline,
): Promise<string[]> {
  const known = (tryParseJson(readLocalFile(equalFile)) ?? {}) as Record<string, string>;
  const files = paths.flatMap((path) => {
    const stats = tryCall(() => lstatSync(own(path)));
    return stats && changeStamp(stats) !== known[path] ? [{ path, size: stats.size, stamp: changeStamp(stats) }] : [];
  });
  if (files.length === 0) {
    await send(nodeAttributes.ownDigests, {}, key, deadline);
    return [];
  }
  const batch: typeof files = [];
  let bytes = 0;
  for (const file of [...files].sort((one, other) => one.size - other.size).slice(0, limit.files)) {
    bytes += file.size;
    if (bytes <= limit.bytes) batch.push(file);
  }
  const names = batch.map(({ path }) => path);
  const readOwn = () => digestsOf(names, own, (words) => run('find', words, { deadline, timeoutMs: limit.ms }));
  const mine = await cached('own-digests', readOwn, { key: keyedDigest(batch, key), maxSeconds: 300 });
  const shared = {
    ...(await received(nodeAttributes.sharedDigests, key, deadline)),
    ...(await sharedDigests('own', mine, directory, deadline)),
  };
  const isEqual = (path: string) => mine[path] !== undefined && mine[path] === shared[path];
  const equal = batch.filter(({ path }) => isEqual(path)).map(({ path, stamp }) => [path, stamp]);
  if (equal.length > 0) await replaceFile(equalFile, JSON.stringify({ ...known, ...Object.fromEntries(equal) }), 0o600);
  const asked = Object.entries(mine).filter(([path]) => !isEqual(path));
  await send(nodeAttributes.ownDigests, Object.fromEntries(asked), key, deadline);
  return files.map(({ path }) => path).filter((path) => !isEqual(path));
}

/** On the active node, publishes the digests of the shared files that the nodes ask about. @throws Failure as runOk. */
export async function answerAboutSharedFiles({ key, directory }: SharedAccess, deadline: Deadline): Promise<void> {
  const attached = attachedPaths().map(({ path }) => path);
  const asked = attached.length > 0 ? await received(nodeAttributes.ownDigests, key, deadline) : {};
  const allowed = Object.fromEntries(Object.entries(asked).filter(([path]) => isBelow(path, attached)));
  await send(nodeAttributes.sharedDigests, await sharedDigests('asked', allowed, directory, deadline), key, deadline);
}

/** Finds none where the storage is not mounted, or does not answer. */
async function sharedDigests(
  name: string,
  asked: Digests,
  directory: string | undefined,
  deadline: Deadline,
): Promise<Digests> {
  if (directory === undefined || Object.keys(asked).length === 0) return {};
  const find = (words: readonly string[]) =>
    sharedStorage(directory, deadline, limit.ms).run(['/usr/bin/find', ...words]);
  const read = () => digestsOf(Object.keys(asked), (path) => directory + path, find).catch(() => ({}));
  return cached(`shared-digests-${name}`, read, { key: JSON.stringify(asked), maxSeconds: 20 });
}

/** `place` says where a path is read. A link counts by its target. */
async function digestsOf(
  paths: readonly string[],
  place: (path: string) => string,
  find: (words: readonly string[]) => Promise<{ readonly stdout: string }>,
): Promise<Digests> {
  if (paths.length === 0) return {};
  const links = ['-type', 'l', '-printf', 'to:%l  %p\\0'];
  const files = ['-type', 'f', '!', '-size', `+${limit.bytes}c`, '-exec', 'sha256sum', '--zero', '{}', '+'];
  const { stdout } = await find([...paths.map(place), '-maxdepth', '0', ...links, '-o', ...files]);
  const found = new Map([...stdout.matchAll(/([^\0]+?) {2}(\/[^\0]*)\0/g)].map(([, digest, path]) => [path, digest]));
  return Object.fromEntries(
    paths.filter((path) => found.has(place(path))).map((path) => [path, found.get(place(path)) ?? '']),
  );
}

async function send(attribute: Attribute, digests: Digests, key: Buffer, deadline: Deadline): Promise<void> {
  const isEmpty = Object.keys(digests).length === 0;
  if (isEmpty && !loadCached(attribute.name)) return;
  await setAttribute(attribute, isEmpty ? noValue : seal(digests, key), { deadline });
  await saveCached(attribute.name, !isEmpty);
}

async function received(attribute: Attribute, key: Buffer, deadline: Deadline): Promise<Digests> {
  const texts = [...(await readAttribute(attribute, deadline)).values()];
  return Object.assign({}, ...texts.map((text) => unseal<Digests>(text, key)));
}
