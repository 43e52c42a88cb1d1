import { join } from 'node:path';
import { tryParseJson } from '../../host/files/json';
import { checkSizeLimit } from '../../host/files/local-file';
import { recordWriteLimitMs, type SharedStorage, sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import { recordsDirectory } from '../../xcat/layout';
import { actionOwnerId, ownsData } from '../shared-data/owner';

/**
 * State of the management node outside xCAT's own data, such as /etc/hosts entries, root's ssh keys and the console server in use. It is
 * stored in small files that only root can read, in DIRECTORY/.xcatha/luggage on the shared directory.
 */
export interface SavedState {
  /** The shared directory. */
  readonly directory: string;
  /** The deadline for all operations on it. */
  readonly deadline: Deadline;
  /** For the other files on the shared directory. */
  readonly storage: SharedStorage;
  /** Returns the named value, or undefined if it is missing or cannot be parsed. @throws Failure `storage-*`. */
  read(name: string): Promise<unknown>;
  /** Writes a value atomically, unless it is unchanged. @throws Failure `storage-*`; Error if it is too large. */
  write(name: string, value: unknown): Promise<void>;
  /** @throws Failure `storage-*`. */
  remove(name: string): Promise<void>;
}

/**
 * Opens the saved state if this node may change it: the shared data is attached, responds, and is owned by this node. Returns undefined on a
 * node that runs on its local data.
 * @throws Failure `storage-*`.
 */
export async function openSavedState(node: string | undefined, deadline: Deadline): Promise<SavedState | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || !(await ownsData(directory, actionOwnerId(node), deadline))) return undefined;
  return savedStateIn(directory, deadline);
}

/** The name `luggage` is part of the stored format, and must not change. */
export function savedStateDirectory(directory: string): string {
  return join(recordsDirectory(directory), 'luggage');
}

/** A large value gets more time, or storage that is merely slow would count as hung. */
const slowestBytesPerMs = 1000;

/** The saved state on a shared directory that the caller owns. */
export function savedStateIn(directory: string, deadline: Deadline): SavedState {
  const pathOf = (name: string) => join(savedStateDirectory(directory), `${name}.json`);
  const storage = sharedStorage(directory, deadline);
  return {
    directory,
    deadline,
    storage,
    read: async (name) => tryParseJson(await storage.read(pathOf(name))) ?? undefined,
    async write(name, value) {
      const text = `${JSON.stringify(value)}\n`;
      if (text === (await storage.read(pathOf(name)))) return;
      const bytes = Buffer.byteLength(text);
      // Never replace the stored value by one that is too large to read back.
      checkSizeLimit(pathOf(name), bytes);
      const writeLimitMs = recordWriteLimitMs() + Math.floor(bytes / slowestBytesPerMs);
      await sharedStorage(directory, deadline, writeLimitMs).write(pathOf(name), text);
    },
    remove: (name) => storage.remove(pathOf(name)),
  };
}

/**
 * Waits for `work`, which restores a part of the saved state, and returns whether it succeeded. A local error is added to `warnings`: the
 * management node runs without that part, and reports it. @throws any Failure of `work`.
 */
export async function restoreOrWarn(what: string, work: Promise<void>, warnings: string[]): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (error instanceof Failure) throw error;
    warnings.push(`${what}: ${errorText(error)}`);
    return false;
  }
}
