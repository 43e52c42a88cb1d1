import { isBelow } from '../../../host/files/paths';
import { askNameServer } from '../../../host/network/service-requests';
import { anyThreadIs } from '../../../host/programs/processes';
import { run } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { type Deadline, pollUntil } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { attachedPaths } from '../../../xcat/attached-data';
import type { SiteTable } from '../../../xcat/client';
import { firstExistingConfig, hookCommand, type Service, uncheckedService, unitFields } from '../service';
import { makednsMark, namedConfPaths } from './main-files';
import type { ZoneAnswer } from './zone-query';

const configurations = namedConfPaths({});
/** Red Hat's manual tells sites to add their zones to the second file. */
const files = ['/etc/named.conf', '/etc/named.rfc1912.zones'];
/** Where Debian has sites put listen-on. */
const debianOptions = '/etc/bind/named.conf.options';
/** For this long, a refusal or SERVFAIL may only mean that named is starting or reloading, ms. */
const settlingMs = 8000;
/** How long to wait at most for the zones to load, ms. */
const loadingMs = 2000;
/** How long to wait for a forwarded domain, ms. It ends before awaitAnswer can take a forwarder's silence for a hang of named. */
const forwardingMs = 4000;

export const named: Service = {
  ...unitFields({ debian: ['named', 'bind9'], redHat: ['named'], suse: ['named'], unknown: ['named', 'bind9'] }),
  family: 'network',
  supervisor: 'systemd',
  critical: true,
  tcp: [53],
  udp: [53],
  resolvesNames: true,
  loadedAt,
  // With the `-` prefix, named starts even if the correction fails.
  hooks: () => [`ExecStartPre=-${hookCommand('dns')}`],
  data: {
    // The first directory holds the configuration. The next three are where makedns may put the zones (docs/xcat.md, section 5). The last
    // two are where Red Hat and SUSE keep included files (site.namedincludes).
    directories: ['/etc/bind', '/var/named', '/var/lib/named', '/var/lib/bind', '/etc/named', '/etc/named.d'],
    files,
    // With site.dnsinterfaces, xCAT writes the addresses of its own node there.
    namesNode: configurations,
    accounts: ['bind', 'named'],
  },
  dataAt: (site) => ({
    siteDirectories: site.zoneDirectories ?? [],
    files: [...files, ...unsharedBindConfig(site)],
    namesNode: [...namedConfPaths(site), debianOptions],
  }),
  generator: {
    writes: configurations,
    mainFiles: (_units, site) => firstExistingConfig('named', namedConfPaths(site)),
    before: [['makedns', '-n']],
    unfinishedMark: makednsMark,
    impossibleReason: ({ domain }) =>
      domain === undefined ? 'site.domain is not set, so makedns has nothing to generate' : undefined,
    // makedns fails if named refuses a single name in /etc/hosts, which must not stop the management node.
    runsOnOldConfig: true,
  },
  externalReason: ({ externalDns }) => (externalDns ? 'site.externaldns is set' : undefined),
  afterStart: afterLoading,
  ask: answerProblem,
  hungReason: 'dns-silent',
};

/** The file that site.bindconf names, if it would not move with the management node otherwise. */
export function unsharedBindConfig({ bindConfig }: SiteTable): string[] {
  const shared = [...files, ...(named.data?.directories ?? []), ...attachedPaths().map(({ path }) => path)];
  return bindConfig === undefined || isBelow(bindConfig, shared) ? [] : [bindConfig];
}

async function afterLoading(deadline: Deadline, site: SiteTable): Promise<void> {
  if (site.master === '' || (await answerProblem(site, deadline.within(loadingMs)))) return;
  // Until named has loaded its zones it answers SERVFAIL, and it caches that answer for a second (servfail-ttl).
  await run('rndc', ['flush'], { deadline, timeoutMs: 1000 });
  const { updateVipRecords } = await import('./vip-records.js');
  // named logs an update that it refuses, and serves without it.
  await updateVipRecords(site, deadline).catch(() => undefined);
}

/** Whether the name server at the management node's address answers, asked directly and not through the resolver. */
async function answerProblem(site: SiteTable, deadline: Deadline): Promise<Failure | undefined> {
  const { master, domain = 'localhost' } = site;
  const { queryZoneSoa } = await import('./zone-query.js');
  const settling = deadline.within(settlingMs);
  // On a slow host, loading the zones takes longer.
  const isLoading = () => named.units().some((unit) => unitProcesses(unit).some((pid) => anyThreadIs(pid, 'R')));
  const isFinal = (found: ZoneAnswer) =>
    found === 'served' || found === 'foreign' || found instanceof Error || (settling.passed() && !isLoading());
  const answer = await pollUntil(() => queryZoneSoa(master, domain, deadline.remaining()), isFinal, deadline, 20);
  if (answer instanceof Error) return uncheckedService('named', answer);
  if (answer !== 'served' && answer !== 'foreign') return silenceProblem(answer, master, domain);
  if (answer === 'served') return undefined;
  if (site.domain === undefined) return new Failure('site-changed', 'named runs, but site.domain is not set');
  return forwardingProblem(master, domain, deadline);
}

function silenceProblem(answer: ZoneAnswer, master: string, domain: string): Failure {
  if (answer === 'closed') {
    const notListening = `does not listen on ${master}`;
    return new Failure('dns-silent', `named ${notListening}`).withDetails({ notListening });
  }
  const server = `the name server at ${master}`;
  if (answer !== 'SERVFAIL') return new Failure('dns-silent', `${server} does not answer for ${domain}`);
  return new Failure('dns-silent', `${server} answers SERVFAIL for ${domain}`).withDetails({ symptom: 'servfail' });
}

/** named answers, but has no zone for the domain. That is right if the site has it forward the domain. */
async function forwardingProblem(master: string, domain: string, deadline: Deadline): Promise<Failure | undefined> {
  const answer = await askNameServer(master, domain, deadline, forwardingMs);
  if (Array.isArray(answer)) return undefined;
  if (answer === 'silent') {
    return new Failure(
      'service-waits',
      `named has no zone for ${domain}, and is waiting for another name server to answer for it; check its forwarders and site.domain`,
    ).withDetails({ symptom: 'no-zone' });
  }
  const message = `named runs, but does not serve ${domain}, which site.domain names`;
  return new Failure('site-changed', message).withDetails({ symptom: 'no-zone' });
}

/** A site may have named log to files, so the journal need not show a reload. */
async function loadedAt(deadline: Deadline): Promise<number> {
  const { stdout } = await run('rndc', ['status'], { deadline, timeoutMs: 3000 });
  // The time is cut to whole seconds.
  return Date.parse(/^last configured: (.*)/m.exec(stdout)?.[1] ?? '') + 1000;
}
