import type { Row } from '../database/database';
import { siteValues } from '../database/site';
import { type Interface, withInterfaces, withoutInterfaces } from '../services/hosts-edit';
import { readHostsLines, writeHostsLines } from '../services/hosts-file';
import { networkOf } from '../system/ipv4';
import { work } from '../system/pause';
import type { Context } from './command';
import { expandNoderange, InvalidNoderange } from './noderange';

/** The run time of the real command per node (ms). */
const PER_NODE = 1.9;

type Named = Omit<Interface, 'domain'>;

/** `makehosts [noderange] [-a] [-d] [-l] [-m] [-n] [-o]`: lines in /etc/hosts for the addresses in the tables hosts and nics. */
export async function makeHosts({ args, database, output }: Context): Promise<void> {
  const range = args.find((arg) => !arg.startsWith('-'));
  const has = (letter: string) => args.some((arg) => /^-[a-z]+$/.test(arg) && arg.includes(letter));
  if (has('d') && range === undefined) return;
  try {
    const chosen = range === undefined ? undefined : new Set(await expandNoderange(database, range));
    const rowsOf = async (table: string) =>
      (await database.rows(table)).filter((row) => chosen?.has(row.node ?? '') ?? true);
    const own =
      has('m') && chosen ? (await rowsOf('mac')).flatMap(linkLocal) : (await rowsOf('hosts')).flatMap(ofHostsRow);
    const named = [...own, ...(await rowsOf('nics')).flatMap(ofNicsRow)];
    const [site, networks] = [await siteValues(database), await database.rows('networks')];
    const domainOf = (address: string) =>
      networks.find(({ net, mask }) => mask && networkOf(address, mask) === net)?.domain || (site.get('domain') ?? '');
    const interfaces = named.map((one) => ({ ...one, domain: domainOf(one.address) }));
    work(PER_NODE * interfaces.length);
    const lines = has('n') ? ['127.0.0.1 localhost'] : readHostsLines();
    const longFirst = has('l') || /^(1|yes|enable)$/i.test(site.get('FQDNfirst') ?? '');
    const form = { longFirst, aliasesFirst: has('o'), longAliases: has('a') };
    writeHostsLines(has('d') ? withoutInterfaces(lines, interfaces) : withInterfaces(lines, interfaces, form));
  } catch (error) {
    if (!(error instanceof InvalidNoderange)) throw error;
    output.plainError(error.message);
  }
}

/** In otherinterfaces, a name that begins with a hyphen is a suffix of the node's. */
function ofHostsRow({ node = '', ip, hostnames, otherinterfaces }: Row): Named[] {
  const others = [...settingsOf(otherinterfaces)].map(([name, address]) => ({
    address,
    name: name.startsWith('-') ? node + name : name,
  }));
  return [...(ip ? [{ address: ip, name: node, aliases: hostnames }] : []), ...others];
}

function ofNicsRow({ node = '', nicips, nichostnameprefixes, nichostnamesuffixes, nicaliases }: Row): Named[] {
  return [...settingsOf(nicips)].flatMap(([nic, addresses]) =>
    addresses.split('|').map((address, index) => {
      const [prefix = '', suffix = '', aliases] = [nichostnameprefixes, nichostnamesuffixes, nicaliases].map(
        (column) => settingsOf(column).get(nic)?.split('|')[index],
      );
      return { address, name: prefix || suffix ? prefix + node + suffix : `${node}-${nic}`, aliases };
    }),
  );
}

/** `KEY!VALUE,KEY!VALUE`, or with colons. */
function settingsOf(column: string | undefined): Map<string, string> {
  const pairs = (column ?? '').split(',').map((one) => one.split(one.includes('!') ? '!' : ':'));
  return new Map(pairs.flatMap(([key, value]) => (key && value ? [[key, value] as const] : [])));
}

/** The IPv6 link-local address that follows from the node's MAC (EUI-64). */
function linkLocal({ node = '', mac }: Row): Named[] {
  const [a = '', b, c, d, e, f] = mac?.toLowerCase().match(/[\da-f]{2}/g) ?? [];
  if (f === undefined) return [];
  const groups = [(Number.parseInt(a, 16) ^ 2).toString(16) + b, `${c}ff`, `fe${d}`, e + f];
  return [{ address: `fe80::${groups.join(':')}`, name: node }];
}
