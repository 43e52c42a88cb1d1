import { lstatSync, readlinkSync } from 'node:fs';

/** What is wrong with a text as an absolute path: relative, with dots or doubled slashes, the root itself. */
export function absolutePathProblem(text: string): string | undefined {
  if (!text.startsWith('/')) return 'must be an absolute path';
  if (text === '/') return 'must not be the root directory';
  const parts = text.replace(/\/$/, '').split('/').slice(1);
  if (parts.some((part) => part === '' || part === '.' || part === '..')) {
    return 'must be a plain path without //, /./ or /../';
  }
  if (/[\s,]/.test(text)) return 'must not contain blanks or commas';
  // These characters are special to crm, pcs or XML.
  if (/[^\x21-\x7e]|["'`<>&$;|\\*?#]/.test(text)) return `must be printable ASCII, without any of "'\`<>&$;|\\*?#`;
  return undefined;
}

/** Validates each path of a list, and also refuses a path that is named twice or lies inside another one. */
export function absolutePathListProblem(text: string): string | undefined {
  const texts = text.split(/[\s,]+/).filter((path) => path !== '');
  const paths = texts.map(trimSlash);
  for (const [index, path] of paths.entries()) {
    const problem = absolutePathProblem(texts[index] ?? '');
    if (problem) return `${texts[index]} ${problem}`;
    if (paths.indexOf(path) !== index) return `${path} is named twice`;
    const outer = paths.find((other) => path.startsWith(`${other}/`));
    if (outer) return `${path} lies inside ${outer}`;
  }
  return undefined;
}

/** The path without a final slash, so that one directory has one spelling. */
export function trimSlash(path: string): string {
  return path.length > 1 ? path.replace(/\/+$/, '') : path;
}

/** Whether a path is one of these directories, or lies in one. */
export function isBelow(path: string | undefined, directories: readonly string[]): boolean {
  // A listing calls this for each of many thousand files, so it builds no string.
  return directories.some((top) => path?.startsWith(top) && (path.length === top.length || path[top.length] === '/'));
}

/** Whether a path exists, even as a dangling link. */
export function entryExists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** Returns the unresolved target of a symbolic link, or undefined if the path is not a link. */
export function linkTarget(path: string): string | undefined {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ? readlinkSync(path) : undefined;
}

/** Returns the path if it is unused, otherwise the first unused one of PATH-2, PATH-3, ... */
export function unusedPath(path: string): string {
  for (let number = 1; ; number++) {
    const name = number === 1 ? path : `${path}-${number}`;
    if (!entryExists(name)) return name;
  }
}

/** The staging path in the shared directory for a complete copy that is about to replace `source`. */
export function stagingPath(source: string): string {
  return `${source}.xcatha-next`;
}

/** The paths that are not inside another one, each once and in their order. */
export function outermostPaths(paths: Iterable<string>): string[] {
  const all = new Set(paths);
  return [...all].filter((path) => !parentDirs(path).some((parent) => all.has(parent)));
}

/** The directories above a path, the outermost first, without the root: /root for /root/.xcat. */
export function parentDirs(path: string): string[] {
  return [...path.matchAll(/(?!^)\//g)].map(({ index }) => path.slice(0, index));
}

/** Decodes a path from mountinfo or an exports file, where a special character is a backslash and three octal digits. */
export function decodeOctalEscapes(text: string): string {
  if (!text.includes('\\')) return text; // the common case, which matters because a monitor parses all mounts
  return text.replace(/\\([0-7]{3})/g, (_whole, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
