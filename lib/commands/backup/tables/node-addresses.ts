import { isDeepStrictEqual } from 'node:util';
import { type Message, shortListText, warning } from '../../../findings/finding';
import { shortName } from '../../../host/names/hosts-file';
import { sameIp, sameNetwork } from '../../../host/network/ip-address';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import type { Row } from '../../../xcat/client';
import { isExpression } from '../../../xcat/references/rows';
import type { PairDescription } from '../running-pair';
import { mainAddress, newAddresses, type PairAddress, pairAddresses, pairNames } from './pair-addresses';
import { type CorrectedTables, readable, readRows, replaceRows } from './rows';

// xCAT may have nodes with the names or addresses of the pair. makehosts, makedns and makedhcp must not get old addresses from them.

/** The columns that give a node its addresses, each as a list with commas. */
export const addressColumns = [
  ['hosts', 'ip'],
  ['hosts', 'otherinterfaces'],
  ['nics', 'nicips'],
] as const;

/** A node with the name of a host or a virtual address gets the new address, and keeps the rows that it has now. */
export async function readdressOwnNodes(
  restored: CorrectedTables,
  names: readonly string[],
  present: SavedTables,
  then: PairDescription,
  now: PairDescription,
): Promise<void> {
  const readdressed = pairNames(now).filter(
    (name) => !isDeepStrictEqual(addressesOf(name, then), addressesOf(name, now)),
  );
  const isReaddressed = ({ node = '' }: Row): boolean => readdressed.includes(shortName(node));
  if (readdressed.length === 0) return;
  for (const { node = '' } of await readRows(restored, 'nodelist', isReaddressed)) restored.withheldNodes.add(node);

  const keptNodes = new Set<string>();
  for (const name of names.filter((one) => restored.byName.get(one)?.columns.includes('node'))) {
    const kept = await readRows(present, name, isReaddressed);
    replaceRows(restored, name, 'node', kept);
    for (const { node = '' } of kept) keptNodes.add(node);
  }
  for (const node of keptNodes) {
    restored.withheldNodes.add(node);
    restored.corrections.push(`keep the definition of ${node}, whose address has changed`);
  }

  for (const row of await readRows(restored, 'hosts', isReaddressed)) {
    const { node = '', ip = '' } = row;
    const own = addressesOf(shortName(node), now);
    const address = inNetworkOf(ip, own) ?? inNetworkOf(mainAddress(now).ip, own) ?? own[0];
    if (!ip || !address || own.some((one) => sameIp(one.ip, ip))) continue;
    replaceRows(restored, 'hosts', 'node', [{ ...row, ip: address.ip }]);
    restored.corrections.push(`give ${node} its present address ${address.ip} instead of ${ip}`);
  }
}

function addressesOf(name: string, pair: PairDescription): PairAddress[] {
  return pairAddresses(pair).filter((address) => address.name === name);
}

function inNetworkOf(other: string, addresses: readonly PairAddress[]): PairAddress | undefined {
  return addresses.find(({ ip, prefix }) => prefix !== undefined && sameNetwork(ip, other, prefix));
}

/** No other node gets an address back that the pair has taken since. One that has it now is left alone: it may be an alias. */
export async function withholdTakenAddresses(
  restored: CorrectedTables,
  present: SavedTables,
  then: PairDescription,
  now: PairDescription,
): Promise<void> {
  for (const address of newAddresses(then, now)) {
    const { name, ip } = address;
    for (const [table, column] of addressColumns) {
      const hasIt = (row: Row): boolean => shortName(row.node ?? '') !== name && hasAddress(row[column], ip);
      const holders = (await readRows(present, table, hasIt)).map(({ node }) => node);
      for (const row of await readRows(restored, table, hasIt)) {
        const { node = '', [column]: list = '' } = row;
        restored.withheldNodes.add(node);
        if (holders.includes(node)) continue;
        const others = list.split(',').filter((item) => !hasAddress(item, ip));
        replaceRows(restored, table, 'node', [{ ...row, [column]: others.join(',') }]);
        const evidence = `${readable(node)} is restored without ${ip} in ${table}.${column}, because the pair has that address now`;
        restored.warnings.push(warning(evidence, 'afterwards, give that node another address, or remove it'));
      }
    }
    restored.warnings.push(...(await expressionWarnings(restored, address)));
  }
}

/** An item is an address, `NAME:ADDRESS` or `NAME!ADDRESS|ADDRESS`. */
function hasAddress(list: string | undefined, ip: string): boolean {
  const words = list?.split(/[,!|\s]/) ?? [];
  return words.some((word) => word === ip || word.slice(word.indexOf(':') + 1) === ip);
}

/** Only xCAT can evaluate an expression, so this goes by the fixed text with which its result begins. */
async function expressionWarnings(tables: SavedTables, address: PairAddress): Promise<Message[]> {
  const mayYield = ({ ip = '' }: Row): boolean => {
    const result = ip.split(ip.charAt(0)).at(-2) ?? '';
    return isExpression(ip) && address.ip.startsWith(result.replace(/[^\d.].*/s, ''));
  };
  const groups = (await readRows(tables, 'hosts', mayYield)).map(({ node = '' }) => readable(node));
  if (groups.length === 0) return [];
  const evidence = `hosts.ip of ${shortListText(groups)} is computed, and may give a node ${address.ip}, which the pair has now`;
  return [warning(evidence, 'afterwards, make sure that no restored node has that address, before you run makehosts')];
}

/** The nodes that have a name or an address of the pair. */
export async function findOwnNodes(tables: SavedTables, pair: PairDescription): Promise<string[]> {
  const names = pairNames(pair);
  const addresses = pairAddresses(pair).map(({ ip }) => ip);
  const rows = [
    ...(await readRows(tables, 'nodelist', ({ node = '' }) => names.includes(shortName(node)))),
    ...(await readRows(tables, 'hosts', ({ ip = '' }) => addresses.includes(ip))),
  ];
  return rows.map(({ node = '' }) => node);
}
