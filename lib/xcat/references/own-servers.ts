import { shortName } from '../../host/names/hosts-file';
import { isIPv4 } from '../../host/network/ip-address';
import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import type { Addressing } from './addressing';
import { nodesOf } from './defaults';
import { enabledRows, type TableRows } from './rows';

// Finds the addresses that stand for the management node. Name servers, time servers and gateways prove nothing: they are often other hosts.

/** The columns that name the management node or a service node. */
const columns = { noderes: ['xcatmaster', 'tftpserver'], networks: ['tftpserver', 'dhcpserver'] };

/** The same in boot files and in the configuration of DHCP. Each match is the address. */
const inFiles = String.raw`^[^#]*?\b(xcatd=|XCAT=|MASTER=['"]?|(next-server|server-identifier)[\s":]+)\K\d+(\.\d+){3}`;

/**
 * Returns the addresses from which nodes boot, according to the tables and the files in `places`. Those of xCAT's nodes and service nodes
 * are left out.
 */
export async function bootServers(
  tables: TableRows,
  places: readonly string[],
  addressing: Addressing,
  deadline: Deadline,
): Promise<string[]> {
  const words = Object.entries(columns).flatMap(([table, names]) =>
    enabledRows(tables, table).flatMap((row) => names.flatMap((name) => row[name]?.split(',') ?? [])),
  );
  const servers = new Set(words.map((word) => addressOf(word, addressing)).concat(await addressesIn(places, deadline)));
  const ofNodes = addressesOfNodes(tables, addressing);
  return [...servers].filter((ip) => isIPv4(ip) && !ofNodes.has(ip));
}

function addressOf(word: string, { resolved }: Addressing): string {
  return resolved.get(word.trim().toLowerCase()) ?? word.trim();
}

async function addressesIn(places: readonly string[], deadline: Deadline): Promise<string[]> {
  const flags = ['--recursive', '--no-filename', '-I', '--devices=skip', '--only-matching', '--perl-regexp'];
  const options = { deadline, timeoutMs: deadline.remaining(), input: places.join('\0') };
  const { stdout } = await run('xargs', ['--null', '--no-run-if-empty', 'grep', ...flags, inFiles, '--'], options);
  return stdout.split('\n');
}

/** The addresses of all interfaces of the defined nodes, and those by which nodes reach their service nodes. */
function addressesOfNodes(tables: TableRows, addressing: Addressing): Set<string> {
  const nodes = nodesOf(tables, addressing);
  const names = new Set(nodes.map(({ name }) => shortName(name)));
  const lists = [
    ...enabledRows(tables, 'hosts').map(({ otherinterfaces }) => otherinterfaces),
    ...enabledRows(tables, 'nics').map(({ nicips }) => nicips),
  ];
  // makehosts names a further interface NODE-SUFFIX.
  const isOfNode = (name: string) => names.has(shortName(name).replace(/-[^-]*$/, ''));
  return new Set([
    ...nodes.flatMap(({ ip }) => ip ?? []),
    ...lists.flatMap((list) => list?.match(/\d+(\.\d+){3}/g) ?? []),
    ...[...addressing.resolved].flatMap(([name, ip]) => (isOfNode(name) ? ip : [])),
    ...nodes
      .filter(({ attribute }) =>
        attribute('servicenode')
          .split(',')
          .some((server) => names.has(shortName(server))),
      )
      .flatMap(({ attribute }) => columns.noderes.map((name) => addressOf(attribute(name), addressing))),
  ]);
}
