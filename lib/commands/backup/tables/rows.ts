import { isUtf8 } from 'node:buffer';
import type { Message } from '../../../findings/finding';
import type { SavedTable, SavedTables, Value } from '../../../resources/database/tables/table-store';
import { isRowEnabled, type Row } from '../../../xcat/client';

/** The tables of a backup, with the corrections so far. */
export interface CorrectedTables extends SavedTables {
  readonly byName: Map<string, SavedTable>;
  /** What was corrected, for the plan. */
  readonly corrections: string[];
  readonly warnings: Message[];
  /** The nodes for which makehosts, makedns or makedhcp could damage the entries of the pair. */
  readonly withheldNodes: Set<string>;
}

/** xCAT creates a table when it is first used, so one that does not exist counts as empty. */
export function tableIn({ byName }: SavedTables, name: string): SavedTable {
  return byName.get(name) ?? { columns: [], async *rows() {} };
}

/** A table with other columns, such as those of another release of xCAT. A new column has no values. */
function withColumns(table: SavedTable, columns: readonly string[]): SavedTable {
  const positions = columns.map((column) => table.columns.indexOf(column));
  return {
    columns,
    async *rows() {
      for await (const values of table.rows()) yield positions.map((at) => values[at] ?? null);
    },
  };
}

/** The rows of `restored`, in the columns that the table has now. */
export function restoredTable(name: string, present: SavedTables, restored: SavedTables): SavedTable {
  const table = tableIn(restored, name);
  return withColumns(table, present.byName.get(name)?.columns ?? table.columns);
}

/** A row as xCAT's commands show it, without a difference between NULL and an empty text. */
export function toRow(columns: readonly string[], values: readonly Value[]): Row {
  return Object.fromEntries(columns.map((column, at) => [column, values[at] ?? '']));
}

/** The text that a value's bytes stand for: UTF-8 if they are valid as that, and otherwise Latin-1. */
export function readable(value: string): string {
  if (!/[\x80-\uffff]/.test(value)) return value;
  const bytes = Buffer.from(value, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : value;
}

/** The defined nodes, each with its groups. */
export async function groupsByNode(tables: SavedTables): Promise<Map<string, string[]>> {
  const nodelist = withColumns(tableIn(tables, 'nodelist'), ['node', 'groups', 'disable']);
  const groups = new Map<string, string[]>();
  for await (const values of nodelist.rows()) {
    const row = toRow(nodelist.columns, values);
    if (row.node && isRowEnabled(row)) groups.set(row.node, listItems(row.groups ?? ''));
  }
  return groups;
}

export function listItems(list: string): string[] {
  return list.split(',').flatMap((item) => item.replace(/^ +| +$/g, '') || []);
}

/** Reads the wanted rows of a table into memory, so they must be few. */
export async function readRows(
  tables: SavedTables,
  name: string,
  isWanted = (_row: Row): boolean => true,
): Promise<Row[]> {
  const rows: Row[] = [];
  for await (const row of streamRows(tables, name)) if (isWanted(row)) rows.push(row);
  return rows;
}

export async function* streamRows(tables: SavedTables, name: string): AsyncGenerator<Row> {
  const table = tableIn(tables, name);
  for await (const values of table.rows()) yield toRow(table.columns, values);
}

/** The values that the enabled rows have in a column, by the rows' `key`. */
export async function columnValues(
  rows: AsyncIterable<Row> | Iterable<Row>,
  column: string,
  key = 'node',
): Promise<Map<string, string>> {
  const values = new Map<string, string>();
  for await (const row of rows) if (row[column] && isRowEnabled(row)) values.set(row[key] ?? '', row[column]);
  return values;
}

/** Puts rows into a table, in place of those that have the same value in the column `key`. */
export function replaceRows(restored: CorrectedTables, name: string, key: string, rows: readonly Row[]): void {
  const isReplaced = (old: Row): boolean => rows.some((row) => row[key] === old[key]);
  if (rows.length > 0) restored.byName.set(name, withRows(tableIn(restored, name), rows, isReplaced));
}

/** A table with further rows, and without those that they replace. */
export function withRows(
  table: SavedTable,
  added: readonly Row[],
  isReplaced = (_row: Row): boolean => false,
): SavedTable {
  const { columns } = table;
  return {
    columns,
    async *rows() {
      for await (const values of table.rows()) if (!isReplaced(toRow(columns, values))) yield values;
      for (const row of added) yield columns.map((column): Value => row[column] || null);
    },
  };
}
