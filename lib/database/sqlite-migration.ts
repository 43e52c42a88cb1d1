import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { failureText, run } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { configurationDirectory } from '../xcat/layout';

/** One of xCAT's tables on its way from SQLite into a server: its columns, and the values of its rows in that order; empty: none. */
export interface TableContent {
  readonly name: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Time limit for reading the tables, ms: enough for a site with thousands of nodes. */
const readMs = 300_000;
/** What sqlite3 puts between tables, rows and values: no text has them. */
const [ofTables, ofRows, ofValues] = ['\x1d', '\x1e', '\x1f'];

/** Why xCAT's tables cannot be read out of SQLite on this node; undefined where they can. */
export function sqliteReaderProblem(): string | undefined {
  if (existsSync('/usr/bin/sqlite3')) return undefined;
  return "sqlite3 is not installed, and xCAT's tables are read with it: install the package sqlite3 (sqlite on Enterprise Linux)";
}

/**
 * Reads tables out of SQLite, while no xcatd runs: all of them by one program, where each of xCAT's own commands would load all
 * plugins first. Those that are empty or were never made are left out. @throws Failure `xcat-dump`, also when `stop` is raised.
 */
export async function readTables(
  names: readonly string[],
  deadline: Deadline,
  stop: AbortSignal,
  directory = configurationDirectory,
): Promise<TableContent[]> {
  const files = names.map((name) => ({ name, file: join(directory, `${name}.sqlite`) }));
  const questions = files
    .filter(({ file }) => existsSync(file))
    .map(({ name, file }) => `.open "${file}"\n.print ${ofTables}${name}\nSELECT * FROM ${name};\n`);
  const options = { deadline, timeoutMs: readMs, input: questions.join(''), stop };
  const result = await run('sqlite3', ['-batch', '-bail', '-header', '-ascii'], options);
  if (result.code !== 0) throw new Failure('xcat-dump', failureText(result));
  // U+FFFD stands where the output was not valid UTF-8.
  const damaged = result.stdout.split(ofTables).find((text) => text.includes('\ufffd'));
  if (damaged !== undefined) {
    const table = damaged.split('\n', 1)[0];
    throw new Failure('xcat-dump', `table ${table} has text that is not UTF-8: correct it first`);
  }
  return tablesIn(result.stdout);
}

function tablesIn(text: string): TableContent[] {
  return text.split(ofTables).flatMap((part) => {
    const end = part.indexOf('\n');
    const [columns, ...rows] = part
      .slice(end + 1)
      .split(ofRows)
      .slice(0, -1)
      .map((row) => row.split(ofValues));
    return columns === undefined ? [] : [{ name: part.slice(0, end), columns, rows }];
  });
}

/** A server that xCAT's tables move into. */
interface TargetServer {
  /** How it writes names and texts in SQL. */
  readonly name: (name: string) => string;
  readonly text: (text: string) => string;
  /** The expression that stands for the place of the tables in information_schema. */
  readonly schema: string;
  /** The statement after which it reads texts as `text` writes them. */
  readonly settings: string;
  /** Runs statements in xCAT's database and returns what they print. */
  readonly sql: (statements: string) => Promise<string>;
}

/** Puts rows into a server's tables, which are there and empty, and counts what arrived. @throws Failure `xcat-dump`; what `sql` throws. */
export async function fillTables(tables: readonly TableContent[], server: TargetServer): Promise<void> {
  if (tables.length === 0) return;
  const columns = await server.sql(columnsQuery(server.schema));
  await server.sql(`${server.settings};\n${insertStatements(tables, columns, server)}`);
  const lost = lostRows(tables, await server.sql(rowCountQuery(tables.map(({ name }) => name))));
  if (lost.length > 0) throw new Failure('xcat-dump', `rows are missing after the copy: ${lost.join(', ')}`);
}

/** Rows in one statement: fast, and far below the longest statement that a server takes. */
const rowsAtOnce = 200;

/**
 * The statements that put rows into tables that are there and empty, all or none of them. `columns`: those that the tables have,
 * as columnsOf asks for them; SQLite keeps some that former releases of xCAT had. What has no value is NULL, as xCAT has it, but
 * an empty text where a column must have one.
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
      return mayBeNull === undefined ? [] : [{ column, at, none: mayBeNull === 'YES' ? 'NULL' : text('') }];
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

/** A question for all columns of a schema, and whether they may be NULL: `table.column|YES` in each line. */
function columnsQuery(schema: string): string {
  return `SELECT CONCAT(table_name, '.', column_name, '|', is_nullable) FROM information_schema.columns WHERE table_schema = ${schema}`;
}

/** A question for the number of rows in each table: `name|number` in each line. */
export function rowCountQuery(tables: readonly string[]): string {
  return tables.map((table) => `SELECT CONCAT('${table}', '|', COUNT(*)) FROM ${table}`).join(' UNION ALL ');
}

/** The tables that have lost rows on their way, in words; `counted`: the answer to countingOf. */
export function lostRows(tables: readonly TableContent[], counted: string): string[] {
  const arrived = new Map(counted.split('\n').map((line) => line.split('|') as [string, string]));
  return tables.flatMap(({ name, rows }) => {
    const now = Number(arrived.get(name) ?? 0);
    return now < rows.length ? [`${name} (${rows.length} rows, ${now} arrived)`] : [];
  });
}
