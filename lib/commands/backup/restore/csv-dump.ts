import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { checkSizeLimit } from '../../../host/files/local-file';
import { errorText } from '../../../ocf/failure';
import { parseTable, type Row } from '../../../xcat/client';
import { logTables, type TableSchema } from '../../../xcat/tables';
import { readable } from '../tables/rows';
import { readCsvFile, restorableLines, unquoted } from './csv-file';
import { comparedValue, type DumpTarget, examineRow, type FirstFinding } from './csv-values';

// The directory that dumpxCATdb writes, with a file for each table.

/** xCAT cannot work without these. */
export const requiredTables = ['site', 'policy', 'nodelist'];

/** The plan holds whole tables in memory. One of 100,000 nodes has about 20 MiB. */
const tableLimitMiB = 64;

/** The files of a dump, by the names of their tables. Throws system errors. */
export function dumpedTables(directory: string): Map<string, string> {
  const files = readdirSync(directory).filter((name) => /^\w+\.csv$/.test(name));
  return new Map(files.sort().map((name) => [basename(name, '.csv'), join(directory, name)]));
}

/** The rows of one of those files. @throws as readCsvFile. */
export async function readDumpedTable(file: string, stop?: AbortSignal): Promise<Row[]> {
  let text = '';
  for await (const line of restorableLines(file, readable, stop)) text += line;
  return parseTable(text);
}

/** Reads the files of a dump, and returns why no xCAT could restore it. Throws system errors, and when `stop` is signalled. */
export async function dumpProblems(directory: string, stop: AbortSignal): Promise<string[]> {
  const tables = dumpedTables(directory);
  const problems = requiredTables.filter((table) => !tables.has(table)).map((table) => `${table}.csv is missing`);
  for (const [table, file] of tables) {
    stop.throwIfAborted();
    await checkFile(table, file, stop).catch((error: unknown) => problems.push(problemText(table, errorText(error))));
  }
  return problems;
}

function problemText(table: string, problem: string): string {
  const wayOut = requiredTables.includes(table) ? '' : '; to restore without this table, move the file out of the dump';
  return `${table}.csv: ${problem}${wayOut}`;
}

/** @throws Error that says what is wrong with the file. */
async function checkFile(table: string, file: string, stop: AbortSignal): Promise<void> {
  const stats = statSync(file, { throwIfNoEntry: false });
  // Reading a FIFO or a device might never end.
  if (!stats?.isFile()) throw new Error('it is not a regular file');
  // A faulty log is no reason to refuse the dump: the restore leaves it out, with a warning.
  if (logTables.includes(table)) return;
  checkSizeLimit('the file', stats.size, tableLimitMiB);
  let hasRows = false;
  for await (const { line } of readCsvFile(file, stop)) hasRows = line > 1;
  if (!hasRows && table !== 'nodelist' && requiredTables.includes(table)) throw new Error('the table has no rows');
}

/** Returns what an xCAT with these tables would reject or alter in the files of a dump, other than the logs. @throws as readCsvFile. */
export async function examineTables(
  directory: string,
  schemas: ReadonlyMap<string, TableSchema>,
  target: DumpTarget,
  stop?: AbortSignal,
): Promise<{ problems: string[]; warnings: string[] }> {
  const problems: string[] = [];
  const warnings: string[] = [];
  for (const [table, file] of dumpedTables(directory)) {
    const schema = schemas.get(table);
    if (!schema || logTables.includes(table)) continue;
    const { problem, warning } = await examineTable(file, schema, target, stop);
    if (problem) problems.push(problemText(table, problem));
    if (warning) warnings.push(`${table}.csv: ${warning}`);
  }
  return { problems, warnings };
}

async function examineTable(
  file: string,
  schema: TableSchema,
  target: DumpTarget,
  stop?: AbortSignal,
): Promise<FirstFinding> {
  const linesByKey = new Map<string, number>();
  let columns: readonly string[] = [];
  let warning: string | undefined;
  for await (const { line, fields } of readCsvFile(file, stop)) {
    if (line === 1) {
      columns = fields;
      const unknown = columns.filter((column) => !schema.columns.includes(column));
      if (unknown.length === 0) continue;
      return {
        problem: `this node's xCAT has no column ${unknown.join(', ')}: install the release that wrote the dump, or delete the column`,
      };
    }
    const values = fields.map((field) => readable(unquoted(field)));
    const findings = examineRow(columns, values, schema.keys, target);
    if (findings.problem) return { problem: `line ${line}: ${findings.problem}` };
    if (findings.warning) warning ??= `line ${line}: ${findings.warning}`;
    if (schema.keys.length === 0) continue;
    const key = schema.keys.map((column) => comparedValue(values[columns.indexOf(column)] ?? '', target)).join('\0');
    const earlier = linesByKey.get(key);
    if (earlier) return { problem: sameKeyText(earlier, line, schema, target) };
    linesByKey.set(key, line);
  }
  return { warning };
}

function sameKeyText(earlier: number, line: number, { keys }: TableSchema, { database }: DumpTarget): string {
  const note = database === 'mariadb' ? ' (MariaDB ignores case and final blanks)' : '';
  return `lines ${earlier} and ${line} have the same ${keys.join(' and ')}${note}: delete one of them`;
}
