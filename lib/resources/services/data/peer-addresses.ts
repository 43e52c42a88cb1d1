import { findChild } from '../../../host/files/config-statements';
import { encodeLossless } from '../../../host/files/lossless-text';
import { nicAddresses } from '../../../host/network/addresses';
import { type Network, sameNetwork } from '../../../host/network/ip-address';
import type { ActionContext } from '../../../ocf/agent';
import { corosyncNodes } from '../../../pacemaker/corosync';
import { servedDirectories } from '../../../xcat/directories';
import { networkScriptDirectories, networkScriptName } from '../../../xcat/loaders';
import { type NodeAddress, nodeRecordFile } from '../../../xcat/records/node-record';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { readSavedSite } from '../../saved-state/saved-site';
import type { SavedState } from '../../saved-state/saved-state';
import { virtualAddressesHere } from '../../vip/state';
import type { ServiceName } from '../catalogue';
import { iscSettings } from '../dhcp/isc-conf';
import { isKeaText, keaSettings } from '../dhcp/kea-conf';
import { namedSettings } from '../dns/listen-on';
import type { ServiceData } from '../service';
import { checkNewConfig, dhcpMainConfig, type MainConfig } from './checkers';
import { replaceHostsInText } from './settings';

// Unless its tables say otherwise, xCAT uses the first address of its host as boot, log and time server and as gateway, never the virtual
// address. After a failover those addresses belong to the other host, so they are replaced.

/** The own addresses of other nodes, each with the address that takes its place here. */
export interface PeerReplacements {
  /** The one that serves its network now: the management node's, where that is in it. */
  readonly servers: ServerReplacements;
  /** This host's own one in that network, if it has one. */
  readonly listeners: ServerReplacements;
}

/** How long a takeover waits for a checker, ms. */
const checkMs = 5000;

export const noPeerReplacements: PeerReplacements = { servers: new Map(), listeners: new Map() };

/** The own addresses of all nodes, as their set-up has recorded them. @throws Failure `storage-*`. */
export async function allNodeAddresses({ directory, deadline }: SavedState): Promise<NodeAddress[]> {
  const nodes = corosyncNodes().flatMap(({ name }) => name ?? []);
  const records = await Promise.all(nodes.map((node) => nodeRecordFile(directory, node).read(deadline)));
  return records.flatMap((record) => record?.addresses ?? []);
}

export async function peerReplacements(master: string, savedState: SavedState): Promise<PeerReplacements> {
  if (master === '') return noPeerReplacements;
  const all = (await nicAddresses(savedState.deadline)).map(({ ip }) => ip);
  const others = (await allNodeAddresses(savedState)).filter(({ ip }) => !all.includes(ip));

  const virtual = [master, ...virtualAddressesHere().map(({ ip }) => ip)];
  const own = all.filter((ip) => !virtual.includes(ip));
  return {
    servers: replacementsBySubnet(others, [master, ...all]),
    listeners: replacementsBySubnet(others, [...own, ...virtual]),
  };
}

/** Replaces each of the addresses by the first candidate in its network, if there is one. */
export function replacementsBySubnet(addresses: readonly Network[], candidates: readonly string[]): ServerReplacements {
  return new Map(
    addresses.flatMap(({ ip, prefix }) => {
      const here = candidates.find((candidate) => sameNetwork(candidate, ip, prefix));
      return here === undefined ? [] : [[ip, here]];
    }),
  );
}

/**
 * Returns the discovery boot files that send new nodes to a peer's address. Those for the main network name site.master, and are skipped.
 */
export async function staleDiscoveryFiles(
  { offersDiscovery }: ServiceData,
  master: string,
  servers: ReadonlyMap<string, string>,
  savedState: SavedState,
): Promise<string[]> {
  const { directory, storage } = savedState;
  const elsewhere = [...servers].flatMap(([gone, here]) => (here === master ? [] : ['-e', `xcatd=${gone}:`]));
  if (elsewhere.length === 0 || !offersDiscovery) return [];
  const { tftp } = servedDirectories(await readSavedSite(savedState));
  const places = networkScriptDirectories.map((path) => `${directory}${tftp}/${path}`);
  // Match only the files named after networks: the same directories may hold thousands of per-node files, or links to them.
  const ofNetworks = ['-regextype', 'posix-extended', '-regex', `.*/${networkScriptName}`, '-links', '1'];
  const search = ['-exec', '/bin/grep', '--files-with-matches', '--fixed-strings', ...elsewhere, '{}', '+'];
  const words = ['/usr/bin/find', ...places, '-maxdepth', '1', '-type', 'f', ...ofNetworks, ...search];
  const { stdout } = await storage.run(words);
  return stdout.split('\n').filter(Boolean);
}

/** Edits a file on the shared directory, if it is there. @throws Failure `storage-*`. */
export async function editSharedFile(
  path: string,
  edit: (text: string) => string | Promise<string>,
  { storage }: SavedState,
): Promise<void> {
  const text = (await storage.read(path)) ?? '';
  const changed = await edit(text);
  if (changed !== text) await storage.write(path, changed);
}

/** A configuration file of a service after a move to this host. */
export function readdressConfig(text: string, { servers, listeners }: PeerReplacements, service: ServiceName): string {
  if (service !== 'named') return replaceHostsInText(text, servers, isKeaText(text) ? keaSettings : iscSettings);
  return replaceHostsInText(text, servers, (files) =>
    namedSettings(files, servers, (ip, list) => {
      const here = listeners.get(ip);
      // A list that has both hosts is right on each of them.
      return here && findChild(list, here) ? undefined : here;
    }),
  );
}

/** Like readdressConfig, but keeps the text if the change alone would make the server reject it. Throws system errors. */
export async function readdressIfValid(
  { path, text }: { readonly path: string; readonly text: string },
  hosts: PeerReplacements,
  service: ServiceName,
  { deadline, log }: Pick<ActionContext, 'deadline' | 'log'>,
): Promise<string> {
  const moved = readdressConfig(text, hosts, service);
  const file: MainConfig | undefined = service === 'named' ? { server: service, path } : dhcpMainConfig(path);
  if (moved === text || !file) return moved;
  const rejectionOf = (candidate: string) =>
    checkNewConfig(file, new Map([[path, encodeLossless(candidate).toString('latin1')]]), deadline.within(checkMs));
  const rejection = await rejectionOf(moved);
  if (!rejection || (await rejectionOf(text))) return moved;
  log.warning(
    `${path} keeps the addresses of the other node, because ${file.server} rejects the change: ${rejection.cause}`,
  );
  return text;
}
