import { readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { escapeRegExp } from '../regexp';
import { isBelow, linkTarget } from './paths';

// Wildcards and symbolic links, resolved without touching the `skipped` directories, which may be on storage that hangs.

/** As many links as the kernel follows in one path. */
const linkLimit = 40;

/** The paths for an absolute pattern with `*`, `?` and `[...]`. Names without a wildcard need not exist. */
export function expandGlob(pattern: string, skipped: readonly string[]): string[] {
  let paths = ['/'];
  for (const part of pattern.split('/').filter(Boolean)) {
    const wildcard = wildcardOf(part);
    paths = paths.flatMap((parent) => {
      if (!wildcard) return [join(parent, part)];
      const names = tryCall(() => readdirSync(realPath(parent, '/', skipped) ?? '')) ?? [];
      return names.filter((name) => wildcard.test(name)).map((name) => join(parent, name));
    });
  }
  return paths.sort();
}

/** Like expandGlob, among known paths. */
export function filterByGlob(pattern: string, paths: Iterable<string>): string[] {
  const parts = pattern.split('/');
  const wildcards = parts.map(wildcardOf);
  const matches = (names: readonly string[]) =>
    names.length === parts.length && names.every((name, at) => wildcards[at]?.test(name) ?? name === parts[at]);
  return [...paths].filter((path) => matches(path.split('/'))).sort();
}

/** Undefined for a plain name. As in the shell, a wildcard does not match a leading dot. */
function wildcardOf(part: string): RegExp | undefined {
  if (!/[*?[]/.test(part)) return undefined;
  const source = part.replace(/\[([!^]?)([^\]]+)\]|./g, (text, negated?: string, members?: string) => {
    if (members !== undefined) return `[${negated ? '^' : ''}${members.replaceAll('\\', '\\\\')}]`;
    return { '*': '.*', '?': '.' }[text] ?? escapeRegExp(text);
  });
  return tryCall(() => new RegExp(`^${part.startsWith('.') ? '' : '(?!\\.)'}${source}$`, 's'));
}

/**
 * Resolves symbolic links one component at a time, starting from the already resolved `directory`, and appends them to `links`. Returns
 * undefined as soon as the path enters `skipped`. Throws system errors.
 */
export function realPath(
  path: string,
  directory: string,
  skipped: readonly string[],
  links: string[] = [],
): string | undefined {
  const names = path.split('/').filter(Boolean);
  let place = path.startsWith('/') ? '/' : directory;
  for (const [index, name] of names.entries()) {
    place = resolve(place, name);
    if (isBelow(place, skipped)) return undefined;
    const target = linkTarget(place);
    if (target === undefined) continue;
    const rest = [target, ...names.slice(index + 1)].join('/');
    links.push(place);
    return links.length <= linkLimit ? realPath(rest, dirname(place), skipped, links) : undefined;
  }
  return place;
}

/** Whether a path leads into `skipped`. */
export function leadsIntoAny(path: string, skipped: readonly string[]): boolean {
  const links: string[] = [];
  return (tryCall(() => realPath(path, '/', skipped, links) === undefined) ?? false) && links.length <= linkLimit;
}
