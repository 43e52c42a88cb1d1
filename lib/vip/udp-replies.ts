import { familyOf, hexDigits } from '../host/network/ip-address';
import { replaceTable } from '../host/network/nftables';
import type { ActionContext } from '../ocf/agent';
import { messageOf } from '../ocf/failure';
import { firstDynamicPort } from './drop-refusals';

// A UDP server that listens on all addresses, as xcatd does, replies from the host's own address, and a client that has asked a virtual
// address discards that reply. So nftables notes who has asked the virtual address, and gives the replies that source. NAT would do the
// same, but would turn on connection tracking for all traffic of the host.

/** xcatd may grant a flow control request three minutes later. */
const replySeconds = 200;
const maxClients = 250_000;
/** DNS and time servers choose the right source themselves, and their clients would fill the set. */
const exemptPorts = '{ 53, 123 }';

/** Makes UDP services reply from `ip` to requests that were sent to it. Does nothing without nft; a failure is only logged. */
export async function correctUdpReplies(ip: string, { deadline, log }: ActionContext): Promise<void> {
  const [header, type] = familyOf(ip) === 6 ? ['ip6', 'ipv6_addr'] : ['ip', 'ipv4_addr'];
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
  await replaceTable(repliesTable(ip), body(`${header} daddr != ${ip} ${request} delete ${client}`), deadline)
    .catch(() => replaceTable(repliesTable(ip), body(''), deadline))
    .catch((error: unknown) =>
      log.warning(`UDP requests to ${ip} may be answered from another address: ${messageOf(error)}`),
    );
}

export function repliesTable(ip: string): string {
  return `${familyOf(ip) === 6 ? 'ip6' : 'ip'} xcatha_udp_${hexDigits(ip)}`;
}
