import { editStatements } from '../../host/files/config-files';
import { heldAddresses } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ip-address';
import { sharedStorage } from '../../host/storage/storage';
import { corosyncNodes } from '../../pacemaker/corosync';
import type { RoleState } from '../../role-state/role-state';
import { readSavedSite } from '../../role-state/saved-site';
import { virtualAddressesHere } from '../../vip/state';
import { nodeRecordFile } from '../../xcat/records/node-record';
import { replaceServersInText, type ServerReplacements } from '../../xcat/references/replace-servers';
import type { ServiceData } from '../service';

// Unless its tables say otherwise, xCAT uses the first address of its host as boot, log and time server and as gateway, never the virtual
// address. After a failover those addresses belong to the other host, so they are replaced.

/** The own addresses of other nodes, each with the address that takes its place here. */
export interface FormerHosts {
  /** The one that serves its network now: the management node's, where that is in it. */
  readonly servers: ServerReplacements;
  /** This host's own one in that network, if it has one. */
  readonly listeners: ServerReplacements;
}

export const noFormerHosts: FormerHosts = { servers: new Map(), listeners: new Map() };

export async function formerHostsFor(master: string, { directory, deadline }: RoleState): Promise<FormerHosts> {
  if (master === '') return noFormerHosts;
  const nodes = corosyncNodes().flatMap(({ name }) => name ?? []);
  const records = await Promise.all(nodes.map((node) => nodeRecordFile(directory, node).read(deadline)));
  const all = (await heldAddresses(deadline)).map(({ ip }) => ip);
  const others = records.flatMap((record) => record?.addresses ?? []).filter(({ ip }) => !all.includes(ip));
  const replacedBy = (candidates: readonly string[]): ServerReplacements =>
    new Map(
      others.flatMap(({ ip, prefix }) => {
        const here = candidates.find((candidate) => sameNetwork(candidate, ip, prefix));
        return here === undefined ? [] : [[ip, here]];
      }),
    );
  const virtual = [master, ...virtualAddressesHere().map(({ ip }) => ip)];
  const own = all.filter((ip) => !virtual.includes(ip));
  return { servers: replacedBy([master, ...all]), listeners: replacedBy([...own, ...virtual]) };
}

/**
 * Returns the discovery boot files that send new nodes to a peer's address. Those for the main network name site.master, and are skipped.
 */
export async function discoveryFiles(
  { discovery = [] }: ServiceData,
  master: string,
  servers: ReadonlyMap<string, string>,
  roleState: RoleState,
): Promise<string[]> {
  const { directory, deadline } = roleState;
  const elsewhere = [...servers].flatMap(([gone, here]) => (here === master ? [] : ['-e', `xcatd=${gone}:`]));
  if (elsewhere.length === 0 || discovery.length === 0) return [];
  const { tftpDirectory = '/tftpboot' } = await readSavedSite(roleState);
  const places = discovery.map((path) => `${directory}${tftpDirectory}${path.replace(/^\/tftpboot/, '')}`);
  // Match only the files named after networks: the same directories may hold thousands of per-node files.
  const ofNetworks = ['-regextype', 'posix-extended', '-regex', '.*/([0-9.]+_[0-9]+(\\.\\w+)?|[0-9A-Fa-f]{1,7})'];
  const search = ['-exec', '/bin/grep', '--files-with-matches', '--fixed-strings', ...elsewhere, '{}', '+'];
  const words = ['/usr/bin/find', ...places, '-maxdepth', '1', '-type', 'f', ...ofNetworks, ...search];
  const { stdout } = await sharedStorage(directory, deadline).run(words);
  return stdout.split('\n').filter(Boolean);
}

/** Edits a file on the shared directory, if it is there. @throws Failure `storage-*`. */
export async function editShared(
  path: string,
  edit: (text: string) => string,
  { directory, deadline }: RoleState,
): Promise<void> {
  const text = (await sharedStorage(directory, deadline).read(path)) ?? '';
  const changed = edit(text);
  if (changed !== text) await sharedStorage(directory, deadline).write(path, changed);
}

/** The configuration of a service after a move to this host. */
export function afterMove(
  text: string,
  { servers, listeners }: FormerHosts,
  { serversIn, listenersIn }: ServiceData,
): string {
  const moved = withServers(text, servers, serversIn);
  if (!listenersIn) return moved;
  return editStatements(moved, (statements) =>
    statements.replace(listenersIn, (list) => {
      // A list that has both hosts is right on each of them.
      const listed: readonly string[] = list.match(/[\d.]+/g) ?? [];
      return replaceServersInText(list, new Map([...listeners].filter(([, here]) => !listed.includes(here))));
    }),
  );
}

/** Statements that assign addresses to hosts, as opposed to naming servers. */
const ofHosts = /\b(?:fixed-address|range)\s[^;]*|^[ \t]*(?:lease|host)\s+\S+|"(?:ip-address|pool)"\s*:\s*"[^"]*"/;
const keaComment = /"comment"\s*:\s*"(?:[^"\\]|\\.)*"/;

/** A configuration with other servers in place of those that are gone; comments stay. `within`: the parts of the text where servers stand. */
export function withServers(text: string, servers: ServerReplacements, within = /^.+$/gs): string {
  const lowerCase = text.toLowerCase();
  if (![...servers.keys()].some((server) => lowerCase.includes(server))) return text;
  // Kea's DDNS server knows no hosts: its "ip-address" is that of a name server.
  const kept = text.includes('"DhcpDdns"') ? [keaComment] : [keaComment, ofHosts];
  const separator = new RegExp(`(${kept.map(({ source }) => source).join('|')})`, 'm');
  const exchanged = (part: string) =>
    part
      .split(separator)
      .map((piece, index) => (index % 2 ? piece : replaceServersInText(piece, servers)))
      .join('');
  return editStatements(text, (statements) => statements.replace(within, exchanged));
}
