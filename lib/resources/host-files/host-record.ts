import { lstatSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeJsonFile } from '../../host/files/atomic-file';
import { anyObject, anyText, ifValid, tryParseJson } from '../../host/files/json';
import { keepContent } from '../../host/files/kept-copy';
import { listPaths, readLocalFile } from '../../host/files/local-file';
import { entryExists, isBelow, parentDirs } from '../../host/files/paths';
import { tryCall } from '../../ocf/failure';
import type { AccountMemory } from './accounts/memory';
import type { FileState } from './file-state';

// What a host keeps on its own disk: what it has agreed on with the management node, and the files that it has replaced. The shared
// directory cannot hold the former, because a host that is installed again keeps its name.

export interface HostRecord {
  /** That of the index. */
  readonly origin: string;
  /** By path, the version that this host last had in common with the management node. */
  agreed: Record<string, string>;
  /** The revision of the index when this host last saved its files, once it had set its strays apart. */
  revision?: string;
  /** By path, the `savedAt` of the entry that this host last had as the active node. */
  savedAt?: Record<string, number>;
  accounts?: AccountMemory['agreed'] | undefined;
  apartAccounts?: AccountMemory['apart'];
  /** By path, what this host had before files arrived in /opt/xcat with which xcatd has not started yet. */
  untested: Record<string, FormerFile>;
}

export interface FormerFile {
  /** Undefined if there was none. */
  readonly state?: FileState | undefined;
  readonly copy: string;
}

export const hostRecordFile = '/var/lib/xcatha/host-files.json';
export const replacedDirectory = '/var/lib/xcatha/replaced-files';
const keptLimit = { runs: 100, bytes: 256 * 1024 * 1024 };

/** A record that is lost or damaged only means that fewer files are replaced. */
export function readHostRecord(origin: string): HostRecord {
  const record = storedHostRecord();
  return record?.origin === origin ? record : { origin, agreed: {}, untested: {} };
}

/** The record of whichever index this host has last worked with. Never throws. */
export function storedHostRecord(): HostRecord | undefined {
  const text = tryCall(() => readLocalFile(hostRecordFile));
  return ifValid<HostRecord>(tryParseJson(text), { origin: anyText, agreed: anyObject, untested: anyObject });
}

/** Throws system errors. */
export async function writeHostRecord(record: HostRecord): Promise<void> {
  if (JSON.stringify(record) !== readLocalFile(hostRecordFile)) await writeJsonFile(hostRecordFile, record);
}

export function accountMemoryOf({ accounts = {}, apartAccounts }: HostRecord): AccountMemory {
  return { agreed: accounts, apart: apartAccounts };
}

export function rememberAccounts(record: HostRecord, { agreed, apart }: AccountMemory): void {
  record.accounts = agreed;
  record.apartAccounts = apart;
}

/** The copies of the files that one run replaces or deletes. */
export class ReplacedFiles {
  readonly directory = join(replacedDirectory, new Date().toISOString().replaceAll(':', '-'));

  copyOf(path: string): string {
    // A name that is not UTF-8 gets replacement characters.
    return join(this.directory, Buffer.from(path).toString());
  }

  /** The first copy of a path stays. Takes and throws as keepContent. */
  async keep(path: string, content: Buffer | string): Promise<void> {
    if (!entryExists(this.copyOf(path))) await keepContent(path, this.copyOf(path), content);
  }

  /** Keeps an account file, and logs where. Throws system errors. */
  async keepAccountFile(path: string, log: (line: string) => void): Promise<void> {
    await this.keep(path, Buffer.from(readLocalFile(path, 'latin1') ?? '', 'latin1'));
    log(`the former ${path} is kept as ${this.copyOf(path)}`);
  }

  /** For a file that was not replaced after all. The copies of each retry would push all others out. Never throws. */
  discard(path: string): void {
    const copy = this.copyOf(path);
    tryCall(() => rmSync(copy, { force: true }));
    for (const parent of parentDirs(copy).reverse())
      if (isBelow(parent, [replacedDirectory])) tryCall(() => rmdirSync(parent));
  }

  /** If this run has kept anything, deletes the oldest runs beyond the limits. Never throws. */
  deleteOldest(): void {
    if (entryExists(this.directory)) tryCall(() => deleteOldestRuns(this.directory));
  }
}

function deleteOldestRuns(latest: string): void {
  let bytes = 0;
  for (const [newer, run] of listPaths(replacedDirectory).reverse().entries()) {
    const entries = readdirSync(run, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    for (const { parentPath, name } of entries) bytes += lstatSync(join(parentPath, name)).size;
    if (run !== latest && (newer >= keptLimit.runs || bytes > keptLimit.bytes)) rmSync(run, { recursive: true });
  }
}
