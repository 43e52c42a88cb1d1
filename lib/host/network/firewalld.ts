import type { Deadline } from '../../ocf/deadline';
import { run, runForOutput } from '../programs/run';
import { shellWord } from '../programs/shell-word';
import type { NicAddress } from './addresses';
import { coversNetwork, ipFamily, prefixLength, sameNetwork } from './ip-address';
import type { Port } from './sockets';

// Asks firewalld which ports it lets in. Unlike firewall-probe.ts this needs no second host and changes nothing, but it sees only the zones,
// not policies, direct rules or rules that deny. Whatever may be open to the network counts as open.

/** packaging/firewalld/xcatha.xml. */
const ownService = 'xcatha';
const firewallCmdLimitMs = 15_000;

interface FirewalldVerdict<P extends Port> {
  /** The zone that the network's packets enter. */
  readonly zone: string;
  readonly blocked: readonly P[];
  /** The commands that open these ports. */
  readonly commands: readonly string[];
}

type Network = Pick<NicAddress, 'nic' | 'ip' | 'prefix'>;

/** Judges these ports for the hosts in the network of an address. @throws Failure as runOk. */
export async function askFirewalld<P extends Port>(
  network: Network,
  ports: readonly P[],
  deadline: Deadline,
): Promise<FirewalldVerdict<P>> {
  const ask = (option: string) => runForOutput('firewall-cmd', [option], { deadline, timeoutMs: firewallCmdLimitMs });
  const zones = (await ask('--list-all-zones')).split(/^(?=\S)/m);
  const nameOf = (zone: string) => zone.split(/\s/, 1)[0] ?? '';
  const bound = zones.find((zone) => listed(zone, 'interfaces').includes(network.nic));
  const ofInterface = bound ? nameOf(bound) : await ask('--get-default-zone');
  const entered = zones.filter(
    (zone) => nameOf(zone) === ofInterface || listed(zone, 'sources').some((source) => mayMatch(source, network)),
  );
  const open = await openRanges(
    entered.flatMap((zone) => [zone, ...acceptingRules(zone, network)]),
    ask,
  );
  const blocked = ports.filter((port) => !isIn(port, open));
  // A zone that has the network as its source takes precedence over that of the interface.
  const ofSource = entered.find((zone) => listed(zone, 'sources').some((source) => covers(source, network)));
  const zone = ofSource ? nameOf(ofSource) : ofInterface;
  return { zone, blocked, commands: blocked.length > 0 ? await openingCommands(zone, blocked, deadline) : [] };
}

/** The words of a line such as `  services: dns ssh` in firewall-cmd's description of a zone or service. */
function listed(description: string, key: string): string[] {
  return new RegExp(`^ *${key}:(.*)$`, 'm').exec(description)?.[1]?.match(/\S+/g) ?? [];
}

/** The port ranges that these descriptions open, such as `53/udp` or `3001-3002/tcp`, with those of their services. */
async function openRanges(
  descriptions: readonly string[],
  ask: (option: string) => Promise<string>,
): Promise<string[]> {
  const all = (key: string) => descriptions.flatMap((description) => listed(description, key));
  const protocols = all('target').includes('ACCEPT') ? ['tcp', 'udp'] : all('protocols');
  const ranges = [...all('ports'), ...protocols.map((protocol) => `0-65535/${protocol}`)];
  const services = [...new Set([...all('services'), ...all('includes')])];
  if (services.length === 0) return ranges;
  const described = await Promise.all(services.map((name) => ask(`--info-service=${name}`)));
  return [...ranges, ...(await openRanges(described, ask))];
}

/** The zone's rich rules that accept packets from the network, each as a line of a description. */
function acceptingRules(zone: string, network: Network): string[] {
  return (zone.match(/^\s*rule .* accept\b/gm) ?? []).flatMap((rule) => {
    const value = (key: string) => new RegExp(` ${key}="(.*?)"`).exec(rule)?.[1];
    const source = value('source address');
    if ((source && !mayMatch(source, network)) || value('icmp-type name')) return [];
    if (value('service name')) return `services: ${value('service name')}`;
    if (value('port port')) return `ports: ${value('port port')}/${value('protocol')}`;
    return value('protocol value') ? `protocols: ${value('protocol value')}` : 'target: ACCEPT';
  });
}

/** Whether a source may stand for the network's hosts. A single host, such as the other node, does not. The members of an ipset may. */
function mayMatch(source: string, { ip, prefix }: Network): boolean {
  const range = rangeOf(source);
  if (!range) return source.startsWith('ipset:');
  return range.prefix < (ipFamily(ip) === 4 ? 32 : 128) && sameNetwork(range.ip, ip, Math.min(range.prefix, prefix));
}

function covers(source: string, network: Network): boolean {
  const range = rangeOf(source);
  return range !== undefined && coversNetwork(range, network);
}

function rangeOf(source: string): Omit<Network, 'nic'> | undefined {
  const [ip = '', mask] = source.split('/');
  return mask === undefined ? undefined : { ip, prefix: prefixLength(mask) ?? 0 };
}

function isIn({ protocol, port }: Port, ranges: readonly string[]): boolean {
  return ranges.some((range) => {
    const [, from, to = from, its] = /^(\d+)(?:-(\d+))?\/(\w+)$/.exec(range) ?? [];
    return its === protocol && Number(from) <= port && port <= Number(to);
  });
}

/** Adds xcatha's service, and each port that it lacks. firewalld does not know the service if xcatha is installed outside /usr. */
async function openingCommands(zone: string, ports: readonly Port[], deadline: Deadline): Promise<string[]> {
  const service = await run('firewall-cmd', ['--permanent', `--info-service=${ownService}`], {
    deadline,
    timeoutMs: firewallCmdLimitMs,
  });
  const others = ports.filter((port) => !isIn(port, listed(service.stdout, 'ports')));
  const additions = [
    ...(others.length < ports.length ? [`--add-service=${ownService}`] : []),
    ...others.map(({ protocol, port }) => `--add-port=${port}/${protocol}`),
  ];
  const add = (addition: string) => `firewall-cmd --permanent --zone=${shellWord(zone)} ${addition}`;
  return [...additions.map(add), 'firewall-cmd --reload'];
}
