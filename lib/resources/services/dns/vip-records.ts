import { hostname } from 'node:os';
import { firstLabel, readHosts } from '../../../host/names/hosts-file';
import { addressesOfName } from '../../../host/names/name-service';
import { staticHostname } from '../../../host/names/static-hostname';
import { isIPv4 } from '../../../host/network/ip-address';
import type { VirtualAddress } from '../../../host/network/virtual-address';
import { failureCause, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { corosyncNodes } from '../../../pacemaker/corosync';
import type { SiteTable } from '../../../xcat/client';
import { readManagementHosts } from '../../../xcat/records/management-hosts';
import { vipState } from '../../vip/state';
import { absoluteName, parseTsigKeys, parseZones, readNamedConf } from './named-conf';

// The DNS records of the management node itself. They are changed by dynamic updates, which leave the rest of a zone alone.

export interface DnsRecord {
  readonly name: string;
  readonly type: string;
  readonly data: string;
}

/** Commands for nsupdate, about one name. */
interface Update {
  readonly name: string;
  readonly commands: readonly string[];
}

const ttl = 86400;

/**
 * Adds records for the virtual addresses, and makes this node the name server of zones that name a former management node, because makedns
 * sends its updates to that server (docs/xcat.md, section 5). Costs one query if nothing has to change. `formerNames` are former host names
 * other than the management hosts'. Returns a message for each failed update. Throws system errors, and as readManagementHosts.
 */
export async function updateVipRecords(
  site: SiteTable,
  deadline: Deadline,
  formerNames: readonly string[] = [],
): Promise<string[]> {
  const { master, domain } = site;
  if (domain === undefined) return [];
  const ask = (questions: readonly string[]) => askNamed(site, questions, deadline);
  const fullName = (name: string) => fullNameIn(domain, name);
  const virtual = vipState
    .all()
    .flatMap(({ address: { ip }, hostname: name, entry = name }) => (entry ? [{ ip, name: fullName(entry) }] : []));
  const own = fullName(firstLabel(hostname()));
  const former = [...formerNames, ...(await hostNames(deadline))].map(firstLabel);
  const xcatZone = absoluteName(domain);

  const existingRecords = await ask([
    ...apexQuestions(xcatZone),
    ...virtual.flatMap(({ ip, name }) => [name, addressType(ip)]),
  ]);
  const updates = virtual
    .filter(({ name }) => !existingRecords.some((record) => record.name === name))
    .flatMap(hostUpdates);
  const isStale = nsTakeoverUpdates(xcatZone, existingRecords, own, former).length > 0;
  if (!isStale) return updates.length > 0 ? send(updates, site, deadline) : [];

  const ip = addressesOfName(readHosts(), firstLabel(own)).find((one) => isIPv4(one) && !one.startsWith('127.'));
  // named refuses a name server without an address.
  const failures = await send([...updates, ...hostUpdates({ name: own, ip: ip ?? master })], site, deadline);
  const replace = (zone: string, apex: readonly DnsRecord[]) => nsTakeoverUpdates(zone, apex, own, former);
  return [...failures, ...(await updateApexes(site, replace, deadline))];
}

/** The names of the management hosts. Of more than two members, another one may be a name server of the site. */
async function hostNames(deadline: Deadline): Promise<string[]> {
  const members = corosyncNodes().flatMap(({ name }) => name ?? []);
  if (members.length <= 2) return members;
  // The first node has no record until the end of its set-up.
  return [staticHostname() ?? [], await readManagementHosts(deadline)].flat();
}

/** Deletes the records that updateVipRecords has added for these addresses. Returns a message for each failed update. */
export function removeVipRecords(
  site: SiteTable,
  addresses: readonly VirtualAddress[],
  deadline: Deadline,
): Promise<string[]> {
  const remove = (name: string, record: string) => ({ name, commands: [`update delete ${name} ${record}`] });
  const updates = addresses.flatMap(({ ip, hostname: short }) => {
    if (short === undefined || site.domain === undefined) return [];
    const name = fullNameIn(site.domain, short);
    return [remove(name, `${addressType(ip)} ${ip}`), ...(isIPv4(ip) ? [remove(reverseName(ip), `PTR ${name}`)] : [])];
  });
  return send(updates, site, deadline);
}

/** Replaces the records of the main virtual address after a change of address or name. Returns a message for each failed update. */
export async function moveVipRecords(site: SiteTable, from: Host, to: Host, deadline: Deadline): Promise<string[]> {
  if (site.domain === undefined) return [];
  // The NS records change first, because named does not delete the address of a host that is still a name server.
  const failures = await updateVipRecords(site, deadline, [from.hostname]);
  const name = fullNameIn(site.domain, to.hostname);
  if (from.ip === to.ip && name === fullNameIn(site.domain, from.hostname)) return failures;
  const add = (owner: string, record: string) => ({ name: owner, commands: [`update add ${owner} ${ttl} ${record}`] });
  failures.push(...(await send([add(name, `A ${to.ip}`), add(reverseName(to.ip), `PTR ${name}`)], site, deadline)));
  if (firstLabel(from.hostname) !== firstLabel(name))
    failures.push(
      ...(await updateApexes(site, (zone, apex) => nsRenameUpdates(zone, apex, from.hostname, name), deadline)),
    );
  return [...failures, ...(await removeVipRecords(site, [from], deadline))];
}

/**
 * Updates the SOA and NS records of all dynamic zones. It reads them anew: every update raises a zone's serial, and named silently ignores
 * an SOA record whose serial is not higher.
 */
async function updateApexes(
  site: SiteTable,
  updatesOf: (zone: string, records: readonly DnsRecord[]) => Update[],
  deadline: Deadline,
): Promise<string[]> {
  const zones = zonesWithKeys(site).flatMap(({ name, key }) => (key ? name : []));
  if (zones.length === 0) return [];
  // xCAT's own zone comes last: until it is updated, each start goes through all zones again.
  const isXcats = (zone: string) => Number(zone === absoluteName(site.domain ?? ''));
  zones.sort((one, other) => isXcats(one) - isXcats(other));
  const apexes = await askNamed(site, zones.flatMap(apexQuestions), deadline);
  return send(
    zones.flatMap((zone) => updatesOf(zone, apexes)),
    site,
    deadline,
  );
}

/** Returns the update that replaces the host name `from` by the full name `to` in a zone's SOA and NS records. */
export function nsRenameUpdates(zone: string, records: readonly DnsRecord[], from: string, to: string): Update[] {
  const isOld = (name: string) => firstLabel(name) === firstLabel(from);
  const [primary = '', contact = '', serial, ...times] = dataOf(records, zone, 'SOA')[0]?.split(/\s+/) ?? [];
  const mailbox = contact.endsWith(`.${primary}`) ? contact.slice(0, -primary.length) + to : contact;
  const soa = [to, mailbox, (Number(serial) + 1) % 2 ** 32, ...times].join(' ');
  const commands = [
    ...(isOld(primary) ? [`update add ${zone} ${ttl} SOA ${soa}`] : []),
    ...dataOf(records, zone, 'NS')
      .filter(isOld)
      .flatMap((name) => [`update add ${zone} ${ttl} NS ${to}`, `update delete ${zone} NS ${name}`]),
  ];
  return commands.length > 0 ? [{ name: zone, commands }] : [];
}

async function askNamed({ master }: SiteTable, questions: readonly string[], deadline: Deadline): Promise<DnsRecord[]> {
  const words = [`@${master}`, '+noall', '+answer', '+norecurse', ...questions];
  return parseDnsRecords((await run('dig', words, { deadline, timeoutMs: 5000 })).stdout);
}

function dataOf(records: readonly DnsRecord[], name: string, type: string): string[] {
  return records.filter((one) => one.name === name && one.type === type).map(({ data }) => data);
}

type Host = { readonly ip: string; readonly hostname: string };

function zonesWithKeys(site: SiteTable): { readonly name: string; readonly key: string | undefined }[] {
  const files = readNamedConf(site);
  const keys = parseTsigKeys(files);
  return parseZones(files).map(({ name, updateKeys }) => ({
    name,
    key: updateKeys.map((key) => keys.get(key)).find(Boolean),
  }));
}

/** Sends each update to the dynamic zone that holds its name, if there is one. Returns a message for each that failed. */
async function send(updates: readonly Update[], site: SiteTable, deadline: Deadline): Promise<string[]> {
  const zones = zonesWithKeys(site);
  const failures: string[] = [];
  for (const { name, commands } of updates) {
    const holding = zones.filter((zone) => `.${name}`.endsWith(`.${zone.name}`));
    const [zone] = holding.sort((one, other) => other.name.length - one.name.length);
    if (!zone?.key) continue;
    const input = [`server ${site.master}`, `zone ${zone.name}`, `key ${zone.key}`, ...commands, 'send', ''].join('\n');
    const result = await run('nsupdate', ['-t', '5'], { deadline, timeoutMs: 5000, input });
    if (result.code !== 0 && !result.stderr.includes('YXDOMAIN')) failures.push(`${name}: ${failureCause(result)}`);
  }
  return failures;
}

/** Returns the update that replaces former management nodes by `own` in a zone's SOA and NS records. Other name servers are kept. */
export function nsTakeoverUpdates(
  zone: string,
  records: readonly DnsRecord[],
  own: string,
  former: readonly string[],
): Update[] {
  const [primary = '', contact, serial, ...times] = dataOf(records, zone, 'SOA')[0]?.split(/\s+/) ?? [];
  // makedns writes the name of its host as primary, and that host's root as contact.
  const isByXcat = contact === `root.${primary}`;
  const isFormer = (name: string) =>
    firstLabel(name) !== firstLabel(own) && (former.includes(firstLabel(name)) || (isByXcat && name === primary));
  const stale = dataOf(records, zone, 'NS').filter(isFormer);
  // Earlier releases could leave a node in the SOA record alone.
  if (stale.length === 0 && !(isFormer(primary) && former.includes(firstLabel(primary)))) return [];
  const soa = [own, isByXcat ? `root.${own}` : contact, (Number(serial) + 1) % 2 ** 32, ...times].join(' ');
  const commands = [
    ...(isFormer(primary) ? [`update add ${zone} ${ttl} SOA ${soa}`] : []),
    ...stale.flatMap((name) => [`update add ${zone} ${ttl} NS ${own}`, `update delete ${zone} NS ${name}`]),
  ];
  return [{ name: zone, commands }];
}

/** Returns updates that add a host's address and PTR records, unless they exist. */
function hostUpdates({ name, ip }: { readonly name: string; readonly ip: string }): Update[] {
  const add = (owner: string, record: string) => ({
    name: owner,
    commands: [`prereq nxdomain ${owner}`, `update add ${owner} ${ttl} ${record}`],
  });
  return [add(name, `${addressType(ip)} ${ip}`), ...(isIPv4(ip) ? [add(reverseName(ip), `PTR ${name}`)] : [])];
}

/** The records that dig or named-checkzone prints. */
export function parseDnsRecords(answer: string): DnsRecord[] {
  const lines = answer.matchAll(/^(\S+)\s+\d+\s+IN\s+(\w+)\s+(.*)$/gm);
  return [...lines].map(([, name = '', type = '', data = '']) => ({
    name: name.toLowerCase(),
    type,
    data: data.toLowerCase(),
  }));
}

function fullNameIn(domain: string, name: string): string {
  return absoluteName(name.includes('.') ? name : `${name}.${domain}`);
}

function reverseName(ip: string): string {
  return `${ip.split('.').reverse().join('.')}.in-addr.arpa.`;
}

function apexQuestions(zone: string): string[] {
  return [zone, 'SOA', zone, 'NS'];
}

function addressType(ip: string): string {
  return isIPv4(ip) ? 'A' : 'AAAA';
}
