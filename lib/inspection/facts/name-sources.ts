import { readTextFile, textLines } from '../../host/files/text-file';
import { readHosts } from '../../host/names/hosts-file';
import { addressesOfName, withoutNameEdits } from '../../host/names/name-service';
import { parseNameservers, resolvFile } from '../../host/names/resolver';
import { staticHostname } from '../../host/names/static-hostname';
import type { NicAddress } from '../../host/network/addresses';
import { isAuthoritative } from '../../host/network/datagrams';
import { sameIp } from '../../host/network/ip-address';
import { askNameServer, askZonePrimary } from '../../host/network/service-requests';
import { listeningSockets } from '../../host/network/sockets';
import { programName } from '../../host/programs/processes';
import { runToEnd } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { hostsWhilePassive } from '../../resources/saved-state/hosts-entries';
import { looksGenerated } from '../../resources/saved-state/makehosts-lines';
import type { NeededName } from './needed-names';

// Finds out which names this host could still resolve once the management node is gone.

/** The resolver of this host, without the changes that xcat-vip makes. */
export interface OwnResolver {
  readonly servers: readonly string[];
  /** Those of them that are this host's named, which runs only while the host is active. */
  readonly ownNamed: readonly string[];
  readonly domains: readonly string[];
}

const resolvedStub = '127.0.0.53';
const answerMs = 5000;

/**
 * `held` are this host's addresses, without the virtual ones. `isNamedIndependent`: a named that runs here is not the management node's.
 * @throws Failure as runOk; system errors.
 */
export async function ownResolver(
  held: readonly NicAddress[],
  isNamedIndependent: boolean,
  deadline: Deadline,
): Promise<OwnResolver> {
  const own = withoutNameEdits(readTextFile(resolvFile) ?? '');
  const upstream = (): string[] => parseNameservers(readTextFile('/run/systemd/resolve/resolv.conf') ?? '');
  const servers = parseNameservers(own).flatMap((server) => (server === resolvedStub ? upstream() : server));
  const local = servers.filter((server) => /^(127\.|::1$)/.test(server) || held.some(({ ip }) => sameIp(ip, server)));
  const sockets = local.length > 0 ? await listeningSockets(deadline) : [];
  const lasting = sockets.filter(
    ({ port, pids }) => port === 53 && (isNamedIndependent || pids.some((pid) => programName(pid) !== 'named')),
  );
  const isServed = (server: string) => lasting.some(({ address }) => ['*', server, `[${server}]`].includes(address));
  const searched = [...own.matchAll(/^(?:search|domain)[ \t]+([^#;\n]*)/gm)].at(-1)?.[1]?.match(/\w[\w.-]*\w/g);
  return {
    servers,
    ownNamed: local.filter((server) => !isServed(server)),
    domains: searched ?? staticHostname()?.match(/(?<=\.).+/) ?? [],
  };
}

/** A needed name that this host could not resolve without the management node. */
export interface DependentName extends NeededName {
  /** What the management node gives for it. Undefined if nothing resolves it. */
  readonly address: string | undefined;
}

/**
 * `ofPair` are the virtual addresses, and those of the other management hosts. A name in this host's own lines of /etc/hosts costs no
 * query. @throws Error if a name server gives no answer; Failure as runToEnd.
 */
export async function dependentNames(
  names: readonly NeededName[],
  { servers, ownNamed, domains }: OwnResolver,
  ofPair: readonly [main: string, ...others: string[]],
  deadline: Deadline,
): Promise<DependentName[]> {
  const isLost = (server: string) => ownNamed.includes(server) || ofPair.some((ip) => sameIp(ip, server));
  const sources = {
    lasting: servers.filter((server) => !isLost(server)),
    lost: [...new Set([ofPair[0], ...servers.filter(isLost)])],
  };
  const hosts = names.length > 0 ? hostsWhilePassive() : '';
  const examine = async (needed: NeededName): Promise<DependentName[]> => {
    const { name, isForOtherHosts } = needed;
    // The other hosts do not get this one's lines of makehosts.
    const own = isForOtherHosts ? withoutGeneratedLines(hosts) : hosts;
    if (addressesOfName(own, name).length > 0) return [];
    const fullNames = [name.replace(/\.$/, ''), ...domains.map((domain) => `${name}.${domain}`)];
    const source = await askServers(fullNames, sources, deadline);
    if (source.isLasting) return [];
    const address = source.address ?? addressesOfName(readHosts(), name)[0];
    if (address !== undefined) return [{ ...needed, address }];
    return isForOtherHosts || (await isResolvedOtherwise(name, deadline)) ? [] : [{ ...needed, address }];
  };
  return (await Promise.all(names.map(examine))).flat();
}

function withoutGeneratedLines(hosts: string): string {
  return textLines(hosts)
    .filter((line) => !looksGenerated(line))
    .join('\n');
}

/** The name servers that outlast the management node, and those that go with it. */
interface Sources {
  readonly lasting: readonly string[];
  readonly lost: readonly string[];
}

interface Answer {
  readonly server: string;
  readonly name: string;
  readonly address: string | undefined;
  readonly isSilent: boolean;
}

async function askServers(
  names: readonly string[],
  { lasting, lost }: Sources,
  deadline: Deadline,
): Promise<{ readonly isLasting: boolean; readonly address?: string | undefined }> {
  const ask = async (server: string, name: string): Promise<Answer> => {
    const answer = await askNameServer(server, name, deadline, answerMs);
    return { server, name, address: Array.isArray(answer) ? answer[0] : undefined, isSilent: answer === 'silent' };
  };
  const askAll = (servers: readonly string[]) =>
    Promise.all(servers.flatMap((server) => names.map((name) => ask(server, name))));
  const [ofLasting, ofLost] = await Promise.all([askAll(lasting), askAll(lost)]);
  const origin = ofLost.find(({ address }) => address !== undefined);
  for (const answer of ofLasting.filter(({ address }) => address !== undefined)) {
    if (!origin || !(await isPassedOn(answer, origin.server, deadline))) return { isLasting: true };
  }
  const silent = ofLasting.find(({ isSilent }) => isSilent);
  if (silent) throw new Error(`the name server at ${silent.server} gives no answer for ${silent.name}`);
  return { isLasting: false, address: origin?.address };
}

/** Whether a server only passes on what the one at `origin` has told it, by a forwarder or a delegation. A secondary has its own copy. */
async function isPassedOn({ server, name }: Answer, origin: string, deadline: Deadline): Promise<boolean> {
  const hasZone = (address: string) => isAuthoritative({ address, port: 53 }, name, deadline.limit(answerMs));
  if ((await hasZone(origin)) !== true || (await hasZone(server)) !== false) return false;
  // The site's own servers may have a zone of the same name.
  const zone = name.replace(/^[^.]*\./, '');
  const [one, other] = await Promise.all([server, origin].map((at) => askZonePrimary(zone, at, deadline, answerMs)));
  return JSON.stringify(one) === JSON.stringify(other);
}

/** By another source of nsswitch.conf, such as LDAP, or with an IPv6 address only. */
async function isResolvedOtherwise(name: string, deadline: Deadline): Promise<boolean> {
  return (await runToEnd('getent', ['ahosts', name], { deadline, timeoutMs: 30_000 })).code === 0;
}
