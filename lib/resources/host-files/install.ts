import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { readAcls, setAcl } from '../../host/files/acl';
import { decodeLossless, onDisk } from '../../host/files/lossless-text';
import { entryExists, parentDirs } from '../../host/files/paths';
import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import type { FileState } from './file-state';

const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_WRONLY } = constants;

/** The content of a file, or a function that writes it to a descriptor. */
type Content = Buffer | ((file: number) => void);

/** Writes files on this host, each in one step, and never through a link: some of the directories belong to users. */
export class Installer {
  private readonly accounts = localAccounts();
  /** By directory, whether a new file there may inherit an ACL. */
  private readonly inheritsAcl = new Map<string, boolean>();

  constructor(private readonly deadline: Deadline) {}

  /** Gives a path this state, with `bytes` as the content of a file. @throws Error; Failure as runOk. */
  async install(path: string, state: FileState, bytes: Content | undefined): Promise<void> {
    await inDirectoryOf(path, async (place) => {
      const old = lstatSync(onDisk(place), { throwIfNoEntry: false });
      if (old?.isDirectory() && state.kind === 'directory') return this.setAttributes(place, path, state);
      const temporary = `${dirname(place)}/.xcatha-new`;
      removeEntry(temporary);
      try {
        await this.create(temporary, path, state, bytes);
        if (old && hasSelinux()) await run('chcon', ['--no-dereference', `--reference=${place}`, temporary]);
        // A directory cannot be renamed over a file, nor the reverse.
        if (old?.isDirectory() || state.kind === 'directory') removeEntry(place);
        renameSync(temporary, onDisk(place));
      } finally {
        tryCall(() => removeEntry(temporary));
      }
      if (!old && hasSelinux()) await run('restorecon', [path], { deadline: this.deadline });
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
    await inDirectoryOf(path, async (place) => tryCall(() => removeEntry(place), 'ENOTEMPTY'));
  }

  private async create(place: string, path: string, state: FileState, bytes: Content | undefined): Promise<void> {
    if (state.kind === 'link') {
      symlinkSync(onDisk(state.content), place);
      lchownSync(place, this.idOf('user', state.user), this.idOf('group', state.group));
      return;
    }
    if (state.kind === 'directory') mkdirSync(place, { mode: 0o700 });
    await this.setAttributes(place, path, state, bytes);
  }

  /** With `bytes`, it creates the file. */
  private async setAttributes(place: string, path: string, state: FileState, bytes?: Content): Promise<void> {
    const file = openSync(
      onDisk(place),
      O_NOFOLLOW | (bytes ? O_WRONLY | O_CREAT | O_EXCL : O_RDONLY | O_DIRECTORY),
      0o600,
    );
    try {
      if (typeof bytes === 'function') bytes(file);
      else if (bytes) writeFileSync(file, bytes);
      fchownSync(file, this.idOf('user', state.user), this.idOf('group', state.group));
      const acl = state.acl?.map((entry) =>
        entry.replace(/(user|group):([^:]+):/, (_all, kind, name) => `${kind}:${this.idOf(kind, name)}:`),
      );
      if (acl || (await this.hasAcl(dirname(path))) || (!bytes && (await this.hasAcl(path))))
        await setAcl(`/proc/${process.pid}/fd/${file}`, acl, this.deadline);
      fchmodSync(file, state.mode);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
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

function hasSelinux(): boolean {
  return existsSync('/sys/fs/selinux/enforce');
}

/** Calls `work` with a name for the path that keeps meaning the same directory, whatever is renamed meanwhile. */
async function inDirectoryOf(path: string, work: (place: string) => Promise<unknown>): Promise<void> {
  const directory = openSync(onDisk(dirname(path)), O_RDONLY | O_DIRECTORY);
  const opened = `/proc/${process.pid}/fd/${directory}`;
  try {
    const real = decodeLossless(readlinkSync(opened, 'buffer'));
    if (real !== dirname(path)) throw new Error(`${dirname(path)} leads to ${real} on this host`);
    await work(`${opened}/${basename(path)}`);
    fsyncSync(directory);
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(opened, dirname(path));
    throw error;
  } finally {
    closeSync(directory);
  }
}

/** Removes a file, a link or an empty directory, if it exists. */
function removeEntry(path: string): void {
  if (lstatSync(onDisk(path), { throwIfNoEntry: false })?.isDirectory()) rmdirSync(onDisk(path));
  else rmSync(onDisk(path), { force: true });
}
