import { anyList, anyText, ifValid } from '../../host/files/json';
import { type JsonRecord, jsonRecord } from './json-record';

/** The values of --only-nodes and --only-tables. */
export interface RestoreFilters {
  readonly nodes?: string | undefined;
  readonly tables?: string | undefined;
}

/** A `restore --tables` that may have changed tables, and has not ended. It is on the shared directory, so that it outlasts a failover. */
export interface UnfinishedRestore {
  /** The path of the backup on `node`, and when it was made. */
  readonly backup: string;
  readonly node: string;
  readonly created: string;
  /** The copy of the tables as they were before, unless xCAT would not work with them. */
  readonly copy?: string | undefined;
  /** The nodes whose names and addresses the administrator has to update afterwards. */
  readonly outdatedNodes: readonly string[];
  /** The settings that it changes, as `TABLE` or `TABLE.KEY`. Earlier releases recorded neither these nor the filters. */
  readonly settings?: readonly string[] | undefined;
  readonly only?: RestoreFilters | undefined;
}

export function unfinishedRestoreFile(directory: string): JsonRecord<UnfinishedRestore> {
  return jsonRecord(directory, 'unfinished-restore.json', (value) =>
    ifValid<UnfinishedRestore>(value, {
      backup: anyText,
      node: anyText,
      created: anyText,
      outdatedNodes: anyList,
    }),
  );
}
