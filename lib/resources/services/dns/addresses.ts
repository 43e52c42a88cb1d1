import {
  type ConfigFiles,
  changedFiles,
  editedFiles,
  statementsOf,
  writeConfigFiles,
} from '../../../host/files/config-files';
import { findBlocks, findChild, type Statement, statementText } from '../../../host/files/config-statements';
import { type Edit, insertAfter, unquoted } from '../../../host/files/config-tokens';
import { lineWords } from '../../../host/files/text-file';
import { namesInLine, readHosts } from '../../../host/names/hosts-file';
import { nicAddresses } from '../../../host/network/addresses';
import { coversNetwork, findNetworkOf, isIPv4, type Network } from '../../../host/network/ip-address';
import { runForOutput } from '../../../host/programs/run';
import { Deadline } from '../../../ocf/deadline';
import type { SiteTable } from '../../../xcat/client';
import { virtualAddressesHere } from '../../vip/state';
import { checkNewConfig } from '../data/checkers';
import { parseInterfaceEntries } from '../dhcp/interfaces';
import { startedState } from '../started-services';
import { dedupeListeners, missingListeners, sourceOptions } from './listen-on';
import { parseBindNetwork, readNamedConf } from './named-conf';

// named sends from the host's own address, but secondaries, primaries and forwarders know the management node by a virtual one. xCAT has no
// setting for that, and makedns -n discards every edit. So systemd runs this correction whenever named starts (see named.ts).
//
// The source address is set in named's configuration, because a route's `src` would also bind the host's own connections to a virtual
// address, and NAT needs connection tracking.

type DnsSettings = Pick<SiteTable, 'bindConfig' | 'dnsInterfaces'>;

/** Where the kernel sends packets for a network. */
export interface KernelRoute extends Network {
  /** An address in the network that they leave through. */
  readonly via: string;
}

/** The comment that follows each statement that xcatha adds. */
const mark = '/* xcatha */';

/**
 * Returns the files that must change for named to listen on the virtual addresses and send from them. With no addresses, earlier additions
 * are removed. `chosen` are the virtual addresses on the interfaces of site.dnsinterfaces.
 */
export function namedConfigForVips(
  original: ConfigFiles,
  virtual: readonly Network[],
  routes: readonly KernelRoute[],
  chosen: readonly Network[] = [],
): ConfigFiles {
  const files = withoutAdditions(original);
  const ipv4 = virtual.filter(({ ip }) => isIPv4(ip));
  const statements = statementsOf(files);
  const [options] = findBlocks(statements, 'options');
  const sourceOf = ({ via }: KernelRoute) => findNetworkOf(via, ipv4)?.ip;
  /** The options that the site has not set itself, globally or in `server`. */
  const sources = (address: string, server: Statement | undefined) =>
    sourceOptions
      .filter((option) => !findChild(options, option) && !findChild(server, option))
      .map((option) => `${option}${option === 'query-source' ? ' address' : ''} ${address};`);

  // named uses only the most specific server statement. So the site's own get the options too, and ours repeat those that they hide.
  const servers = findBlocks(statements, 'server').map((block) => ({
    block,
    ...parseBindNetwork(block.values.map(unquoted).join('')),
  }));
  const inServers = servers.flatMap((server) => {
    const route = mostSpecific(routes, server);
    const source = route && sourceOf(route);
    return prepended(server.block, source ? sources(source, server.block) : []);
  });
  const outsideViews = servers.filter(({ block }) => !block.parent);
  const newServers = routes
    .filter((route) => routes.some((outer) => sourceOf(outer) && coversNetwork(outer, route)))
    .flatMap((route) => {
      const hidden = mostSpecific(outsideViews, route);
      const added = sources(sourceOf(route) ?? '*', hidden?.block);
      if (hidden?.prefix === route.prefix || added.length === 0) return [];
      const repeated = hidden?.block.body.filter(({ keyword }) => keyword !== 'include').map(statementText) ?? [];
      return `server ${route.ip}/${route.prefix} { ${[...added, ...repeated].join(' ')} }; ${mark}\n`;
    });
  const inLists = findBlocks(statements, 'listen-on').flatMap((list) => [
    ...prepended(list, missingListeners(list, ipv4, chosen)),
    ...dedupeListeners(list, ipv4, files),
  ]);
  const edited = new Map(editedFiles(files, [...inServers, ...inLists]));
  const [main] = edited;
  if (main && newServers.length > 0) edited.set(main[0], main[1].replace(/\n?$/, '\n') + newServers.join(''));
  return changedFiles(original, edited);
}

/** Inserts marked entries at the beginning of a block. */
function prepended({ open }: Statement, entries: readonly string[]): Edit[] {
  return open ? [insertAfter(open, entries.map((entry) => ` ${entry} ${mark}`).join(''))] : [];
}

function withoutAdditions(files: ConfigFiles): ConfigFiles {
  const removals = statementsOf(files).flatMap(({ first, keyword, last, open }) => {
    if (keyword !== 'server' && !sourceOptions.includes(keyword) && !isIPv4(keyword)) return [];
    const content = files.get(first.path) ?? '';
    const ending = open ? /\s*\/\* xcatha \*\/(\r?\n)?/y : /\s*\/\* xcatha \*\//y;
    ending.lastIndex = last?.end ?? content.length;
    if (!ending.test(content)) return [];
    return {
      ...first,
      start: first.start - (content[first.start - 1] === ' ' ? 1 : 0),
      end: ending.lastIndex,
      text: '',
    };
  });
  return editedFiles(files, removals);
}

/** The interfaces that makedns would have named listen on, on a host with these addresses and this /etc/hosts. */
export function makednsInterfaces(attribute: string, own: readonly string[], hosts: string): readonly string[] {
  const ownLines = hosts.split('\n').filter((line) => own.includes(lineWords(line)[0] ?? ''));
  const names = [...own, ...ownLines.flatMap(namesInLine)];
  const entries = parseInterfaceEntries(attribute);
  return entries.find(({ whose }) => whose === undefined || names.includes(whose.toLowerCase()))?.names ?? [];
}

function mostSpecific<T extends Network>(networks: readonly T[], inner: Network): T | undefined {
  return networks.filter((outer) => coversNetwork(outer, inner)).sort((one, other) => other.prefix - one.prefix)[0];
}

/** The routes in the output of `ip -json -4 route`, with the loopback network. Of several for one network the kernel lists the best first. */
export function parseIpRoutes(json: string): KernelRoute[] {
  const listed: { dst: string; gateway?: string; prefsrc?: string }[] = JSON.parse(json);
  return [...listed, { dst: '127.0.0.0/8' }]
    .filter(({ dst }, index, all) => all.findIndex((other) => other.dst === dst) === index)
    .map(({ dst, gateway, prefsrc }) => {
      const network = parseBindNetwork(dst === 'default' ? '0/0' : dst);
      return { ...network, via: prefsrc ?? gateway ?? network.ip };
    });
}

/** Returns the files that `correctDnsConfiguration` would write. @throws Failure as runForOutput; system errors. */
export async function dnsCorrections(site: DnsSettings, deadline: Deadline): Promise<ConfigFiles> {
  const routes = await runForOutput('ip', ['-json', '-4', 'route'], { deadline, timeoutMs: 5000 });
  const virtual = virtualAddressesHere();
  let nics: readonly string[] = [];
  if (site.dnsInterfaces && virtual.length > 1) {
    const own = (await nicAddresses(deadline)).map(({ ip }) => ip);
    nics = makednsInterfaces(site.dnsInterfaces, own, readHosts());
  }
  const chosen = virtual.filter(({ nic }) => nics.includes(nic));
  return namedConfigForVips(readNamedConf(site), virtual, parseIpRoutes(routes), chosen);
}

/**
 * Adapts named's configuration to the virtual addresses on this node. Returns lines for the log. @throws Failure as runOk; system errors.
 */
export async function correctDnsConfiguration(site: DnsSettings, deadline: Deadline): Promise<string[]> {
  const corrected = await dnsCorrections(site, deadline);
  if (corrected.size === 0) return [];
  const [main = ''] = readNamedConf(site).keys();
  const rejection = await checkNewConfig({ server: 'named', path: main }, corrected, deadline);
  if (rejection) return [`${main} is left as it is, without the virtual addresses: ${rejection.cause}`];
  await writeConfigFiles(corrected);
  return [...corrected.keys()].map((path) => `updated the virtual addresses in ${path}`);
}

/** Run by named's unit as ExecStartPre. */
export function correctRunningDns(): Promise<string[]> {
  return correctDnsConfiguration(startedState.all()[0]?.site ?? {}, Deadline.in(10_000));
}
