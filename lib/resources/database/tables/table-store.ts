import type { DatabaseConnection } from '../../../xcat/cfgloc';
import type { Client } from './client-session';

// Reads xCAT's tables from a backup and writes them into the database that is in use, without xCAT's commands. Those are slow, and
// damage text outside ASCII (docs/xcat.md, section 6).

/** A value of a table. Each character is one byte, so that text is never converted. */
export type Value = string | null;

/** One table in a backup. Its rows are read as a stream, because a site's tables may not fit into memory. */
export interface SavedTable {
  readonly columns: readonly string[];
  /** Each row has its values in the order of `columns`. Throws if the backup cannot be read. */
  rows(): AsyncIterable<readonly Value[]>;
  /** The command after which the table can be part of a transaction, if it cannot now. */
  readonly enableTransactions?: string | undefined;
}

export interface SavedTables {
  readonly byName: ReadonlyMap<string, SavedTable>;
  /** The server's name for the character set of the values. SQLite needs none. */
  readonly encoding?: string | undefined;
}

/** The database of the management node that runs on this node. */
export interface LiveDatabase {
  /** The shared directory. */
  readonly directory: string;
  readonly connection: DatabaseConnection;
}

/** A transaction that replaces the rows of some tables. */
export interface Transaction {
  readonly tables: readonly string[];
  readonly client: Client;
  /** Begins it, and makes all other writers of its tables wait. Readers do not wait. */
  readonly begin: string;
}

/** The rows of a table that have exactly one of these values in a column. */
export interface RowFilter {
  readonly column: string;
  readonly values: ReadonlySet<string>;
}

/** What differs between the database engines. The functions that return a promise throw Error. */
export interface TableStore {
  /** Writes the present tables, without the logs, into `target` in the format of a backup. */
  save(database: LiveDatabase, target: string, stop: AbortSignal): Promise<void>;
  /** Finds xCAT's tables in a backup. `scratch` is an empty directory, which must exist for as long as they are read. */
  open(backup: string, database: LiveDatabase, scratch: string, stop: AbortSignal): Promise<SavedTables>;
  transactions(tables: readonly string[], database: LiveDatabase, encoding: string | undefined): Transaction[];
  /** The statements that delete all rows of a table, or `only` some, and insert those of `content`. */
  replace(table: string, content: SavedTable, only?: RowFilter): AsyncIterable<string>;
}

/**
 * How long a transaction waits for another writer. xcatd makes all its database calls in one process, so it may in turn be waiting for a
 * table that we have locked, and then only this limit ends the wait.
 */
export const lockWaitSeconds = 10;

/** A statement is ended after this many characters, far below the servers' limits. */
const statementLength = 65_536;

/** Formats rows or values, and joins them with `separator` into pieces of a moderate size. */
export async function* formatRows<T>(
  rows: AsyncIterable<T> | Iterable<T>,
  format: (row: T) => string,
  separator: string,
): AsyncGenerator<string> {
  let texts: string[] = [];
  let length = 0;
  for await (const row of rows) {
    const text = format(row);
    texts.push(text);
    length += text.length;
    if (length < statementLength) continue;
    yield texts.join(separator);
    texts = [];
    length = 0;
  }
  if (texts.length > 0) yield texts.join(separator);
}

/** The statements that delete all rows of a quoted `table`, or `only` some. `operand` is what is compared for a column. */
export async function* deleteStatements(
  table: string,
  only: RowFilter | undefined,
  operand: (column: string) => string,
  literal: (value: string) => string,
): AsyncGenerator<string> {
  if (!only) return yield `DELETE FROM ${table};\n`;
  for await (const list of formatRows(only.values, literal, ','))
    yield `DELETE FROM ${table} WHERE ${operand(only.column)} IN (${list});\n`;
}
