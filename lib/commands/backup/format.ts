import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeJsonSync } from 'fs-extra';
import { sha256 } from '../../host/files/archive';
import { anyList, anyObject, anyText, ifValid, number, tryParseJson } from '../../host/files/json';
import { checkSizeLimit, listPaths } from '../../host/files/local-file';
import { textLines } from '../../host/files/text-file';
import { bytesText } from '../../host/storage/directory';
import type { Versions } from '../../inspection/facts/versions';
import type { OptionTexts } from '../../options';
import { accountsName, type Dump, dumpName } from '../../resources/database/dump-files';
import type { NeededFile } from '../../xcat/files/missing';
import type { DatabaseEngine } from '../../xcat/layout';
import type { NodeRecord } from '../../xcat/records/node-record';
import { groupBy } from '../../xcat/references/change';
import type { Selection } from './tables/selection';

// What a backup looks like on disk. docs/guide/backup.md describes it for administrators.

const format = 2;
const indexName = 'backup.json';
const sumsName = 'SHA256SUMS';
/** These two files are read into memory. The index has room for several paths for each of 10,000 nodes. */
const sizeLimitsMiB = { [indexName]: 32, [sumsName]: 1 } as const;

/** The archives that hold whole trees. */
export type TreeArchive = 'xcat.tar' | 'sqlite.tar' | 'dns.tar' | 'shares.tar' | 'install.tar';
/** The archives whose files a restore extracts over those of the host. */
export type FileArchive = 'boot.tar' | 'server.tar' | 'local.tar';

/** A path that xCAT uses and that is not in the backup. */
export interface ExcludedPath {
  readonly path: string;
  /** What it is, or why it is not saved. */
  readonly reason: string;
  /** True for installation media and images, which xCAT's commands can recreate. */
  readonly isReproducible?: true;
  /** Undefined where it was not measured. */
  readonly bytes?: number;
}

/** Which of the site's own files a backup has. */
export interface SiteFiles {
  /** The trees that boot.tar contains in full, except for `leftOut`. */
  readonly trees: readonly string[];
  /** The files and directories in local.tar. */
  readonly local: readonly string[];
  /** For each user whose .xcat is in `local`, the home directory. */
  readonly homes: Readonly<Record<string, string>>;
  readonly leftOut: readonly ExcludedPath[];
  /** The files that xCAT needs and that the backup lacks. Earlier releases did not record them. */
  readonly needed?: readonly NeededFile[] | undefined;
}

/** The content of backup.json. */
export interface BackupIndex {
  readonly format: number;
  /** When the backup began, in ISO 8601. */
  readonly created: string;
  readonly node: string;
  readonly set: string;
  readonly database: DatabaseEngine;
  readonly versions: Versions;
  /** The unit of the database server. */
  readonly serverUnit?: string | undefined;
  /** The options that would set this pair up again, except for fencing. */
  readonly options: OptionTexts;
  readonly records: readonly NodeRecord[];
  /** The data set's paths other than xCAT's standard ones, whether or not they are in the backup. */
  readonly shares: readonly string[];
  /** The paths in each archive of trees. */
  readonly trees: Readonly<Partial<Record<TreeArchive, readonly string[]>>>;
  /** What a restore loads into the database server, in that order. */
  readonly dumps?: readonly Dump[];
  /** Undefined in a backup of an earlier release, whose boot.tar has only the postscripts and boot files. */
  readonly siteFiles?: SiteFiles | undefined;
  /** In the copy that undoes a restore with --only-nodes: the rows that it has replaced. */
  readonly selection?: Selection | undefined;
  /** Set if the nightly timer has made it. The timer deletes only these, and `--keep` only the others. */
  readonly isNightly?: true | undefined;
  /** Why its tables could not be restored. The name of such a backup ends with `unusableSuffix`. */
  readonly flaw?: string | undefined;
  /** All other files of the backup. */
  readonly files: readonly string[];
}

/** The name of a backup's directory. Such names sort by time. */
export function backupName(created: Date): string {
  return `xcatha-${created.toISOString().replace(/[-:]|\.\d+/g, '')}`;
}

export const backupNamePattern = /^xcatha-\d{8}T\d{6}Z$/;

/** The backups in a directory, the newest first. Throws system errors. */
export function listBackups(directory: string): string[] {
  return listPaths(directory, backupNamePattern).reverse();
}

/** Marks a backup that does not count. `listBackups` leaves it out, in earlier releases too. */
export const unusableSuffix = '.unusable';

/** The marked backups in a directory, the newest first. Throws system errors. */
export function listUnusableBackups(directory: string): string[] {
  return listPaths(directory, /^xcatha-\d{8}T\d{6}Z\.unusable$/).reverse();
}

/** Whether a directory looks like a backup, complete or not. SHA256SUMS is no evidence, since a site may keep its own next to a dump. */
export function isBackup(directory: string): boolean {
  return [indexName, 'xcat.tar'].some((name) => existsSync(join(directory, name)));
}

/** Whether it is the copy that `restore --tables` makes of the tables that it replaces. */
export function hasOnlyTables({ files }: BackupIndex): boolean {
  return !files.includes('xcat.tar');
}

/** Adds the index and the checksums to the files in a directory. @throws Error. */
export async function writeIndexAndChecksums(
  directory: string,
  about: Omit<BackupIndex, 'format' | 'files'>,
  stop: AbortSignal,
): Promise<void> {
  const files = readdirSync(directory).sort();
  writeJsonSync(join(directory, indexName), { format, ...about, files }, { spaces: 2 });
  let sums = '';
  for (const name of [indexName, ...files]) sums += `${await sha256(join(directory, name), stop)}  ${name}\n`;
  writeFileSync(join(directory, sumsName), sums);
}

/** Reads the index without verifying it. @throws Error where it is missing, unreadable, or of a newer release. */
export function readIndex(directory: string): BackupIndex {
  const value = tryParseJson(readPart(directory, indexName)) as Partial<BackupIndex> | undefined;
  if (Number(value?.format) > format)
    throw new Error(`it has format ${value?.format}, written by a newer release: upgrade xcatha on this node`);
  const index = ifValid<BackupIndex>(value, {
    format: number,
    created: anyText,
    node: anyText,
    set: anyText,
    database: anyText,
    versions: anyObject,
    options: anyObject,
    records: anyList,
    shares: anyList,
    trees: anyObject,
    files: anyList,
  } as const);
  if (!index) throw new Error(`${indexName} is damaged`);
  return index.format === 1 ? fromFormat1(index) : index;
}

/** In format 1, database.sql is a script that creates and fills all databases. */
function fromFormat1(index: BackupIndex): BackupIndex {
  const scripts = [dumpName, accountsName].filter((file) => index.files.includes(file));
  return { ...index, dumps: scripts.map((file) => ({ file })) };
}

/** Reads all of a backup and compares it with its checksums. @throws Error that names the first file that is missing or damaged. */
export async function verifyBackup(directory: string, stop: AbortSignal): Promise<BackupIndex> {
  const index = readIndex(directory);
  const sums = textLines(readPart(directory, sumsName));
  for (const name of [indexName, ...index.files]) {
    if (!sums.some((line) => line.endsWith(`  ${name}`)))
      throw new Error(`${sumsName} is damaged: it has no checksum of ${name}`);
    const sum = await sha256(partPath(directory, name), stop);
    if (!sums.includes(`${sum}  ${name}`)) throw new Error(`${name} is damaged: it does not match ${sumsName}`);
  }
  return index;
}

/** @throws Error unless the part is a regular file: reading a FIFO or a device might never end. */
function partPath(directory: string, name: string): string {
  const path = join(directory, name);
  if (!existsSync(path)) throw new Error(`${name} is missing`);
  if (!statSync(path).isFile()) throw new Error(`${name} is not a regular file`);
  return path;
}

function readPart(directory: string, name: keyof typeof sizeLimitsMiB): string {
  const path = partPath(directory, name);
  checkSizeLimit(name, statSync(path).size, sizeLimitsMiB[name]);
  return readFileSync(path, 'utf8');
}

/** Returns `PATH: REASON, SIZE` for each item that was left out. The files of an image are grouped under their directory. */
export function excludedPathTexts(leftOut: readonly ExcludedPath[]): string[] {
  // In the manifest of a stored backup, only the reason tells that a path belongs to an image.
  const groups = groupBy(
    leftOut,
    ({ path, reason }) => `${reason.startsWith('image ') ? dirname(path) : path}: ${reason}`,
  );
  return [...groups].map(([text, group]) =>
    group.some(({ bytes }) => bytes === undefined) ? text : `${text}, ${bytesText(totalBytes(group))}`,
  );
}

/** Returns the lines that `backup` prints about what it left out. */
export function excludedPathLines(leftOut: readonly ExcludedPath[]): string[] {
  const lines = excludedPathTexts(leftOut).map((text) => `left out: ${text}`);
  return lines.length > 1 ? [...lines, `left out: ${bytesText(totalBytes(leftOut))} in total`] : lines;
}

function totalBytes(leftOut: readonly ExcludedPath[]): number {
  return leftOut.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
}
