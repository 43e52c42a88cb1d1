import { appendFileSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { writeJsonSync } from 'fs-extra';
import { sha256 } from '../../host/files/archive';
import { anyList, anyObject, anyText, ifValid, number, tryParseJson } from '../../host/files/json';
import { checkSizeLimit, listPaths } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { bytesText } from '../../host/storage/directory';
import type { Versions } from '../../inspection/facts/versions';
import type { OptionTexts } from '../../options';
import { accountsName, type Dump, dumpName } from '../../resources/database/dump-files';
import { withCompanions } from '../../xcat/files/image-archives';
import type { NeededFile } from '../../xcat/files/missing';
import type { DatabaseEngine } from '../../xcat/layout';
import type { NodeRecord } from '../../xcat/records/node-record';
import { groupBy } from '../../xcat/references/change';
import type { Selection } from './tables/selection';

// What a backup looks like on disk. docs/guide/backup.md describes it for administrators.

const format = 2;
const indexName = 'backup.json';
const sumsName = 'SHA256SUMS';
/** With this file, an administrator accepts that pieces of a backup are lost. */
export const incompleteMarker = 'INCOMPLETE';
/** These two files are read into memory. The index has room for several paths for each of 10,000 nodes. */
const sizeLimitsMiB = { [indexName]: 32, [sumsName]: 32 } as const;

/** The archives that hold whole trees. */
export type TreeArchive = 'xcat.tar' | 'sqlite.tar' | 'dns.tar' | 'shares.tar' | 'install.tar';

/** A path that xCAT uses and that is not in the backup. */
export interface ExcludedPath {
  readonly path: string;
  /** What it is, or why it is not saved. */
  readonly reason: string;
  /** True for installation media and images, which xCAT's commands can recreate. */
  readonly isReproducible?: true;
  /** For a packed image whose root is in the backup: the image's name. */
  readonly packedImage?: string;
  /** True for media of which the backup has the changed part. */
  readonly isPartlySaved?: true | undefined;
  /** Set for a path that a backup would normally have. */
  readonly omitted?: 'excluded' | 'too-large';
  /** Undefined where it was not measured. */
  readonly bytes?: number;
}

/** Whether a restore uses what the host's own disk has at such a path, unless another backup has it. */
export function isSparedOnHost({ isReproducible, omitted }: ExcludedPath): boolean {
  return isReproducible ?? omitted !== undefined;
}

/** Those paths, and the checksums that belong to them. */
export function pathsSparedOnHost(leftOut: readonly ExcludedPath[]): string[] {
  return withCompanions(leftOut.filter(isSparedOnHost).map(({ path }) => path));
}

/** Which of the site's own files a backup has. */
export interface SiteFiles {
  /** The trees that boot.tar contains in full, except for `leftOut`. */
  readonly trees: readonly string[];
  /** The files and directories in local.tar. */
  readonly local: readonly string[];
  /** For each user whose .xcat is in `local`, the home directory. */
  readonly homes: Readonly<Record<string, string>>;
  /** Those of `local` that the saved state has too, so that they reach any host that becomes active. */
  readonly moving?: readonly string[] | undefined;
  /** Whether the saved state has the accounts. */
  readonly hasAccounts?: boolean | undefined;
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
  /** The paths in shares.tar that were being written while they were copied. Earlier releases did not record them. */
  readonly tornShares?: readonly string[];
  /** What a restore loads into the database server, in that order. */
  readonly dumps?: readonly Dump[];
  /** Undefined in a backup of an earlier release, whose boot.tar has only the postscripts and boot files. */
  readonly siteFiles?: SiteFiles | undefined;
  /** In the copy that undoes a restore with --only-nodes: the rows that it has replaced. */
  readonly selection?: Selection | undefined;
  /** Set if the nightly timer has made it. The timer deletes only these, and `--keep` only the others. */
  readonly isNightly?: true | undefined;
  /** Set if there was no room for the roots of images and for the media. */
  readonly withoutImages?: true | undefined;
  /** Set if there was no room for everything: how that showed. */
  readonly lack?: string | undefined;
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

/** Whether it has the roots of images and the changes of media. */
export function hasImages(index: BackupIndex): boolean {
  return index.format > 1 && !index.withoutImages;
}

/** The paths that a backup would normally have, and lacks for this `cause`, or for any. */
export function omittedPaths(index: BackupIndex | undefined, cause?: ExcludedPath['omitted']): string[] {
  const { leftOut = [] } = index?.siteFiles ?? {};
  return leftOut.filter(({ omitted }) => omitted && omitted === (cause ?? omitted)).map(({ path }) => path);
}

/** Whether a backup has saved all that it normally would in and below a path. */
export function covers(index: BackupIndex, path: string): boolean {
  const { leftOut = [] } = index.siteFiles ?? {};
  const isLacking = ({ omitted, isReproducible }: ExcludedPath) => omitted || (isReproducible && !hasImages(index));
  return !leftOut.some((one) => isLacking(one) && (isBelow(path, [one.path]) || isBelow(one.path, [path])));
}

/** The name of a piece of `archive` (see pieces.ts). In sorted order, directories follow their files. */
export function pieceName(archive: string, kind: 'files' | 'tree', key: string): string {
  return archive.replace(/tar$/, `${kind}-${key}.tar`);
}

/** Undefined if the file is no piece. */
export function pieceKey(name: string): string | undefined {
  return /^\w+\.(?:files|tree)-(\w+)\.tar$/.exec(name)?.[1];
}

/** The paths of the pieces that a backup should have, and lacks. */
export function missingPieces(directory: string, files: readonly string[]): string[] {
  return files
    .filter(pieceKey)
    .map((name) => join(directory, name))
    .filter((file) => !existsSync(file));
}

/** The files of a backup that make up an archive, in the order in which they are extracted. A piece may have been removed as damaged. */
export function archiveFiles(directory: string, files: readonly string[], archive: string): string[] {
  const pieces = files.filter((name) => pieceKey(name) && name.startsWith(archive.replace(/tar$/, '')));
  return [...pieces.map((name) => join(directory, name)).filter(existsSync), join(directory, archive)];
}

/** Adds a file's checksum to a backup that is being written. Throws system errors. */
export function recordChecksum(directory: string, name: string, checksum: string): void {
  appendFileSync(join(directory, sumsName), `${checksum}  ${name}\n`);
}

/** The checksums by file name, and when the last was written. @throws Error. */
export function readChecksums(directory: string): { checksums: Map<string, string>; writtenMs: number } {
  const lines = textLines(readPart(directory, sumsName));
  const checksums = new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]));
  return { checksums, writtenMs: statSync(join(directory, sumsName)).mtimeMs };
}

/** Adds the index and the missing checksums to the files in a directory. @throws Error. */
export async function writeIndexAndChecksums(
  directory: string,
  about: Omit<BackupIndex, 'format' | 'files'>,
  stop: AbortSignal,
): Promise<void> {
  const files = readdirSync(directory)
    .filter((name) => name !== sumsName)
    .sort();
  writeJsonSync(join(directory, indexName), { format, ...about, files }, { spaces: 2 });
  const known = existsSync(join(directory, sumsName)) ? readChecksums(directory).checksums : undefined;
  for (const name of [indexName, ...files].filter((one) => !known?.has(one)))
    recordChecksum(directory, name, await sha256(join(directory, name), stop));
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

export class MissingPieces extends Error {}

/**
 * Reads a backup and compares it with its checksums. Many backups may share a damaged piece, so one that is marked as incomplete may lack
 * pieces.
 * @throws Error that names the first file that is missing or damaged.
 */
export async function verifyBackup(directory: string, stop: AbortSignal, withPieces = true): Promise<BackupIndex> {
  const index = readIndex(directory);
  const { checksums } = readChecksums(directory);
  const [missing, ...more] = missingPieces(directory, index.files);
  if (withPieces && missing !== undefined && !existsSync(join(directory, incompleteMarker)))
    throw new MissingPieces(`${basename(missing)} is missing${more.length > 0 ? `, and ${more.length} more` : ''}`);
  for (const name of [indexName, ...index.files]) {
    const isPiece = pieceKey(name) !== undefined;
    if (isPiece && !(withPieces && existsSync(join(directory, name)))) continue;
    if (!checksums.has(name)) throw new Error(`${sumsName} is damaged: it has no checksum of ${name}`);
    if ((await sha256(partPath(directory, name), stop)) === checksums.get(name)) continue;
    const advice = isPiece ? '; to restore all but its files, move it out of the backup' : '';
    throw new Error(`${name} is damaged: it does not match ${sumsName}${advice}`);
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
