import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../host/files/atomic-file';
import { anyList, anyObject, anyText, type FieldTypes, ifValid, tryParseJson } from '../../host/files/json';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { runOk } from '../../host/programs/run';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { savedStateDirectory } from '../saved-state/saved-state';
import type { SavedAccounts } from './accounts/settle';
import { digestOf, type FileState } from './file-state';
import type { SavedFile } from './rule';
import type { FileUse } from './scan';

// The management node's files and accounts on the shared directory. Only root can read them. This module accesses that directory itself,
// so agents and daemons run it only in the child process of report.ts.

export interface StoredFile extends SavedFile {
  /** Undefined for a file that was deleted. */
  readonly state?: FileState | undefined;
  /** Empty if xCAT no longer reads it. */
  readonly uses: readonly FileUse[];
}

export interface StoredFiles {
  readonly files: Readonly<Record<string, StoredFile>>;
  /** The directories above the files, for a host that lacks one. */
  readonly parents: Readonly<Record<string, FileState>>;
  readonly accounts?: SavedAccounts | undefined;
  /** The account files that a synclist distributes. */
  readonly distributed: readonly string[];
  /** The paths and patterns in which the active node has looked for files. Release 0.13.0 did not record them. */
  readonly searched?: readonly string[] | undefined;
}

export interface Index extends StoredFiles {
  /** Stays the same for the life of the index. What a host has agreed on with another index means nothing. */
  readonly origin: string;
  /** Changes with each write. */
  readonly revision: string;
  /** The boot of the node that wrote it, so that each active node writes it at least once. */
  readonly boot?: string;
}

const indexFields: FieldTypes<Index> = {
  origin: anyText,
  revision: anyText,
  files: anyObject,
  parents: anyObject,
  distributed: anyList,
};
const versionsKept = 50;

/** The entry for a new version of a file. */
export function nextVersion(former: StoredFile | undefined, file: StoredFile): StoredFile {
  const versions = former ? [former.version, ...(former.earlier ?? [])] : [];
  const earlier = versions.filter((version) => version !== file.version).slice(0, versionsKept);
  return { ...file, earlier: earlier.length > 0 ? earlier : undefined };
}

export function storeDirectory(directory: string): string {
  return join(savedStateDirectory(directory), 'host-files');
}

/** Contents are named by their digest, and written before the index that names them. So a crash leaves the former state whole. */
export class Store {
  index: Index;
  readonly indexFile: string;
  private readonly contents: string;
  private hasNewContents = false;
  private hasNewEntries = false;

  /** Throws system errors. */
  constructor(readonly directory: string) {
    this.indexFile = join(storeDirectory(directory), 'index.json');
    this.contents = join(storeDirectory(directory), 'contents');
    const text = readLocalFile(this.indexFile);
    const index = ifValid<Index>(tryParseJson(text), indexFields);
    if (text !== undefined && !index) throw new Error(`${this.indexFile} is damaged: restore it, or delete it`);
    this.index = index ?? { origin: randomUUID(), revision: '', files: {}, parents: {}, distributed: [], searched: [] };
  }

  contentFile({ content }: FileState): string {
    return join(this.contents, content);
  }

  /** Undefined for a link or a directory. @throws Error. */
  readContent(state: FileState): Buffer | undefined {
    if (state.kind !== 'file') return undefined;
    const bytes = readFileSync(this.contentFile(state));
    if (digestOf(bytes) !== state.content) throw new Error(`its saved copy ${this.contentFile(state)} is damaged`);
    return bytes;
  }

  /** The digests of the contents that are known to be whole. Throws system errors. */
  wholeContents(): Set<string> {
    const named = contentsOf(this.index);
    return new Set(listDir(this.contents).filter((name) => named.has(name)));
  }

  /** Returns its digest. Throws system errors. */
  writeContent(bytes: Buffer, whole: Set<string>): string {
    const digest = digestOf(bytes);
    if (whole.has(digest)) return digest;
    mkdirSync(this.contents, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.contents, digest), bytes, { mode: 0o600 });
    this.hasNewContents = true;
    whole.add(digest);
    return digest;
  }

  /** Adds entries that have no content. The next commit writes them. */
  add(files: StoredFiles['files']): void {
    this.index = { ...this.index, files: { ...this.index.files, ...files } };
    this.hasNewEntries ||= Object.keys(files).length > 0;
  }

  /** Writes the index if anything has changed, and deletes the contents that it no longer names. @throws as runOk; system errors. */
  async commit(stored: StoredFiles, deadline: Deadline): Promise<void> {
    const next = { ...this.index, ...stored, boot: bootId() };
    if (JSON.stringify(next) === JSON.stringify(this.index) && !this.hasNewContents && !this.hasNewEntries) return;
    await this.flushContents(deadline);
    const index = { ...next, revision: randomUUID() };
    await replaceFile(this.indexFile, JSON.stringify(index), 0o600);
    this.index = index;
    this.hasNewContents = false;
    this.hasNewEntries = false;
    this.deleteUnusedContents();
  }

  /** @throws as runOk; system errors. */
  async flushContents(deadline: Deadline): Promise<void> {
    mkdirSync(this.contents, { recursive: true, mode: 0o700 });
    if (this.hasNewContents) await runOk('sync', ['--file-system', this.contents], { deadline });
  }

  /** Throws system errors. */
  deleteUnusedContents(): void {
    const named = contentsOf(this.index);
    for (const name of listDir(this.contents)) if (!named.has(name)) rmSync(join(this.contents, name));
  }
}

function contentsOf({ files }: StoredFiles): Set<string> {
  return new Set(Object.values(files).flatMap(({ state }) => (state?.kind === 'file' ? state.content : [])));
}
