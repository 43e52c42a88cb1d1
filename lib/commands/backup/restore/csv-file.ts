import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { checkSizeLimit } from '../../../host/files/local-file';
import { readable } from '../tables/rows';

// One table of a dumpxCATdb, read as a stream: parsing a table of 100,000 nodes at once would take twenty times its size in memory.
// Its texts are latin1 here, one character for each byte, because a file can mix encodings (docs/xcat.md, section 3).

/** Far more than any row of xCAT has. It bounds the memory that a file without line ends can take. */
const rowLimitMiB = 16;

/** A row, or the header, as it is written. It has several lines if a quoted value does. */
interface CsvRecord {
  /** The number of its first line. */
  readonly line: number;
  readonly text: string;
  /** Whether the file ends without the record's line end. */
  readonly isUnfinished?: boolean;
}

/** Splits a text that arrives in pieces into records. */
export class CsvSplitter {
  private pending = '';
  private isQuoted = false;
  private firstLine = 1;
  private endedLines = 0;

  /** Returns the records that end in this piece. @throws Error if one is too large. */
  add(piece: string): CsvRecord[] {
    const records: CsvRecord[] = [];
    let start = 0;
    for (let at = 0; at < piece.length; at++) {
      if (piece[at] === '"') this.isQuoted = !this.isQuoted;
      if (piece[at] !== '\n') continue;
      this.endedLines++;
      if (this.isQuoted) continue;
      records.push({ line: this.firstLine, text: this.pending + piece.slice(start, at) });
      this.pending = '';
      this.firstLine = this.endedLines + 1;
      start = at + 1;
    }
    this.pending += piece.slice(start);
    checkSizeLimit(`line ${this.firstLine}: the row`, this.pending.length, rowLimitMiB);
    return records;
  }

  /** Returns what follows the last complete record, if anything does. */
  end(): CsvRecord[] {
    return this.pending === '' ? [] : [{ line: this.firstLine, text: this.pending, isUnfinished: true }];
  }
}

export interface CsvRow {
  /** The number of its first line. The header is the row of line 1. */
  readonly line: number;
  /** The values with their quotes, or the names of the columns. */
  readonly fields: readonly string[];
}

/**
 * Yields the header, and then each row that has a value. A dump has no checksums, so damage is noticed only where tabdump cannot have
 * written the file, or tabrestore would reject it. @throws Error that quotes no value, since tables hold passwords.
 */
export async function* readCsvFile(file: string, stop?: AbortSignal): AsyncGenerator<CsvRow> {
  let columns: string[] | undefined;
  for await (const records of readRecords(file, stop)) {
    for (const record of records) {
      if (columns === undefined) {
        columns = parseHeader(record.text);
        yield { line: record.line, fields: columns };
        continue;
      }
      const fields = parseRow(record, columns.length);
      // Editors and spreadsheets leave empty rows, for which tabrestore would reject the table.
      if (fields.some((field) => unquoted(field) !== '')) yield { line: record.line, fields };
    }
  }
  if (columns === undefined) throw new Error('the file is empty: the dump may have failed');
}

async function* readRecords(file: string, stop: AbortSignal | undefined): AsyncGenerator<CsvRecord[]> {
  const splitter = new CsvSplitter();
  for await (const piece of createReadStream(file, { encoding: 'latin1', signal: stop })) yield splitter.add(piece);
  yield splitter.end();
}

function parseHeader(text: string): string[] {
  if (!text.startsWith('#') || /\0|\r./.test(text))
    throw new Error(
      'the file does not begin with the # line of tabdump: if it was edited, save it as plain text without a byte order mark',
    );
  // tabrestore ignores quotes in the header.
  const names = withoutFinalBlanks(text).slice(1).replaceAll('"', '').split(',');
  if (names.every((name) => /^\w+$/.test(name))) return names;
  throw new Error('the first line must have only the names of the columns, separated by commas');
}

function parseRow({ line, text, isUnfinished }: CsvRecord, columnCount: number): string[] {
  const row = withoutFinalBlanks(text);
  const fields = splitFields(row);
  const invalid = (problem: string) => new Error(`line ${line}: ${problem}`);
  if (isUnfinished && row !== '' && (fields?.length ?? 0) < columnCount)
    throw invalid('the file ends in the middle of a row, or a quote is unmatched');
  if (!fields)
    throw invalid('a quote is misplaced: enclose the whole value in quotes, and double each quote inside it');
  if (fields.slice(columnCount).some((field) => field !== ''))
    throw invalid('the row has more values than the first line has columns');
  const problem = /[^ -~]/.test(row) ? fields.map(characterProblem).find(Boolean) : undefined;
  if (problem) throw invalid(problem);
  return fields.slice(0, columnCount);
}

/** Not trimEnd, which would also remove the byte a0 of a character in UTF-8. */
function withoutFinalBlanks(text: string): string {
  return text.replace(/(?<![ \t\r])[ \t\r]+$/, '');
}

/** Returns undefined if a quote is misplaced. */
function splitFields(row: string): string[] | undefined {
  const field = /("[^"]*(?:""[^"]*)*"|[^,"]*)(,|$)/y;
  const fields: string[] = [];
  for (let match = field.exec(row); match; match = field.exec(row)) {
    fields.push(match[1] ?? '');
    if (match[2] === '') return fields;
  }
  return undefined;
}

function characterProblem(field: string): string | undefined {
  // tabrestore sends the rows to xcatd as XML, which allows only these characters.
  if (/[^\t\n\r -\ufffd]/.test(readable(field)))
    return 'a value has a control character, which xCAT rejects: remove it';
  // These bytes are text in other encodings, such as that of Windows, and no printable characters in Latin-1.
  if (/[\x80-\x9f]/.test(field) && !isUtf8(Buffer.from(field, 'latin1')))
    return 'a value is neither UTF-8 nor Latin-1: save it as UTF-8';
  return undefined;
}

export function unquoted(field: string): string {
  return field.startsWith('"') ? field.slice(1, -1).replaceAll('""', '"') : field;
}

/** Yields the rows of a file as tabrestore accepts them, with each field converted by `decode`. @throws as readCsvFile. */
export async function* restorableLines(
  file: string,
  decode: (field: string) => string,
  stop?: AbortSignal,
): AsyncGenerator<string> {
  for await (const { line, fields } of readCsvFile(file, stop))
    yield `${line === 1 ? '#' : ''}${fields.map(decode).join(',')}\n`;
}
