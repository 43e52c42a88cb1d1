import { writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errnoName, tryCall } from '../../ocf/failure';
import { replaceFile } from './atomic-file';
import { parseStatements, type Statement } from './config-statements';
import { applyEdits, type Edit, isQuoted, type Token, tokenize, unquoted } from './config-tokens';
import { readLocalFile } from './local-file';
import { expandGlob, filterByGlob } from './path-lookup';

// The files of a configuration of BIND, ISC dhcpd or Kea, and how they include each other.

/** The texts of files by path, the main file first. Each character is one byte, so that comments in any encoding are written back unchanged. */
export type ConfigFiles = ReadonlyMap<string, string>;

/** The disk, or files that have been read from it. */
interface FileSource {
  readonly read: (path: string) => string | undefined;
  readonly expand: (pattern: string) => string[];
}

const depthLimit = 100;
/** A few files that each include the next one twice would otherwise take years. */
const includeLimit = 200_000;

/** Reads files with all that they include. Missing files are left out. @throws Error that names a file and a limit; as readLocalFile. */
export function readConfigFiles(...paths: readonly string[]): ConfigFiles {
  return withIncludes(paths, { read: readConfigFile, expand: (pattern) => expandGlob(pattern, []) });
}

/** Like readConfigFiles, among texts that have been read already. */
export function selectConfigFiles(path: string, texts: Readonly<Record<string, string>>): ConfigFiles {
  return withIncludes([path], {
    read: (one) => texts[one],
    expand: (pattern) => filterByGlob(pattern, Object.keys(texts)),
  });
}

function withIncludes(paths: readonly string[], source: FileSource): ConfigFiles {
  const files = new Map<string, string>();
  const read = (path: string) => {
    const text = files.get(path) ?? source.read(path);
    if (text !== undefined) files.set(path, text);
    return text;
  };
  for (const path of paths) {
    if (!/include/i.test(read(path) ?? '')) continue;
    const tokens = new IncludeFollower(path, { ...source, read }).tokens();
    // Only the side effect is needed: going through the tokens reads each included file.
    while (!tokens.next().done);
  }
  return files;
}

/** One file; undefined if it is missing or a directory. Throws as readLocalFile. */
function readConfigFile(path: string): string | undefined {
  return tryCall(() => readLocalFile(path, 'latin1'), 'EISDIR');
}

/** Like readConfigFiles, for another syntax. `includesOf` returns the paths that a text includes. */
export function* readIncludes(
  paths: readonly string[],
  includesOf: (text: string) => string[],
): Generator<[path: string, text: string | undefined]> {
  const depths = new Map(paths.map((path) => [path, 0]));
  // The iteration includes the paths that it adds.
  for (const [path, depth] of depths) {
    checkIncludeDepth(path, depth);
    const text = readConfigFile(path);
    yield [path, text];
    for (const included of includesOf(text ?? '')) if (!depths.has(included)) depths.set(included, depth + 1);
  }
}

/** @throws Error if a file is included through too many others. */
export function checkIncludeDepth(path: string, depth: number): void {
  if (depth > depthLimit) throw new Error(`${path} is nested deeper than the limit of ${depthLimit} includes`);
}

/** The tokens of all files as the server reads them, with those of an included file in the place of its include. */
export function* configTokens(files: ConfigFiles): Generator<Token> {
  const unread = new Set(files.keys());
  const read = (path: string) => {
    unread.delete(path);
    return files.get(path);
  };
  const expand = (pattern: string) => (files.has(pattern) ? [pattern] : filterByGlob(pattern, files.keys()));
  for (const path of unread) yield* new IncludeFollower(path, { read, expand }).tokens();
}

export function statementsOf(files: ConfigFiles): Statement[] {
  return [...parseStatements(configTokens(files))];
}

/** Reads a main file and all that it includes, in the server's order. */
class IncludeFollower {
  /** named's working directory, once a `directory` statement has set it. */
  private directory: string | undefined;
  private fileCount = 0;

  constructor(
    private readonly main: string,
    private readonly source: FileSource,
  ) {}

  /** An include statement stays in front of the included tokens. Kea's directive stays only if its file is missing. */
  tokens(): Generator<Token> {
    return this.tokensOf(this.main, []);
  }

  /** `outer` has the files through which this one is included. */
  private *tokensOf(path: string, outer: readonly string[]): Generator<Token> {
    if (outer.includes(path)) return;
    checkIncludeDepth(path, outer.length);
    if (++this.fileCount > includeLimit)
      throw new Error(`${this.main} has more than the limit of ${includeLimit} includes`);

    let words: Token[] = [];
    for (const token of tokenize(this.source.read(path) ?? '', path)) {
      if (token.text.startsWith('<?')) yield* this.followKeaDirective(token, path, outer);
      else yield token;

      if (token.text === ';' && isQuoted(words[1])) yield* this.followStatement(words, path, outer);

      if (';{}'.includes(token.text)) words = [];
      else words.push(token);
    }
  }

  /** Replaces `<?include "FILE"?>` with the tokens of that file. */
  private *followKeaDirective(directive: Token, path: string, outer: readonly string[]): Generator<Token> {
    const [included] = this.findFiles(directive.text.split('"')[1] ?? '', path);
    if (included === undefined) yield directive;
    else yield* this.tokensOf(included, [...outer, path]);
  }

  /** Acts on `directory "PATH"` and `include "PATTERN"`, and ignores any other statement. */
  private *followStatement(
    [first, argument]: readonly Token[],
    path: string,
    outer: readonly string[],
  ): Generator<Token> {
    const keyword = first?.text.toLowerCase();
    if (keyword === 'directory') {
      this.directory = resolve('/', utf8Path(unquoted(argument)));
    } else if (keyword === 'include') {
      for (const included of this.findFiles(unquoted(argument), path)) yield* this.tokensOf(included, [...outer, path]);
    }
  }

  /** A name is relative to the server's working directory. That is named's `directory`, or else /, unless a unit sets the file's own. */
  private findFiles(name: string, includingFile: string): string[] {
    const { read, expand } = this.source;
    const below = (base: string) => expand(resolve(base, utf8Path(name))).filter((path) => read(path) !== undefined);
    if (this.directory !== undefined) return below(this.directory);
    const belowRoot = below('/');
    return belowRoot.length > 0 ? belowRoot : below(dirname(includingFile));
  }
}

/** Converts a path taken from such a text from latin1 to UTF-8. */
export function utf8Path(text: string): string {
  return Buffer.from(text, 'latin1').toString();
}

/** All files, with the edits applied. */
export function editedFiles(files: ConfigFiles, edits: Iterable<Edit>): ConfigFiles {
  const byPath = new Map([...files.keys()].map((path): [string, Edit[]] => [path, []]));
  for (const edit of edits) byPath.get(edit.path)?.push(edit);
  return new Map([...files].map(([path, text]) => [path, applyEdits(text, byPath.get(path) ?? [])]));
}

/** The files of `after` whose texts have changed. */
export function changedFiles(before: ConfigFiles, after: ConfigFiles): ConfigFiles {
  return new Map([...after].filter(([path, text]) => text !== before.get(path)));
}

/** Throws system errors. */
export async function writeConfigFiles(files: ConfigFiles): Promise<void> {
  for (const [path, text] of files) {
    const bytes = Buffer.from(text, 'latin1');
    await replaceFile(path, bytes).catch((error: unknown) => {
      // A single shared file is a mount point, which cannot be replaced.
      if (errnoName(error) !== 'EBUSY') throw error;
      writeFileSync(path, bytes, { flush: true });
    });
  }
}
