import { familyOf, hexDigits } from '../host/network/ip-address';
import { replaceTable } from '../host/network/nftables';
import type { ActionContext } from '../ocf/agent';
import { messageOf } from '../ocf/failure';
import type { VipState } from './state';

// A virtual address is added before its services start and removed after they stop. In between, refusals are dropped so that clients retry.
// A failure here is only logged; clients are then refused.

/** For the next hold_time, makes clients of these addresses wait instead of being refused when a service does not listen. */
export async function holdClients(states: readonly VipState[], context: ActionContext): Promise<void> {
  await Promise.all(states.map((state) => suppressRefusals(state, context)));
}

// The kernel refuses a client whose service does not listen yet, and boot loaders take a refusal as final. Where the refusal is
// dropped, the client repeats its packet and gets through as soon as the service listens. Nothing that a service sends is dropped,
// and the kernel ends the suppression by itself, so a killed action leaves nothing blocked.

/**
 * The kernel assigns ports from this number up, for example to lockd. They differ between nodes, and a client looks up the new port only
 * after a refusal.
 */
export const firstDynamicPort = 32_768;

/** Drops the refusals that the address sends to other hosts, for `holdMs` from now. Does nothing without nft. */
async function suppressRefusals({ address: { ip }, holdMs }: VipState, { deadline, log }: ActionContext) {
  if (!holdMs) return;
  const [header, type, icmp] = familyOf(ip) === 6 ? ['ip6', 'ipv6_addr', 'icmpv6'] : ['ip', 'ipv4_addr', 'icmp'];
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
  await replaceTable(refusalsTable(ip), body, deadline).catch((error: unknown) =>
    log.warning(`clients of ${ip} may be refused during the takeover: ${messageOf(error)}`),
  );
}

export function refusalsTable(ip: string): string {
  return `${familyOf(ip) === 6 ? 'ip6' : 'ip'} xcatha_${hexDigits(ip)}`;
}
