import { statSync } from 'node:fs';
import { dirname, extname, join, resolve } from 'node:path';
import { checkIncludeDepth } from '../../host/files/config-files';
import { expandGlob, realPath } from '../../host/files/path-lookup';
import { decodeText, readSmallFile, textLines } from '../../host/files/text-file';
import { errorText, tryCall } from '../../ocf/failure';
import type { Row } from '../client';
import { siteValues, type TableRows } from '../references/rows';
import { expandVariables, synclistSources } from './synclist';
import { type FileKind, siteDirectories, tableFiles, type UsedFile } from './table-files';

/** For a node without an image, xCAT looks for these below /install/custom by the name of the node's profile. */
const defaultKinds: Readonly<Record<string, FileKind>> = {
  '.tmpl': 'template',
  '.pkglist': 'list',
  '.exlist': 'list',
  '.synclist': 'synclist',
};

/**
 * All files that xCAT needs: those in the tables, what they include, and the sources of synclists. Nothing in `skipped` is read.
 * `unread` says which lists could not be followed, and why. `patterns` are the names with wildcards that were searched for.
 */
export function referencedFiles(
  tables: TableRows,
  skipped: readonly string[],
): { readonly files: UsedFile[]; readonly unread: string[]; readonly patterns: string[] } {
  const { install } = siteDirectories(tables);
  const site = { ...siteValues(tables), installdir: install };
  const files: UsedFile[] = [];
  const unread = new Set<string>();
  const followed = new Set<string>();
  const patterns = new Set(profilePatterns(install));

  /** At any depth, a relative include is below the directory `base` of the outermost file. */
  const add = (file: UsedFile, base: string, depth = 0): void => {
    files.push(file);
    const { path, kind, environment = '' } = file;
    const key = [path, kind, base, environment, file.isRequired].join('\0');
    if (!['list', 'template', 'synclist'].includes(kind) || followed.has(key) || !isFile(path, skipped)) return;
    followed.add(key);
    const text = readList(path, depth, unread);
    if (text === undefined) return;
    const variables = `XCATROOT=/opt/xcat,INSTALLDIR=${install},${environment}`;
    const names = kind === 'synclist' ? synclistSources(text, environment) : includesIn(text, kind, variables, site);
    for (const name of names) {
      if (/[*?[]/.test(name)) patterns.add(resolve(base, name));
      for (const match of matchingFiles(resolve(base, name), file, skipped)) add(match, base, depth + 1);
    }
  };

  const named = tableFiles(tables);
  for (const { path } of named) if (path.includes('?')) patterns.add(path.replace(/\?+/g, '*'));
  const defaults = profileFiles(install, skipped);
  for (const file of [...named.flatMap((one) => withRealName(one, skipped)), ...defaults])
    add(file, dirname(file.path));
  return { files, unread: [...unread], patterns: [...patterns] };
}

/** xcatd answers with question marks for text outside ASCII, and their number depends on the database. Returns the files whose names it would pass on like that. */
function withRealName(file: UsedFile, skipped: readonly string[]): UsedFile[] {
  if (!file.path.includes('?')) return [file];
  const garbled = (path: string) => path.replace(/[?\P{ASCII}]+/gu, '?');
  const isMeant = (path: string) => garbled(path) === garbled(file.path);
  const paths = expandGlob(file.path.replace(/\?+/g, '*').replaceAll('[', '[[]'), skipped).filter(isMeant);
  return paths.length > 0 ? paths.map((path) => ({ ...file, path })) : [file];
}

/** Returns the text of a file that names others. If it cannot be read, the reason is added to `unread`. */
function readList(path: string, depth: number, unread: Set<string>): string | undefined {
  try {
    checkIncludeDepth(path, depth);
    return decodeText(readSmallFile(path).bytes);
  } catch (error) {
    unread.add(errorText(error));
    return undefined;
  }
}

/** The files that a name in `list` stands for. The matches of a wildcard are not required, and only in a synclist can be directories. */
function matchingFiles(name: string, list: UsedFile, skipped: readonly string[]): UsedFile[] {
  const matches = expandGlob(name, skipped);
  const isPattern = matches[0] !== name;
  const isRequired = list.isRequired && !isPattern;
  if (list.kind === 'synclist')
    return matches.map((path) => ({ ...list, path, kind: 'source', namedBy: `source in ${list.path}`, isRequired }));
  return matches
    .filter((path) => !isPattern || isFile(path, skipped))
    .map((path) => ({ ...list, path, namedBy: `include in ${list.path}`, isRequired }));
}

/** The files that xCAT may choose by a node's profile, without any table naming them. */
function profileFiles(install: string, skipped: readonly string[]): UsedFile[] {
  return profilePatterns(install)
    .flatMap((pattern) => expandGlob(pattern, skipped))
    .map((path) => ({ path, namedBy: path, kind: defaultKinds[extname(path)] ?? 'plain', isRequired: false }));
}

function profilePatterns(install: string): string[] {
  return ['install', 'netboot'].map((method) => join(install, 'custom', method, '*/*'));
}

function isFile(path: string, skipped: readonly string[]): boolean {
  return tryCall(() => statSync(realPath(path, '/', skipped) ?? '').isFile()) ?? false;
}

/** The names in `#INCLUDE:NAME#` and its variants. What depends on the node, or is unknown, becomes a wildcard. */
function includesIn(text: string, kind: FileKind, variables: string, site: Row): string[] {
  // Only lists have comments.
  const lines = textLines(text).filter((line) => kind !== 'list' || !/^\s*#(?!INCLUDE:)/.test(line));
  return lines.flatMap((line) => {
    const expanded = line
      .replace(/#TABLE:site:key=(\w+):value#/g, (_text, key: string) => site[key] ?? '*')
      .replace(/#(?:ENV|XCATVAR):(\w+)#/g, (_text, name: string) => `\${${name}}`)
      .replace(/#(?:TABLE|TABLEBLANKOKAY|COMMAND):[^#]+#/g, '*');
    return [...expanded.matchAll(/#INCLUDE(?:_NOP|_PKGLIST|_PTRNLIST|_RMPKGLIST)?:([^#]+)#/g)].map(([, name = '']) =>
      expandVariables(name, variables).replace(/\$\{\w+\}|\$\w+/g, '*'),
    );
  });
}
