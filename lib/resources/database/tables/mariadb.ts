import { join } from 'node:path';
import { logTables } from '../../../xcat/tables';
import { dumpName } from '../dump-files';
import { dumpMariadbDatabase } from '../mariadb/dumps';
import { printedCommand, runMariadb, sqlString } from '../mariadb/server';
import { findLines, readLines } from './dump-file';
import {
  deleteStatements,
  formatRows,
  lockWaitSeconds,
  type SavedTable,
  type SavedTables,
  type TableStore,
  type Value,
} from './table-store';

export const mariadbTables: TableStore = {
  save({ connection: { database } }, target, stop) {
    const withoutLogs = logTables.map((table) => `--ignore-table=${database}.${table}`);
    return dumpMariadbDatabase(target, { file: dumpName, database }, withoutLogs, stop);
  },

  open: (backup, { connection }, _scratch, stop) => findTables(join(backup, dumpName), connection.database, stop),

  transactions(tables, { connection }, encoding) {
    // Root's option file must not make the client go on after an error or a lost connection.
    const flags = [
      '--batch',
      '--skip-column-names',
      '--unbuffered',
      '--binary-mode',
      '--skip-force',
      '--skip-reconnect',
      '--protocol=socket',
    ];
    // LOCK TABLES would block readers too. At this isolation level, locking all rows also keeps new ones out.
    const locks = tables.map((table) => `SELECT COUNT(*) FROM ${quoteName(table)} FOR UPDATE;`);
    const begin = `
      SET NAMES ${sqlString(encoding ?? 'utf8mb4')};
      SET sql_mode = 'STRICT_ALL_TABLES', sql_safe_updates = 0, max_statement_time = 0;
      SET innodb_lock_wait_timeout = ${lockWaitSeconds}, lock_wait_timeout = ${lockWaitSeconds};
      SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;
      START TRANSACTION;
      ${locks.join('\n')}\n`;
    return [{ tables, begin, client: (options) => runMariadb([...flags, connection.database], options) }];
  },

  async *replace(table, content, only) {
    // The usual collations take cn1 and CN1 for the same name.
    const exactly = (column: string): string => `CONVERT(${quoteName(column)} USING utf8mb4) COLLATE utf8mb4_bin`;
    yield* deleteStatements(quoteName(table), only, exactly, literal);
    const insert = `INSERT INTO ${quoteName(table)} (${content.columns.map(quoteName).join(', ')}) VALUES`;
    const format = (row: readonly Value[]): string => `(${row.map(literal).join(',')})`;
    for await (const rows of formatRows(content.rows(), format, ',\n')) yield `${insert}\n${rows};\n`;
  },
};

function quoteName(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

function literal(value: Value): string {
  return value === null ? 'NULL' : sqlString(value).replaceAll('\0', '\\0');
}

async function findTables(file: string, database: string, stop: AbortSignal): Promise<SavedTables> {
  const byName = new Map<string, SavedTable>();
  let encoding: string | undefined;
  // Only a dump of the whole server selects databases.
  let isXcatDatabase = true;
  for (const { text, offset } of await findLines(file, '^(USE `|CREATE TABLE `|/\\*!40101 SET NAMES )', stop)) {
    encoding ??= /SET NAMES (\w+)/.exec(text)?.[1];
    if (text.startsWith('USE ')) isXcatDatabase = text === `USE ${quoteName(database)};`;
    const [, table] = /^CREATE TABLE `(\w+)` \($/.exec(text) ?? [];
    if (isXcatDatabase && table !== undefined) byName.set(table, await readDefinition(file, offset, database, table));
  }
  return { byName, encoding };
}

/** Reads the CREATE TABLE statement at `offset`. */
async function readDefinition(file: string, offset: number, database: string, table: string): Promise<SavedTable> {
  const columns: string[] = [];
  let engine: string | undefined;
  for await (const line of readLines(file, offset)) {
    const [, column] = /^ {2}`([^`]+)` /.exec(line) ?? [];
    if (column !== undefined) columns.push(column);
    if (!line.startsWith(')')) continue;
    engine = /ENGINE=(\w+)/.exec(line)?.[1];
    break;
  }
  const lacksTransactions = engine !== undefined && engine !== 'InnoDB';
  return {
    columns,
    rows: () => readRows(file, offset),
    enableTransactions: lacksTransactions
      ? printedCommand(`ALTER TABLE ${database}.${table} ENGINE=InnoDB`)
      : undefined,
  };
}

/** What comes before the rows of a statement. Options in root's option file can change its form. */
const insertHead = /^(?:INSERT|REPLACE)[A-Z ]* INTO `\w+` (?:\([^)]*\) )?VALUES/;
/** What follows the rows of a table. A trigger, which begins with DELIMITER, can have INSERT statements of its own. */
const endOfTable = /^(UNLOCK TABLES|DELIMITER |CREATE |USE )/;

/** Reads the rows that follow the CREATE TABLE statement at `offset`. Depending on the version, a line has one row or many. */
async function* readRows(file: string, offset: number): AsyncGenerator<Value[]> {
  const lines = readLines(file, offset);
  await lines.next();
  for await (const line of lines) {
    if (endOfTable.test(line)) return;
    const head = insertHead.exec(line)?.[0];
    if (head !== undefined || line.startsWith('(')) yield* parseRows(line.slice(head?.length ?? 0));
  }
}

/** Parses `(VALUE,…),(VALUE,…)`. */
function* parseRows(text: string): Generator<Value[]> {
  let row: Value[] = [];
  for (const [, quoted, plain = '', end] of text.matchAll(/(?:'([^'\\]*(?:\\.[^'\\]*)*)'|([^'(),]+))([,)])/gs)) {
    row.push(quoted === undefined ? parseUnquoted(plain) : parseQuoted(quoted));
    if (end === ',') continue;
    yield row;
    row = [];
  }
}

/** The characters that a dump writes as a backslash and a letter (MariaDB's documentation, "String Literals"). */
const escapedCharacters: Readonly<Record<string, string>> = { 0: '\0', n: '\n', r: '\r', Z: '\x1a' };

function parseQuoted(text: string): string {
  return text.replace(/\\(.)/gs, (_escape, letter: string) => escapedCharacters[letter] ?? letter);
}

/** Numbers and binary values occur only in the tables of a site's own schema. */
function parseUnquoted(text: string): Value {
  if (text === 'NULL') return null;
  return text.startsWith('0x') ? Buffer.from(text.slice(2), 'hex').toString('latin1') : text;
}
