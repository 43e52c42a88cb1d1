import { isUtf8 } from 'node:buffer';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { toObservation } from '../../findings/finding';
import { errorText } from '../../ocf/failure';
import { exemptFromMasking } from '../../ocf/secrets';
import { tableStores } from '../../resources/database/tables/stores';
import type { SavedTables } from '../../resources/database/tables/table-store';
import { nameColumn, type Row } from '../../xcat/client';
import { readFileTables } from '../../xcat/files/table-files';
import type { TableRows } from '../../xcat/references/rows';
import type { BackupJob } from './job';
import { readable, tableIn, toRow } from './tables/rows';
import { contentProblem } from './tables/rules';

// Reads the tables back from a backup that is being written. That needs no xcatd, and the files that are saved belong to these very rows.

interface ExaminedTables {
  /** The tables that name files. None if they cannot be read. */
  readonly rows: TableRows;
  /** Why `restore --tables` would refuse the tables. */
  readonly flaw: string | undefined;
}

export async function examineSavedTables(saving: BackupJob): Promise<ExaminedTables> {
  const { directory, connection, pair, target, stop } = saving;
  // In the backup's own directory, so that it takes no room elsewhere, and a killed run's is deleted with the rest.
  const scratch = join(target, 'scratch');
  mkdirSync(scratch);
  try {
    const tables = await tableStores[pair.database].open(target, { directory, connection }, scratch, stop);
    const problem = await contentProblem(['site', 'policy'], tables, pair, pair);
    const rows = await readFileTables(async (name) => {
      const stored = await readTextRows(tables, name);
      return pair.database === 'mariadb' ? stored.flatMap(withDecodedText) : stored;
    });
    return { rows, flaw: problem && toObservation(problem).evidence };
  } catch (error) {
    stop.throwIfAborted();
    return { rows: {}, flaw: `its tables cannot be read: ${errorText(error)}` };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

async function readTextRows(tables: SavedTables, name: string): Promise<Row[]> {
  const rows: Row[] = [];
  const table = tableIn(tables, name);
  const nameColumns = table.columns.filter((column) => nameColumn.test(column));
  for await (const values of table.rows()) {
    const row = toRow(
      table.columns,
      values.map((value) => value && readable(value)),
    );
    for (const column of nameColumns) exemptFromMasking(row[column]);
    rows.push(row);
  }
  return rows;
}

/**
 * Over a latin1 connection, xCAT stores text in MariaDB encoded twice (docs/xcat.md, section 3). A file may really have such a name, so
 * the stored row stays as a disabled one, whose files are saved if they exist.
 */
function withDecodedText(row: Row): Row[] {
  const decoded = Object.entries(row).map(([column, text = '']) => [column, decodeOnce(text)] as const);
  if (decoded.every(([column, text]) => text === row[column])) return [row];
  return [{ ...row, disable: '1' }, Object.fromEntries(decoded)];
}

/** The characters of the bytes from 0x80 to 0x9f in MariaDB's latin1, which is Windows-1252. */
const windowsCharacters = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

/** Returns a text unchanged unless its bytes in latin1 are valid UTF-8. */
function decodeOnce(text: string): string {
  if (!/[\xc2-\xf4]/.test(text)) return text;
  const codes = Array.from(text, (character) =>
    windowsCharacters.includes(character) ? 0x80 + windowsCharacters.indexOf(character) : character.charCodeAt(0),
  );
  const bytes = Buffer.from(codes);
  return codes.every((code) => code <= 0xff) && isUtf8(bytes) ? bytes.toString('utf8') : text;
}
