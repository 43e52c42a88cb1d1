import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fsyncSync,
  futimesSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { withPathInErrors } from '../../ocf/failure';
import { type RunOptions, runOk } from '../programs/run';
import { type AclEntries, setAcl } from './acl';
import { syncFile } from './atomic-file';
import { onDisk } from './lossless-text';

// What putInPlace of atomic-file.ts can put in place. No function follows a link, since a directory may belong to a user. All of them
// throw system errors, and a Failure as runOk.

const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_WRONLY } = constants;

/** The content of a file, or a function that writes it to a descriptor. */
export type Content = Buffer | ((file: number) => void);

export interface Attributes {
  readonly mode: number;
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined;
  readonly times?: { readonly atime: Date; readonly mtime: Date } | undefined;
  /** Without entries, it removes the ACL that the entry has inherited. */
  readonly acl?: { readonly entries: AclEntries | undefined; readonly deadline: Deadline } | undefined;
}

export async function createFile(path: string, content: Content, attributes: Attributes): Promise<void> {
  await withOpen(path, O_WRONLY | O_CREAT | O_EXCL, async (file) => {
    withPathInErrors(path, () => (typeof content === 'function' ? content(file) : writeFileSync(file, content)));
    await setAttributes(file, attributes);
  });
}

export function createLink(path: string, target: string, { owner, times }: Omit<Attributes, 'mode' | 'acl'>): void {
  symlinkSync(onDisk(target), path);
  if (owner) lchownSync(path, owner.uid, owner.gid);
  if (times) lutimesSync(path, times.atime, times.mtime);
}

export async function createDirectory(path: string, attributes: Attributes): Promise<void> {
  mkdirSync(path, { mode: 0o700 });
  await changeDirectory(path, attributes);
}

export async function changeDirectory(path: string, attributes: Attributes): Promise<void> {
  await withOpen(path, O_RDONLY | O_DIRECTORY, (directory) => setAttributes(directory, attributes));
}

/** Copies a file or link with all its attributes, also the extended ones. */
export async function createCopy(path: string, source: string, limits: RunOptions): Promise<void> {
  await runOk('cp', ['--archive', '--no-target-directory', '--', source, path], limits);
  if (lstatSync(path).isFile()) syncFile(path);
}

async function withOpen(path: string, flags: number, work: (descriptor: number) => Promise<void>): Promise<void> {
  const descriptor = openSync(onDisk(path), O_NOFOLLOW | flags, 0o600);
  try {
    await work(descriptor);
    withPathInErrors(path, () => fsyncSync(descriptor));
  } finally {
    closeSync(descriptor);
  }
}

/** The mode comes after the owner and the ACL, each of which may change it. */
async function setAttributes(descriptor: number, { mode, owner, times, acl }: Attributes): Promise<void> {
  if (owner) fchownSync(descriptor, owner.uid, owner.gid);
  if (acl) await setAcl(`/proc/${process.pid}/fd/${descriptor}`, acl.entries, acl.deadline);
  fchmodSync(descriptor, mode & 0o7777);
  if (times) futimesSync(descriptor, times.atime, times.mtime);
}
