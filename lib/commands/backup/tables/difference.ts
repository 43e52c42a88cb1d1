import { hash } from 'node:crypto';
import type { RowFilter, SavedTable, SavedTables, Value } from '../../../resources/database/tables/table-store';
import { groupsByNode, readable, restoredTable, tableIn } from './rows';
import { filtered, objectColumn, rowFilters, type Schemas, type Selection, withSelectedRows } from './selection';

export const rowChanges = ['added', 'changed', 'removed'] as const;
type RowChange = (typeof rowChanges)[number];

export interface TableDifference {
  readonly name: string;
  readonly presentRows: number;
  readonly counts: Readonly<Record<RowChange, number>>;
  /** The keys of those rows, but only in a table of settings. A slash joins the columns of a key. */
  readonly keys: Readonly<Record<RowChange, readonly string[]>>;
}

/** What a restore changes. Its names are readable text. */
export interface Difference {
  /** Only those that differ. */
  readonly tables: readonly TableDifference[];
  readonly returningNodes: readonly string[];
  readonly disappearingNodes: readonly string[];
  /** The nodes that stay, and whose own rows change other than in their status. */
  readonly changingNodes: readonly string[];
  readonly changingGroups: readonly string[];
  /** The restored nodes whose entries in /etc/hosts, DNS and DHCP may no longer be right. */
  readonly outdatedNodes: readonly string[];
}

/** The tables from which makehosts, makedns and makedhcp take a node's entries. */
const addressTables = ['hosts', 'mac', 'nics', 'noderes'];

const settingTables = ['site', 'policy', 'passwd', 'networks'];

/** The columns of nodelist that xCAT writes by itself as a node boots or is updated. */
const statusColumn = /^(app|update)?status(time)?$/;

/** Compares the selected rows of the tables, one table after the other. Throws if one cannot be read, or if `stop` is aborted. */
export async function compareTables(
  selection: Selection,
  schemas: Schemas,
  present: SavedTables,
  restored: SavedTables,
  stop: AbortSignal,
): Promise<Difference> {
  const tables: TableDifference[] = [];
  const changing = new Set<string>();
  const readdressed = new Set<string>();
  const filterOf = rowFilters(selection, schemas);
  for (const name of selection.tables) {
    stop.throwIfAborted();
    const note = (object: string): void => {
      if (object === '') return;
      changing.add(object);
      if (addressTables.includes(name)) readdressed.add(object);
    };
    const difference = await compareTable(
      name,
      schemas,
      tableIn(present, name),
      restoredTable(name, present, restored),
      filterOf(name),
      note,
    );
    if (Object.values(difference.counts).some((count) => count > 0)) tables.push(difference);
  }

  const before = await groupsByNode(present);
  const after = await groupsByNode(withSelectedRows(selection, schemas, present, restored));
  const outdated = [...after].filter(
    ([node, groups]) =>
      before.get(node)?.join() !== groups.join() || [node, ...groups].some((one) => readdressed.has(one)),
  );
  const groups = new Set([...before.values(), ...after.values()].flat());
  return {
    tables,
    returningNodes: [...after.keys()].filter((node) => !before.has(node)).map(readable),
    disappearingNodes: [...before.keys()].filter((node) => !after.has(node)).map(readable),
    changingNodes: [...changing].filter((node) => before.has(node) && after.has(node)).map(readable),
    changingGroups: [...changing].filter((group) => groups.has(group)).map(readable),
    outdatedNodes: outdated.map(([node]) => readable(node)),
  };
}

/** What is kept in memory of a row. */
interface RowSummary {
  /** Only in a table of settings. */
  readonly key: string | undefined;
  /** Its node or group, or an empty text. */
  readonly object: string;
  readonly digest: string;
  /** The same without a node's status. */
  readonly definition: string;
}

/** Matches the rows by their keys. `note` gets the node or group of each row that differs other than in a status. */
async function compareTable(
  name: string,
  schemas: Schemas,
  present: SavedTable,
  restored: SavedTable,
  filter: RowFilter | undefined,
  note: (object: string) => void,
): Promise<TableDifference> {
  const unmatched = new Map<string, RowSummary>();
  let presentRows = 0;
  const counted: SavedTable = {
    columns: present.columns,
    async *rows() {
      for await (const values of present.rows()) {
        presentRows++;
        yield values;
      }
    },
  };
  const selected = (table: SavedTable): SavedTable => (filter ? filtered(table, filter, true) : table);
  for await (const [id, row] of summaries(name, schemas, selected(counted))) unmatched.set(id, row);

  const counts = { added: 0, changed: 0, removed: 0 };
  const keys: Record<RowChange, string[]> = { added: [], changed: [], removed: [] };
  const count = (change: RowChange, { key }: RowSummary): void => {
    counts[change]++;
    if (key !== undefined) keys[change].push(key);
  };
  for await (const [id, row] of summaries(name, schemas, selected(restored))) {
    const now = unmatched.get(id);
    unmatched.delete(id);
    if (now?.digest !== row.digest) count(now ? 'changed' : 'added', row);
    if (now?.definition !== row.definition) note(row.object);
  }
  for (const row of unmatched.values()) {
    count('removed', row);
    note(row.object);
  }
  return { name, presentRows, counts, keys };
}

/** Each row with an id that no other has. SQLite lets rows have the same key if a part of it is NULL, so those are numbered. */
async function* summaries(name: string, schemas: Schemas, table: SavedTable): AsyncGenerator<[string, RowSummary]> {
  const { columns } = table;
  const keyPositions = (schemas.get(name)?.keys ?? []).map((column) => columns.indexOf(column));
  const objectPosition = columns.indexOf(objectColumn(name, schemas) ?? '');
  const isDefinition = columns.map((column) => !statusColumn.test(column));
  const counts = new Map<string, number>();
  for await (const values of table.rows()) {
    const key = keyPositions.map((at) => values[at] ?? null);
    const digest = digestOf(values);
    const definition = name === 'nodelist' ? digestOf(values.filter((_, at) => isDefinition[at])) : digest;
    const id = key.length > 0 ? JSON.stringify(key) : digest;
    const count = counts.get(id) ?? 0;
    if (key.length === 0 || key.includes(null)) counts.set(id, count + 1);
    const keyText = settingTables.includes(name) ? readable(key.filter(Boolean).join('/')) || '(no key)' : undefined;
    yield [`${id} ${count}`, { key: keyText, object: values[objectPosition] ?? '', digest, definition }];
  }
}

function digestOf(values: readonly Value[]): string {
  return hash('sha256', JSON.stringify(values), 'base64');
}
