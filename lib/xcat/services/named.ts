import { hostname } from 'node:os';
import { replaceFile } from '../../host/files/atomicfile';
import { readLocalFile } from '../../host/files/localfile';
import { isBelow } from '../../host/files/paths';
import { isHostnameFixed } from '../../host/names/hostname';
import type { HeldAddress } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ipaddress';
import { askNameServer } from '../../host/network/talk';
import { run } from '../../host/programs/run';
import { restartUnit } from '../../host/programs/units';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Site } from '../client';
import { standingAttachments } from '../data/attached';
import { virtualAddressesHere } from '../vip/state';
import { isOfXcat, runBy, type Service } from './service';

const configurations = ['/etc/named.conf', '/etc/bind/named.conf'];
const files = ['/etc/named.conf'];
const answerLimitMs = 8000;
/** How long to wait at most for the zones to load, ms. */
const loadingMs = 2000;

export const named: Service = {
  ...runBy({ debian: ['named', 'bind9'], redHat: ['named'], suse: ['named'], unknown: ['named', 'bind9'] }),
  family: 'network',
  supervisor: 'systemd',
  critical: true,
  tcp: [53],
  udp: [53],
  data: {
    // The first is the configuration; the zones are where makedns looks for a place (docs/xcat.md, section 5). The last ones are where
    // Red Hat and SUSE keep what it includes (site.namedincludes).
    directories: ['/etc/bind', '/var/named', '/var/lib/named', '/var/lib/bind', '/etc/named', '/etc/named.d'],
    files,
    // With site.dnsinterfaces, xCAT writes the addresses of its own node there. Other lists of hosts are an administrator's.
    namesNode: configurations,
    serversIn: /\blisten-on \{[^}]*\}/g,
    accounts: ['bind', 'named'],
  },
  dataAt: (site) => ({
    siteDirectories: site.zoneDirectories ?? [],
    files: [...files, ...unsharedBindConfig(site)],
    namesNode: configurationsAt(site),
  }),
  making: {
    writes: configurations,
    before: [['makedns', '-n']],
    renewal: [['makedns']],
    beforeRenewal: async (deadline, site) => {
      await listenAt(site, deadline);
      await nameZoneServer(deadline, site);
    },
    isMade: (site) => configurationsAt(site).some((path) => isOfXcat(readLocalFile(path) ?? '')),
    impossible: ({ domain }) =>
      domain === undefined ? 'site.domain is not set, so makedns has nothing to generate' : undefined,
    // makedns fails on a single invalid name in /etc/hosts, which must not stop the management node.
    runsUnmade: true,
  },
  elsewhere: ({ externalDns }) => (externalDns ? 'site.externaldns is set' : undefined),
  finish: forgetFailures,
  ask: answerProblem,
};

/** The files that makedns may have written. */
function configurationsAt({ bindConfig }: Site): string[] {
  return bindConfig === undefined ? configurations : [bindConfig];
}

/** The file that site.bindconf names, if it would not move with the management node otherwise. */
export function unsharedBindConfig({ bindConfig }: Site): string[] {
  const shared = [...files, ...(named.data?.directories ?? []), ...standingAttachments().map(({ path }) => path)];
  return bindConfig === undefined || isBelow(bindConfig, shared) ? [] : [bindConfig];
}

/**
 * With site.dnsinterfaces, the configuration lists the addresses that the node had when xCAT made it. makedns renews the list, and first
 * sends its changes to the address that is not in it yet.
 */
async function listenAt(site: Site, deadline: Deadline): Promise<void> {
  const { master } = site;
  for (const path of configurationsAt(site)) {
    const text = readLocalFile(path) ?? '';
    const [list] = /\blisten-on \{[^}]*\}/.exec(text) ?? [];
    if (list === undefined || !isOfXcat(text)) continue;
    const missing = unlistedAddresses(list, master, virtualAddressesHere());
    if (missing.length === 0) continue;
    const lines = missing.map((ip) => `\n\t\t${ip};`).join('');
    await replaceFile(path, text.replace(list, list.replace('{', `{${lines}`)), 0o640);
    for (const unit of named.units().slice(0, 1)) await restartUnit(unit, deadline);
  }
}

/** The virtual addresses that a listen-on list lacks: the main one, and the others in networks where named listens. */
export function unlistedAddresses(list: string, master: string, virtual: readonly HeldAddress[]): string[] {
  const listed: readonly string[] = list.match(/[\d.]+(?=;)/g) ?? [];
  const served = virtual.filter(({ ip, prefix }) => listed.some((other) => sameNetwork(other, ip, prefix)));
  return [...new Set([master, ...served.map(({ ip }) => ip)])].filter((ip) => !listed.includes(ip));
}

/**
 * makedns sends its changes to the name server that a zone itself names (docs/xcat.md, section 5). Zones made under the virtual address
 * name the management node that is gone: here they get this node's name instead, and keep their dynamic updates. Never throws.
 */
async function nameZoneServer(deadline: Deadline, site: Site): Promise<void> {
  const { master, domain = '' } = site;
  const text =
    configurationsAt(site)
      .map((path) => readLocalFile(path) ?? '')
      .find(isOfXcat) ?? '';
  // Before xCAT 2.18 its name has no quotes, and since then site.dhcpomapikeyname can change it.
  const [, key = 'xcat_key'] = /\ballow-update \{\s*key "?([\w.-]+)"?;/.exec(text) ?? [];
  const keys = text.matchAll(/^key "?([\w.-]+)"? \{\s*algorithm ([\w-]+);\s*secret "([^"]+)"/gm);
  const [, , algorithm, secret] = [...keys].find(([, name]) => name === key) ?? [];
  if (secret === undefined) return;
  const own = `${hostname().split('.')[0]}.${domain}.`;
  const limit = { deadline, timeoutMs: 5000 };
  for (const [, zone = ''] of text.matchAll(/^zone "([^"]+)" in \{\s*type master;/gim)) {
    const { stdout } = await run('dig', ['+short', `@${master}`, zone, 'NS'], limit);
    const others = stdout.split('\n').filter((name) => /^[\w.-]+\.$/.test(name) && name !== own);
    if (others.length === 0) continue;
    const changes = [`update add ${zone} 86400 NS ${own}`, ...others.map((name) => `update delete ${zone} NS ${name}`)];
    const input = [`server ${master}`, `zone ${zone}`, `key ${algorithm}:${key} ${secret}`, ...changes, 'send', ''];
    await run('nsupdate', ['-t', '5'], { ...limit, input: input.join('\n') });
  }
}

/**
 * Until named has loaded its zones it answers SERVFAIL, and it caches that answer for a second (servfail-ttl). At a site with constant
 * queries each start would take that second longer.
 */
async function forgetFailures(deadline: Deadline, site: Site): Promise<void> {
  if (site.master === '' || (await answerProblem(site, deadline, loadingMs))) return;
  // Zones made on another node name that one, where host names stay.
  if (isHostnameFixed()) await nameZoneServer(deadline, site);
  await run('rndc', ['flush'], { deadline, timeoutMs: 1000 });
}

/** Whether the name server at the management node's address answers, asked directly and not through the resolver. */
async function answerProblem(
  { master, domain = 'localhost' }: Site,
  deadline: Deadline,
  limitMs = answerLimitMs,
): Promise<Failure | undefined> {
  const answers = async () => (await askNameServer(master, domain, deadline)) !== undefined;
  if (await waitUntil(answers, deadline.within(limitMs), 20)) return undefined;
  return new Failure('dns-silent', `the name server at ${master} does not answer for ${domain}`);
}
