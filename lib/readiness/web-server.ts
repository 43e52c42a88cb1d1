import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Finding, listText, problem, shortListText } from '../findings/finding';
import { anyText, fields, listOf, number, optional, type TypeOf } from '../host/files/json';
import { listDir } from '../host/files/local-file';
import { isBelow, linkTarget } from '../host/files/paths';
import { matching, textLine } from '../host/files/text-validators';
import { readHosts, withoutDomain } from '../host/names/hosts-file';
import { addressesOfName } from '../host/names/name-service';
import { ipFamily, sameIp } from '../host/network/ip-address';
import { acceptsConnections, probeSocket } from '../host/network/service-requests';
import type { Port } from '../host/network/sockets';
import { type ApacheConfiguration, apacheConfiguration, type Directive } from '../host/programs/apache';
import { allVirtualAddresses, type Settings } from '../inspection/facts/settings';
import type { Deadline } from '../ocf/deadline';
import { tryCall } from '../ocf/failure';
import { configuredPaths } from '../xcat/data-paths';
import { enabledRows, type TableRows } from '../xcat/references/rows';

// The web server's configuration stays on each host, and its server does not run on a passive node. So both nodes work out from Apache's
// own listing where it would find the URLs that compute nodes are given. Equal configurations therefore never differ.

const webPortFields = {
  port: number,
  /** The virtual addresses at which a passive node must be configured to listen. */
  addresses: listOf(textLine),
};

export const webRequirementsShape = fields({
  ...webPortFields,
  /** Its ports besides site.httpport, such as 443 for xCAT's REST API. Undefined if no web server runs. */
  otherPorts: optional(listOf(fields(webPortFields))),
  /** `place` is the file, directory or other server that provides the path; undefined if that is unknown. */
  urls: listOf(fields({ path: matching(/^\/\P{Cc}*$/u), place: optional(anyText) })),
});

/** What the active node's web server provides. */
export interface WebRequirements extends TypeOf<typeof webRequirementsShape> {}

const mostUrls = 200;
const mostLinks = 40;
/** A host that accepts a connection within the first time is responsive. The second lets TCP repeat its request three times. */
const promptMs = 3000;
const connectMs = 10_000;

/** On the active node. `program` is Apache's control program. @throws Failure as apacheConfiguration. */
export async function webRequirements(
  program: string,
  port: number,
  settings: Settings,
  tables: TableRows,
  deadline: Deadline,
): Promise<WebRequirements> {
  const configuration = await apacheConfiguration(program, deadline);
  const server = new WebServer(configuration, port, settings);
  const paths = [...(await givenPaths(port, settings, tables)), ...server.pathsToSharedData()];
  // One path stands for all that are served from the shared path of the same name, such as the images below /install.
  const byMapping = new Map<string | undefined, WebRequirements['urls'][number]>();
  for (const path of paths) {
    const place = server.placeOf(path);
    const key = place === resolve(path) && server.isShared(place) ? path.split('/')[1] : path;
    if (!byMapping.has(key)) byMapping.set(key, { path, place });
  }
  const urls = [...byMapping.values()].slice(0, mostUrls);
  // A passive node does not see the part of the configuration that moves with the management node.
  const isComparable = !configuration.files.some((file) => server.isShared(server.followLinks(file)));
  const needed = (one: number) => ({ port: one, addresses: isComparable ? server.addressesAt(one) : [] });
  return {
    ...needed(port),
    otherPorts: server.otherPorts().map(needed),
    urls: isComparable ? urls : urls.map(({ path }) => ({ path })),
  };
}

/** What the active node does with those of the web server's other ports that this passive node blocks. */
export interface BlockedWebPorts {
  /** The ports that are no fault here. */
  readonly closed: number[];
  /** The active node was too slow to test these. Each counts as closed, unless it was a fault in the last test. */
  readonly untested: number[];
}

/**
 * Finds the ports that this passive node blocks and cannot reach on the active node either. Many hosts listen at 443 only because mod_ssl
 * is installed, and their sites need not open it.
 */
export async function portsClosedOnBoth(
  web: WebRequirements | undefined,
  blockedHere: readonly Port[],
  ip: string,
  faultsBefore: readonly Port[],
): Promise<BlockedWebPorts> {
  const isAmong = (ports: readonly Port[], port: number) => ports.some((one) => one.port === port);
  const blocked = (web?.otherPorts ?? []).map(({ port }) => port).filter((port) => isAmong(blockedHere, port));
  if (!web || blocked.length === 0) return { closed: [], untested: [] };
  const [isResponsive, answers] = await Promise.all([
    acceptsConnections(ip, web.port, promptMs),
    Promise.all(blocked.map((port) => probeSocket({ host: ip, port }, undefined, connectMs))),
  ]);
  // A firewall that drops packets is silent too. Only an answer at the main port tells it from a slow host.
  const untested = blocked.filter((_port, index) => answers[index] === 'silent' && !isResponsive);
  const unreached = blocked.filter((_port, index) => answers[index] !== 'answers');
  return { closed: unreached.filter((port) => !(untested.includes(port) && isAmong(faultsBefore, port))), untested };
}

/** What the web server of this passive node would not provide. */
export function webFindings(
  needs: WebRequirements,
  configuration: ApacheConfiguration,
  settings: Settings,
  activeNode: string,
): Finding[] {
  const server = new WebServer(configuration, needs.port, settings);
  const lacking = needs.urls.flatMap(({ path, place }) => {
    const own = server.placeOf(path);
    const isServed = place === undefined || (server.isShared(place) ? own === place : own !== undefined);
    return isServed ? [] : [`${path} from ${place}`];
  });
  const findings: Finding[] = [];
  for (const { port, addresses } of [needs, ...(needs.otherPorts ?? [])]) {
    const deaf = addresses.filter((ip) => !server.listensAt(ip, port));
    if (deaf.length === 0) continue;
    const advice = server.ports().includes(port)
      ? `give its Listen directive no address: Listen ${port}`
      : `add the Listen directive, modules and virtual host that ${activeNode} has for this port`;
    findings.push(problem(`the web server would not listen at ${listText(deaf)}, port ${port}`, advice));
  }
  if (lacking.length > 0) {
    const advice = `add the Alias, link or directory that ${activeNode} has for it`;
    findings.push(problem(`the web server would not serve ${shortListText(lacking, 5)}`, advice));
  }
  return findings;
}

/** The paths of the URLs that xCAT's tables give to compute nodes. xCAT makes one by appending a directory to the server's address. */
async function givenPaths(port: number, settings: Settings, tables: TableRows): Promise<string[]> {
  const directories = (await configuredPaths(async (table) => tables[table] ?? []))
    .filter(({ kind, namedBy }) => kind === 'data' && /^(linuximage\.|site\.(install|tftp)dir)/.test(namedBy))
    .map(({ path }) => `${path}/`);
  const hosts = allVirtualAddresses(settings).flatMap(({ ip, hostname }) => [ip, hostname && withoutDomain(hostname)]);
  const isOurs = (host: string) => /^[$!<]/.test(host) || hosts.includes(host) || hosts.includes(withoutDomain(host));
  const urlPattern = /http:\/\/([^\s/:]+)(?::(\d+))?(\/[^\s,?#"']*)/g;
  const urls = enabledRows(tables, 'linuximage')
    .flatMap((row) => [...Object.values(row).join(' ').matchAll(urlPattern)])
    .flatMap(([, host = '', given = '80', path = '']) => (isOurs(host) && Number(given) === port ? [path] : []));
  return [...directories, ...urls].filter((path) => !/\p{Cc}/u.test(path));
}

/** This host's web server, as it would answer at the virtual address. */
class WebServer {
  private readonly virtual: readonly string[];
  private readonly shared: readonly string[];
  /** Those of the default virtual host, then those of the main server. */
  private readonly directives: readonly Directive[];

  constructor(
    { main, virtualHosts }: ApacheConfiguration,
    private readonly port: number,
    settings: Settings,
  ) {
    const { ip, directory, attachments } = settings;
    this.virtual = allVirtualAddresses(settings).map((one) => one.ip);
    this.shared = [directory, ...attachments.map(({ path }) => path)];
    const matching = virtualHosts.filter(({ addresses }) => addresses.some((one) => this.covers(one, ip, port)));
    const host = matching.find(({ addresses }) => addresses.some((one) => one.startsWith(ip))) ?? matching[0];
    this.directives = [...(host?.directives ?? []), ...main];
  }

  isShared(path: string): boolean {
    return isBelow(path, this.shared);
  }

  ports(): number[] {
    return [...new Set(this.named('listen').map(([address = '']) => Number(address.split(':').at(-1))))];
  }

  /** The further ports at which it listens on a virtual address. */
  otherPorts(): number[] {
    return this.ports().filter((port) => port !== this.port && this.addressesAt(port).length > 0);
  }

  /** The virtual addresses at which it listens on a port. */
  addressesAt(port: number): string[] {
    return this.virtual.filter((ip) => this.listensAt(ip, port));
  }

  listensAt(ip: string, port: number): boolean {
    return this.named('listen').some(([address = '']) => this.covers(address.replace(/^\d+$/, '*:$&'), ip, port));
  }

  /** Where a URL's path leads: to another server, into a shared path, or to a local file that exists. */
  placeOf(path: string): string | undefined {
    const target = this.directives.map((one) => mapped(one, path)).find(Boolean) ?? join(this.documentRoot(), path);
    if (!target.startsWith('/')) return target;
    const place = this.followLinks(target);
    return this.isShared(place) || existsSync(place) ? place : undefined;
  }

  /** The aliases, and the links in the document root, that lead into shared paths. Templates and postscripts may use any of them. */
  pathsToSharedData(): string[] {
    const aliases = this.named('alias').flatMap(([prefix = '', target]) =>
      target && prefix.startsWith('/') ? [prefix] : [],
    );
    const root = this.documentRoot();
    const names = this.isShared(this.followLinks(root)) ? [] : (tryCall(() => listDir(root)) ?? []);
    const paths = [...aliases, ...names.map((name) => `/${name}`)].filter((path) => !/\p{Cc}/u.test(path));
    return paths.filter((path) => this.isShared(this.placeOf(path) ?? ''));
  }

  /** Resolves symbolic links until the path enters a shared one, which only the active node has. */
  followLinks(path: string, links = 0): string {
    const names = resolve(path).split('/').slice(1);
    for (const at of names.keys()) {
      const part = join('/', ...names.slice(0, at + 1));
      if (this.isShared(part) || links > mostLinks) break;
      const target = tryCall(() => linkTarget(part));
      if (target) return this.followLinks(resolve(dirname(part), target, ...names.slice(at + 1)), links + 1);
    }
    return resolve(path);
  }

  private documentRoot(): string {
    return this.named('documentroot')[0]?.[0] ?? '/var/www/html';
  }

  private named(name: string): (readonly string[])[] {
    return this.directives.filter((one) => one.name === name).map(({ words }) => words);
  }

  /** Whether the HOST[:PORT] of a Listen or VirtualHost includes an address. A name that is not in /etc/hosts may be any. */
  private covers(text: string, ip: string, port: number): boolean {
    const [, host = '', given = '*'] = /^\[?(.*?)\]?(?::(\d+|\*))?$/.exec(text) ?? [];
    if (given !== '*' && Number(given) !== port) return false;
    if (['*', '_default_', '::'].includes(host)) return true;
    if (host === '0.0.0.0') return ipFamily(ip) === 4;
    const addresses = ipFamily(host) ? [host] : addressesOfName(readHosts(), host);
    return addresses.length === 0 || addresses.some((address) => sameIp(address, ip));
  }
}

/** What an Alias, Redirect or ProxyPass, or its variant with a pattern, makes of a path. Undefined if it does not apply. */
function mapped({ name, words }: Directive, path: string): string | undefined {
  const [, kind, isPattern] = /^(alias|scriptalias|redirect|proxypass)(match)?$/.exec(name) ?? [];
  const [from, to] = kind === 'redirect' ? words.slice(-2) : words;
  if (!kind || !from || !to || to === '!') return undefined;
  // The target of a redirection is a URL, even if it is written as a path.
  const mark = kind === 'redirect' && to.startsWith('/') ? 'the URL ' : '';
  if (isPattern) {
    const match = tryCall(() => new RegExp(from).exec(path));
    return match ? mark + to.replace(/\$(\d)/g, (_, at) => match[at] ?? '') : undefined;
  }
  const applies = path === from || path.startsWith(from.endsWith('/') ? from : `${from}/`);
  return applies ? mark + to + path.slice(from.length) : undefined;
}
