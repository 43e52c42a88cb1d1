import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { parseNameservers, resolvFile } from '../../host/names/resolver';
import type { NicAddress } from '../../host/network/addresses';
import { sameIp } from '../../host/network/ip-address';
import { askNameServer, askZonePrimary, type PrimaryAnswer } from '../../host/network/service-requests';
import { listeningSockets } from '../../host/network/sockets';
import { commandLine, programName } from '../../host/programs/processes';
import { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import { wordsOf } from '../../ocf/parameters';
import { parseForwarders, readNamedConf } from '../../resources/services/dns/named-conf';
import { startedState } from '../../resources/services/started-services';
import { isRowEnabled, type SiteTable } from '../../xcat/client';
import { readLocalTable } from './local-xcat';

/** What queries on the active node show. */
export interface DnsQueryFacts {
  readonly domain: string;
  /** The host's resolver gets named's answer for the domain. */
  readonly reachesNamed: boolean;
  /** The forwarders on this host that pass named's queries back to it. */
  readonly loops: readonly string[];
}

export const dnsLoopRemedy =
  "put your site's name servers in its place, in site.forwarders and in named.conf, and run rndc reconfig; or for a dnsmasq, put no-resolv and server= lines into /etc/dnsmasq.conf on both hosts, and restart it";

/** How long to wait for an answer that a healthy node gives. On a loaded host it can take seconds. */
const patienceMs = 15_000;
/** A query that ends sooner has not waited for a silent server. */
const promptMs = 2000;

/** Undefined if no name server at `ip` serves xCAT's domain. @throws Failure `timeout`; Error if the cluster's named fails. */
export async function dnsQueryFacts(
  ip: string,
  site: SiteTable,
  held: readonly NicAddress[],
  deadline: Deadline,
): Promise<DnsQueryFacts | undefined> {
  const { domain } = site;
  const primary = domain && (await primaryOfNamed(ip, domain, deadline));
  if (!primary) return undefined;
  const zone = { ip, domain, primary };
  const isHere = (address: string) => /^(127\.|::1$)/.test(address) || held.some((one) => sameIp(one.ip, address));
  const loops = await findLoops(zone, parseForwarders(readNamedConf(site)).filter(isHere), deadline);
  const reachesNamed = await resolverReachesNamed(zone, deadline);
  return { domain, reachesNamed, loops };
}

/** xCAT's domain as named serves it at `ip`. Another server that names the same `primary` has its answer from named. */
interface ServedZone {
  readonly ip: string;
  readonly domain: string;
  readonly primary: string;
}

/** The primary server of the domain according to the name server at `ip`. Returns undefined and throws as dnsQueryFacts. */
async function primaryOfNamed(ip: string, domain: string, deadline: Deadline): Promise<string | undefined> {
  const ask = () => askZonePrimary(domain, ip, deadline, patienceMs);
  const first = await ask();
  if (typeof first === 'object') return first.primary;
  if (deadline.passed()) throw unfinishedQueries(domain);
  const isExpected = startedState.all().some(({ services }) => services.some(({ name }) => name === 'named'));
  if (!isExpected) return undefined;
  if (!Array.isArray(await askNameServer(ip, domain, deadline)))
    throw new Error(`the name server at ${ip} gives no answer for ${domain}, see services-running`);
  // Either it has no such zone, or it has only now begun to answer.
  const second = await ask();
  if (second === 'silent') throw unfinishedQueries(domain);
  return second === 'refused' ? undefined : second.primary;
}

/** The forwarders that pass named's queries back to it. These queries get little time, because a loop shows as a delay. */
async function findLoops(zone: ServedZone, forwarders: readonly string[], deadline: Deadline): Promise<string[]> {
  // dnsmasq prefers whichever of its servers has been the fastest, so a query shows this loop only now and then.
  const isListed = parseNameservers(readLocalFile(resolvFile) ?? '').includes(zone.ip);
  const loops = isListed ? await resolvConfReaders(forwarders, deadline) : [];
  for (const forwarder of forwarders.filter((one) => !loops.includes(one))) {
    if (!(await forwarderReachesNamed(zone, forwarder, deadline))) continue;
    // A forwarder may send only the cluster's names back. Then it still answers for a name outside, which is new so that no cache has it.
    const outside = `xcatha-${randomUUID().slice(0, 8)}.test`;
    if (Array.isArray(await askNameServer(forwarder, outside, deadline))) continue;
    await requireNamed(zone, deadline, promptMs);
    loops.push(forwarder);
  }
  return loops;
}

/**
 * Whether a forwarder gives named's answer. If it is silent although both it and named answer other queries, it has asked another server.
 * @throws Failure `timeout` if one of the two does not.
 */
async function forwarderReachesNamed(zone: ServedZone, forwarder: string, deadline: Deadline): Promise<boolean> {
  const first = await askZonePrimary(zone.domain, forwarder, deadline);
  if (first !== 'silent') return isFromNamed(first, zone);
  await requireNamed(zone, deadline, patienceMs);
  // A forwarder knows this name without asking another server.
  if ((await askNameServer(forwarder, 'localhost', deadline, patienceMs)) === 'silent')
    throw new Failure('timeout', `named's forwarder at ${forwarder} has not answered in time`);
  const second = await askZonePrimary(zone.domain, forwarder, deadline);
  if (second === 'silent') await requireNamed(zone, deadline, promptMs);
  return isFromNamed(second, zone);
}

/** Whether the servers of /etc/resolv.conf give named's answer. */
async function resolverReachesNamed(zone: ServedZone, deadline: Deadline): Promise<boolean> {
  const ask = async (limitMs: number) => {
    const isReached = isFromNamed(await askZonePrimary(zone.domain, undefined, deadline, limitMs), zone);
    if (!isReached) await requireNamed(zone, deadline, promptMs);
    return isReached;
  };
  const promptly = Deadline.in(promptMs);
  if (await ask(patienceMs)) return true;
  // named may only just have resumed after a pause, in which the resolver gave up or turned to its next server.
  return promptly.passed() && ask(promptMs);
}

/** Another server's missing answer means something only while named itself answers. @throws Failure `timeout` otherwise. */
async function requireNamed(zone: ServedZone, deadline: Deadline, limitMs: number): Promise<void> {
  const answer = await askZonePrimary(zone.domain, zone.ip, deadline, limitMs);
  if (!isFromNamed(answer, zone)) throw unfinishedQueries(zone.domain);
}

function isFromNamed(answer: PrimaryAnswer, { primary }: ServedZone): boolean {
  return typeof answer === 'object' && answer.primary === primary;
}

function unfinishedQueries(domain: string): Failure {
  return new Failure('timeout', `the queries for ${domain} did not finish in time`);
}

/**
 * Warns of the loops that will begin once /etc/resolv.conf lists the virtual address. If named's configuration is not kept, makedns will
 * take the forwarders from the site table. @throws Failure as runOk.
 */
export async function dnsLoopWarnings(site: SiteTable, keepsNamedConf: boolean, deadline: Deadline): Promise<string[]> {
  if (site.externalDns) return [];
  const rows = keepsNamedConf ? [] : await readLocalTable('site', deadline).catch(() => []);
  const ofTable = wordsOf(rows.filter(isRowEnabled).find(({ key }) => key === 'forwarders')?.value);
  return (await resolvConfReaders(keepsNamedConf ? parseForwarders(readNamedConf(site)) : ofTable, deadline)).map(
    (forwarder) =>
      `named forwards to the dnsmasq at ${forwarder}, which will find the virtual address in ${resolvFile} and forward back, so queries for outside names can time out; ${dnsLoopRemedy}`,
  );
}

/** The loopback addresses among `forwarders` at which a dnsmasq takes its servers from /etc/resolv.conf. @throws Failure as runOk. */
async function resolvConfReaders(forwarders: readonly string[], deadline: Deadline): Promise<string[]> {
  const local = forwarders.filter((address) => /^(127\.|::1$)/.test(address));
  if (local.length === 0) return [];
  const sockets = (await listeningSockets(deadline)).filter(({ protocol, port }) => protocol === 'udp' && port === 53);
  return local.filter((forwarder) => {
    const exact = sockets.filter(({ address }) => [forwarder, `[${forwarder}]`].includes(address));
    const pids = (exact.length > 0 ? exact : sockets.filter(({ address }) => address === '*')).flatMap(
      ({ pids }) => pids,
    );
    return pids.some((pid) => programName(pid) === 'dnsmasq' && readsResolvConf(pid));
  });
}

/** dnsmasq cannot print its settings. NetworkManager starts it with --no-resolv, and Debian's resolvconf with a file of its own. */
function readsResolvConf(pid: number): boolean {
  const files = ['/etc/dnsmasq.conf', ...listDir('/etc/dnsmasq.d').map((name) => join('/etc/dnsmasq.d', name))];
  const options = commandLine(pid).replaceAll(' -R', ' --no-resolv').replace(/ -r ?/g, ' --resolv-file=').split(' --');
  const settings = [...options, ...files.map((file) => tryCall(() => readLocalFile(file), 'EISDIR'))].join('\n');
  const named = [...settings.matchAll(/^\s*resolv-file\s*[= ]\s*(\S+)/gm)].map(([, file]) => file);
  return !/^\s*no-resolv\b/m.test(settings) && (named.length === 0 || named.includes(resolvFile));
}
