import { redact } from '../../host/programs/redact';
import type { Deadline } from '../../ocf/deadline';
import { readTable } from '../client';
import { missingMaster, type WrongAttribute, wrongServers, wrongSiteAttributes, wrongTftpServers } from '../tables';
import type { Addressing } from './addressing';
import { missingServers, nodesOf, strandedNodes } from './defaults';
import { extraNetworkServers } from './extra-networks';
import { cellOf, exchangedAttributes, rowsByKey, type TableRows, withChanges } from './rows';
import { serverTables } from './schema';

/** All tables that the functions below need. @throws as readTable. */
export async function readServerTables(deadline: Deadline): Promise<TableRows> {
  const read = async (table: string) => [table, await readTable(table, deadline)] as const;
  return Object.fromEntries(await Promise.all([...serverTables, 'nodelist', 'hosts'].map(read)));
}

/**
 * The attributes that must change so that compute nodes use only the addresses of `addressing`. The site table comes first. `first`: changes
 * that the rules start from.
 */
export function corrections(tables: TableRows, addressing: Addressing, first: WrongAttribute[] = []): WrongAttribute[] {
  const { master, exchange, stranded } = addressing;
  const single = [...exchange.keys(), ...stranded];
  // Each rule sees what those before it have changed.
  const rules: ((now: TableRows) => WrongAttribute[])[] = [
    () => first,
    (now) => exchangedAttributes(now, exchange),
    ({ site = [], noderes = [], networks = [] }) => [
      ...wrongSiteAttributes(site, noderes, master, single),
      ...wrongTftpServers(networks, master, single),
      ...wrongServers(networks, master, single),
    ],
    (now) => extraNetworkServers(now, addressing),
    (now) => masterOfAll(now, addressing),
    (now) => missingServers(nodesOf(now, addressing), addressing),
  ];
  const changes = new Map<string, WrongAttribute>();
  let now = tables;
  for (const rule of rules) {
    const found = rule(now);
    now = withChanges(now, found);
    for (const change of found) changes.set([change.table, ...cellOf(change)].join(' '), change);
  }
  const before = new Map(serverTables.map((table) => [table, rowsByKey(tables, table)]));
  return [...changes.values()]
    .map((change) => {
      const [row, column] = cellOf(change);
      return { ...change, found: before.get(change.table)?.get(row)?.[column] ?? '' };
    })
    .filter(({ found, wanted }) => found !== wanted)
    .sort((one, other) => serverTables.indexOf(one.table) - serverTables.indexOf(other.table));
}

function masterOfAll(tables: TableRows, addressing: Addressing): WrongAttribute[] {
  const { networks = [], noderes = [], hosts = [] } = tables;
  const own = addressing.networks.map(({ ip }) => ip);
  const addresses = nodesOf(tables, addressing).flatMap(({ ip }) => (ip ? [{ ip }] : []));
  return own.length === 0 ? [] : missingMaster(networks, noderes, [...hosts, ...addresses], addressing.master, own);
}

/** What names a single host in a network without a virtual address, and so cannot be corrected. */
export function uncorrectable(tables: TableRows, addressing: Addressing): string[] {
  const now = withChanges(tables, corrections(tables, addressing));
  const named = exchangedAttributes(now, new Map(addressing.stranded.map((word) => [word, '?'])));
  return [
    ...named.map(({ table, object, attribute, found }) => `${table} ${object}: ${attribute} is ${redact(found)}`),
    ...strandedNodes(nodesOf(now, addressing), addressing).map((node) => `${node} boots from a host's own address`),
  ];
}
