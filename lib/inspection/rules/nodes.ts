import { type Finding, listText, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { addressesOfName } from '../../host/names/name-service';
import type { NicAddress } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ip-address';
import { corosyncNodes } from '../../pacemaker/corosync';
import type { NodeRecord } from '../../xcat/records/node-record';
import { type Check, check, takeoverCheck } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { clusterOrSkip, settingsOrSkip, storageOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { changeAddressAdvice, removeFirstAdvice } from './node-mismatches';

/** Whether the nodes were set up for the group, and can reach its address and each other. */
export const nodeChecks: readonly Check[] = [
  check(
    'nodes-agree',
    'the nodes were set up for this data, and for the address, name and directory of the group',
    (facts) => {
      // The attach mode is not compared: it may be changed later, and each start uses the group's value.
      const { ip, hostname, directory, database } = settingsOrSkip(facts);
      const wanted = { ip, hostname, directory, database };
      const keys = Object.keys(wanted) as (keyof typeof wanted)[];
      const findings = recordsOf(facts).flatMap((record) => [
        setFinding(facts, record),
        record.former &&
          warning(
            `${record.node} was last set up for ${record.former.hostname} (${record.former.ip})`,
            'run xcatha-setup there',
          ),
        ...keys
          .filter((key) => wanted[key] !== undefined && record[key] !== wanted[key])
          .map((key) =>
            warning(
              `${record.node}: ${key} ${record[key]}, the group has ${wanted[key]}`,
              `correct the parameter of the resource; ${key === 'ip' || key === 'hostname' ? changeAddressAdvice : removeFirstAdvice}`,
            ),
          ),
      ]);
      return mergeFindings(ok(`${ip} ${hostname ?? ''}`), ...findings);
    },
  ),
  takeoverCheck('nodes-subnet', "the nodes' own addresses lie in the network of the virtual address", subnetFinding),
  check('nodes-resolve', 'the names of all nodes are in /etc/hosts', (facts) => {
    const { clusterNodes } = clusterOrSkip(facts);
    const { hosts } = valueOrSkip(facts.names);
    // Debian's installer maps the host name to 127.0.1.1, which other hosts cannot reach.
    const isReached = (address: string) => !sameNetwork(address, '127.0.0.1', 8);
    const missing = clusterNodes.filter((name) => !addressesOfName(hosts, name).some(isReached));
    if (missing.length === 0) return ok(clusterNodes.join(', '));
    const addresses = corosyncNodes(facts.corosync ?? '');
    const entries = missing.map(
      (name) =>
        `${addresses.find((node) => node.name?.toLowerCase() === name.toLowerCase())?.address ?? 'ADDRESS'} ${name}`,
    );
    return warning(
      `/etc/hosts has no ${listText(missing)}`,
      `when DNS moves, the nodes must find each other: add ${entries.join('; ')}`,
    );
  }),
];

/** Whether this node has an address of its own in the network of the virtual address, on the interface that the cluster names. */
function subnetFinding(facts: Facts): Finding {
  const { ip, nic } = settingsOrSkip(facts);
  const held = valueOrSkip(facts.addresses).filter((address) => address.ip !== ip);
  const own = held.filter((address) => nic === undefined || address.nic === nic);
  const isInNetwork = (address: NicAddress) => sameNetwork(address.ip, ip, address.prefix);
  const fitting = own.find(isInNetwork);
  if (fitting) return ok(`${fitting.ip}/${fitting.prefix} on ${fitting.nic}`);
  const elsewhere = held.find(isInNetwork);
  if (elsewhere) {
    return problem(
      `the network of ${ip} is on ${elsewhere.nic}, but the cluster expects it on ${nic}`,
      'run xcatha-setup on this node, which adapts the cluster to a renamed interface',
    );
  }
  // Without any address, the interface may no longer exist.
  if (nic !== undefined && own.length === 0) {
    return problem(
      `no interface has an address in the network of ${ip}`,
      `give this node one; if its interface is no longer called ${nic}, then run xcatha-setup on this node`,
    );
  }
  const has = own.map((address) => `${address.ip}/${address.prefix}`).join(', ') || 'no address';
  return problem(`${nic ?? 'this node'} has ${has}, and ${ip} is in none of its networks`, 'give it an address there');
}

/** Whether a node was set up for the data set that is on the shared directory. */
function setFinding(facts: Facts, { node, set }: NodeRecord): Finding {
  if (set === storageOrSkip(facts).manifest?.set) return ok('');
  return problem(
    `${node} was set up for ${set}`,
    'its start refuses this data (wrong-set): run xcatha-setup there again',
  );
}

/** The records of those nodes that the cluster still has. */
function recordsOf(facts: Facts): readonly NodeRecord[] {
  const clusterNodes = valueIfKnown(facts.cluster)?.clusterNodes;
  const records = storageOrSkip(facts).records.filter(({ node }) => clusterNodes?.includes(node) ?? true);
  if (records.length === 0) throw new NotApplicable('no node has written its record to the shared directory');
  return records;
}
