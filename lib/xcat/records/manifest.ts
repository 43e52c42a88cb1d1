import type { TypeOf } from '../../host/files/json';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type JsonRecord, jsonRecord } from './json-record';
import type { manifestShape } from './validators';

/** What a shared directory holds: written by xcatha-setup, compared by every start. */
export interface Manifest extends TypeOf<typeof manifestShape> {}

/** The manifest, also that of an unfinished data set. Reading a damaged one throws Failure `bad-manifest`. */
export function manifestFile(directory: string): JsonRecord<Manifest> {
  return jsonRecord(directory, 'manifest.json', requireManifest);
}

/** The manifest is renamed to this once the data has been copied back to a node. The remaining files no longer count as a data set. */
export function removedManifestFile(directory: string): JsonRecord<Manifest> {
  return jsonRecord(directory, 'manifest-taken-home.json', requireManifest);
}

function requireManifest(value: unknown, path: string): Manifest {
  const manifest = value as Manifest | undefined;
  if (manifest?.layout === 1 && typeof manifest.set === 'string') return manifest;
  const layout = Number(manifest?.layout);
  const reason =
    layout > 1
      ? `upgrade xcatha on this node: ${path} has layout ${layout}, written by a newer release`
      : `${path} is damaged: restore it from a backup`;
  throw new Failure('bad-manifest', reason);
}

/** The manifest of a shared directory, or undefined when it has no finished data set. @throws Failure `storage-*`, `bad-manifest`. */
export async function readManifest(directory: string, deadline: Deadline): Promise<Manifest | undefined> {
  const manifest = await manifestFile(directory).read(deadline);
  return manifest?.unfinishedOn === undefined ? manifest : undefined;
}

/** Records that the shared directory holds these paths too, so that a removal copies them back. @throws as readManifest. */
export async function addToManifest(directory: string, paths: readonly string[], deadline: Deadline): Promise<void> {
  const manifest = paths.length > 0 ? await readManifest(directory, deadline) : undefined;
  if (!manifest || paths.every((path) => manifest.paths.includes(path))) return;
  await manifestFile(directory).write({ ...manifest, paths: [...new Set([...manifest.paths, ...paths])] }, deadline);
}
