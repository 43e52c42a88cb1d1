import { type Finding, problem, unknown } from '../findings/finding';
import { remedy } from '../findings/remedy';
import { fields, flag, listOf, number } from '../host/files/json';
import { readLocalFile } from '../host/files/local-file';
import { ipAddress } from '../host/files/text-validators';
import type { NicAddress } from '../host/network/addresses';
import { isIPv4, type Network, networkAddress, sameNetwork } from '../host/network/ip-address';
import { isMasqueraded, sourceNatRules } from '../host/network/source-nat';
import type { Deadline } from '../ocf/deadline';
import { enabledRows, type TableRows } from '../xcat/references/rows';
import { xcatmasterKeyword } from '../xcat/tables';

/** A virtual address that compute nodes have as their gateway, and whose network the active node forwards for. */
export interface Gateway extends Network {
  readonly masquerades: boolean;
}

export const gatewaysShape = listOf(fields<Gateway>({ ip: ipAddress, prefix: number, masquerades: flag }));

/** Those of the virtual addresses that are a gateway in xCAT's networks table. */
export function gatewayAddresses(virtual: readonly NicAddress[], tables: TableRows): Network[] {
  const rows = enabledRows(tables, 'networks');
  return virtual
    .filter(({ ip, prefix }) =>
      rows.some(
        ({ net = '', gateway }) =>
          isIPv4(ip) && (gateway === ip || (gateway === xcatmasterKeyword && sameNetwork(net, ip, prefix))),
      ),
    )
    .map(({ ip, prefix }) => ({ ip, prefix }));
}

/** On the active node. `own`: its addresses. @throws Failure as sourceNatRules. */
export async function activeGateways(
  addresses: readonly Network[],
  own: readonly NicAddress[],
  deadline: Deadline,
): Promise<Gateway[]> {
  const routed = addresses.filter((network) => forwards(network, own));
  const rules = routed.length > 0 ? await sourceNatRules(deadline) : [];
  return routed.map((network) => ({ ...network, masquerades: isMasqueraded(rules, network) === true }));
}

/** What compute nodes would lose if this passive node became their gateway. @throws Failure as sourceNatRules. */
export async function gatewayFindings(
  needed: readonly Gateway[],
  own: readonly NicAddress[],
  activeNode: string,
  deadline: Deadline,
): Promise<Finding[]> {
  const translated = needed.filter((gateway) => gateway.masquerades);
  const rules = translated.length > 0 ? await sourceNatRules(deadline) : [];
  const onlyThere = ({ ip, prefix }: Network) =>
    `${ip} is the gateway of ${networkAddress(ip, prefix)}/${prefix}, but only ${activeNode}`;
  const forwardAdvice = remedy`set net.ipv4.ip_forward=1 in /etc/sysctl.d, turn it off for no interface, and run ${{ command: 'sysctl --system' }}`;
  const ruleAdvice = `add the rule that nft list ruleset or iptables-save shows on ${activeNode}, and make it permanent`;
  return [
    ...needed
      .filter((gateway) => !forwards(gateway, own))
      .map((gateway) => problem(`${onlyThere(gateway)} forwards its packets`, forwardAdvice)),
    ...translated.flatMap((gateway): Finding[] => {
      const here = isMasqueraded(rules, gateway);
      if (here !== undefined) return here ? [] : [problem(`${onlyThere(gateway)} masquerades for it`, ruleAdvice)];
      const evidence = `${onlyThere(gateway)} is known to masquerade for it: this node's rule has further conditions`;
      return [unknown(evidence, ruleAdvice)];
    }),
  ];
}

/** The setting of the interface that receives a packet decides. */
function forwards({ ip, prefix }: Network, own: readonly NicAddress[]): boolean {
  const nic = own.find((one) => sameNetwork(one.ip, ip, prefix))?.nic ?? 'all';
  return readLocalFile(`/proc/sys/net/ipv4/conf/${nic}/forwarding`)?.trim() === '1';
}
