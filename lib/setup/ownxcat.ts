import { lstatSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { databaseName } from '../database/provision';
import { provisionFor } from '../database/provisions';
import { readLocalFile } from '../host/files/localfile';
import { linkTarget } from '../host/files/paths';
import { readSecretLine } from '../host/files/secretfile';
import { readHosts } from '../host/names/hosts-file';
import { addressesOfName } from '../host/names/nameservice';
import type { HeldAddress } from '../host/network/addresses';
import { isIPv4 } from '../host/network/ipaddress';
import { unitProcesses } from '../host/programs/unitprocesses';
import { isNetworkMount, mountOf, readMounts } from '../host/storage/mounts';
import type { Deadline } from '../ocf/deadline';
import { attempt, messageOf } from '../ocf/failure';
import { readTable, readTableFile } from '../xcat/client';
import { cfglocFile, parseCfgloc, parseConnection } from '../xcat/data/cfgloc';
import { configurationDirectory, type DatabaseEngine } from '../xcat/data/layout';
import { xcatdUnit } from '../xcat/services/xcatd';
import { Refusal } from './refusal';

/* The xCAT that this node has before the set-up: what it holds, and the database that it is on. */

/** What an xCAT contains, so that an administrator recognises it. */
export interface Inventory {
  readonly nodes: number;
  /** How many rows the tables have that administrators fill, those that have any. */
  readonly rows: Readonly<Record<string, number>>;
  /** When one of its tables was last changed, in ISO 8601; known with SQLite only. */
  readonly changed?: string;
  /** Where site.installdir and site.tftpdir lead, if set. */
  readonly places?: readonly string[];
}

/** Where a site's own work is; the first has a row for each node. */
const tables = ['nodelist', 'hosts', 'mac', 'nodehm', 'noderes', 'networks', 'osimage', 'site'];

/** A set-up does not hang on an xcatd that does, ms. */
const lookMs = 30_000;

/** What this node's own xCAT holds; undefined where it does not say, as a server's tables without xcatd. Changes nothing. */
export async function inventoryHere(
  engine: DatabaseEngine | 'other',
  deadline: Deadline,
): Promise<Inventory | undefined> {
  const runs = unitProcesses(xcatdUnit).length > 0;
  if (!runs && engine !== 'sqlite') return undefined;
  // Without a daemon each look takes seconds, so one has to do.
  const [asked, read] = runs ? [tables, readTable] : [tables.slice(0, 1), readTableFile];
  const limit = deadline.within(lookMs);
  try {
    const found = await Promise.all(asked.map(async (table) => [table, await read(table, limit)] as const));
    const rows = Object.fromEntries(found.flatMap(([table, { length }]) => (length > 0 ? [[table, length]] : [])));
    const site = found.find(([table]) => table === 'site')?.[1] ?? [];
    const places = site.flatMap(({ key = '', value }) => (['installdir', 'tftpdir'].includes(key) && value) || []);
    return { nodes: rows.nodelist ?? 0, rows, places, ...(engine === 'sqlite' && lastChange()) };
  } catch {
    return undefined;
  }
}

/**
 * What of /install and /tftpboot lies elsewhere, by the site table (`places`) or by a link near the top, as where a disk was full once. It is
 * not copied.
 */
export function leftElsewhere(places: readonly string[] = [], shared = ['/install', '/tftpboot']): string[] {
  const isOutside = (path: string) => ![...shared, '/opt/xcat', '/usr'].some((top) => `${path}/`.startsWith(`${top}/`));
  const mounts = readMounts();
  const named = places.filter(isOutside).map((path) => `the site table names ${path}`);
  const tops = shared.filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isDirectory());
  const links = [...tops, ...tops.flatMap(directoriesIn)].flatMap((directory) =>
    readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      if (!entry.isSymbolicLink()) return [];
      const path = join(directory, entry.name);
      const target = resolve(directory, linkTarget(path) ?? '.');
      // Storage that is gone would not answer.
      const isRemote = isNetworkMount(mountOf(mounts, target));
      const isDirectory = () => attempt(() => statSync(target).isDirectory(), 'ENOENT', 'ENOTDIR', 'ELOOP') ?? false;
      return isOutside(target) && (isRemote || isDirectory()) ? [`${path} leads to ${target}`] : [];
    }),
  );
  return [...named, ...links];
}

function directoriesIn(path: string): string[] {
  const entries = readdirSync(path, { withFileTypes: true });
  return entries.flatMap((entry) => (entry.isDirectory() ? [join(path, entry.name)] : []));
}

function lastChange(): Pick<Inventory, 'changed'> {
  const files = readdirSync(configurationDirectory).filter((name) => name.endsWith('.sqlite'));
  const times = files.map((name) => statSync(join(configurationDirectory, name)).mtimeMs);
  return times.length === 0 ? {} : { changed: new Date(Math.max(...times)).toISOString() };
}

/** An inventory in a line of a plan. */
export function inventoryText(inventory: Inventory | undefined): string {
  if (!inventory) return 'how much it holds cannot be told while its xcatd does not answer';
  const { nodes, rows, changed } = inventory;
  const counts = Object.entries(rows).map(([table, count]) => `${table} ${count}`);
  const tables = counts.length === 0 ? '' : ` (rows: ${counts.join(', ')})`;
  const when = changed === undefined ? '' : `; last changed ${changed.slice(0, 16).replace('T', ' ')} UTC`;
  return `${nodes === 0 ? 'no node' : nodes === 1 ? '1 node' : `${nodes} nodes`} defined${tables}${when}`;
}

/**
 * Why a node does not join: it knows nodes, and the shared data none or clearly fewer, as when the first set-up was made on the
 * wrong host. `own` and `shared` are numbers of nodes; `from`: the node of this cluster that the shared data was taken from.
 */
export function leftBehindProblem(
  own: number,
  shared: number,
  directory: string,
  from: string | undefined,
): string | undefined {
  if (own <= 2 * shared) return undefined;
  const there =
    from === undefined
      ? `that on ${directory}, which a former cluster began with, knew`
      : `that on ${directory}, taken from ${from},`;
  const here = `this node's xCAT knows ${own} node${own === 1 ? '' : 's'}, ${there} ${shared || 'none'}`;
  // The data of a former cluster may have grown since, and be all that is left of a site.
  const begin =
    from === undefined
      ? 'give another, empty directory'
      : `take the set-up back (xcatha-setup remove on ${from}), empty ${directory} and begin here`;
  return `${here}: if this node's is the right one, ${begin}; if it is not needed, join with --give-up-own-data (it stays on this node's disk, unused)`;
}

export function engineHere(): DatabaseEngine | 'other' {
  return parseCfgloc(readLocalFile(cfglocFile) ?? null).engine;
}

/**
 * This node's xCAT must use the requested database on this node: the data set is made from its data. A database as xCAT's own
 * set-up programs leave it can be switched to the virtual address.
 */
export function engineProblem(database: DatabaseEngine, ip: string, held: readonly HeldAddress[]): string | undefined {
  const text = readLocalFile(cfglocFile) ?? null;
  const { engine, word, host, flaw } = parseCfgloc(text);
  if (flaw !== undefined) return flaw;
  if (engine !== database) {
    return `xCAT's database is ${word} (${cfglocFile}), not ${database}: give its name with --database, or move xCAT to ${database} first`;
  }
  if (engine === 'sqlite' || host === ip || isUsual(text ?? '', database, held)) return undefined;
  const elsewhere = host && elsewhereProblem(host, held);
  if (elsewhere) return elsewhere;
  return `xCAT reaches its database at ${host} (${cfglocFile}), not at ${ip}: put the virtual address there and let the server listen on it and admit it`;
}

/** Why a database cannot go with the management node: no server of this node has it. */
export function elsewhereProblem(host: string, held: readonly HeldAddress[]): string | undefined {
  const isUnknown = !isIPv4(host) && addressesOfName(readHosts(), host).length === 0;
  if (isUnknown || isHere(host, held)) return undefined;
  return `xCAT's database is on ${host} (${cfglocFile}), which the cluster does not run: move it to a server of this node first (dumpxCATdb, then restorexCATdb)`;
}

function isHere(host: string, held: readonly HeldAddress[]): boolean {
  const known = [host.toLowerCase(), ...addressesOfName(readHosts(), host)];
  return known.some((one) => one === 'localhost' || one.startsWith('127.') || held.some(({ ip }) => ip === one));
}

/** A server on this node, with the names that pgsqlsetup and mysqlsetup give. */
function isUsual(cfgloc: string, engine: DatabaseEngine, held: readonly HeldAddress[]): boolean {
  const { host, user, database } = parseConnection(cfgloc);
  return isHere(host, held) && user === provisionFor(engine)?.account && database === databaseName;
}

/**
 * The password for xCAT's account in a database server that it is to move to: the first line of a file, else from the
 * environment. Never from the command line, which everybody can see. @throws Refusal when there is none, or not one to use.
 */
export function databasePassword(
  engine: DatabaseEngine,
  file: string | undefined,
  environment: Readonly<Record<string, string | undefined>>,
): string {
  const variable = provisionFor(engine)?.passwordVariable ?? '';
  const password = file === undefined ? environment[variable] : firstLineOf(file);
  if (!password) {
    throw new Refusal([
      `${engine} needs a password for xCAT's account: give one with --database-password-file FILE, or in the variable ${variable}`,
    ]);
  }
  // xCAT's own rule (docs/xcat.md, section 3): others would break cfgloc, and the programs that read it.
  if (!/^[A-Za-z0-9]+$/.test(password)) {
    throw new Refusal([
      `the password for xCAT's account in ${engine} may have letters and digits only: xCAT takes no other`,
    ]);
  }
  return password;
}

function firstLineOf(file: string): string {
  try {
    return readSecretLine(file).trim();
  } catch (error) {
    throw new Refusal([`--database-password-file ${messageOf(error)}`]);
  }
}
