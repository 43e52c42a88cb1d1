import { rmSync } from 'node:fs';
import { removeTemporaryFile, replaceFile, resolveLinks } from '../files/atomic-file';
import { readLocalFile } from '../files/local-file';

/**
 * Edits a user's file within a marked block. The block holds everything needed to undo the edit byte for byte, whatever others change
 * around it, so no separate backup is needed. Use it for files that others edit too; docs/design.md, section 4, explains how whole files
 * are restored.
 */

const begin = (owner: string) =>
  `# BEGIN xcatha ${owner}: kept by the cluster, removed when this node is no longer the management node`;
const end = (owner: string) => `# END xcatha ${owner}`;
const replaced = '# instead of: ';
const madeFile = '# this file was not there before';

/** Puts `lines` in a block at the file's start (undefined: there is no such file). An older block of the same owner is replaced. */
export function prependBlock(text: string | undefined, owner: string, lines: readonly string[]): string {
  const rest = revertBlock(text, owner);
  const notes = rest === undefined ? [madeFile] : [];
  return [begin(owner), ...notes, ...lines, end(owner), ''].join('\n') + (rest ?? '');
}

/** Puts `line` in a block in the place of each line that `matches`; at the file's start when none does. */
export function replaceWithBlock(text: string | undefined, owner: string, matches: RegExp, line: string): string {
  const rest = revertBlock(text, owner);
  const lines = rest?.split('\n') ?? [];
  if (!lines.some((candidate) => matches.test(candidate))) return prependBlock(rest, owner, [line]);
  const block = (original: string) => [begin(owner), `${replaced}${original}`, line, end(owner)];
  return lines.flatMap((candidate) => (matches.test(candidate) ? block(candidate) : candidate)).join('\n');
}

/**
 * Returns the text with the owner's edits undone, or undefined if we created the file and it holds nothing else. Lines in a block that pass
 * `foreign` are kept.
 */
export function revertBlock(
  text: string | undefined,
  owner: string,
  foreign?: (line: string) => boolean,
): string | undefined {
  if (text === undefined) return undefined;
  let rest = text;
  const blocks = blocksIn(text, owner);
  for (const { from, to, lines, separator } of blocks.toReversed()) {
    const original = lines.flatMap((line) => {
      if (line.startsWith(replaced)) return line.slice(replaced.length);
      return foreign?.(line) && !isMadeFile(line) ? line : [];
    });
    const lineEnd = text[to - 1] === separator ? separator : '';
    rest = rest.slice(0, from) + (original.length > 0 ? original.join(separator) + lineEnd : '') + rest.slice(to);
  }
  return rest === '' && blocks.some(({ lines }) => lines.some(isMadeFile)) ? undefined : rest;
}

/** Whether there is a block of any owner in the text. */
export function hasBlocks(text: string): boolean {
  return /^(\uFEFF|\xEF\xBB\xBF)?[ \t]*# BEGIN xcatha /m.test(text);
}

/** Whether a line begins or ends a block of any owner. */
export function isMarker(line: string): boolean {
  return /^[ \t]*# (BEGIN|END) xcatha /.test(line);
}

/** The lines in the owner's block, without our notes; none where there is no block. */
export function linesInBlock(text: string, owner: string): string[] {
  const lines = blocksIn(text, owner).flatMap((block) => block.lines);
  return lines.filter((line) => !isMadeFile(line) && !line.startsWith(replaced)).map((line) => line.trimEnd());
}

/** Replaces each line of the owner's blocks by what `edited` returns for it. Equal lines elsewhere stay. */
export function editBlock(text: string, owner: string, edited: (line: string) => readonly string[]): string {
  let rest = text;
  for (const { from, to, separator } of blocksIn(text, owner).toReversed()) {
    const lines = text.slice(from, to).split(separator).flatMap(edited);
    rest = rest.slice(0, from) + lines.join(separator) + rest.slice(to);
  }
  return rest;
}

function isMadeFile(line: string): boolean {
  return line.trim() === madeFile;
}

interface Block {
  /** The block's offsets in the text, including its markers and its last line end. */
  readonly from: number;
  readonly to: number;
  /** What stands between the markers. With CRLF, each line keeps its CR. */
  readonly lines: readonly string[];
  readonly separator: '\n' | '\r';
}

/**
 * Finds the owner's complete blocks, even if an editor has changed the line ends, indented the markers or added a BOM. Such a BOM counts as
 * part of the block, because it would hide the next line once the block is removed.
 */
function blocksIn(text: string, owner: string): Block[] {
  const opening = String.raw`^(?:\xEF\xBB\xBF)?[ \t]*${begin(owner)}[ \t]*(\r*\n|\r)`;
  const closing = String.raw`^[ \t]*${end(owner)}[ \t]*(?:\r*\n|\r|$)`;
  const markers = text.includes(end(owner)) ? [...text.matchAll(new RegExp(`${opening}|${closing}`, 'gm'))] : [];
  return markers.flatMap((first, at): Block[] => {
    const last = markers[at + 1];
    if (first[1] === undefined || last === undefined || last[1] !== undefined) return [];
    const separator = first[1] === '\r' ? '\r' : '\n';
    const lines = text.slice(first.index + first[0].length, last.index).split(separator);
    return [{ from: first.index, to: last.index + last[0].length, lines: lines.slice(0, -1), separator }];
  });
}

/** Reads a name service file as latin1, so that the user's bytes are written back unchanged. Returns undefined if it does not exist. */
export function readLatin1(path: string): string | undefined {
  return readLocalFile(path, 'latin1');
}

/**
 * Edits a name service file atomically; undefined stands for a missing file. The temporary file of a killed edit is removed even if nothing
 * changes. Throws system errors.
 */
export async function editLatin1(
  path: string,
  edited: (text: string | undefined) => string | undefined,
): Promise<void> {
  removeTemporaryFile(path);
  const before = readLatin1(path);
  const text = edited(before);
  if (text === before) return;
  if (text === undefined) rmSync(resolveLinks(path), { force: true });
  else await replaceFile(path, Buffer.from(text, 'latin1'));
}
