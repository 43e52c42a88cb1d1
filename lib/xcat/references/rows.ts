import { isRowEnabled, type Row, siteMap } from '../client';
import type { AttributeChange } from '../tables';
import { replaceServersInList, replaceServersInText, type ServerReplacements } from './replace-servers';
import { keyColumnOf, type ServerColumns, serverColumns, siteColumns } from './schema';

/** Rows by the name of their table. */
export type TableRows = Readonly<Partial<Record<string, readonly Row[]>>>;

/** Each request starts a Perl program and a child of xcatd. Too many at once can make the other programs of a check time out. */
const requestsAtOnce = 4;

/** @throws what `read` throws. */
export async function readSeveralTables(
  names: readonly string[],
  read: (table: string) => Promise<readonly Row[]>,
): Promise<TableRows> {
  const rows = new Map<string, readonly Row[]>();
  const pending = [...names];
  const queue = pending.values();
  const readQueue = async () => {
    for (const table of queue) rows.set(table, await read(table));
  };
  try {
    await Promise.all(Array.from({ length: requestsAtOnce }, readQueue));
  } finally {
    // After one failure, nobody uses the other tables.
    pending.length = 0;
  }
  return Object.fromEntries(names.map((table) => [table, rows.get(table) ?? []]));
}

/** The rows of a table that xCAT uses. */
export function enabledRows(tables: TableRows, table: string): Row[] {
  return (tables[table] ?? []).filter(isRowEnabled);
}

export function siteValues(tables: TableRows): Row {
  return Object.fromEntries(siteMap(tables.site ?? []));
}

export function siteValue(tables: TableRows, key: string): string | undefined {
  return enabledRows(tables, 'site').find((row) => row.key === key)?.value;
}

/** The values in which `exchange` replaces a server. */
export function attributesToReplace(tables: TableRows, exchange: ServerReplacements): AttributeChange[] {
  return [
    ...exchangedInRow('site', '', siteValues(tables), siteColumns, exchange),
    ...Object.entries(serverColumns).flatMap(([table, { key, ...places }]) =>
      enabledRows(tables, table).flatMap((row) => exchangedInRow(table, row[key] ?? '', row, places, exchange)),
    ),
  ];
}

function exchangedInRow(
  table: string,
  object: string,
  row: Row,
  { lists = [], texts = [] }: Omit<ServerColumns, 'key'>,
  exchange: ServerReplacements,
): AttributeChange[] {
  return [...lists, ...texts].flatMap((attribute) => {
    const found = row[attribute];
    if (!found || isExpression(found)) return [];
    const wanted = lists.includes(attribute)
      ? // monserver is a pair: the server as the management node knows it, and as the node does.
        replaceServersInList(found, exchange, attribute === 'monserver')
      : replaceServersInText(found, exchange, exchange.has(object.toLowerCase()));
    return wanted === found ? [] : [{ table, object, attribute, found, wanted }];
  });
}

/** The changes of site.dhcpinterfaces and site.dnsinterfaces that replace the hosts of entries such as `mn1|eth1`. */
export function interfaceHostFixes(tables: TableRows, exchange: ServerReplacements): AttributeChange[] {
  return ['dhcpinterfaces', 'dnsinterfaces'].flatMap((attribute) => {
    const found = siteValue(tables, attribute) ?? '';
    const wanted = found.replace(/[\w.-]+(?=[^;|]*\|)/g, (host) => exchange.get(host.toLowerCase()) ?? host);
    return wanted === found ? [] : [{ table: 'site', object: '', attribute, found, wanted }];
  });
}

/** xCAT computes such a value from the name of the node: |PATTERN|RESULT|, |RESULT| or /PATTERN/RESULT/. */
export function isExpression(value: string): boolean {
  return /^\|.*\|$|^\/[^/]*\/[^/]*\/$/s.test(value);
}

/** The tables as they are after these changes. */
export function changedTables(tables: TableRows, changes: readonly AttributeChange[]): TableRows {
  const changed = new Map<string, Map<string, Row>>();
  for (const change of changes) {
    const key = keyColumnOf(change.table);
    const rows = changed.get(change.table) ?? rowsByKey(tables, change.table);
    const [name, column] = cellOf(change);
    changed.set(change.table, rows.set(name, { [key]: name, ...rows.get(name), [column]: change.wanted }));
  }
  return { ...tables, ...Object.fromEntries([...changed].map(([table, rows]) => [table, [...rows.values()]])) };
}

export function rowsByKey(tables: TableRows, table: string): Map<string, Row> {
  return new Map(tables[table]?.map((row) => [row[keyColumnOf(table)] ?? '', row]));
}

/** The key of an attribute's row, and its column. */
export function cellOf({ table, object, attribute }: AttributeChange): readonly [string, string] {
  return table === 'site' ? [attribute, 'value'] : [object, attribute];
}
