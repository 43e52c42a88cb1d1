import { statSync } from 'node:fs';
import { listPaths, readLocalFile } from '../../host/files/local-file';
import { ipFamily, sameIp } from '../../host/network/ip-address';
import { localIps } from '../../host/network/local-ips';
import { unitProcesses } from '../../host/programs/unit-processes';
import { Deadline } from '../../ocf/deadline';
import { databaseFor } from '../../resources/database/engines';
import { readSavedSite } from '../../resources/saved-state/saved-site';
import { savedStateIn } from '../../resources/saved-state/saved-state';
import { cfglocFile, parseCfgloc } from '../../xcat/cfgloc';
import { type Row, readTable, readTableFile, type SiteTable, siteOf, unknownSite } from '../../xcat/client';
import { configurationDirectory, type DatabaseEngine, xcatdUnit } from '../../xcat/layout';

// The xCAT that this node has, also before the set-up: its content, its database engine and its tables.

/** What an xCAT contains, so that an administrator recognises it. */
export interface Inventory {
  readonly nodes: number;
  /** The row counts of the tables that administrators fill. Empty tables are left out. */
  readonly rows: Readonly<Record<string, number>>;
  /** When one of its tables was last changed, in ISO 8601; known with SQLite only. */
  readonly changed?: string;
}

/** The tables that a site fills itself. The first has one row for each node. */
const tables = ['nodelist', 'hosts', 'mac', 'nodehm', 'noderes', 'networks', 'osimage', 'site'];

/** Keeps a hung xcatd from blocking the set-up. */
const queryLimitMs = 30_000;

/**
 * Summarises this node's own xCAT. Returns undefined if the tables cannot be read, as with a database server and no xcatd. Changes nothing.
 */
export async function localInventory(
  engine: DatabaseEngine | 'other',
  deadline: Deadline,
): Promise<Inventory | undefined> {
  const runs = unitProcesses(xcatdUnit).length > 0;
  if (!runs && engine !== 'sqlite') return undefined;
  // Without xcatd each table takes seconds to read, so read only one.
  const [asked, read] = runs ? [tables, readTable] : [tables.slice(0, 1), readTableFile];
  const limit = deadline.within(queryLimitMs);
  try {
    const found = await Promise.all(asked.map(async (table) => [table, await read(table, limit)] as const));
    const rows = Object.fromEntries(found.flatMap(([table, { length }]) => (length > 0 ? [[table, length]] : [])));
    return { nodes: rows.nodelist ?? 0, rows, ...(engine === 'sqlite' && lastChange()) };
  } catch {
    return undefined;
  }
}

function lastChange(): Pick<Inventory, 'changed'> {
  const times = listPaths(configurationDirectory, /\.sqlite$/).map((file) => statSync(file).mtimeMs);
  return times.length === 0 ? {} : { changed: new Date(Math.max(...times)).toISOString() };
}

/** Formats an inventory as one line of a plan. */
export function inventoryText(inventory: Inventory | undefined): string {
  if (!inventory) return 'its contents are unknown while its xcatd does not answer';
  const { nodes, rows, changed } = inventory;
  const counts = Object.entries(rows).map(([table, count]) => `${table} ${count}`);
  const tables = counts.length === 0 ? '' : ` (rows: ${counts.join(', ')})`;
  const when = changed === undefined ? '' : `; last changed ${changed.slice(0, 16).replace('T', ' ')} UTC`;
  return `${nodeCountText(nodes)} defined${tables}${when}`;
}

function nodeCountText(count: number): string {
  if (count === 0) return 'no node';
  return count === 1 ? '1 node' : `${count} nodes`;
}

export function localDatabaseEngine(): DatabaseEngine | 'other' {
  return parseCfgloc(readLocalFile(cfglocFile) ?? null).engine;
}

/** A table of the xCAT on this node, through xcatd or without it. @throws Error if its database cannot be reached; Failure as readTable. */
export async function readLocalTable(table: string, deadline: Deadline): Promise<Row[]> {
  const limit = deadline.within(queryLimitMs);
  if (unitProcesses(xcatdUnit).length > 0) return readTable(table, limit);
  requireLocalDatabase();
  return readTableFile(table, limit);
}

/** Without its database, tabdump waits for a long time and then shows an empty table. */
function requireLocalDatabase(): void {
  const { engine, host = 'localhost' } = parseCfgloc(readLocalFile(cfglocFile) ?? null);
  if (engine === 'sqlite') return;
  if (engine === 'other' || databaseFor(engine).runningUnits().length === 0)
    throw new Error("xCAT's database does not run on this node");
  if (ipFamily(host) !== undefined && !isOwnAddress(host))
    throw new Error(`xCAT's database is at ${host}, which is not up on this node`);
}

/** No interface lists 127.0.1.1, to which Debian's installer maps the host name. */
function isOwnAddress(address: string): boolean {
  return address.startsWith('127.') || localIps().some((own) => sameIp(own, address));
}

/** The settings of this node's xCAT, or its defaults if it does not answer. */
export function localSiteTable(): Promise<SiteTable> {
  return readLocalTable('site', Deadline.in(queryLimitMs)).then(siteOf, () => unknownSite);
}

/** The settings of the site table: as saved on the shared `directory`, or without one, those of this node's xCAT. @throws as above. */
export async function savedOrLocalSite(directory: string | undefined, deadline: Deadline): Promise<SiteTable> {
  return directory === undefined
    ? siteOf(await readLocalTable('site', deadline))
    : readSavedSite(savedStateIn(directory, deadline));
}
