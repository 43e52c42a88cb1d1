import { mkdirSync } from 'node:fs';
import { isBelow } from '../../host/files/paths';
import { takeLock } from '../../host/lock';
import { locks, runStateDirectory } from '../../host/run-state';
import { type Deadline, pollUntil } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { xcatRoot } from '../../xcat/layout';
import { type LocalFiles, versionOf } from './file-state';
import type { HostRecord } from './host-record';
import { packagingOf } from './packaging';
import type { OwnFile, SavedFile } from './rule';
import type { Exclusions } from './scan';

/** They are merged by name. A copy would replace the other host's system accounts, whose ids differ. */
export const accountFiles = ['/etc/passwd', '/etc/group', '/etc/shadow', '/etc/gshadow'];

export function isAccountFile(path: string): boolean {
  return accountFiles.includes(path);
}

/** One of the four files in the ignore file turns the merge off. */
export function movesAccounts(isIgnored: (name: string) => boolean): boolean {
  return !accountFiles.some(isIgnored);
}

export function isInXcat(path: string): boolean {
  return isBelow(path, [xcatRoot]);
}

/** Whether a package's file at this path would be a program, a library or their data, as opposed to configuration or a part of xCAT. */
export function isSoftwarePath(path: string): boolean {
  return !isInXcat(path) && !/\/etc(\/|$)/.test(path);
}

/** Returns a function that describes a file for the rule. Only `packaged` paths are looked up in the packages. @throws as packagingOf. */
export async function ownFileReader(
  packaged: readonly string[],
  files: LocalFiles,
  saved: Readonly<Record<string, SavedFile>>,
  { agreed, savedAt }: Pick<HostRecord, 'agreed' | 'savedAt'>,
  { stays }: Exclusions,
  deadline: Deadline,
): Promise<(path: string) => OwnFile> {
  const packaging = await packagingOf(packaged, files, deadline);
  return (path) => {
    const ofPackage = packaging(path);
    const isSoftware = (ofPackage.packaged ?? saved[path]?.packaged) !== undefined && isSoftwarePath(path);
    return {
      version: versionOf(files.state(path)),
      agreed: agreed[path],
      savedAt: savedAt?.[path],
      stays: isSoftware || stays(path) || isAccountFile(path) || undefined,
      ...ofPackage,
    };
  };
}

/** Runs `work` while no other process settles or copies the files. @throws Error at the deadline. */
export async function withHostFilesLock<T>(deadline: Deadline, work: () => Promise<T>): Promise<T> {
  mkdirSync(runStateDirectory(), { recursive: true, mode: 0o700 });
  const take = () => tryCall(() => takeLock(locks.hostFiles()));
  const release = await pollUntil(take, Boolean, deadline, 20);
  if (!release) throw new Error("another process is still working on the management node's files");
  return work().finally(release);
}
