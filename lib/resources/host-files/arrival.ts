import { readFileSync } from 'node:fs';
import { parentDirs } from '../../host/files/paths';
import { errorText } from '../../ocf/failure';
import { type FileState, LocalFiles, versionOf } from './file-state';
import { type HostRecord, ReplacedFiles, writeHostRecord } from './host-record';
import { Installer } from './install';
import { isInXcat } from './own-files';
import type { SettleRequest } from './request';
import type { Store } from './store';

/** Puts the management node's files in the place of this host's, and keeps those. */
export class Arrival {
  readonly replaced = new ReplacedFiles();
  /** By path, why a file could not be installed. */
  readonly errors = new Map<string, string>();

  constructor(
    private readonly store: Store,
    private readonly record: HostRecord,
    private readonly request: SettleRequest,
  ) {}

  /** `files` has this host's state of the paths. Never throws. */
  async install(paths: readonly string[], files: LocalFiles): Promise<void> {
    if (paths.length === 0) return;
    const { index } = this.store;
    await this.recordUntested(paths.filter(isInXcat), files);
    const installer = new Installer(this.request.deadline, paths);
    const stateOf = (path: string) => index.files[path]?.state;
    for (const path of inOrderOfInstalling(paths, stateOf).filter((one) => !this.errors.has(one))) {
      const state = stateOf(path);
      await this.noteError(path, async () => {
        const bytes = state && this.store.readContent(state);
        if (state) await installer.createParents(path, index.parents);
        await this.replace(path, state, bytes, files, installer, "the management node's version");
        this.record.agreed[path] = versionOf(state);
      });
    }
    for (const path of this.errors.keys()) {
      if (this.record.untested[path]?.copy === this.replaced.copyOf(path)) delete this.record.untested[path];
      this.replaced.discard(path);
    }
  }

  /** Gives this host its own files in /opt/xcat back. Returns their versions by path. @throws Failure as runOk. */
  async putBack(): Promise<Map<string, string>> {
    const { untested, agreed } = this.record;
    const files = new LocalFiles(this.request.exclusions.skipped);
    await files.read(Object.keys(untested), this.request.deadline);
    // A file that has been edited since it arrived is this host's own.
    const arrived = Object.keys(untested).filter((path) =>
      [agreed[path], this.store.index.files[path]?.version].includes(versionOf(files.state(path))),
    );
    const installer = new Installer(this.request.deadline, arrived);
    const versions = new Map<string, string>();
    for (const path of inOrderOfInstalling(arrived, (one) => untested[one]?.state)) {
      const { state, copy = '' } = untested[path] ?? {};
      await this.noteError(path, async () => {
        const bytes = state?.kind === 'file' ? readFileSync(copy) : undefined;
        await this.replace(path, state, bytes, files, installer, "this host's former version");
        versions.set(path, versionOf(state));
      });
    }
    return versions;
  }

  /** Code that could not be taken back is not installed. */
  private async recordUntested(paths: readonly string[], files: LocalFiles): Promise<void> {
    if (paths.length === 0) return;
    try {
      for (const path of paths) {
        await this.keep(path, files);
        this.record.untested[path] ??= { state: files.state(path), copy: this.replaced.copyOf(path) };
      }
      await writeHostRecord(this.record);
    } catch (error) {
      for (const path of paths) this.errors.set(path, errorText(error));
    }
  }

  private async replace(
    path: string,
    state: FileState | undefined,
    bytes: Buffer | undefined,
    files: LocalFiles,
    installer: Installer,
    source: string,
  ): Promise<void> {
    const kept = (await this.keep(path, files)) ? `; the former file is kept as ${this.replaced.copyOf(path)}` : '';
    if (state) await installer.install(path, state, bytes);
    else await installer.remove(path);
    const change = files.state(path) ? `replaced by ${source}` : 'installed';
    this.request.log.info(`${path} has been ${state ? change : 'deleted'}${kept}`);
  }

  /** Returns whether there was anything to keep. Throws system errors. */
  private async keep(path: string, files: LocalFiles): Promise<boolean> {
    const own = files.state(path);
    if (!own || own.kind === 'directory') return false;
    await this.replaced.keep(path, own.kind === 'link' ? own.content : files.flushedBytes(path));
    return true;
  }

  private async noteError(path: string, work: () => Promise<void>): Promise<void> {
    await work().catch((error: unknown) => this.errors.set(path, errorText(error)));
  }
}

/** Deletions come first, and the innermost of them first. Then each directory precedes its files. */
export function inOrderOfInstalling(
  paths: readonly string[],
  stateOf: (path: string) => FileState | undefined,
): string[] {
  const byDepth = paths.toSorted((one, other) => parentDirs(one).length - parentDirs(other).length);
  return [...byDepth.filter((path) => !stateOf(path)).reverse(), ...byDepth.filter(stateOf)];
}
