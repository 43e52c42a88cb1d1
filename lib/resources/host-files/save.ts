import { isBelow, parentDirs } from '../../host/files/paths';
import { tryCall } from '../../ocf/failure';
import { type FileState, type LocalFiles, versionOf } from './file-state';
import { isAccountFile, isInXcat, movesAccounts } from './own-files';
import { isInstallingPackages } from './packaging';
import type { SettleRequest } from './request';
import { absent, type OwnFile, savingTime } from './rule';
import { entryLimit, type FileUse, type Survey } from './scan';
import { nextVersion, type Store, type StoredFile, type StoredFiles } from './store';

/** What the active node has. */
export interface OwnState extends Survey {
  readonly files: LocalFiles;
  readonly ownFile: (path: string) => OwnFile;
  /** The paths at which it does not have the management node's version. */
  readonly unsettled: ReadonlySet<string>;
  /** The file systems that it has had, and that are not mounted now. Their files have not been deleted. */
  readonly lostMounts: readonly string[];
}

/** Makes this host's files the management node's. */
export class Saving {
  /** A file was changing, or could not be read. */
  isIncomplete = false;
  private readonly whole: Set<string>;
  private isUpgrading: boolean | undefined;

  constructor(
    private readonly store: Store,
    private readonly own: OwnState,
    private readonly request: SettleRequest,
  ) {
    this.whole = store.wholeContents();
  }

  /** Writes the contents, and returns the rest for the index. @throws Failure as runOk; system errors of the storage. */
  async save(): Promise<Pick<StoredFiles, 'files' | 'parents'>> {
    const entries = this.own.paths.flatMap((path): [string, StoredFile][] => {
      const entry = this.entryOf(path);
      return entry ? [[path, entry]] : [];
    });
    // A new deletion goes to the end, so that the oldest are forgotten first.
    const isOld = ([path]: [string, StoredFile]) => this.store.index.files[path]?.version === absent;
    const deleted = entries.filter(([, { state }]) => !state);
    const remembered = [...deleted.filter(isOld), ...deleted.filter((entry) => !isOld(entry))].slice(-entryLimit);
    const existing = entries.filter(([, { state }]) => state);
    const parents = await this.parentsOf(existing.map(([path]) => path));
    return { files: Object.fromEntries([...existing, ...remembered]), parents };
  }

  /** Undefined if the path does not move. */
  private entryOf(path: string): StoredFile | undefined {
    const { files, scanned, excess, unsettled, lostMounts } = this.own;
    const stored = this.store.index.files[path];
    const exists = files.state(path) !== undefined;
    const isOutOfScope = exists && !scanned.has(path) && this.request.used?.isComplete === true;
    const uses = isOutOfScope ? [] : [...(scanned.get(path)?.uses ?? stored?.uses ?? [])];
    // If xCAT reads an unsettled file again later, this host's version is still not the right one.
    if (unsettled.has(path)) return stored && { ...stored, uses };
    if (files.errors.has(path) || (!exists && isBelow(path, lostMounts))) return stored;
    if (isOutOfScope || excess.has(path) || files.isElsewhere(path)) return undefined;
    if (isAccountFile(path) && movesAccounts(this.request.exclusions.isIgnored)) return undefined;
    return this.ownEntry(path, stored, uses);
  }

  /** The entry for this host's version. It is the `stored` one if that version cannot be saved now. */
  private ownEntry(path: string, stored: StoredFile | undefined, uses: readonly FileUse[]): StoredFile | undefined {
    const state = this.own.files.state(path);
    const { agreed, ...own } = this.own.ownFile(path);
    const former = stored?.release === own.release ? stored : undefined;
    // Deleting one of xCAT's own files does not move.
    if (!state && own.release !== undefined && own.packaged !== undefined) return undefined;
    // The other host's packages have installed the same.
    if (!former && (!state || (own.isUnedited && isInXcat(path)))) return undefined;
    if (own.version !== former?.version && isInXcat(path) && this.waitsForUpgrade()) return stored;
    const saved = state && this.withSavedContent(path, state);
    if (state && !saved) return stored;
    const version = versionOf(saved);
    const savedAt = savingTime(former, { ...own, agreed, version });
    return nextVersion(former, { ...own, version, savedAt, state: saved, uses });
  }

  private waitsForUpgrade(): boolean {
    this.isUpgrading ??= isInstallingPackages();
    this.isIncomplete ||= this.isUpgrading;
    return this.isUpgrading;
  }

  /** The file may have changed again since it was read. Undefined if it cannot be read now. */
  private withSavedContent(path: string, state: FileState): FileState | undefined {
    if (state.kind !== 'file' || this.whole.has(state.content)) return state;
    const bytes = tryCall(() => this.own.files.flushedBytes(path));
    this.isIncomplete ||= !bytes;
    return bytes && { ...state, content: this.store.writeContent(bytes, this.whole) };
  }

  private async parentsOf(paths: readonly string[]): Promise<Record<string, FileState>> {
    const { files } = this.own;
    const parents = [...new Set(paths.flatMap(parentDirs))];
    await files.read(parents, this.request.deadline);
    const entries = parents.flatMap((path) => {
      const state = files.state(path) ?? this.store.index.parents[path];
      return state?.kind === 'directory' ? [[path, state] as const] : [];
    });
    return Object.fromEntries(entries);
  }
}
