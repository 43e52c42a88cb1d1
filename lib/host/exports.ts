import { statSync } from 'node:fs';
import { normalize } from 'node:path';
import { listPaths } from './files/local-file';
import { decodeOctalEscapes, trimSlash } from './files/paths';
import { readTextFile, textLines } from './files/text-file';

/** The export of one path to one client (exports(5)). */
export interface NfsExport {
  /** Without a trailing slash, `//` or `/./`, as exportfs stores it. */
  readonly path: string;
  /** Empty where none is named, which means everybody. */
  readonly client: string;
  /** The default options of the line, then the client's own. */
  readonly options: readonly string[];
}

export const exportsFile = '/etc/exports';
export const exportsDirectory = '/etc/exports.d';

/** The files that exportfs reads. Throws system errors. */
export function listExportsFiles(): string[] {
  const files = [exportsFile, ...listPaths(exportsDirectory, /^[^.].*\.exports$/s)];
  return files.filter((file) => !statSync(file, { throwIfNoEntry: false })?.isDirectory());
}

/** Returns the exports in /etc/exports and /etc/exports.d. Throws system errors. */
export function configuredExports(): NfsExport[] {
  return listExportsFiles().flatMap(exportsIn);
}

/** What is exported now, as mountd reads it (exportfs(8)). Throws system errors. */
export function currentExports(): NfsExport[] {
  return exportsIn('/var/lib/nfs/etab');
}

function exportsIn(file: string): NfsExport[] {
  return parseExports(readTextFile(file) ?? '');
}

/** A comment, a line end, or a word. A `#` begins a comment only at the start of a word; a backslash continues a line. */
const token = /#.*|\\\n|\n|(?:"[^"\n]*"|\\(?!\n)|[^\s"\\])+/g;

/** Splits a text after each line end that no backslash continues. Nothing is left out. */
export function splitExports(text: string): string[] {
  return text.match(/(?:(?<=^|\s)#[^\n]*|"[^"\n]*"|\\\r*\n|[^\n])+\n?|\n/g) ?? [];
}

export function parseExports(text: string): NfsExport[] {
  const lines: string[][] = [[]];
  for (const [word] of textLines(text).join('\n').matchAll(token)) {
    if (word === '\n') lines.push([]);
    else if (word !== '\\\n' && !word.startsWith('#')) lines.at(-1)?.push(decodeOctalEscapes(word.replaceAll('"', '')));
  }
  return lines.flatMap(exportsOfLine);
}

function exportsOfLine([written, ...words]: readonly string[]): NfsExport[] {
  if (written === undefined) return [];
  const path = trimSlash(normalize(written));
  const found: NfsExport[] = [];
  let defaults: readonly string[] = [];
  for (const word of words) {
    const [client = '', own = ''] = word.split(/[()]/);
    if (word.startsWith('-')) defaults = [...defaults, ...word.slice(1).split(',')];
    else found.push({ path, client, options: [...defaults, ...own.split(',').filter(Boolean)] });
  }
  return found.length > 0 ? found : [{ path, client: '', options: defaults }];
}
