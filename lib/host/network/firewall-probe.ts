import type { Deadline } from '../../ocf/deadline';
import { tryParseJson } from '../files/json';
import { failureCause, run, runOk } from '../programs/run';
import { removeTable, replaceTable } from './nftables';
import type { Port } from './sockets';

// Tests a host's firewall while nothing listens behind it. The sender cannot tell a closed port from a rule that rejects, and a listener
// would be in the way of a takeover. So the receiver notes which probes arrive in an nftables chain that runs after all others, including
// those of iptables, and drops them there. Probes are recognised by their TTL; no other packet is affected.

const table = 'ip xcatha_probe';
/**
 * Each port gets two probes, both sent to the receiver's own address. Before its firewall sees the second, the receiver gives that one the
 * virtual address as its destination, for rules that name this address.
 */
const ttls = { own: 211, virtual: 212 } as const;
const kinds = ['own', 'virtual'] as const;
const protocols = ['tcp', 'udp'] as const;
const probeCommandLimitMs = 10_000;

/** Perl, because Node cannot set the TTL of a TCP socket. Each probe is sent three times, in case one is lost. */
const sender = `
  use Socket qw(:DEFAULT IPPROTO_IP IP_TTL);
  use IO::Handle;
  my ($address, @probes) = @ARGV;
  for my $round (1 .. 3) {
    my @open;
    for (@probes) {
      my ($ttl, $protocol, $port) = split /:/;
      socket(my $socket, PF_INET, $protocol eq 'tcp' ? SOCK_STREAM : SOCK_DGRAM, 0) or die "socket: $!";
      setsockopt($socket, IPPROTO_IP, IP_TTL, pack('i', $ttl)) or die "setsockopt: $!";
      $socket->blocking(0);
      connect($socket, pack_sockaddr_in($port, inet_aton($address)));
      send($socket, '', 0) if $protocol eq 'udp';
      push @open, $socket;
    }
    select(undef, undef, undef, 0.2) if $round < 3;
  }`;

/** Sends probes to an IPv4 address in one of this host's networks. @throws Failure as runOk. */
export async function sendProbes(address: string, ports: readonly Port[], deadline: Deadline): Promise<void> {
  const probes = ports.flatMap(({ protocol, port }) => kinds.map((kind) => `${ttls[kind]}:${protocol}:${port}`));
  await runOk('perl', ['-e', sender, address, ...probes], { deadline, timeoutMs: probeCommandLimitMs });
}

/** Begins to note the probes that are sent to the address `own`. Does nothing without nft. @throws Failure as runOk. */
export function startRecordingProbes(
  addresses: Readonly<Record<keyof typeof ttls, string>>,
  deadline: Deadline,
): Promise<void> {
  const each = (line: (kind: keyof typeof ttls, protocol: string, set: string) => string) =>
    kinds.flatMap((kind) => protocols.map((protocol) => line(kind, protocol, `${kind}_${protocol}`))).join('\n');
  const body = `
    ${each((_kind, _protocol, set) => `set ${set} { type inet_service; size 256; flags dynamic; }`)}
    chain first {
      type filter hook input priority -10000; policy accept;
      ip ttl ${ttls.virtual} ip daddr ${addresses.own} ip daddr set ${addresses.virtual}
    }
    chain last {
      type filter hook input priority 2000000000; policy accept;
      ${each((kind, protocol, set) => `ip ttl ${ttls[kind]} ip daddr ${addresses[kind]} add @${set} { ${protocol} dport } drop`)}
    }
  `;
  return replaceTable(table, body, deadline);
}

/** nft's listing of all rules, without those that record the probes. */
export function withoutProbeTable(ruleset: string): string {
  return ruleset.replace(new RegExp(`^table ${table} \\{$.*?^\\}\\n?`, 'ms'), '').trim();
}

/** Never throws. */
export function stopRecordingProbes(deadline: Deadline): Promise<void> {
  return removeTable(table, deadline).catch(() => undefined);
}

/** Those of the ports whose probes have not passed the firewall. @throws Error without nft, or if a firewall reload has removed the table. */
export async function blockedPorts<P extends Port>(ports: readonly P[], deadline: Deadline): Promise<P[]> {
  const result = await run('nft', ['--json', 'list', 'table', ...table.split(' ')], {
    deadline,
    timeoutMs: probeCommandLimitMs,
  });
  if (result.code !== 0) throw new Error(failureCause(result));
  return parseBlockedPorts(result.stdout, ports);
}

interface NftOutput {
  readonly nftables: readonly { readonly set?: { readonly name: string; readonly elem?: readonly number[] } }[];
}

/** Like blockedPorts, from nft's JSON listing of the table. */
export function parseBlockedPorts<P extends Port>(json: string, ports: readonly P[]): P[] {
  const listing = tryParseJson(json) as NftOutput | undefined;
  if (!listing) throw new Error('nft prints no JSON');
  const hasArrived = (kind: keyof typeof ttls, { protocol, port }: Port) =>
    listing.nftables.some(({ set }) => set?.name === `${kind}_${protocol}` && set.elem?.includes(port));
  // Some firewalls, such as ufw, drop everything for an address that the host does not have yet.
  const kind = ports.some((port) => hasArrived('virtual', port)) ? 'virtual' : 'own';
  return ports.filter((port) => !hasArrived(kind, port));
}
