import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readLocalFile } from '../../host/files/local-file';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Deadline } from '../../ocf/deadline';
import { cfglocFile, parseCfgloc } from '../../xcat/cfgloc';
import { readTable, readTableFile } from '../../xcat/client';
import { configurationDirectory, type DatabaseEngine, xcatdUnit } from '../../xcat/layout';

/** The xCAT that this node has before the set-up: its content and its database engine. */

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
export async function inventoryHere(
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
  const files = readdirSync(configurationDirectory).filter((name) => name.endsWith('.sqlite'));
  const times = files.map((name) => statSync(join(configurationDirectory, name)).mtimeMs);
  return times.length === 0 ? {} : { changed: new Date(Math.max(...times)).toISOString() };
}

/** Formats an inventory as one line of a plan. */
export function inventoryText(inventory: Inventory | undefined): string {
  if (!inventory) return 'how much it holds cannot be told while its xcatd does not answer';
  const { nodes, rows, changed } = inventory;
  const counts = Object.entries(rows).map(([table, count]) => `${table} ${count}`);
  const tables = counts.length === 0 ? '' : ` (rows: ${counts.join(', ')})`;
  const when = changed === undefined ? '' : `; last changed ${changed.slice(0, 16).replace('T', ' ')} UTC`;
  return `${nodes === 0 ? 'no node' : nodes === 1 ? '1 node' : `${nodes} nodes`} defined${tables}${when}`;
}

export function engineHere(): DatabaseEngine | 'other' {
  return parseCfgloc(readLocalFile(cfglocFile) ?? null).engine;
}
