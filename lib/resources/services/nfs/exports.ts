import { exportsFile, listExportsFiles, parseExports, splitExports } from '../../../host/exports';
import { createParents } from '../../../host/files/atomic-file';
import { anyObject, ifValid } from '../../../host/files/json';
import { isBelow } from '../../../host/files/paths';
import { editLatin1, readLatin1 } from '../../../host/names/text-block';
import type { SavedState } from '../../saved-state/saved-state';
import { allSharedPaths, exportsCommentMarker, hasEditedExports } from './service';

// The export lines of shared paths follow the management node. On the active node they are in the files where xCAT and the administrator
// wrote them. A node's own lines for those paths are commented out from the set-up until the removal.

export const exportsRecordName = 'nfs-exports';
const disabled = `${exportsCommentMarker} `;
const activeNote = `${exportsCommentMarker}: this node is active; changes to the exports of shared paths follow the management node\n`;
const passiveNote = `${exportsCommentMarker}: shared paths are exported by the active node; edit their lines there\n`;

/** Lines with their line endings, by file. The text is latin1: one character for each byte. */
type Lines = Readonly<Record<string, readonly string[]>>;

/** Saves the lines of the active node. @throws Failure `storage-*`; system errors. */
export async function saveExports(savedState: SavedState): Promise<void> {
  const files = linesFor(allSharedPaths(), (line) => line);
  if (Object.keys(files).length > 0 || (await readSaved(savedState)))
    await savedState.write(exportsRecordName, { files });
}

/** Saves the lines of the node whose data becomes the shared data. @throws as saveExports. */
export async function saveInitialExports(places: readonly string[], savedState: SavedState): Promise<void> {
  const files = linesFor(places, enable);
  if (Object.keys(files).length > 0 && !(await readSaved(savedState)))
    await savedState.write(exportsRecordName, { files });
}

/**
 * Writes the saved lines to this node's files, or enables the node's own lines if none were ever saved. Returns the lines that were in
 * effect here and have been dropped. @throws as saveExports.
 */
export async function installExports(savedState: SavedState): Promise<string[]> {
  const places = allSharedPaths();
  const saved = await readSaved(savedState);
  const found = isMarkedActive() ? [] : enabledExports(places);
  await disableAll(places);
  const files = saved ?? linesFor(places, enable);
  // A path that is no longer shared gets this node's own line back.
  await editAll((lines) => lines.map((line) => (exportsAny(enable(line), places) ? line : enable(line))));
  await prepend(files, places, Object.keys(files).length > 0 ? activeNote : '');
  const installed = enabledExports(places);
  return found.filter((line) => !installed.includes(line));
}

/** Removes or comments out the exports of shared paths in this node's files. Throws system errors. */
export async function withdrawExports(places: readonly string[]): Promise<void> {
  await disableAll(places);
  if (hasEditedExports()) await prepend({}, places, passiveNote);
}

async function disableAll(places: readonly string[]): Promise<void> {
  const wasActive = isMarkedActive();
  await editAll((lines) =>
    lines.flatMap((line) => {
      if (line === activeNote) return passiveNote;
      if (!exportsAny(line, places)) return line;
      // An upgrade of xCAT adds its lines again.
      return wasActive || lines.includes(disable(line)) ? [] : disable(line);
    }),
  );
}

/** Gives a passive node its own lines back. Throws system errors. */
export function revertExports(): Promise<void> {
  return editAll((lines) => lines.filter((line) => !isNote(line)).map(enable));
}

/** Makes the saved lines permanent on a node that keeps running xCAT without the cluster. @throws as saveExports. */
export async function makeExportsPermanent(places: readonly string[], savedState: SavedState): Promise<void> {
  const saved = await readSaved(savedState);
  await revertExports();
  if (!saved || JSON.stringify(saved) === JSON.stringify(linesFor(places, enable))) return;
  await editAll((lines) => lines.filter((line) => !exportsAny(line, places)));
  await prepend(saved, places, '');
}

/** The lines that export these places now, for messages. Throws system errors. */
export function enabledExports(places: readonly string[]): string[] {
  return Object.values(linesFor(places, (line) => line)).flatMap((lines) => lines.map((line) => decode(line).trim()));
}

async function readSaved(savedState: SavedState): Promise<Lines | undefined> {
  return ifValid<{ readonly files: Lines }>(await savedState.read(exportsRecordName), { files: anyObject })?.files;
}

function linesFor(places: readonly string[], view: (line: string) => string): Lines {
  const entries = listExportsFiles().map((file) => {
    const own = linesOf(readLatin1(file)).map(view);
    const lines = own.filter((line) => exportsAny(line, places)).map((line) => line.replace(/\n?$/, '\n'));
    return [file, [...new Set(lines)]] as const;
  });
  return Object.fromEntries(entries.filter(([, lines]) => lines.length > 0));
}

/** /etc/exports is written first, with the note that says whether this node is active. */
async function prepend(files: Lines, places: readonly string[], note: string): Promise<void> {
  for (const [file, saved] of Object.entries({ [exportsFile]: [], ...files })) {
    const added = [file === exportsFile ? note : '', ...saved.filter((line) => exportsAny(line, places))];
    await edit(file, (lines) => [...added, ...lines.filter((line) => !isNote(line))]);
  }
}

/** /etc/exports is edited last, so that its note is still true if the process is killed. */
async function editAll(change: (lines: readonly string[]) => string[]): Promise<void> {
  for (const file of listExportsFiles().reverse()) await edit(file, change);
}

async function edit(file: string, change: (lines: readonly string[]) => string[]): Promise<void> {
  const before = readLatin1(file) ?? '';
  const text = change(linesOf(before)).join('');
  if (text === before) return;
  await createParents(file, 0o755);
  await editLatin1(file, () => (text === '' && file !== exportsFile ? undefined : text));
}

/** Splits a text into logical lines. A commented-out line with continuations counts as one. */
function linesOf(text = ''): string[] {
  const lines: string[] = [];
  for (const line of splitExports(text)) {
    const last = lines.at(-1) ?? '';
    const goesOn =
      [last, line].every((one) => one.startsWith(disabled)) && splitExports(enable(last + line)).length === 1;
    lines.push(goesOn ? `${lines.pop()}${line}` : line);
  }
  return lines;
}

function exportsAny(line: string, places: readonly string[]): boolean {
  const found = parseExports(decode(line));
  return found.length > 0 && found.every(({ path }) => isBelow(path, places));
}

function decode(line: string): string {
  return Buffer.from(line, 'latin1').toString();
}

function disable(line: string): string {
  return line.replace(/[^\n]*\n|[^\n]+/g, `${disabled}$&`);
}

function enable(line: string): string {
  return line.replace(new RegExp(`(?<=^|\\n)${disabled}`, 'g'), '');
}

function isNote(line: string): boolean {
  return line === activeNote || line === passiveNote;
}

function isMarkedActive(): boolean {
  return linesOf(readLatin1(exportsFile)).includes(activeNote);
}
