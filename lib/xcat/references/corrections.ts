import { isIPv4 } from '../../host/network/ip-address';
import type { Deadline } from '../../ocf/deadline';
import { wordsOf } from '../../ocf/parameters';
import { isRowEnabled, type Row, readTable } from '../client';
import { nodeRange } from '../node-range';
import {
  type AttributeChange,
  networkServerFixes,
  siteAttributeFixes,
  tftpServerFixes,
  xcatmasterFixes,
} from '../tables';
import { type Addressing, isManagementNode } from './addressing';
import { currentValueTexts } from './change';
import { extraNetworkFixes } from './extra-networks';
import { noderesFixes, nodesWithoutVipNetwork, xcatNodes } from './noderes-defaults';
import {
  attributesToReplace,
  cellOf,
  changedTables,
  enabledRows,
  readSeveralTables,
  rowsByKey,
  type TableRows,
} from './rows';
import { serverTables } from './schema';
import { serviceNetworks } from './service-nodes';

export type TableReader = (table: string, deadline: Deadline) => Promise<Row[]>;

/** All tables that the functions below need. */
export const serverTableNames = [...serverTables, 'nodelist', 'hosts', 'policy', 'servicenode'];

/** @throws as readTable. */
export function readServerTables(deadline: Deadline, read: TableReader = readTable): Promise<TableRows> {
  return readSeveralTables(serverTableNames, (table) => read(table, deadline));
}

/**
 * Returns the attributes that must change so that compute nodes use only the addresses of `addressing`, with the site table first. The
 * changes in `first` are applied before the rules.
 */
export function attributeFixes(
  tables: TableRows,
  addressing: Addressing,
  first: AttributeChange[] = [],
): AttributeChange[] {
  const { master, exchange, stranded } = addressing;
  const single = [...exchange.keys(), ...stranded];
  const ofServiceNodes = serviceNetworks(tables, addressing);
  // Each rule sees what those before it have changed.
  const rules: ((now: TableRows) => AttributeChange[])[] = [
    () => first,
    (now) => attributesToReplace(now, exchange),
    (now) => consoleServerChanges(now, addressing),
    ({ site = [], noderes = [], networks = [] }) =>
      withFollowingNetworks(siteAttributeFixes(site, noderes, master, single), networks),
    ({ networks = [] }) => [
      ...tftpServerFixes(networks, master, single, ofServiceNodes),
      ...networkServerFixes(networks, master, single),
    ],
    (now) => extraNetworkFixes(now, addressing, ofServiceNodes),
    (now) => masterOfAll(now, addressing),
    (now) => noderesFixes(now, addressing),
  ];
  const changes = new Map<string, AttributeChange>();
  let now = tables;
  for (const rule of rules) {
    const found = rule(now);
    now = changedTables(now, found);
    for (const change of found) changes.set([change.table, ...cellOf(change)].join(' '), change);
  }
  const before = new Map(serverTables.map((table) => [table, rowsByKey(tables, table)]));
  return [...changes.values()]
    .flatMap((change) => {
      const [name, column] = cellOf(change);
      const row = before.get(change.table)?.get(name) ?? {};
      return isRowEnabled(row) ? { ...change, found: row[column] ?? '' } : [];
    })
    .filter(({ found, wanted }) => found !== wanted)
    .sort((one, other) => serverTables.indexOf(one.table) - serverTables.indexOf(other.table));
}

/**
 * makedns leaves out a network whose name server is another machine, unless site.nameservers has the same value. So when that changes,
 * such a network inherits it.
 */
function withFollowingNetworks(siteChanges: readonly AttributeChange[], networks: readonly Row[]): AttributeChange[] {
  const change = siteChanges.find(({ attribute, found }) => attribute === 'nameservers' && isIPv4(found));
  const following = networks.flatMap(({ netname: object = '', nameservers }) =>
    change && nameservers === change.found ? { ...change, table: 'networks', object, wanted: '' } : [],
  );
  return [...siteChanges, ...following];
}

function masterOfAll(tables: TableRows, addressing: Addressing): AttributeChange[] {
  const { networks = [], noderes = [], hosts = [] } = tables;
  const own = addressing.networks.map(({ ip }) => ip);
  const addresses = xcatNodes(tables, addressing).flatMap(({ ip }) => (ip ? [{ ip }] : []));
  return own.length === 0 ? [] : xcatmasterFixes(networks, noderes, [...hosts, ...addresses], addressing.master, own);
}

/** Describes the settings that cannot be corrected, because they name an individual host in a network without a virtual address. */
export function manualFixLines(tables: TableRows, addressing: Addressing): string[] {
  const now = changedTables(tables, attributeFixes(tables, addressing));
  const named = attributesToReplace(now, new Map(addressing.stranded.map((word) => [word, '?'])));
  const nodes = nodesWithoutVipNetwork(xcatNodes(now, addressing), addressing);
  const booting = `${nodeRange(nodes)} ${nodes.length === 1 ? 'boots' : 'boot'} from a host's own address`;
  return [...(nodes.length > 0 ? [booting] : []), ...currentValueTexts(named)];
}

/** An expression of xCAT's whose result is empty. Unlike an empty cell, it hides the values of the node's groups. */
const noServer = '/.*//';

/**
 * Returns the changes that clear nodehm.conserver where it names the management node in a way that rcons does not recognise.
 *
 * With goconserver, rcons connects directly only if nodehm.conserver is empty or exactly the host name. For any other value, a virtual
 * address too, it logs in by ssh, and xCAT does not authorise root's key on the management node. Empty means the management node to all of
 * xCAT's commands, whichever host that is.
 */
function consoleServerChanges(tables: TableRows, addressing: Addressing): AttributeChange[] {
  const { hostName, virtualNames } = addressing;
  const isOwn = (host: string) => isManagementNode(host, addressing) || virtualNames.includes(host.toLowerCase());
  const works = (server: string) => server === noServer || server === hostName;
  const servers = new Map(
    enabledRows(tables, 'nodehm').flatMap(({ node = '', conserver }) =>
      conserver ? [[node, conserver] as const] : [],
    ),
  );
  const wrong = new Map([...servers].filter(([, server]) => !works(server) && wordsOf(server).every(isOwn)));
  if (wrong.size === 0) return [];
  const overriding = new Set<string>();
  for (const { name, groups } of xcatNodes(tables, addressing)) {
    const [used = '', ...hidden] = [name, ...groups].filter((key) => servers.has(key));
    const inherited = servers.get(hidden.find((key) => !wrong.has(key)) ?? '');
    if (inherited !== undefined && !works(inherited)) overriding.add(used);
  }
  return [...wrong].map(([object, found]) => {
    return { table: 'nodehm', object, attribute: 'conserver', found, wanted: overriding.has(object) ? noServer : '' };
  });
}
