import { join } from 'node:path';
import { unpack } from '../../../host/files/archive';
import { listDir } from '../../../host/files/local-file';
import { run } from '../../../host/programs/run';
import { configurationDirectory } from '../../../xcat/layout';
import { sqlName } from '../sql-quoting';
import { archiveName, archiveTables, logFiles, quotePath, runScript, scriptFlags } from '../sqlite/snapshot';
import { readLines } from './dump-file';
import {
  deleteStatements,
  formatRows,
  lockWaitSeconds,
  type SavedTable,
  type TableStore,
  type Value,
} from './table-store';

/** How long a commit waits for readers. */
const commitWaitMs = 60_000;

/** Values pass through sqlite3 in hexadecimal, because its other formats change or reject some bytes. */
export const sqliteTables: TableStore = {
  async save({ directory }, target, stop) {
    await archiveTables(directory, target, stop, logFiles);
  },

  async open(backup, _database, scratch, stop) {
    const logs = logFiles.map((name) => join(configurationDirectory, name));
    await unpack(join(backup, archiveName), scratch, 'numbers', stop, logs);
    return { byName: await exportTables(scratch + configurationDirectory, stop) };
  },

  /**
   * Each table is a database of its own. Its file is changed in place, because xcatd keeps it open. It is opened below the shared
   * directory, because /etc/xcat is this node's own again after a move.
   */
  transactions: (tables, { directory }) =>
    tables.map((table) => ({
      tables: [table],
      client: (options) =>
        run('sqlite3', [...scriptFlags, tableFile(directory + configurationDirectory, table)], options),
      // If a large transaction were written to the file before its commit, readers would have to wait too.
      begin: `.timeout ${lockWaitSeconds * 1000}\nPRAGMA cache_spill = OFF;\nBEGIN IMMEDIATE;\n.timeout ${commitWaitMs}\n`,
    })),

  async *replace(table, content, only) {
    yield* deleteStatements(sqlName(table), only, sqlName, literal);
    const insert = `INSERT INTO ${sqlName(table)} (${content.columns.map(sqlName).join(', ')}) VALUES`;
    const format = (row: readonly Value[]): string => `(${row.map(literal).join(',')})`;
    for await (const rows of formatRows(content.rows(), format, ',')) yield `${insert} ${rows};\n`;
  },
};

function tableFile(directory: string, table: string): string {
  return join(directory, `${table}.sqlite`);
}

let reused = Buffer.alloc(0);

/** A new buffer for each value would double the processor time of a restore. */
function recode(text: string, from: BufferEncoding, to: BufferEncoding): string {
  if (reused.length < text.length) reused = Buffer.alloc(text.length);
  return reused.toString(to, 0, reused.write(text, from));
}

function literal(value: Value): string {
  return value === null ? 'NULL' : `CAST(X'${recode(value, 'latin1', 'hex')}' AS TEXT)`;
}

/** Writes the rows of each table in a directory into a text file beside it. */
async function exportTables(directory: string, stop: AbortSignal): Promise<Map<string, SavedTable>> {
  const columns = await readColumns(directory, stop);
  const rowsFile = (table: string): string => join(directory, `${table}.rows`);
  const script = [...columns].flatMap(([table, names]) => {
    const values = names.map(sqlName).map((name) => `CASE WHEN ${name} IS NULL THEN '-' ELSE hex(${name}) END`);
    return [
      `.open ${quotePath(tableFile(directory, table))}`,
      `.output ${quotePath(rowsFile(table))}`,
      `SELECT ${values.join(', ')} FROM ${sqlName(table)};`,
    ];
  });
  await runScript(script, directory, stop);
  return new Map(
    [...columns].map(([table, names]) => [table, { columns: names, rows: () => readRows(rowsFile(table)) }]),
  );
}

/** The columns of each table. A file in which xCAT has not created its table yet is left out. */
async function readColumns(directory: string, stop: AbortSignal): Promise<Map<string, string[]>> {
  const tables = listDir(directory).flatMap((name) => /^\w+(?=\.sqlite$)/.exec(name) ?? []);
  const script = tables.flatMap((table) => [
    `.open ${quotePath(tableFile(directory, table))}`,
    `SELECT '${table}', name FROM pragma_table_info('${table}');`,
  ]);
  const columns = new Map<string, string[]>();
  for (const [, table = '', name = ''] of (await runScript(script, directory, stop)).matchAll(/^(\w+)\|(.+)$/gm))
    columns.set(table, [...(columns.get(table) ?? []), name]);
  return columns;
}

async function* readRows(file: string): AsyncGenerator<Value[]> {
  for await (const line of readLines(file))
    yield line.split('|').map((hex) => (hex === '-' ? null : recode(hex, 'hex', 'latin1')));
}
