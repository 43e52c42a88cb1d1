import { join, normalize } from 'node:path';
import { attempt } from '../ocf/failure';
import { namesIn } from './files/localfile';
import { trimSlash } from './files/paths';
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

/** What /etc/exports and /etc/exports.d say. Throws system errors. */
export function configuredExports(): NfsExport[] {
  const directory = '/etc/exports.d';
  const names = namesIn(directory).filter((name) => name.endsWith('.exports') && !name.startsWith('.'));
  return ['/etc/exports', ...names.map((name) => join(directory, name))].flatMap(exportsIn);
}

/** What is exported now, as mountd reads it (exportfs(8)). Throws system errors. */
export function currentExports(): NfsExport[] {
  return exportsIn('/var/lib/nfs/etab');
}

function exportsIn(file: string): NfsExport[] {
  return parseExports(attempt(() => readTextFile(file), 'EISDIR') ?? '');
}

/** A comment, a line end, or a word. A `#` begins a comment only at the start of a word; a backslash continues a line. */
const token = /#.*|\\\n|\n|(?:"[^"\n]*"|\\(?!\n)|[^\s"\\])+/g;

export function parseExports(text: string): NfsExport[] {
  const lines: string[][] = [[]];
  for (const [word] of textLines(text).join('\n').matchAll(token)) {
    if (word === '\n') lines.push([]);
    else if (word !== '\\\n' && !word.startsWith('#')) lines.at(-1)?.push(unescaped(word));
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

/** Blanks and the like stand in double quotes, or as a backslash and three octal digits. */
function unescaped(word: string): string {
  return word
    .replaceAll('"', '')
    .replace(/\\([0-7]{3})/g, (_whole, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));
}
