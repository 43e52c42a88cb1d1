import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '../../ocf/failure';
import { expandGlob, realPath } from './path-lookup';

/** How much content one fingerprint reads. Files beyond that count by name, mode and size. */
const contentBytes = 64 * 1024 * 1024;

/**
 * Returns a digest of the names, modes and contents of everything that a shell pattern matches, recursively and following links. Returns
 * undefined if nothing matches. Nothing in `skipped` is accessed, even through a link. Blocks on hung storage.
 */
export function fingerprint(pattern: string, skipped: readonly string[] = []): string | undefined {
  const hash = createHash('sha256');
  const visited = new Set<string>();
  let budget = contentBytes;
  const describe = (name: string, path: string): void => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (!stats || (stats.isDirectory() && visited.has(path))) return;
    visited.add(path);
    hash.update(`${name}\0${stats.mode}\0`);
    if (stats.isDirectory()) for (const child of readdirSync(path).sort()) add(join(name, child), child, path);
    if (!stats.isFile()) return;
    hash.update(`${stats.size}\0`);
    if (stats.size === 0 || stats.size > budget) return;
    budget -= stats.size;
    hash.update(readFileSync(path));
  };
  const add = (name: string, relative: string, directory: string): void => {
    try {
      const path = realPath(relative, directory, skipped);
      if (path !== undefined) describe(name, path);
    } catch (error) {
      if (errnoOf(error) === 'ENOTDIR') return;
      // An unreadable path, such as a home directory on NFS with root_squash, gives the same error on every node.
      visited.add(name);
      hash.update(`${name}\0${errnoOf(error)}\0`);
    }
  };
  for (const path of expandGlob(pattern, skipped)) add(path, path, '/');
  return visited.size === 0 ? undefined : hash.digest('hex');
}
