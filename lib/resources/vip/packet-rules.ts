import { ipAsHex, ipFamily } from '../../host/network/ip-address';
import { removeTable, replaceTable } from '../../host/network/nftables';
import type { ActionContext } from '../../ocf/agent';
import { asWarning } from '../../ocf/log';
import type { VipState } from './state';

// The nftables rules of a virtual address.
//
// The address is added before its services start and removed after they stop. In between, refusals are dropped so that clients retry.
// A failure here is only logged; clients are then refused.

/** For the next hold_time, makes clients of these addresses wait instead of being refused when a service does not listen. */
export async function suppressPortRefusals(states: readonly VipState[], context: ActionContext): Promise<void> {
  await Promise.all(states.map((state) => suppressRefusals(state, context)));
}

// The kernel refuses a client whose service does not listen yet, and boot loaders take a refusal as final. Where the refusal is
// dropped, the client repeats its packet and gets through as soon as the service listens. Nothing that a service sends is dropped,
// and the kernel ends the suppression by itself, so a killed action leaves nothing blocked.

/**
 * The kernel assigns ports from this number up, for example to lockd. They differ between nodes, and a client looks up the new port only
 * after a refusal.
 */
const firstDynamicPort = 32_768;

/** Drops the refusals that the address sends to other hosts, for `holdMs` from now. Does nothing without nft. */
async function suppressRefusals({ address: { ip }, holdMs }: VipState, { deadline, log }: ActionContext) {
  if (!holdMs) return;
  const [header, type, icmp] = ipFamily(ip) === 6 ? ['ip6', 'ipv6_addr', 'icmpv6'] : ['ip', 'ipv4_addr', 'icmp'];
  const fromAddress = `oifname != "lo" ${header} saddr @address`;
  // A reset that answers a SYN has the sequence number 0; those that end a connection still pass.
  const body = `
    set address { type ${type}; flags timeout; elements = { ${ip} timeout ${Math.ceil(holdMs / 1000)}s }; }
    chain output {
      type filter hook output priority 0; policy accept;
      ${fromAddress} tcp sport < ${firstDynamicPort} tcp flags & (rst | ack) == rst | ack tcp sequence 0 drop
      ${fromAddress} ${icmp} type destination-unreachable ${icmp} code port-unreachable drop
    }
  `;
  await replaceTable(tablesOf(ip).refusals, body, deadline).catch(
    asWarning(log, `clients of ${ip} may be refused during the takeover`),
  );
}

// A UDP server that listens on all addresses, as xcatd does, replies from the host's own address, and a client that has asked a virtual
// address discards that reply. So nftables notes who has asked the virtual address, and gives the replies that source. NAT would do the
// same, but would turn on connection tracking for all traffic of the host.

/** xcatd may grant a flow control request three minutes later. */
const replySeconds = 200;
const maxClients = 250_000;
/** DNS and time servers choose the right source themselves, and their clients would fill the set. */
const exemptPorts = '{ 53, 123 }';

/** Makes UDP services reply from `ip` to requests that were sent to it. Does nothing without nft; a failure is only logged. */
export async function fixUdpReplySource(
  ip: string,
  { deadline, log }: Pick<ActionContext, 'deadline' | 'log'>,
): Promise<void> {
  const [header, type] = ipFamily(ip) === 6 ? ['ip6', 'ipv6_addr'] : ['ip', 'ipv4_addr'];
  const request = `udp dport < ${firstDynamicPort} udp dport != ${exemptPorts} udp sport != ${exemptPorts}`;
  const client = `@clients { ${header} saddr . udp sport . udp dport }`;
  // Requests are noted after the host's firewall, and replies are changed before its connection tracking.
  const body = (otherRequests: string): string => `
    set clients { type ${type} . inet_service . inet_service; flags dynamic, timeout; timeout ${replySeconds}s; size ${maxClients}; }
    chain requests {
      type filter hook input priority 50; policy accept;
      ${header} daddr ${ip} ${request} update ${client}
      ${otherRequests}
    }
    chain replies {
      type filter hook output priority -300; policy accept;
      ${header} daddr . udp dport . udp sport @clients ${header} saddr set ${ip}
    }
  `;
  // A client may ask another address next, from the same port. Before Linux 5.4 a rule cannot delete its entry, which then only expires.
  await replaceTable(tablesOf(ip).replies, body(`${header} daddr != ${ip} ${request} delete ${client}`), deadline)
    .catch(() => replaceTable(tablesOf(ip).replies, body(''), deadline))
    .catch(asWarning(log, `UDP requests to ${ip} may be answered from another address`));
}

/** Removes the rules of suppressPortRefusals and fixUdpReplySource, if there are any. A failure is only logged. */
export async function removeRules(ip: string, { deadline, log }: ActionContext): Promise<void> {
  const remove = (table: string) =>
    removeTable(table, deadline).catch(
      asWarning(log, `the nftables table ${table} was not removed; it blocks nothing`),
    );
  await Promise.all(Object.values(tablesOf(ip)).map(remove));
}

function tablesOf(ip: string): Record<'refusals' | 'replies', string> {
  const prefix = `${ipFamily(ip) === 6 ? 'ip6' : 'ip'} xcatha`;
  return { refusals: `${prefix}_${ipAsHex(ip)}`, replies: `${prefix}_udp_${ipAsHex(ip)}` };
}
