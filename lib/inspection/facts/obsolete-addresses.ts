import { readHosts, shortName } from '../../host/names/hosts-file';
import { namesOfAddress } from '../../host/names/name-service';
import type { NicAddress } from '../../host/network/addresses';
import { isIPv4, sameNetwork } from '../../host/network/ip-address';
import { findDuplicateHost } from '../../host/network/neighbours';
import { failureText, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { daemonConfigs, readdressedFiles } from '../../resources/services/data/daemon-configs';
import { siteOf } from '../../xcat/client';
import type { NodeRecord } from '../../xcat/records/node-record';
import type { Addressing } from '../../xcat/references/addressing';
import { bootFilePaths, bootFilesText, findBootFiles } from '../../xcat/references/boot-files';
import { currentValueTexts } from '../../xcat/references/change';
import { xcatNodes } from '../../xcat/references/noderes-defaults';
import { attributesToReplace, enabledRows, type TableRows } from '../../xcat/references/rows';

interface ActiveSite {
  readonly tables: TableRows;
  readonly addressing: Addressing;
  readonly records: readonly NodeRecord[];
  readonly held: readonly NicAddress[];
  /** The addresses of the cluster's resources. Other checks report one that is stopped. */
  readonly registered: readonly string[];
  /** The paths that move with the management node. */
  readonly shared: readonly string[];
}

/**
 * Finds former addresses of the management node that no host has, and that are still `namedBy` table attributes or files. It looks among
 * those that the set-up has recorded, and those from which nodes boot. Only a host on this node's own link has to answer, so a boot server
 * behind a router counts as alive. A recorded address outside those links `isUnprobed`. @throws Error.
 */
export async function obsoleteAddresses(site: ActiveSite, deadline: Deadline) {
  const { tables, addressing, records, held, registered, shared } = site;
  const bootPlaces = bootFilePaths(tables, shared);
  const configurations = daemonConfigs(siteOf(tables.site ?? [])).filter(({ state }) => state === 'serving');
  const dhcpFiles = configurations.flatMap(({ service, files }) => (service.name === 'dhcpd' ? [...files.keys()] : []));
  const linkOf = (ip: string) => held.find((own) => own.nic !== 'lo' && sameNetwork(own.ip, ip, own.prefix))?.nic;
  const recorded = records.flatMap(({ extraVips = [] }) => extraVips);
  const servers = await bootServerAddresses(tables, [...bootPlaces, ...dhcpFiles], addressing, deadline);
  const known = [...held.map(({ ip }) => ip), ...registered, ...addressing.exchange.keys(), ...addressing.stranded];
  const suspects = new Set([...recorded.map(({ ip }) => ip), ...servers.filter(linkOf)]);

  const examine = async (ip: string) => {
    if (known.includes(ip) || (await answers(ip, linkOf(ip), deadline))) return [];
    const names = [
      ...namesOfAddress(readHosts(), ip),
      ...recorded.flatMap((one) => (one.ip === ip && one.hostname) || []),
    ];
    const isAlive = (name: string) => (addressing.resolved.get(name.toLowerCase()) ?? ip) !== ip;
    // Whatever a replacement would change names the address.
    const words = [ip, ...names.filter((name) => !isAlive(name))];
    const exchange = new Map(words.map((word) => [word.toLowerCase(), addressing.master]));
    const files = await findBootFiles(bootPlaces, exchange, deadline);
    const namedBy = [
      ...configurations.flatMap((one) => [...readdressedFiles(one, exchange).keys()]),
      ...(files.length > 0 ? [bootFilesText(files, tables)] : []),
      ...currentValueTexts(attributesToReplace(tables, exchange)),
    ];
    return namedBy.length > 0 ? [{ ip, namedBy, ...(linkOf(ip) === undefined && { isUnprobed: true }) }] : [];
  };
  return (await Promise.all([...suspects].map(examine))).flat();
}

/** The first probe is brief, and falls back to ping. The second gives a busy host more time. */
async function answers(ip: string, nic: string | undefined, deadline: Deadline): Promise<boolean> {
  if (nic === undefined) return false;
  const holder = (await findDuplicateHost(ip, nic, deadline)) ?? (await findDuplicateHost(ip, nic, deadline, true));
  if (deadline.passed()) throw new Error(`there was no time to probe ${ip}`);
  return holder !== undefined;
}

/** The columns that name the management node or a service node. Name servers, time servers and gateways are often other hosts. */
const columns = { noderes: ['xcatmaster', 'tftpserver'], networks: ['tftpserver', 'dhcpserver'] };

/** The same in boot files and in the configuration of DHCP. Each match is the address. */
const inFiles = String.raw`^[^#]*?\b(xcatd=|XCAT=|MASTER=['"]?|(next-server|server-identifier)[\s":]+)\K\d+(\.\d+){3}`;

/**
 * Returns the addresses from which nodes boot, according to the tables and the files in `places`. Those of xCAT's nodes and service nodes
 * are left out.
 */
export async function bootServerAddresses(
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
  const result = await run('xargs', ['--null', '--no-run-if-empty', 'grep', ...flags, inFiles, '--'], options);
  if (result.code === undefined) throw new Error(failureText({ ...result, command: 'grep', stdout: '' }));
  return result.stdout.split('\n');
}

/** The addresses of all interfaces of the defined nodes, and those by which nodes reach their service nodes. */
function addressesOfNodes(tables: TableRows, addressing: Addressing): Set<string> {
  const nodes = xcatNodes(tables, addressing);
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
