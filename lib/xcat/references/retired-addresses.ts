import { findNetworkOf, sameNetwork } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { AttributeChange } from '../tables';
import { type Addressing, type PairNetwork, vipNames } from './addressing';
import { attributeFixes } from './corrections';
import { xcatNodes } from './noderes-defaults';
import type { ServerReplacements } from './replace-servers';
import { attributesToReplace, changedTables, interfaceHostFixes, type TableRows } from './rows';

/** What takes the place of retired virtual addresses and their names. */
export interface AddressReplacements {
  readonly exchange: ServerReplacements;
  /** The keys of `exchange` whose network has no virtual address any more. */
  readonly stranded: readonly string[];
}

/**
 * An address is replaced by another virtual address in its network, else by this host's own address there, else by the main address.
 * `pair` has neither the retired addresses nor those of other cluster resources.
 */
export function replacementsForRetired(retired: readonly VirtualAddress[], pair: PairNetwork): AddressReplacements {
  const { virtual, held } = pair;
  const inUse = virtual.flatMap((address) => vipNames(address, pair));
  const exchange = new Map<string, string>();
  const stranded: string[] = [];
  for (const address of retired) {
    const own = findNetworkOf(address.ip, held);
    const other = own && virtual.find(({ ip }) => sameNetwork(ip, address.ip, own.prefix));
    const words = [address.ip, ...vipNames(address, pair).filter((name) => !inUse.includes(name))];
    for (const word of words) exchange.set(word, (other ?? own ?? virtual[0]).ip);
    if (!other) stranded.push(...words);
  }
  return { exchange, stranded };
}

/**
 * Changes the attributes that name a retired address, and no others. `addressing` is that of the pair afterwards. In a network without a
 * virtual address, xCAT's defaults are preferred to this host's address: they mean whichever host is active.
 */
export function retirementChanges(
  tables: TableRows,
  addressing: Addressing,
  { exchange, stranded }: AddressReplacements,
): AttributeChange[] {
  const named = attributesToReplace(tables, exchange);
  const toVirtual = new Map([...exchange].filter(([word]) => !stranded.includes(word)));
  const ofNetworks = attributesToReplace({ networks: tables.networks ?? [] }, toVirtual);
  const others = named.filter(({ table }) => table !== 'networks');
  const first = [...ofNetworks, ...withDefaultMasters(others, tables, addressing, stranded)];
  const cell = ({ table, object, attribute }: AttributeChange) => `${table} ${object} ${attribute}`;
  const cells = new Set(named.map(cell));
  const all = attributeFixes(tables, { ...addressing, stranded: [...addressing.stranded, ...stranded] }, first);
  // An entry such as `10.1.0.100|eth1` stands for the active node, as one with the main address does.
  const toMaster = new Map([...exchange.keys()].map((word) => [word, addressing.master]));
  return [...interfaceHostFixes(tables, toMaster), ...all.filter((change) => cells.has(cell(change)))];
}

/** Empties a stranded xcatmaster, unless a node would then inherit another one from a group. */
function withDefaultMasters(
  changes: readonly AttributeChange[],
  tables: TableRows,
  addressing: Addressing,
  stranded: readonly string[],
): readonly AttributeChange[] {
  const isStranded = (value: string) => stranded.includes(value.toLowerCase());
  const emptied = changes.map((change) =>
    change.attribute === 'xcatmaster' && isStranded(change.found) ? { ...change, wanted: '' } : change,
  );
  const masters = (rows: TableRows) => xcatNodes(rows, addressing).map(({ attribute }) => attribute('xcatmaster'));
  const after = masters(changedTables(tables, emptied));
  return masters(tables).some((master, at) => isStranded(master) && after[at] !== '') ? changes : emptied;
}
