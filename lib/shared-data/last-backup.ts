import { join } from 'node:path';
import { jsonValue, withFields } from '../host/files/json';
import { onStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import { recordsDirectory } from '../xcat/layout';
import { readShared, storageLimitMs } from '../xcat/manifest';

/** The last backup that `xcatha-setup backup` has completed, on either node. */
export interface LastBackup {
  /** When it began, in ISO 8601. */
  readonly created: string;
  readonly node: string;
  readonly path: string;
}

function recordPath(directory: string): string {
  return join(recordsDirectory(directory), 'last-backup.json');
}

/** Undefined where there has been none. @throws Failure `storage-*`. */
export async function readLastBackup(directory: string, deadline: Deadline): Promise<LastBackup | undefined> {
  const record = jsonValue(await readShared(directory, recordPath(directory), deadline));
  return withFields<LastBackup>(record, { created: 'string', node: 'string', path: 'string' });
}

/** @throws Failure `storage-*`. */
export async function writeLastBackup(directory: string, backup: LastBackup, deadline: Deadline): Promise<void> {
  const request = { op: 'write', path: recordPath(directory), text: `${JSON.stringify(backup)}\n` } as const;
  await onStorage(directory, request, deadline, storageLimitMs);
}
