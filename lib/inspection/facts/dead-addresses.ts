import { readHosts } from '../../host/names/hosts-file';
import { namesOfAddress } from '../../host/names/name-service';
import type { HeldAddress } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ip-address';
import { otherHostAnswering } from '../../host/network/neighbours';
import type { Deadline } from '../../ocf/deadline';
import { readdressedFiles, siteConfigurations } from '../../services/data/site-configuration';
import { siteOf } from '../../xcat/client';
import type { NodeRecord } from '../../xcat/records/node-record';
import type { Addressing } from '../../xcat/references/addressing';
import { bootFilePaths, bootFilesText, findBootFiles } from '../../xcat/references/boot-files';
import { cellTexts } from '../../xcat/references/change';
import { bootServers } from '../../xcat/references/own-servers';
import { exchangedAttributes, type TableRows } from '../../xcat/references/rows';

interface ActiveSite {
  readonly tables: TableRows;
  readonly addressing: Addressing;
  readonly records: readonly NodeRecord[];
  readonly held: readonly HeldAddress[];
  /** The addresses of the cluster's resources. Other checks report one that is stopped. */
  readonly registered: readonly string[];
  /** The paths that move with the management node. */
  readonly shared: readonly string[];
}

/**
 * Finds former addresses of the management node that no host has, and that are still `namedBy` table attributes or files. It looks among
 * those that the set-up has recorded, and those from which nodes boot. Only a host on this node's own link has to answer, so a boot server
 * behind a router counts as alive. @throws Error.
 */
export async function deadAddresses(site: ActiveSite, deadline: Deadline) {
  const { tables, addressing, records, held, registered, shared } = site;
  const bootPlaces = bootFilePaths(tables, shared);
  const configurations = siteConfigurations(siteOf(tables.site ?? [])).filter(({ state }) => state === 'serving');
  const dhcpFiles = configurations.flatMap(({ service, files }) => (service.name === 'dhcpd' ? [...files.keys()] : []));
  const linkOf = (ip: string) => held.find((own) => own.nic !== 'lo' && sameNetwork(own.ip, ip, own.prefix))?.nic;
  const recorded = records.flatMap(({ extraVips = [] }) => extraVips);
  const servers = await bootServers(tables, [...bootPlaces, ...dhcpFiles], addressing, deadline);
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
      ...cellTexts(exchangedAttributes(tables, exchange)),
    ];
    return namedBy.length > 0 ? [{ ip, namedBy }] : [];
  };
  return (await Promise.all([...suspects].map(examine))).flat();
}

/** The first probe is brief, and falls back to ping. The second gives a busy host more time. */
async function answers(ip: string, nic: string | undefined, deadline: Deadline): Promise<boolean> {
  if (nic === undefined) return false;
  const holder = (await otherHostAnswering(ip, nic, deadline)) ?? (await otherHostAnswering(ip, nic, deadline, true));
  if (deadline.passed()) throw new Error(`there was no time to ask for ${ip}`);
  return holder !== undefined;
}
