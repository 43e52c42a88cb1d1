import { closeSync, constants, lstatSync, openSync, readlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { readAcls } from '../../host/files/acl';
import { putInPlace, removeEntry, syncDirectory } from '../../host/files/atomic-file';
import {
  type Attributes,
  type Content,
  changeDirectory,
  createDirectory,
  createFile,
  createLink,
} from '../../host/files/entries';
import { decodeLossless, onDisk } from '../../host/files/lossless-text';
import { entryExists, parentDirs } from '../../host/files/paths';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import type { FileState } from './file-state';

/** Writes files on this host, each in one step, and never through a link: some of the directories belong to users. */
export class Installer {
  private readonly accounts = localAccounts();
  /** By directory, whether a new file there may inherit an ACL. */
  private readonly inheritsAcl = new Map<string, boolean>();

  /** `batch` has the paths that are going to be installed. */
  constructor(
    private readonly deadline: Deadline,
    private readonly batch: readonly string[],
  ) {}

  /** Gives a path this state, with `bytes` as the content of a file. @throws Error; Failure as runOk. */
  async install(path: string, state: FileState, bytes: Content | undefined): Promise<void> {
    await inDirectoryOf(path, async (through) => {
      const place = join(through, basename(path));
      if (state.kind === 'directory' && lstatSync(onDisk(place), { throwIfNoEntry: false })?.isDirectory())
        return changeDirectory(place, await this.attributesOf(path, state));
      const create = (temporary: string) => this.create(temporary, path, state, bytes);
      await putInPlace(path, create, { through, batch: this.batch, mayChangeKind: true });
    });
  }

  /** Creates those of the directories above a path that are missing. Throws as install. */
  async createParents(path: string, states: Readonly<Record<string, FileState>>): Promise<void> {
    for (const parent of parentDirs(path)) {
      const state = states[parent];
      if (state && !entryExists(parent)) await this.install(parent, state, undefined);
    }
  }

  /** A directory stays if it has files of this host's. Throws system errors. */
  async remove(path: string): Promise<void> {
    await inDirectoryOf(path, async (through) => {
      tryCall(() => removeEntry(join(through, basename(path))), 'ENOTEMPTY');
      syncDirectory(through);
    });
  }

  private async create(temporary: string, path: string, state: FileState, bytes: Content | undefined): Promise<void> {
    if (state.kind === 'link') return createLink(temporary, state.content, { owner: this.ownerOf(state) });
    if (state.kind === 'directory') return createDirectory(temporary, await this.attributesOf(path, state));
    if (!bytes) throw new Error(`the content of ${path} is missing`);
    await createFile(temporary, bytes, await this.attributesOf(path, state));
  }

  private async attributesOf(path: string, state: FileState): Promise<Attributes> {
    const entries = state.acl?.map((entry) =>
      entry.replace(/(user|group):([^:]+):/, (_all, kind, name) => `${kind}:${this.idOf(kind, name)}:`),
    );
    const setsAcl =
      entries !== undefined ||
      (await this.hasAcl(dirname(path))) ||
      (state.kind === 'directory' && (await this.hasAcl(path)));
    const acl = setsAcl ? { entries, deadline: this.deadline } : undefined;
    return { mode: state.mode, owner: this.ownerOf(state), acl };
  }

  private ownerOf({ user, group }: FileState): Attributes['owner'] {
    return { uid: this.idOf('user', user), gid: this.idOf('group', group) };
  }

  private async hasAcl(directory: string): Promise<boolean> {
    const result = this.inheritsAcl.get(directory) ?? (await readAcls([directory], this.deadline)).size > 0;
    this.inheritsAcl.set(directory, result);
    return result;
  }

  private idOf(kind: 'user' | 'group', name: string): number {
    const ids = this.accounts[kind === 'user' ? 'users' : 'groups'];
    if (Object.hasOwn(ids, name)) return Number(ids[name]);
    if (/^\d+$/.test(name)) return Number(name);
    throw new Error(`this host has no ${kind} ${name}`);
  }
}

/** Calls `work` with a name for the path's directory that keeps meaning the same one, whatever is renamed meanwhile. */
async function inDirectoryOf(path: string, work: (through: string) => Promise<unknown>): Promise<void> {
  const directory = openSync(onDisk(dirname(path)), constants.O_RDONLY | constants.O_DIRECTORY);
  const opened = `/proc/${process.pid}/fd/${directory}`;
  try {
    const real = decodeLossless(readlinkSync(opened, 'buffer'));
    if (real !== dirname(path)) throw new Error(`${dirname(path)} leads to ${real} on this host`);
    await work(opened);
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(opened, dirname(path));
    throw error;
  } finally {
    closeSync(directory);
  }
}
