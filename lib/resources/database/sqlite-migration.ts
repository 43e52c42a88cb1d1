import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { failureText, isSilent, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { configurationDirectory } from '../../xcat/layout';
import { scriptFlags } from './sqlite/snapshot';

/**
 * One of xCAT's tables, for the migration from SQLite to a server. Each row has its values in the order of `columns`; an empty string means
 * no value.
 */
export interface TableContent {
  readonly name: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Time limit for reading the tables, ms: enough for a site with thousands of nodes. */
const readMs = 300_000;
/** The separators between tables, rows and values in sqlite3's output. They do not occur in the data. */
const tableSeparator = '\x1d';
const rowSeparator = '\x1e';
const valueSeparator = '\x1f';

/**
 * Reads tables from SQLite; xcatd must be stopped. One sqlite3 process reads them all, because each xCAT command would first load all
 * plugins. Empty and missing tables are omitted. @throws Failure `xcat-dump`, also when `stop` is aborted.
 */
export async function readTables(
  names: readonly string[],
  deadline: Deadline,
  stop: AbortSignal,
): Promise<TableContent[]> {
  const files = names.map((name) => ({ name, file: join(configurationDirectory, `${name}.sqlite`) }));
  const questions = files
    .filter(({ file }) => existsSync(file))
    .map(({ name, file }) => `.open "${file}"\n.print ${tableSeparator}${name}\nSELECT * FROM ${name};\n`);
  const options = { deadline, timeoutMs: readMs, input: questions.join(''), stop };
  const result = await run('sqlite3', [...scriptFlags, '-header', '-ascii'], options);
  if (result.code !== 0) throw new Failure('xcat-dump', failureText(result));
  if (questions.length > 0 && isSilent(result)) throw new Failure('xcat-dump', 'sqlite3 printed no table');
  // U+FFFD stands where the output was not valid UTF-8.
  const damaged = result.stdout.split(tableSeparator).find((text) => text.includes('\ufffd'));
  if (damaged !== undefined) {
    const table = damaged.split('\n', 1)[0];
    throw new Failure('xcat-dump', `table ${table} has text that is not UTF-8: correct it first`);
  }
  return tablesIn(result.stdout);
}

function tablesIn(text: string): TableContent[] {
  return text.split(tableSeparator).flatMap((part) => {
    const end = part.indexOf('\n');
    const [columns, ...rows] = part
      .slice(end + 1)
      .split(rowSeparator)
      .slice(0, -1)
      .map((row) => row.split(valueSeparator));
    return columns === undefined ? [] : [{ name: part.slice(0, end), columns, rows }];
  });
}

/** The database server that receives xCAT's tables. */
interface TargetServer {
  /** `name` quotes an identifier, and `text` a string literal. */
  readonly name: (name: string) => string;
  readonly text: (text: string) => string;
  /** The SQL expression for the tables' schema in information_schema. */
  readonly schema: string;
  /** The statement that makes the server read literals as `text` writes them. */
  readonly settings: string;
  /** Runs statements in xCAT's database and returns what they print. */
  readonly sql: (statements: string) => Promise<string>;
}

/** Inserts the rows into a server's existing, empty tables, and verifies the row counts. @throws Failure `xcat-dump`, or as `sql` does. */
export async function fillTables(tables: readonly TableContent[], server: TargetServer): Promise<void> {
  if (tables.length === 0) return;
  const columns = await server.sql(columnsQuery(server.schema));
  await server.sql(`${server.settings};\n${insertStatements(tables, columns, server)}`);
  const lost = lostRows(tables, await server.sql(rowCountQuery(tables.map(({ name }) => name))));
  if (lost.length > 0) throw new Failure('xcat-dump', `rows are missing after the copy: ${lost.join(', ')}`);
}

/** Rows per INSERT: enough to be fast, and far below a server's limit on statement size. */
const rowsAtOnce = 200;

/**
 * Returns one transaction that inserts the rows into existing, empty tables. `columns` is the output of columnsQuery. Other columns are
 * dropped, since SQLite keeps some from earlier xCAT releases. An empty value becomes NULL, as in xCAT, or an empty string in a NOT NULL
 * column.
 */
export function insertStatements(
  tables: readonly TableContent[],
  columns: string,
  { name, text }: Pick<TargetServer, 'name' | 'text'>,
): string {
  const there = new Map(columns.split('\n').map((line) => line.split('|') as [string, string]));
  const statements = tables.flatMap((table) => {
    const kept = table.columns.flatMap((column, at) => {
      const mayBeNull = there.get(`${table.name}.${column}`);
      if (mayBeNull === undefined) return [];
      return [{ column, at, none: mayBeNull === 'YES' ? 'NULL' : text('') }];
    });
    const rows = table.rows.map(
      (row) => `(${kept.map(({ at, none }) => (row[at] ? text(row[at]) : none)).join(', ')})`,
    );
    const beginning = `INSERT INTO ${table.name} (${kept.map(({ column }) => name(column)).join(', ')}) VALUES`;
    return Array.from({ length: Math.ceil(rows.length / rowsAtOnce) }, (_piece, at) => {
      const some = rows.slice(at * rowsAtOnce, (at + 1) * rowsAtOnce);
      return `${beginning}\n${some.join(',\n')}`;
    });
  });
  return ['BEGIN', ...statements, 'COMMIT'].join(';\n');
}

/** Returns a query for all columns of a schema and whether they are nullable. Each output line is like `table.column|YES`. */
function columnsQuery(schema: string): string {
  return `SELECT CONCAT(table_name, '.', column_name, '|', is_nullable) FROM information_schema.columns WHERE table_schema = ${schema}`;
}

/** Returns a query for the number of rows in each table. Each output line is `name|number`. */
export function rowCountQuery(tables: readonly string[]): string {
  return tables.map((table) => `SELECT CONCAT('${table}', '|', COUNT(*)) FROM ${table}`).join(' UNION ALL ');
}

/** Describes each table that lost rows in the migration. `counted` is the output of rowCountQuery. */
export function lostRows(tables: readonly TableContent[], counted: string): string[] {
  const arrived = new Map(counted.split('\n').map((line) => line.split('|') as [string, string]));
  return tables.flatMap(({ name, rows }) => {
    const now = Number(arrived.get(name) ?? 0);
    return now < rows.length ? [`${name} (${rows.length} rows, ${now} arrived)`] : [];
  });
}
