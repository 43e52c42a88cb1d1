import { corosyncNodes } from '../../host/corosync';
import { heldAddresses } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ipaddress';
import { onStorage, programOnStorage } from '../../host/storage/storage';
import { readNodeRecord, readShared, storageLimitMs } from '../data/manifest';
import { type Exchange, exchangeText } from '../references/exchange';
import type { RoleState } from '../rolestate/rolestate';
import { readSavedSite } from '../rolestate/saved-site';
import type { ServiceData } from './service';

// xCAT names the first address of its own node as boot, log and time server and as gateway, unless its tables say otherwise, and that is
// never the virtual one. On the next management node those servers are gone.

/** The own addresses of other nodes, each with the address here that serves its network now: the management node's, where that is in it. */
export async function serversFor(
  master: string,
  { directory, deadline }: RoleState,
): Promise<ReadonlyMap<string, string>> {
  const nodes = corosyncNodes().flatMap(({ name }) => name ?? []);
  const records = await Promise.all(nodes.map((node) => readNodeRecord(directory, node, deadline)));
  const all = (await heldAddresses(deadline)).map(({ ip }) => ip);
  const others = records.flatMap((record) => record?.addresses ?? []).filter(({ ip }) => !all.includes(ip));
  const pairs = others.map(
    ({ ip, prefix }) => [ip, [master, ...all].find((own) => sameNetwork(own, ip, prefix))] as const,
  );
  return new Map(pairs.flatMap(([ip, own]) => (own === undefined ? [] : [[ip, own]])));
}

/** The files that send new nodes to one of those servers. In the management node's own network they name site.master. */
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
  // Called after networks: beside them, thousands of nodes may have files of their own.
  const ofNetworks = ['-regextype', 'posix-extended', '-regex', '.*/([0-9.]+_[0-9]+(\\.\\w+)?|[0-9A-Fa-f]{1,7})'];
  const search = ['-exec', '/bin/grep', '--files-with-matches', '--fixed-strings', ...elsewhere, '{}', '+'];
  const words = ['/usr/bin/find', ...places, '-maxdepth', '1', '-type', 'f', ...ofNetworks, ...search];
  const { stdout } = await programOnStorage(directory, words, deadline, storageLimitMs);
  return stdout.split('\n').filter(Boolean);
}

export async function exchangeServers(
  path: string,
  servers: ReadonlyMap<string, string>,
  { directory, deadline }: RoleState,
  within?: RegExp,
): Promise<void> {
  const text = (await readShared(directory, path, deadline)) ?? '';
  const changed = withServers(text, servers, within);
  if (changed !== text) await onStorage(directory, { op: 'write', path, text: changed }, deadline, storageLimitMs);
}

/** Statements about the addresses of hosts, not about who serves them. */
const ofHosts = /(\b(?:fixed-address|range)\s[^;]*|^[ \t]*(?:lease|host)\s+\S+|"(?:ip-address|pool)"\s*:\s*"[^"]*")/m;

/** A configuration with other servers in place of those that are gone. `within`: the parts of the text where servers stand. */
export function withServers(text: string, servers: Exchange, within = /^.+$/gs): string {
  const lowerCase = text.toLowerCase();
  if (![...servers.keys()].some((server) => lowerCase.includes(server))) return text;
  // Kea's DDNS server knows no hosts: its "ip-address" is that of a name server.
  const hasHosts = !text.includes('"DhcpDdns"');
  return text.replace(within, (part) =>
    (hasHosts ? part.split(ofHosts) : [part])
      .map((piece, index) => (index % 2 ? piece : exchangeText(piece, servers)))
      .join(''),
  );
}
