import { join } from 'node:path';
import { tryParseJson } from '../../host/files/json';
import { recordWriteLimitMs, sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { recordsDirectory } from '../layout';

/** A JSON file among xcatha's records on the shared directory. Reading and writing throw Failure `storage-*`. */
export interface JsonRecord<T> {
  readonly path: string;
  /** Undefined if the file does not exist. */
  read(deadline: Deadline): Promise<T | undefined>;
  write(value: T, deadline: Deadline): Promise<void>;
}

/** `accept` checks what was read, which may be damaged or come from another release. It gets undefined for text that is not JSON. */
export function jsonRecord<T>(
  directory: string,
  name: string,
  accept: (value: unknown, path: string) => T | undefined,
): JsonRecord<T> {
  const path = join(recordsDirectory(directory), name);
  return {
    path,
    async read(deadline) {
      const text = await sharedStorage(directory, deadline).read(path);
      return text === null ? undefined : accept(tryParseJson(text), path);
    },
    write: (value, deadline) =>
      sharedStorage(directory, deadline, recordWriteLimitMs()).write(path, `${JSON.stringify(value, null, 2)}\n`),
  };
}
