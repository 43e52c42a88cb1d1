import { rmSync } from 'node:fs';
import { discardUnfinished, replaceFile, resolveLinks } from '../files/atomic-file';
import { readLocalFile } from '../files/local-file';

/**
 * Edits of a user's file in a marked block. The block itself says everything that is needed to take it back, byte for byte
 * and whatever others changed around it, so that no second record of the original has to survive. For files that others
 * edit too; how a whole file comes back is in docs/design.md, section 4.
 */

const begin = (owner: string) =>
  `# BEGIN xcatha ${owner}: kept by the cluster, removed when this node is no longer the management node`;
const end = (owner: string) => `# END xcatha ${owner}`;
const replaced = '# instead of: ';
const madeFile = '# this file was not there before';

/** Puts `lines` in a block at the file's start (undefined: there is no such file). An older block of the same owner is replaced. */
export function withBlockFirst(text: string | undefined, owner: string, lines: readonly string[]): string {
  const rest = withoutBlock(text, owner);
  const notes = rest === undefined ? [madeFile] : [];
  return [begin(owner), ...notes, ...lines, end(owner), ''].join('\n') + (rest ?? '');
}

/** Puts `line` in a block in the place of each line that `matches`; at the file's start when none does. */
export function withLineReplaced(text: string | undefined, owner: string, matches: RegExp, line: string): string {
  const rest = withoutBlock(text, owner);
  const lines = rest?.split('\n') ?? [];
  if (!lines.some((candidate) => matches.test(candidate))) return withBlockFirst(rest, owner, [line]);
  const block = (original: string) => [begin(owner), `${replaced}${original}`, line, end(owner)];
  return lines.flatMap((candidate) => (matches.test(candidate) ? block(candidate) : candidate)).join('\n');
}

/**
 * The text without the owner's blocks, as it was before; undefined when the file was not there before and holds nothing else. Lines in a
 * block that are `foreign` stay.
 */
export function withoutBlock(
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

function isMadeFile(line: string): boolean {
  return line.trim() === madeFile;
}

interface Block {
  /** Where it lies in the text, with its markers and its last line end. */
  readonly from: number;
  readonly to: number;
  /** What stands between the markers. With CRLF, each line keeps its CR. */
  readonly lines: readonly string[];
  readonly separator: '\n' | '\r';
}

/**
 * The owner's complete blocks. An editor may have saved the file since: with other line ends, with the markers indented, or with a BOM
 * before the first one. That BOM goes with the block, since it would hide the line that comes first then.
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

/** A name file as text, each byte one character: all that is not ours goes back as it came. Undefined when it is not there. */
export function readNameFile(path: string): string | undefined {
  return readLocalFile(path, 'latin1');
}

/**
 * Changes a name file in one step; undefined stands for a file that is not there. What a killed edit has left beside it goes, also when
 * there is nothing to change. Throws system errors.
 */
export async function editNameFile(
  path: string,
  edited: (text: string | undefined) => string | undefined,
): Promise<void> {
  discardUnfinished(path);
  const before = readNameFile(path);
  const text = edited(before);
  if (text === before) return;
  if (text === undefined) rmSync(resolveLinks(path), { force: true });
  else await replaceFile(path, Buffer.from(text, 'latin1'));
}
