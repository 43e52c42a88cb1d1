import { linkSync, lstatSync, renameSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryCall } from '../../ocf/failure';
import {
  createParents,
  moveInPlace,
  putInPlace,
  readJsonFile,
  removeEntry,
  removeFile,
  syncDirectory,
  temporaryOf,
  writeDurably,
  writeJsonFile,
} from './atomic-file';
import { anyList, anyText, flag, ifValid } from './json';
import { readLocalFile } from './local-file';
import { entryExists, unusedPath } from './paths';

/** The suffix of a local file while it is overridden. */
const asideSuffix = '.xcatha-local';
const recordDirectory = '/var/lib/xcatha';

/** The content that temporarily replaces a local file. */
export interface FileOverride {
  readonly path: string;
  readonly text: string;
  /** If it is set, the file gets this mode and belongs to root. Otherwise it keeps its mode and owner. */
  readonly mode?: number;
}

/** The record of one override. It is synced to disk before the file is changed, so that a crash loses nothing. */
interface OverrideEntry {
  readonly path: string;
  /** Digests of the texts that were written, to detect later changes by others. */
  readonly digests: readonly string[];
  /** The file did not exist before, so restoring deletes it. */
  readonly wasAbsent: boolean;
  readonly directoryWasAbsent: boolean;
}

/** The path of the record of overridden files, which exists as long as any file is overridden. */
export function overridesRecordPath(name: string): string {
  return join(recordDirectory, `${name}.json`);
}

/**
 * Overrides local files until `restoreOriginals` is called with the same `name`. Each original stays in its directory, so restoring is a
 * rename and works on a full disk. An existing override is replaced. If unrecorded originals are in the way, this changes nothing and
 * returns their paths. Throws system errors.
 */
export async function overrideFiles(name: string, files: readonly FileOverride[]): Promise<string[]> {
  const record = overridesRecordPath(name);
  const puts = new Map(readOverrides(record).map((put) => [put.path, put]));
  const inTheWay = files.filter(({ path }) => !puts.has(path) && entryExists(asideOf(path)));
  if (inTheWay.length > 0) return inTheWay.map(({ path }) => asideOf(path));
  for (const { path, text } of files) {
    const { digests, wasAbsent, directoryWasAbsent } = puts.get(path) ?? {
      digests: [],
      wasAbsent: !entryExists(path),
      directoryWasAbsent: !entryExists(dirname(path)),
    };
    puts.set(path, { path, digests: [...digests, await digestOf(text)], wasAbsent, directoryWasAbsent });
  }
  await writeJsonFile(record, [...puts.values()]);
  for (const file of files) await overrideFile(file, puts.get(file.path)?.wasAbsent ?? false);
  return [];
}

async function overrideFile({ path, text, mode }: FileOverride, wasAbsent: boolean): Promise<void> {
  await createParents(path, 0o700);
  // Save the original as a hard link, so that the path never disappears. A killed run may already have made the link.
  if (!wasAbsent) tryCall(() => linkSync(path, asideOf(path)), 'EEXIST');
  const model = mode === undefined ? statSync(path, { throwIfNoEntry: false }) : undefined;
  await putInPlace(path, (temporary) => writeDurably(temporary, text, mode ?? model?.mode ?? 0o644, model));
}

/**
 * Restores the original files. An override that somebody has changed stays in place; the new paths of such originals are returned. Throws
 * system errors.
 */
export async function restoreOriginals(name: string): Promise<string[]> {
  const record = overridesRecordPath(name);
  const changed: string[] = [];
  for (const put of readOverrides(record)) {
    if ((await restoreOwnFile(put)) || !entryExists(asideOf(put.path))) continue;
    // Rename the original so that it does not block the next override.
    const kept = unusedPath(join(dirname(put.path), `.${basename(put.path)}.xcatha-before`));
    renameSync(asideOf(put.path), kept);
    changed.push(kept);
  }
  removeFile(record);
  return changed;
}

/** Makes the overrides permanent and renames the originals to NAME.xcatha-before. Returns those names. Throws system errors. */
export function makeOverridesPermanent(name: string): string[] {
  const record = overridesRecordPath(name);
  const waiting: string[] = [];
  for (const { path } of readOverrides(record)) {
    if (!entryExists(asideOf(path))) continue;
    const former = unusedPath(`${path}.xcatha-before`);
    renameSync(asideOf(path), former);
    syncDirectory(dirname(path));
    waiting.push(former);
  }
  removeFile(record);
  return waiting;
}

async function restoreOwnFile({ path, digests, wasAbsent, directoryWasAbsent }: OverrideEntry): Promise<boolean> {
  const aside = asideOf(path);
  removeEntry(temporaryOf(path));
  const now = readLocalFile(path);
  const isOurs = now === undefined || isSameFile(path, aside) || digests.includes(await digestOf(now));
  if (!isOurs) return false;
  if (entryExists(aside)) {
    // rename(2) does nothing if both names are links to the same file, so the second name is removed explicitly.
    await moveInPlace(aside, path);
    rmSync(aside, { force: true });
  } else if (wasAbsent) {
    rmSync(path, { force: true });
    if (directoryWasAbsent) tryCall(() => rmdirSync(dirname(path)), 'ENOTEMPTY', 'ENOENT');
  }
  if (entryExists(dirname(path))) syncDirectory(dirname(path));
  return true;
}

function isSameFile(one: string, other: string): boolean {
  const a = lstatSync(one, { throwIfNoEntry: false });
  const b = lstatSync(other, { throwIfNoEntry: false });
  return a !== undefined && a.ino === b?.ino;
}

/** The path of the saved original. It is a hidden file, because `xcatconfig -k` removes everything that matches /root/.ssh/id_rsa*. */
function asideOf(path: string): string {
  const former = `${path}${asideSuffix}`; // as versions before 0.1.0 named it
  return entryExists(former) ? former : join(dirname(path), `.${basename(path)}${asideSuffix}`);
}

async function digestOf(text: string): Promise<string> {
  const { createHash } = await import('node:crypto');
  return createHash('sha256').update(text).digest('hex');
}

function readOverrides(record: string): readonly OverrideEntry[] {
  const isPut = (value: unknown) =>
    ifValid<OverrideEntry>(value, {
      path: anyText,
      digests: anyList,
      wasAbsent: flag,
      directoryWasAbsent: flag,
    });
  const whole = (value: unknown) =>
    Array.isArray(value) && value.every(isPut) ? (value as OverrideEntry[]) : undefined;
  const advice = `the original files are kept as .NAME${asideSuffix}: move them back, then delete it`;
  return readJsonFile(record, whole, advice) ?? [];
}
