import { statSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { changeStamp } from '../../host/files/fingerprint';
import { dropState, loadState, recordFile, runFiles, runRecords, storeState } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import type { Row } from '../../xcat/client';
import { pathRows, tablesWithPaths } from '../../xcat/files/table-files';
import type { TableRows } from '../../xcat/references/rows';

// The active node's copy of the rows that name files. Reading those tables is slow at a large site, so xCAT marks the ones that it changes
// (services/xcatd/files-hook.ts).

/** The policy table names the users. */
export const fileTables = [...tablesWithPaths, 'policy'];

/** A table that was changed without xCAT is read again after this time. */
const maxAgeSeconds = 3600;

interface Copy {
  /** Identifies this node's period as the active one. */
  readonly since: number | undefined;
  readonly tables: Readonly<Record<string, TableCopy>>;
}

interface TableCopy {
  readonly rows: readonly Row[];
  /** The stamp of the table's mark before the reading. */
  readonly mark: string;
  readonly uptime: number;
}

/** The files that change when the copy does, or has to. */
export function fileTableSignals(): string[] {
  return [recordFile(runRecords.fileTables), ...fileTables.map(runFiles.changedTable)];
}

function markOf(table: string): string {
  return tryCall(() => changeStamp(statSync(runFiles.changedTable(table)))) ?? '';
}

function loadCopy(): Copy {
  const since = dataSetInUse()?.since;
  const copy = loadState(runRecords.fileTables) as Copy | undefined;
  return copy && copy.since === since ? copy : { since, tables: {} };
}

/** The tables that have been read since this node became active. */
export function copiedFileTables(): TableRows {
  return Object.fromEntries(Object.entries(loadCopy().tables).map(([table, { rows }]) => [table, rows]));
}

/** For a change that bypasses xCAT. All tables are then read again. Throws system errors. */
export function forgetFileTables(): void {
  dropState(runRecords.fileTables);
}

/** The tables of the copy that xCAT has changed since. */
export function markedTables(): string[] {
  return Object.entries(loadCopy().tables).flatMap(([table, { mark }]) => (mark === markOf(table) ? [] : table));
}

/** The tables that have not been read yet, or not for long. */
export function agedTables(): string[] {
  const { tables } = loadCopy();
  return fileTables.filter((table) => uptimeSeconds() - (tables[table]?.uptime ?? -Infinity) >= maxAgeSeconds);
}

/** Reads tables into the copy. What was read before a failure is kept. @throws as readTable. */
export async function copyFileTables(names: readonly string[], deadline: Deadline): Promise<void> {
  if (names.length === 0) return;
  const marks = names.map((table) => [table, markOf(table)] as const);
  const readTables = (await import('../../xcat/table-cache.js')).tableCache();
  const read: Record<string, TableCopy> = {};
  // After a takeover all are due, and a request for each would keep xcatd busy just when its clients return.
  await succeeds(readTables(names, () => deadline));
  try {
    for (const [table, mark] of marks) {
      const rows = (await readTables([table], () => deadline))[table] ?? [];
      read[table] = { rows: pathRows(table, rows), mark, uptime: uptimeSeconds() };
    }
  } finally {
    const copy = loadCopy();
    if (Object.keys(read).length > 0)
      storeState(runRecords.fileTables, { ...copy, tables: { ...copy.tables, ...read } });
  }
}
