import { sortedUnique } from '../host/lists';
import { parseHosts, readHosts, shortName } from '../host/names/hosts-file';
import { resolveHosts } from '../host/names/resolver';
import { ipAsBits, ipFamily, ipProblem, sameNetwork } from '../host/network/ip-address';
import { failureText } from '../host/programs/run';
import { afterXcatd } from '../inspection/after-xcatd';
import { Deadline } from '../ocf/deadline';
import { corosyncNodes } from '../pacemaker/corosync';
import { virtualAddressesHere } from '../resources/vip/state';
import { type Row, runXcat } from '../xcat/client';
import { groupBy } from '../xcat/references/change';
import { enabledRows, isExpression } from '../xcat/references/rows';
import type { TableCache } from '../xcat/table-cache';
import { cached } from './cache';

/** By TABLE.COLUMN, addresses that the management node must reach: the lowest and the highest of each /24 or /64. */
export type ManagedAddresses = Readonly<Record<string, readonly string[]>>;

/** The columns that name a host to which xCAT connects. It uses a node's further interfaces only if one of these names them. */
const columns = [
  ...['ipmi.bmc', 'openbmc.bmc', 'mp.mpa', 'mpa.mpa', 'ppc.hcp', 'ppchcp.hcp', 'zvm.hcp', 'pdu.node'],
  ...['switch.switch', 'switches.switch', 'nodehm.termserver', 'nodehm.conserver', 'noderes.servicenode'],
  ...['vm.host', 'hypervisor.mgr', 'storage.controller', 'websrv.node', 'hosts.ip', 'nodelist.node'],
];

/** For how many nodes of a column xCAT computes a value, which keeps its database busy; and how many names DNS is asked for. */
const sampleSize = 500;
const resolvingMs = 3000;

/**
 * On the active node. Unless `isFresh`, the result may be an hour old. While xCAT does not answer it is the last one, if any.
 * Never throws.
 */
export function managedAddresses(readTables: TableCache, isFresh: boolean, deadline: Deadline) {
  // Only `check` asks for a fresh result. Unlike the timer, it may take longer than its deadline.
  const limit = () => (isFresh ? afterXcatd(deadline) : deadline);
  return cached<ManagedAddresses | undefined>('managed', (former) => find(readTables, limit).catch(() => former), {
    key: JSON.stringify(virtualAddressesHere().map(({ ip, prefix }) => [ip, prefix])),
    isCurrent: (last) => !isFresh && last !== undefined,
  });
}

async function find(readTables: TableCache, limit: () => Deadline): Promise<ManagedAddresses> {
  const names = sortedUnique(columns.map((column) => column.replace(/\..*/, '')));
  const tables = await readTables(names, limit);
  // A site may define the pair's hosts as nodes. Each may reach its own BMC, or the other's, by a cable of its own.
  const pair = corosyncNodes().map(({ name = '' }) => shortName(name));
  const isOther = (name = '') => !pair.includes(shortName(name));
  const rowsOf = (table: string) => enabledRows(tables, table).filter(({ node }) => isOther(node));
  const entries = parseHosts(readHosts().toLowerCase().split('\n'));
  const hosts = new Map(entries.toReversed().flatMap(({ address, names }) => names.map((name) => [name, address])));
  const virtual = virtualAddressesHere();
  const isNeeded = (ip: string) => !ipProblem(ip) && !virtual.some((one) => sameNetwork(one.ip, ip, one.prefix));
  const addressesIn = async (column: string): Promise<[string, string[]]> => {
    const values = await valuesIn(column, rowsOf, limit());
    const words = sortedUnique(values.flatMap((value) => value.toLowerCase().match(/\w[\w.:-]*/g) ?? []));
    const found = words.filter(isOther).map((word) => hosts.get(word) ?? word);
    // Many nodes have no address yet, and DNS may be slow to say so. The addresses that are known are then compared without them.
    const unknown = column === 'nodelist.node' ? [] : found.filter((word) => !ipFamily(word));
    const resolved = await resolveHosts(sample(unknown), Deadline.in(resolvingMs)).catch(() => []);
    return [column, outermost([...found, ...resolved].filter(isNeeded))];
  };
  return Object.fromEntries((await Promise.all(columns.map(addressesIn))).filter(([, found]) => found.length > 0));
}

/** The plain values in a column, and what xCAT makes of its regular expressions for some of the nodes of each row. */
async function valuesIn(column: string, rowsOf: (table: string) => Row[], deadline: Deadline): Promise<string[]> {
  const [table = '', attribute = ''] = column.split('.');
  const cells = rowsOf(table).map((row) => ({ owner: row.node ?? '', value: row[attribute] ?? '' }));
  const plain = cells.map(({ value }) => value).filter((value) => !isExpression(value));
  if (plain.length === cells.length) return plain;
  const memberships = rowsOf('nodelist').flatMap(({ node = '', groups = '' }) =>
    [node, ...groups.split(',')].map((owner) => ({ owner: owner.trim(), node })),
  );
  const members = groupBy(memberships, ({ owner }) => owner);
  const computed = cells.filter(({ value }) => isExpression(value)).map(({ owner }) => members.get(owner) ?? []);
  const nodes = sample(computed.flatMap((all) => sample(all, sampleSize / 2))).map(({ node }) => node);
  if (nodes.length === 0) return plain;
  const answer = await runXcat('nodels', [nodes.join(','), column], { deadline });
  if (answer.code !== 0) throw new Error(failureText(answer));
  return [...plain, ...(answer.stdout.match(/(?<=^\S+: ).*/gm) ?? [])];
}

/** At most `size` items, at even distances. */
function sample<T>(items: readonly T[], size = sampleSize): T[] {
  const step = Math.ceil(items.length / size);
  return items.filter((_item, at) => at % step === 0);
}

function outermost(addresses: readonly string[]): string[] {
  const byBits = new Map(addresses.map((ip) => [ipAsBits(ip), ip]));
  const blocks = groupBy([...byBits.keys()].sort(), (bits) => bits.slice(0, bits.length === 32 ? 24 : 64));
  return [...blocks.values()].flatMap((all) =>
    [...new Set([all[0], all.at(-1)])].flatMap((bits = '') => byBits.get(bits) ?? []),
  );
}
