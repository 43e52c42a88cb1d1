import { anyText, ifValid } from '../../host/files/json';
import { type JsonRecord, jsonRecord } from './json-record';

/** The last good backup, on either node. */
export interface LastBackup {
  /** When it began, in ISO 8601. */
  readonly created: string;
  readonly node: string;
  readonly path: string;
}

export function lastBackupFile(directory: string): JsonRecord<LastBackup> {
  return jsonRecord(directory, 'last-backup.json', (value) =>
    ifValid<LastBackup>(value, { created: anyText, node: anyText, path: anyText }),
  );
}
