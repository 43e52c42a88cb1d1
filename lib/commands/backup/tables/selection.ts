import { isDeepStrictEqual } from 'node:util';
import { Refusal } from '../../../changes/runner/refusal';
import { type Message, problem, shortListText, warning } from '../../../findings/finding';
import type { RowFilter, SavedTable, SavedTables } from '../../../resources/database/tables/table-store';
import type { Row } from '../../../xcat/client';
import { countNames, expandRange, mostNamesInList, rangeItems } from '../../../xcat/node-range';
import type { RestoreFilters } from '../../../xcat/records/unfinished-restore';
import type { TableSchema } from '../../../xcat/tables';
import { groupsByNode, listItems, readable, readRows, restoredTable, tableIn } from './rows';

// Which rows --only-nodes and --only-tables take back. The rest of a restore sees the others as unchanged.

export type Schemas = ReadonlyMap<string, TableSchema>;

/** The names of nodes and groups are as the tables have them, with a character for each byte. */
export interface Selection {
  readonly only: RestoreFilters;
  readonly tables: readonly string[];
  /** Undefined if the tables go back whole. */
  readonly nodes?: readonly string[];
  /** For each table, the groups whose rows go back too. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
}

const formsAdvice = 'give names, groups, or rising ranges such as cn01-cn20 or r[1-2]n[01,03-05], separated by commas';

export function isPartial({ nodes, tables }: RestoreFilters): boolean {
  return nodes !== undefined || tables !== undefined;
}

export function isSameFilter(one: RestoreFilters, other: RestoreFilters | undefined): boolean {
  return one.nodes === other?.nodes && one.tables === other?.tables;
}

/** The column that names the node or group to which a row belongs. */
export function objectColumn(table: string, schemas: Schemas): string | undefined {
  return table === 'nodegroup' ? 'groupname' : schemas.get(table)?.nodeKey;
}

/**
 * Resolves the filters. In the copy that undoes a restore, they mean what they meant to that restore: the copy may lack a group, or give
 * it other members. @throws Refusal for an unknown name.
 */
export async function selectRows(
  only: RestoreFilters,
  schemas: Schemas,
  { selection: undone }: { readonly selection?: Selection | undefined },
  saved: SavedTables,
  present: SavedTables,
): Promise<{ selection: Selection; warnings: Message[] }> {
  const tables = selectTables(only, schemas);
  if (only.nodes === undefined) return { selection: { only, tables }, warnings: [] };
  if (undone?.only.nodes === only.nodes) return { selection: { ...undone, only, tables }, warnings: [] };

  const memberships = await groupsByNode(saved);
  const { nodes, groups: named } = await selectNodes(only.nodes, memberships, saved, present);
  const concerned = new Set([...named, ...nodes.flatMap((node) => memberships.get(node) ?? [])]);
  const groups: Record<string, string[]> = {};
  const staying: string[] = [];
  for (const table of tables) {
    const column = objectColumn(table, schemas) ?? '';
    const rowsOfGroups = (all: SavedTable): Promise<Row[]> =>
      readRows({ byName: new Map([[table, filtered(all, { column, values: concerned }, true)]]) }, table);
    const then = await rowsOfGroups(restoredTable(table, present, saved));
    const now = await rowsOfGroups(tableIn(present, table));
    for (const group of new Set([...then, ...now].map((row) => row[column] ?? ''))) {
      const own = (rows: readonly Row[]): Set<Row> => new Set(rows.filter((row) => row[column] === group));
      if (named.includes(group) && own(now).size === 0) groups[table] = [...(groups[table] ?? []), group];
      else if (!isDeepStrictEqual(own(then), own(now))) staying.push(`${readable(group)} in ${table}`);
    }
  }
  const evidence = `these rows of the nodes' groups differ from the backup, and stay as they are: ${shortListText(staying)}`;
  const advice = 'a row that is missing returns if --only-nodes names its group; change the others by hand';
  return {
    selection: { only, tables, nodes, groups },
    warnings: staying.length > 0 ? [warning(evidence, advice)] : [],
  };
}

function selectTables(only: RestoreFilters, schemas: Schemas): string[] {
  const possible = [...schemas.keys()].filter((name) => only.nodes === undefined || objectColumn(name, schemas)).sort();
  if (only.tables === undefined) return possible;
  const names = requireItems('--only-tables', listItems(only.tables));
  const unknown = names.filter((name) => !schemas.has(name));
  refuseNames(
    unknown,
    'xCAT has no such table, or it is a log',
    'give names that tabdump lists, except auditlog and eventlog',
  );
  const withoutNodes = names.filter((name) => !possible.includes(name));
  refuseNames(withoutNodes, 'these tables are not keyed by node', 'restore them in a run without --only-nodes');
  return possible.filter((name) => names.includes(name));
}

/** A name is a node of the backup, else one of its groups, else a node that is newer than the backup. */
async function selectNodes(
  list: string,
  memberships: ReadonlyMap<string, readonly string[]>,
  saved: SavedTables,
  present: SavedTables,
): Promise<{ nodes: string[]; groups: string[] }> {
  const byText = (names: Iterable<string>): Map<string, string> =>
    new Map([...names].map((name) => [readable(name), name]));
  const definitions = await readRows(saved, 'nodegroup');
  const savedGroups = byText([
    ...[...memberships.values()].flat(),
    ...definitions.map(({ groupname = '' }) => groupname),
  ]);
  const [oldNodes, newNodes] = [byText(await nodeNames(saved)), byText(await nodeNames(present))];

  const nodes = new Set<string>();
  const groups = new Set<string>();
  const unknown: string[] = [];
  const isDefined = (name: string): boolean => oldNodes.has(name) || savedGroups.has(name) || newNodes.has(name);
  for (const name of namesInList(list, isDefined)) {
    const group = oldNodes.has(name) ? undefined : savedGroups.get(name);
    const node = oldNodes.get(name) ?? newNodes.get(name);
    if (group !== undefined) groups.add(group);
    else if (node !== undefined) nodes.add(node);
    else unknown.push(name);
  }
  const advice = `${formsAdvice}; or name an earlier backup`;
  refuseNames(unknown, 'the backup has no such node or group, and xCAT has no such node now', advice);
  const dynamic = definitions.filter(
    ({ groupname = '', grouptype }) => grouptype === 'dynamic' && groups.has(groupname),
  );
  refuseNames(
    dynamic.map(({ groupname = '' }) => readable(groupname)),
    'the backup does not list the members of a dynamic group',
    'name the nodes, which a dry run without --only-nodes shows; the group itself returns with --only-tables nodegroup',
  );
  for (const [node, own] of memberships) if (own.some((group) => groups.has(group))) nodes.add(node);
  return { nodes: [...nodes], groups: [...groups] };
}

/** @throws Refusal for a form that only xCAT understands, or nobody, and for too many names. */
function namesInList(list: string, isDefined: (name: string) => boolean): string[] {
  const items = requireItems('--only-nodes', rangeItems(list));
  const count = countNames(items, isDefined);
  if (count > mostNamesInList) {
    const evidence = `--only-nodes has ${count} names, and the limit is ${mostNamesInList}`;
    throw new Refusal([problem(evidence, 'correct its ranges, or give a group')]);
  }
  const expanded = items.map((item) => expandRange(item, isDefined));
  refuseNames(
    items.filter((_item, at) => expanded[at] === undefined),
    '--only-nodes does not understand this form',
    `${formsAdvice}, without xCAT's operators and patterns; a dry run without --only-nodes shows the nodes that would return`,
  );
  return expanded.flatMap((names) => names ?? []);
}

/** With the nodes that are disabled. */
async function nodeNames(tables: SavedTables): Promise<string[]> {
  const { columns, rows } = tableIn(tables, 'nodelist');
  const names: string[] = [];
  for await (const values of rows()) names.push(values[columns.indexOf('node')] ?? '');
  return names;
}

/** An empty list, as from a variable that is not set, must not select everything. */
function requireItems(flag: string, items: string[]): string[] {
  if (items.length === 0) throw new Refusal([`${flag} needs at least one name`]);
  return items;
}

function refuseNames(names: readonly string[], reason: string, advice: string): void {
  if (names.length > 0) throw new Refusal([problem(`${reason}: ${shortListText(names)}`, advice)]);
}

/** Gives the selected rows of a selected table, or undefined if those are all. The tables share one set of nodes, which may be large. */
export function rowFilters({ nodes, groups }: Selection, schemas: Schemas): (table: string) => RowFilter | undefined {
  if (!nodes) return () => undefined;
  const allNodes = new Set(nodes);
  return (table) => {
    const column = objectColumn(table, schemas) ?? '';
    const ownGroups = groups?.[table] ?? [];
    if (table === 'nodegroup') return { column, values: new Set(ownGroups) };
    return { column, values: ownGroups.length > 0 ? new Set([...nodes, ...ownGroups]) : allNodes };
  };
}

/** Only the selected rows, and the site table, whose domain is needed to correct them. */
export function selectedPart(selection: Selection, schemas: Schemas, tables: SavedTables): SavedTables {
  const byName = new Map([['site', tableIn(tables, 'site')]]);
  const filterOf = rowFilters(selection, schemas);
  for (const name of selection.tables) {
    const filter = filterOf(name);
    const table = tables.byName.get(name);
    if (table) byName.set(name, filter ? filtered(table, filter, true) : table);
  }
  return { ...tables, byName };
}

/** The tables as the restore leaves them. */
export function withSelectedRows(
  selection: Selection,
  schemas: Schemas,
  present: SavedTables,
  restored: SavedTables,
): SavedTables {
  const byName = new Map(present.byName);
  const filterOf = rowFilters(selection, schemas);
  for (const name of selection.tables) {
    const filter = filterOf(name);
    const table = restoredTable(name, present, restored);
    byName.set(name, {
      columns: table.columns,
      async *rows() {
        if (filter) yield* filtered(tableIn(present, name), filter, false).rows();
        yield* (filter ? filtered(table, filter, true) : table).rows();
      },
    });
  }
  return { byName };
}

export function filtered(table: SavedTable, { column, values: selected }: RowFilter, isWanted: boolean): SavedTable {
  const position = table.columns.indexOf(column);
  return {
    columns: table.columns,
    async *rows() {
      for await (const values of table.rows()) if (selected.has(values[position] ?? '') === isWanted) yield values;
    },
  };
}
