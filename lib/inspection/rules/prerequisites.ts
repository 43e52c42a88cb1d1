import { groupId } from '../../cluster/configuration/model';
import { isBannedEverywhere, registeredParameters } from '../../cluster/state/group';
import { type Finding, problem } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import type { NicAddress } from '../../host/network/addresses';
import { hostPartProblem, prefixLength, sameNetwork } from '../../host/network/ip-address';
import type { SetupOptions } from '../../options';
import { anyTarget } from '../../pacemaker/fencing/devices';
import type { Manifest } from '../../xcat/records/manifest';
import type { Cluster } from '../facts/cluster';
import { lostStorageAdvice } from './removal';

// Whether this node may be set up with the requested options.

/** The node on which the group runs or is starting: that of its first resource. */
export function nodeRunningGroup({ situation }: Cluster): string | undefined {
  return situation.resources.find(({ id }) => id === 'xcat-vip')?.nodes[0];
}

/** Whether --nodes, --prefer and --fence fit the nodes of the cluster. */
export function nodeNamesProblem(
  { nodes, prefer }: SetupOptions,
  fenced: readonly string[],
  { node, clusterNodes: all }: Cluster,
): Finding | undefined {
  const given = `--nodes ${nodes?.join(',')}`;
  const oneOf = (names: readonly string[]) => `choose from ${names.join(', ')}`;
  const unknown = nodes?.filter((name) => !all.includes(name)) ?? [];
  if (unknown.length > 0) return problem(`${given}: the cluster has no node ${unknown.join(', ')}`, oneOf(all));
  if (nodes && !nodes.includes(node))
    return problem(`${given} leaves out this node, ${node}`, 'add it, or run this only on the others');
  if (prefer !== undefined && !(nodes ?? all).includes(prefer)) {
    return problem(`--prefer ${prefer}: no node of that name can become the management node`, oneOf(nodes ?? all));
  }
  const stranger = fenced.find((name) => name !== anyTarget && !all.includes(name));
  return stranger ? problem(`--fence ${stranger}: the cluster has no node ${stranger}`, oneOf(all)) : undefined;
}

/**
 * A node that was active without having been set up, such as one with a new disk under an old name, cannot join: its present state would
 * be recorded as its state before the set-up. `attached`: the paths that lead to the shared directory.
 */
export function notSetUpProblem(attached: readonly string[], directory: string, cluster: Cluster): Finding | undefined {
  if (attached.length === 0) return undefined;
  if (nodeRunningGroup(cluster) === cluster.node) {
    return problem(
      'the management node runs on this node, which is not set up',
      'move it to another one first, then set this one up',
    );
  }
  return problem(
    `${attached.join(', ')} still lead to ${directory}, left by a crash`,
    remedy`first run ${{ command: 'systemctl restart xcatha-tidy' }}`,
  );
}

/** Why this node, which belongs to the data set `own`, does not match the shared directory. */
export function dataSetMismatch(
  directory: string,
  manifest: Manifest | undefined,
  cluster: Cluster,
  own: string | undefined,
  isRemoving: boolean,
): Finding | undefined {
  const activeOn = nodeRunningGroup(cluster);
  if (!manifest && activeOn !== undefined && activeOn !== cluster.node) {
    // Mounting a disk on two nodes corrupts it.
    return problem(
      `${directory} holds no data set here, and the management node ${cluster.situation.absentNode ? 'was last seen' : 'runs'} on ${activeOn}`,
      remedy`if the cluster mounts it, run this there, or move the management node here first: ${{ move: groupId }}; otherwise mount it, but only if it is NFS or a cluster file system: a disk needs --device on the first node; ${lostStorageAdvice}`,
    );
  }
  if (isRemoving) {
    return problem(
      'a removal on this node was interrupted',
      remedy`if the management node runs elsewhere now, move it here; then finish the removal: ${{ command: 'xcatha-setup remove' }}`,
    );
  }
  const advice = `check that ${directory} is the right directory, and mounted`;
  if (own !== undefined && own !== manifest?.set) {
    const there = manifest ? `holds data set ${manifest.set}` : 'holds none';
    const replaced = manifest
      ? remedy`if that one has replaced it, first run ${{ command: 'xcatha-setup remove' }}`
      : remedy`if the data was moved or restored here, copy its .xcatha directory too; ${lostStorageAdvice}; to use another directory, first run ${{ command: 'xcatha-setup remove' }}`;
    return problem(`this node was set up for data set ${own}, ${directory} ${there}`, [advice, replaced]);
  }
  if (manifest || !registeredParameters(cluster.cib)) return undefined;
  if (isBannedEverywhere(cluster.cib)) {
    return problem(
      `${directory} holds no data set here`,
      remedy`move the storage here from the node that is set up, or first run there: ${{ command: 'xcatha-setup --serve-at-once' }}`,
    );
  }
  return problem(`the cluster has the group ${groupId} already, but ${directory} holds no data set`, [
    advice,
    lostStorageAdvice,
  ]);
}

/** The resource of --after has not mounted the directory on the first node. */
export function notMountedProblem(directory: string, after: string): Finding {
  return problem(
    `${directory} is not mounted here, and ${after} is to mount it`,
    remedy`move that resource to this node first: ${{ move: after }}; when it has arrived: ${{ clear: after }}`,
  );
}

export function interfaceStateProblem(nic: string, state: string): Finding | undefined {
  if (state === 'absent') return problem(`there is no interface ${nic} on this node`, 'give another --nic');
  return state === 'down' ? problem(`interface ${nic} has no link`, 'bring it up, or give another --nic') : undefined;
}

/** A host prefix adds no route, and is common for a floating address. */
const hostPrefix = 32;

/**
 * Why the virtual address cannot be put on an interface, given the addresses that this node holds. `isManaged`: the cluster runs it here,
 * and can restart it with another prefix.
 */
export function vipPlacementProblem(
  ip: string,
  nic: string,
  netmask: string | undefined,
  held: readonly NicAddress[],
  isManaged = false,
): Finding | undefined {
  const asked = netmask === undefined ? undefined : prefixLength(netmask);
  const reach = asked === undefined || asked === hostPrefix ? 0 : asked;
  const others = held.filter((other) => other.nic === nic && other.ip !== ip);
  const network = others.find((other) => sameNetwork(other.ip, ip, Math.max(other.prefix, reach)));
  const there = held.find((other) => other.ip === ip);
  if (there && !network && there.nic === nic) {
    return problem(
      `${ip} is this node's only address in its network`,
      'the node needs an address of its own; give another --vip',
    );
  }
  if (!network) {
    const has = others.map((other) => `${other.ip}/${other.prefix}`).join(', ') || 'no other address';
    const wanted = asked === undefined ? ip : `${ip}/${asked}`;
    return problem(`${wanted} is outside every network of ${nic} (it has ${has})`, 'check --vip, --nic and --netmask');
  }
  const prefix = asked ?? network.prefix;
  const unusable = hostPartProblem(ip, prefix);
  if (unusable) return problem(unusable, 'give another --vip');
  if (!there || (there.nic === nic && (there.prefix === prefix || isManaged))) return undefined;
  return problem(
    `this node has ${ip}/${there.prefix} on ${there.nic} already, not /${prefix} on ${nic}`,
    'give these values; to change them, first run xcatha-setup remove, or delete the address if the node is not set up',
  );
}
