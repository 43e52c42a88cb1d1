import { join } from 'node:path';
import { jsonValue } from '../host/files/json';
import { requireSize } from '../host/files/local-file';
import { onStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import { Failure, messageOf } from '../ocf/failure';
import { claimantFor, owns } from '../shared-data/owner';
import { attachedSet } from '../xcat/attached';
import { recordsDirectory } from '../xcat/layout';
import { readShared, storageLimitMs } from '../xcat/manifest';

/**
 * What belongs to the management node beside xCAT's own data: names that are in no table, root's ssh keys, which console server
 * is in use. Kept in small files on the shared directory that only root can read; their place there is DIRECTORY/.xcatha/luggage.
 */
export interface RoleState {
  /** The shared directory. */
  readonly directory: string;
  /** By when all work with it must have ended. */
  readonly deadline: Deadline;
  /** The value of that name, undefined when there is none (or none that can be read). @throws Failure `storage-*`. */
  read(name: string): Promise<unknown>;
  /** Writes a value, whole, unless it is the one that is there. @throws Failure `storage-*`; Error for too large a one. */
  write(name: string, value: unknown): Promise<void>;
  /** Takes a value away. @throws Failure `storage-*`. */
  remove(name: string): Promise<void>;
}

/**
 * The role state, where this node may change it: the shared data is attached, answers, and is owned by this node. Undefined on a
 * node that works on its own data.
 * @throws Failure `storage-*`.
 */
export async function openRoleState(node: string | undefined, deadline: Deadline): Promise<RoleState | undefined> {
  const directory = attachedSet()?.directory;
  if (directory === undefined || !(await owns(directory, claimantFor(node), deadline))) return undefined;
  return roleStateIn(directory, deadline);
}

/** Where it lies on the shared directory. */
export function roleStateDirectory(directory: string): string {
  return join(recordsDirectory(directory), 'luggage');
}

/** A large value gets more time, or storage that is merely slow would count as hung. */
const slowestBytesPerMs = 1000;

/** The role state on a shared directory that the caller owns. */
export function roleStateIn(directory: string, deadline: Deadline): RoleState {
  const pathOf = (name: string) => join(roleStateDirectory(directory), `${name}.json`);
  const textOf = (name: string) => readShared(directory, pathOf(name), deadline);
  return {
    directory,
    deadline,
    read: async (name) => jsonValue(await textOf(name)) ?? undefined,
    async write(name, value) {
      const text = `${JSON.stringify(value)}\n`;
      if (text === (await textOf(name))) return;
      const bytes = Buffer.byteLength(text);
      // What could not be read again must not replace the value that is there.
      requireSize(pathOf(name), bytes);
      const limitMs = storageLimitMs + Math.floor(bytes / slowestBytesPerMs);
      await onStorage(directory, { op: 'write', path: pathOf(name), text }, deadline, limitMs);
    },
    async remove(name) {
      await onStorage(directory, { op: 'remove', path: pathOf(name) }, deadline, storageLimitMs);
    },
  };
}

/**
 * Waits until a part of the role state is restored on this node. What cannot be written here becomes one of the `warnings`: the
 * management node works without it, and reports it. Returns whether it was restored. @throws Failure of the work.
 */
export async function restoreOrWarn(what: string, work: Promise<void>, warnings: string[]): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (error instanceof Failure) throw error;
    warnings.push(`${what}: ${messageOf(error)}`);
    return false;
  }
}
