import { writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { attempt, errnoOf } from '../../ocf/failure';
import { replaceFile } from './atomic-file';
import { namesIn, readLocalFile } from './local-file';

// Configuration in the syntax that BIND, ISC dhcpd and Kea have in common: braces, quoted strings, comments and includes.

/** The texts of files by path, the main file first. Each character is one byte, so that comments in any encoding are written back unchanged. */
export type ConfigFiles = ReadonlyMap<string, string>;

/** Reads files with all that they include. Missing files are left out. Throws other system errors. */
export function readConfigFiles(...paths: readonly string[]): ConfigFiles {
  const files = new Map<string, string>();
  const read = (path: string): void => {
    const text = files.has(path) ? undefined : attempt(() => readLocalFile(path, 'latin1'), 'EISDIR');
    if (text === undefined) return;
    files.set(path, text);
    if (!text.includes('include')) return;
    for (const [, name = ''] of withoutComments(text).matchAll(/\binclude\s+"([^"]+)"/g))
      for (const included of expand(resolve(dirname(path), pathIn(name)))) read(included);
  };
  for (const path of paths) read(path);
  return files;
}

/** Converts a path taken from such a text from latin1 to UTF-8. */
export function pathIn(text: string): string {
  return Buffer.from(text, 'latin1').toString();
}

/** named accepts wildcards in the name of an included file. */
function expand(path: string): string[] {
  if (!basename(path).includes('*')) return [path];
  const pattern = basename(path)
    .replace(/[^\w*]/g, '\\$&')
    .replaceAll('*', '.*');
  const names = namesIn(dirname(path)).filter((name) => new RegExp(`^${pattern}$`).test(name));
  return names.sort().map((name) => join(dirname(path), name));
}

const stringOrComment = /"(?:[^"\\\n]|\\.)*"|#.*|\/\/.*|\/\*[\s\S]*?\*\//g;

function replaceComments(text: string, replacement: (comment: string) => string): string {
  return text.replace(stringOrComment, (found) => (found.startsWith('"') ? found : replacement(found)));
}

/** The text with blanks in place of its comments, so that positions stay the same. */
export function withoutComments(text: string): string {
  return replaceComments(text, (comment) => comment.replace(/[^\n]/g, ' '));
}

/** Edits the statements alone: `edit` gets the text with empty comments, and must leave those in place. */
export function editStatements(text: string, edit: (statements: string) => string): string {
  const comments: string[] = [];
  const emptied = replaceComments(text, (comment) => {
    comments.push(comment);
    return '/**/';
  });
  let next = 0;
  return replaceComments(edit(emptied), (empty) => comments[next++] ?? empty);
}

/** All files as one text without comments. */
export function statementsOf(files: ConfigFiles): string {
  return [...files.values()].map(withoutComments).join('\n');
}

/** The files that `edit` changes, with their new texts. */
export function editedFiles(files: ConfigFiles, edit: (text: string, path: string) => string): ConfigFiles {
  const edited = [...files].map(([path, text]) => [path, edit(text, path)] as const);
  return new Map(edited.filter(([path, text]) => text !== files.get(path)));
}

/** Throws system errors. */
export async function writeConfigFiles(files: ConfigFiles): Promise<void> {
  for (const [path, text] of files) {
    const bytes = Buffer.from(text, 'latin1');
    await replaceFile(path, bytes).catch((error: unknown) => {
      // A single shared file is a mount point, which cannot be replaced.
      if (errnoOf(error) !== 'EBUSY') throw error;
      writeFileSync(path, bytes, { flush: true });
    });
  }
}
