import { createReadStream, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Refusal } from '../../../changes/runner/refusal';
import { errorText, tryCall } from '../../../ocf/failure';
import type { RestoreRequest } from '../../../options';
import { type BackupIndex, isBackup, listBackups, readIndex, verifyBackup } from '../format';

/** What a restore reads. */
export interface RestoreSource {
  readonly path: string;
  /** Undefined if the source is a directory written by dumpxCATdb. */
  readonly backup?: BackupIndex | undefined;
}

/** A source, plus what the restore determined before it began. */
export type RestoreDetails = RestoreSource & Omit<RestoreRequest, 'backup'>;

/** The paths that come out of the backup. */
export function restoredPaths({ backup }: RestoreSource): string[] {
  return [...new Set(Object.values(backup?.trees ?? {}).flat())];
}

/** Finds and verifies a backup, the newest one in a directory of backups, or the files of dumpxCATdb. @throws Refusal. */
export async function openSource(given: string, stop: AbortSignal): Promise<RestoreSource> {
  if (!statSync(given, { throwIfNoEntry: false })?.isDirectory())
    throw new Refusal([`${given} is not a directory: give a backup, or a directory that dumpxCATdb has written`]);
  const backups = isBackup(given) ? [given] : listBackups(given);
  const [path, previous] = backups;
  if (path === undefined) return openDump(given);
  refuseSeveralPairs(given, backups);
  try {
    return { path, backup: await verifyBackup(path, stop) };
  } catch (error) {
    if (stop.aborted) throw new Refusal(['interrupted: nothing was changed']);
    const other = previous === undefined ? '' : `; the one before it is ${previous}`;
    throw new Refusal([`the backup ${path} cannot be used: ${errorText(error)}${other}`]);
  }
}

/** Pairs may share a destination. The virtual address tells them apart, since a restore on new hosts changes the id of the data set. */
function refuseSeveralPairs(directory: string, backups: readonly string[]): void {
  const newest = new Map<string, string>();
  for (const path of backups) {
    const ip = tryCall(() => readIndex(path).options.ip);
    if (ip !== undefined && !newest.has(ip)) newest.set(ip, path);
  }
  if (newest.size < 2) return;
  const choices = [...newest].map(([ip, path]) => `${path} for ${ip}`).join(', or ');
  throw new Refusal([`${directory} has backups of several management nodes: give ${choices}`]);
}

/** xCAT cannot work without these. */
export const requiredTables = ['site', 'policy', 'nodelist'];

/** The files of a dump, by the names of their tables. Throws system errors. */
export function dumpedTables(directory: string): Map<string, string> {
  const files = readdirSync(directory).filter((name) => /^\w+\.csv$/.test(name));
  return new Map(files.sort().map((name) => [basename(name, '.csv'), join(directory, name)]));
}

async function openDump(path: string): Promise<RestoreSource> {
  const tables = dumpedTables(path);
  if (tables.size === 0) throw new Refusal([`${path} holds neither a backup of xcatha-setup nor a dump of dumpxCATdb`]);
  const problems = requiredTables.filter((table) => !tables.has(table)).map((table) => `${table}.csv is missing`);
  for (const [table, file] of tables) {
    const problem = csvProblem(await CsvScanner.ofFile(file), table);
    if (problem !== undefined) problems.push(`${table}.csv ${problem}`);
  }
  if (problems.length > 0) throw new Refusal(problems.map((problem) => `the dump ${path} cannot be used: ${problem}`));
  return { path };
}

/** Returns the problem with a dumped table. A dump has no checksums, so this only detects files that tabdump cannot have written. */
function csvProblem({ head, hasNul, isCut, rows }: CsvScanner, table: string): string | undefined {
  if (head === '') return 'is empty: the dump may have failed';
  if (!/^#/.test(head) || hasNul || /^.*\r[^\n]/.test(head))
    return 'does not begin with the # line of tabdump: if it was edited, save it as plain text without a byte order mark';
  // tabrestore ignores quotes in the header.
  if (!/^#[\w"]+(,[\w"]+)*[^\S\n]*(\n|$)/.test(head))
    return 'must have only the names of the columns in its first line, separated by commas';
  if (isCut) return 'ends in the middle of a row';
  return table !== 'nodelist' && requiredTables.includes(table) && rows === 0 ? 'has no rows' : undefined;
}

/** Enough to hold the header line of any table. */
const headLength = 65_536;

/** Scans the output of tabdump as a stream. Parsing a table of 100,000 nodes would take twenty times its size in memory. */
export class CsvScanner {
  /** The beginning of the text. */
  head = '';
  hasNul = false;
  private isQuoted = false;
  private endedLines = 0;
  private isLineEmpty = true;
  private commas = 0;
  private headerCommas: number | undefined;

  static async ofFile(path: string): Promise<CsvScanner> {
    const scan = new CsvScanner();
    for await (const piece of createReadStream(path, 'utf8')) scan.add(piece);
    return scan;
  }

  add(piece: string): void {
    if (this.head.length < headLength) this.head += piece;
    this.hasNul ||= piece.includes('\0');
    for (const character of piece) {
      if (character === '"') this.isQuoted = !this.isQuoted;
      if (this.isQuoted || character === '\r') continue;
      if (character === '\n') this.endLine();
      else this.isLineEmpty = false;
      if (character === ',') this.commas++;
    }
  }

  /** The number of rows, not counting the header and empty lines. */
  get rows(): number {
    return Math.max(0, this.endedLines - (this.isLineEmpty ? 1 : 0));
  }

  /** Whether the text ends in the middle of a row. */
  get isCut(): boolean {
    return this.isQuoted || (!this.isLineEmpty && this.commas !== (this.headerCommas ?? this.commas));
  }

  private endLine(): void {
    if (!this.isLineEmpty) this.endedLines++;
    this.headerCommas ??= this.commas;
    this.commas = 0;
    this.isLineEmpty = true;
  }
}
