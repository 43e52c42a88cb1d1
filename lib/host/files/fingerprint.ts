import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { attempt, errnoOf } from '../../ocf/failure';
import { isBelow, linkTarget } from './paths';

/** How much content one fingerprint reads. Files beyond that count by name, mode and size. */
const contentBytes = 64 * 1024 * 1024;
/** As many links as the kernel follows in one path. */
const linkLimit = 40;

/**
 * A digest of the names, modes and contents of all that a shell pattern matches, directories with all below them; undefined where it
 * matches nothing. Links are followed. Nothing in `skipped` is touched or counted, not even through a link. It blocks on dead storage.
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
      // Such as a home directory on NFS that root may not read: that is the same on every node.
      visited.add(name);
      hash.update(`${name}\0${errnoOf(error)}\0`);
    }
  };
  for (const path of matches(pattern, skipped)) add(path, path, '/');
  return visited.size === 0 ? undefined : hash.digest('hex');
}

/** The paths for an absolute pattern with `*`, `?` and `[...]`. Names without a wildcard need not exist. */
function matches(pattern: string, skipped: readonly string[]): string[] {
  let paths = ['/'];
  for (const part of pattern.split('/').filter(Boolean)) {
    const wildcard = wildcardOf(part);
    paths = paths.flatMap((parent) => {
      if (!wildcard) return [join(parent, part)];
      const names = attempt(() => readdirSync(realPath(parent, '/', skipped) ?? '')) ?? [];
      return names.filter((name) => wildcard.test(name)).map((name) => join(parent, name));
    });
  }
  return paths.sort();
}

/** Undefined for a plain name. As in the shell, a wildcard does not match a leading dot. */
function wildcardOf(part: string): RegExp | undefined {
  if (!/[*?[]/.test(part)) return undefined;
  const source = part.replace(/\[([!^]?)([^\]]+)\]|./g, (text, negated?: string, members?: string) => {
    if (members !== undefined) return `[${negated ? '^' : ''}${members.replaceAll('\\', '\\\\')}]`;
    return { '*': '.*', '?': '.' }[text] ?? text.replace(/\W/, '\\$&');
  });
  return attempt(() => new RegExp(`^${part.startsWith('.') ? '' : '(?!\\.)'}${source}$`, 's'));
}

/** Resolves links one name at a time, from a `directory` that has none; undefined as soon as the path enters `skipped`. */
function realPath(path: string, directory: string, skipped: readonly string[], links = 0): string | undefined {
  const names = path.split('/').filter(Boolean);
  let place = path.startsWith('/') ? '/' : directory;
  for (const [index, name] of names.entries()) {
    place = resolve(place, name);
    if (isBelow(place, skipped)) return undefined;
    const target = linkTarget(place);
    if (target === undefined) continue;
    const rest = [target, ...names.slice(index + 1)].join('/');
    return links < linkLimit ? realPath(rest, dirname(place), skipped, links + 1) : undefined;
  }
  return place;
}
