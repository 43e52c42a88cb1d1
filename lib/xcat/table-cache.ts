import { isDeepStrictEqual } from 'node:util';
import { type Deadline, raceTimeout } from '../ocf/deadline';
import { cfglocFile } from './cfgloc';
import { parseTable, type Row, readTable, runXcat } from './client';
import { configurationDirectory } from './layout';
import printTables from './print-tables.pl';
import { readSeveralTables, type TableRows } from './references/rows';

// A request costs xcatd and its client about half a second of processor time, and no request returns several tables with their disabled
// rows (docs/xcat.md, section 2). So one program reads them from the database, through the drivers that xCAT uses.

/** `limit` gives the deadline of each request. @throws as readTable. */
export type TableCache = (names: readonly string[], limit: () => Deadline) => Promise<TableRows>;

/**
 * Returns a function that reads each table once, for one run of a command. xcatd is asked for the site table, so an xcatd that fails is
 * reported as ever. It is also asked for each table that cannot be read from the database, and its answer then decides.
 */
export function tableCache(): TableCache {
  const known = new Map<string, readonly Row[]>();
  const read: TableCache = async (names, limit) => {
    const site = known.get('site') ?? (await readTable('site', limit()));
    known.set('site', site);
    const missing = names.filter((table) => !known.has(table));
    if (missing.length > 0) {
      const stored = await readFromDatabase(['site', ...missing], limit()).catch(() => new Map<string, Row[]>());
      // Otherwise xcatd may be using another database than cfgloc names.
      if (isDeepStrictEqual(stored.get('site'), site)) for (const [table, rows] of stored) known.set(table, rows);
    }
    return readSeveralTables(names, async (table) => {
      const rows = known.get(table) ?? (await readTable(table, limit()));
      known.set(table, rows);
      return rows;
    });
  };
  // A caller waits for the one before it, which may be reading the same tables.
  let reading: Promise<unknown> = Promise.resolve();
  return (names, limit) => {
    const result = raceTimeout(reading, limit().remaining(), undefined).then(() => read(names, limit));
    reading = result.catch(() => undefined);
    return result;
  };
}

/** Leaves out a table that cannot be read. Half of the time is left for asking xcatd. @throws Failure `storage-*`. */
async function readFromDatabase(names: readonly string[], latest: Deadline): Promise<Map<string, Row[]>> {
  const deadline = latest.within(latest.remaining() / 2);
  const { stdout } = await runXcat('perl', ['-e', printTables, cfglocFile, configurationDirectory, ...names], {
    deadline,
  });
  // A program that was killed has not ended its last table.
  const complete = stdout.split('\0').slice(0, -1);
  return new Map(complete.map((text) => [text.slice(0, text.indexOf('\n')), parseTable(text)]));
}
