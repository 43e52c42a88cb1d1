import { join } from 'node:path';
import type { DatabaseConnection } from '../../../xcat/cfgloc';
import { logTables } from '../../../xcat/tables';
import { dumpName } from '../dump-files';
import { postgresqlDumper } from '../postgresql/dumps';
import { psqlProgram } from '../postgresql/installed-servers';
import { runAsPostgres } from '../postgresql/provision';
import { sqlName, sqlString } from '../sql-quoting';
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

export const postgresqlTables: TableStore = {
  async save({ connection: { database } }, target, stop) {
    const withoutLogs = logTables.map((table) => `--exclude-table-data=*.${table}`);
    const write = await postgresqlDumper(target, stop);
    await write('pg_dump', { file: dumpName, database }, withoutLogs);
  },

  open: (backup, { connection }, _scratch, stop) => findTables(join(backup, dumpName), connection, stop),

  transactions(tables, { connection }, encoding) {
    const { port, database, user } = connection;
    const flags = ['-X', '-w', '-q', '-A', '-t', '-v', 'ON_ERROR_STOP=1'];
    // A verbose error would quote the row, which may have a password.
    const words = [psqlProgram(), ...flags, '-v', 'VERBOSITY=terse', '-p', String(port), '-d', database];
    const begin = `
      SET ROLE ${sqlName(user)};
      SET search_path = ${schemasOf(connection).map(sqlName).join(', ')};
      SET client_encoding = ${sqlString(encoding ?? 'UTF8')};
      SET statement_timeout = 0;
      SET idle_in_transaction_session_timeout = 0;
      SET lock_timeout = '${lockWaitSeconds}s';
      SET synchronous_commit = on;
      BEGIN;
      LOCK TABLE ${tables.map(sqlName).join(', ')} IN EXCLUSIVE MODE;\n`;
    return [{ tables, begin, client: (options) => runAsPostgres(words, options) }];
  },

  // TRUNCATE would wait for xcatd, which keeps a transaction open after it has read a table.
  async *replace(table, content, only) {
    yield* deleteStatements(sqlName(table), only, sqlName, (value) => `E${sqlString(value.replaceAll('\\', '\\\\'))}`);
    yield `COPY ${sqlName(table)} (${content.columns.map(sqlName).join(', ')}) FROM stdin;\n`;
    for await (const lines of formatRows(content.rows(), (row) => row.map(copyField).join('\t'), '\n'))
      yield `${lines}\n`;
    yield `${endOfRows}\n`;
  },
};

/** The schemas in which xCAT's account looks for a table, in that order. */
function schemasOf({ user }: DatabaseConnection): string[] {
  return [user, 'public'];
}

const endOfRows = '\\.';
const connectLine = /^\\connect (?:-reuse-previous=on "dbname='(.*)'"|(.*))$/;
const encodingLine = /^SET client_encoding = '(\w+)';$/;
const copyLine = /^COPY "?([^."]+)"?\."?(\w+)"? \((.*)\) FROM stdin;$/;

async function findTables(file: string, connection: DatabaseConnection, stop: AbortSignal): Promise<SavedTables> {
  const pattern = String.raw`^(\\connect .*|SET client_encoding = .*;|COPY .* FROM stdin;|\\\.)$`;
  const bySchema = new Map(schemasOf(connection).map((schema) => [schema, new Map<string, SavedTable>()]));
  let encoding: string | undefined;
  // Only a dump of the whole server selects databases.
  let isXcatDatabase = true;
  let isInRows = false;
  for (const { text, offset } of await findLines(file, pattern, stop)) {
    // A row can look like a statement.
    if (isInRows) {
      isInRows = text !== endOfRows;
      continue;
    }
    isInRows = text.startsWith('COPY ');
    const [, quotedDatabase, database = quotedDatabase] = connectLine.exec(text) ?? [];
    if (database !== undefined) isXcatDatabase = database === connection.database;
    if (!isXcatDatabase) continue;

    encoding = encodingLine.exec(text)?.[1] ?? encoding;
    const [, schema = '', table = '', names = ''] = copyLine.exec(text) ?? [];
    const columns = names.split(', ').map((name) => name.replaceAll('"', ''));
    bySchema.get(schema)?.set(table, { columns, rows: () => readRows(file, offset) });
  }
  return { byName: new Map([...bySchema.values()].reverse().flatMap((tables) => [...tables])), encoding };
}

/** Reads the rows that follow the COPY statement at `offset`. */
async function* readRows(file: string, offset: number): AsyncGenerator<Value[]> {
  const lines = readLines(file, offset);
  await lines.next();
  for await (const line of lines) {
    if (line === endOfRows) return;
    yield line.split('\t').map(parseField);
  }
  throw new Error(`${file} ends in the middle of a table`);
}

/** The characters that COPY writes as a backslash and a letter (PostgreSQL's documentation, "COPY", "Text Format"). */
const escapedCharacters: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

function parseField(field: string): Value {
  if (field === '\\N') return null;
  return field.replace(/\\(.)/g, (_escape, letter: string) => escapedCharacters[letter] ?? letter);
}

function copyField(value: Value): string {
  if (value === null) return '\\N';
  return value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t');
}
