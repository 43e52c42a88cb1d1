import { linkSync, lstatSync, mkdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../ocf/failure';
import { readRecord, removeFile, syncDirectory, writeDurably, writeRecord } from './atomic-file';
import { withFields } from './json';
import { readLocalFile } from './local-file';
import { freeName, isThere } from './paths';

/** Appended to the name of a file of this host's own while another one stands in for it. */
const asideSuffix = '.xcatha-local';
const recordDirectory = '/var/lib/xcatha';
/** A fixed name: what a run that was killed leaves behind is taken away by the next one. */
const temporaryName = '.xcatha-new';

/** A file that is to stand in for one of this host's own. */
export interface FileOverride {
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

/** What was done, on the disk before it is done, so that a crash in between loses nothing. */
interface OverrideEntry {
  readonly path: string;
  /** Digests of the texts that were written there: they show whether the file was changed since. */
  readonly digests: readonly string[];
  /** There was no such file, and so there will be none again. */
  readonly wasAbsent: boolean;
  readonly directoryWasAbsent: boolean;
}

/** The record of this host's own files that are put aside; it exists as long as any is. */
export function overridesRecordPath(name: string, records = recordDirectory): string {
  return join(records, `${name}.json`);
}

/**
 * Puts files in the place of this host's own ones, which wait beside them, until `restoreOwnFiles` of the same `name`: by a rename, which
 * also works on a full disk. A file that stands in already is replaced. Returns the paths where a file waits already; then nothing was
 * done. Throws system errors.
 */
export async function overrideFiles(
  name: string,
  files: readonly FileOverride[],
  records = recordDirectory,
): Promise<string[]> {
  const record = overridesRecordPath(name, records);
  const puts = new Map(readOverrides(record).map((put) => [put.path, put]));
  const inTheWay = files.filter(({ path }) => !puts.has(path) && isThere(asideOf(path)));
  if (inTheWay.length > 0) return inTheWay.map(({ path }) => asideOf(path));
  for (const { path, text } of files) {
    const { digests, wasAbsent, directoryWasAbsent } = puts.get(path) ?? {
      digests: [],
      wasAbsent: !isThere(path),
      directoryWasAbsent: !isThere(dirname(path)),
    };
    puts.set(path, { path, digests: [...digests, await digestOf(text)], wasAbsent, directoryWasAbsent });
  }
  await writeRecord(record, [...puts.values()]);
  for (const file of files) overrideFile(file, puts.get(file.path)?.wasAbsent ?? false);
  return [];
}

function overrideFile({ path, text, mode }: FileOverride, wasAbsent: boolean): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  // By a second name, so that the file has one at each moment; it may be there, of a run that was killed after this.
  if (!wasAbsent) attempt(() => linkSync(path, asideOf(path)), 'EEXIST');
  const temporary = join(dirname(path), temporaryName);
  rmSync(temporary, { force: true });
  writeDurably(temporary, text, mode);
  renameSync(temporary, path);
  syncDirectory(dirname(path));
}

/** Gives this host its own files back. Returns where one is kept, beside a stand-in that was changed. Throws system errors. */
export async function restoreOwnFiles(name: string, records = recordDirectory): Promise<string[]> {
  const record = overridesRecordPath(name, records);
  const changed: string[] = [];
  for (const put of readOverrides(record)) {
    if ((await restoreOwnFile(put)) || !isThere(asideOf(put.path))) continue;
    // Under this name it is not in the way of the next stand-in.
    const kept = freeName(join(dirname(put.path), `.${basename(put.path)}.xcatha-before`));
    renameSync(asideOf(put.path), kept);
    changed.push(kept);
  }
  removeFile(record);
  return changed;
}

/** Makes the stand-ins permanent: the host's own files stay as NAME.xcatha-before. Returns those names. Throws system errors. */
export function makeOverridesPermanent(name: string, records = recordDirectory): string[] {
  const record = overridesRecordPath(name, records);
  const waiting: string[] = [];
  for (const { path } of readOverrides(record)) {
    if (!isThere(asideOf(path))) continue;
    const former = freeName(`${path}.xcatha-before`);
    renameSync(asideOf(path), former);
    syncDirectory(dirname(path));
    waiting.push(former);
  }
  removeFile(record);
  return waiting;
}

async function restoreOwnFile({ path, digests, wasAbsent, directoryWasAbsent }: OverrideEntry): Promise<boolean> {
  const aside = asideOf(path);
  rmSync(join(dirname(path), temporaryName), { force: true });
  const now = readLocalFile(path);
  const isOurs = now === undefined || isSameFile(path, aside) || digests.includes(await digestOf(now));
  if (!isOurs) return false;
  if (isThere(aside)) {
    // A rename of one name of a file to another one of it does nothing: the second name is taken away afterwards.
    renameSync(aside, path);
    rmSync(aside, { force: true });
  } else if (wasAbsent) {
    rmSync(path, { force: true });
    if (directoryWasAbsent) attempt(() => rmdirSync(dirname(path)), 'ENOTEMPTY', 'ENOENT');
  }
  if (isThere(dirname(path))) syncDirectory(dirname(path));
  return true;
}

function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => lstatSync(path, { throwIfNoEntry: false }));
  return a !== undefined && a.ino === b?.ino;
}

/** Hidden: `xcatconfig -k` removes /root/.ssh/id_rsa*, whatever that is. */
function asideOf(path: string): string {
  const former = `${path}${asideSuffix}`; // as versions before 0.1.0 named it
  return isThere(former) ? former : join(dirname(path), `.${basename(path)}${asideSuffix}`);
}

async function digestOf(text: string): Promise<string> {
  const { createHash } = await import('node:crypto');
  return createHash('sha256').update(text).digest('hex');
}

function readOverrides(record: string): readonly OverrideEntry[] {
  const isPut = (value: unknown) =>
    withFields<OverrideEntry>(value, {
      path: 'string',
      digests: 'list',
      wasAbsent: 'boolean',
      directoryWasAbsent: 'boolean',
    });
  const whole = (value: unknown) =>
    Array.isArray(value) && value.every(isPut) ? (value as OverrideEntry[]) : undefined;
  const advice = `the original files are kept as .NAME${asideSuffix}: move them back, then delete it`;
  return readRecord(record, whole, advice) ?? [];
}
